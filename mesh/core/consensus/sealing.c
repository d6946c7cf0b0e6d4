/* sealing.c: a database swears that it receives nothing any more, and where its WAL ends (docs/protocol.md,
 * "Takeover and seals", step 3).
 *
 * The order is the rule: the receiver is cut and all local WAL replayed (GOAL_SEAL reached), only then is the LSN read,
 * then the ballot is stored, then the statement is signed and sent.  From then on this database replicates from a
 * primary, and grants it, only under a decided record at or above that ballot; there is no flag to clear.
 *
 * The first primary of a cluster whose start failed has no WAL of this cluster to show.  To itself alone it seals at 0 without
 * PostgreSQL, so an adopted server that still runs is left alone.  Such a seal counts only where no primary was ever ready. */
#include "mesh/core/consensus/sealing.h"

#include "mesh/core/consensus/acceptor.h"
#include "mesh/core/state/send.h"

#include <string.h>

bool start_repeatable(const struct core *c)
{
    const struct record *r = decided(c);
    bool stopped = c->sample.phase == PG_DOWN || c->sample.phase == PG_ABSENT;
    return record_unserved(r) && is_primary(c) && c->disk.dir == r->primary_dir &&
           c->disk.released_term >= r->term && stopped;
}

static enum nack_reason seal_barred(struct core *c, const struct seal *s, member_id origin)
{
    if (ballot_cmp(s->ballot, c->disk.sealed_for) < 0)
        return NACK_BALLOT;
    if (ballot_cmp(s->ballot, decided_ballot(c)) <= 0 || s->term != decided(c)->term)
        return NACK_NO_RECORD;
    if (in_quarantine(c))
        return NACK_QUARANTINE;
    verdict_update(c);
    if (!verdict_promises(c->judged.verdict, decided(c)->durability))
        return NACK_VERDICT;
    bool sealable =
        c->sample.phase != PG_ABSENT && c->sample.phase != PG_BUSY && c->sample.phase != PG_BROKEN;
    if (c->disk.dir == 0 || (!sealable && !(origin == c->self && start_repeatable(c))))
        return NACK_CANNOT_SEAL;
    return 0;
}

enum reject sealing_begin(struct core *c, const struct seal *s, member_id origin, enum nack_reason *refused)
{
    *refused = 0;
    if (c->role != ROLE_DATABASE || s->ballot.member != origin)
        return REJECT_ROLE;
    round_see(c, s->ballot);
    *refused = seal_barred(c, s, origin);
    if (*refused)
        return REJECT_NONE;
    if (c->sealing.active && ballot_cmp(s->ballot, c->sealing.ballot) < 0)
        return REJECT_STALE;
    c->sealing.active = true;
    c->sealing.ballot = s->ballot;
    c->sealing.asked_by = origin;
    return REJECT_NONE;
}

enum reject on_seal(struct core *c, const struct seal *s, member_id origin)
{
    enum nack_reason refused;
    enum reject r = sealing_begin(c, s, origin, &refused);
    if (refused)
        nack_send(c, origin, s->ballot, refused);
    return r;
}

/* Nobody else's proposal takes that for a seal: who asks may know that a primary was ready after all. */
static bool sealed_at_zero(const struct core *c)
{
    return c->sealing.asked_by == c->self && start_repeatable(c);
}

static struct sealed_statement seal_sign(const struct core *c)
{
    struct sealed_statement s = {.ballot = c->sealing.ballot};
    s.sealed = (struct sealed){.id = c->self, .dir = c->disk.dir};
    if (!sealed_at_zero(c)) {
        s.timeline_max = c->sample.timeline_max;
        s.sealed.timeline = c->sample.timeline;
        s.sealed.lsn = c->sample.lsn;
        s.sealed.wal_term = record_term_of_timeline(decided(c), c->sample.timeline);
        s.backlog_bytes = c->sample.lsn > c->sample.replay_lsn ? c->sample.lsn - c->sample.replay_lsn : 0;
    }
    uint8_t bytes[STATEMENT_MAX];
    sign_make(s.signature, &c->secret, bytes, sealed_bytes(bytes, &c->cluster, &s));
    return s;
}

/* The hand has reached GOAL_SEAL, by the goal that is still in force. */
static bool cut(const struct core *c)
{
    if (MUTANT(LSN_BEFORE_CUT))
        return c->sample.phase == PG_RECOVERY;
    return c->goal.kind == GOAL_SEAL && c->sample.goal_seq == c->goal.seq && c->sample.sealed;
}

bool sealing_drive(struct core *c, struct sealed_statement *own)
{
    struct sealing *s = &c->sealing;
    if (!s->active)
        return false;
    if (ballot_cmp(s->ballot, decided_ballot(c)) <= 0) { /* overtaken by a decision */
        s->active = false;
        return false;
    }
    /* The primary came back before we had sealed anything: nothing was promised, so nothing need be kept. */
    if (ballot_cmp(c->disk.sealed_for, s->ballot) < 0 &&
        !verdict_promises(c->judged.verdict, decided(c)->durability)) {
        s->active = false;
        return false;
    }
    if (!cut(c) && !sealed_at_zero(c))
        return false;
    if (ballot_cmp(c->disk.sealed_for, s->ballot) < 0) {
        c->disk.sealed_for = s->ballot;
        if (!MUTANT(SEAL_NOT_DURABLE))
            state_store(c);
        if (!sealed_at_zero(c))
            event_say(c, "+sealed", "sealed at %X/%X on timeline %u for %s", (unsigned)(c->sample.lsn >> 32),
                      (unsigned)c->sample.lsn, c->sample.timeline, member_name(c, s->ballot.member));
    }
    s->active = false;
    *own = seal_sign(c);
    if (s->asked_by == c->self)
        return true;
    send_to(c, FRAME_SEALED, s->asked_by, wire_put_sealed(body_find_room(c), own));
    return false;
}
