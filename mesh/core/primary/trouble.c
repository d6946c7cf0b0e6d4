/* trouble.c: see trouble.h. */
#include "mesh/core/primary/trouble.h"

#include "mesh/core/consensus/data_loss.h"
#include "mesh/core/consensus/takeover.h"
#include "mesh/core/state/member_fitness.h"
#include "mesh/core/state/members.h"
#include "mesh/core/trouble/trouble_news.h"
#include "mesh/core/state/vote_file.h"
#include "mesh/core/state/log_view.h"

/* The PostgreSQL manager needs a moment to begin a clean shutdown, and the guard must not kill the server before. */
enum { SHUT_DOWN_MS = 2000 };
/* The test writes need about ten seconds for this much WAL, so it is the work of applications if it comes sooner. */
enum { USED_BYTES = 4096, USED_WITHIN_MS = 4000 };

static int64_t count_ms(const struct core *c, instant since)
{
    return instant_is_never(since) ? INT64_MAX : span_to_ms(instant_elapsed_least(c->now, since));
}

/* Returns the members that are heard, as a mask. */
static uint32_t find_present_members(const struct core *c)
{
    uint32_t mask = 1U << c->self_index;
    for (int i = 0; i < c->n_members; i++)
        if (peer_fresh(c, i, span_ms(c->set.lease_ms)))
            mask |= 1U << i;
    return mask;
}

/* Returns those of them whose disks are not known to be slow.  An election needs only our vote, and not our data.  A released
 * version does not report its disk, but it falls silent if its vote file's disk stalls. */
static uint32_t find_quick_members(const struct core *c, int64_t silent_ms)
{
    uint32_t mask = find_present_members(c);
    for (int i = 0; i < c->n_members; i++) {
        uint32_t ms = i == c->self_index ? vote_file_measure_write(c) : c->peers[i].beat.disk_ms;
        if (!give_up_disk_is_quick(ms, silent_ms, c->set.answer_timeout_ms))
            mask &= ~(1U << i);
    }
    return mask;
}

/* Returns those whose disks are quick by any measure, and whose votes have been stored quickly of late. */
static uint32_t find_sound_members(const struct core *c)
{
    if (MUTANT(SICK_SUCCESSOR))
        return UINT32_MAX;

    uint32_t mask = find_quick_members(c, 0);
    for (int i = 0; i < c->n_members; i++) {
        struct pg_report report = member_report(c, i);

        /* A standby has less to write than it would as the primary, so its disk needs a margin. */
        bool is_strained =
            report.phase == PG_RECOVERY &&
            !give_up_disk_is_quick(2 * (int64_t)c->peers[i].beat.disk_ms, 0, c->set.answer_timeout_ms);
        if ((report.preflight & PREFLIGHT_STATE_DISK) || is_strained)
            mask &= ~(1U << i);
    }
    return mask;
}

bool trouble_is_replaceable_by(const struct core *c, int i)
{
    struct fitness fit = member_fitness_assess(c, i, UINT32_MAX);
    return fit.loss_bytes == 0 && !takeover_needs_order(c) &&
           member_fitness_find_successors(c, find_quick_members(c, 0)).committing != 0;
}

bool trouble_has_fit_successor(const struct core *c)
{
    return !takeover_needs_order(c) && !data_loss_forbids_release(c) &&
           member_fitness_find_successors(c, UINT32_MAX).fit != 0;
}

/* Returns the longest current wait for one of this server's disks. */
static uint32_t find_longest_wait(const struct core *c, const char **why)
{
    uint32_t ms = vote_file_measure_wait(c);
    *why = "the state" TROUBLE_DISK_STALLED;
    if (c->disks.log_ms > ms) {
        ms = c->disks.log_ms;
        *why = "the log" TROUBLE_DISK_STALLED;
    }
    if (c->sample.disk_test_ms > ms) {
        ms = c->sample.disk_test_ms;
        *why = "the data or WAL" TROUBLE_DISK_STALLED;
    }
    return ms;
}

