#include "node/pg/upgrade/pg_upgrade_space.h"

#include <errno.h>
#include <ftw.h>
#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include "mesh/io/util/listing.h"
#include "node/pg/datadir/pg_dir.h"

/* A file system on which the copy of the data needs `need` bytes. */
struct disk {
    dev_t dev;
    uint64_t need;
    char path[PG_DIR_PATH]; /* the first directory that was found on it */
};
struct disks {
    int n;
    struct disk of[PG_DIR_SPACES + 1];
};

static uint64_t bytes_found;

static int count_bytes(const char *path, const struct stat *s, int type, struct FTW *at)
{
    (void)at;
    bytes_found += type == FTW_F ? (uint64_t)s->st_blocks * 512 : 0;
    return type == FTW_DNR && strstr(path, "/lost+found") == NULL;
}

/* Adds the size of `folder` to the space needed on the file system of `place`, where its copy will be made. */
static bool add_folder(struct disks *d, const char *place, const char *folder)
{
    struct stat s;
    int i = 0;
    if (stat(place, &s) < 0)
        return false;
    while (i < d->n && d->of[i].dev != s.st_dev)
        i++;
    if (i == PG_DIR_SPACES + 1)
        return false;
    if (i == d->n)
        snprintf(d->of[d->n++].path, PG_DIR_PATH, "%s", place);
    d->of[i].dev = s.st_dev;
    bytes_found = 0;
    /* The running server may remove a directory meanwhile. */
    int result = nftw(folder, count_bytes, 32, FTW_PHYS);
    if (result > 0 || (result < 0 && errno != ENOENT))
        return false;
    d->of[i].need += bytes_found;
    return true;
}

/* Adds the size of this version's subdirectory, such as PG_15_202209061, of the tablespace at `place`. */
static bool add_space(struct disks *d, const char *place, int major)
{
    char path[PG_DIR_PATH], version[16];
    bool ok = true;
    struct listing entries = listing_open_at(AT_FDCWD, place, 0);
    snprintf(version, sizeof version, "PG_%d_", major);
    for (const char *name; ok && (name = listing_next(&entries));)
        if (strncmp(name, version, strlen(version)) == 0)
            ok =
                snprintf(path, sizeof path, "%s/%s", place, name) < PG_DIR_PATH && add_folder(d, place, path);
    return listing_close(&entries) && ok;
}

static bool add_spaces(struct disks *d, const char *root, int major, struct problem *err)
{
    char path[PG_DIR_PATH], link[PG_DIR_PATH + 300], place[PATH_MAX];
    size_t n = strlen(root);
    bool ok = true;

    snprintf(path, sizeof path, "%s/pg_tblspc", root);
    struct listing links = listing_open(path, "");
    for (const char *oid; ok && (oid = listing_next(&links));) {
        if (oid[0] == '.')
            continue;
        snprintf(link, sizeof link, "%s/%s", path, oid);
        if (!realpath(link, place) || strlen(place) >= PG_DIR_PATH) {
            ok = problem_fact(err, "could not read the tablespace that \"%s\" points to", link);
        } else if (strncmp(place, root, n) == 0 && place[n] == '/') {
            problem_fact(err, "tablespace \"%s\" is inside the data directory", place);
            ok = problem_hint(
                err, "Move its contents to another tablespace (ALTER TABLE ... SET TABLESPACE), and drop "
                     "it.");
        } else if (!add_space(d, place, major)) {
            ok = problem_fact(err, "could not read the tablespace in \"%s\"", place);
        }
    }

    if (!listing_close(&links))
        return problem_fact(err, "could not read \"%s\": %s", path, strerror(errno));
    return ok;
}

bool pg_upgrade_check_space(const struct pg_dir_copy *c, int major, bool link, const char *hint,
                            struct json_t *found, struct problem *err)
{
    struct disks *d = calloc(1, sizeof *d);
    char base[PG_DIR_PATH + 8];
    uint64_t size = 0;

    snprintf(base, sizeof base, "%s/base", c->root); /* pg_wal is not copied, so it does not count. */
    bool ok = d && (add_folder(d, c->fresh, base) || problem_fact(err, "could not measure \"%s\"", base)) &&
              add_spaces(d, c->root, major, err);

    for (int i = 0; ok && i < d->n; i++) {
        const struct disk *at = &d->of[i];
        struct statvfs f;
        if (statvfs(at->path, &f) < 0) {
            ok = link ||
                 problem_fact(err, "could not find the free space in \"%s\": %s", at->path, strerror(errno));
            continue;
        }

        uint64_t room = (uint64_t)f.f_bavail * f.f_frsize;
        size += at->need;
        if (i == 0)
            json_object_set_new(found, "room", json_integer((json_int_t)room));
        if (link || room > at->need + at->need / 20)
            continue;
        problem_fact(err, "not enough disk space for a second copy of the data");
        problem_detail(err,
                       "On the file system of \"%s\", the data takes %" PRIu64 " MB and %" PRIu64 " MB "
                       "is free.",
                       at->path, at->need >> 20, room >> 20);
        ok = problem_hint(err, "%s", hint);
    }

    json_object_set_new(found, "bytes", json_integer((json_int_t)size));
    free(d);
    return ok;
}
