/* schedule.c: see schedule.h. */
#include "mesh/core/commands/schedule.h"

#include "mesh/core/state/log_view.h"
#include "mesh/core/state/member_fitness.h"
#include "mesh/core/state/members.h"
#include "mesh/core/state/operation.h"
#include "mesh/core/primary/two_sites.h"

#include <stdio.h>
#include <string.h>

/* ---- the health of the cluster --------------------------------------------------------------------------------- */

static const char *format_reason(char *out, size_t size, const char *who, const char *what)
{
    snprintf(out, size, "%s %s", who, what);
    return out;
}

const char *schedule_lacks(const struct core *c, char *out, size_t size)
{
    const struct record *r = decided(c);
    if (!c->hold.ready)
        return "the primary is not ready";

    for (int i = 0; i < r->voters.n; i++) {
        int m = member_index(c, r->voters.v[i].id);
        bool votes = m == c->self_index ? may_vote(c)
                                        : m >= 0 && peer_fresh(c, m, span_ms(2 * (int64_t)c->set.lease_ms)) &&
                                              c->peers[m].beat.votes;
        if (!votes && !record_rests(r, r->voters.v[i].id))
            return format_reason(out, size, member_name(c, r->voters.v[i].id), "is not voting");
    }

    for (int i = 0; i < r->n_databases; i++) {
        int m = member_index(c, r->databases[i]);
        if (m == c->self_index || record_rests(r, r->databases[i]))
            continue;
        const struct heartbeat *h = m < 0 ? NULL : &c->peers[m].beat;
        if (!h || !peer_fresh(c, m, span_ms(2 * (int64_t)c->set.lease_ms)))
            return format_reason(out, size, member_name(c, r->databases[i]), "is not reachable");
        if (!h->pg.streaming && !h->delay_ms)
            return format_reason(out, size, member_name(c, r->databases[i]), "is not streaming");
    }

    return NULL;
}

/* Assesses this primary as if all standbys in the mask were running. */
static struct fitness assess_at_best(const struct core *c, uint32_t among)
{
    struct fitness_facts f;

    member_fitness_gather(c, &f);
    for (int i = 0; i < f.n; i++)
        f.members[i].confirms = record_is_database(f.record, f.members[i].id) && database_confirms(c, i);
    return fitness_assess(&f, c->self_index, among);
}

/* Returns the members that the rules for sites and regions may leave unlisted until they are needed. */
static uint32_t find_reserves(const struct core *c)
{
    uint32_t reserves = 0;

    for (int i = 0; i < c->n_members; i++) {
        bool is_reserve = c->roster.regions.near && member_is_remote(c, c->members[i].id, c->self);
        if (operation_commit_sites(c) == 2)
            is_reserve = strcmp(c->members[i].site, c->members[c->self_index].site) == 0;
        reserves |= (uint32_t)is_reserve << i;
    }
    return reserves;
}

bool schedule_could_spare(const struct core *c, member_id id)
{
    return decided(c)->durability != DURABILITY_STRICT || assess_at_best(c, ~mask_of(c, id)).has_standbys ||
           member_fitness_has_stand_in(c, id);
}

bool schedule_can_spare(const struct core *c, member_id id)
{
    const struct record *r = decided(c);
    if (r->durability == DURABILITY_ASYNC || MUTANT(RESTART_TOGETHER))
        return true;
    if (r->joint)
        return false;

    /* Another standby that is about to be listed is worth waiting for, because it could also take over. */
    uint32_t others = ~mask_of(c, id);
    struct fitness rest = member_fitness_assess(c, c->self_index, others);
    if (r->durability == DURABILITY_STRICT && !rest.has_standbys)
        return member_fitness_has_stand_in(c, id) && record_find_witness(r) != MEMBER_NONE;

    bool do_enough_run = rest.has_standbys || rest.copies >= assess_at_best(c, others).copies;
    return do_enough_run && rest.listed >= assess_at_best(c, others & ~find_reserves(c)).copies;
}

/* ---- the servers of a restart ------------------------------------------------------------------------------------ */

static bool waits_for_restart(const struct core *c, member_id id)
{
    if (id == c->self)
        return (c->sample.preflight & PREFLIGHT_RESTART) != 0;

    int i = member_index(c, id);
    return i >= 0 && (c->peers[i].beat.pg.preflight & PREFLIGHT_RESTART) != 0;
}

static bool should_restart(const struct core *c, const struct work *k, member_id id)
{
    if (k->target != MEMBER_NONE)
        return id == k->target;
    if (record_rests(decided(c), id))
        return false;
    return k->kind != WORK_RESTART_PENDING || waits_for_restart(c, id);
}

