#include "node/pg/bootstrap/pg_roles.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "mesh/io/system/log.h"
#include "mesh/io/system/pg_install.h"
#include "mesh/io/util/text.h"
#include "node/pg/archive/pg_archive_check.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/server/pg_conn.h"
#include "node/pg/datadir/pg_dir.h"
#include "node/pg/bootstrap/pg_initdb.h"
#include "node/pg/bootstrap/pg_passwords.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/server/pg_run.h"
#include "node/pg/server/pg_stop.h"
#include "node/pg/settings/pg_dry_run.h"
#include "node/pg/datadir/pg_data.h"
#include "node/pg/state/pg_record.h"
#include "node/preload/commit_library.h"

enum { SQL_SIZE = 16384, LOGIN_MS = 5000, MAKE_MS = 30000 };

/* ---- the directory ------------------------------------------------------------------------------------------------------ */

enum pg_outcome pg_roles_initdb(struct hand *h)
{
    static struct pg_dir_copy copy; /* the worker's alone */
    static struct pg_run run;
    struct problem untested = {0};
    if (!h->config->pg_allow_untested && !pg_install_check_initdb(h->config->bin_dir, &untested))
        return hand_fail(h, "%s: see pg_allow_untested", untested.fact);
    hand_phase(h, PG_BUSY);
    hand_progress(h, PG_GOAL_RUNNING, "initdb");
    if (!pg_dir_is_empty(h)) { /* data of somebody else stay */
        pg_process_look(h);
        return hand_fail(h, "the data directory contains files that do not belong to PostgreSQL: move them "
                            "elsewhere");
    }
    if (!pg_dir_prepare(h, &copy, NULL, 0, 0, 0)) {
        int error = errno;
        pg_process_look(h);
        return hand_fail(h, "could not create \"%s\": %s", copy.fresh, strerror(error));
    }
    int status = pg_initdb(h, copy.fresh, copy.wal, &run);
    if (status != 0) {
        pg_dir_discard(&copy);
        pg_process_look(h);
        return run.interrupted ? OUTCOME_AGAIN : hand_fail(h, "initdb: %s", pg_run_first_error(&run));
    }
    if (!pg_dir_sync(&copy) || !pg_data_install(h, &copy, ORIGIN_INITDB)) {
        int error = errno;
        pg_process_look(h);
        return hand_fail(h, "could not move the new data to \"%s\": %s", copy.root, strerror(error));
    }
    pg_process_look(h);
    return OUTCOME_AGAIN;
}

/* Before anything is stopped or started: a server that runs must not go down for a slip in a parameter. */
static enum pg_outcome try_start(struct hand *h, bool running)
{
    struct problem why = {0};
    struct pg_config_state s = {.sync = h->goal.sync, .dir = h->goal.dir};
    if (pg_dry_run_start(h, &s, &why) && pg_roles_try(h, &why) &&
        (!running || pg_archive_check_adoption(h, &why)))
        return OUTCOME_REACHED;
    if (hand_ends(h) || atomic_load(&h->interrupt)) /* it was cut short */
        return OUTCOME_AGAIN;
    log_problem(LOG_LEVEL_ERROR, "start_refused", &why);
    return hand_fail(h, "%s", why.fact);
}

enum pg_outcome pg_roles_adopt(struct hand *h)
{
    struct pg_control control;
    struct data_record r = pg_record_get(h->config->state_dir);
    if (r.is_created)
        return try_start(h, false);
    if (h->config->bootstrap != CONFIG_BOOTSTRAP_ADOPT)
        return hand_fail(h, "the data directory is not empty: set bootstrap=adopt to keep its data, or use "
                            "an empty one");
    if (pg_process_control(h, &control, NULL) && control.standby)
        return hand_fail(h, "cannot adopt the data directory, because it belongs to a standby");
    pid_t foreign = pg_process_foreign(h);
    /* Tried before the former server is stopped, and not once more while applications wait. */
    enum pg_outcome may =
        foreign || instant_is_never(h->adopted_at) ? try_start(h, foreign != 0) : OUTCOME_REACHED;
    if (may != OUTCOME_REACHED)
        return may;
    r.owes_roles = true;
    if (!foreign)
        return pg_record_write(h->config->state_dir, &r)
                   ? OUTCOME_REACHED
                   : hand_fail(h, "could not write to state_dir; check its free space and permissions");
    if (!pg_stop_foreign(h, foreign))
        return atomic_load(&h->interrupt)
                   ? OUTCOME_AGAIN
                   : hand_fail(h, "could not stop process %d, which is using the data directory",
                               (int)foreign);
    pg_process_look(h);
    return OUTCOME_AGAIN;
}

