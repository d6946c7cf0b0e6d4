/* pg_access.c: see pg_access.h. */
#include "node/pg/bootstrap/pg_access.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/io/system/log.h"
#include "mesh/io/util/clock.h"
#include "mesh/io/util/text.h"
#include "node/connect/pg_scram.h"
#include "node/pg/bootstrap/pg_passwords.h"
#include "node/pg/bootstrap/pg_roles.h"
#include "node/pg/server/pg_conn.h"
#include "node/pg/server/pg_conn_cache.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/settings/pg_hba_reload.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/state/pg_hba_gate.h"
#include "node/pg/state/pg_revoked.h"

enum {
    ASK_MS = 2000,
    /* The search for revoked sessions is repeated, because a login that began under the old rules can finish
     * later. */
    AGAIN_MS = 5000,
    RELOAD_S = 10, /* PostgreSQL has loaded new rules after this time. */
    LOGIN_S = 600, /* the highest authentication_timeout */
    PASS_MAX = 65536,
    DESCRIBE_MS = 5000,
    CHECK_MS = 500,
    /* The repair is rarely needed, so it waits this long after a promotion rather than delay the failover. */
    SETTLED_MS = 1000,
    /* Standbys that already stream hide a damaged role, so only a regular check finds it before a failover. */
    CHECK_EVERY_MS = 5000,
    /* A refused login triggers a repair at most this often, because it may have other causes. */
    SUSPICION_EVERY_MS = 30000
};

/* A client that connected under the old rules can finish its login minutes later, so one search for sessions is not enough.
 * Sessions that begin after `closed_s` stay, because only a rule of the user's can have admitted them. */
static struct {
    unsigned count;   /* the pg_revoked_count() that the rules reflect */
    int64_t closed_s; /* wall clock; 0 if no such session can be left */
    bool has_written;
    instant again_at;
} revocation;

bool pg_access_is_revoking(void)
{
    return revocation.closed_s != 0 || revocation.count != pg_revoked_count();
}

static const char *find_own_lines(const char *file)
{
    const char *heading = file != NULL ? strstr(file, PG_HBA_FILES_HEADING) : NULL;
    return heading != NULL ? heading : "";
}

/* No dry run may have seen an edit of the user's files yet, and one invalid line would void all new rules. */
static bool drop_invalid_edit(struct hand *h, const char *old, const char *new, struct problem *err)
{
    struct problem invalid = {0};

    if (strcmp(find_own_lines(old), find_own_lines(new)) == 0 || pg_hba_reload_verify(h, &invalid))
        return true;

    if (!atomic_exchange(&h->conf_refused, true))
        log_problem(LOG_LEVEL_ERROR, "configuration_refused", &invalid);
    return pg_config_put_file(h, "pgmesh_hba.conf", old, err) && pg_config_write_hba(h, err);
}

static void write_rules(struct hand *h)
{
    struct problem why = {0};
    unsigned count = pg_revoked_count();

    char *old = pg_config_read_file(h, "pgmesh_hba.conf", NULL);
    h->members_unwritten = !pg_config_write_hba(h, &why);
    char *new = old != NULL && !h->members_unwritten ? pg_config_read_file(h, "pgmesh_hba.conf", NULL) : NULL;
    if (new != NULL)
        h->members_unwritten = !drop_invalid_edit(h, old, new, &why);

    /* If an earlier agent has written the same rules, it has also ended the sessions. */
    bool was_done = !revocation.has_written && new != NULL &&strcmp(old, new) == 0;
    free(old);
    free(new);

    if (count != revocation.count && !was_done)
        revocation.closed_s = clock_wall_us() / 1000000 + RELOAD_S;
    if (h->members_unwritten) {
        log_problem(LOG_LEVEL_ERROR, "pg_hba-failed", &why);
        return;
    }

    pg_process_reload(h);
    revocation.count = count;
    revocation.has_written = true;
}

static void end_sessions(struct hand *h)
{
    static char sql[PG_REVOKED_TEXT_SIZE];
    struct text t = {sql, sizeof sql, 0};
    text_put(&t,
             "SELECT usename, client_addr, pg_terminate_backend(pid) FROM pg_stat_activity"
             " WHERE backend_start < to_timestamp(%" PRId64 ") AND (",
             revocation.closed_s);
    pg_revoked_put_condition(&t);
    text_put(&t, ")");

    PGresult *ended = pg_conn_query(h, pg_conn_cache_control(h), sql, ASK_MS, true);
    for (int row = 0; row < PQntuples(ended); row++)
        log_event(LOG_LEVEL_WARNING, "session_revoked",
                  "ending a session of role %s from %s: that member is revoked",
                  pg_conn_text(ended, row, "usename"), pg_conn_text(ended, row, "client_addr"));

    bool is_none_left = PQresultStatus(ended) == PGRES_TUPLES_OK && PQntuples(ended) == 0;
    if (is_none_left && clock_wall_us() / 1000000 > revocation.closed_s + LOGIN_S)
        revocation.closed_s = 0;
    PQclear(ended);
}

