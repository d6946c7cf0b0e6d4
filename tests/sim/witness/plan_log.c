/* plan_log.c: histories in which a witness stands in for a standby. */
#include "tests/sim/sim.h"

enum { DB1, DB2, WITNESS };
enum { BEGIN_MS = 2000, FOR_EVER_S = 3600 };

static void add_fault(struct world *w, enum fault_kind kind, int who, ns_t at, ns_t lasts)
{
    plan_add(w, &(struct fault){.kind = kind, .who = who, .other = -1, .at = at, .lasts = lasts});
}

static ns_t draw_ms(struct world *w, int least, int most)
{
    return MS(rng_range(&w->rng, least, most));
}

static void expect_commits(struct world *w, ns_t at)
{
    w->serves_from = at;
    w->healed_at = at - SECONDS(2);
}

/* Adds a standby's absence and troubles of the log to a drawn plan, which ends at *end. */
void plan_log_add_faults(struct world *w, ns_t from, ns_t *end)
{
    ns_t lasts = draw_ms(w, 300, 4000);
    if (from + lasts > *end)
        *end = from + lasts;
    if (rng_chance(&w->rng, 800))
        add_fault(w, rng_chance(&w->rng, 500) ? FAULT_HOST_CRASH : FAULT_CUT_REPLICATION, DB2, from, lasts);

    for (enum fault_kind kind = FAULT_LOG_LOST; kind <= FAULT_LOG_OFF; kind++) {
        ns_t at = rng_range(&w->rng, from, *end - 1);
        int host = log_draw_host(w);
        if (rng_chance(&w->rng, 120))
            add_fault(w, kind, host, at, rng_range(&w->rng, 1, *end - at));
    }
}

/* The standby is away while the primary goes on and is destroyed.  It must take over when it returns. */
void plan_log_takes_over(struct world *w)
{
    static const enum fault_kind upsets[] = {FAULT_PG_CRASH, FAULT_AGENT_CRASH, FAULT_CUT_REPLICATION,
                                             FAULT_HOST_CRASH};
    ns_t lost = MS(BEGIN_MS) + draw_ms(w, 100, 2000);

    /* With this setting, a crash makes the primary win a new term, so the log spans two timelines. */
    w->m[DB1].setup.settings.on_crash = ON_CRASH_FAILOVER;
    if (rng_chance(&w->rng, 700)) {
        add_fault(w, upsets[rng_below(&w->rng, 4)], DB1, MS(BEGIN_MS + 2000), draw_ms(w, 20, 200));
        lost += SECONDS(4);
    }
    add_fault(w, FAULT_HOST_CRASH, DB2, MS(BEGIN_MS), lost - MS(BEGIN_MS) + draw_ms(w, 1, 500));
    add_fault(w, FAULT_HOST_CRASH, DB1, lost, SECONDS(FOR_EVER_S));
    expect_commits(w, lost + SECONDS(8));
}

/* The log loses the last commits just as the primary fails, so the standby must wait for the primary. */
void plan_log_is_harmed(struct world *w)
{
    ns_t lost = MS(BEGIN_MS) + draw_ms(w, 500, 2500);

    add_fault(w, FAULT_CUT_REPLICATION, DB2, MS(BEGIN_MS), lost - MS(BEGIN_MS - 10));
    add_fault(w, FAULT_HOST_CRASH, DB1, lost, SECONDS(5));
    add_fault(w, rng_chance(&w->rng, 500) ? FAULT_LOG_LOST : FAULT_LOG_DAMAGED, WITNESS, lost + MS(5), 0);
    w->healed_at = lost + SECONDS(6);
}

/* The primary's clocks stand still during an election, and it goes on sending with a lease that it believes in. */
void plan_log_outlasts_pause(struct world *w)
{
    add_fault(w, FAULT_CUT_REPLICATION, DB2, MS(BEGIN_MS), SECONDS(4));
    add_fault(w, FAULT_PAUSE_VM, DB1, MS(BEGIN_MS + 2000), draw_ms(w, 600, 1500));
    w->healed_at = MS(BEGIN_MS) + SECONDS(5);
}

/* The primary fails with WAL that it has not sent, so its directory is no base for its successor. */
void plan_log_after_failover(struct world *w)
{
    add_fault(w, FAULT_CUT_REPLICATION, DB1, MS(BEGIN_MS), MS(200));
    add_fault(w, FAULT_HOST_CRASH, DB1, MS(BEGIN_MS) + draw_ms(w, 50, 150), SECONDS(4));
    w->healed_at = MS(BEGIN_MS) + SECONDS(5);
}

/* The two agents are a quorum, so the loss of the primary's data must not need the witness. */
void plan_witness_is_lost(struct world *w)
{
    static const enum fault_kind losses[] = {FAULT_HOST_CRASH, FAULT_LOG_STALL, FAULT_LOG_OFF,
                                             FAULT_STATE_STALL};

    /* A stall counts after one standby_timeout, the witness stays for another, and a joint can take a third. */
    ns_t lost = MS(BEGIN_MS) + draw_ms(w, 3000, 3500);
    enum fault_kind loss = losses[rng_below(&w->rng, 4)];

    add_fault(w, loss, WITNESS, MS(BEGIN_MS), SECONDS(FOR_EVER_S));
    if (loss == FAULT_STATE_STALL) /* Here the witness tests that disk only by voting. */
        add_fault(w, FAULT_CMD_STRICT, DB1, MS(BEGIN_MS + 10), 0);
    add_fault(w, FAULT_DATA_LOST, DB1, lost, 0);
    expect_commits(w, lost + SECONDS(10));
}
