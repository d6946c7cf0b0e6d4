/* cutover.c: see cutover.h. */
#include "mesh/core/commands/cutover.h"

#include "mesh/core/state/members.h"
#include "mesh/core/state/operation.h"

#include <stdio.h>
#include <string.h>

/* ANSWER_MS is shorter than the minute for which a client waits, so that it learns that the promotion goes
 * on. */
enum { ANSWER_MS = 50000, LSN_SIZE = sizeof "FFFFFFFF/FFFFFFFF" };

static const char STATUS_HINT[] = "Check \"pgmesh status\" and the log of the server that is to become the "
                                  "primary, then run the command again.";

/* Looks for another server that still replicates from the source, or has received more of its WAL, and describes
 * that problem in `out`.  Our own server may merely be cut off from the source, and promoting it would then lose
 * WAL or leave two primaries. */
static bool find_problem(const struct core *c, const struct command *m, char *out, size_t size)
{
    for (int i = 0; i < c->n_members && !MUTANT(CUTOVER_UNSEEN); i++) {
        const struct heartbeat *h = &c->peers[i].beat;
        if (i == c->self_index || !peer_fresh(c, i, span_ms(c->set.lease_ms)))
            continue;
        bool has_ended = h->follow_state == FOLLOW_UNPROVEN || h->follow_state == FOLLOW_COMPLETE;
        bool is_ahead = has_ended && h->pg.timeline >= c->sample.timeline && h->pg.lsn > c->sample.lsn;
        if (h->follow_state == FOLLOW_STREAMING)
            snprintf(out, size, "%s is still replicating from the source server.", c->members[i].name);
        else if (is_ahead && !m->allow_data_loss)
            snprintf(out, size, "%s has received more of the source server's WAL.", c->members[i].name);
        else
            continue;
        return true;
    }
    return false;
}

void cutover_begin(struct core *c, const struct command *m, member_id from)
{
    char lsn[TEXT_SIZE], problem[TEXT_SIZE];
    const struct pg_sample *s = &c->sample;

    /* The command names the WAL position that its client saw, and is valid only at that position. */
    snprintf(lsn, sizeof lsn, "%016llx", (unsigned long long)s->lsn);
    if (decided(c)->system_id != 0 || s->following.state == FOLLOW_NONE) {
        operation_refuse(c, from, m, ANSWER_NOT_FOLLOWING, "", "");
    } else if (c->cutover.pending) {
        operation_refuse(c, from, m, ANSWER_OTHER_OPERATION, "",
                         "Wait for that operation to finish, and try again.");
    } else if (s->following.state == FOLLOW_COPYING) {
        operation_refuse(c, from, m, ANSWER_CUTOVER_REFUSED,
                         "The initial copy of the source server has not finished.", STATUS_HINT);
    } else if (strcmp(m->why, lsn) != 0) {
        operation_refuse(c, from, m, ANSWER_CUTOVER_REFUSED,
                         "The source server sent more WAL after this command was issued.",
                         "Make sure that the source is stopped, and repeat the command.");
    } else if (find_problem(c, m, problem, sizeof problem)) {
        operation_refuse(c, from, m, ANSWER_CUTOVER_REFUSED, problem, STATUS_HINT);
    } else {
        c->cutover.pending = true;
        c->cutover.orders++;
        c->cutover.command = *m;
        c->cutover.reply_to = from;
        c->cutover.began = c->now;
    }
}

static void answer_order(struct core *c, bool done, enum answer_code code, const char *detail,
                         const char *hint)
{
    c->cutover.pending = false;
    operation_answer(c, c->cutover.reply_to, &c->cutover.command, done, code, detail, hint);
}

void cutover_drive(struct core *c)
{
    const struct pg_following *f = &c->sample.following;
    char detail[TEXT_SIZE * 2], lsn[LSN_SIZE];

    if (f->cut_over && !c->cutover.told) {
        c->cutover.told = true;
        snprintf(lsn, sizeof lsn, "%X/%X", (unsigned)(c->sample.lsn >> 32), (unsigned)c->sample.lsn);
        event_emit(c, f->proven ? EV_CUTOVER : EV_CUTOVER_UNPROVEN, .lsn = lsn);
    }

    if (!c->cutover.pending)
        return;

    if (c->hold.ready) {
        answer_order(c, true, f->proven ? ANSWER_CUT_OVER : ANSWER_CUT_OVER_UNPROVEN,
                     "Make sure that the source is never started again: pgmesh cannot fence it.", "");
    } else if (f->refused == c->cutover.orders) {
        snprintf(detail, sizeof detail, "Nothing was promoted: %.160s.", f->refusal);
        answer_order(c, false, ANSWER_CUTOVER_REFUSED, detail, STATUS_HINT);
    } else if (instant_elapsed_most(c->now, c->cutover.began).ns > span_ms(ANSWER_MS).ns) {
        answer_order(c, false, ANSWER_NOT_READY_IN_TIME,
                     "The cutover was not canceled, and the promotion may still complete.",
                     "Keep the source stopped. \"pgmesh status\" shows when the primary is ready.");
    }
}
