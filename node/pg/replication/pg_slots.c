#include "node/pg/replication/pg_slots.h"

#include <dirent.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "mesh/io/system/log.h"
#include "mesh/io/system/pg_install.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/server/pg_conn.h"
#include "node/pg/server/pg_conn_cache.h"
#include "node/pg/datadir/pg_slot_file.h"
#include "node/pg/replication/pg_slots_named.h"

enum {
    ASK_MS = 2000,
    /* The wait for a start is bounded, because after a crash it may need WAL from the upstream. */
    START_MS = 3000,
    START_LOOK_MS = 20,
    INVALIDATES_SINCE = 16,
    COPIES_SINCE = 17
};

/* ---- logical slots of a former primary ---- */

/* Drops a slot.  On a stopped server its directory is renamed to NAME.tmp, as PostgreSQL does itself, and the
 * next start removes it. */
static bool drop_slot(struct hand *h, int slots, const char *name)
{
    char text[PG_SLOT_NAME_SIZE + 32];
    if (h->postmaster) {
        snprintf(text, sizeof text, "DROP_REPLICATION_SLOT \"%.*s\"", PG_SLOT_NAME_SIZE - 1, name);
        return pg_conn_command(h, pg_conn_cache_walsender(h), text, ASK_MS, true);
    }
    snprintf(text, sizeof text, "%.*s.tmp", PG_SLOT_NAME_SIZE - 1, name);
    return renameat(slots, name, slots, text) == 0 && fsync(slots) == 0;
}

static bool abandon_slot(struct hand *h, int slots, const char *name, bool copied)
{
    bool dropped = drop_slot(h, slots, name);
    if (!dropped)
        log_event(LOG_LEVEL_ERROR, "logical_slot_left", "could not drop logical replication slot \"%s\" yet",
                  name);
    else if (copied)
        log_event(LOG_LEVEL_INFO, "slot_follows",
                  "dropping logical replication slot \"%s\" to replace it with a %s", name,
                  "copy of the new primary's slot");
    else
        log_event(LOG_LEVEL_WARNING, "logical_slot_dropped",
                  "dropping logical replication slot \"%s\": this server now follows another primary, %s",
                  name, "which does not keep the catalog rows that the slot needs");
    return dropped;
}

/* Waits briefly until a starting standby accepts connections, so that we can drop its old logical slot before
 * PostgreSQL tries to copy the primary's slot of that name.  A failed copy is retried only 10 s later.  The wait is
 * bounded, because after a crash the start may need WAL from the upstream. */
static void await_start(struct hand *h)
{
    while (h->postmaster && hand_phase_now(h) == PG_STARTING && hand_ms_since(h->phase_since) < START_MS &&
           !pg_conn_cache_walsender(h) && hand_wait(h, -1, 0, START_LOOK_MS))
        continue;
}

static void make_room_for_copy(struct hand *h, int slots, const char *name)
{
    await_start(h);
    if (!abandon_slot(h, slots, name, true))
        h->slots.named_at = instant_never(); /* Make pg_slots_named_keep() try again at once. */
}

bool pg_slots_leave(struct hand *h)
{
    bool all = true, asked = false;
    int major = 0;
    PGresult *theirs = NULL; /* the new primary's slots, read only on version 17 and later */
    struct pg_slot_file s;
    struct listing slots = listing_open(h->config->data_dir, "pg_replslot");

    for (const char *name; (name = pg_slot_file_next(&slots, &s));) {
        if (!s.logical || s.copied)
            continue; /* Only logical slots that were created on this server matter. */
        major = major ? major : pg_install_version_of(h->config->data_dir);
        if (major >= COPIES_SINCE && !asked)
            theirs = pg_slots_named_ask(h);
        asked = true;
        if (major < INVALIDATES_SINCE)
            all = abandon_slot(h, dirfd(slots.dir), name, false) && all;
        else if (pg_slots_named_follows(theirs, name))
            make_room_for_copy(h, dirfd(slots.dir), name);
    }

    PQclear(theirs);
    return listing_close(&slots) && all;
}

/* ---- pgmesh's own slots ---- */

/* Returns the index of the database server that uses the slot, or -1 if it belongs to no current member. */
static int find_reader(const struct hand *h, const char *name)
{
    char slot[PG_APPLICATION_SIZE];
    for (unsigned i = 0; i < h->setup.n_members; i++) {
        const struct hand_member *m = &h->setup.members[i];
        pg_config_slot(slot, m->id);
        if (strcmp(slot, name) == 0 && m->id != h->setup.self && m->pg.host[0] && !hand_member_is_removed(m))
            return (int)i;
    }
    return -1;
}