void schedule_list_servers(const struct core *c, struct work *k)
{
    const struct record *r = decided(c);
    k->n_left = 0;
    for (int last = 0; last <= 1; last++)
        for (int i = 0; i < r->n_databases; i++) {
            member_id id = r->databases[i];
            if (should_restart(c, k, id) && (id == r->primary) == (last == 1))
                k->left[k->n_left++] = id;
        }
}

bool schedule_check_servers(const struct core *c, const struct work *k, struct stop_problem *problem)
{
    for (unsigned i = 0; i < k->n_left; i++)
        if (!stop_check_server(c, k->left[i], STOP_TO_RESUME, problem))
            return false;
    return true;
}

/* ---- how a command changes the cluster state ------------------------------------------------------------------- */

static bool is_scheduled(enum command_kind kind)
{
    return kind == COMMAND_SWITCHOVER_AT || kind == COMMAND_RESTART || kind == COMMAND_RESTART_PENDING;
}

bool schedule_is_ordered_by(enum command_kind kind)
{
    return is_scheduled(kind) || kind == COMMAND_CANCEL || kind == COMMAND_REST || kind == COMMAND_REST_END;
}

void schedule_drop_id(member_id *ids, uint8_t *n, member_id id)
{
    unsigned kept = 0;
    for (unsigned i = 0; i < *n; i++)
        if (ids[i] != id)
            ids[kept++] = ids[i];
    memset(ids + kept, 0, (*n - kept) * sizeof *ids);
    *n = (uint8_t)kept;
}

void schedule_end_rest(struct record *r, member_id id)
{
    schedule_drop_id(r->care.resting, &r->care.n_resting, id);
    record_settle_care(r);
}

void schedule_forget_member(struct record *r, member_id id)
{
    schedule_drop_id(r->care.work.left, &r->care.work.n_left, id);
    if (r->care.work.turn == id)
        r->care.work.turn = MEMBER_NONE;
    schedule_end_rest(r, id);
}

static enum work_kind choose_work_kind(enum command_kind kind)
{
    if (kind == COMMAND_RESTART)
        return WORK_RESTART;
    return kind == COMMAND_RESTART_PENDING ? WORK_RESTART_PENDING : WORK_SWITCHOVER;
}

void schedule_amend(const struct core *c, const struct command *m, struct record *r)
{
    struct care *care = &r->care;

    if (is_scheduled(m->kind)) {
        care->planned = true;
        care->work = (struct work){.kind = choose_work_kind(m->kind),
                                   .state = WORK_WAITS,
                                   .id = (uint32_t)m->id,
                                   .by = m->who,
                                   .at = m->when ? m->when : c->wall_s,
                                   .target = m->target};
    } else if (m->kind == COMMAND_CANCEL) {
        care->planned = false;
    } else if (m->kind == COMMAND_REST && !record_rests(r, m->target) && care->n_resting < RESTING_MAX) {
        care->resting[care->n_resting++] = m->target;
    } else if (m->kind == COMMAND_REST_END) {
        schedule_drop_id(care->resting, &care->n_resting, m->target);
    }

    record_settle_care(r);
}

bool schedule_is_fulfilled(const struct core *c, const struct command *m)
{
    const struct record *r = decided(c);
    if (is_scheduled(m->kind))
        return r->care.planned && r->care.work.id == (uint32_t)m->id;
    if (m->kind == COMMAND_CANCEL)
        return !r->care.planned;
    return record_rests(r, m->target) == (m->kind == COMMAND_REST);
}

/* ---- what is refused ------------------------------------------------------------------------------------------- */

/* Where a witness is meant to stand in, repairing that is better than a weaker durability. */
static enum answer_code refuse_as_needed(const struct core *c, char *detail, size_t size, const char **hint)
{
    const struct standing_in *s = &c->standing_in;

    if (s->order.witness != MEMBER_NONE && s->obstacle != LOG_USABLE && s->obstacle != LOG_UNWANTED) {
        snprintf(detail, size, "%s cannot stand in, because %s.", member_name(c, s->order.witness),
                 log_view_explain_obstacle(s->obstacle));
        *hint = "Wait until \"pgmesh status\" lists the witness among the synchronous standbys.";
    }
    return ANSWER_COMMITS_WOULD_WAIT;
}

