#include "node/pg/restore/pg_restore_links.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mesh/io/system/log.h"
#include "mesh/io/util/file_tree.h"
#include "mesh/io/util/listing.h"
#include "mesh/io/util/text.h"
#include "node/pg/clone/pg_tool_command.h"
#include "node/pg/datadir/pg_remove.h"
#include "node/pg/restore/pg_restore_step.h"
#include "node/pg/state/hand_state.h"

/* This file marks a restore within a running cluster, where a server may be using the current data directory. */
#define WITHIN_CLUSTER "pgmesh.restore.beside"
#define MAPPED         "/pgmesh.restore.mapped"

enum { LIST_SIZE = 65536, LINK_SIZE = 2 * PATH_MAX };

static bool read_link(const char *link, char target[static PATH_MAX])
{
    ssize_t n = readlink(link, target, PATH_MAX - 1);

    target[n < 0 ? 0 : n] = '\0';
    return n > 0;
}

/* Tells whether `name` in `at` leads to `file`.  An error that may hide the answer is stored in *error. */
static bool leads_to(int at, const char *name, const struct stat *file, int *error)
{
    struct stat st;

    if (fstatat(at, name, &st, 0) == 0)
        return st.st_dev == file->st_dev && st.st_ino == file->st_ino;
    if (!pg_used_is_out_of_reach(errno))
        *error = errno;
    return false;
}

/* Tells whether `file` is the WAL directory of the server in `data_dir`, or the location of one of its tablespaces. */
static bool is_location_of(const char *data_dir, const struct stat *file, int *error)
{
    char wal[PATH_MAX];

    snprintf(wal, sizeof wal, "%s/pg_wal", data_dir);
    bool is_found = leads_to(AT_FDCWD, wal, file, error);

    struct listing links = listing_open(data_dir, "pg_tblspc");
    for (const char *oid; !is_found && (oid = listing_next(&links));)
        is_found = leads_to(links.fd, oid, file, error);
    if (!listing_close(&links) && !pg_used_is_out_of_reach(errno))
        *error = errno;
    return is_found;
}

static char *read_list(const char *copy, struct problem *err)
{
    char path[PATH_MAX];

    snprintf(path, sizeof path, "%s/" PG_RESTORE_LINKS_LIST, copy);
    return file_read(path, FILE_ANYBODYS, LIST_SIZE, NULL, err);
}

static bool is_listed(const char *list, const char *oid)
{
    size_t n = strlen(oid);

    for (const char *at = strstr(list, oid); at; at = strstr(at + 1, oid))
        if ((at == list || at[-1] == '\n') && at[n] == '\n')
            return true;
    return false;
}

/* ---- before a replay ---- */

/* Reads a line of tablespace_map, in which a backslash quotes the next character. */
static bool read_map_line(const char **at, char line[static PATH_MAX])
{
    size_t n = 0;

    *at += strspn(*at, "\r\n");
    for (; **at && **at != '\n' && **at != '\r' && n < PATH_MAX - 1; ++*at) {
        if (**at == '\\' && (*at)[1])
            ++*at;
        line[n++] = **at;
    }
    line[n] = '\0';
    return n > 0;
}

/* PostgreSQL would create these links itself, but only after we have checked the others. */
static bool apply_map(struct problem *err)
{
    char line[PATH_MAX], link[LINK_SIZE];

    if (access("tablespace_map", F_OK) < 0 && errno == ENOENT)
        return true;

    char *map = file_read("tablespace_map", FILE_ANYBODYS, FILE_TEXT_MAX, NULL, err);
    bool ok = map != NULL;
    for (const char *at = map; ok && read_map_line(&at, line);) {
        int digits = (int)strspn(line, "0123456789");

        snprintf(link, sizeof link, "pg_tblspc/%.*s", digits, line);
        if (digits == 0 || line[digits] != ' ')
            ok = problem_fact(err, "invalid line in the backup's tablespace_map: \"%.200s\"", line);
        else if ((remove(link) < 0 && errno != ENOENT) || symlink(line + digits + 1, link) < 0)
            ok = pg_restore_step_fail(err, "create the link", link);
    }

    free(map);
    return ok;
}

static bool write_list(struct problem *err)
{
    static char list[LIST_SIZE];
    struct text t = {list, sizeof list, 0};
    struct listing links = listing_open_at(AT_FDCWD, "pg_tblspc", 0);

    text_put(&t, "\n");
    for (const char *oid; (oid = listing_next(&links));)
        text_put(&t, "%s\n", oid);
    if (!listing_close(&links))
        return pg_restore_step_fail(err, "read the backup's directory", "pg_tblspc");
    if (text_length(&t) <= 0)
        return problem_fact(err, "the backup has too many tablespaces");

    return pg_restore_step_write(PG_RESTORE_LINKS_LIST, list, err);
}