void pg_access_follow_roster(struct hand *h)
{
    bool has_news = atomic_exchange(&h->members_news, false);
    if (!has_news && !instant_due_any(fence_now(), revocation.again_at))
        return;

    if (has_news || h->members_unwritten)
        write_rules(h);
    if (revocation.closed_s != 0)
        end_sessions(h);
    revocation.again_at = instant_add(fence_now(), span_ms(AGAIN_MS));
}

static void free_secret(char *secret)
{
    if (secret != NULL)
        explicit_bzero(secret, strlen(secret));
    free(secret);
}

/* An incomplete file is ignored, because an editor may be in the middle of writing it. */
void pg_access_follow_passwords(struct hand *h)
{
    char *wanted = file_read(h->config->pg_pass_file, FILE_SECRET, PASS_MAX, NULL, NULL);
    char *copy = pg_config_read_file(h, "pgmesh.pass", NULL);
    const char *text = wanted != NULL ? wanted + file_mark(wanted, strlen(wanted)) : "";

    bool has_changed = text[0] != '\0' && copy != NULL && strcmp(text, copy) != 0;
    if (has_changed && pg_passwords_has_all(h) &&
        pg_config_file_write(h, h->config->data_dir, "pgmesh.pass", text, strlen(text), NULL)) {
        log_event(LOG_LEVEL_INFO, "passwords_changed", "applying the changed password file \"%s\"",
                  h->config->pg_pass_file);

        /* pg_access_repair_roles() sets the passwords, and tries until it succeeds. */
        h->roles.edited |= pg_passwords_compare(copy, text);
        h->roles.term = 0;
        h->roles.check_at = instant_never();
    }

    free_secret(wanted);
    free_secret(copy);
}

/* ---- roles that somebody has altered or dropped ---- */

/* pgmesh_observer is left out because a failover does not need it, so a DBA may keep it locked for a while. */
static const char LOCKED_OUT_SQL[] =
    "SELECT count(*) < 3 AS locked_out FROM pg_roles"
    " WHERE rolname IN ('pgmesh', 'pgmesh_replication', 'pgmesh_rewind') AND rolcanlogin AND rolconnlimit = -1"
    " AND coalesce(rolvaliduntil, 'infinity') = 'infinity' AND (rolreplication OR rolname <> 'pgmesh_replication')";

/* The columns from FIRST_COMPARED on are compared before and after the repair, and their names are logged if
 * they differ. */
enum { FIRST_COMPARED = 3 };
static const char DESCRIBE_SQL[] =
    "SELECT role, r.oid IS NULL AS missing, rolpassword AS verifier, rolcanlogin AS \"LOGIN\","
    " rolreplication AS \"REPLICATION\", rolconnlimit AS \"CONNECTION LIMIT\", rolvaliduntil AS \"VALID UNTIL\","
    " (rolinherit, rolsuper, rolcreatedb, rolcreaterole, rolbypassrls) AS attributes,"
    " array(SELECT s FROM pg_db_role_setting, unnest(setconfig) s WHERE setrole = r.oid"
    "  AND s NOT IN (SELECT n || '=' || v FROM (VALUES " PG_ROLES_OPTIONAL_SETTINGS ") o(n, v))"
    "  ORDER BY 1) AS settings,"
    " (array(SELECT oid FROM pg_roles WHERE pg_has_role(r.oid, oid, 'USAGE')"
    /* Earlier releases did not grant these, so their absence does not mean that somebody has altered the role. */
    "  AND (role <> 'pgmesh_rewind' OR rolname NOT IN ('pg_use_reserved_connections', 'pg_read_all_stats')) ORDER BY 1),"
    "  (SELECT count(*) FROM pg_shdepend WHERE refobjid = r.oid AND deptype = 'a')) AS privileges"
    " FROM unnest(ARRAY['pgmesh', 'pgmesh_replication', 'pgmesh_rewind', 'pgmesh_observer']) role"
    " LEFT JOIN pg_authid r ON rolname = role ORDER BY 1";

static bool has_put_back_password(struct hand *h, const PGresult *before, const PGresult *after, int row)
{
    char password[PG_PASSWORD_SIZE];
    const char *verifier = pg_conn_text(before, row, "verifier");
    bool is_put_back = strcmp(verifier, pg_conn_text(after, row, "verifier")) != 0 &&
                       pg_passwords_read(h, pg_conn_text(before, row, "role"), password, NULL) &&
                       !pg_scram_matches(verifier, password);
    explicit_bzero(password, sizeof password);
    return is_put_back;
}

