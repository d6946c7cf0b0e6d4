#include "node/pg/restore/pg_restore_beside.h"

#include <errno.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "mesh/io/util/text.h"
#include "node/pg/datadir/pg_dir.h"
#include "node/pg/datadir/pg_remove.h"
#include "node/pg/restore/pg_restore_links.h"
#include "node/pg/restore/pg_restore_step.h"
#include "node/pg/server/pg_run.h"
#include "node/pg/state/hand_state.h"

/* This file also shows that pgmesh has made the directory. */
#define HBA         "pgmesh.beside.hba"

#define BACKUP_CONF "pgmesh.beside.conf"

enum { CONF_MAX = 32 << 20 };

static char path[PG_DIR_PATH];
static struct pg_run run;

static bool find_copy(struct hand *h, const char *file)
{
    char whole[PG_DIR_PATH + 32], *real = realpath(h->config->data_dir, NULL);
    snprintf(path, sizeof path, "%s.beside", real ? real : h->config->data_dir);
    free(real);
    snprintf(whole, sizeof whole, "%s/%s", path, file);
    return access(whole, F_OK) == 0;
}

bool pg_restore_beside_check(struct hand *h, struct problem *err)
{
    if (!find_copy(h, ""))
        return true;
    problem_fact(err, "\"%s\" already exists", path);
    return problem_hint(err, "Remove the earlier copy with \"pgmesh restore --beside --remove\".");
}

/* Puts a setting whose value is the copy's final directory, followed by `suffix`. */
static void put_path(struct text *t, const char *name, const char *suffix)
{
    text_put(t, "%s = '", name);
    for (const char *p = path; *p; p++)
        text_put(t, "%.*s%c", *p == '\'' || *p == '\\', p, *p);
    text_put(t, "%s'\n", suffix);
}

/* The configuration of the replay becomes the copy's, and includes the backup's under another name. */
static void put_configuration(const struct pg_restore_job *r, struct text *t, const char *replayed)
{
    static const char include[] = "include_if_exists ";

    (void)r;
    for (const char *line = replayed; *line; line += *line == '\n') {
        int n = (int)strcspn(line, "\n");

        if (strncmp(line, include, strlen(include)) == 0)
            text_put(t, "%s'" BACKUP_CONF "'\n", include);
        else
            text_put(t, "%.*s\n", n, line);
        line += n;
    }
    put_path(t, "data_directory", "");
}

static void put_overrides(const struct pg_restore_job *r, struct text *t, const char *altered)
{
    const char *option;

    text_put(t, "%s\n", altered);
    put_path(t, "hba_file", "/" HBA);
    text_put(t, "port = 5432\ncluster_name = 'beside'\nallow_in_place_tablespaces = on\n");
    for (size_t i = 0; (option = pg_copy_get_override(r->h, &r->runner, i)); i++) {
        const char *name = option + strlen("--");
        int n = (int)strcspn(name, "=");

        text_put(t, "%.*s = '%s'\n", n, name, name + n + 1);
    }
}

/* Writes the file `to` with what `put` makes of the file `from`, which may be missing. */
static bool rewrite_file(const struct pg_restore_job *r, const char *from, const char *to,
                         void (*put)(const struct pg_restore_job *, struct text *, const char *),
                         struct problem *err)
{
    char *before = file_read(from, FILE_ANYBODYS, CONF_MAX, NULL, err);
    if (!before && errno != ENOENT)
        return false;

    char *after = malloc(CONF_MAX);
    struct text t = {after, CONF_MAX, 0};
    if (after)
        put(r, &t, before ? before : "");

    bool ok = after && text_length(&t) > 0 ? pg_restore_step_write(to, after, err)
                                           : problem_fact(err, "\"%s\" is too long", from);
    free(after);
    free(before);
    return ok;
}

static bool configure(const struct pg_restore_job *r, const void *unused, struct problem *err)
{
    (void)unused;
    if (rename("postgresql.conf", BACKUP_CONF) < 0 && errno != ENOENT)
        return pg_restore_step_fail(err, "rename", "postgresql.conf");

    return rewrite_file(r, "pgmesh.restore.conf", "postgresql.conf", put_configuration, err) &&
           pg_restore_step_write(HBA, "local all all peer\n", err) &&
           rewrite_file(r, "postgresql.auto.conf", "postgresql.auto.conf", put_overrides, err);
}

bool pg_restore_beside_configure(struct pg_restore_job *r, struct problem *err)
{
    return pg_restore_step_run(r, configure, NULL) || pg_restore_backup_explain(r, err);
}

bool pg_restore_beside_start(struct pg_restore_job *r, json_t *found, struct problem *err)
{
    char *fresh = r->copy.fresh;
    char log[PG_DIR_PATH + 32];
    if (rename(fresh, path) < 0)
        return problem_fact(err, "could not rename \"%s\": %s", fresh, strerror(errno));
    memcpy(fresh, path, sizeof path);
    json_object_set_new(found, "kept", json_string(path));
    json_object_set_new(found, "role", json_string(r->h->config->user));
    snprintf(log, sizeof log, "%s/beside.log", path);
    run = (struct pg_run){.program = "pg_ctl",
                          .args = {"start", "-w", "-t", "600", "-D", path, "-l", log, NULL}};
    if (pg_restore_run(r, &run) == 0)
        return true;
    problem_fact(err, "the restored copy did not start");
    return problem_hint(err, "See \"%s\". \"pgmesh restore --beside --remove\" removes the copy.", log);
}

bool pg_restore_beside_remove(struct hand *h, json_t *found, struct problem *err)
{
    enum { NOT_RUNNING = 3 };

    if (!find_copy(h, HBA)) {
        problem_fact(err, "there is no restored copy in \"%s\"", path);
        return problem_hint(err, "Run the command on the host on which the copy was started.");
    }

    /* The stop also fails if the copy is not running, so only its status counts. */
    run = (struct pg_run){
        .program = "pg_ctl", .data_dir = path, .args = {"stop", "-w", "-m", "immediate", "-D", path, NULL}};
    pg_run(h, &run);
    run = (struct pg_run){.program = "pg_ctl", .data_dir = path, .args = {"status", "-D", path, NULL}};
    if (pg_run(h, &run) != NOT_RUNNING)
        return problem_fact(err, "could not stop the restored copy in \"%s\"", path);
    json_object_set_new(found, "kept", json_string(path));

    static struct pg_dir_copy copy;
    snprintf(copy.root, sizeof copy.root, "%s", h->config->data_dir);
    snprintf(copy.fresh, sizeof copy.fresh, "%s", path);
    pg_restore_links_cut(h, &copy);
    struct pg_used *used = pg_used_find(h->config->data_dir);
    bool ok = pg_remove_unused(used, path) ||
              problem_fact(err, "could not remove \"%s\": %s", path, strerror(errno));
    pg_used_free(used);
    return ok;
}