static bool fail_search(int error, struct problem *err)
{
    return problem_fact(err, "could not find out which tablespaces are in use: %s", strerror(error));
}

static bool check_link(const struct pg_restore_job *r, const char *link, struct problem *err)
{
    char target[PATH_MAX], fetched[PATH_MAX], beside[PATH_MAX];
    struct stat st;
    int error = 0;

    if (!read_link(link, target))
        return errno == EINVAL || errno == ENOENT || pg_restore_step_fail(err, "read the link", link);

    /* A tablespace that was fetched next to the copy takes the place of its link. */
    int n = snprintf(fetched, sizeof fetched, "%s" PG_RESTORE_SPACES "/", r->copy.fresh);
    if (strncmp(target, fetched, (size_t)n) == 0)
        return (unlink(link) == 0 && rename(target, link) == 0) || pg_restore_step_fail(err, "move", target);

    if (stat(link, &st) < 0)
        return pg_used_is_out_of_reach(errno) || fail_search(errno, err);

    snprintf(beside, sizeof beside, "%s.beside", r->copy.root);
    bool is_from_directory = r->from[0] == '/' && access(r->from, F_OK) == 0;
    if (is_location_of(r->copy.root, &st, &error) || is_location_of(beside, &st, &error) ||
        (is_from_directory && is_location_of(r->from, &st, &error)))
        return problem_fact(err, "%s points to %s, which is in use: restore it to another directory", link,
                            target);
    return error == 0 || fail_search(error, err);
}

static bool check_links(const struct pg_restore_job *r, struct problem *err)
{
    char link[LINK_SIZE];
    struct listing links = listing_open_at(AT_FDCWD, "pg_tblspc", 0);
    bool ok = check_link(r, "pg_wal", err);

    for (const char *oid; ok && (oid = listing_next(&links));) {
        snprintf(link, sizeof link, "pg_tblspc/%s", oid);
        ok = check_link(r, link, err);
    }
    return (listing_close(&links) || fail_search(errno, err)) && ok;
}

/* Refuses files that have a second name, as after "cp -al" or "cp -as".  In a tablespace's location, only the names that
 * begin with `version` are the copy's. */
// NOLINTNEXTLINE(misc-no-recursion)
static bool check_unshared(const char *directory, int levels, const char *version, struct problem *err)
{
    enum { LOCATION_LEVELS = 3 };
    char path[PATH_MAX];
    struct stat st;
    struct listing entries = listing_open(directory, "");
    bool ok = true;

    for (const char *name; ok && (name = listing_next(&entries));) {
        if (levels == LOCATION_LEVELS && strncmp(name, version, strlen(version)) != 0)
            continue;

        snprintf(path, sizeof path, "%s/%s", directory, name);
        if (stat(path, &st) < 0)
            ok = pg_used_is_out_of_reach(errno) || pg_restore_step_fail(err, "examine", path);
        else if (S_ISDIR(st.st_mode))
            ok = levels == 1 || check_unshared(path, levels - 1, version, err);
        else if (st.st_nlink > 1 || entries.type == DT_LNK)
            ok = problem_fact(err,
                              "the restored file %s is a link, so the replay would change the backup itself: "
                              "copy the files instead",
                              path);
    }
    return (listing_close(&entries) || pg_restore_step_fail(err, "read", directory)) && ok;
}

static bool check_files(struct problem *err)
{
    char version[24];

    pg_remove_read_prefix(".", version);
    return check_unshared("global", 1, version, err) && check_unshared("base", 2, version, err) &&
           check_unshared("pg_tblspc", 4, version, err);
}

/* Fails if the current data have files in the tablespace `oid`, and the copy has no location of its own for it. */
static bool check_live_tablespace(const struct pg_restore_job *r, const char *list, const char *oid,
                                  struct problem *err)
{
    char link[LINK_SIZE], target[PATH_MAX];
    bool has_files = false;

    snprintf(link, sizeof link, "pg_tblspc/%s", oid);
    if (read_link(link, target))
        return true;

    snprintf(link, sizeof link, "%s/pg_tblspc/%s", r->copy.root, oid);
    struct listing entries = listing_open(link, "");
    for (const char *name; !has_files && (name = listing_next(&entries));)
        has_files = strncmp(name, "PG_", 3) == 0;
    if (!listing_close(&entries) && !pg_used_is_out_of_reach(errno))
        return fail_search(errno, err);
    if (!has_files)
        return true;

    const char *name = read_link(link, target) ? target : oid;
    if (is_listed(list, oid))
        return problem_fact(err, "tablespace %s is in use: move it with --from", name);
    return problem_fact(err, "tablespace %s is newer than the backup: %s", name,
                        r->timeline ? "use a later backup, or restore into a new cluster"
                                    : "move its contents to another directory");
}

