#include "node/pg/datadir/pg_slot_file.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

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
static_assert(offsetof(struct layout, copied) == 193, "as PostgreSQL 17 and 18 write it");

/* Tells whether a name in pg_replslot can be a slot.  "NAME.tmp" is one that is being created or dropped. */
static bool is_name(const char *name)
{
    size_t n = strlen(name);
    return name[0] != '.' && n < PG_SLOT_NAME_SIZE && (n <= 4 || strcmp(name + n - 4, ".tmp") != 0);
}

/* Returns 0 or an error number. */
static int read_state(int slots, const char *name, struct pg_slot_file *out)
{
    char path[PG_SLOT_NAME_SIZE + 16];
    struct layout s = {0};
    snprintf(path, sizeof path, "%.*s/state", PG_SLOT_NAME_SIZE - 1, name);
    int fd = openat(slots, path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    ssize_t n = fd < 0 ? -1 : read(fd, &s, sizeof s);
    file_close(fd);

    *out = (struct pg_slot_file){
        .logical = s.database != 0, .copied = s.copied != 0, .lasts = s.persistency == 0};
    if (n < 0)
        return errno;
    return n < (ssize_t)offsetof(struct layout, positions) ? ENODATA : 0;
}

const char *pg_slot_file_next(struct listing *slots, struct pg_slot_file *out)
{
    for (const char *name; (name = listing_next(slots));) {
        int error = is_name(name) ? read_state(dirfd(slots->dir), name, out) : ENOENT;
        if (error == 0)
            return name;

        /* A slot can be dropped at any moment, and PostgreSQL ignores stray files. */
        if (error != ENOENT && error != ENOTDIR)
            slots->error = error;
    }
    return NULL;
}

bool pg_slot_files_count(const char *data_dir, struct pg_slot_files *n, struct problem *err)
{
    struct pg_slot_file s;
    struct listing slots = listing_open(data_dir, "pg_replslot");

    *n = (struct pg_slot_files){0};
    while (pg_slot_file_next(&slots, &s)) {
        n->all += s.lasts;
        n->logical += s.lasts && s.logical;
    }
    return listing_close(&slots) ||
           problem_fact(err, "could not read the slots in \"%s/pg_replslot\": %s", data_dir, strerror(errno));
}
