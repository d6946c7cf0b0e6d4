#include "node/pg/upgrade/pg_upgrade_survey.h"

#include <jansson.h>
#include <limits.h>
#include <poll.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "mesh/io/system/pg_install.h"
#include "node/pg/datadir/pg_slot_file.h"
#include "node/pg/server/pg_run.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/upgrade/pg_upgrade_logs.h"

/* FIRST_WITH_REPLICATION is the first version from which pg_upgrade migrates logical slots and subscription state. */
enum {
    FIRST_WITH_REPLICATION = 17,
    DATABASE_SIZE = 64,
    MESSAGE_SIZE = 2304,
    ARCHIVE_MS = 60000,
    LOOK_MS = 200
};

#define NAMES(column) "SELECT left(string_agg(" column ", ', ' ORDER BY " column "), 2000) "
#define FAILING_WAL \
    "SELECT last_failed_wal FROM pg_stat_archiver WHERE current_setting('archive_mode') <> 'off'" \
    " AND last_failed_time >= coalesce(last_archived_time, '-infinity')"
#define SLOTS NAMES("slot_name") "FROM pg_replication_slots WHERE NOT temporary AND "
#define SUBSCRIPTIONS \
    NAMES("format('%I in database %I', subname, datname)") \
    "FROM pg_subscription JOIN pg_database d ON d.oid = subdbid"

struct survey {
    struct hand *h;
    json_t *found;
    struct problem *err;
    bool failed;
    struct pg_run run;
};

void pg_upgrade_survey_add(struct json_t *found, bool after, const char *hint, const char *format, ...)
{
    char message[MESSAGE_SIZE];
    va_list args;
    va_start(args, format);
    vsnprintf(message, sizeof message, format, args);
    va_end(args);
    pg_upgrade_logs_clean(message);
    if (!json_object_get(found, "notices"))
        json_object_set_new(found, "notices", json_array());
    json_array_append_new(json_object_get(found, "notices"),
                          json_pack("{s:s,s:s,s:b}", "message", message, "hint", hint, "after", after));
}

/* Runs `sql` with psql.  Returns the single result value, which is valid until the next query, or NULL on failure. */
static const char *try_query(struct survey *s, const char *database, const char *sql)
{
    const struct config *c = s->h->config;
    char port[8], name[DATABASE_SIZE + 16], slots[sizeof c->slots + 8];
    const char *const environment[] = {name, "PGCLIENTENCODING=SQL_ASCII",
                                       "PGOPTIONS=-c search_path=pg_catalog -c role=none"
                                       " -c statement_timeout=60s -c client_min_messages=error",
                                       NULL};

    snprintf(port, sizeof port, "%u", (unsigned)c->pg_port);
    snprintf(name, sizeof name, "PGDATABASE=%s", database);
    snprintf(slots, sizeof slots, "slots=%s", c->slots);
    s->run = (struct pg_run){.program = "psql",
                             .environment = environment,
                             .input = sql,
                             .args = {"-XAtqw", "-v", "ON_ERROR_STOP=1", "-v", slots, "-h", c->socket_dir,
                                      "-p", port, "-U", c->user, NULL}};
    if (pg_run(s->h, &s->run) != 0)
        return NULL;

    /* Take the last line, because psql may print connection warnings before the result. */
    char *output = s->run.output;
    if (s->run.n_output > 0)
        output[s->run.n_output - 1] = '\0';
    return strrchr(output, '\n') ? strrchr(output, '\n') + 1 : output;
}

/* Like try_query(), but a failure sets s->err, and makes this and all later calls return "". */
static const char *query(struct survey *s, const char *database, const char *sql)
{
    const char *answer = s->failed ? "" : try_query(s, database, sql);
    if (answer)
        return answer;
    s->failed = true;
    problem_fact(s->err, "could not query database \"%s\": %s", database, pg_run_first_error(&s->run));
    return "";
}

