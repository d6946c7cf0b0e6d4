/* view_estimate.c: predicts whether a failover would happen now, how long it would take, and what it would put at risk. */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "mesh/io/client/view.h"
#include "mesh/io/client/witness_log_summary.h"
#include "mesh/io/system/json_fields.h"

/* Promises, seals, the decision and the first lease take a round trip each.  Short ones are part of every estimate. */
enum { ROUND_TRIPS = 4, NEGLIGIBLE_MS = 10 };
/* The verdict, the votes, the seals and the promotion follow the end of the lease. */
enum { DECIDE_AND_PROMOTE_MS = 120 };
/* How fast a standby replays is not known here; the estimate assumes a modest rate. */
enum { REPLAY_BYTES_PER_MS = 50000 };

/* Says why nobody on that side takes over. */
__attribute__((format(printf, 2, 3))) static void block(struct view_side *s, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    vsnprintf(s->blocked, sizeof s->blocked, format, args);
    va_end(args);
    s->who = NULL;
}

/* Tells whether a listed witness is on that side, and would give its seal. */
static bool has_log_seal(const struct view *v, uint32_t there)
{
    return v->log.witness != NULL && there >> (v->log.witness - v->members) & 1 &&
           FIELD_FLAG(v->log.json, sealable);
}

/* Returns a member of that side which is heard, but would stop as soon as it had to store something. */
static const struct view_member *find_unwritable(const struct view *v, uint32_t there)
{
    for (int i = 0; i < v->n; i++) {
        const struct view_member *m = &v->members[i];
        if (there >> i & 1 && (m->voter || m->in_sync) && (m->findings & PREFLIGHT_STATE_UNWRITABLE))
            return m;
    }
    return NULL;
}

static void assess_side(const struct view *v, struct view_side *s)
{
    const struct view_member *primary = view_find(v, v->primary);
    if (v->n == 0)
        return;

    for (int i = 0; i < v->n; i++) {
        s->voters += v->members[i].voter;
        s->votes += v->members[i].voter && v->members[i].votes && s->there >> i & 1;
    }

    struct fitness fit = view_assess(v, primary != NULL ? primary : v->members, s->there);
    s->quorum = fit.has_quorum;
    s->seals = fit.has_commits;
    s->wanted = v->durability == DURABILITY_ASYNC ? 0 : (int)v->sync_k;
    s->confirming =
        (int)fit.listed + (has_log_seal(v, s->there) && v->log.is_usable && v->log.witness->in_sync);
}

static void explain_missing_seals(const struct view *v, struct view_side *s)
{
    struct record base;
    view_read_record(v, &base);

    const char *unfit = NULL;
    for (int i = 0; i < v->n; i++) {
        const struct view_member *m = &v->members[i];
        if (s->there >> i & 1 && m->is_database && !m->is_primary && !m->sealable)
            unfit = m->name;
    }

    if (base.sync[0].n == 0 || (base.joint && base.sync[1].n == 0))
        block(s, "no standby is known to have every commit, so only %s can resume as primary", v->primary);
    else if (!has_log_seal(v, s->there) && v->log.witness != NULL && v->log.witness->in_sync)
        block(s, "the log of %s may hold acknowledged commits, but is unreachable or was lost%s",
              v->log.witness->name,
              v->log.witness->heard ? " (if keep_wal was turned off there, turn it on again)" : "");
    else if (unfit)
        block(s,
              "too few synchronous standbys are reachable to prove that no commit would be lost (%s is up, "
              "but its data does not count; see its log)",
              unfit);
    else
        block(s, "too few synchronous standbys are reachable to prove that no commit would be lost");
}

static void choose(const struct view *v, struct view_side *s)
{
    struct choice choice = view_ask_policy(v, OCCASION_FORECAST, s->there);
    s->who = choice.who < 0 ? NULL : &v->members[choice.who];
    s->rivals = choice.rivals;

    const struct view_member *rests = NULL;
    for (int i = 0; i < v->n; i++)
        if (s->there >> i & 1 && v->members[i].maintenance && v->members[i].postgres == PG_RECOVERY)
            rests = &v->members[i];
    if (s->who == NULL && rests != NULL)
        block(s, "%s is in maintenance mode, and no other standby is eligible for promotion", rests->name);
    else if (s->who == NULL)
        block(s, "no standby is eligible for promotion");
}