static bool check_live_tablespaces(const struct pg_restore_job *r, struct problem *err)
{
    char *list = read_list(".", err);
    struct listing links = listing_open(r->copy.root, "pg_tblspc");
    bool ok = list != NULL;

    for (const char *oid; ok && (oid = listing_next(&links));)
        ok = check_live_tablespace(r, list, oid, err);

    ok = (listing_close(&links) || pg_used_is_out_of_reach(errno) || fail_search(errno, err)) && ok;
    free(list);
    return ok;
}

bool pg_restore_links_check(const struct pg_restore_job *r, struct problem *err)
{
    bool is_first = access(PG_RESTORE_LINKS_LIST, F_OK) < 0 && errno == ENOENT;

    if ((r->timeline != 0 && !pg_restore_step_write(WITHIN_CLUSTER, "", err)) || !apply_map(err) ||
        (is_first && !write_list(err)) || !check_links(r, err))
        return false;

    /* An old data directory has its own files, and its WAL creates no tablespace that is in use. */
    if (r->own_wal)
        return true;
    if (is_first && !check_files(err))
        return false;

    /* A copy keeps its tablespaces to itself, but a dry run must fail where the restore would. */
    return (r->is_copy && !r->is_dry_run) || check_live_tablespaces(r, err);
}

/* ---- after a failure ---- */

/* Removes what the replay has created in the location of the copy's tablespace `oid`.  Another server may be using that
 * location, so only directories that are newer than the list are removed. */
static void remove_replayed(const struct pg_dir_copy *c, struct pg_used *used, const char *oid)
{
    char path[LINK_SIZE], location[PATH_MAX];
    struct stat st;
    int error = 0;

    snprintf(path, sizeof path, "%s/pg_tblspc/%s", c->fresh, oid);
    if (!read_link(path, location) || !realpath(path, location) || stat(location, &st) < 0)
        return;

    /* A running server may have created a tablespace there since the last check, under any OID. */
    snprintf(path, sizeof path, "%s/" WITHIN_CLUSTER, c->fresh);
    bool is_new_cluster = access(path, F_OK) < 0 && errno == ENOENT;
    if (!is_new_cluster && (is_location_of(c->root, &st, &error) || error != 0))
        return;

    /* For a new cluster, the operator empties a location to which the old data still link, and the check has found it
     * empty.  That has to do as proof if the file system does not record when a file was created. */
    snprintf(path, sizeof path, "%s/pg_tblspc/%s", c->root, oid);
    bool was_emptied = is_new_cluster && leads_to(AT_FDCWD, path, &st, &error);
    snprintf(path, sizeof path, "%s/" PG_RESTORE_LINKS_LIST, c->fresh);
    int64_t began = pg_remove_read_birth(path);

    struct listing entries = listing_open(location, "");
    for (const char *name; (name = listing_next(&entries));) {
        snprintf(path, sizeof path, "%s/%s", location, name);
        int64_t made = pg_remove_read_birth(path);
        bool is_replayed = began != 0 && made != 0 ? made > began : was_emptied;

        if (strncmp(name, "PG_", 3) != 0 || !is_replayed)
            continue;
        if (is_new_cluster)
            pg_used_forget(used, path);
        pg_remove_unused(used, path);
    }
    listing_abandon(&entries);
}

/* Removes the tablespaces that a failed replay has created, because the next replay may stop earlier, and those that were
 * fetched but not yet moved into the copy.  What stays behind makes the next replay fail with a message that names it. */
static void remove_made(const struct hand *h, const struct pg_dir_copy *c)
{
    char fetched[PATH_MAX];
    struct pg_used *used = pg_used_find_with_copies(c->root, c->fresh);

    if (!used)
        return;

    hand_files_as_postgres(h, true);
    snprintf(fetched, sizeof fetched, "%s" PG_RESTORE_SPACES, c->fresh);
    pg_remove_unused(used, fetched);

    char *list = read_list(c->fresh, NULL);
    struct listing links = listing_open(c->fresh, "pg_tblspc");
    for (const char *oid; list && (oid = listing_next(&links));)
        if (!is_listed(list, oid))
            remove_replayed(c, used, oid);
    listing_abandon(&links);
    hand_files_as_postgres(h, false);

    free(list);
    pg_used_free(used);
}

