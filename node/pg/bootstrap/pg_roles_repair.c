#include "node/pg/bootstrap/pg_roles_repair.h"

#include <string.h>

#include "mesh/io/system/log.h"
#include "mesh/io/util/text.h"
#include "node/connect/pg_scram.h"
#include "node/pg/bootstrap/pg_passwords.h"
#include "node/pg/bootstrap/pg_roles.h"
#include "node/pg/server/pg_conn.h"
#include "node/pg/server/pg_conn_cache.h"
#include "node/pg/state/hand_state.h"

enum {
    ASK_MS = 5000,
    CHECK_MS = 500,
    /* The repair is rarely needed, so it waits this long after a promotion rather than delay the failover. */
    SETTLED_MS = 1000,
    /* Standbys that already stream hide a damaged role, so only a regular check finds it before a failover. */
    CHECK_EVERY_MS = 5000,
    /* A refused login triggers a repair at most this often, because it may have other causes. */
    SUSPICION_EVERY_MS = 30000
};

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
    PGresult *before = pg_conn_query(h, c, DESCRIBE_SQL, ASK_MS, true);
    bool made = pg_roles_make(h, c, "COMMIT", err);
    PGresult *after = made ? pg_conn_query(h, c, DESCRIBE_SQL, ASK_MS, true) : NULL;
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

void pg_roles_watch_standby(struct hand *h)
{
    h->roles.edited = 0; /* Only an edit on the primary may bring back an earlier password. */
    report_roles(h, false);
}

void pg_roles_repair(struct hand *h)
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