int64_t trouble_measure_stall(const struct core *c, const char **why)
{
    int64_t waited_ms = find_longest_wait(c, why);
    if (instant_is_never(c->hold.watch.stalled))
        return 0;

    /* A test that has failed reports an endless wait at once. */
    int64_t seen_ms = count_ms(c, c->hold.watch.stalled);
    return seen_ms < waited_ms ? seen_ms : waited_ms;
}

static lsn_t find_received(const struct core *c, member_id standby)
{
    const struct log_news *news = log_view_find_news(c, standby);
    if (news != NULL && news->witness == standby)
        return log_view_make_seal(c, news).lsn;

    int i = member_index(c, standby);
    return i < 0 || i == c->self_index ? 0 : c->peers[i].beat.pg.lsn;
}

/* Returns the position that as many standbys of the set have reached as a commit waits for. */
static lsn_t find_acknowledged(const struct core *c, const struct sync_set *set)
{
    lsn_t best = 0;
    for (int i = 0; i < set->n; i++) {
        lsn_t lsn = find_received(c, set->m[i].id);
        int reached = 0;
        for (int k = 0; k < set->n; k++)
            reached += find_received(c, set->m[k].id) >= lsn;
        if (reached >= set->k && lsn > best)
            best = lsn;
    }
    return best;
}

/* Tells whether commits could return since the last step.  The test writes keep the WAL growing.  The standbys are asked,
 * because our own probe may be waiting for the stalled disk. */
static bool note_acknowledgments(struct core *c)
{
    const struct record *r = decided(c);
    bool has_advanced = r->sync[0].n == 0;
    for (int k = 0; k <= (r->joint ? 1 : 0); k++) {
        lsn_t lsn = find_acknowledged(c, &r->sync[k]);
        has_advanced |= lsn != c->hold.watch.acknowledged[k];
        c->hold.watch.acknowledged[k] = lsn;
    }
    return has_advanced;
}

/* A primary whose new sessions hang may go on committing in the open ones.  Our own position is not enough,
 * because the probe may hang too, and that of the standbys is not, because they may be unable to connect. */
static void note_sent_wal(struct core *c)
{
    struct trouble_watch *w = &c->hold.watch;

    for (int i = 0; i < c->n_members; i++) {
        if (c->peers[i].beat.pg.lsn <= w->sent || !database_eligible(c, i))
            continue;
        w->sent = c->peers[i].beat.pg.lsn;
        w->sent_at = c->now;
    }

    if (w->sent >= w->used_sent + USED_BYTES || c->sample.lsn >= w->used_own + USED_BYTES) {
        w->used_sent = w->sent;
        w->used_own = c->sample.lsn;
        w->used_at = w->sent_at = c->now;
    }

    if (c->sample.commits_seen != w->commits_seen) {
        w->commits_seen = c->sample.commits_seen;
        w->committed = w->sent_at = c->now;
    }
}

static void keep_since(const struct core *c, instant *since, bool holds)
{
    if (!holds)
        *since = instant_never();
    else if (instant_is_never(*since))
        *since = c->now;
}

/* Adds up how late this primary has been while another server could have done better. */
static void observe_lateness(struct core *c, int64_t late_ms)
{
    struct trouble_watch *w = &c->hold.watch;
    if ((c->sample.loaded && !MUTANT(LOAD_IS_LATENESS)) || c->pause.ended_now)
        w->loaded = c->now;

    /* If both disks are slow, they are late in turn, so the standby is also watched between our own waits. */
    bool is_stalled = !instant_is_never(w->stalled);
    bool is_watched = late_ms > 0 || is_stalled || lateness_count(&w->lateness, LATENESS_TICKS) > 0;
    bool is_open = is_watched && member_fitness_find_successors(c, find_present_members(c)).committing != 0;
    bool is_sound = is_open && member_fitness_find_successors(c, find_sound_members(c)).sound != 0;
    if (is_watched && !is_sound)
        w->unsound = c->now;
    if (is_open && !is_sound) /* The others are slow too, so the cause is probably shared. */
        w->lateness = (struct lateness){0};

    int64_t unexcused_ms = count_ms(c, instant_max(w->loaded, w->unsound));
    lateness_note(&w->lateness, c->now, late_ms < unexcused_ms ? late_ms : unexcused_ms,
                  c->set.answer_timeout_ms);

    /* A server that is late itself writes no WAL, so its standbys show nothing. */
    keep_since(c, &w->blocked,
               is_stalled && is_sound && late_ms == 0 && !c->sample.frozen && !note_acknowledgments(c));
}

