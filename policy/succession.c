/* succession.c: see succession.h. */
#include "policy/succession.h"

#include "policy/mutant.h"

/* How long an election waits for the server that it prefers, in units of seal_wait. */
enum { FAVORITE_WAITS = 25 };
/* How long it waits in async mode for commits that another standby has, and in any mode for a primary that restarts. */
enum { STANDBY_WAL_MS = 10000, PRIMARY_RETURN_MS = 30000 };
/* A reported position is a heartbeat old, so a lead of less than this says little. */
enum { LEAD_SHIFT = 20 };

typedef bool filter(const struct succession *s, const struct candidate *k);

/* ---- who takes over ---------------------------------------------------------------------------------------------- */

/* A clean stop waits until the target has received all WAL, and so does every client. */
static uint64_t count_lacking_mb(const struct succession *s, const struct candidate *k)
{
    lsn_t end = k->sealed.lsn;
    for (const struct candidate *other = s->of; other < s->of + s->n; other++)
        if (other->eligible && other->sealed.lsn > end)
            end = other->sealed.lsn;
    return (end - k->sealed.lsn) >> LEAD_SHIFT;
}

/* If their WAL ends at the same position, a server that could be promoted now is better. */
static int compare(const struct succession *s, int a, int b, const char **step)
{
    struct candidate x = s->of[a], y = s->of[b];
    if (s->occasion != OCCASION_SWITCHOVER) {
        x.synchronous = y.synchronous = false;
    } else if (!MUTANT(SWITCHOVER_BY_WAL)) {
        x.backlog_bytes = count_lacking_mb(s, &x) << LEAD_SHIFT;
        y.backlog_bytes = count_lacking_mb(s, &y) << LEAD_SHIFT;
        x.sealed.wal_term = x.sealed.lsn = x.named = 0;
        y.sealed.wal_term = y.sealed.lsn = y.named = 0;
    }

    bool is_level = sealed_cmp(&x.sealed, &y.sealed) == 0;
    x.eligible = x.is_ready || !is_level;
    y.eligible = y.is_ready || !is_level;
    return candidate_cmp(&x, &y, step);
}

static int find_best(const struct succession *s, filter *qualifies)
{
    int best = -1;
    for (int i = 0; i < s->n; i++)
        if (qualifies(s, &s->of[i]) && (best < 0 || compare(s, i, best, NULL) < 0))
            best = i;
    return best;
}

static bool has_seal(const struct succession *s, const struct candidate *k)
{
    (void)s;
    return k->has_sealed && k->counts;
}

static bool may_win(const struct succession *s, const struct candidate *k)
{
    return s->occasion == OCCASION_SWITCHOVER ? k->eligible : has_seal(s, k) && k->is_ready;
}

/* The former primary has just failed, or vetoed its promotion, and would otherwise be tried for ever. */
static bool may_replace_unreachable(const struct succession *s, const struct candidate *k)
{
    return has_seal(s, k) && k->sealed.id != s->record->primary && k->is_willing && !k->is_stuck &&
           !k->is_unreachable && ((k->is_fit && !k->loses_too_much) || MUTANT(UNFIT_REPLACES));
}

/* If applications could not connect to `best`, returns a server that they can reach, which may still be replaying.
 *
 * No lesser advantage justifies this, because the server that is passed over loses WAL, and cannot take over until it
 * has been rewound. */
static int find_reachable(const struct succession *s, int best)
{
    if (best < 0 || !s->of[best].is_unreachable || s->of[best].named || MUTANT(UNREACHABLE_WINS))
        return -1;

    /* Sufficient seals then do not show that the rest was never acknowledged. */
    if (s->is_recovery || s->is_mode_changing)
        return -1;

    int found = find_best(s, may_replace_unreachable);
    return found >= 0 && (s->of[found].is_proven || MUTANT(UNPROVEN_REPLACES)) ? found : -1;
}

/* Returns a server other than `exempt` that has more WAL than `k`, and is asked to seal it. */
static member_id find_ahead(const struct succession *s, const struct candidate *k, member_id exempt)
{
    for (const struct candidate *other = s->of; other < s->of + s->n; other++)
        if (other->is_asked && other->end.id != exempt && sealed_cmp(&other->end, &k->end) > 0)
            return other->end.id;
    return MEMBER_NONE;
}

/* After a quorum recovery, the record's primary is exempt, because the operator may have named it. */
static bool needs_loss(const struct succession *s, const struct candidate *k)
{
    bool is_former = k->end.id == s->record->primary && k->end.dir == s->record->primary_dir;

    return k->loses_too_much ||
           (s->is_recovery && !is_former && find_ahead(s, k, MEMBER_NONE) != MEMBER_NONE &&
            !MUTANT(RECOVERY_PASSES_WAL));
}

/* ---- what is waited for ------------------------------------------------------------------------------------------ */

/* In async mode, any standby may have the most WAL.  Otherwise the synchronous standbys have every acknowledged commit,
 * and a hanging server that acknowledges none must not delay the failover. */
