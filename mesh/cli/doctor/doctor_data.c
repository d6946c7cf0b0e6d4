/* doctor_data.c: what pgmesh keeps beside the data directory and in pg_wal, and what else could start or delete it. */
#include <errno.h>
#include <fnmatch.h>
#include <ftw.h>
#include <limits.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "mesh/cli/init/adopt_find.h"
#include "mesh/io/config/interlock.h"
#include "mesh/io/system/pg_services.h"
#include "mesh/io/util/listing.h"
#include "mesh/cli/doctor/doctor.h"

static unsigned long long bytes_seen; /* nftw takes no argument along */

static int add_size(const char *path, const struct stat *s, int type, struct FTW *at)
{
    (void)path;
    (void)at;
    if (type == FTW_F)
        bytes_seen += (unsigned long long)s->st_blocks * 512;
    return 0;
}

static unsigned long long tree_size(const char *path)
{
    bytes_seen = 0;
    nftw(path, add_size, 16, FTW_PHYS | FTW_MOUNT);
    return bytes_seen;
}

static int count_folders(const char *path)
{
    int n = 0;
    struct listing entries = listing_open(path, "");
    for (const char *name; (name = listing_next(&entries));)
        n += name[0] != '.';
    listing_abandon(&entries);
    return n;
}

/* DATA.old, DATA.old.2, ...: DATA.old.drop goes by itself. */
static bool is_kept_directory(const char *rest)
{
    return strcmp(rest, ".old") == 0 || (strncmp(rest, ".old.", 5) == 0 && rest[5] != '\0' &&
                                         strspn(rest + 5, "0123456789") == strlen(rest + 5));
}

static const struct {
    const char *suffix, *contents, *advice;
} others[] = {
    {".saved", "logs, WAL and other files saved before a rewind, a clone or an upgrade",
     "Remove what you do not need. If it has WAL, the archive may lack that."},
    {".beside*", "a restored copy", "Remove it with \"pgmesh restore --beside --remove\"."},
    {".pgmesh-test*", "the copy of a test restore", "pgmesh removes it when the test ends."},
    {".new*", "an unfinished clone, upgrade or restore", "Leave it alone while that is running."},
    {".old.drop", "data that has been replaced", "pgmesh removes it."},
};

static void tell_kept(struct doctor *d, const char *path, const char *rest, bool tight)
{
    enum finding level = tight ? FINDING_WARN : FINDING_NOTE;
    if (strcmp(rest, ".diverged") == 0) {
        int n = count_folders(path);
        if (n > 0)
            doctor_say(d, "disk", level,
                       text("%s contains %d set%s of WAL saved before a rewind (%s)", path, n,
                            n == 1 ? "" : "s", text_bytes((long long)tree_size(path))),
                       "pgmesh never deletes these files. Read the summary.txt in each subdirectory, then "
                       "remove what you do "
                       "not need.");
    } else if (is_kept_directory(rest)) {
        doctor_say(
            d, "disk", level,
            text("%s is an old data directory, kept by a clone, an upgrade or a restore because it has "
                 "data that the cluster lacks (%s)",
                 path, text_bytes((long long)tree_size(path))),
            "pgmesh never deletes it. Remove it when you no longer need it. On the primary, \"pgmesh restore "
            "--undo --dry-run\" names the directory that an undo needs.");
    }

    for (size_t i = 0; i < sizeof others / sizeof *others; i++)
        if (fnmatch(others[i].suffix, rest, 0) == 0 && count_folders(path) > 0)
            doctor_say(
                d, "disk", level,
                text("%s contains %s (%s)", path, others[i].contents, text_bytes((long long)tree_size(path))),
                others[i].advice);
}

void doctor_debian(struct doctor *d)
{
    char cluster[FILE_PATH_SIZE];
    if (adopt_find_debian_owner(d->config.data_dir, cluster))
        doctor_say(d, "disk", FINDING_BAD,
                   text("Debian's cluster %s still points to %s: pg_dropcluster or purging its package would "
                        "delete this data",
                        cluster, d->config.data_dir),
                   text("Run as root: pgmesh-member protect %s", d->config.member));
}