void trouble_observe(struct core *c, int64_t silent_ms)
{
    struct trouble_watch *w = &c->hold.watch;
    uint32_t quick = find_quick_members(c, silent_ms);
    uint32_t all = find_present_members(c);
    /* What happened while this process stood still is not known, so that time does not count as idleness. */
    if (c->sample.busy || c->pause.ended_now)
        w->worked = c->now;
    if (!give_up_disk_is_quick(vote_file_measure_disks(c), 0, c->set.answer_timeout_ms))
        w->own_disk_slow = c->now;
    if (quick != all && member_fitness_find_successors(c, all).able != 0 &&
        member_fitness_find_successors(c, quick).able == 0 && !MUTANT(SLOW_SUCCESSOR))
        w->successor_slow = c->now;
    note_sent_wal(c);
    member_fitness_observe(c);

    const char *why;
    bool is_writable = c->sample.phase == PG_PRIMARY;
    bool is_late = is_writable && !give_up_disk_is_quick(silent_ms, 0, c->set.answer_timeout_ms);
    bool is_stalled = is_writable && find_longest_wait(c, &why) > c->set.answer_timeout_ms / 2;
    keep_since(c, &w->stalled, is_stalled);
    if (w->is_late && !is_late)
        w->limped = c->now;
    w->is_late = is_late;

    /* The voters' tests delay the votes on slow disks, which is not worth it if nobody could take over. */
    bool is_ailing = is_late || (is_stalled && members_have_standby(c));
    c->speech.beat_now |= is_ailing && !w->is_ailing;
    w->is_ailing = is_ailing;

    observe_lateness(c, is_late ? silent_ms : 0);
    if (is_late && !c->hold.failing)
        vote_file_test(c, silent_ms);
}

/* Tells whether the voters that have not said that they shut down are too few for an election. */
static bool have_voters_left(const struct core *c)
{
    const struct voters *v = &decided(c)->voters;
    uint32_t remain = 0;
    bool any = false;
    for (int i = 0; i < v->n; i++) {
        int m = member_index(c, v->v[i].id);
        bool has_left = m >= 0 && m != c->self_index && c->peers[m].beat.farewell;
        any |= has_left;
        if (!has_left && m != c->self_index)
            remain |= 1U << i;
    }
    return any && !quorum_reached(v, remain);
}

static bool is_forced(const struct core *c)
{
    for (int i = 0; i < c->n_members; i++) {
        const struct heartbeat *h = &c->peers[i].beat;
        if (h->forcing && h->decided_term == decided(c)->term && c->members[i].role == ROLE_DATABASE &&
            peer_fresh(c, i, span_ms(c->set.lease_ms)))
            return true;
    }
    return false;
}

