/* I17  If the cluster has settled and the primary is then lost, the forecast comes true.
 *
 * Every member is asked for its status reply, and the code of "pgmesh status" makes the forecast from it. */
#include "mesh/core/consensus/candidates.h"
#include "mesh/io/client/view.h"
#include "mesh/io/status/status.h"
#include "tests/sim/sim.h"

enum { WITHIN_S = 10 };

static json_t *ask_status(const struct world *w, int i)
{
    static struct cluster cluster;
    const struct core *c = w->m[i].core;

    cluster.n = (uint8_t)w->n;
    cluster.regions = c->roster.regions;
    for (int k = 0; k < w->n; k++)
        cluster.members[k].member = c->members[k];
    return status_json(&(struct status_view){.cluster = &cluster, .core = c, .now = clocks_now(w, i)});
}

/* Removes what a member of version 0.6 does not report, and tells whether there was any such field. */
static bool make_reply_old(json_t *reply)
{
    bool has_changed = false;

    for (size_t i = 0; i < json_array_size(FIELD(reply, members)); i++)
        has_changed |= json_object_del(json_array_get(FIELD(reply, members), i), KEY(kept_up)) == 0;
    return has_changed;
}

static bool is_same_candidate(const struct candidate *a, const struct candidate *b)
{
    return a->sealed.id == b->sealed.id && a->sealed.lsn == b->sealed.lsn && a->defects == b->defects &&
           a->remote == b->remote && a->same_site == b->same_site && a->priority == b->priority &&
           a->synchronous == b->synchronous && a->confirms == b->confirms && a->is_awaited == b->is_awaited &&
           a->is_unreachable == b->is_unreachable && a->is_fit == b->is_fit;
}

/* Only the reply counts it as a bar that a standby cannot store its vote. */
static void compare_descriptions(struct world *w, const struct view *v)
{
    const struct core *c = w->m[world_primary(w)].core;
    struct succession own, told;
    struct record base;

    candidates_describe(c, OCCASION_FORECAST, decided(c), &own);
    view_describe(v, OCCASION_FORECAST, view_up(v), &base, &told);
    for (int i = 0; i < w->n_databases; i++) {
        bool is_eligible = own.of[i].eligible && !(v->members[i].findings & PREFLIGHT_STATE_UNWRITABLE);

        if (is_eligible != told.of[i].eligible ||
            (is_eligible && !is_same_candidate(&own.of[i], &told.of[i])))
            violate(w, "I17", "the core and its status reply describe %s differently", world_name(w, i));
    }
}

static struct forecast read_forecast(const struct view *v)
{
    const struct view_member *primary = view_find(v, v->primary);
    struct view_estimate e;

    view_estimate(v, &e);
    if (e.who == NULL)
        return (struct forecast){.is_certain = true, .who = -1};

    /* A member with a slow disk may yet acknowledge commits, and a witness does not know of the backups. */
    uint32_t others = view_up(v) & ~(1U << (primary - v->members));
    return (struct forecast){.is_certain = e.stalled == NULL,
                             .knows_commits = e.commits_wait == view_would_wait(v, others, e.who) &&
                                              view_find(v, v->self)->is_database,
                             .commits = !e.commits_wait,
                             .who = (int)(e.who - v->members),
                             .rivals = e.rivals,
                             .kept = e.bytes_at_risk < 0 ? 0 : (lsn_t)(primary->lsn - e.bytes_at_risk),
                             .loses_nothing = e.bytes_at_risk == 0};
}

/* Even an idle primary writes a little when its sync set changes. */
static bool has_wal_in_flight(const struct world *w, const struct view *v)
{
    for (const struct view_member *m = v->members; m < v->members + v->n; m++)
        if (m->streaming && (lsn_t)m->lsn != w->m[world_primary(w)].pg.at.lsn)
            return true;
    return false;
}

