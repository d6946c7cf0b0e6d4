#include "node/pg/health/pg_contents.h"

#include <stdio.h>

#include "mesh/io/system/log.h"
#include "node/pg/server/pg_conn.h"
#include "node/pg/server/pg_conn_cache.h"
#include "node/pg/state/hand_state.h"

enum { ASK_MS = 1000, TRIES = 3, REPORT_EVERY_MS = 3600000 };

/* Selects the first database from the given OID on, wrapping around to the lowest OID.  The column "sorts" is true if
 * the collation version of any database differs from this host's. */
#define DATABASES_SQL \
    "SELECT oid, datname, bool_or(datcollversion <> pg_database_collation_actual_version(oid)) OVER () AS sorts" \
    " FROM pg_database WHERE datallowconn AND NOT datistemplate AND datconnlimit <> -2" \
    " ORDER BY oid::int8 < %llu, oid LIMIT 1"

static const char MISSING_SQL[] =
    "SELECT string_agg(extname, ', ' ORDER BY extname) AS missing FROM pg_extension"
    " WHERE extname NOT IN (SELECT name FROM pg_available_extensions())";

/* Returns false if the database did not answer. */
static bool check_extensions(struct hand *h, const char *database)
{
    PGconn *c = pg_conn_open_database(h, database, ASK_MS);
    PGresult *r = c ? pg_conn_query(h, c, MISSING_SQL, ASK_MS, true) : NULL;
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

void pg_contents_check(struct hand *h)
{
    static unsigned long long next_oid; /* used only by the worker thread */
    char sql[sizeof DATABASES_SQL + 20];
    snprintf(sql, sizeof sql, DATABASES_SQL, next_oid);
    PGresult *r = pg_conn_query(h, pg_conn_cache_control(h), sql, ASK_MS, true);
    if (PQresultStatus(r) == PGRES_TUPLES_OK && PQntuples(r) == 1) {
        hand_set_finding(h, PREFLIGHT_COLLATION, pg_conn_bool(r, 0, "sorts"));

        /* Keep checking a database that lacks an extension, because checking the next one would clear
         * PREFLIGHT_EXTENSION.  A primary is checked only while that flag is set, because an extension can be created
         * there only if it is installed. */
        if (hand_phase_now(h) == PG_RECOVERY || hand_has_finding(h, PREFLIGHT_EXTENSION)) {
            next_oid = pg_conn_number(r, 0, "oid");
            if (visit_database(h, pg_conn_text(r, 0, "datname")))
                next_oid++;
        }
    }
    PQclear(r);
}