/* The standbys that are there would suffice, but one of them cannot store its seal, or has WAL that nobody can copy. */
static void require_seals(const struct view *v, struct view_side *s)
{
    if (s->who == NULL || view_assess(v, s->who, s->there).has_seals)
        return;

    const struct view_member *unwritable = find_unwritable(v, s->there), *ahead = NULL;
    for (int i = 0; i < v->n; i++) {
        const struct view_member *m = &v->members[i];
        if (m->is_database && !m->is_primary && s->there >> i & 1 && m->delay_ms <= 0 && m->sealable &&
            m->bar != BAR_NONE && m->lsn > s->who->lsn && (m->findings & PREFLIGHT_NO_SESSIONS))
            ahead = m;
    }

    if (ahead != NULL)
        block(s, "%s has commits that %s lacks, but is not eligible for promotion", ahead->name,
              s->who->name);
    else if (unwritable != NULL)
        block(s, "%s is needed to prove that no commit would be lost, but %s", unwritable->name,
              finding_first(PREFLIGHT_STATE_UNWRITABLE)->text);
}

static bool is_cut_off_from_log(const struct view *v, const struct view_member *m)
{
    bool lacks_wal = v->log.stands_in || view_lsn(FIELD_TEXT(FIELD(v->log.json, to), lsn)) > m->lsn;
    return lacks_wal && (m->findings & PREFLIGHT_WITNESS_UNREACHABLE);
}

/* The log begins a little after the standby's last report even if nothing was dropped. */
static bool may_need_archive(const struct view *v, const struct view_member *base)
{
    long long dropped = view_lsn(FIELD_TEXT(FIELD(v->log.json, from), lsn)) - base->lsn;
    return dropped > FIELD_NUMBER(v->log.json, size_bytes, 0) / 8;
}

/* A successor that is too far behind for the log first copies from a standby that is not. */
static bool can_reach_log(const struct view *v, const struct view_side *s)
{
    for (const struct view_member *m = v->members; m < v->members + v->n && s->who != NULL; m++) {
        bool is_source = s->there >> (m - v->members) & 1 && !m->is_primary && m->sealable &&
                         m->delay_ms <= 0 && !(m->findings & PREFLIGHT_NO_SESSIONS);
        if ((m == s->who || is_source) && view_is_listed(FIELD(v->log.json, within_reach), m->name))
            return true;
    }
    return false;
}

/* The successor must first copy what only the witness has. */
static void require_log_reach(const struct view *v, struct view_side *s)
{
    const struct view_member *witness = v->log.witness, *base = view_find(v, FIELD_TEXT(v->log.json, base));
    if (witness == NULL || !witness->in_sync || v->durability == DURABILITY_ASYNC)
        return;

    bool is_within_reach = can_reach_log(v, s);
    if (is_within_reach && !is_cut_off_from_log(v, s->who))
        return;

    if (is_within_reach)
        block(s, "%s cannot connect to the log of %s, which has the latest commits", s->who->name,
              witness->name);
    else if (s->who != NULL)
        block(s, "%s cannot replay the commits that are in the log of %s", s->who->name, witness->name);
    else if (base != NULL && !(s->there >> (base - v->members) & 1) &&
             FIELD_FLAG(v->log.json, allows_failover))
        block(s, "%s must return first, and can then take over with the latest commits from %s%s", base->name,
              witness->name,
              may_need_archive(v, base) ? ", unless WAL that it needs has expired from the archive" : "");
    else if (FIELD_FLAG(v->log.json, lacks_commits))
        block(s, "the log of %s has not received all earlier commits, so a restore from it would lose some",
              witness->name);
    else if (FIELD_FLAG(v->log.json, base_is_backup) || FIELD_FLAG(v->log.json, wal_expired))
        block(s, "only if %s never returns must the data be restored from a backup and the log of %s",
              v->primary, witness->name);
}

/* Tells whether the log and its base would have every commit.  While the sync set changes, it can still list a server
 * that is away, so the side's own seals need not suffice. */
