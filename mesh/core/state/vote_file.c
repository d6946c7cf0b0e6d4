/* vote_file.c: see vote_file.h. */
#include "mesh/core/state/vote_file.h"

/* Tests delay votes on a slow disk, so the pause between two is a share of the time that the trouble has
 * lasted, from TEST_EVERY_MS to PAUSE_MAX_MS.  A result is remembered for two of the shortest pauses, so that
 * it lasts until the next. */
enum { TEST_EVERY_MS = 400, REMEMBER_MS = 2 * TEST_EVERY_MS, PAUSE_SHARE = 10, PAUSE_MAX_MS = 60000 };

/* Copies the newest counter that we have heard from each member into our vote file, so that we can later tell a member
 * whose counter has decreased that its own vote file was rolled back. */
static void keep_generations(struct core *c)
{
    c->disk.n_known = 0;
    for (int i = 0; i < c->n_members; i++)
        if (c->peers[i].counter)
            c->disk.known[c->disk.n_known++] = (struct generation){
                .who = c->members[i].id, .counter = c->peers[i].counter, .nonce = c->peers[i].nonce};
}

static struct vote_summary summarize_vote(const struct durable *d, uint64_t number)
{
    return (struct vote_summary){.number = number,
                                 .counter = d->counter,
                                 .decided = d->decided.proposal.ballot,
                                 .accepted = d->accepted.ballot,
                                 .promised_takeover = d->promised_takeover,
                                 .sealed_for = d->sealed_for,
                                 .decided_term = d->decided.proposal.record.term,
                                 .accepted_term = d->accepted.record.term,
                                 .accepted_primary = d->accepted.record.primary,
                                 .epoch = d->epoch,
                                 .lease_ms_max = d->lease_ms_max,
                                 .lost = d->lost,
                                 .dir = d->dir};
}

static bool is_below_promise(const struct vote_summary *v)
{
    return ballot_cmp(v->accepted, v->promised_takeover) < 0;
}

static bool is_below_seal(const struct vote_summary *v)
{
    return ballot_cmp(v->decided, v->sealed_for) < 0;
}

static bool allow_same_grants(const struct vote_summary *a, const struct vote_summary *b)
{
    bool same_primary = a->decided_term == b->decided_term && a->accepted_term == b->accepted_term &&
                        a->accepted_primary == b->accepted_primary &&
                        ballot_epoch(a->decided) == ballot_epoch(b->decided);
    bool same_election = ballot_cmp(a->promised_takeover, b->promised_takeover) == 0 &&
                         ballot_cmp(a->sealed_for, b->sealed_for) == 0 &&
                         is_below_promise(a) == is_below_promise(b) && is_below_seal(a) == is_below_seal(b);
    bool same_member =
        a->lost == b->lost && a->epoch == b->epoch && a->dir == b->dir && a->lease_ms_max == b->lease_ms_max;
    return same_primary && same_election && same_member;
}

bool generation_has_voted(uint64_t generation)
{
    return generation >= GENERATION_STEP;
}

void state_store(struct core *c)
{
    uint64_t next_step = (c->disk.counter / GENERATION_STEP + 1) * GENERATION_STEP;

    /* Where the small steps run out, two starts share a generation.  A member that heard both then reports this file
     * as rolled back, which is the safe side. */
    if ((c->vouching.done && !c->disk.lost) || MUTANT(RESTARTS_CATCH_UP))
        c->disk.counter = next_step;
    else if (c->disk.counter + 1 < next_step)
        c->disk.counter++;

    vote_file_rewrite(c);
}

void vote_file_rewrite(struct core *c)
{
    struct vote_file *f = &c->vote_file;
    keep_generations(c);
    uint8_t *bytes = arena_find_room(c, DURABLE_MAX);
    size_t n = wire_put_durable(bytes, &c->disk);
    c->out->used += n;
    struct effect *e = effect_add(c, EFFECT_STORE);
    e->bytes = bytes;
    e->len = n;
    e->vote = summarize_vote(&c->disk, f->newest.number + 1);

    if (!vote_file_is_pending(c)) {
        f->took_ms = vote_file_measure_write(c); /* A stall that is long over must not count again. */
        f->since = c->now;
    }
    /* A crash can leave any of the pending states on disk, so it is not enough that the last one agrees with the first. */
    if (!allow_same_grants(&f->newest, &e->vote))
        f->settles_at = e->vote.number;
    f->newest = e->vote;
    if (!f->stores_later)
        f->stored = f->newest;
}

void vote_file_note_stored(struct core *c, const struct vote_summary *stored)
{
    struct vote_file *f = &c->vote_file;
    if (f->heartbeat_owed || ballot_cmp(stored->decided, f->stored.decided) != 0)
        c->speech.beat_now = true;
    f->heartbeat_owed = false;
    f->stored = *stored;
    f->took_ms = count_ms_since(c, f->since);
    f->since = c->now;
}

bool vote_file_is_pending(const struct core *c)
{
    return c->vote_file.stored.number != c->vote_file.newest.number;
}

bool vote_file_is_settled(const struct core *c)
{
    if (MUTANT(LEASE_WAITS_FOR_DISK))
        return !vote_file_is_pending(c);
    return c->vote_file.stored.number >= c->vote_file.settles_at || MUTANT(GRANT_UNSETTLED);
}

void vote_file_test(struct core *c, int64_t lasted_ms)
{
    int64_t paused_ms = count_ms_since(c, c->vote_file.since);
    bool is_due =
        paused_ms >= TEST_EVERY_MS && (paused_ms >= lasted_ms / PAUSE_SHARE || paused_ms >= PAUSE_MAX_MS);
    if (!c->vote_file.stores_later || vote_file_is_pending(c) || !is_due)
        return;

    vote_file_rewrite(c);
}

uint32_t vote_file_measure_wait(const struct core *c)
{
    uint32_t ms = vote_file_is_pending(c) ? count_ms_since(c, c->vote_file.since) : 0;
    return c->disks.state_ms > ms ? c->disks.state_ms : ms;
}

uint32_t vote_file_measure_write(const struct core *c)
{
    uint32_t ms = count_ms_since(c, c->vote_file.since) < REMEMBER_MS ? c->vote_file.took_ms : 0;
    uint32_t waited_ms = vote_file_measure_wait(c);
    return waited_ms > ms ? waited_ms : ms;
}

uint32_t vote_file_measure_disks(const struct core *c)
{
    uint32_t ms = vote_file_measure_write(c);
    return c->sample.disk_test_ms > ms ? c->sample.disk_test_ms : ms;
}