/* ---- the roles ------------------------------------------------------------------------------------------------------------ */

static void put_role(struct text *sql, const char *role, const char *attributes)
{
    text_put(sql,
             "DO $$ BEGIN IF NOT EXISTS (SELECT FROM pg_roles WHERE rolname = '%s') THEN CREATE ROLE %s; END IF;"
             " END $$;\nALTER ROLE %s LOGIN INHERIT NOSUPERUSER NOCREATEDB NOCREATEROLE NOBYPASSRLS"
             " CONNECTION LIMIT -1 VALID UNTIL 'infinity' %s;\n",
             role, role, role, attributes);
}

/* What somebody has set for our roles goes; what only a superuser may set for a session stands with the role: our questions
 * stay out of the log, and no library or login trigger keeps us out.  Only what this server knows is set. */
static const char SETTINGS[] =
    "DO $$ DECLARE r text; s record; BEGIN\n"
    "FOR r IN SELECT rolname FROM pg_roles WHERE rolname IN"
    " ('pgmesh', 'pgmesh_replication', 'pgmesh_rewind', 'pgmesh_observer') LOOP\n"
    " EXECUTE format('ALTER ROLE %I RESET ALL', r);\n"
    " FOR s IN SELECT d.datname FROM pg_db_role_setting x JOIN pg_database d ON d.oid = x.setdatabase"
    "  JOIN pg_roles o ON o.oid = x.setrole WHERE o.rolname = r LOOP\n"
    "  EXECUTE format('ALTER ROLE %I IN DATABASE %I RESET ALL', r, s.datname); END LOOP;\n"
    " FOR s IN SELECT v.name, v.value FROM (VALUES ('log_statement', 'none'), ('log_duration', 'off'),"
    "  ('log_min_duration_statement', '-1'), ('log_min_duration_sample', '-1'), ('log_transaction_sample_rate', '0'),"
    "  ('log_statement_stats', 'off'), ('log_parser_stats', 'off'), ('log_planner_stats', 'off'), ('log_executor_stats', 'off'),"
    /* No empty list: pg_dumpall writes it as SQL that fails.  This library is there, for what you read runs in it. */
    "  ('session_preload_libraries', 'plpgsql'), " PG_ROLES_OPTIONAL_SETTINGS ")"
    " v(name, value) JOIN pg_settings USING (name)"
    /* These libraries may be loaded later or elsewhere, and a setting reaches only the sessions that begin after it. */
    " UNION VALUES ('pgaudit.log', 'none'), ('" COMMIT_LIBRARY_ALWAYS_WAIT "', 'off') LOOP\n"
    "  EXECUTE format('ALTER ROLE %I SET %I = %L', r, s.name, s.value); END LOOP;\n"
    "END LOOP; END $$;\n";

/* What other members ask this one by: pg_rewind, copies, the archive (PG_CONN_REWIND). */
#define REWIND_FUNCTIONS \
    "'pg_ls_dir', 'pg_stat_file', 'pg_read_binary_file', 'pg_reload_conf', 'pg_control_system', 'pg_control_checkpoint'," \
    " 'pg_is_in_recovery', 'pg_current_wal_lsn', 'pg_current_wal_insert_lsn', 'pg_last_wal_replay_lsn', 'pg_walfile_name'," \
    " 'pg_size_bytes', 'pg_tablespace_location'"
#define REWIND_VIEWS "'pg_replication_slots', 'pg_stat_replication', 'pg_stat_archiver', 'pg_tablespace'"

/* CONNECT is given to our roles by name, for the right of everybody is often taken.  Functions and views only where a role lacks the
 * right: pg_upgrade would repeat what was given, and in the next version a function may have other arguments. */