static enum answer_code plan_barred(const struct core *c, const struct command *m, char *detail, size_t size,
                                    const char **hint)
{
    const struct record *r = decided(c);
    char lacks[TEXT_SIZE];

    if (r->care.planned && r->care.work.state != WORK_STOPPED) {
        snprintf(detail, size, "The scheduled operation was requested by %s.",
                 member_name(c, r->care.work.by));
        *hint = "\"pgmesh status\" shows the operation, and \"pgmesh restart --cancel\" cancels it.";
        return ANSWER_ALREADY_PLANNED;
    }

    if (m->target != MEMBER_NONE && !record_is_database(r, m->target))
        return ANSWER_MEMBER_NOT_DATABASE;
    if (m->when && m->when + WORK_LATE_S < c->wall_s)
        return ANSWER_TIME_OVER;
    if (m->when) /* The checks below concern the present state, which says little about a later time. */
        return ANSWER_NONE;

    int i = member_index(c, m->target);
    if (i >= 0 && i != c->self_index && !peer_fresh(c, i, span_ms(2 * (int64_t)c->set.lease_ms))) {
        *hint = "Start the member's agent first, because the agent restarts PostgreSQL.";
        return ANSWER_TARGET_NOT_HEARD;
    }

    const char *why = m->target == MEMBER_NONE ? schedule_lacks(c, lacks, sizeof lacks) : NULL;
    if (why) {
        snprintf(detail, size, "Currently, %s.", why);
        *hint = "\"pgmesh ready\" shows what is missing. To restart a single server, specify its name.";
        return ANSWER_NOT_WHOLE;
    }

    struct stop_problem problem;
    struct work k = {.kind = choose_work_kind(m->kind), .target = m->target};
    schedule_list_servers(c, &k);
    if (k.kind != WORK_SWITCHOVER && !stop_check_is_waived(m) && !schedule_check_servers(c, &k, &problem)) {
        snprintf(detail, size, "%s.", problem.why);
        *hint = problem.hint;
        return ANSWER_STOP_UNSAFE;
    }

    if (m->target != MEMBER_NONE && m->target != r->primary && !schedule_can_spare(c, m->target)) {
        *hint = "Wait until \"pgmesh status\" shows other synchronous standbys, or run \"pgmesh durability "
                "sync\" so that commits can continue without this standby.";
        return refuse_as_needed(c, detail, size, hint);
    }
    return ANSWER_NONE;
}

static enum answer_code rest_barred(const struct core *c, const struct command *m, char *detail, size_t size,
                                    const char **hint)
{
    const struct record *r = decided(c);
    if (member_of(c, m->target) == NULL)
        return ANSWER_MEMBER_UNKNOWN;
    if (m->target == r->primary) {
        *hint = "Run \"pgmesh switchover\" first.";
        return ANSWER_IS_PRIMARY_REST;
    }

    if (r->care.n_resting == RESTING_MAX)
        return ANSWER_TOO_MANY_REST;
    if (record_is_database(r, m->target) && r->durability == DURABILITY_STRICT &&
        !schedule_can_spare(c, m->target)) {
        *hint = "Add another database server first, or run \"pgmesh durability sync\".";
        return refuse_as_needed(c, detail, size, hint);
    }
    return ANSWER_NONE;
}

enum answer_code schedule_barred(const struct core *c, const struct command *m, char *detail, size_t size,
                                 const char **hint)
{
    *hint = "";
    detail[0] = '\0';
    if (m->kind == COMMAND_CANCEL || m->kind == COMMAND_REST_END)
        return ANSWER_NONE;
    /* Scheduled operations need the same protocol version as the rule that commits reach two sites. */
    const char *unread = two_sites_explain_unread(c, detail, size);
    if (unread != NULL) {
        *hint = unread;
        return ANSWER_ORDER_NOT_KNOWN;
    }
    return is_scheduled(m->kind) ? plan_barred(c, m, detail, size, hint)
                                 : rest_barred(c, m, detail, size, hint);
}

/* Warns if the cluster would lack a quorum or a standby to promote without the members in maintenance mode, whose hosts
 * will probably be switched off. */
const char *schedule_warning(const struct core *c, enum command_kind kind)
{
    const struct record *r = decided(c);
    uint32_t voters = 0;
    bool heir = false;
    if (kind != COMMAND_REST)
        return "";

    for (int i = 0; i < r->voters.n; i++)
        voters |= record_rests(r, r->voters.v[i].id) ? 0 : 1u << i;
    for (int i = 0; i < c->n_members; i++)
        heir = heir || (i != c->self_index && database_eligible(c, i));

    if (!quorum_reached(&r->voters, voters))
        return "If all members in maintenance mode are shut down, the cluster loses its quorum and stops "
               "accepting writes.";
    return heir ? "" : "No automatic failover is possible until the maintenance ends.";
}