void pg_restore_links_note_mapped(const struct pg_restore_job *r, const char *command)
{
    char name[FILE_PATH_SIZE], directory[FILE_PATH_SIZE], path[PATH_MAX], list[PATH_MAX] = "";
    struct text t = {list, sizeof list, 0};

    for (const char *at = command; pg_tool_command_read_mapping(&at, name, directory);)
        text_put(&t, "%s\n", directory);

    /* A new cluster's tablespaces may be anywhere.  pgBackRest has copied them there. */
    if (r->timeline == 0 && !r->is_copy && pg_tool_command_has(command, "pgbackrest"))
        text_put(&t, "/\n");
    if (text_length(&t) <= 0)
        return;

    /* Without the note, the tablespaces are merely left to the operator. */
    snprintf(path, sizeof path, "%s" MAPPED, r->copy.fresh);
    hand_files_as_postgres(r->h, true);
    file_replace_at_once(path, list, strlen(list), 0600, NULL);
    hand_files_as_postgres(r->h, false);
}

/* Removes only what is newer than the copy, and not in use. */
static void remove_tablespace(const struct pg_dir_copy *c, const char *location)
{
    char path[PATH_MAX + NAME_MAX + 1], version[24];
    int64_t began = pg_remove_read_birth(c->fresh);

    if (began == 0)
        return;

    /* A fetch that fails may not have come to PG_VERSION. */
    pg_remove_read_prefix(c->fresh, version);
    if (version[0] == '\0')
        strcpy(version, "PG_");

    struct pg_used *used = pg_used_find_with_copies(c->root, c->fresh);
    struct listing entries = listing_open(location, "");
    for (const char *name; (name = listing_next(&entries));) {
        snprintf(path, sizeof path, "%s/%s", location, name);
        if (strncmp(name, version, strlen(version)) == 0 && pg_remove_read_birth(path) >= began)
            pg_remove_unused(used, path);
    }
    listing_abandon(&entries);
    pg_used_free(used);
}

static void remove_if_new_and_empty(const struct pg_dir_copy *c, const char *directory)
{
    int64_t began = pg_remove_read_birth(c->fresh);

    if (began != 0 && pg_remove_read_birth(directory) >= began)
        rmdir(directory);
}

static void remove_tablespaces_below(const struct pg_dir_copy *c, const char *mapped)
{
    char link[PATH_MAX], location[PATH_MAX];
    size_t n = strcmp(mapped, "/") == 0 ? 0 : strlen(mapped);

    struct listing links = listing_open(c->fresh, "pg_tblspc");
    for (const char *oid; (oid = listing_next(&links));) {
        snprintf(link, sizeof link, "%s/pg_tblspc/%s", c->fresh, oid);
        if (!realpath(link, location) || strncmp(location, mapped, n) != 0 ||
            (location[n] != '/' && location[n] != '\0'))
            continue;

        remove_tablespace(c, location);
        remove_if_new_and_empty(c, location);
    }
    listing_abandon(&links);

    remove_if_new_and_empty(c, mapped);
}

/* Removes the tablespaces that the command has mapped, so that the same command can run again. */
static void remove_mapped(const struct hand *h, const struct pg_dir_copy *c)
{
    char path[PATH_MAX], list[PATH_MAX], directory[FILE_PATH_SIZE];

    hand_files_as_postgres(h, true);
    snprintf(path, sizeof path, "%s" MAPPED, c->fresh);
    file_tree_read_start(path, list, sizeof list);
    for (const char *at = list; pg_tool_command_read_word(&at, directory);)
        if (directory[0] == '/' && realpath(directory, path))
            remove_tablespaces_below(c, path);
    hand_files_as_postgres(h, false);
}

static void remove_links(const struct pg_dir_copy *c)
{
    char path[PATH_MAX], aside[PATH_MAX];
    struct stat st;

    snprintf(path, sizeof path, "%s/pg_wal", c->fresh);
    if (lstat(path, &st) == 0 && S_ISLNK(st.st_mode))
        unlink(path);
    snprintf(path, sizeof path, "%s/pg_tblspc", c->fresh);
    struct listing links = listing_open_at(AT_FDCWD, path, O_NOFOLLOW);
    for (const char *oid; (oid = listing_next(&links));)
        unlinkat(links.fd, oid, 0); /* This fails for a directory, which stays. */
    if (listing_close(&links) || pg_used_is_out_of_reach(errno))
        return;

    /* A link that was missed must not be followed when the copy is discarded. */
    snprintf(aside, sizeof aside, "%s/pgmesh.restore.links", c->fresh);
    if (rename(path, aside) < 0)
        log_event(LOG_LEVEL_WARNING, "old_data_kept", "could not remove the links in \"%s\": %s", path,
                  strerror(errno));
}

/* The targets of links that the restore tool has created are left alone, because they may be the backup itself. */
void pg_restore_links_cut(const struct hand *h, const struct pg_dir_copy *c)
{
    remove_made(h, c);
    remove_mapped(h, c);
    remove_links(c);
}