bool succession_awaits(const struct record *r, bool is_near, const struct candidate *k)
{
    bool may_acknowledge = k->confirms && !(is_near && k->remote);

    return k->eligible && (r->durability == DURABILITY_ASYNC || may_acknowledge ||
                           seal_needed(r, k->sealed.id) || MUTANT(ALL_AWAITED));
}

static bool has_finished(const struct candidate *k)
{
    return k->has_sealed && !k->is_replaying;
}

/* A switchover's target, or a server that is better placed for applications, is worth a longer wait than any other. */
static member_id find_favorite(const struct succession *s, const struct candidate *best, int reachable)
{
    for (const struct candidate *k = s->of; k < s->of + s->n; k++) {
        bool is_better_placed = best != NULL && k->has_sealed && k->is_willing &&
                                (k->named || (!k->remote && best->remote)) &&
                                sealed_cmp(&k->end, &best->end) >= 0;

        if ((k->is_target || k - s->of == reachable || is_better_placed) && !has_finished(k))
            return k->sealed.id;
    }
    return MEMBER_NONE;
}

static member_id find_unfinished(const struct succession *s)
{
    for (const struct candidate *k = s->of; k < s->of + s->n; k++)
        if (k->is_awaited && !has_finished(k))
            return k->sealed.id;
    return MEMBER_NONE;
}

static void add_wait(struct choice *out, enum succession_wait wait, member_id awaited, int64_t left_ms)
{
    if (out->wait != WAIT_NONE || awaited == MEMBER_NONE || left_ms <= 0)
        return;
    out->wait = wait;
    out->awaited = awaited;
    out->wait_ms = left_ms;
}

/* An operator who names the successor accepts a closed port, but not a loss. */
static void choose_wait(const struct succession *s, const struct candidate *best, int reachable,
                        struct choice *out)
{
    bool is_async = s->record->durability == DURABILITY_ASYNC;
    bool may_wait_long = best != NULL && s->gone_ms >= 0 && (!s->accepts_loss || MUTANT(FORCED_WAITS));

    if (may_wait_long && (is_async || !s->is_ordered) && s->of[out->who].awaits_primary &&
        !MUTANT(PRIMARY_UNAWAITED))
        add_wait(out, WAIT_PRIMARY, s->record->primary, PRIMARY_RETURN_MS - s->gone_ms);
    if (may_wait_long && is_async && !MUTANT(WAL_UNAWAITED))
        add_wait(out, WAIT_WAL, find_ahead(s, best, s->record->primary), STANDBY_WAL_MS - s->gone_ms);
    if (!MUTANT(FAVORITE_UNAWAITED))
        add_wait(out, WAIT_FAVORITE, find_favorite(s, best, reachable),
                 FAVORITE_WAITS * (int64_t)s->seal_wait_ms - s->sufficed_ms);
    if (!MUTANT(SEALS_UNAWAITED))
        add_wait(out, WAIT_SEAL, find_unfinished(s), s->seal_wait_ms - s->sufficed_ms);
}

static struct choice elect(const struct succession *s)
{
    int best = find_best(s, may_win), reachable = find_reachable(s, best);
    struct choice out = {.who = reachable >= 0 && s->of[reachable].is_ready ? reachable : best};

    choose_wait(s, best < 0 ? NULL : &s->of[best], reachable, &out);
    if (best < 0)
        return out;

    out.needs_loss = needs_loss(s, &s->of[out.who]);
    for (int i = 0; i < s->n; i++)
        if (i != out.who && compare(s, out.who, i, &out.why[i]) > 0)
            out.why[i] = s->of[i].is_ready ? "defects" : "eligible";
    return out;
}

/* ---- the forecast ------------------------------------------------------------------------------------------------ */

/* Holds the election in which the members in the mask have sealed, and replayed, up to their positions. */
static struct choice suppose_seals(struct succession *s, uint32_t sealed)
{
    for (int i = 0; i < s->n; i++) {
        struct candidate *k = &s->of[i];
        struct sealed shown[MEMBERS_MAX];
        size_t n = 0;

        for (int j = 0; j < s->n; j++)
            if (s->of[j].is_asked && sealed_cmp(&s->of[j].sealed, &k->sealed) <= 0)
                shown[n++] = s->of[j].sealed;
        k->is_proven = seals_suffice(s->record, shown, n);
        k->has_sealed = k->counts = k->is_ready = k->is_willing = k->eligible && (sealed >> i & 1);
        k->backlog_bytes = 0;
    }
    return elect(s);
}

/* One without a backlog is promoted first, and copies the little WAL that it may lack. */
static bool replays_too_long(const struct succession *s, const struct candidate *k)
{
    for (const struct candidate *other = s->of; other < s->of + s->n && k->backlog_bytes > 0; other++)
        if (other->eligible && other->backlog_bytes == 0 &&
            other->sealed.lsn + SUCCESSION_BACKLOG_BYTES >= k->sealed.lsn)
            return !MUTANT(REPLAY_UNFORESEEN);
    return false;
}