static const char GRANTS[] =
    "GRANT pg_monitor, pg_signal_backend, pg_checkpoint TO pgmesh;\n"
    "GRANT pg_checkpoint, pg_read_all_stats TO pgmesh_rewind;\n"
    "DO $$ DECLARE g record; BEGIN\n"
    "FOR g IN SELECT datname FROM pg_database WHERE datname IN ('postgres', 'template1') LOOP\n"
    " EXECUTE format('GRANT CONNECT ON DATABASE %I TO pgmesh, pgmesh_replication, pgmesh_rewind, pgmesh_observer',"
    "  g.datname); END LOOP;\n"
    "FOR g IN SELECT rolname AS role FROM pg_roles WHERE rolname IN ('pgmesh', 'pgmesh_rewind', 'pgmesh_observer')"
    " AND NOT has_schema_privilege(oid, 'pg_catalog', 'USAGE') LOOP\n"
    " EXECUTE format('GRANT USAGE ON SCHEMA pg_catalog TO %I', g.role); END LOOP;\n"
    "FOR g IN SELECT c.oid::regclass AS view, v.role FROM (SELECT unnest(ARRAY[" PG_CONN_VIEWS ", 'pg_shdescription']), 'pgmesh'"
    " UNION ALL SELECT unnest(ARRAY[" REWIND_VIEWS "]), 'pgmesh_rewind')"
    " v(name, role) JOIN pg_class c ON c.relname = v.name AND c.relnamespace = 'pg_catalog'::regnamespace"
    " WHERE NOT has_table_privilege(v.role, c.oid, 'SELECT') LOOP\n"
    " EXECUTE format('GRANT SELECT ON %s TO %I', g.view, g.role); END LOOP;\n"
    "FOR g IN SELECT p.oid::regprocedure AS function, v.role FROM (SELECT unnest(ARRAY[" PG_CONN_FUNCTIONS
    "]), 'pgmesh'"
    " UNION ALL SELECT unnest(ARRAY[" REWIND_FUNCTIONS "]), 'pgmesh_rewind'"
    " UNION ALL SELECT unnest(ARRAY['pg_logical_emit_message', 'pg_is_in_recovery', 'pg_try_advisory_xact_lock',"
    " 'pg_current_wal_lsn', 'pg_walfile_name']), 'pgmesh_observer')"
    " v(name, role) JOIN pg_proc p ON p.proname = v.name AND p.pronamespace = 'pg_catalog'::regnamespace"
    " WHERE NOT has_function_privilege(v.role, p.oid, 'EXECUTE') LOOP\n"
    " EXECUTE format('GRANT EXECUTE ON FUNCTION %s TO %I', g.function, g.role); END LOOP;\n"
    /* From 16 on a membership may be there and give nothing.  15 cannot parse that. */
    "IF EXISTS (SELECT FROM pg_roles WHERE rolname = 'pg_use_reserved_connections') THEN\n"
    " EXECUTE 'GRANT pg_monitor, pg_signal_backend, pg_checkpoint TO pgmesh WITH INHERIT TRUE';\n"
    " EXECUTE 'GRANT pg_checkpoint, pg_read_all_stats TO pgmesh_rewind WITH INHERIT TRUE';\n"
    " EXECUTE 'GRANT pg_use_reserved_connections TO pgmesh, pgmesh_rewind, pgmesh_observer"
    " WITH INHERIT TRUE'; END IF;\n"
    "END $$;\n";

