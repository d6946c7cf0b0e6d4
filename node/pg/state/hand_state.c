#include "node/pg/state/hand_state.h"

#include <poll.h>
#include <stdarg.h>
#include <sys/eventfd.h>
#include <sys/fsuid.h>
#include <unistd.h>

#include "mesh/io/system/log.h"
#include "node/pg/state/hand_lock.h"

/* hand_in_time() stops waiting for the lease, and fails the goal, this long after the goal's deadline. */
enum { LATE_MS = 2000 };
/* This process has stood still if hand_note_awake() was not called for so long, which is over two of its
 * intervals. */
enum { PAUSE_MS = 600 };

/* ---- utilities ----------------------------------------------------------------------------------------- */

const struct hand_member *hand_member(const struct hand *h, member_id id)
{
    return hand_member_find(h->setup.members, h->setup.n_members, id);
}

bool hand_path(char out[static FILE_PATH_SIZE], const char *dir, const char *fmt, ...)
{
    int n = snprintf(out, FILE_PATH_SIZE, "%s/", dir);
    if (n < 0 || n >= FILE_PATH_SIZE)
        return false;
    va_list args;
    va_start(args, fmt);
    int m = vsnprintf(out + n, (size_t)(FILE_PATH_SIZE - n), fmt, args);
    va_end(args);
    return m >= 0 && m < FILE_PATH_SIZE - n;
}

int64_t hand_ms_since(instant t)
{
    return instant_is_never(t) ? INT64_MAX / 2 : span_to_ms(instant_elapsed_most(fence_now(), t));
}

bool hand_wait(struct hand *h, int fd, short events, int timeout_ms)
{
    HAND_ASSERT_UNLOCKED(h);

    struct pollfd p[2] = {{.fd = h->wake, .events = POLLIN}, {.fd = fd, .events = events}};
    if (atomic_load(&h->interrupt))
        return false;
    poll(p, 2, timeout_ms);
    eventfd_t count;
    if (p[0].revents)
        eventfd_read(h->wake, &count);
    return !atomic_load(&h->interrupt);
}

bool hand_ends(const struct hand *h)
{
    struct pollfd p = {.fd = h->end, .events = POLLIN};
    return poll(&p, 1, 0) > 0;
}

/* ---- reporting the observed state to the core ---------------------------------------------------------- */

void hand_edit(struct hand *h)
{
    HAND_ASSERT_UNLOCKED(h);
    pthread_mutex_lock(&h->lock);
}

/* Any thread may be the first to run after a pause, so each one checks before it reports a duration. */
static void discount_pause(struct hand *h)
{
    if (instant_is_never(h->awake))
        return;
    instant now = fence_now();
    span gap = instant_elapsed_most(now, h->awake);
    h->awake = now;
    if (span_to_ms(gap) < PAUSE_MS)
        return;
    h->paused_ms += span_to_ms(gap);
    h->answered = instant_min(instant_add(h->answered, gap), now);
}

void hand_note_awake(struct hand *h)
{
    HAND_ASSERT_LOCKED(h);

    discount_pause(h);
    h->awake = fence_now();
}

uint32_t hand_read_epoch(struct hand *h)
{
    HAND_ASSERT_UNLOCKED(h);

    pthread_mutex_lock(&h->lock);
    discount_pause(h);
    uint32_t paused_ms = (uint32_t)h->paused_ms;
    pthread_mutex_unlock(&h->lock);
    return paused_ms + atomic_load(&h->setup.page->freezes) + atomic_load(&h->setup.page->thaws);
}

/* Sets sample.answering from the latest liveness tests.  While the guard process has frozen PostgreSQL, the previous
 * value is kept, because a frozen server cannot answer. */
static void judge_answering(struct hand *h)
{
    struct pg_sample *s = &h->sample;
    s->frozen = atomic_load(&h->setup.page->frozen) != 0;
    if (s->phase != PG_PRIMARY && s->phase != PG_RECOVERY)
        s->answering = false;
    else if (!s->frozen)
        s->answering = h->writer_ok && h->fresh_ok;
    if (s->frozen)
        h->answered = fence_now();
    int64_t silent = hand_ms_since(h->answered);
    s->unanswered_ms = h->writer_ok || instant_is_never(h->answered)
                           ? 0
                           : (uint32_t)(silent < INT32_MAX ? silent : INT32_MAX);
    if (h->receiver_known && s->upstream != MEMBER_NONE) {
        int64_t age = hand_ms_since(h->receiver_heard);
        s->upstream_age_ms = age > 3600000 ? EVIDENCE_NEVER : (uint32_t)age;
    } else {
        s->upstream_age_ms = EVIDENCE_NEVER;
    }
}

