/* adopt_reading.c: reads what an existing server has in effect (adopt.h). */
#include "mesh/cli/init/adopt.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mesh/io/system/run.h"

/* A value can be spelled in many ways, so it is compared only if its file has changed since the last reload. */
static const char UNAPPLIED_EDITS[] =
    "WITH f AS (SELECT DISTINCT ON (1) lower(name) AS name, lower(setting) AS setting,"
    "  (pg_stat_file(sourcefile)).modification >= date_trunc('second', pg_conf_load_time()) AS edited"
    "  FROM pg_file_settings ORDER BY 1, seqno DESC)"
    "SELECT json_build_object('running_values', json_object_agg(lower(s.name), current_setting(s.name)),"
    "  'edited_files', (SELECT string_agg(setting, ' and ') FROM pg_settings WHERE name IN ('hba_file', 'ident_file')"
    "    AND CASE WHEN name ~ '^(hba|ident)_file' THEN (pg_stat_file(setting, true)).modification > pg_conf_load_time() END))"
    " FROM pg_settings s LEFT JOIN f ON f.name = lower(s.name)"
    " WHERE source IN ('default', 'configuration file') AND (pending_restart OR source <> 'default' AND f.name IS NULL"
    "  OR edited AND f.setting NOT IN (lower(current_setting(s.name)), lower(reset_val)))";

static json_t *query_server(const struct adopt_found *f)
{
    static char answer[64 * 1024];
    char program[FILE_PATH_SIZE], socket[FILE_PATH_SIZE], errors[256];
    struct stat data;
    if (f->socket[0] == '\0' || !file_path(socket, f->data, f->socket) ||
        !file_path(program, f->programs, "psql") || stat(f->data, &data) != 0 || data.st_uid == 0)
        return NULL;

    const struct run_user owner = {.drop = geteuid() == 0, .uid = data.st_uid, .gid = data.st_gid};
    const char *const args[] = {"-XAtqw",   "-h", socket,          "-p", f->port, "-d",
                                "postgres", "-c", UNAPPLIED_EDITS, NULL};
    const char *const env[] = {"PGOPTIONS=-c search_path=pg_catalog -c role=none", "PGCLIENTENCODING=UTF8",
                               NULL};
    struct run run = {.program = program,
                      .args = args,
                      .env = env,
                      .folder = "/",
                      .user = &owner,
                      .timeout_ms = 15000,
                      .output = {.at = answer, .size = sizeof answer},
                      .errors = {.at = errors, .size = sizeof errors}};
    return run_program(&run) ? json_loads(answer, 0, NULL) : NULL;
}

void adopt_ask_server(struct reading *r)
{
    const char *name;
    json_t *value, *values = NULL, *files = NULL;
    if (r->a->from.pid == 0)
        return;

    json_auto_t *answer = query_server(&r->a->from);
    if (json_unpack(answer, "{s:o, s:o}", "running_values", &values, "edited_files", &files) != 0)
        adopt_add_note(
            r->a,
            "The server could not be queried on its socket, so only its files and command line were compared. "
            "Edits that it has not applied yet also take effect.");
    if (json_is_string(files))
        adopt_add_note(r->a,
                       "The server has not reloaded %s since the last edit. That edit also takes effect.",
                       json_string_value(files));

    json_object_foreach(values, name, value) {
        if (json_is_string(value))
            pgconf_set(&r->running, name, json_string_value(value), "the server", 0, NULL);
    }
}

/* An equal value keeps its origin.  Patroni repeats parameters of the data directory on the command line. */
static bool override_settings(struct pgconf *to, const struct pgconf *from, struct problem *err)
{
    for (int i = 0; i < from->n; i++) {
        const struct pgconf_setting *s = &from->settings[i], *old = pgconf_find(to, s->name);
        if ((old == NULL || strcmp(old->value, s->value) != 0) &&
            !pgconf_set(to, s->name, s->value, s->file, s->line, err))
            return false;
    }
    return true;
}

/* The port can also come from the environment, and the socket's default depends on the build. */
static bool add_addresses(struct pgconf *c, const struct adopt_found *f, struct problem *err)
{
    static const char sockets[] = "unix_socket_directories";

    if (f->port[0] != '\0' && !pgconf_set(c, "port", f->port, "the server", 0, err))
        return false;
    return strstr(pgconf_value(c, sockets, ""), f->socket) != NULL ||
           pgconf_set(c, sockets, f->socket, "the server", 0, err);
}

bool adopt_read_files(struct reading *r, struct problem *err)
{
    const struct adopt_found *f = &r->a->from;
    char automatic[FILE_PATH_SIZE];
    struct pgconf arguments = {0};
    if (!file_path(automatic, f->data, "postgresql.auto.conf"))
        return problem_fact(err, "the path of the data directory is too long");

    bool good = pgconf_read(&r->conf, f->conf, err) && adopt_read_arguments(f, &arguments, err) &&
                override_settings(&r->conf, &arguments, err) &&
                (access(automatic, F_OK) != 0 || pgconf_read(&r->automatic, automatic, err));

    const struct pgconf *const sources[] = {&r->conf, &r->automatic, &arguments, &r->running, NULL};
    for (int i = 0; good && sources[i] != NULL; i++)
        good = override_settings(&r->before, sources[i], err);
    pgconf_close(&arguments);
    return good && add_addresses(&r->before, f, err);
}

void adopt_close_reading(struct reading *r)
{
    pgconf_close(&r->conf);
    pgconf_close(&r->automatic);
    pgconf_close(&r->running);
    pgconf_close(&r->before);
}

bool adopt_find_rules(char path[static FILE_PATH_SIZE], const struct reading *r, enum beside_kind kind,
                      struct problem *err)
{
    const char *named = pgconf_value(&r->before, kind == BESIDE_HBA ? "hba_file" : "ident_file", NULL);
    bool fits = named != NULL ? file_path(path, r->a->from.data, named)
                              : pgconf_complete_path(path, r->a->from.conf, beside_rows[kind].file);

    return fits || problem_fact(err, "the path of %s is too long", beside_rows[kind].file);
}

const char *adopt_raise_value(const struct reading *r, const char *name, const char *value)
{
    const char *slots = plan_value(r->p, r->self, "slots");
    unsigned databases = 0, least = 0;
    char *end;
    if (strcmp(name, "wal_level") == 0)
        return strcasecmp(value, "minimal") == 0 ? "replica" : NULL;

    for (int i = 0; i < r->p->n_members; i++)
        databases += r->p->members[i].role == ROLE_DATABASE;
    struct config_pg_needs needs = config_pg_needs(slots != NULL ? slots : "", databases);
    if (strcmp(name, "max_wal_senders") == 0)
        least = needs.senders;
    if (strcmp(name, "max_replication_slots") == 0)
        least = needs.slots;

    return strtoul(value, &end, 10) < least && end > value && *end == '\0' ? text("%u", least) : NULL;
}
