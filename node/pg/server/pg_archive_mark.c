#include "node/pg/server/pg_archive_mark.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>
#include <unistd.h>

#include "mesh/io/system/log.h"
#include "mesh/io/util/listing.h"
#include "node/pg/state/hand_state.h"

struct wal_folder pg_archive_wal_folder(const struct hand *h)
{
    return (struct wal_folder){
        .data_dir = h->config->data_dir, .uid = h->drop ? h->uid : (uid_t)-1, .gid = h->gid};
}

bool pg_archive_mark_fail(const char *name)
{
    static _Atomic time_t told;
    time_t minute = time(NULL) / 60;
    if (atomic_exchange(&told, minute) != minute)
        log_event(LOG_LEVEL_WARNING, "archive_state_failed",
                  "could not use \"%s\" to track WAL archiving: %s", name, strerror(errno));
    return false;
}

/* An existing marker is left alone, so that the directory of a server that accepted no writes stays unchanged. */
bool pg_archive_mark_replace(struct hand *h, const char *prefix, const char *name)
{
    hand_files_as_postgres(h, true);
    struct listing wal = listing_open(h->config->data_dir, "pg_wal");
    bool changed = wal.fd >= 0 && name && faccessat(wal.fd, name, F_OK, 0) != 0;
    int fd = changed ? openat(wal.fd, name, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600) : -1;
    bool ok = wal.fd >= 0 && (!changed || (fd >= 0 && close(fd) == 0));

    for (const char *entry; ok && (entry = listing_next(&wal));)
        if (strncmp(entry, prefix, strlen(prefix)) == 0 && (!name || strcmp(entry, name) != 0))
            ok = changed = unlinkat(wal.fd, entry, 0) == 0;
    ok = ok && (!changed || fsync(wal.fd) == 0);

    ok = (listing_close(&wal) && ok) || pg_archive_mark_fail(name ? name : prefix);
    hand_files_as_postgres(h, false);
    return ok;
}

/* A failure needs no repair, because without the marker a successor only archives some files again. */
void pg_archive_mark_write(struct hand *h, uint32_t timeline)
{
    char name[sizeof WAL_ARCHIVED + WAL_NAME_SIZE];
    struct wal_folder wal = pg_archive_wal_folder(h);
    uint64_t first = UINT64_MAX,
             end = 0; /* the first unarchived segment, and the one after the last archived one */

    struct listing files = listing_open(wal.data_dir, "pg_wal");
    for (struct wal_file f; wal_next(&files, "", &f);) {
        if (f.history || f.timeline != timeline)
            continue;
        if (wal_status(&wal, f.name) == WAL_STATUS_DONE)
            end = MAX(end, f.place + 1);
        else
            first = MIN(first, f.place);
    }
    if (!listing_close(&files) || end == 0)
        return;

    snprintf(name, sizeof name, WAL_ARCHIVED "%s",
             wal_file_segment(timeline, first == UINT64_MAX ? end : first).name);
    pg_archive_mark_replace(h, WAL_ARCHIVED, name);
}