void inv_i17_forecast(struct world *w)
{
    static struct view v;
    static json_t *reply; /* A violation jumps past the end of this function. */
    struct lasting *l = &w->lasting;

    l->term = world_record(w)->term;
    l->lost = world_primary(w);
    l->promised = l->acked;
    for (int i = 0; i < w->n; i++) {
        struct forecast *f = &l->forecast[i];

        json_decref(reply);
        reply = ask_status(w, i);
        bool is_old = i == w->n - 1 && make_reply_old(reply);
        view_read(&v, reply);
        *f = read_forecast(&v);
        f->is_open = is_old || has_wal_in_flight(w, &v);
        TELL(w, "FORECAST of %s: %s, or else %x; commits %d, certain %d", world_name(w, i),
             f->who < 0 ? "nobody" : world_name(w, f->who), f->rivals, f->commits, f->is_certain);
        if (i == world_primary(w))
            compare_descriptions(w, &v);
    }
}

/* Without WAL in flight, a standby can surprise only by its speed: if nobody waits for its seal, or if it must copy WAL. */
static bool may_be_rival(const struct world *w, const struct forecast *f, int winner)
{
    const struct sim_member *m = &w->m[winner];
    bool is_left_out = m->setup.roster.regions.near && m->site != w->m[w->lasting.lost].site;

    if (!(f->rivals >> winner & 1))
        return false;
    if (f->is_open || (w->lasting.cut_off >> winner & 1))
        return true;
    return world_record(w)->durability != DURABILITY_ASYNC && (!m->setup.settings.confirms || is_left_out);
}

/* A standby that has heard one more heartbeat than a quorum still grants a lease when it is asked for its seal. */
static bool has_sealed_late(const struct world *w, int standby)
{
    int lost = w->lasting.lost;

    for (int i = 0; i < w->n; i++)
        if (i != lost && w->m[i].core->peers[lost].seq < w->m[standby].core->peers[lost].seq)
            return true;
    return false;
}

static void check_winner(struct world *w, int asked, int winner)
{
    const struct lasting *l = &w->lasting;
    const struct forecast *f = &l->forecast[asked];
    const char *said = f->who < 0 ? "nobody" : world_name(w, f->who);

    bool is_excused =
        winner >= 0 && f->who >= 0 && (may_be_rival(w, f, winner) || has_sealed_late(w, f->who));
    if (winner != f->who && !is_excused)
        violate(w, "I17", "%s said that %s takes over, but %s did", world_name(w, asked), said,
                winner < 0 ? "nobody" : world_name(w, winner));
    if (winner < 0)
        return;

    /* In async mode, the forecast cannot know what the primary wrote after its last heartbeat. */
    bool is_async = world_record(w)->durability == DURABILITY_ASYNC;
    struct content at = w->m[winner].pg.at,
                   kept = wal_normal(w, (struct content){l->promised.branch, f->kept});
    if (is_async ? winner == f->who && !wal_holds(w, at, kept)
                 : f->loses_nothing && !wal_holds(w, at, l->promised))
        violate(w, "I17", "%s lost more than %s said", world_name(w, winner), world_name(w, asked));
}

void inv_i17_check(struct world *w)
{
    const struct lasting *l = &w->lasting;
    int primary = world_primary(w);
    bool took_over = world_record(w)->term > l->term && w->m[primary].pg.phase == PG_PRIMARY;
    bool commits = took_over && wal_term(w, l->acked) > l->term;

    w->done = commits || w->now > l->lost_at + SECONDS(WITHIN_S);
    for (int i = 0; i < w->n && w->done; i++) {
        const struct forecast *f = &l->forecast[i];
        if (!f->is_certain)
            continue;

        check_winner(w, i, took_over ? primary : -1);
        if (f->knows_commits && f->who == primary && commits != f->commits)
            violate(w, "I17", "%s said that commits %s under %s", world_name(w, i),
                    commits ? "wait" : "return", world_name(w, primary));
    }
}
