#include "node/pg/health/pg_contents.h"

#include <string.h>

#include "mesh/io/system/log.h"
#include "node/pg/server/pg_conn.h"
#include "node/pg/server/pg_conn_cache.h"
#include "node/pg/state/hand_state.h"

enum {
    ASK_MS = 1000,
    /* A database that never answers must not keep the others from their turn. */
    TRIES = 3,
    REPORT_EVERY_MS = 3600000
};

/* The column "sorts" is true if the collation version of any database differs from this host's. */
static const char DATABASES_SQL[] =
    "SELECT oid, datname, bool_or(datcollversion <> pg_database_collation_actual_version(oid)) OVER () AS sorts"
    " FROM pg_database WHERE datallowconn AND NOT datistemplate AND datconnlimit <> -2 ORDER BY oid";

/* This has no condition, because a new session would have to load the catalog entries of each operator. */
static const char USED_SQL[] = "SELECT extname FROM pg_extension";

static const char MISSING_SQL[] =
    "SELECT string_agg(extname, ', ' ORDER BY extname) AS missing FROM pg_extension"
    " WHERE extname NOT IN (SELECT name FROM pg_available_extensions())";

/* Tells whether the database is known to use nothing but PL/pgSQL, which is a part of every server.  That spares
 * MISSING_SQL, which parses the control file of every installed extension. */
static bool needs_no_extension(struct hand *h, PGconn *c)
{
    PGresult *r = pg_conn_query(h, c, USED_SQL, ASK_MS, true);
    int built_in = strcmp(pg_conn_text(r, 0, "extname"), "plpgsql") == 0;
    bool needs_none = PQresultStatus(r) == PGRES_TUPLES_OK && PQntuples(r) == built_in;
    PQclear(r);
    return needs_none;
}

/* Returns false if the database did not answer. */
static bool find_missing(struct hand *h, PGconn *c, const char *database)
{
    if (needs_no_extension(h, c)) {
        hand_set_finding(h, PREFLIGHT_EXTENSION, false);
        return true;
    }

    PGresult *r = pg_conn_query(h, c, MISSING_SQL, ASK_MS, true);
    const char *missing = pg_conn_text(r, 0, "missing");
    bool lacks = missing[0] != '\0';
    if (lacks && !hand_has_finding(h, PREFLIGHT_EXTENSION))
        log_event(LOG_LEVEL_WARNING, "extension_missing",
                  "database \"%s\" uses extensions that are not installed on this host: %s", database,
                  missing);

    bool is_known = PQresultStatus(r) == PGRES_TUPLES_OK;
    if (is_known)
        hand_set_finding(h, PREFLIGHT_EXTENSION, lacks);
    PQclear(r);
    return is_known;
}

/* Returns false if the database did not answer.  A login costs more than the check, so the kept session comes first. */
static bool check_extensions(struct hand *h, const char *database)
{
    PGconn *kept = pg_conn_cache_control(h);
    if (kept && strcmp(PQdb(kept), database) == 0 && find_missing(h, kept, database))
        return true;

    PGconn *c = pg_conn_open_database(h, database, ASK_MS);
    bool is_known = c && find_missing(h, c, database);
    PQfinish(c);
    return is_known;
}

/* Returns false if the database must be asked again.  One that never answers must not keep the others from their turn. */
static bool visit_database(struct hand *h, const char *database)
{
    static int failures; /* Only the worker thread uses these. */
    static instant reported;

    bool is_known = check_extensions(h, database);
    if (!is_known && ++failures < TRIES)
        return false;
    failures = 0;

    if (!is_known && hand_ms_since(reported) >= REPORT_EVERY_MS) {
        reported = fence_now();
        log_event(LOG_LEVEL_WARNING, "extension_unchecked",
                  "could not query database \"%s\", so it is unknown whether its extensions are installed",
                  database);
    }
    return !hand_has_finding(h, PREFLIGHT_EXTENSION);
}

/* Returns the row of the first database from `oid` on, wrapping around to the lowest OID. */
static int find_database(const PGresult *databases, uint64_t oid)
{
    for (int row = 0; row < PQntuples(databases); row++)
        if (pg_conn_number(databases, row, "oid") >= oid)
            return row;
    return 0;
}

void pg_contents_check(struct hand *h)
{
    static unsigned long long next_oid; /* used only by the worker thread */
    PGresult *r = pg_conn_repeat(h, pg_conn_cache_control(h), DATABASES_SQL, ASK_MS, true);
    if (PQresultStatus(r) == PGRES_TUPLES_OK && PQntuples(r) > 0) {
        hand_set_finding(h, PREFLIGHT_COLLATION, pg_conn_bool(r, 0, "sorts"));

        /* Keep checking a database that lacks an extension, because checking the next one would clear
         * PREFLIGHT_EXTENSION.  A primary is checked only while that flag is set, because an extension can be created
         * there only if it is installed. */
        if (hand_phase_now(h) == PG_RECOVERY || hand_has_finding(h, PREFLIGHT_EXTENSION)) {
            int row = find_database(r, next_oid);
            next_oid = pg_conn_number(r, row, "oid");
            if (visit_database(h, pg_conn_text(r, row, "datname")))
                next_oid++;
        }
    }
    PQclear(r);
}