static bool is_log_sufficient(const struct view *v, const struct view_side *s)
{
    const struct view_member *base = view_find(v, FIELD_TEXT(v->log.json, base));
    uint32_t with_base = s->there | (base != NULL ? 1U << (base - v->members) : 0);
    if (v->n > 0 && view_assess(v, v->members, with_base).has_commits)
        return true;

    /* A successor that is still listed does not acknowledge its own commits. */
    struct record record;
    struct sealed seals[2];
    size_t n = 0;
    view_read_record(v, &record);
    seals[n++] = (struct sealed){.id = record.primary, .dir = 1};
    if (has_log_seal(v, s->there))
        seals[n++] = (struct sealed){.id = v->log.witness->id, .dir = 1};
    record.primary = MEMBER_NONE;
    return FIELD_FLAG(v->log.json, base_is_backup) && seals_suffice(&record, seals, n);
}

/* Under async the best may lack more than max_loss of what the primary was last heard to have written. */
static void bound_loss(const struct view *v, struct view_side *s)
{
    if (s->who == NULL)
        return;

    const struct view_member *starter = view_find_starter(v, s->there);
    struct fitness fit = view_assess(v, s->who, s->there);
    if (starter == NULL)
        block(s, "observe_only is set on every eligible standby");
    else if (fit.exceeds_max_loss && fit.loss_bytes >= 0)
        block(s, "%s is missing %lld kB of the WAL that %s wrote, which exceeds max_loss (%lld kB)",
              s->who->name, ((long long)fit.loss_bytes + 1023) / 1024, v->primary, starter->max_loss_kb);
    else if (fit.exceeds_max_loss)
        block(s, "the amount of data at risk is unknown and could exceed max_loss (%lld kB)",
              starter->max_loss_kb);
}

void view_side(const struct view *v, uint32_t there, struct view_side *s)
{
    const struct view_member *primary = view_find(v, v->primary);
    *s = (struct view_side){.there = there};
    s->primary = primary != NULL && (there >> (primary - v->members) & 1);
    assess_side(v, s);
    if (!s->seals)
        explain_missing_seals(v, s);

    if (s->primary)
        s->blocked[0] = '\0';
    else if (v->paused)
        block(s, "failover is paused");
    else if (!s->quorum) {
        const struct view_member *unwritable = find_unwritable(v, there);
        if (unwritable != NULL)
            block(s, "too few voters are left to form a quorum; %s cannot vote, because %s", unwritable->name,
                  finding_first(PREFLIGHT_STATE_UNWRITABLE)->text);
        else
            block(s, "too few voters are left to form a quorum");
        if (s->voters == 3 && is_log_sufficient(v, s)) /* The standby's return also restores the quorum. */
            require_log_reach(v, s);
    } else if (s->seals) {
        choose(v, s);
        require_seals(v, s);
        require_log_reach(v, s);
        bound_loss(v, s);
    } else if (is_log_sufficient(v, s)) {
        require_log_reach(v, s);
    }
}

bool view_would_wait(const struct view *v, uint32_t there, const struct view_member *primary)
{
    return primary != NULL && !view_assess(v, primary, there).can_commit;
}

bool view_quorum(const struct view *v)
{
    return v->n > 0 && view_assess(v, v->members, view_up(v)).has_quorum;
}

static long long find_round_trip_ms(const struct view_member *from, const struct view_member *to)
{
    return FIELD_NUMBER(view_find_named(FIELD(from->json, hears), to->name), rtt_us, 0) / 1000;
}

/* The members within the result are a quorum, and enough to be sealed. */
static long long measure_distance_ms(const struct view *v, const struct view_member *who, uint32_t there)
{
    long long nearest = -1;
    for (int i = 0; i < v->n; i++) {
        long long radius = find_round_trip_ms(who, &v->members[i]);
        uint32_t within = 0;
        struct view_side side;
        for (int k = 0; k < v->n; k++)
            within |= find_round_trip_ms(who, &v->members[k]) <= radius ? 1u << k : 0;
        view_side(v, there & within, &side);
        if (side.quorum && side.seals && (nearest < 0 || radius < nearest))
            nearest = radius;
    }
    return nearest < NEGLIGIBLE_MS ? 0 : ROUND_TRIPS * nearest;
}

