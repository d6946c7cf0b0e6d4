#include "mesh/core/consensus/data_loss.h"

#include "mesh/core/state/member_fitness.h"
#include "mesh/core/state/members.h"

#include <stdio.h>
#include <string.h>

/* Returns the WAL position in the primary's last heartbeat, or 0.  While PostgreSQL is stopped that is only a lower bound,
 * which must not make an unknown loss look small. */
static lsn_t find_reported(const struct core *c, const struct heartbeat *h)
{
    const struct pg_report *g = &h->pg;
    bool runs = g->phase == PG_PRIMARY || g->phase == PG_PROMOTING || g->phase == PG_RECOVERY;

    return runs || (h->farewell && c->written.lsn != 0) ? g->lsn : 0;
}

/* Keeps the highest WAL position that the primary has reported in its term.  A primary that gave up the term states its
 * final position in its RELEASE message, and one that was shut down in its last heartbeat. */
void data_loss_hear(struct core *c)
{
    const struct record *r = decided(c);
    struct written *w = &c->written;
    int i = member_index(c, r->primary);
    lsn_t end = 0;

    if (w->term != r->term) {
        *w = (struct written){.term = r->term, .is_away = i >= 0 && !c->peers[i].heard};
        member_fitness_follow_wal(c); /* This forgets the previous term. */
    }

    if (i >= 0 && i == c->self_index)
        end = c->sample.phase == PG_PRIMARY ? c->sample.lsn : 0;
    else if (i >= 0 && c->peers[i].heard && c->peers[i].beat.decided_term == r->term) {
        const struct heartbeat *h = &c->peers[i].beat;
        end = find_reported(c, h);
        w->is_away = h->farewell || (w->is_away && !h->pg.ready);
    }

    if (c->disk.has_release && c->disk.release.term == r->term && c->disk.release.lsn > end)
        end = c->disk.release.lsn;
    if (end > w->lsn) {
        w->lsn = end;
        w->grew = c->now;
    }
    member_fitness_follow_wal(c);
}

bool data_loss_forbids_release(const struct core *c)
{
    return decided(c)->durability == DURABILITY_ASYNC && c->set.max_loss_kb == 0;
}

/* A primary serves only from the data directory that it was elected with.  It gives that up for good when it loses its vote file,
 * or finds that the directory was rolled back. */
static bool has_primary_lost_directory(const struct core *c)
{
    const struct record *r = decided(c);
    int i = member_index(c, r->primary);

    return i >= 0 && c->peers[i].heard && c->peers[i].beat.decided_term == r->term &&
           c->peers[i].beat.pg.dir != r->primary_dir;
}

bool data_loss_awaits_primary(const struct core *c, const struct sealed *s)
{
    const struct record *r = decided(c);
    const struct release *release = &c->disk.release;
    bool lacks_commits = r->durability == DURABILITY_ASYNC && s->lsn < c->written.lsn;

    if (s->id == r->primary || record_unserved(r) || reform_in_force(c) || has_primary_lost_directory(c))
        return false;

    /* A primary that has given up its term wants to be replaced, and one that has failed may not return at all. */
    if (c->disk.has_release && release->term == r->term)
        return lacks_commits &&
               (release->successor != MEMBER_NONE || strcmp(release->reason, RELEASE_STOPPED) == 0);
    return c->written.is_away && (lacks_commits || !member_fitness_is_fit(c, member_index(c, s->id)));
}

static uint64_t count_missing(const struct core *c, lsn_t end)
{
    return c->written.lsn > end ? c->written.lsn - end : 0;
}

bool data_loss_is_too_large(const struct core *c, const struct sealed *s)
{
    const struct record *r = decided(c);
    if (r->durability != DURABILITY_ASYNC || c->set.max_loss_kb == MAX_LOSS_ANY || MUTANT(LOSS_UNBOUNDED))
        return false;
    if ((s->id == r->primary && s->dir == r->primary_dir) || record_unserved(r))
        /* Nothing is lost if the old primary itself returns, or if no primary has written anything. */
        return false;
    return c->written.lsn == 0 || count_missing(c, s->lsn) > (uint64_t)c->set.max_loss_kb * 1024;
}

member_id data_loss_find_standby(const struct core *c)
{
    for (int i = 0; i < c->n_members; i++) {
        const struct pg_report *g = &c->peers[i].beat.pg;
        const struct sealed s = {.id = c->members[i].id, .dir = g->dir, .lsn = g->lsn};
        if (i != c->self_index && database_eligible(c, i) && !data_loss_is_too_large(c, &s))
            return s.id;
    }
    return MEMBER_NONE;
}

void data_loss_describe(const struct core *c, char *text, size_t size)
{
    const char *primary = member_name(c, decided(c)->primary);
    if (c->written.lsn == 0)
        snprintf(text, size, "the last WAL position of %s is unknown, and max_loss is %u kB", primary,
                 c->set.max_loss_kb);
    else
        snprintf(text, size, "the target lacks %llu bytes of WAL from %s, and max_loss is %u kB",
                 (unsigned long long)count_missing(c, c->sample.lsn), primary, c->set.max_loss_kb);
}

void data_loss_emit(struct core *c)
{
    event_emit(c, c->written.lsn == 0 ? EV_LOSS_UNKNOWN : EV_LOSS_TOO_LARGE,
               .missing_bytes = count_missing(c, c->sample.lsn),
               .primary = member_name(c, decided(c)->primary), .max_loss_kb = c->set.max_loss_kb);
}