/* Reports how late the guard process has been scheduled.  The delay uses up part of the `fence` setting, the time
 * within which the guard must stop PostgreSQL when the lease expires. */
static void judge_guard(struct hand *h)
{
    uint32_t late = (uint32_t)(atomic_load(&h->setup.page->late_ns) / 1000000);
    uint32_t fence = h->config->core.fence_ms;
    if (late >= fence / 2 && h->sample.guard_late_ms < fence / 2)
        log_event(LOG_LEVEL_WARNING, "guard_late",
                  "the guard was delayed by %u ms, and the \"fence\" setting gives it only %u ms to stop "
                  "PostgreSQL: raise \"fence\", or reduce the load on this host",
                  (unsigned)late, (unsigned)fence);
    h->sample.guard_late_ms = late;
}

bool hand_note_findings(struct hand *h, uint64_t tested, uint64_t found)
{
    HAND_ASSERT_LOCKED(h);

    struct pg_sample *s = &h->sample;
    uint64_t before = s->preflight;
    s->preflight = (before & ~tested) | (found & tested);

    /* This also discards an answer that arrives after its server has stopped. */
    if (!pg_applies_settings(s->phase, s->following.state) && s->phase != PG_PROMOTING) {
        s->preflight &= ~PREFLIGHT_OF_RUN;
        s->restart_for[0] = '\0';
    }
    return s->preflight != before;
}

/* These findings follow from facts that the hand keeps for other purposes. */
static void derive_findings(struct hand *h)
{
    uint64_t found = instant_due_any(fence_now(), h->forbidden) ? 0 : PREFLIGHT_FORBIDDEN;
    found |= h->sample.drift & DRIFT_RELOAD ? PREFLIGHT_RELOAD : 0;
    found |= atomic_load(&h->conf_refused) ? PREFLIGHT_CONFIGURATION : 0;
    hand_note_findings(h, PREFLIGHT_FORBIDDEN | PREFLIGHT_RELOAD | PREFLIGHT_CONFIGURATION, found);
}

void hand_post(struct hand *h)
{
    HAND_ASSERT_LOCKED(h);

    discount_pause(h);
    judge_answering(h);
    h->sample.standbys_age_ms = h->sample.n_standbys > 0 ? (uint32_t)hand_ms_since(h->standbys_read) : 0;
    derive_findings(h);
    judge_guard(h);
    if (h->sample.timeline_max < atomic_load(&h->archive_timeline))
        h->sample.timeline_max = atomic_load(&h->archive_timeline);
    /* Post while holding the lock.  Otherwise an older report could overtake a newer one, and the core would
     * see counters go backwards. */
    uint64_t system_id = h->sample.system_id;
    h->sample.system_id = pg_restores_map_id(h->data_id, system_id);
    h->setup.post(h->setup.post_arg, &h->sample);
    h->sample.system_id = system_id;
    pthread_mutex_unlock(&h->lock);
}

bool hand_set_finding(struct hand *h, uint64_t finding, bool found)
{
    hand_edit(h);
    bool has_changed = hand_note_findings(h, finding, found ? finding : 0);
    hand_post_if(h, has_changed);
    return has_changed;
}

bool hand_has_finding(struct hand *h, uint64_t finding)
{
    return (hand_sample(h).preflight & finding) != 0;
}

struct pg_sample hand_sample(struct hand *h)
{
    HAND_ASSERT_UNLOCKED(h);

    pthread_mutex_lock(&h->lock);
    struct pg_sample copy = h->sample;
    pthread_mutex_unlock(&h->lock);
    return copy;
}

enum pg_phase hand_phase_now(struct hand *h)
{
    return hand_sample(h).phase;
}