static void log_changes(struct hand *h, const PGresult *before, const PGresult *after, int row)
{
    char list[160] = "";
    struct text changes = {list, sizeof list, 0};
    const char *role = pg_conn_text(before, row, "role");
    if (pg_conn_bool(before, row, "missing")) {
        log_event(LOG_LEVEL_WARNING, "role_repaired", "role %s was missing, and has been created again",
                  role);
        return;
    }
    for (int column = FIRST_COMPARED; column < PQnfields(before); column++)
        if (strcmp(PQgetvalue(before, row, column), PQgetvalue(after, row, column)) != 0)
            text_put(&changes, ", %s", PQfname(before, column));
    if (has_put_back_password(h, before, after, row))
        text_put(&changes, ", the password in pg.pass");
    if (list[0])
        log_event(LOG_LEVEL_WARNING, "role_repaired", "role %s had been altered; pgmesh has put back: %s",
                  role, list + strlen(", "));
}

static bool repair_and_log(struct hand *h, struct problem *err)
{
    PGconn *c = pg_roles_connect(h, err);
    if (!c)
        return false;
    PGresult *before = pg_conn_query(h, c, DESCRIBE_SQL, DESCRIBE_MS, true);
    bool made = pg_roles_make(h, c, "COMMIT", err);
    PGresult *after = made ? pg_conn_query(h, c, DESCRIBE_SQL, DESCRIBE_MS, true) : NULL;
    if (PQresultStatus(before) == PGRES_TUPLES_OK && PQresultStatus(after) == PGRES_TUPLES_OK)
        for (int row = 0; row < PQntuples(before); row++)
            log_changes(h, before, after, row);
    PQclear(before);
    PQclear(after);
    PQfinish(c);
    return made;
}

/* Tells whether a role that a failover needs can no longer log in.  Connected standbys keep streaming, so
 * nothing else would show this before the next failover. */
static bool is_locked_out(struct hand *h)
{
    PGresult *r = pg_conn_repeat(h, pg_conn_cache_control(h), LOCKED_OUT_SQL, CHECK_MS, true);
    if (PQresultStatus(r) == PGRES_TUPLES_OK)
        h->roles.is_locked_out = pg_conn_bool(r, 0, "locked_out");
    PQclear(r);
    return h->roles.is_locked_out;
}

static void report_roles(struct hand *h, bool locked_out)
{
    bool has_outdated = pg_passwords_has_outdated(h, pg_conn_cache_control(h));
    h->roles.is_locked_out = locked_out;
    hand_set_finding(h, PREFLIGHT_ROLES, locked_out || has_outdated);
}

void pg_access_watch_standby(struct hand *h)
{
    h->roles.edited = 0; /* Only an edit on the primary may bring back an earlier password. */
    report_roles(h, false);
}

void pg_access_repair_roles(struct hand *h)
{
    struct problem why = {0};

    /* A standby that disconnects may mean that a role's password was changed, which is_locked_out() cannot see. */
    unsigned standbys = hand_sample(h).n_standbys;
    if (standbys < h->roles.standbys)
        atomic_store(&h->refused_news, true);
    h->roles.standbys = standbys;

    if (hand_ms_since(h->phase_since) < SETTLED_MS)
        return;
    bool suspected = atomic_load(&h->refused_news) && instant_due_any(fence_now(), h->roles.repair_at);
    bool new_term = h->roles.term != h->goal.term;
    if (!suspected && !instant_due_any(fence_now(), h->roles.check_at))
        return;
    h->roles.check_at = instant_add(fence_now(), span_ms(CHECK_EVERY_MS));

    /* A lost history is begun again, so that it protects the next change.  An outdated file must not begin it. */
    bool passwords_due = h->roles.has_outdated ? h->goal.agreed_passwords != 0 : h->roles.lacks_history;
    bool needed = new_term || passwords_due || is_locked_out(h);
    if (!needed)
        report_roles(h, false);
    if (!needed && !suspected)
        return;

    atomic_store(&h->refused_news, false);
    bool made = repair_and_log(h, &why);
    if (atomic_load(&h->interrupt)) {
        h->roles.check_at = instant_never();
        return;
    }
    h->roles.repair_at = instant_add(fence_now(), span_ms(SUSPICION_EVERY_MS));
    report_roles(h, !made && is_locked_out(h));
    if (made) {
        h->roles.term = h->goal.term;
        h->roles.edited = 0;
    } else if (!h->roles.told) {
        log_problem(LOG_LEVEL_WARNING, "roles_failed", &why);
    }
    h->roles.told = !made;
}
