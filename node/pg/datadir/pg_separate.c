#include "node/pg/datadir/pg_separate.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mesh/io/system/log.h"
#include "mesh/io/util/file_tree.h"
#include "mesh/io/util/listing.h"
#include "node/pg/datadir/pg_dir_parts.h"
#include "node/pg/datadir/pg_remove.h"
#include "node/pg/state/hand_state.h"

/* A directory to which a link in the data directory leads. */
struct location {
    char link[FILE_PATH_SIZE];
    const char *version; /* as for pg_dir_is_servers_entry() */
    char path[PATH_MAX];
};

/* Tells whether pg_rewind would reach something that must stay.  In one of pgmesh's own directories that is only what
 * another data directory uses, because an earlier rewind has copied the rest from its source. */
static bool is_shared(const struct location *l, const struct pg_used *used)
{
    char path[PATH_MAX + NAME_MAX + 1];
    bool found = false;

    struct listing entries = listing_open(l->path, "");
    for (const char *name; !found && (name = listing_next(&entries));) {
        bool is_file_in_wal = !l->version && entries.type == DT_REG;
        if (is_file_in_wal || pg_dir_is_servers_entry(name, l->version))
            continue;

        snprintf(path, sizeof path, "%s/%s", l->path, name);
        found = !pg_remove_is_own_name(l->path) || pg_used_includes(used, path);
    }
    return !listing_close(&entries) || found;
}

static bool move_entries(const struct location *l, const char *to)
{
    int into = open(to, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    bool ok = into >= 0;

    struct listing entries = listing_open(l->path, "");
    for (const char *name; ok && (name = listing_next(&entries));)
        if (pg_dir_is_servers_entry(name, l->version))
            ok = renameat(entries.fd, name, into, name) == 0;
    ok = ok && fsync(into) == 0 && fsync(entries.fd) == 0;

    file_close(into);
    return listing_close(&entries) && ok;
}

/* Returns false with errno on failure. */
static bool move_to_own_place(const struct location *l, char to[static PG_DIR_PATH])
{
    struct stat old;
    dir_id id;

    /* The rewind's ID will not do, because the clone that follows a failed rewind needs that name. */
    if (getrandom(&id, sizeof id, 0) != sizeof id || !pg_dir_name_place(to, l->path, id))
        return false;

    /* A backup tool may need group access. */
    if (stat(l->path, &old) < 0 || mkdir(to, 0700) < 0 || chmod(to, 0700 | (old.st_mode & 0050)) < 0)
        return false;

    return file_tree_sync_parent(to) && move_entries(l, to) && unlink(l->link) == 0 &&
           symlink(to, l->link) == 0 && file_tree_sync_parent(l->link);
}

static bool separate_location(struct hand *h, struct location *l, const struct pg_used *used,
                              struct problem *err)
{
    char root[PATH_MAX], to[PG_DIR_PATH];

    if (!realpath(h->config->data_dir, root) || !realpath(l->link, l->path))
        return errno == ENOENT || problem_fact(err, "could not resolve \"%s\": %s", l->link, strerror(errno));

    /* What lies inside the data directory is rewound under its own path too, so it cannot move. */
    size_t n = strlen(root);
    bool is_inside = strncmp(l->path, root, n) == 0 && (l->path[n] == '/' || l->path[n] == '\0');
    if (is_inside || !is_shared(l, used))
        return true;

    hand_files_as_postgres(h, true);
    bool is_moved = move_to_own_place(l, to);
    int error = errno;
    hand_files_as_postgres(h, false);
    if (!is_moved)
        return problem_fact(err, "could not move this server's files out of \"%s\": %s", l->path,
                            strerror(error));

    log_event(
        LOG_LEVEL_INFO, "location_moved",
        "moved this server's files from \"%s\" to \"%s\", because a rewind would delete the others there",
        l->path, to);
    return true;
}

bool pg_separate_locations(struct hand *h, struct problem *err)
{
    const char *data = h->config->data_dir;
    struct location l = {.version = NULL};
    char version[24];

    pg_remove_read_prefix(data, version);
    if (version[0] == '\0')
        return problem_fact(err, "could not read \"%s/PG_VERSION\"", data);

    struct pg_used *used = pg_used_find_with_copies(data, data);
    bool ok = hand_path(l.link, data, "pg_wal") && separate_location(h, &l, used, err);

    l.version = version;
    struct listing links = listing_open(data, "pg_tblspc");
    for (const char *oid; ok && (oid = listing_next(&links));)
        ok = hand_path(l.link, data, "pg_tblspc/%s", oid) && separate_location(h, &l, used, err);
    if (!listing_close(&links))
        ok = problem_fact(err, "could not read \"%s/pg_tblspc\": %s", data, strerror(errno));

    pg_used_free(used);
    return ok;
}
