/* reinit.c: see reinit.h. */
#include "mesh/core/commands/reinit.h"

#include "mesh/core/commands/stop_check.h"
#include "mesh/core/state/log_view.h"
#include "mesh/core/state/members.h"
#include "mesh/core/state/operation.h"

/* This is half of the time for which a client waits for the answer. */
enum { FILL_MS = 30000 };

/* Tells whether the witness is going to stand in for us, but could not yet. */
static bool awaits_log(const struct core *c)
{
    const struct record *r = decided(c);
    const struct log_news *primary = log_view_find_news(c, r->primary);
    const struct log_news *log = log_view_find_news(c, record_find_witness(r));
    if (primary == NULL || log == NULL || primary->obstacle != LOG_USABLE || primary->backup_reach.lsn == 0)
        return false;
    if (!directory_is_listed(c, r) || !member_report(c, c->self_index).streaming)
        return false;

    const struct log_base *base = &primary->report.base;
    return !primary->stands_in || base->member == c->self || log->report.state.begin.lsn > base->at.lsn;
}

static void order_clone(struct core *c, const struct command *m, member_id from)
{
    /* A clone that is being made is not begun again. */
    c->directory.reclone = true;
    if (c->goal.kind != GOAL_CLONE || c->sample.phase != PG_BUSY)
        c->directory.orders++;

    event_emit(c, EV_REINIT);
    operation_answer(c, from, m, true, ANSWER_COPYING, "", "\"pgmesh status\" shows the progress.");
}

void reinit_begin(struct core *c, const struct command *m, member_id from)
{
    if (c->role != ROLE_DATABASE || is_primary(c)) {
        operation_refuse(c, from, m, ANSWER_NOT_STANDBY, "", "");
        return;
    }

    /* A clone keeps the standby's configuration and certificate. */
    if (stop_check_refuse(c, m, from))
        return;

    if (awaits_log(c)) {
        operation_begin(c, OPERATION_REINIT, m, from);
        c->speech.beat_now = true;
    } else {
        order_clone(c, m, from);
    }
}

void reinit_drive(struct core *c)
{
    const struct operation o = c->operation;
    int primary = member_index(c, decided(c)->primary);

    /* A failover may need these data. */
    if (decided(c)->term != o.command.term || primary < 0 ||
        !peer_fresh(c, primary, span_ms(c->set.lease_ms))) {
        operation_finish(
            c, false, ANSWER_RECORD_CHANGED,
            "The primary was lost or replaced before the clone began. The data were not touched.",
            "Check \"pgmesh status\" and try again.");
        return;
    }
    if (awaits_log(c) && count_ms_since(c, o.started) < FILL_MS)
        return;

    c->operation = (struct operation){0};
    order_clone(c, &o.command, o.reply_to);
}
