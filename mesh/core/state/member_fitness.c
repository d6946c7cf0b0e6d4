/* member_fitness.c: see member_fitness.h. */
#include "mesh/core/state/member_fitness.h"

#include "mesh/core/state/log_view.h"
#include "mesh/core/state/members.h"
#include "mesh/core/state/operation.h"

/* The wait that a member reports begins at zero with each write, so a short one does not show that a stall is over. */
enum { STALL_COUNTS_MS = 60000 };
/* A standby that lacks older writes than this has not kept up. */
enum { KEEPS_UP_MS = 5000 };

void member_fitness_observe(struct core *c)
{
    for (struct peer *p = c->peers; p < c->peers + c->n_members; p++) {
        if (!(p->beat.pg.preflight & PREFLIGHT_HINDERS))
            p->stalled = instant_never();
        else if (p->beat.disk_ms > FITNESS_STALLED_MS)
            p->stalled = c->now;
    }
}

void member_fitness_follow_wal(struct core *c)
{
    lsn_t written = c->written.lsn;

    for (int i = 0; i < c->n_members; i++) {
        struct peer *p = &c->peers[i];
        lsn_t lsn = i == c->self_index ? c->sample.lsn : p->beat.pg.lsn;

        if (written == 0) {
            p->mark = 0;
            p->marked = p->level_at = instant_never();
        } else if (lsn >= p->mark) {
            p->level_at = lsn >= written ? c->now : p->marked;
            p->mark = written;
            p->marked = c->now;
        }
    }
}

/* The time is counted up to the primary's last write, because a standby falls no further behind after that. */
bool member_fitness_has_kept_up(const struct core *c, int i)
{
    instant level_at = c->peers[i].level_at;

    return !instant_is_never(level_at) &&
           span_to_ms(instant_elapsed_least(c->written.grew, level_at)) < KEEPS_UP_MS;
}

bool member_fitness_is_fit(const struct core *c, int standby)
{
    const struct record *r = decided(c);

    if (r->durability == DURABILITY_ASYNC && !member_fitness_has_kept_up(c, standby) &&
        !MUTANT(STALE_SUCCESSOR))
        return false;

    /* A virtual address that the primary lacks too is no reason to keep that primary. */
    int primary = member_index(c, r->primary);
    uint64_t excused = primary < 0 ? 0 : member_report(c, primary).preflight & PREFLIGHT_NO_VIRTUAL_ADDRESS;
    return !(member_report(c, standby).preflight & FITNESS_UNREACHABLE & ~excused);
}

/* A standby goes on acknowledging commits while its agent is away. */
static bool is_streaming_from_us(const struct core *c, member_id id)
{
    for (int k = 0; k < c->sample.n_standbys; k++)
        if (c->sample.standbys[k].id == id && c->sample.standbys[k].streaming)
            return true;
    return false;
}

static void describe_standby(const struct core *c, int i, struct fitness_member *m)
{
    const struct pg_report *g = &c->peers[i].beat.pg;
    bool runs = g->phase == PG_RECOVERY && peer_fresh(c, i, span_ms(c->set.lease_ms));

    m->lsn = g->lsn;
    m->was_stalled =
        !instant_is_never(c->peers[i].stalled) && count_ms_since(c, c->peers[i].stalled) < STALL_COUNTS_MS;
    m->confirms = (runs || is_streaming_from_us(c, m->id)) && database_confirms(c, i);
    m->is_eligible = database_eligible(c, i);
    m->reaches_log = log_view_is_within_reach(c, g);

    /* Under a sync set that is being withdrawn, the standbys may lack acknowledged commits. */
    if (runs && report_can_seal(g) && peer_fresh(c, i, span_ms(c->set.lease_ms / 2)) && !c->drift.withdraw)
        m->sealed_dir = g->dir;
}

static void describe_witness(const struct core *c, struct fitness_member *m)
{
    struct sealed seal;

    m->keeps_log = m->id == c->standing_in.order.witness && c->standing_in.obstacle == LOG_USABLE;
    m->is_spare = log_view_is_spare(c, m->id);
    if (log_view_predict_seal(c, &seal) && seal.id == m->id && !c->drift.withdraw)
        m->sealed_dir = seal.dir;
}

void member_fitness_gather(const struct core *c, struct fitness_facts *f)
{
    f->record = decided(c);
    f->sync_standbys = c->set.sync_standbys;
    f->needs_two_sites = operation_commit_sites(c) == 2;
    f->has_backup = c->sample.backup_reach != 0;
    f->max_loss_bytes = c->set.max_loss_kb == MAX_LOSS_ANY ? -1 : (int64_t)c->set.max_loss_kb * 1024;
    f->written = c->written.lsn;
    f->n = c->n_members;

    for (int i = 0; i < c->n_members; i++) {
        struct fitness_member *m = &f->members[i];
        const struct heartbeat *h = &c->peers[i].beat;

        *m = (struct fitness_member){.id = c->members[i].id, .site = c->members[i].site};
        if (i == c->self_index) {
            m->votes = may_vote(c);
            m->findings = member_report(c, i).preflight;
            continue;
        }

        m->votes = h->votes && peer_fresh(c, i, span_ms(c->set.lease_ms));
        m->findings = h->pg.preflight;
        m->disk_ms = h->disk_ms;
        if (c->members[i].role == ROLE_WITNESS)
            describe_witness(c, m);
        else if (record_is_database(f->record, m->id) && m->id != f->record->primary)
            describe_standby(c, i, m);
    }
}

struct fitness member_fitness_assess(const struct core *c, int server, uint32_t among)
{
    struct fitness_facts f;

    member_fitness_gather(c, &f);
    return fitness_assess(&f, server, among);
}

struct successors member_fitness_find_successors(const struct core *c, uint32_t among)
{
    struct successors s = {0};
    struct fitness_facts facts;

    member_fitness_gather(c, &facts);

    for (int i = 0; i < facts.n; i++) {
        if (!facts.members[i].is_eligible)
            continue;

        struct fitness fit = fitness_assess(&facts, i, among);
        uint32_t bit = 1U << i;
        s.proven |= fit.has_seals ? among & bit : 0;
        s.able |= fit.can_take_over ? bit : 0;
        s.committing |= fit.can_commit ? s.able & bit : 0;
        s.sound |= fit.disks != FITNESS_SICK || MUTANT(SICK_SUCCESSOR) ? s.committing & bit : 0;
        s.fit |= fit.can_take_over && member_fitness_is_fit(c, i) ? bit : 0;
        s.caught_up |= fit.is_caught_up ? s.sound & s.fit & bit : 0;
    }
    return s;
}

bool member_fitness_has_stand_in(const struct core *c, member_id standby)
{
    member_id witness = c->standing_in.order.witness;
    int i = member_index(c, standby);

    /* A standby with confirms = off would cease to be the log's base, and a witness in maintenance is about to stop. */
    if (i < 0 || c->peers[i].beat.confirms_off || record_rests(decided(c), witness))
        return false;

    /* A new log cannot show that a restarted primary has all its WAL, so it is not listed until that one is open. */
    if (c->sample.closed && !record_lists(decided(c), witness, c->standing_in.order.dir))
        return false;
    return member_fitness_assess(c, c->self_index, mask_of(c, witness)).has_log;
}