static void report_names(struct survey *s, const char *sql, bool after, const char *message, const char *hint)
{
    const char *names = query(s, "template1", sql);
    if (names[0])
        pg_upgrade_survey_add(s->found, after, hint, "%s: %s", message, names);
}

/* ---- replication --------------------------------------------------------------------------------------- */

static void report_replication(struct survey *s, int major)
{
    report_names(s,
                 SLOTS "slot_type = 'physical' AND slot_name !~ '^pgmesh_'"
                       " AND slot_name <> ALL (regexp_split_to_array(:'slots', '[, \\t]+'))",
                 true, "the upgrade drops these physical replication slots",
                 "Create them again afterwards. Standbys outside the cluster need a new base backup.");

    if (major >= FIRST_WITH_REPLICATION) {
        report_names(s, SLOTS "slot_type = 'logical' AND NOT active", false,
                     "no consumer is connected to these logical replication slots",
                     "The upgrade fails if a slot has unconsumed changes when writes stop. Start the "
                     "consumers, or drop the slots.");
        return;
    }

    report_names(s, SLOTS "slot_type = 'logical'", true, "the upgrade drops these logical replication slots",
                 "To avoid losing changes, stop the application and let the consumers catch up. After the "
                 "upgrade, create the slots again before the application resumes. Otherwise the consumers "
                 "need a new copy of the data.");
    report_names(s, SUBSCRIPTIONS, true,
                 "the upgrade disables these subscriptions and discards their "
                 "lists of subscribed tables",
                 "Stop writes on the publisher and let the subscriptions catch up. After the upgrade, run "
                 "ALTER SUBSCRIPTION ... ENABLE and ALTER SUBSCRIPTION ... REFRESH PUBLICATION WITH "
                 "(copy_data = false) before writes resume there. Until then the publisher retains WAL.");
}

/* Fails if an inactive logical slot has unconsumed changes, which pg_upgrade would notice only after the server
 * has stopped.  Peeking does not advance a slot.  If the query fails, as with a plugin that needs options, the
 * check passes, and the user gets only the notice about inactive slots from report_replication(). */
static bool check_slots(struct survey *s, const char *database)
{
    static const char sql[] =
        "WITH idle AS MATERIALIZED (SELECT slot_name, CASE plugin WHEN 'pgoutput' THEN ARRAY['proto_version',"
        " '1', 'publication_names', (SELECT string_agg(quote_ident(pubname), ',') FROM pg_publication)]"
        " ELSE '{}' END AS options FROM pg_replication_slots"
        " WHERE database = current_database() AND NOT active AND NOT temporary) " NAMES(
            "slot_name") "FROM idle"
                         " WHERE EXISTS (SELECT FROM pg_logical_slot_peek_binary_changes(slot_name, NULL, 1,"
                         " VARIADIC options))";
    const char *names = try_query(s, database, sql);
    if (!names || !names[0])
        return true;
    problem_fact(s->err, "these logical replication slots have unconsumed changes and no consumer: %s",
                 names);
    problem_detail(s->err, "pg_upgrade would fail on these slots after writes have already stopped.");
    return problem_hint(s->err, "Start the consumers, or drop the slots.");
}

/* ---- backups ------------------------------------------------------------------------------------------- */

static void report_stanza(struct survey *s)
{
    char hint[256];
    const char *stanza =
        query(s, "template1",
              "SELECT coalesce(substring(c FROM '--stanza[= ]+[\"'']?([A-Za-z0-9_.-]+)'), 'NAME')"
              " FROM current_setting('archive_command') c WHERE c ~* 'pgbackrest'");
    snprintf(
        hint, sizeof hint,
        "When the primary is back, run \"pgbackrest --stanza=%.64s stanza-upgrade\" as %s. Until then WAL "
        "accumulates, and no backup can be taken.",
        stanza, s->h->config->user);
    if (stanza[0])
        pg_upgrade_survey_add(s->found, true, hint, "pgBackRest rejects WAL after a change of major version");
}

