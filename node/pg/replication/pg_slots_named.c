#include "node/pg/replication/pg_slots_named.h"

#include <stdio.h>
#include <string.h>

#include "mesh/io/system/log.h"
#include "mesh/io/util/lsn.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/server/pg_conn.h"
#include "node/pg/server/pg_conn_cache.h"

enum {
    ASK_MS = 2000,
    /* Each look at the next primary's slots costs that server a reload. */
    WAIT_MS = 300,
    PERIOD_MS = 10000,
    NAME_BYTES = 64,
    NAMES_BYTES = 160,
    FAILOVER_SINCE = 170000
};

/* ---- names ---- */

/* Reads the next name from a list separated by commas or spaces.  Returns false at the end. */
static bool next_name(const char **at, char out[static NAME_BYTES])
{
    *at += strspn(*at, ", \t");
    size_t n = strcspn(*at, ", \t");
    snprintf(out, NAME_BYTES, "%.*s", (int)n, *at);
    *at += n;
    return n > 0;
}

bool pg_slots_named_check(const struct config *c, struct problem *err)
{
    char name[NAME_BYTES];
    for (const char *at = c->slots; at[strspn(at, ", \t")];) {
        size_t n = strcspn(at + strspn(at, ", \t"), ", \t");
        next_name(&at, name);
        bool good = n < NAME_BYTES && strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789_") == n;
        if (!good || strncmp(name, "pgmesh_", 7) == 0) {
            problem_fact(err, "invalid replication slot name \"%s\" in \"slots\"", name);
            return problem_hint(err, good ? "Names that start with pgmesh_ are reserved."
                                          : "Use a comma-separated list of names that contain only a to z, 0 "
                                            "to 9 and _.");
        }
    }
    return true;
}

/* ---- physical slots ---- */

/* to_jsonb() makes the columns that older versions lack NULL, instead of an error. */
static const char SLOTS_SQL[] =
    "SELECT slot_name, restart_lsn, active, coalesce(wal_status, '') = 'lost' AS lost,"
    " slot_type = 'logical' AS logical, (to_jsonb(s) ->> 'failover')::boolean AS failover,"
    " (to_jsonb(s) ->> 'synced')::boolean AS synced FROM pg_replication_slots s WHERE NOT temporary";

static int row_of(const PGresult *r, const char *name)
{
    for (int i = 0; r && i < PQntuples(r); i++)
        if (strcmp(pg_conn_text(r, i, "slot_name"), name) == 0)
            return i;
    return -1;
}

static void create_slot(struct hand *h, const char *name, bool anew)
{
    char sql[NAME_BYTES + 64];
    snprintf(sql, sizeof sql, "DROP_REPLICATION_SLOT \"%s\"", name);
    if (anew && !pg_conn_command(h, pg_conn_cache_walsender(h), sql, ASK_MS, true))
        return;
    snprintf(sql, sizeof sql, "CREATE_REPLICATION_SLOT \"%s\" PHYSICAL RESERVE_WAL", name);
    if (pg_conn_command(h, pg_conn_cache_walsender(h), sql, ASK_MS, true) && !anew)
        log_event(LOG_LEVEL_INFO, "slot_made", "created replication slot \"%s\"", name);
}

/* Advances a standby's slot to `to`, the position of the same slot on the primary, but no further than we have
 * replayed.  Only the superuser may do that. */
static void advance_slot(struct hand *h, const char *name, lsn_t to)
{
    char sql[NAME_BYTES + 96];
    snprintf(sql, sizeof sql, "SELECT pg_replication_slot_advance('%s', '%X/%X')", name, LSN_ARGS(to));
    PQclear(pg_conn_ask(h, PG_CONN_SUPERUSER, NULL, sql, ASK_MS, true));
}

static void keep_physical(struct hand *h, const PGresult *ours, const PGresult *theirs)
{
    char name[NAME_BYTES];
    for (const char *at = h->config->slots; next_name(&at, name);) {
        int row = row_of(ours, name), there = row_of(theirs, name);
        lsn_t read = there < 0 ? 0 : pg_conn_lsn(theirs, there, "restart_lsn");
        if (row < 0)
            create_slot(h, name, false);
        /* The slot's client is connected to this server, and advances the slot itself. */
        else if (pg_conn_bool(ours, row, "active"))
            continue;
        else if (pg_conn_bool(ours, row, "lost"))
            create_slot(h, name, true);
        else if (read > pg_conn_lsn(ours, row, "restart_lsn"))
            advance_slot(h, name, read);
    }
}

