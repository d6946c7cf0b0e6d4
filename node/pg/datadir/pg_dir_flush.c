/* pg_dir_flush.c: flushes a data directory, whose parts may lie on several file systems (node/pg/datadir/pg_dir.h). */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <unistd.h>

#include "mesh/io/util/file_tree.h"
#include "mesh/io/util/listing.h"
#include "node/pg/datadir/pg_dir.h"

bool pg_dir_sync_file_system(const char *path)
{
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    bool ok = fd >= 0 && syncfs(fd) == 0;
    file_close(fd);
    return ok;
}

bool pg_dir_sync_server(const char *data_dir)
{
    char wal[PG_DIR_PATH + 16], spaces[PG_DIR_PATH + 16], link[PATH_MAX];
    snprintf(wal, sizeof wal, "%s/pg_wal", data_dir);
    snprintf(spaces, sizeof spaces, "%s/pg_tblspc", data_dir);
    bool ok = pg_dir_sync_file_system(data_dir) && (pg_dir_sync_file_system(wal) || errno == ENOENT);

    struct listing links = listing_open(spaces, "");
    for (const char *oid; ok && (oid = listing_next(&links));) {
        snprintf(link, sizeof link, "%s/%s", spaces, oid);
        ok = oid[0] == '.' || pg_dir_sync_file_system(link) || errno == ENOENT || errno == ENOTDIR;
    }
    return listing_close(&links) && ok;
}

/* Flushes the clone.  We also follow its tablespace links, as pg_upgrade writes into some that `c` does not list. */
bool pg_dir_sync(const struct pg_dir_copy *c)
{
    bool ok = pg_dir_sync_server(c->fresh) && (!c->wal[0] || pg_dir_sync_file_system(c->wal));
    for (int i = 0; ok && i < c->n_spaces; i++)
        ok = c->inner[i].location[0] || pg_dir_sync_file_system(c->spaces[i]);
    return ok;
}

bool pg_dir_sync_parent(const char *path)
{
    return file_tree_sync_parent(path);
}