/* The positions were read at different moments, so a small lead must not hide a defect. */
static lsn_t expect_position(const struct succession *s, const struct candidate *k)
{
    lsn_t lsn = k->sealed.lsn;
    for (const struct candidate *other = s->of; other < s->of + s->n && k->is_streaming; other++)
        if (other->eligible && other->defects > k->defects && other->sealed.lsn > lsn &&
            (other->sealed.lsn - k->sealed.lsn) >> LEAD_SHIFT == 0 && !MUTANT(LEAD_HIDES_DEFECT))
            lsn = other->sealed.lsn;
    return lsn;
}

/* Returns the bit of the winner if the members in `level` receive the WAL up to `end`, and `lucky` a little more. */
static uint32_t suppose_wal(const struct succession *s, lsn_t end, int lucky, uint32_t level)
{
    struct succession trial = *s;
    for (int i = 0; i < s->n; i++) {
        struct candidate *k = &trial.of[i];
        if (k->is_streaming && k->sealed.lsn + SUCCESSION_BACKLOG_BYTES >= end &&
            (i == lucky || level >> i & 1))
            k->sealed.lsn = end + (i == lucky);
    }

    int who = suppose_seals(&trial, UINT32_MAX).who;
    return who < 0 ? 0 : 1U << who;
}

static uint32_t find_rivals(const struct succession *s)
{
    lsn_t furthest = 0;
    uint32_t eligible = 0, rivals = 0;
    for (int i = 0; i < s->n; i++) {
        eligible |= s->of[i].eligible ? 1U << i : 0;
        if (s->of[i].eligible && s->of[i].sealed.lsn > furthest)
            furthest = s->of[i].sealed.lsn;
    }

    for (const struct candidate *k = s->of; k < s->of + s->n; k++) {
        /* If a member that cannot be promoted has the last commits, the standby that copies them first wins. */
        bool is_source = k->is_asked && !k->eligible && (k->is_streaming || k->sealed.lsn > furthest) &&
                         (s->record->durability == DURABILITY_ASYNC || seal_needed(s->record, k->sealed.id));
        if (is_source || (k->eligible && k->is_unreachable && k->is_fit_guessed))
            return eligible;
    }

    for (int lucky = -1; lucky < s->n; lucky++)
        if (lucky < 0 || s->of[lucky].eligible)
            rivals |= suppose_wal(s, furthest, lucky, UINT32_MAX) | suppose_wal(s, furthest, lucky, 0);
    return rivals;
}

static struct choice foresee(const struct succession *s)
{
    struct succession likely = *s;
    uint32_t quick = 0, awaited = 0;
    for (int i = 0; i < s->n; i++) {
        const struct candidate *k = &s->of[i];
        likely.of[i].sealed.lsn = expect_position(s, k);
        quick |= replays_too_long(s, k) ? 0 : 1U << i;
        awaited |= k->is_awaited || MUTANT(UNAWAITED_FORESEEN) ? 1U << i : 0;
    }

    /* An election goes on without those that it does not wait for, if it can. */
    struct choice out = suppose_seals(&likely, quick & awaited);
    if (out.who < 0)
        out = suppose_seals(&likely, awaited = quick);
    if (out.who < 0)
        return out;

    for (int i = 0; i < s->n; i++)
        if (!(quick >> i & 1))
            out.why[i] = "backlog";
        else if (!(awaited >> i & 1))
            out.why[i] = s->of[i].confirms ? "region" : "confirms";
    out.rivals = MUTANT(RIVALS_UNFORESEEN) ? 0 : find_rivals(s) & ~(1U << out.who);
    return out;
}

struct choice succession_choose(const struct succession *s)
{
    return s->occasion == OCCASION_FORECAST ? foresee(s) : elect(s);
}

int succession_find_furthest(const struct succession *s)
{
    return find_best(s, has_seal);
}

/* ---- who asks first ---------------------------------------------------------------------------------------------- */

/* The choice among the seals would pass over a standby with much to replay. */
static struct candidate blur(struct candidate k)
{
    enum { BACKLOG_SHIFT = 24 };
    k.sealed.lsn >>= LEAD_SHIFT;
    k.backlog_bytes >>= BACKLOG_SHIFT;
    k.synchronous = false;
    return k;
}

/* One that confirms nothing comes after those that do, which never wait for it. */
int succession_rank(const struct succession *s, int member)
{
    enum { NAMED_TURNS = 4 };
    const struct candidate self = blur(s->of[member]);
    int rank = self.eligible ? 0 : 1;

    for (int i = 0; i < s->n && !self.named; i++) {
        if (i == member || !s->of[i].eligible)
            continue;

        const struct candidate other = blur(s->of[i]);
        if (other.named)
            rank += NAMED_TURNS;
        else if (s->record->durability != DURABILITY_ASYNC && other.confirms != self.confirms)
            rank += other.confirms;
        else
            rank += candidate_cmp(&other, &self, NULL) < 0 && !MUTANT(ALL_ASK_FIRST);
    }
    return rank;
}
