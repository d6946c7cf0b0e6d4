/* view_policy.c: describes the members of a status reply to the policy, and asks it. */
#include "mesh/io/client/view.h"

#include <stdio.h>
#include <string.h>

#include "mesh/io/system/json_fields.h"

/* A sync set as the answer names it.  All directories are 1: a member's answer tells none. */
static void set_read(const struct view *v, const char *key, struct sync_set *set)
{
    const json_t *j = json_object_get(v->json, key);
    memset(set, 0, sizeof *set);
    for (int i = 0; i < v->n; i++)
        if (view_is_listed(FIELD(j, members), v->members[i].name))
            sync_set_add(set, v->members[i].id, 1);
    set->k = (uint8_t)FIELD_NUMBER(j, k, 0);
}

void view_read_record(const struct view *v, struct record *base)
{
    const struct view_member *primary = view_find(v, v->primary);
    memset(base, 0, sizeof *base);
    base->joint = v->joint;
    base->durability = v->durability;
    base->primary = primary == NULL ? MEMBER_NONE : primary->id;
    base->primary_dir = 1;
    set_read(v, KEY(sync), &base->sync[0]);
    set_read(v, KEY(joint), &base->sync[1]);

    base->voters.rule = v->rule;
    for (int i = 0; i < v->n && base->voters.n < VOTERS_MAX; i++) {
        if (!v->members[i].voter)
            continue;
        struct voter *voter = &base->voters.v[base->voters.n++];
        voter->id = v->members[i].id;
        snprintf(voter->site, sizeof voter->site, "%s", v->members[i].site);
    }
}

static struct fitness_member describe_member(const struct view *v, const struct view_member *m)
{
    bool is_witness = m == v->log.witness;
    bool seals =
        is_witness ? FIELD_FLAG(v->log.json, sealable) : m->is_database && !m->is_primary && m->sealable;

    /* A former primary that is still there becomes a standby. */
    return (struct fitness_member){.id = m->id,
                                   .site = m->site,
                                   .votes = m->votes,
                                   .confirms = (m->postgres == PG_RECOVERY || m->is_primary) &&
                                               view_may_acknowledge(v, m),
                                   .is_eligible = m->is_database && m->bar == BAR_NONE,
                                   .keeps_log = is_witness && v->log.is_usable,
                                   .is_spare = view_is_listed(FIELD(v->log.json, spares), m->name),
                                   .sealed_dir = seals ? 1 : 0,
                                   .lsn = m->lsn < 0 ? 0 : (lsn_t)m->lsn,
                                   .findings = m->findings,
                                   .disk_ms = (uint32_t)FIELD_NUMBER(m->json, disk_ms, 0)};
}

/* Any fit standby may start a failover, by its own settings, and then proposes the best one.  Returns the one that
 * tolerates the largest loss, or NULL if none would start. */
const struct view_member *view_find_starter(const struct view *v, uint32_t there)
{
    const struct view_member *starter = NULL;
    for (const struct view_member *m = v->members; m < v->members + v->n; m++) {
        if (!m->is_database || m->is_primary || m->observe_only || view_unfit(v, m, there) != NULL)
            continue;
        /* As an unsigned number, "any amount" is the largest. */
        if (starter == NULL || (uint64_t)m->max_loss_kb > (uint64_t)starter->max_loss_kb)
            starter = m;
    }
    return starter;
}

/* The two-site rule can raise sync_k above sync_standbys for the present primary alone, so we use the setting then.  The
 * witness's seal counts like a standby's here, because require_log_reach() explains what lies beyond reach. */
struct fitness view_assess(const struct view *v, const struct view_member *m, uint32_t there)
{
    const struct view_member *primary = view_find(v, v->primary), *starter = view_find_starter(v, there);
    long long setting = FIELD_NUMBER(FIELD(v->json, settings), sync_standbys, v->sync_k);
    long long needed = v->sites_wanted == 2 ? setting : v->sync_k;
    struct record base;
    struct fitness_facts facts = {
        .record = &base,
        .sync_standbys = needed > 1 ? (unsigned)needed : 1,
        .needs_two_sites = v->sites_wanted == 2,
        .has_backup = FIELD_FLAG(v->log.json, has_backup),
        .max_loss_bytes = starter == NULL || starter->max_loss_kb < 0 ? -1 : starter->max_loss_kb * 1024,
        .written = primary == NULL || primary->lsn < 0 ? 0 : (lsn_t)primary->lsn,
        .n = v->n};

    view_read_record(v, &base);
    for (int i = 0; i < v->n; i++)
        facts.members[i] = describe_member(v, &v->members[i]);
    return fitness_assess(&facts, (int)(m - v->members), there);
}

const char *view_unfit(const struct view *v, const struct view_member *m, uint32_t there)
{
    const struct finding_row *finding = finding_first(m->findings & PREFLIGHT_BARS);
    if (!m->maintenance && (there >> (m - v->members) & 1) == 0)
        return m->heard_ms < 0 ? "it has never been seen" : "it is not reachable";
    if (m->bar == BAR_NOT_STANDBY && m->is_primary)
        return "it is the primary";
    if (m->bar == BAR_NONE && (m->findings & PREFLIGHT_STATE_UNWRITABLE))
        return finding_first(PREFLIGHT_STATE_UNWRITABLE)->text;
    if (m->bar == BAR_FINDING && finding != NULL)
        return finding->text;
    return m->bar == BAR_NONE ? NULL : promotion_bar_rows[m->bar].clause;
}