/* Reports inactive slots that hold VACUUM back.  A slot must be seen three times in a row, so that a
 * standby's restart causes no warning. */
static void watch_vacuum(struct hand *h, uint32_t holding)
{
    uint32_t long_held = holding & h->slots.holding[0] & h->slots.holding[1];
    uint32_t before = atomic_exchange(&h->slots_hold_vacuum, long_held);
    h->slots.holding[1] = h->slots.holding[0];
    h->slots.holding[0] = holding;
    for (unsigned i = 0; i < h->setup.n_members; i++)
        if ((long_held & ~before) >> i & 1)
            log_event(
                LOG_LEVEL_WARNING, "slot_holds_vacuum",
                "the replication slot of %s prevents VACUUM from removing dead rows until %s streams again "
                "or is removed",
                h->setup.members[i].name, h->setup.members[i].name);
}

/* Ends the session that uses a former member's slot, from whichever address it comes. */
static bool release_slot(struct hand *h, const char *name)
{
    char sql[256];
    snprintf(sql, sizeof sql,
             "SELECT pg_terminate_backend(active_pid, 500) FROM pg_replication_slots WHERE slot_name = '%s'",
             name);
    return pg_conn_is_true(h, pg_conn_cache_control(h), sql, ASK_MS);
}

/* Names the slot for which logical clients wait while a witness stands in; "" if none is needed. */
static void name_witness_slot(struct hand *h, char slot[static PG_APPLICATION_SIZE])
{
    member_id witness = pg_config_find_witness(&h->conf);
    pthread_mutex_lock(&h->lock);
    if (h->sender_order.witness != MEMBER_NONE)
        witness = h->sender_order.witness;
    bool is_needed = witness != MEMBER_NONE && h->sample.copies_slots;
    pthread_mutex_unlock(&h->lock);

    slot[0] = '\0';
    if (is_needed)
        pg_config_slot(slot, witness);
}

/* An idle sender's slot is created anew, so that it keeps no WAL.  It must exist before it is needed, because some
 * releases of PostgreSQL reject a synchronized_standby_slots that names a missing slot. */
static void keep_witness_slot(struct hand *h, const char *slot, const PGresult *have)
{
    char sql[PG_APPLICATION_SIZE + 48];
    int row = 0;
    while (row < PQntuples(have) && strcmp(pg_conn_text(have, row, "slot_name"), slot) != 0)
        row++;

    if (row < PQntuples(have)) {
        if (!pg_conn_bool(have, row, "stale") && !pg_conn_bool(have, row, "was_used"))
            return;
        snprintf(sql, sizeof sql, "DROP_REPLICATION_SLOT %s", slot);
        if (!pg_conn_command(h, pg_conn_cache_walsender(h), sql, ASK_MS, true))
            return;
    }

    snprintf(sql, sizeof sql, "CREATE_REPLICATION_SLOT %s PHYSICAL", slot);
    pg_conn_command(h, pg_conn_cache_walsender(h), sql, ASK_MS, true);
}

void pg_slots_keep(struct hand *h)
{
    char sql[256], witness_slot[PG_APPLICATION_SIZE], slot[PG_APPLICATION_SIZE];
    uint32_t there = 0, holding = 0;
    PGresult *have = pg_conn_repeat(h, pg_conn_cache_control(h),
                                    "SELECT slot_name, active, wal_status = 'lost' OR (pg_is_in_recovery()"
                                    " AND NOT active AND restart_lsn IS NOT NULL) AS stale,"
                                    " NOT active AND restart_lsn IS NOT NULL AS was_used,"
                                    " NOT active AND xmin IS NOT NULL AND NOT pg_is_in_recovery() AS holds"
                                    " FROM pg_replication_slots"
                                    " WHERE slot_name ~ '^pgmesh_[1-9][0-9]*$' AND slot_type = 'physical'",
                                    ASK_MS, true);
    if (PQresultStatus(have) != PGRES_TUPLES_OK) {
        PQclear(have);
        return;
    }

    name_witness_slot(h, witness_slot);
    if (witness_slot[0] != '\0')
        keep_witness_slot(h, witness_slot, have);

    /* Drop the slots of former members.  A stale slot is dropped too, and is created again below. */
    for (int row = 0; row < PQntuples(have); row++) {
        const char *name = pg_conn_text(have, row, "slot_name");
        if (strcmp(name, witness_slot) == 0)
            continue;
        int reader = find_reader(h, name);
        snprintf(sql, sizeof sql, "DROP_REPLICATION_SLOT %s", name);
        if (reader < 0) {
            if ((!pg_conn_bool(have, row, "active") || release_slot(h, name)) &&
                pg_conn_command(h, pg_conn_cache_walsender(h), sql, ASK_MS, true))
                log_event(LOG_LEVEL_INFO, "slot_removed",
                          "dropping replication slot \"%s\": its standby is no longer a member", name);
        } else if (pg_conn_bool(have, row, "stale")) {
            pg_conn_command(h, pg_conn_cache_walsender(h), sql, ASK_MS, true);
        } else {
            there |= 1u << reader;
            holding |= pg_conn_bool(have, row, "holds") ? 1u << reader : 0;
        }
    }
    PQclear(have);

    for (unsigned i = 0; i < h->setup.n_members; i++) {
        pg_config_slot(slot, h->setup.members[i].id);
        snprintf(sql, sizeof sql, "CREATE_REPLICATION_SLOT %s PHYSICAL", slot);
        if (!(there >> i & 1) && find_reader(h, slot) >= 0)
            pg_conn_command(h, pg_conn_cache_walsender(h), sql, ASK_MS, true);
    }

    watch_vacuum(h, holding);
}

