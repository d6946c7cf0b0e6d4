/* roles.c: what each standby is for, and how much async may lose: drawn by seed, changed by a reload, and what must never come of it.
 *
 *   L19  a delayed standby asks for no takeover, and nobody asks it for a seal that no record known there needs
 *   L20  under async a database asks for no takeover that loses more than max_loss of what the primary told it, unless an operator
 *        accepts the loss; and a primary that could restart makes no way for a standby that is far behind */
#include "mesh/core/state/core_state.h"

#include "tests/sim/sim.h"

static bool confirms(const struct world *w, int i)
{
    const struct core_settings *s = &w->m[i].setup.settings;
    return s->confirms && !s->delay_ms;
}

static int count_confirming(const struct world *w, int but)
{
    int n = 0;
    for (int i = 0; i < w->n_databases; i++)
        n += i != but && confirms(w, i);
    return n;
}

/* In one cluster of three somebody has a role of its own.  db1, the first primary, is never delayed. */
void roles_draw(struct world *w, const struct layout *l)
{
    bool directed = w->bias && w->bias->roles;
    bool bounded = l->bounded || directed || (!w->bias && !l->quiet && rng_chance(&w->rng, 300));
    uint32_t max_loss_kb = l->bounded ? l->max_loss_kb : bounded ? rng_below(&w->rng, 4) * 4 : MAX_LOSS_ANY;
    for (int i = 0; i < w->n_databases; i++) {
        struct core_settings *s = &w->m[i].setup.settings;
        s->max_loss_kb = max_loss_kb;
        s->confirms = !(l->confirms_off >> i & 1);
        s->candidate = !(l->barred >> i & 1);
    }
    if (l->quiet || (w->bias && !directed) || !(directed || rng_chance(&w->rng, 330)))
        return;
    for (int i = 0; i < w->n_databases; i++) {
        struct core_settings *s = &w->m[i].setup.settings;
        s->confirms = !rng_chance(&w->rng, 250);
        s->readers = !rng_chance(&w->rng, 200);
    }
    int late = 1 + (int)rng_below(&w->rng, (uint32_t)w->n_databases - 1);
    if (directed || (w->n_databases > 2 && rng_chance(&w->rng, 400)))
        w->m[late].setup.settings.delay_ms = 300 + rng_below(&w->rng, 4000);
    for (int i = 0;
         i < w->n_databases && l->durability == DURABILITY_STRICT && count_confirming(w, -1) <= l->k; i++)
        w->m[i].setup.settings.confirms = true;
}

bool roles_delayed(const struct world *w, int i)
{
    return w->m[i].setup.settings.delay_ms != 0;
}

/* Its configuration is changed, and the agent reads it. */
void roles_change(struct world *w, int i, ns_t dark)
{
    struct core_settings *s = &w->m[i].setup.settings;
    if (w->m[i].role != ROLE_DATABASE)
        return;
    s->confirms = !s->confirms;
    TELL(w, "%s is configured to confirm %s", world_name(w, i), s->confirms ? "commits" : "no commits");
    agent_die(w, i, dark);
}

/* Nobody serves by itself where the owner has asked for that: strict without enough standbys that confirm; a bound on the loss, and the
 * primary's data gone. */
bool roles_need_hand(const struct world *w, bool primary_intact)
{
    const struct record *r = world_record(w);
    const struct core_settings *s = &w->m[0].setup.settings;
    int p = world_primary(w), n = 0;
    for (int i = 0; i < w->n_databases; i++)
        n += i != p && confirms(w, i) && record_is_database(r, w->m[i].id);
    if (r->durability == DURABILITY_STRICT && n < s->sync_standbys)
        return true;
    return r->durability == DURABILITY_ASYNC && s->max_loss_kb != MAX_LOSS_ANY && !primary_intact;
}

/* No standby has received WAL for six seconds when PostgreSQL crashes on the primary. */
void plan_stale_standbys(struct world *w)
{
    ns_t cut_at = MS(1000 + rng_below(&w->rng, 500)), crash_at = cut_at + SECONDS(6);

    w->m[0].setup.settings.on_crash = ON_CRASH_AUTO;
    plan_add(w,
             &(struct fault){.kind = FAULT_CUT_REPLICATION, .other = -1, .at = cut_at, .lasts = SECONDS(7)});
    plan_add(w, &(struct fault){.kind = FAULT_PG_CRASH, .other = -1, .at = crash_at});
    w->healed_at = cut_at + SECONDS(7) + MS(100);
}

/* ---- lemmas ---------------------------------------------------------------------------------------------------------- */

static void asks_for_takeover(struct world *w, int i, const struct prepare *m)
{
    const struct core *c = w->m[i].core;
    const struct record *r = decided(c);
    int p = member_index(c, r->primary);
    bool accepted = m->has_command && m->command.allow_data_loss;
    if (roles_delayed(w, i))
        violate(w, "L19", "%s applies WAL later, and asks to take over", world_name(w, i));
    if (ballot_cmp(m->ballot, w->m[i].book.asked) == 0) /* once more: it may have heard more by now */
        return;
    w->m[i].book.asked = m->ballot;
    if (accepted || r->durability != DURABILITY_ASYNC || p < 0 || p == c->self_index)
        return;
    const struct heartbeat *h = &c->peers[p].beat;
    uint64_t most = (uint64_t)w->m[i].setup.settings.max_loss_kb * 1024;
    if (w->m[i].setup.settings.max_loss_kb != MAX_LOSS_ANY && h->decided_term == r->term &&
        h->pg.phase == PG_PRIMARY && h->pg.lsn > c->sample.lsn + most)
        violate(w, "L20", "%s asks to take over, lacks %llu bytes and may lose %llu", world_name(w, i),
                (unsigned long long)(h->pg.lsn - c->sample.lsn), (unsigned long long)most);
}

/* Records that are accepted and not decided may need it as well, and a proposer finds them by its promises. */
static void asks_for_seal(struct world *w, int i, int of)
{
    const struct core *c = w->m[i].core;
    if (of < 0 || !c->peers[member_index(c, w->m[of].id)].beat.delay_ms ||
        seal_needed(decided(c), w->m[of].id))
        return;
    for (int k = 0; k < w->n_decided; k++)
        if (w->decided[k].known && ballot_cmp(w->decided[k].ballot, decided_ballot(c)) > 0 &&
            seal_needed(&w->decided[k].record, w->m[of].id))
            return;
    violate(w, "L19", "%s asks %s for a seal, which applies WAL later and is in no sync set",
            world_name(w, i), world_name(w, of));
}

void lemma_roles(struct world *w, int i, const struct frame *f)
{
    static struct prepare m;
    if (f->kind == FRAME_PREPARE && wire_get_prepare(&m, f->body, f->body_len) && m.takeover)
        asks_for_takeover(w, i, &m);
    else if (f->kind == FRAME_SEAL)
        asks_for_seal(w, i, world_index(w, f->addressee));
    else if (f->kind == FRAME_RELEASE && w->bias && w->bias->directed == plan_stale_standbys)
        violate(w, "L20", "%s gives up its term, although every standby lacks seconds of commits",
                world_name(w, i));
}