static bool write_sql(struct hand *h, PGconn *c, const char *end, struct text *sql, struct problem *err)
{
    static const struct {
        const char *role, *attributes;
    } roles[] = {{"pgmesh", "NOREPLICATION"},
                 {"pgmesh_replication", "REPLICATION"},
                 {"pgmesh_rewind", "NOREPLICATION"},
                 {"pgmesh_observer", "NOREPLICATION"}};
    /* What we run is written in PL/pgSQL, which some drop from their databases: then it is there for our transaction only. */
    bool lacks = pg_conn_is_true(h, c, "SELECT NOT EXISTS (SELECT FROM pg_language WHERE lanname = 'plpgsql')", LOGIN_MS);
    /* somebody's open transaction may hold one of our roles: the worker has other things to do than to wait for it.  And what
     * people have an event trigger do about GRANT is not for us: 15 and 16 have no event_triggers = off. */
    text_put(sql, "BEGIN;\nSET LOCAL lock_timeout = '1s';\nSET LOCAL session_replication_role = replica;\n%s",
             lacks ? "CREATE EXTENSION plpgsql;\n" : "");
    for (size_t i = 0; i < sizeof roles / sizeof *roles; i++)
        put_role(sql, roles[i].role, roles[i].attributes);
    bool ok = pg_passwords_put_sql(h, c, sql, err);
    text_put(sql, "%s%s%s%s;\n", SETTINGS, GRANTS, lacks ? "DROP EXTENSION plpgsql;\n" : "", end);
    return ok;
}

bool pg_roles_make(struct hand *h, PGconn *c, const char *end, struct problem *err)
{
    char why[200] = "timed out waiting for a response", room[SQL_SIZE];
    struct text sql = {room, sizeof room, 0};
    if (!write_sql(h, c, end, &sql, err))
        return false;
    PGresult *r = pg_conn_query(h, c, room, MAKE_MS, true);
    bool ok = pg_conn_result(h, r, why, sizeof why) == PG_CONN_OK ||
              problem_fact(err, "could not create roles: %s", why);
    PQclear(r);
    return ok;
}

PGconn *pg_roles_connect(struct hand *h, struct problem *err)
{
    char why[200];
    PGconn *c = pg_conn_open(h, PG_CONN_SUPERUSER, NULL, LOGIN_MS, true, NULL, why, sizeof why);
    if (!c)
        problem_fact(err, "could not create roles: %s", why);
    return c;
}

bool pg_roles_try(struct hand *h, struct problem *err)
{
    /* A standby takes no roles but its primary's. */
    pid_t former = pg_process_adopts(h) && !pg_process_has_signal_file(h) ? pg_process_foreign(h) : 0;
    struct problem why = {0};
    PGconn *c = former ? pg_conn_open_former(h, former, LOGIN_MS, &why) : NULL;
    if (c)
        pg_roles_make(h, c, "ROLLBACK", &why);
    PQfinish(c);
    if (!why.fact[0])
        return true;
    problem_fact(err, "could not prepare the server for adoption: %s", why.fact);
    return problem_hint(err, "pgmesh connects over the local socket as superuser \"%s\" to create its roles.",
                        h->config->user);
}

/* pgmesh-member reads it, and tells whoever typed the command. */
static bool note_adopted(struct hand *h)
{
    char took[24] = "1\n";
    if (!instant_is_never(h->adopted_at)) {
        snprintf(took, sizeof took, "%lld ms\n", (long long)hand_ms_since(h->adopted_at));
        log_event(LOG_LEVEL_INFO, "adopted",
                  "PostgreSQL is now the primary under pgmesh; it was unavailable for %.*s",
                  (int)strcspn(took, "\n"), took);
    }
    return pg_process_note(h, "adopted", took);
}

/* The server already accepts sessions, so an operator's next restore may be changing the record too. */
static bool note_made(struct hand *h)
{
    enum { ATTEMPTS = 3 }; /* That command changes it only once or twice. */

    for (int i = 0; i < ATTEMPTS; i++) {
        struct data_record r = pg_record_get(h->config->state_dir);

        r.owes_roles = false;
        r.is_adopted = r.is_adopted || pg_process_adopts(h);
        if (pg_record_write(h->config->state_dir, &r))
            return true;
        if (errno != EAGAIN)
            break;
    }
    return false;
}

bool pg_roles_ensure(struct hand *h, struct problem *err)
{
    if (!pg_record_get(h->config->state_dir).owes_roles)
        return true;
    PGconn *c = pg_roles_connect(h, err);
    bool made = c && pg_roles_make(h, c, "COMMIT", err);
    PQfinish(c);
    if (!made)
        return false;
    if ((pg_process_adopts(h) && !note_adopted(h)) || !note_made(h))
        return problem_fact(err, "could not write to state_dir: %s", strerror(errno));
    h->roles.term = h->goal.term;
    return true;
}