static void report_backups(struct survey *s)
{
    report_names(s, FAILING_WAL, false, "archiving is failing at this WAL file",
                 "Fix archiving first. WAL that is not archived before the upgrade cannot be archived "
                 "afterwards.");
    report_stanza(s);
    if (query(s, "template1", "SELECT 1 WHERE current_setting('archive_mode') <> 'off'")[0])
        pg_upgrade_survey_add(
            s->found, true,
            "Take a new base backup afterwards. To restore an older one without pgmesh, set "
            "recovery_target_timeline to a timeline from before the upgrade.",
            "existing base backups can be restored only up to the time of the upgrade");
    if (s->h->config->copy_command[0])
        pg_upgrade_survey_add(
            s->found, false, "Each standby copies the whole data directory from the primary.",
            "the standbys are cloned with pg_basebackup, because copy_command would restore "
            "the old version");
}

bool pg_upgrade_survey_await_backlog(struct hand *h, struct problem *err)
{
    /* A busy server always has a few waiting, which its shutdown archives. */
    enum { FEW_FILES = 2 };
    static const char sql[] =
        "SELECT count(*) FROM pg_ls_archive_statusdir() WHERE name LIKE '%.ready'"
        " AND current_setting('archive_mode') <> 'off' AND NOT EXISTS (" FAILING_WAL ")";
    struct survey s = {.h = h, .err = err};
    long waiting = 0, fewest = LONG_MAX;

    for (instant shrunk = fence_now(); hand_ms_since(shrunk) < ARCHIVE_MS; poll(NULL, 0, LOOK_MS)) {
        waiting = strtol(query(&s, "template1", sql), NULL, 10);
        if (waiting <= FEW_FILES)
            return !s.failed;

        if (fewest == LONG_MAX) /* "pgmesh upgrade" prints this. */
            dprintf(STDOUT_FILENO, "#waiting for %ld WAL files to be archived\n", waiting);
        if (waiting < fewest) {
            fewest = waiting;
            shrunk = fence_now();
        }
    }

    problem_fact(err, "%ld WAL files are waiting to be archived, and the archive is not catching up",
                 waiting);
    problem_detail(err, "They could not be archived after the upgrade.");
    return problem_hint(err, "Check archive_command, or upgrade when less is being written.");
}

/* ---- each database ------------------------------------------------------------------------------------- */

static bool may_have_logical_slots(const char *data_dir)
{
    struct pg_slot_files slots;
    return !pg_slot_files_count(data_dir, &slots, NULL) || slots.logical > 0;
}

static bool visit_databases(struct survey *s, int major, struct pg_upgrade_survey *out)
{
    char sql[256], name[DATABASE_SIZE], *rest;
    unsigned long locks = strtoul(query(s, "template1",
                                        "SELECT current_setting('max_locks_per_transaction')::bigint"
                                        " * current_setting('max_connections')::int"),
                                  NULL, 10);
    bool has_slots = major >= FIRST_WITH_REPLICATION && may_have_logical_slots(s->h->config->data_dir);

    *out = (struct pg_upgrade_survey){.may_dump = true};
    for (unsigned long oid = 0;;) {
        snprintf(sql, sizeof sql,
                 "SELECT oid || ' ' || datname FROM pg_database WHERE datallowconn AND datconnlimit <> -2"
                 " AND datname !~ '[\\n\\r]' AND oid > %lu ORDER BY oid LIMIT 1",
                 oid);
        oid = strtoul(query(s, "template1", sql), &rest, 10);
        if (oid == 0)
            return !s->failed;
        snprintf(name, sizeof name, "%s", rest + 1);

        /* A dump locks every table of its database, and must leave a part of the lock table to the clients. */
        unsigned long tables =
            strtoul(query(s, name, "SELECT count(*) FROM pg_class WHERE relkind IN ('r', 'p')"), NULL, 10);
        out->tables += (unsigned)tables;
        out->may_dump = out->may_dump && tables < locks / 4 * 3;
        if (has_slots && !check_slots(s, name))
            return false;
    }
}