/* ---- our slot on the primary ---- */

enum { REPLY_BYTES = 34, FEEDBACK_BYTES = 25 };

/* Sends a standby status update, which moves the slot to `at`. The empty hot standby feedback message clears
 * the slot's xmin, which would hold VACUUM back while we do not stream through it. */
static bool send_position(PGconn *c, lsn_t at)
{
    char reply[REPLY_BYTES] = {'r'}, feedback[FEEDBACK_BYTES] = {'h'};
    for (int i = 0; i < 8; i++)
        reply[1 + i] = reply[9 + i] = (char)(at >> (56 - 8 * i));
    return PQputCopyData(c, reply, sizeof reply) == 1 && PQputCopyData(c, feedback, sizeof feedback) == 1 &&
           PQputCopyEnd(c, NULL) == 1 && PQflush(c) >= 0;
}

/* Waits until the server ends the stream.  It reads messages in order, so it has then applied our
 * position. */
static bool end_stream(PGconn *c, struct pg_link_wait wait)
{
    char *row;
    int n;

    while ((n = pg_link_read_copy(c, &row, wait)) > 0)
        PQfreemem(row);
    return n == -1;
}

/* Streams through the slot just long enough to move it to `from`. The stream begins at the primary's current
 * position, so that no WAL is sent. */
static bool stream_once(struct hand *h, PGconn *c, const char *slot, lsn_t from)
{
    char sql[160];
    const struct pg_link_wait wait = pg_conn_within(h, ASK_MS, true);
    PGresult *id = pg_conn_query(h, c, "IDENTIFY_SYSTEM", ASK_MS, true);
    snprintf(sql, sizeof sql, "START_REPLICATION SLOT %s PHYSICAL %s TIMELINE %s", slot,
             pg_conn_text(id, 0, "xlogpos"), pg_conn_text(id, 0, "timeline"));
    bool asked = PQresultStatus(id) == PGRES_TUPLES_OK && PQsendQuery(c, sql);
    PQclear(id);
    PGresult *r = asked ? pg_link_next_result(c, wait) : NULL;
    bool begun = PQresultStatus(r) == PGRES_COPY_BOTH;
    PQclear(r);
    return begun && send_position(c, from) && end_stream(c, wait);
}

bool pg_slots_retain_wal(struct hand *h, lsn_t from, bool again)
{
    char slot[PG_APPLICATION_SIZE], sql[PG_APPLICATION_SIZE + 32];
    const struct hand_member *up = hand_member(h, h->goal.upstream);
    PGconn *c =
        up && up->pg.host[0] ? pg_conn_open(h, PG_CONN_UPSTREAM, up, ASK_MS, true, NULL, NULL, 0) : NULL;
    if (!c)
        return false;
    pg_config_slot(slot, h->setup.self);
    snprintf(sql, sizeof sql, "READ_REPLICATION_SLOT %s", slot);
    PGresult *r = pg_conn_query(h, c, sql, ASK_MS, true);
    bool there = PQresultStatus(r) == PGRES_TUPLES_OK && pg_conn_text(r, 0, "slot_type")[0];
    bool keeps = there && !again && pg_conn_text(r, 0, "restart_lsn")[0];
    PQclear(r);
    bool held = keeps || (there && stream_once(h, c, slot, from));
    PQfinish(c);
    return held;
}

void pg_slots_retain_wal_of_leaf(struct hand *h)
{
    const struct pg_sample s = hand_sample(h);
    bool cascades = h->goal.feeder != MEMBER_NONE && s.upstream == h->goal.feeder;
    if (cascades)
        pg_slots_retain_wal(h, s.lsn, true);
}