/* A quorum of voters and enough standbys for the proof must all have left their quarantine. */
static long long measure_quarantine_ms(const struct view *v, uint32_t there, const struct view_member **who)
{
    long long shortest = -1;
    for (int i = 0; i < v->n; i++) {
        long long wait_ms = v->members[i].quarantine_ms;
        uint32_t free = 0;
        struct view_side side;
        for (int k = 0; k < v->n; k++)
            free |= v->members[k].quarantine_ms <= wait_ms ? 1u << k : 0;
        view_side(v, there & free, &side);
        if (side.who != NULL && (shortest < 0 || wait_ms < shortest)) {
            shortest = wait_ms;
            *who = side.who;
        }
    }
    return shortest < 0 ? 0 : shortest;
}

/* Narrows the side to the members whose disks work, if those suffice for a failover.  Otherwise returns a member
 * whose disk the failover would wait for. */
static const struct view_member *avoid_stalled_disks(const struct view *v, struct view_side *side)
{
    /* A write that takes longer uses up the whole second that a failover should take. */
    enum { STALLED_MS = 1000 };
    const struct view_member *stalled = NULL;
    uint32_t quick = side->there;
    for (int i = 0; i < v->n; i++) {
        const struct view_member *m = &v->members[i];
        if (!(side->there >> i & 1) || FIELD_NUMBER(m->json, disk_ms, 0) <= STALLED_MS)
            continue;
        quick &= ~(1U << i);
        if (stalled == NULL || m == side->who)
            stalled = m;
    }

    struct view_side rest;
    view_side(v, quick, &rest);
    if (rest.who == NULL)
        return stalled;
    *side = rest;
    return NULL;
}

void view_estimate_among(const struct view *v, uint32_t there, struct view_estimate *e)
{
    const struct view_member *primary = view_find(v, v->primary);
    struct view_side others;
    memset(e, 0, sizeof *e);
    if (primary == NULL)
        return;

    e->known = true;
    view_side(v, there & ~(1U << (primary - v->members)), &others);
    snprintf(e->blocked, sizeof e->blocked, "%s", others.blocked);
    if (others.who == NULL)
        return;

    e->stalled = avoid_stalled_disks(v, &others);
    e->who = others.who;

    /* The lease and the quarantine run at the same time, so only the longer one counts. */
    e->quarantine_ms = measure_quarantine_ms(v, others.there, &e->who);
    e->rivals = (others.rivals | 1U << (others.who - v->members)) & ~(1U << (e->who - v->members));
    e->ms =
        (e->quarantine_ms > view_lease_ms(v) ? e->quarantine_ms : view_lease_ms(v)) + DECIDE_AND_PROMOTE_MS;
    e->ms += measure_distance_ms(v, e->who, others.there);
    e->ms += e->stalled != NULL ? FIELD_NUMBER(e->stalled->json, disk_ms, 0) : 0;

    e->replay_bytes = view_backlog(e->who) + witness_log_summary_count_lag(v, e->who);
    e->ms += e->replay_bytes / REPLAY_BYTES_PER_MS;

    const struct fitness fit = view_assess(v, e->who, others.there);
    e->commits_wait = !fit.can_commit;
    e->is_unreachable = !fit.is_reachable;
    e->bytes_at_risk = fit.loss_bytes;
    for (int i = 0; i < v->n; i++)
        if ((&v->members[i] == primary || v->members[i].in_sync) &&
            FIELD_FLAG(v->members[i].json, commits_at_risk))
            e->bytes_at_risk = -1;
}

void view_estimate(const struct view *v, struct view_estimate *e)
{
    view_estimate_among(v, view_up(v), e);
}

void view_choose_successor(const struct view *v, struct view_estimate *e)
{
    view_estimate(v, e);
    if (!v->serving || v->paused)
        return;

    /* The primary votes, and sends its successor all the WAL.  So a switchover can work where a failover could not. */
    struct view_side side = {.there = view_up(v)};
    choose(v, &side);
    e->who = view_choose_target(v, side.there);
    snprintf(e->blocked, sizeof e->blocked, "%s", side.blocked);
}