bool pg_upgrade_survey_run(struct hand *h, struct pg_upgrade_survey *out, struct json_t *found,
                           struct problem *err)
{
    struct survey s = {.h = h, .found = found, .err = err};
    int major = pg_install_version_of(h->config->data_dir);
    report_replication(&s, major);
    report_backups(&s);
    report_names(
        &s, "SELECT to_jsonb(d) ->> 'daticurules' FROM pg_database d WHERE datname = 'template0'", true,
        "pg_upgrade does not keep the ICU rules of template0",
        "The other databases keep theirs. Specify ICU_RULES when you create a database from template0.");
    return visit_databases(&s, major, out);
}

void pg_upgrade_survey_back(struct hand *h, const char *kept, struct json_t *found)
{
    struct survey s = {.h = h, .found = found};
    if (may_have_logical_slots(kept) || may_have_logical_slots(h->config->data_dir))
        pg_upgrade_survey_add(found, true,
                              "Drop them afterwards, and give their consumers a new copy of the data.",
                              "logical replication slots cannot be used after the rollback");
    report_names(&s, SUBSCRIPTIONS, true, "these subscriptions lose the rows received since the upgrade",
                 "The publisher does not send them again. Copy the subscribed tables again afterwards.");
    report_stanza(&s);
}

/* ---- a restore ----------------------------------------------------------------------------------------- */

bool pg_upgrade_survey_restore(struct hand *h, struct pg_upgrade_archive *out, struct json_t *found,
                               struct problem *err)
{
    static const char complete[] = "SELECT pg_current_wal_insert_lsn() - '0/0' AS before \\gset\n"
                                   "SET synchronous_commit = local; SELECT pg_current_xact_id();\n"
                                   "SELECT :before || ' ' || pg_walfile_name(pg_switch_wal())";
    struct survey s = {.h = h, .found = found, .err = err};
    char *segment, timeline[9];

    report_names(&s, SLOTS "slot_type = 'logical'", true,
                 "these logical replication slots cannot be used afterwards",
                 "Create them anew, and give their consumers a new copy of the data.");
    report_names(&s, SUBSCRIPTIONS, true, "these subscriptions can lose rows that they have received",
                 "The publisher does not send them again. Copy the subscribed tables again afterwards.");
    report_names(&s, FAILING_WAL, false, "archiving is failing at this WAL file",
                 "Fix archiving first. Otherwise only the data that are set aside have the later WAL.");
    if (!out)
        return true;

    if (query(&s, "template1", "SELECT 1 WHERE current_setting('archive_mode') = 'off'")[0])
        pg_upgrade_survey_add(
            found, false,
            "The restore succeeds only if another program has archived the WAL that is no longer in pg_wal.",
            "archive_mode is off");
    snprintf(out->command, sizeof out->command, "%s", query(&s, "template1", "SHOW archive_command"));

    /* Note where the WAL ends, and complete that segment, so that it can be archived. */
    out->end = strtoull(query(&s, "template1", complete), &segment, 10);
    snprintf(out->segment, sizeof out->segment, "%s", segment + strspn(segment, " "));
    snprintf(timeline, sizeof timeline, "%.8s", out->segment);
    out->timeline = (uint32_t)strtoul(timeline, NULL, 16);
    return !s.failed;
}

void pg_upgrade_survey_await_archive(struct hand *h, const struct pg_upgrade_archive *archive)
{
    struct survey s = {.h = h};
    char sql[320];
    instant began = fence_now();
    snprintf(sql, sizeof sql,
             "SELECT 1 FROM pg_ls_archive_statusdir(), pg_stat_archiver WHERE name = '%s.ready'"
             " AND coalesce(last_failed_time < greatest(modification, last_archived_time), true)",
             archive->segment);
    while (query(&s, "template1", sql)[0] && hand_ms_since(began) < ARCHIVE_MS)
        poll(NULL, 0, LOOK_MS);
}
