#include "node/pg/datadir/pg_slot_file.h"

#include <dirent.h>
#include <fcntl.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "mesh/io/util/file.h"
#include "mesh/io/util/file_tree.h"

/* The start of pg_replslot/NAME/state: ReplicationSlotOnDisk in PostgreSQL's slot.c, versions 15 to 18. */
struct layout {
    uint32_t magic, checksum, version, length;
    char name[PG_SLOT_NAME_SIZE];
    uint32_t database;    /* 0 for a physical slot */
    uint32_t persistency; /* 0 if the slot survives a restart */
    char positions[105];
    char copied;
};
_Static_assert(offsetof(struct layout, copied) == 193, "as PostgreSQL 17 and 18 write it");

/* Tells whether a name in pg_replslot can be a slot.  "NAME.tmp" is one that is being created or dropped. */
static bool is_name(const char *name)
{
    size_t n = strlen(name);
    return name[0] != '.' && n < PG_SLOT_NAME_SIZE && (n <= 4 || strcmp(name + n - 4, ".tmp") != 0);
}

bool pg_slot_file_read(int slots, const char *name, struct pg_slot_file *out)
{
    char path[PG_SLOT_NAME_SIZE + 16];
    struct layout s = {0};
    if (!is_name(name))
        return false;
    snprintf(path, sizeof path, "%.*s/state", PG_SLOT_NAME_SIZE - 1, name);
    int fd = openat(slots, path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    bool whole = fd >= 0 && read(fd, &s, sizeof s) >= (ssize_t)offsetof(struct layout, positions);
    file_close(fd);
    *out = (struct pg_slot_file){
        .logical = s.database != 0, .copied = s.copied != 0, .lasts = s.persistency == 0};
    return whole;
}

struct pg_slot_files pg_slot_files_count(const char *data_dir)
{
    char path[FILE_PATH_SIZE];
    struct pg_slot_files n = {0};
    struct pg_slot_file s;
    DIR *dir = file_path(path, data_dir, "pg_replslot") ? opendir(path) : NULL;
    for (struct dirent *d; dir && (d = readdir(dir));)
        if (pg_slot_file_read(dirfd(dir), d->d_name, &s) && s.lasts) {
            n.all++;
            n.logical += s.logical;
        }
    file_close_directory(dir);
    return n;
}