static enum remedy choose_remedy(const struct core *c, enum trouble trouble, int64_t lasted_ms,
                                 int64_t patience_ms)
{
    const struct trouble_watch *w = &c->hold.watch;
    struct successors any = member_fitness_find_successors(c, find_present_members(c));
    struct successors sound = member_fitness_find_successors(c, find_sound_members(c));

    /* When a shared stall ends, the standby's disk answers a moment before the primary does. */
    bool disks_are_quick = count_ms(c, w->successor_slow) > c->set.answer_timeout_ms;
    bool has_been_sound = count_ms(c, w->unsound) > c->set.answer_timeout_ms;

    /* A switchover must store its steps and write a checkpoint, and on a failing disk that would crash the server. */
    bool own_disks_answer = vote_file_measure_disks(c) < c->set.switchover_timeout_ms;

    bool needs_sound = trouble == TROUBLE_LIMPING || trouble == TROUBLE_STALLED;
    uint32_t fit = needs_sound ? sound.fit & sound.sound : any.fit;

    return give_up_choose_remedy(&(struct trouble_facts){
        .trouble = trouble,
        .lasted_ms = lasted_ms,
        .patience_ms = patience_ms,
        .idle_ms = count_ms(c, w->worked),
        .own_disk_ms = count_ms(c, w->own_disk_slow),
        .blocked_ms = instant_is_never(w->blocked) ? 0 : count_ms(c, w->blocked),
        .late_percent = lateness_count(&w->lateness, LATENESS_TICKS) * 100 / LATENESS_TICKS,
        .has_successor = disks_are_quick && any.able != 0,
        .has_sound_successor = has_been_sound && sound.sound != 0,
        .is_successor_fit = fit != 0,
        .prefers_restart = c->hold.restarted && c->set.on_crash != ON_CRASH_FAILOVER,
        .can_switch_over = own_disks_answer && sound.caught_up != 0,
        .has_switched_over = trouble_news_has_switched_over(c),
        .data_disk_hangs = c->sample.disk_test_ms > GIVE_UP_SILENT_MS,
        .is_used = count_ms(c, w->used_at) <= USED_WITHIN_MS,
        .is_loaded = count_ms(c, w->loaded) <= patience_ms,
        .is_async = decided(c)->durability == DURABILITY_ASYNC,
        .unsent_ms = count_ms(c, w->sent_at),
        .uncommitted_ms = count_ms(c, w->committed),
        .unwritten_ms = c->sample.unanswered_ms,
        .limped_ms = count_ms(c, w->limped),
        .is_needed_as_standby = any.committing == 0,
        .needs_order = takeover_needs_order(c),
        .is_forced = is_forced(c),
        .voters_left = have_voters_left(c),
        .repeats = trouble_news_count_repeats(c)});
}

uint32_t trouble_advise_switchover(const struct core *c, const char **why)
{
    int64_t patience_ms = c->set.answer_timeout_ms;
    int64_t stalled_ms = trouble_measure_stall(c, why);

    if (stalled_ms == 0 || choose_remedy(c, TROUBLE_STALLED, stalled_ms, patience_ms) != REMEDY_SWITCH_OVER) {
        *why = TROUBLE_OFTEN_LATE;
        if (!lateness_is_notable(&c->hold.watch.lateness) ||
            choose_remedy(c, TROUBLE_LIMPING, 0, patience_ms) != REMEDY_SWITCH_OVER)
            return 0;
    }
    return member_fitness_find_successors(c, find_sound_members(c)).caught_up;
}

bool trouble_needs_kill(const struct core *c, enum trouble trouble, int64_t lasted_ms, int64_t patience_ms)
{
    return choose_remedy(c, trouble, lasted_ms, patience_ms) == REMEDY_KILL;
}

void trouble_await_lease(struct core *c)
{
    struct trouble_watch *w = &c->hold.watch;
    if (lease_held(c) || !c->hold.asking) {
        w->lapsed = instant_never();
        w->shuts_down = false;
        return;
    }
    if (instant_is_never(w->lapsed))
        w->lapsed = c->now;

    /* An agent that is reloaded during a freeze must not begin the wait again. */
    int64_t lasted_ms = count_ms(c, w->lapsed);
    if (c->sample.frozen && c->sample.frozen_ms > lasted_ms)
        lasted_ms = c->sample.frozen_ms;

    enum remedy remedy = choose_remedy(c, TROUBLE_NO_LEASE, lasted_ms, 0);
    if (remedy == REMEDY_SHUT_DOWN && !w->shuts_down && c->sample.frozen) {
        w->shuts_down = true;
        event_emit(c, EV_VOTERS_LEFT, .term = decided(c)->term);
    }
    bool waits = remedy == REMEDY_WAIT || (w->shuts_down && lasted_ms < GIVE_UP_FROZEN_MS + SHUT_DOWN_MS);
    if (!waits || count_ms(c, w->guard_told) < span_to_ms(beat_interval(c)))
        return;
    /* The request is short and is repeated, so that the guard does not wait for long if this agent dies. */
    w->guard_told = c->now;
    struct effect *e = effect_add(c, EFFECT_STAY_FROZEN);
    e->until = instant_add(c->now, span_ms(c->set.lease_ms));
    e->term = decided(c)->term;
}
