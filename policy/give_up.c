/* give_up.c: see give_up.h. */
#include "policy/give_up.h"

#include "policy/mutant.h"

/* A successor's disk must be QUICKER times as quick as the primary, because on shared storage both are about
 * equally slow.  A primary limps once it is late for as much of the time as it is prompt. */
enum { QUICKER = 3, LIMPING_PERCENT = 50 };
/* On a slow disk, a commit can wait for several flushes of others before its own. */
enum { QUEUED_FLUSHES = 5 };

static int64_t longer(int64_t a, int64_t b)
{
    return a > b ? a : b;
}

/* A load follows the primary, so each failover for silence makes it likelier that the next one will not help either. */
static int64_t damp_patience(int64_t patience_ms, unsigned repeats)
{
    int64_t limit_ms = longer(patience_ms, GIVE_UP_SILENT_MS);
    for (; repeats > 0 && patience_ms < limit_ms; repeats--)
        patience_ms *= 2;
    return patience_ms < limit_ms ? patience_ms : limit_ms;
}

/* A restart in place cures only a server that does nothing although its disk works. */
static bool is_stuck(const struct trouble_facts *f, int64_t limit_ms)
{
    return f->lasted_ms > limit_ms && f->idle_ms > limit_ms && f->own_disk_ms > limit_ms;
}

/* WAL that arrives at a standby shows either that open sessions commit, or that a kill would lose more now than later.  But
 * other work writes WAL too, so it does not excuse a test write that never ends. */
static bool may_still_commit(const struct trouble_facts *f)
{
    bool limps = f->limped_ms < GIVE_UP_SILENT_MS;
    int64_t limit_ms = limps ? QUEUED_FLUSHES * f->patience_ms : f->patience_ms;

    /* If only new sessions hang, the test writes alone keep some WAL flowing. */
    if (f->unwritten_ms == 0 && !limps && !f->is_used && f->uncommitted_ms > f->patience_ms)
        return false;

    return f->unsent_ms <= limit_ms && f->unwritten_ms <= longer(f->patience_ms, GIVE_UP_SILENT_MS);
}

/* A backlog of reads can hold up every write for seconds.  The excuse is brief, because a frozen file system reads too. */
static bool seems_to_work(const struct trouble_facts *f, int64_t patience_ms)
{
    int64_t unproven_ms = f->idle_ms < f->lasted_ms ? f->idle_ms : f->lasted_ms;

    return f->idle_ms <= patience_ms || (f->is_loaded && unproven_ms <= QUEUED_FLUSHES * f->patience_ms);
}

static bool silence_is_cured(const struct trouble_facts *f)
{
    if (f->is_async && may_still_commit(f) && !MUTANT(COMMITTING_KILLED))
        return false;

    unsigned repeats = MUTANT(UNDAMPED) ? 0 : f->repeats;
    int64_t patience_ms = damp_patience(f->patience_ms, repeats);
    int64_t limit_ms = longer(patience_ms, GIVE_UP_SILENT_MS);
    bool works =
        seems_to_work(f, patience_ms) && (f->lasted_ms <= limit_ms || repeats > 0) && !MUTANT(WORK_IGNORED);

    /* A slow disk may recover.  That is worth waiting for if commits would need it afterward too, or the successor is unfit. */
    bool is_poor_trade = f->is_needed_as_standby || !f->is_successor_fit;
    bool is_futile = is_poor_trade && f->own_disk_ms <= patience_ms && f->lasted_ms <= limit_ms;
    bool has_successor = (f->has_successor && !is_futile) || MUTANT(ONLY_COPY_KILLED);
    return (has_successor && f->lasted_ms > patience_ms && !works) || is_stuck(f, limit_ms);
}

static enum remedy kill_if(const struct trouble_facts *f, bool helps)
{
    return helps && !f->needs_order ? REMEDY_KILL : REMEDY_WAIT;
}

/* Chooses the remedy for a primary that should go, but whose commits a kill would interrupt or lose. */
static enum remedy choose_gentle_remedy(const struct trouble_facts *f)
{
    if (MUTANT(COMMITTING_KILLED))
        return kill_if(f, true);
    return f->can_switch_over && !f->has_switched_over && !f->needs_order ? REMEDY_SWITCH_OVER : REMEDY_WAIT;
}

static enum remedy choose_for_limp(const struct trouble_facts *f)
{
    /* If the last primary was given up too, the cause has probably followed it here. */
    if (f->late_percent < LIMPING_PERCENT || f->repeats > 0 || MUTANT(LIMPING_KEPT))
        return REMEDY_WAIT;
    if (!f->has_sound_successor || !f->is_successor_fit)
        return REMEDY_WAIT;

    return f->is_async ? choose_gentle_remedy(f) : kill_if(f, true);
}

static enum remedy choose_for_stall(const struct trouble_facts *f)
{
    if (!f->has_sound_successor || seems_to_work(f, f->patience_ms))
        return REMEDY_WAIT;

    int64_t limit_ms = longer(f->patience_ms, GIVE_UP_SILENT_MS);
    int64_t patience_ms = f->is_successor_fit ? damp_patience(f->patience_ms, f->repeats) : limit_ms;
    if (!f->is_async && f->blocked_ms > patience_ms && !MUTANT(STALLED_KEPT))
        return kill_if(f, true);

    if (f->lasted_ms <= limit_ms)
        return REMEDY_WAIT;

    /* The test write touches no table, so it goes on while every application waits for the data disk. */
    if (f->data_disk_hangs && !f->is_used && f->uncommitted_ms > QUEUED_FLUSHES * f->patience_ms)
        return kill_if(f, true);

    /* The stall harms nobody yet, but sooner or later a process will wait for that disk. */
    return choose_gentle_remedy(f);
}

/* A server that starts has no sessions to lose, so its progress counts only if no other could properly take its place. */
static bool start_is_cured(const struct trouble_facts *f)
{
    bool is_worth_awaiting = f->prefers_restart && !f->is_successor_fit && f->idle_ms <= f->patience_ms;

    return (f->has_successor && f->lasted_ms > f->patience_ms && !is_worth_awaiting) ||
           is_stuck(f, f->patience_ms);
}

enum remedy give_up_choose_remedy(const struct trouble_facts *f)
{
    bool is_ordered = f->is_forced && f->lasted_ms > f->patience_ms;

    switch (f->trouble) {
    case TROUBLE_UNFIT: return REMEDY_KILL;
    case TROUBLE_HALTED: return kill_if(f, f->has_successor);
    case TROUBLE_LIMPING: return choose_for_limp(f);
    case TROUBLE_SILENT: return is_ordered ? REMEDY_KILL : kill_if(f, silence_is_cured(f));
    case TROUBLE_STALLED: return is_ordered ? REMEDY_KILL : choose_for_stall(f);
    case TROUBLE_STARTING: return kill_if(f, start_is_cured(f));
    case TROUBLE_NO_LEASE: break;
    }

    if (f->lasted_ms < GIVE_UP_FROZEN_MS && !MUTANT(FROZEN_KILLED))
        return REMEDY_WAIT;
    return f->voters_left ? REMEDY_SHUT_DOWN : REMEDY_KILL;
}

bool give_up_disk_is_quick(int64_t write_ms, int64_t silent_ms, int64_t patience_ms)
{
    return write_ms * QUICKER <= longer(silent_ms, patience_ms);
}
