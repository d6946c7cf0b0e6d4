/* rig_log.h: a primary whose witness keeps WAL, and what can upset it. */
#ifndef PGMESH_TESTS_UNIT_SUPPORT_RIG_LOG_H
#define PGMESH_TESTS_UNIT_SUPPORT_RIG_LOG_H

#include "tests/unit/support/rig_rows.h"
#include "tests/unit/support/suite.h"

enum { LOG_ID = 7, ARCHIVED_LSN = 0x480 };

static inline struct log_news *get_log(struct rig *r)
{
    return &r->beat[W1].log.of[0];
}

/* PostgreSQL and the sender do at once what they are told. */
static inline void run_obeying(struct rig *r, int ms)
{
    for (int t = 0; t < ms; t += 50) {
        const struct sender_order *order = &r->core->standing_in.order;
        r->pg.standbys[1] = (struct pg_standby){order->witness, order->dir, order->run != 0, RIG_LSN, 0};
        rig_run(r, 50);
        if (r->core->upkeep.running)
            rig_obey(r);
        rig_sample(r);
    }
}

static inline void offer_log(struct rig *r)
{
    r->beat[W1].log.n = 1;
    *get_log(r) =
        (struct log_news){.witness = W1, .dir = witness_log_derive_dir(LOG_ID, 0), .report.state.id = LOG_ID};
}

/* Only db2 streams, and w1 offers a log. */
static inline struct rig *start_whole(enum durability durability, void (*edit)(struct durable *))
{
    struct rig *r = rig_new(DB1);
    only_db2(&r->disk);
    r->disk.decided.proposal.record.durability = durability;
    if (edit != NULL)
        edit(&r->disk);
    r->accepted = r->disk.decided.proposal;

    r->beat[DB2].log.n = r->beat[DB3].log.n = 1;
    offer_log(r);
    rig_start(r);
    run_obeying(r, 5000);

    ck_assert_int_eq(record_find_witness(decided(r->core)), W1);
    ck_assert_int_eq(r->core->standing_in.runs, 0);
    return r;
}

enum upset {
    STANDBY_AWAY = 1 << 0,
    STANDBY_CLONED = 1 << 1,
    STANDBY_OLD = 1 << 2,
    FLUSH_WAITS = 1 << 3,
    APPLY_WAITS = 1 << 4,
    FROZEN = 1 << 5,
    RESTARTED = 1 << 6,
    BACKUP = 1 << 7,
    FULL = 1 << 8,
    HUNG = 1 << 9,
    TURNED_OFF = 1 << 10,
    GIVEN_UP = 1 << 11,
};

static inline void upset(struct rig *r, unsigned what)
{
    struct log_report *log = &get_log(r)->report;

    r->pg.standbys[0].streaming = !(what & (STANDBY_AWAY | STANDBY_CLONED));
    r->pg.flush_wait_ms = what & FLUSH_WAITS ? 200 : 0;
    r->pg.commit_wait_ms = what & APPLY_WAITS ? 5000 : 0;
    r->pg.frozen = what & FROZEN;
    r->pg.closed = what & RESTARTED;
    r->pg.backup_reach = what & BACKUP ? ARCHIVED_LSN : 0;
    r->beat[DB2].log.n = !(what & STANDBY_OLD);
    r->beat[DB2].pg.dir = what & STANDBY_CLONED ? 0 : 102;
    r->beat[W1].log.n = !(what & TURNED_OFF);
    log->is_full = what & FULL;
    log->disk_ms = what & HUNG ? 5000 : 0;
    if (what & GIVEN_UP)
        log->state.end = log->state.complete = (struct wal_position){RIG_TERM - 1, RIG_TIMELINE - 1, 0x450};
}

#endif