/* ---- logical slots ---- */

PGresult *pg_slots_named_ask(struct hand *h)
{
    const struct hand_member *up = hand_member(h, h->goal.upstream);
    PGresult *r = up ? pg_conn_ask(h, PG_CONN_REWIND, up, SLOTS_SQL, ASK_MS, true) : NULL;
    if (PQresultStatus(r) == PGRES_TUPLES_OK)
        return r;
    PQclear(r);
    return NULL;
}

bool pg_slots_named_follows(const PGresult *theirs, const char *name)
{
    int there = row_of(theirs, name);
    return there >= 0 && pg_conn_bool(theirs, there, "failover");
}

/* Lists the synchronized slots that would survive a promotion.  A copy is temporary until its reader has
 * passed the position at which the copy began. */
static const char COPIES_SQL[] = "SELECT slot_name FROM pg_replication_slots"
                                 " WHERE synced AND NOT temporary AND invalidation_reason IS NULL";

/* Counts the primary's failover slots that `copies` lacks, and lists their names. */
static int list_lacking(const PGresult *primary, const PGresult *copies, char *names, size_t size)
{
    int n = 0;
    size_t used = 0;
    names[0] = '\0';
    for (int i = 0; i < PQntuples(primary); i++) {
        const char *name = pg_conn_text(primary, i, "slot_name");
        if (!pg_conn_bool(primary, i, "failover") || row_of(copies, name) >= 0)
            continue;
        if (used < size)
            used += (size_t)snprintf(names + used, size - used, "%s\"%s\"", n ? ", " : "", name);
        n++;
    }
    return n;
}

/* Drops a former primary's own failover slots.  PostgreSQL does not synchronize a slot whose name is already
 * in use. */
static void drop_own(struct hand *h, const PGresult *ours, const PGresult *theirs)
{
    char sql[NAME_BYTES + 32];
    for (int i = 0; i < PQntuples(ours); i++) {
        const char *name = pg_conn_text(ours, i, "slot_name");
        if (!pg_conn_bool(ours, i, "logical") || pg_conn_bool(ours, i, "synced") ||
            pg_conn_bool(ours, i, "active") || !pg_slots_named_follows(theirs, name))
            continue;
        snprintf(sql, sizeof sql, "DROP_REPLICATION_SLOT \"%.63s\"", name);
        if (pg_conn_command(h, pg_conn_cache_walsender(h), sql, ASK_MS, true))
            log_event(LOG_LEVEL_INFO, "slot_follows",
                      "dropping logical replication slot \"%s\" of this former primary, to replace it with "
                      "a copy of the new primary's slot",
                      name);
    }
}

/* Records whether promoting this standby would lose a failover slot. "pgmesh ready" reports the result. */
static void note_lacking(struct hand *h, const PGresult *theirs)
{
    char names[NAMES_BYTES];
    PGresult *copies = pg_conn_query(h, pg_conn_cache_control(h), COPIES_SQL, ASK_MS, true);
    if (PQresultStatus(copies) == PGRES_TUPLES_OK)
        hand_set_finding(h, PREFLIGHT_SLOTS, list_lacking(theirs, copies, names, sizeof names) > 0);
    PQclear(copies);
}

/* ---- before a planned switchover ---- */

static void set_left(struct hand *h, int n)
{
    hand_edit(h);
    h->sample.slots_left = (uint32_t)n;
    hand_post(h);
}

/* Counts the logical slots without the failover option, which exist only on this server. */
static int count_own(const PGresult *slots)
{
    int n = 0;
    for (int i = 0; i < PQntuples(slots); i++)
        n += pg_conn_bool(slots, i, "logical") && !pg_conn_bool(slots, i, "failover");
    return n;
}

