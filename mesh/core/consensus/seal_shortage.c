/* seal_shortage.c: see seal_shortage.h. */
#include "mesh/core/consensus/seal_shortage.h"

#include "mesh/core/consensus/seal_choice.h"
#include "mesh/core/state/members.h"

enum { RESTART_MS = 8000 };

/* The seal that is furthest ahead has not been replayed.  Returns whether that explains the wait. */
static bool tell_replay(struct core *c, member_id ahead)
{
    struct proposer *p = &c->proposer;
    const struct sealed_statement *s = p->seals;
    while (s < p->seals + p->n_seals && s->sealed.id != ahead)
        s++;
    if (s == p->seals + p->n_seals || !seal_is_unfinished(c, s))
        return false;
    if (seal_is_stuck(c, ahead)) {
        p->told_short = true;
        event_emit(c, EV_WAL_UNREADABLE, .member = member_name(c, ahead), .backlog_bytes = s->backlog_bytes,
                   .primary = member_name(c, decided(c)->primary));
    } else if (!p->told_replay) {
        p->told_replay = true;
        event_emit(c, EV_REPLAY_AWAITED, .member = member_name(c, ahead), .backlog_bytes = s->backlog_bytes);
    }
    return true;
}

/* Returns whether it is too early to ask for an operator, because the missing seals are of reachable servers.  One may
 * have to be restarted first, and one of an older version seals only after its replay. */
static bool await_seals(struct core *c, const struct record *base)
{
    struct proposer *p = &c->proposer;
    member_id slow = MEMBER_NONE;
    uint64_t backlog = 0;
    if (!seals_are_expected(c, base, &slow, &backlog))
        return false;
    if (slow == MEMBER_NONE)
        return instant_elapsed_most(c->now, p->started).ns < span_ms(RESTART_MS).ns;
    if (!p->told_replay) {
        p->told_replay = true;
        event_emit(c, EV_REPLAY_AWAITED, .member = member_name(c, slow), .backlog_bytes = backlog);
    }
    return true;
}

void seal_shortage_tell(struct core *c, const struct record *base)
{
    struct proposer *p = &c->proposer;
    if (p->told_short ||
        instant_elapsed_most(c->now, p->started).ns < span_ms(2 * (int64_t)c->set.lease_ms).ns)
        return;
    member_id recovering = members_find_recovering(c);
    if (recovering != MEMBER_NONE) {
        if (!p->told_replay)
            event_emit(c, EV_RECOVERY_AWAITED, .member = member_name(c, recovering));
        p->told_replay = true;
        return;
    }
    member_id barred = seals_barred(c, base);
    if (tell_replay(c, barred) || (barred == MEMBER_NONE && await_seals(c, base)))
        return;
    p->told_short = true;
    if (barred != MEMBER_NONE)
        event_emit(c, EV_NEEDS_CANDIDATE, .barred = member_name(c, barred),
                   .primary = member_name(c, decided(c)->primary));
    else
        event_emit(c, EV_NEEDS_SEALS, .sealed = (uint64_t)p->n_seals);
}
