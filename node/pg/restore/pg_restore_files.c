#include "node/pg/restore/pg_restore_files.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "mesh/io/system/reexec.h"
#include "mesh/io/util/file_tree.h"
#include "mesh/io/util/listing.h"
#include "node/pg/datadir/pg_remove.h"
#include "node/pg/restore/pg_restore_confine.h"
#include "node/pg/restore/pg_restore_links.h"
#include "node/pg/restore/pg_restore_step.h"
#include "node/pg/server/pg_wal_status.h"
#include "node/pg/state/hand_state.h"

#define TEMPORARY "pgmesh.restore."

/* The server may share the disk, and needs room for its own WAL until it has stopped. */
enum { SPARE_BYTES = 128 << 20 };

static const struct wal_folder copy_wal = {.data_dir = ".", .uid = (uid_t)-1};

/* Replaces `to`, unless `from` has been removed meanwhile. */
static bool copy_file(const char *from, const char *to, struct problem *err)
{
    int in = open(from, O_RDONLY | O_CLOEXEC);
    if (in < 0)
        return errno == ENOENT || pg_restore_step_fail(err, "open", from);

    /* The old file may be a link to the backup's. */
    unlink(to);
    int out = open(to, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    bool is_copied = out >= 0 && file_tree_copy_file(in, out);

    file_close(in);
    is_copied = out >= 0 && close(out) == 0 && is_copied;
    return is_copied || pg_restore_step_fail(err, "copy", from);
}

static bool set_status(const char *name, enum wal_status status, struct problem *err)
{
    if (mkdir("pg_wal/archive_status", 0700) < 0 && errno != EEXIST)
        return pg_restore_step_fail(err, "create", "pg_wal/archive_status");
    return wal_status_set(&copy_wal, name, status) ||
           pg_restore_step_fail(err, "write the archive status of", name);
}

/* ---- before a replay ---- */

/* Takes back PG_RESTORE_UNVERIFIED, which must not pass for the user's choice. */
static bool follow_latest(struct problem *err)
{
    static const char current[] = "\nrecovery_target_timeline = 'current'",
                      latest[] = "\nrecovery_target_timeline = 'latest' ";
    char *text = file_read("postgresql.auto.conf", FILE_ANYBODYS, FILE_TEXT_MAX, NULL, err);
    char *line = text ? strstr(text, current) : NULL;

    if (line)
        memcpy(line, latest, sizeof latest - 1);
    bool ok = text && (!line || pg_restore_step_write("postgresql.auto.conf", text, err));
    free(text);
    return ok;
}

static bool prepare(const struct pg_restore_job *r, const void *conf, struct problem *err)
{
    if (chmod(".", 0700) < 0)
        return pg_restore_step_fail(err, "set the permissions of", r->copy.fresh);

    return pg_restore_links_check(r, err) && (!r->choice.hides_timeline || follow_latest(err)) &&
           pg_restore_step_unlink("standby.signal", err) && pg_restore_step_unlink("postmaster.pid", err) &&
           pg_restore_step_write("recovery.signal", "", err) &&
           pg_restore_step_write(TEMPORARY "hba", "local all all reject\n", err) &&
           pg_restore_step_write(TEMPORARY "conf", conf, err);
}

bool pg_restore_files_prepare(struct pg_restore_job *r, const char *conf)
{
    return pg_restore_step_run(r, prepare, conf);
}

static bool allow_prepared(const struct pg_restore_job *r, const void *unused, struct problem *err)
{
    char *before = file_read("postgresql.conf", FILE_ANYBODYS, FILE_TEXT_MAX, NULL, err), *after;

    (void)unused;
    if (!before && errno != ENOENT)
        return false;

    int n = asprintf(&after, "%s\nmax_prepared_transactions = %u # as in the restored cluster\n",
                     before ? before : "", (unsigned)r->max_prepared);
    free(before);
    if (n < 0)
        return problem_fact(err, "out of memory");

    bool is_written = pg_restore_step_write("postgresql.conf", after, err);
    free(after);
    return is_written;
}

bool pg_restore_files_allow_prepared(struct pg_restore_job *r)
{
    return r->max_prepared == 0 || pg_restore_step_run(r, allow_prepared, NULL);
}

static bool add_histories(const struct pg_restore_job *r, const void *lowest, struct problem *err)
{
    char from[PATH_MAX], to[PATH_MAX];
    struct wal_file file;
    struct listing wal = listing_open(r->copy.root, "pg_wal");
    bool ok = true;

    for (const char *name; ok && (name = listing_next(&wal));) {
        snprintf(from, sizeof from, "%s/pg_wal/%s", r->copy.root, name);
        snprintf(to, sizeof to, "pg_wal/%s", name);
        if (wal_file_parse(&file, name) && file.history && access(to, F_OK) < 0)
            ok = copy_file(from, to, err);
    }
    if (!listing_close(&wal))
        return pg_restore_step_fail(err, "list the WAL of", r->copy.root);

    for (uint32_t timeline = r->timeline + 1; ok && timeline < *(const uint32_t *)lowest; timeline++) {
        snprintf(to, sizeof to, "pg_wal/%s", wal_file_history(timeline).name);
        int fd = open(to, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);

        ok = fd >= 0 || pg_restore_step_fail(err, "create", to);
        file_close(fd);
    }
    return ok;
}

bool pg_restore_files_add_histories(struct pg_restore_job *r, uint32_t lowest)
{
    return pg_restore_step_run_steady(r, add_histories, &lowest);
}

static bool remove_empty_histories(const struct pg_restore_job *r, const void *unused, struct problem *err)
{
    struct wal_file file;
    struct stat st;
    struct listing wal = listing_open(".", "pg_wal");
    bool ok = true;

    (void)unused;
    for (const char *name; ok && (name = listing_next(&wal));)
        if (wal_file_parse(&file, name) && file.history)
            ok = (fstatat(wal.fd, name, &st, 0) == 0 && (st.st_size > 0 || unlinkat(wal.fd, name, 0) == 0)) ||
                 pg_restore_step_fail(err, "remove", name);
    return (listing_close(&wal) || pg_restore_step_fail(err, "list the WAL of", r->copy.fresh)) && ok;
}

bool pg_restore_files_remove_empty_histories(struct pg_restore_job *r)
{
    return pg_restore_step_run_steady(r, remove_empty_histories, NULL);
}

static bool add_segment(const struct pg_restore_job *r, const char *name, struct problem *err)
{
    char from[PATH_MAX], to[PATH_MAX];
    struct statvfs disk;
    enum wal_status status = wal_status(&(struct wal_folder){.data_dir = r->copy.root}, name);

    if (status == WAL_STATUS_DONE)
        return true;
    if (statvfs("pg_wal", &disk) < 0 || (uint64_t)disk.f_bavail * disk.f_frsize < SPARE_BYTES)
        return problem_fact(err, "not enough disk space for the WAL that is not archived");

    snprintf(from, sizeof from, "%s/pg_wal/%s", r->copy.root, name);
    snprintf(to, sizeof to, "pg_wal/%s", name);
    bool is_owed = r->keeps_wal && status == WAL_STATUS_READY;
    return copy_file(from, to, err) && set_status(name, is_owed ? WAL_STATUS_READY : WAL_STATUS_DONE, err);
}

static bool add_unarchived(const struct pg_restore_job *r, const void *last, struct problem *err)
{
    struct wal_file file;
    struct listing wal = listing_open(r->copy.root, "pg_wal");
    bool ok = true;

    for (const char *name; ok && (name = listing_next(&wal));)
        if (wal_file_parse(&file, name) && !file.history && strcmp(name, last) <= 0)
            ok = add_segment(r, name, err);
    return (listing_close(&wal) || pg_restore_step_fail(err, "list the WAL of", r->copy.root)) && ok;
}

bool pg_restore_files_add_unarchived(struct pg_restore_job *r, const char *last)
{
    return pg_restore_step_run(r, add_unarchived, last);
}

/* ---- the WAL on its way to the replay ---- */

/* PostgreSQL's user may be unable to reach this program where it is, and then gets a copy. */
static void lend_program(struct hand *h, const char *folder)
{
    char self[FILE_PATH_SIZE] = "", path[FILE_PATH_SIZE];
    size_t n = 0;
    reexec_find_sibling(self, "pgmesh-node");
    char *program = file_read(self, FILE_ANYBODYS, 1 << 30, &n, NULL);
    hand_files_as_postgres(h, true);
    if (program && file_path(path, folder, TEMPORARY "node") &&
        (symlink(self, path) < 0 || faccessat(AT_FDCWD, path, X_OK, AT_EACCESS) < 0) && errno != EEXIST)
        file_replace_at_once(path, program, n, 0700, NULL);
    hand_files_as_postgres(h, false);
    free(program);
}

/* A dry run must fail where the restore would. */
static bool checks_locations(const struct pg_restore_job *r)
{
    return !r->is_copy || r->is_dry_run;
}

static bool confine_present_wal(const struct pg_restore_job *r, const void *unused, struct problem *err)
{
    char path[PATH_MAX];
    struct wal_file file;
    struct listing wal = listing_open(".", "pg_wal");
    bool ok = true;

    (void)unused;
    for (const char *name; ok && (name = listing_next(&wal));) {
        snprintf(path, sizeof path, "pg_wal/%s", name);
        if (wal_file_parse(&file, name) && !file.history)
            ok = pg_restore_confine(path, r->is_copy, checks_locations(r), err);
    }
    return (listing_close(&wal) || pg_restore_step_fail(err, "list the WAL of", r->copy.fresh)) && ok;
}

const char *pg_restore_files_confine(struct pg_restore_job *r, struct pg_run *run)
{
    static char option[PG_RUN_KEEP + 256];

    /* PostgreSQL takes a lower exit status for the end of the archive. */
    lend_program(r->h, r->copy.fresh);
    if (pg_restore_step_ask_setting(r, "restore_command", run) && run->output[0])
        snprintf(option, sizeof option,
                 "--restore_command=(%s\n) && { [ ! -f %%p ] || ./" TEMPORARY
                 "node --query confine %%p %d %d || exit 126; }",
                 run->output, r->is_copy, checks_locations(r));
    else
        snprintf(option, sizeof option, "--restore_command=");

    return pg_restore_step_run(r, confine_present_wal, NULL) ? option : NULL;
}

/* ---- after a replay ---- */

static bool remove_temporary(const struct pg_restore_job *r, const void *unused, struct problem *err)
{
    /* The list goes first, because without the other files it would allow more tablespaces to be removed. */
    bool ok = pg_restore_step_unlink(PG_RESTORE_LINKS_LIST, err);
    struct listing files = listing_open_at(AT_FDCWD, ".", 0);

    (void)unused;
    for (const char *name; ok && (name = listing_next(&files));)
        if (strncmp(name, TEMPORARY, strlen(TEMPORARY)) == 0)
            ok = pg_restore_step_unlink(name, err);
    return (listing_close(&files) || pg_restore_step_fail(err, "read", r->copy.fresh)) && ok;
}

bool pg_restore_files_remove_temporary(struct pg_restore_job *r)
{
    return pg_restore_step_run_steady(r, remove_temporary, NULL);
}

// NOLINTNEXTLINE(misc-no-recursion)
static bool copy_directory(const char *from, const char *to, struct problem *err)
{
    char source[PATH_MAX], target[PATH_MAX];
    struct stat st;

    if (mkdir(to, 0700) < 0 && errno != EEXIST)
        return pg_restore_step_fail(err, "create", to);

    struct listing entries = listing_open_at(AT_FDCWD, from, 0);
    bool ok = true;
    for (const char *name; ok && (name = listing_next(&entries));) {
        snprintf(source, sizeof source, "%s/%s", from, name);
        snprintf(target, sizeof target, "%s/%s", to, name);
        if (lstat(source, &st) == 0 && S_ISDIR(st.st_mode))
            ok = copy_directory(source, target, err);
        else
            ok = copy_file(source, target, err);
    }
    return (listing_close(&entries) || pg_restore_step_fail(err, "read", from)) && ok;
}

static bool move_wal(const struct pg_restore_job *r, struct problem *err)
{
    char wal[PATH_MAX];
    struct stat st;

    snprintf(wal, sizeof wal, "%s/pg_wal", r->copy.fresh);
    if (!r->copy.wal[0] || (lstat(wal, &st) == 0 && S_ISLNK(st.st_mode)))
        return true;

    return copy_directory(wal, r->copy.wal, err) && pg_restore_step_remove_tree(r, wal, err) &&
           (symlink(r->copy.wal, wal) == 0 || pg_restore_step_fail(err, "create the link", wal));
}

static bool finish(const struct pg_restore_job *r, const void *timeline, struct problem *err)
{
    if (!remove_temporary(r, NULL, err) ||
        (r->timeline == 0 && !pg_restore_step_write(PG_RESTORE_MARK, "", err)))
        return false;

    /* Archiving was off during the replay, so PostgreSQL has not marked the new history file. */
    return set_status(wal_file_history(*(const uint32_t *)timeline).name, WAL_STATUS_READY, err) &&
           move_wal(r, err);
}

bool pg_restore_files_finish(struct pg_restore_job *r, uint32_t timeline)
{
    return pg_restore_step_run(r, finish, &timeline);
}

static bool make_standby(const struct pg_restore_job *r, const void *unused, struct problem *err)
{
    return remove_temporary(r, unused, err) && pg_restore_step_unlink("recovery.signal", err) &&
           pg_restore_step_write("standby.signal", "", err) &&
           pg_restore_step_write(PG_RESTORE_STANDBY_MARK, "", err) && move_wal(r, err);
}

bool pg_restore_files_make_standby(struct pg_restore_job *r)
{
    return pg_restore_step_run(r, make_standby, NULL);
}

/* ---- unlogged relations ---- */

/* Recovery unlinks their files rather than truncating them, so hard links in a subdirectory of each database keep the
 * contents.  That subdirectory has its name only while it is complete, and outlives an interrupted undo. */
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

bool pg_restore_files_move_unlogged(struct pg_restore_job *r, bool saves)
{
    return pg_restore_step_run_steady(r, move_all, &saves);
}
