/* give_up.c: see give_up.h. */
#include "policy/give_up.h"

#include "policy/mutant.h"

enum { QUICKER = 3, LIMPING_PERCENT = 50 };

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

static bool silence_is_cured(const struct trouble_facts *f)
{
    unsigned repeats = MUTANT(UNDAMPED) ? 0 : f->repeats;
    int64_t patience_ms = damp_patience(f->patience_ms, repeats);
    int64_t limit_ms = longer(patience_ms, GIVE_UP_SILENT_MS);
    bool works =
        f->idle_ms <= patience_ms && (f->lasted_ms <= limit_ms || repeats > 0) && !MUTANT(WORK_IGNORED);

    /* Commits would wait for the same slow disk afterward, and for a rewind on it too. */
    bool is_futile = f->is_needed_as_standby && f->own_disk_ms <= patience_ms && f->lasted_ms <= limit_ms;
    bool has_successor = (f->has_successor && !is_futile) || MUTANT(ONLY_COPY_KILLED);
    return (has_successor && f->lasted_ms > patience_ms && !works) || is_stuck(f, limit_ms);
}

/* If the last primary was given up too, the cause has probably followed it here. */
static bool limp_is_cured(const struct trouble_facts *f)
{
    return f->has_sound_successor && f->late_percent >= LIMPING_PERCENT && f->repeats == 0 &&
           !MUTANT(LIMPING_KEPT);
}

/* A stall that harms nobody is borne for a while, but not for ever: the next loss of a standby would block all commits,
 * and there would be no successor then. */
static bool stall_is_cured(const struct trouble_facts *f)
{
    bool does_harm = f->blocked_ms > damp_patience(f->patience_ms, f->repeats) && !MUTANT(STALLED_KEPT);
    bool is_lasting = f->lasted_ms > longer(f->patience_ms, GIVE_UP_SILENT_MS);
    return f->has_sound_successor && f->idle_ms > f->patience_ms && (does_harm || is_lasting);
}

enum remedy give_up_choose_remedy(const struct trouble_facts *f)
{
    bool helps = false;
    switch (f->trouble) {
    case TROUBLE_UNFIT: return REMEDY_KILL;
    case TROUBLE_HALTED: helps = f->has_successor; break;
    case TROUBLE_LIMPING: helps = limp_is_cured(f); break;
    case TROUBLE_SILENT:
    case TROUBLE_STALLED:
        if (f->is_forced && f->lasted_ms > f->patience_ms)
            return REMEDY_KILL;
        helps = f->trouble == TROUBLE_SILENT ? silence_is_cured(f) : stall_is_cured(f);
        break;
    case TROUBLE_STARTING:
        /* Such a server has no sessions to lose, so its progress counts only if it is the only copy. */
        helps = (f->has_successor && f->lasted_ms > f->patience_ms) || is_stuck(f, f->patience_ms);
        break;
    case TROUBLE_NO_LEASE:
        if (f->lasted_ms < GIVE_UP_FROZEN_MS && !MUTANT(FROZEN_KILLED))
            return REMEDY_WAIT;
        return f->voters_left ? REMEDY_SHUT_DOWN : REMEDY_KILL;
    }
    return helps && !f->needs_order ? REMEDY_KILL : REMEDY_WAIT;
}

bool give_up_disk_is_quick(int64_t write_ms, int64_t silent_ms, int64_t patience_ms)
{
    return write_ms * QUICKER <= longer(silent_ms, patience_ms);
}