/* Lists the synchronized logical slots on the next primary.  A reload first wakes its slot synchronization worker,
 * which otherwise sleeps for up to 30 s when idle. */
static PGresult *ask_successor(struct hand *h, PGconn *to)
{
    pg_conn_command(h, to, "SELECT pg_reload_conf()", ASK_MS, true);
    return pg_conn_query(h, to, COPIES_SQL, ASK_MS, true);
}

void pg_slots_named_wait(struct hand *h, instant began)
{
    char names[NAMES_BYTES] = "";
    int lacking = 0,
        own = (int)hand_sample(h).slots_left; /* The last counts stand while there is no answer. */
    int64_t until_ms = (int64_t)h->config->core.switchover_timeout_ms / 2;
    const struct hand_member *m = hand_member(h, h->goal.successor);
    PGconn *to = NULL;

    do {
        PGresult *slots = pg_conn_query(h, pg_conn_cache_control(h), SLOTS_SQL, ASK_MS, true), *copies = NULL;
        bool known = PQresultStatus(slots) == PGRES_TUPLES_OK;
        own = known ? count_own(slots) : own;
        lacking = known ? list_lacking(slots, NULL, names, sizeof names) : lacking;

        if (lacking > 0 && m && !to)
            to = pg_conn_open(h, PG_CONN_REWIND, m, ASK_MS, true, NULL, NULL, 0);
        if (lacking > 0 && to)
            copies = ask_successor(h, to);
        if (known && PQresultStatus(copies) == PGRES_TUPLES_OK)
            lacking = list_lacking(slots, copies, names, sizeof names);
        PQclear(copies);
        PQclear(slots);

        if (lacking > 0)
            hand_progress(h, PG_GOAL_RUNNING, "waiting until %s has a copy of replication slot %s",
                          m ? m->name : "the next primary", names);
    } while (lacking > 0 && hand_ms_since(began) < until_ms && hand_wait(h, -1, 0, WAIT_MS));
    PQfinish(to);

    if (lacking > 0 && !atomic_load(&h->interrupt))
        log_event(LOG_LEVEL_WARNING, "slots_not_copied", "%s has no copy of logical replication slot %s yet",
                  m ? m->name : "the next primary", names);
    set_left(h, own + lacking);
    /* Keep the periodic upkeep from overwriting this count during the switchover. */
    h->slots.named_at = fence_now();
}

/* ---- periodic upkeep ---- */

/* Tells whether this standby synchronizes logical slots.  That needs version 17, and is on only if wal_level
 * is logical (node/pg/state/pg_config.c). */
static bool copies_slots(struct hand *h, PGconn *control)
{
    return PQserverVersion(control) >= FAILOVER_SINCE &&
           pg_conn_is_true(h, control, "SELECT current_setting('sync_replication_slots') = 'on'", ASK_MS);
}

void pg_slots_named_keep(struct hand *h)
{
    PGconn *control = pg_conn_cache_control(h);
    if (!control || hand_ms_since(h->slots.named_at) < PERIOD_MS)
        return;
    h->slots.named_at = fence_now();

    bool standby = hand_phase_now(h) == PG_RECOVERY, failover = standby && copies_slots(h, control);
    PGresult *ours = pg_conn_repeat(h, control, SLOTS_SQL, ASK_MS, true);
    PGresult *theirs = standby && (failover || h->config->slots[0]) ? pg_slots_named_ask(h) : NULL;

    if (PQresultStatus(ours) == PGRES_TUPLES_OK) {
        keep_physical(h, ours, theirs);
        hand_set_finding(h, PREFLIGHT_SLOT_UNPROTECTED, !standby && count_own(ours) > 0);
        if (!standby) {
            set_left(h, count_own(ours));
            hand_set_finding(h, PREFLIGHT_SLOTS, count_own(ours) > 0);
        }
        if (theirs && failover)
            drop_own(h, ours, theirs);
    }
    if (theirs && failover)
        note_lacking(h, theirs);
    else if (standby && !failover && PQresultStatus(ours) == PGRES_TUPLES_OK)
        hand_set_finding(h, PREFLIGHT_SLOTS, false);

    PQclear(theirs);
    PQclear(ours);
}