void doctor_check_starters(struct doctor *d)
{
    const char *data = d->config.data_dir;
    struct pg_service found[PG_SERVICES_MAX];

    for (int i = 0, n = d->is_pod ? 0 : pg_services_find(found, data); i < n; i++)
        doctor_say(d, "host", FINDING_BAD,
                   text("the service %s is enabled, and would start %s at boot", found[i].unit, data),
                   text("Run as root: systemctl disable %s", found[i].unit));

    /* Before its first start by pgmesh and after a permanent pause, the directory is its owner's. */
    bool is_members = access(text("%s/pgmesh.conf", data), R_OK) == 0 && d->status != NULL &&
                      !FIELD_FLAG(d->status, paused_permanently);
    if (is_members && !interlock_is_set(data))
        doctor_say(
            d, "host", FINDING_WARN,
            text("pg_ctl or another service could start %s, and accept writes beside the primary", data),
            "See \"interlock_failed\" in the member's log. After an upgrade of pgmesh, reload the member.");
}

/* A pod has only one volume, and its old data stays there until a clone is complete. */
static void check_room_for_clone(struct doctor *d)
{
    struct statvfs room;
    if (!d->is_pod || statvfs(d->config.data_dir, &room) != 0)
        return;

    long long data = (long long)tree_size(text("%s/base", d->config.data_dir));
    long long left = (long long)room.f_bavail * (long long)room.f_frsize;
    if (data > left)
        doctor_say(
            d, "disk", FINDING_NOTE,
            text("the volume has no room for a re-clone or a restore: the data takes %s, and %s is free",
                 text_bytes(data), text_bytes(left)),
            "Enlarge the PersistentVolumeClaim (docs/deploy/kubernetes.md#enlarge-the-volumes).");
}

void doctor_kept(struct doctor *d)
{
    char parent[FILE_PATH_SIZE], path[FILE_PATH_SIZE];
    struct statvfs room;
    const char *name = strrchr(d->config.data_dir, '/');
    if (name == NULL || name[1] == '\0')
        return;
    size_t n = (size_t)(name - d->config.data_dir), length = strlen(++name);
    memcpy(parent, d->config.data_dir, n);
    strcpy(parent + n, n == 0 ? "/" : "");
    bool tight = statvfs(parent, &room) == 0 && room.f_bavail < room.f_blocks / 100 * 15;

    check_room_for_clone(d);

    struct listing siblings = listing_open(parent, "");
    for (const char *entry; (entry = listing_next(&siblings)) != NULL;)
        if (strncmp(entry, name, length) == 0 && file_path(path, parent, entry))
            tell_kept(d, path, entry + length, tight);
    if (!listing_close(&siblings))
        doctor_say(d, "disk", FINDING_NOTE,
                   text("could not look for old copies of the data in %s: %s", parent, strerror(errno)),
                   "Run this command as a user who can read that directory.");
}

void doctor_list_kept_wal(struct doctor *d)
{
    char wal[FILE_PATH_SIZE], path[FILE_PATH_SIZE], first[NAME_MAX + 1] = "", last[NAME_MAX + 1] = "";
    long long files = 0, bytes = 0;
    struct stat st;

    if (*d->config.data_dir == '\0' || !file_path(wal, d->config.data_dir, "pg_wal"))
        return;

    struct listing entries = listing_open(wal, "");
    for (const char *name; (name = listing_next(&entries)) != NULL;) {
        if (fnmatch("*.kept", name, 0) != 0 || !file_path(path, wal, name) || stat(path, &st) != 0)
            continue;
        if (files++ == 0 || strcmp(name, first) < 0)
            snprintf(first, sizeof first, "%s", name);
        if (strcmp(name, last) > 0)
            snprintf(last, sizeof last, "%s", name);
        bytes += st.st_size;
    }

    if (!listing_close(&entries))
        doctor_say(d, "disk", FINDING_NOTE,
                   text("could not look for kept WAL in %s: %s", wal, strerror(errno)),
                   "Run this command as a user who can read that directory.");
    else if (files > 0)
        doctor_say(
            d, "disk", FINDING_NOTE,
            text("%s has %s of WAL that is missing in the archive: %s%s%s", wal, text_bytes(bytes), first,
                 files > 1 ? " to " : "", files > 1 ? last : ""),
            "Do not delete these files, which may be the only copies. pgmesh removes them when the gap in the "
            "archive has ended.");
}
