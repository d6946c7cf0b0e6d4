#include "node/pg/settings/pg_dry_run_dir.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mesh/io/util/file_tree.h"
#include "mesh/io/util/listing.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/server/pg_process.h"

#define PLACE "/tmp"
#define NAME  "pgmesh-trial."

static int open_folder(const char *path)
{
    return open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
}

static bool has_entries(const char *path)
{
    struct listing entries = listing_open(path, "");
    bool is_found = listing_next(&entries) != NULL;

    return listing_close(&entries) && is_found;
}

/* Removes the directories of dry runs that were killed.  It acts as PostgreSQL's user, and only on that
 * user's directories, so that another user cannot trick it with an entry in /tmp. */
static void remove_left(const struct hand *h)
{
    char path[sizeof PLACE + 64];
    struct stat st;
    uid_t owner = h->drop ? h->uid : geteuid();
    struct listing entries = listing_open(PLACE, "");
    for (const char *name; (name = listing_next(&entries));) {
        if (strncmp(name, NAME, strlen(NAME)) != 0 || strlen(name) != strlen(NAME) + 6)
            continue;
        snprintf(path, sizeof path, PLACE "/%.60s", name);
        hand_files_as_postgres(h, true);
        int fd = open_folder(path);
        if (fd >= 0 && fstat(fd, &st) == 0 && st.st_uid == owner && flock(fd, LOCK_EX | LOCK_NB) == 0 &&
            has_entries(path))
            pg_process_remove_tree(path);
        file_close(fd);
        hand_files_as_postgres(h, false);
    }
    listing_abandon(&entries);
}

bool pg_dry_run_dir_make(struct hand *h, struct pg_trial_folder *out)
{
    remove_left(h);
    snprintf(out->path, sizeof out->path, PLACE "/" NAME "XXXXXX");
    if (!mkdtemp(out->path))
        return false;
    out->lock = open_folder(out->path);
    if (out->lock >= 0 && flock(out->lock, LOCK_EX) == 0 &&
        (!h->drop || fchown(out->lock, h->uid, h->gid) == 0))
        return true;
    int error = errno;
    pg_dry_run_dir_remove(out);
    errno = error;
    return false;
}

void pg_dry_run_dir_remove(struct pg_trial_folder *folder)
{
    pg_process_remove_tree(folder->path);
    file_close(folder->lock);
    folder->lock = -1;
}