void hand_phase(struct hand *h, enum pg_phase phase)
{
    hand_edit(h);
    struct pg_sample *s = &h->sample;
    if (s->phase != phase) {
        log_event(LOG_LEVEL_INFO, "postgres", "PostgreSQL: %s", pg_phase_name(phase));
        h->phase_since = fence_now();

        /* A server that has just come up counts as answering, and its probe timeouts start now. */
        h->writer_ok = h->fresh_ok = phase == PG_PRIMARY || phase == PG_RECOVERY;
        h->answered = h->phase_since;
        h->halt.looks = 0;
        s->halted = false;

        /* Forget what was true only in another phase. */
        if (phase != PG_RECOVERY) {
            s->sealed = false;
            s->upstream = MEMBER_NONE;
            h->receiver_known = false;
        }
        if (phase != PG_PRIMARY)
            s->n_standbys = 0;
        if (phase != PG_DOWN && phase != PG_ABSENT)
            s->confirmed_dead = s->clean = s->child_crashed = false;
    }

    s->phase = phase;
    hand_post(h);

    /* The other threads act on the phase, and should not wait for their next turn. */
    for (int i = 0; i < HAND_NUDGES; i++)
        eventfd_write(h->nudge[i], 1);
}

static void tell_failure(struct hand *h)
{
    HAND_ASSERT_LOCKED(h);

    uint32_t times;
    char again[64] = "";
    h->sample.goal_failures++;
    if (!hand_told_failed(&h->told, h->goal.kind, h->sample.detail, fence_now(), &times))
        return;
    if (times)
        snprintf(again, sizeof again, " (repeated %u times since it was last logged)", (unsigned)times);
    log_event(LOG_LEVEL_ERROR, "goal_failed", "%s: %s%s", pg_goal_name(h->goal.kind), h->sample.detail,
              again);
}

void hand_progress(struct hand *h, enum pg_progress progress, const char *fmt, ...)
{
    /* When GOAL_DOWN is reached, keep sample.detail, which says why the server was stopped (pg_act.c). */
    bool told = progress == PG_GOAL_REACHED && h->goal.kind == GOAL_DOWN;
    hand_edit(h);
    if (fmt[0] && !told) {
        va_list args;
        va_start(args, fmt);
        vsnprintf(h->sample.detail, sizeof h->sample.detail, fmt, args);
        va_end(args);
    } else if (progress == PG_GOAL_REACHED && !told) {
        h->sample.detail[0] = '\0';
    }
    if (progress == PG_GOAL_FAILED && h->sample.progress != progress)
        tell_failure(h);
    else if (progress == PG_GOAL_REACHED)
        hand_told_reached(&h->told);
    h->sample.progress = progress;
    h->sample.goal_seq = h->goal.seq;
    hand_post(h);
}

void hand_files_as_postgres(const struct hand *h, bool on)
{
    if (!h->drop)
        return;
    setfsgid(on ? h->gid : getegid());
    setfsuid(on ? h->uid : geteuid());
}

/* ---- the current goal ---------------------------------------------------------------------------------- */

enum pg_outcome hand_fail(struct hand *h, const char *fmt, ...)
{
    char text[PG_DETAIL_SIZE];
    va_list args;
    va_start(args, fmt);
    vsnprintf(text, sizeof text, fmt, args);
    va_end(args);
    hand_progress(h, PG_GOAL_FAILED, "%s", text);
    return OUTCOME_FAILED;
}

enum pg_outcome hand_fail_on_host(struct hand *h, const char *why)
{
    hand_edit(h);
    h->sample.blames_host = true;
    pthread_mutex_unlock(&h->lock);
    return hand_fail(h, "%s", why);
}

enum pg_outcome hand_in_time(struct hand *h)
{
    /* While we hold the lease for the goal's term, ignore the goal's deadline (not_after).  The core has renewed the
     * lease since it set the goal, and would have interrupted a goal that it no longer wants. */
    if (fence_page_held(h->setup.page, h->goal.term) && !atomic_load(&h->interrupt))
        return OUTCOME_AGAIN;
    bool late = !instant_is_never(h->goal.not_after) && instant_due_any(fence_now(), h->goal.not_after);
    if (late && hand_ms_since(h->goal.not_after) > LATE_MS)
        return hand_fail(h, "this member no longer holds the lease");
    return OUTCOME_LATER;
}
