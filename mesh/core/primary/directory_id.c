#include "mesh/core/primary/directory_id.h"

#include "mesh/core/trouble/rollback.h"
#include "policy/lineage.h"

/* How many lease periods the primary must be gone before a standby abandons an unfinished clone or rewind.  An ordinary
 * failover takes less time, and so does not abort a clone. */
enum { ORPHANED_LEASES = 4 };

void directory_id_check(struct core *c)
{
    if (c->sample.distrusted != 0 && c->sample.distrusted == c->disk.dir) {
        c->disk.dir = c->disk.dir_next = 0;
        state_store(c);
    }
    dir_id stale = rollback_is_proven(c) ? c->disk.dir : c->sample.rolled_back;
    if (stale == 0 || (stale != c->disk.dir && stale != c->disk.dir_next) || MUTANT(ROLLED_BACK_COUNTS))
        return;
    c->disk.dir = c->disk.dir_next = 0;
    state_store(c);
    event_emit(c, EV_ROLLED_BACK);
}

bool directory_id_may_rewind_again(const struct core *c)
{
    const struct pg_sample *s = &c->sample;
    if (c->directory.reclone || s->distrusted || s->system_id != decided(c)->system_id)
        return false;
    return c->directory.rewinding ||
           (s->phase == PG_DOWN && lineage_join(decided(c), s->timeline, s->lsn) == JOIN_REWIND);
}

/* Tells whether the primary has been gone for ORPHANED_LEASES leases.  There is then no server to clone from, and
 * our old data directory may be the last copy of the data. */
static bool is_orphaned(struct core *c)
{
    if (!verdict_promises(c->judged.verdict, decided(c)->durability)) {
        c->directory.orphaned = instant_never();
        return false;
    }
    if (instant_is_never(c->directory.orphaned))
        c->directory.orphaned = c->now;
    int64_t limit_ns = span_ms(ORPHANED_LEASES * (int64_t)c->set.lease_ms).ns;
    return instant_elapsed_least(c->now, c->directory.orphaned).ns >= limit_ns;
}

bool directory_id_abandon_rebuild(struct core *c)
{
    const struct pg_sample *s = &c->sample;
    bool orphaned = is_orphaned(c);
    bool intact = s->phase == PG_DOWN || s->phase == PG_STARTING || s->phase == PG_RECOVERY;
    bool ended = c->goal.kind == GOAL_KEEP && s->goal_seq == c->goal.seq;

    if (is_primary(c) && c->disk.dir == decided(c)->primary_dir)
        c->directory.reclone = false;
    if (c->disk.dir != 0)
        c->directory.rewinding = false;

    if (c->disk.dir != 0 || !intact || s->system_id != decided(c)->system_id)
        return false;
    if (!(orphaned && s->phase == PG_DOWN) && !(ended && directory_id_may_rewind_again(c)))
        return false;

    if (c->disk.dir_next != 0) {
        c->disk.dir_next = 0;
        state_store(c);
    }
    return true;
}
