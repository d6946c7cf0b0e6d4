#include "node/pg/restore/pg_restore_unlogged.h"

#include <errno.h>
#include <limits.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mesh/io/util/file_tree.h"
#include "mesh/io/util/listing.h"
#include "node/pg/datadir/pg_remove.h"
#include "node/pg/restore/pg_restore_step.h"

#define SAVED      "pgmesh.unlogged"
#define INCOMPLETE SAVED ".tmp"
#define DIGITS     "0123456789"

/* The functions for one database run in its directory, and return false with errno on failure. */

/* Links a file into INCOMPLETE if its relation has an init fork.  Recovery keeps that fork itself. */
static bool save_file(const char *name, bool *has_saved)
{
    char path[PATH_MAX];
    int digits = (int)strspn(name, DIGITS);

    snprintf(path, sizeof path, "%.*s_init", digits, name);
    if (digits == 0 || !strchr("._", name[digits]) || strcmp(name, path) == 0)
        return true;
    if (access(path, F_OK) < 0)
        return errno == ENOENT;

    if (!*has_saved && mkdir(INCOMPLETE, 0700) < 0)
        return false;
    *has_saved = true;
    snprintf(path, sizeof path, INCOMPLETE "/%s", name);
    return link(name, path) == 0;
}

static bool save_files(void)
{
    struct listing files = listing_open_at(AT_FDCWD, ".", 0);
    bool ok = true, has_saved = false;

    for (const char *name; ok && (name = listing_next(&files));)
        ok = save_file(name, &has_saved);
    if (!listing_close(&files) || !ok)
        return false;

    return !has_saved || (file_tree_sync_directory(INCOMPLETE) && rename(INCOMPLETE, SAVED) == 0 &&
                          file_tree_sync_directory("."));
}

static bool return_files(void)
{
    struct listing files = listing_open_at(AT_FDCWD, SAVED, 0);
    bool ok = true;

    for (const char *name; ok && (name = listing_next(&files));)
        ok = (unlink(name) == 0 || errno == ENOENT) && linkat(files.fd, name, AT_FDCWD, name, 0) == 0;
    return listing_close(&files) && ok && file_tree_sync_directory(".") && rename(SAVED, INCOMPLETE) == 0;
}

static bool move_database(const struct pg_restore_job *r, const char *database, bool saves,
                          struct problem *err)
{
    char incomplete[PATH_MAX + sizeof INCOMPLETE];

    if (chdir(database) < 0)
        return errno == ENOTDIR || errno == ENOENT || pg_restore_step_fail(err, "enter", database);

    snprintf(incomplete, sizeof incomplete, "%s/" INCOMPLETE, database);
    if (!pg_restore_step_remove_tree(r, incomplete, err))
        return false;

    bool is_saved = access(SAVED, F_OK) == 0;
    if (!is_saved && errno != ENOENT)
        return pg_restore_step_fail(err, "examine", database);
    if (saves == is_saved)
        return true;

    if (!(saves ? save_files() : return_files()))
        return pg_restore_step_fail(err, "link the files in", database);
    return pg_restore_step_remove_tree(r, incomplete, err);
}

/* Visits the databases that are `levels` below `directory`.  In a tablespace, the middle level is the version's. */
// NOLINTNEXTLINE(misc-no-recursion)
static bool move_databases(const struct pg_restore_job *r, const char *directory, int levels, bool saves,
                           struct problem *err)
{
    char path[PATH_MAX], version[24];
    struct listing entries = listing_open(directory, "");
    bool ok = true;

    pg_remove_read_prefix(r->copy.fresh, version);
    for (const char *name; ok && (name = listing_next(&entries));) {
        bool is_ours = levels == 2 ? strncmp(name, version, strlen(version)) == 0 : strspn(name, DIGITS) > 0;

        snprintf(path, sizeof path, "%s/%s", directory, name);
        if (is_ours && levels == 1)
            ok = move_database(r, path, saves, err);
        else if (is_ours)
            ok = move_databases(r, path, levels - 1, saves, err);
    }
    return (listing_close(&entries) || errno == ENOTDIR || pg_restore_step_fail(err, "read", directory)) &&
           ok;
}

static bool move_all(const struct pg_restore_job *r, const void *arg, struct problem *err)
{
    char base[PATH_MAX], tablespaces[PATH_MAX];
    bool saves = *(const bool *)arg;

    snprintf(base, sizeof base, "%s/base", r->copy.fresh);
    snprintf(tablespaces, sizeof tablespaces, "%s/pg_tblspc", r->copy.fresh);
    return move_databases(r, base, 1, saves, err) && move_databases(r, tablespaces, 3, saves, err);
}

bool pg_restore_unlogged_move(struct pg_restore_job *r, bool saves)
{
    return pg_restore_step_run_steady(r, move_all, &saves);
}