long long view_backlog(const struct view_member *m)
{
    long long replayed = view_lsn(FIELD_TEXT(m->json, replay_lsn));
    return m->delay_ms <= 0 && replayed > 0 && m->lsn - replayed > SUCCESSION_BACKLOG_BYTES
               ? m->lsn - replayed
               : 0;
}

static struct candidate describe_candidate(const struct view *v, const struct view_member *m, uint32_t there)
{
    const struct view_member *primary = view_find(v, v->primary);
    const struct fitness fit = view_assess(v, m, there);

    /* Members before version 0.7 do not say whether a standby has kept up. */
    bool is_async = v->durability == DURABILITY_ASYNC, is_told = FIELD(m->json, kept_up) != NULL;
    bool has_kept_up = is_told ? FIELD_FLAG(m->json, kept_up) : fit.is_caught_up;

    return (struct candidate){
        .sealed = {.id = m->id, .dir = 1, .wal_term = v->term, .lsn = m->lsn < 0 ? 0 : (lsn_t)m->lsn},
        .eligible = !m->is_primary && view_unfit(v, m, there) == NULL,
        .defects = finding_count_defects(m->findings) + !FIELD_FLAG(m->json, has_virtual_address),
        .backlog_bytes = (uint64_t)view_backlog(m),
        .remote = v->has_regions && primary != NULL && strcmp(primary->region, m->region) != 0,
        .same_site = primary != NULL && strcmp(primary->site, m->site) == 0,
        .priority = (uint16_t)FIELD_NUMBER(m->json, priority, 0),
        .synchronous = view_is_listed(FIELD(FIELD(v->json, sync), members), m->name),
        .confirms = m->confirms,
        .is_unreachable = !fit.is_reachable,
        .is_fit = fit.is_reachable && (!is_async || has_kept_up),
        .is_fit_guessed = is_async && !is_told,
        .loses_too_much = fit.exceeds_max_loss,
        .is_streaming = view_may_stream(m)};
}

void view_describe(const struct view *v, enum occasion occasion, uint32_t there, struct record *base,
                   struct succession *s)
{
    view_read_record(v, base);
    *s = (struct succession){.occasion = occasion, .record = base, .n = v->n};

    for (int i = 0; i < v->n; i++) {
        const struct view_member *m = &v->members[i];
        struct candidate *k = &s->of[i];

        *k = m->is_database ? describe_candidate(v, m, there) : (struct candidate){.sealed = {m->id, 1}};
        if (m == v->log.witness && v->log.stands_in) {
            k->sealed.wal_term = v->term;
            k->sealed.lsn = (lsn_t)view_lsn(FIELD_TEXT(FIELD(v->log.json, to), lsn));
        }
        k->is_awaited = succession_awaits(base, v->near, k);
        k->is_asked =
            (there >> i & 1) && (m->in_sync || m->delay_ms <= 0) && describe_member(v, m).sealed_dir != 0;
    }
}

struct choice view_ask_policy(const struct view *v, enum occasion occasion, uint32_t there)
{
    struct record base;
    struct succession s;

    view_describe(v, occasion, there, &base, &s);
    return succession_choose(&s);
}

const char *view_behind(const struct view *v, const struct view_member *m, const struct view_member *best)
{
    struct choice choice = view_ask_policy(v, OCCASION_FORECAST, view_up(v));

    /* The estimate has left out the members that would not answer in time. */
    if (choice.who != best - v->members)
        choice = view_ask_policy(v, OCCASION_FORECAST, 1U << (m - v->members) | 1U << (best - v->members));
    return choice.who == best - v->members ? choice.why[m - v->members] : "late";
}

static const struct view_member *find_chosen(const struct view *v, enum occasion occasion, uint32_t there)
{
    int who = view_ask_policy(v, occasion, there).who;
    return who < 0 ? NULL : &v->members[who];
}

const struct view_member *view_best(const struct view *v, uint32_t there)
{
    return find_chosen(v, OCCASION_FORECAST, there);
}

/* The primary would refuse a standby that applications could not reach, or wait for one that has not caught up.  Where no
 * other is left, the order of a failover decides. */
const struct view_member *view_choose_target(const struct view *v, uint32_t there)
{
    uint32_t open = 0, level = 0;
    for (int i = 0; i < v->n; i++) {
        const struct view_member *m = &v->members[i];
        struct fitness fit = view_assess(v, m, there);
        bool is_level = m->streaming && fit.lag_bytes <= FITNESS_FAR_BYTES && view_backlog(m) == 0 &&
                        (m->confirms || v->durability == DURABILITY_ASYNC);

        open |= fit.is_reachable ? there & 1U << i : 0;
        level |= is_level && m->quarantine_ms == 0 && fit.disks == FITNESS_SOUND ? 1U << i : 0;
    }

    const struct view_member *who = find_chosen(v, OCCASION_SWITCHOVER, open & level);
    if (who == NULL)
        who = view_best(v, open);
    return who != NULL ? who : view_best(v, there);
}
