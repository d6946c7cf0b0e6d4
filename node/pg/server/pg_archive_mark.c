#include "node/pg/server/pg_archive_mark.h"

#include <dirent.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "node/pg/state/hand_state.h"

struct wal_folder pg_archive_wal_folder(const struct hand *h)
{
    return (struct wal_folder){
        .data_dir = h->config->data_dir, .uid = h->drop ? h->uid : (uid_t)-1, .gid = h->gid};
}

struct archived_until {
    const struct wal_folder *wal;
    uint32_t timeline;
    uint64_t first, end; /* the first unarchived segment, and the one after the last archived segment */
    bool any;
};

static void find_until(void *arg, const struct wal_file *f)
{
    struct archived_until *u = arg;
    if (f->history || f->timeline != u->timeline)
        return;
    bool archived = wal_status(u->wal, f->name) == WAL_STATUS_DONE;
    u->any = u->any || archived;
    if (!archived && f->place < u->first)
        u->first = f->place;
    if (archived && f->place >= u->end)
        u->end = f->place + 1;
}

/* Records how far `timeline` is archived, in the name of an empty file in pg_wal.  If that file already exists we leave
 * it alone, so that the directory of a server that accepted no writes stays unchanged. */
void pg_archive_mark_write(struct hand *h, uint32_t timeline)
{
    char folder[FILE_PATH_SIZE], name[sizeof WAL_ARCHIVED + WAL_NAME_SIZE];
    struct wal_folder wal = pg_archive_wal_folder(h);
    struct archived_until u = {.wal = &wal, .timeline = timeline, .first = UINT64_MAX};
    bool there = false;
    wal_each(&wal, find_until, &u);
    if (!u.any || !hand_path(folder, h->config->data_dir, "pg_wal"))
        return;
    snprintf(name, sizeof name, WAL_ARCHIVED "%08X%016" PRIX64, (unsigned)timeline,
             u.first == UINT64_MAX ? u.end : u.first);
    hand_files_as_postgres(h, true);
    DIR *dir = opendir(folder);
    for (struct dirent *d; dir && (d = readdir(dir));) {
        if (strcmp(d->d_name, name) == 0)
            there = true;
        else if (strncmp(d->d_name, WAL_ARCHIVED, strlen(WAL_ARCHIVED)) == 0)
            unlinkat(dirfd(dir), d->d_name, 0);
    }
    int fd = dir && !there ? openat(dirfd(dir), name, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600) : -1;
    if (fd >= 0)
        close(fd);
    if (dir)
        closedir(dir);
    hand_files_as_postgres(h, false);
}
