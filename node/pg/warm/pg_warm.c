#include "node/pg/warm/pg_warm.h"

#include <poll.h>

#include "mesh/io/system/host_memory.h"
#include "mesh/io/system/log.h"
#include "node/pg/plan/pg_pace.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/warm/pg_warm_list.h"
#include "policy/warm.h"

enum {
    TURN_MS = 1000,

    /* The intervals grow with the work, so that its share of a processor stays the same. */
    LIST_EVERY_MS = 30000,
    LISTED_BUFFERS_PER_MS = 7, /* 5 minutes for 16 GB */
    PASS_EVERY_MS = 15000,
    PASS_MS_PER_CHUNK = 10,

    /* A list is worth making only if PostgreSQL has filled this many buffers at all, and since the previous list. */
    FIRST_LIST_BUFFERS = 2048,
    NEXT_LIST_BUFFERS = 64,
    FIRST_LIST_MS = 10000, /* A new primary's buffers say little about its applications. */

    READ_MAX_MS = 300000, /* A longer pass makes way for a newer list. */
    READ_REST_MIN_MS = 3, /* about 300 requests a second */
    CHUNKS_PER_REST = 256,
    /* A single failure is usual when the primary stops. */
    LASTING_FAILURES = 2
};

struct warmer {
    struct hand *h;
    struct warm_report report;

    /* These describe the current run of the server in one role. */
    pid_t postmaster;
    enum pg_phase phase;
    instant list_at, pass_at;
    uint64_t listed_allocations;
    uint16_t fetched, measured; /* the lists in our file, and behind report.percent */
    instant current_at;         /* when the primary last offered the measured one */
    int failures;
    bool has_passed;

    bool is_cache_hidden; /* The kernel did not show the last pages that we read as cached, as on ZFS. */
};

struct pass {
    FILE *list;
    int64_t chunks, pages, missing;
    instant rested;
    int unrested_chunks;
};

static _Atomic uint16_t offered_list;

void pg_warm_note_offer(uint16_t list)
{
    atomic_store(&offered_list, list);
}

static void report_state(struct warmer *w, enum warm_state state)
{
    uint16_t offered = atomic_load(&offered_list);
    if (offered != 0 && offered == w->measured)
        w->current_at = fence_now();

    w->report.state = state;
    struct warm_report report = w->report;
    if (!warm_is_current(report, offered, hand_ms_since(w->current_at)))
        report.percent = -1;

    hand_edit(w->h);
    w->h->sample.warm = warm_pack_report(report);
    pthread_mutex_unlock(&w->h->lock);
}

/* Returns false if the agent is stopping. */
static bool rest(const struct warmer *w, int64_t ms)
{
    return poll(&(struct pollfd){.fd = w->h->end, .events = POLLIN}, 1, (int)ms) <= 0;
}

static bool is_same_server(const struct warmer *w)
{
    return w->postmaster == w->h->postmaster && w->phase == hand_phase_now(w->h);
}

static bool may_read(struct hand *h)
{
    const struct pg_sample *s = &h->sample;
    struct warm_facts facts = {0};

    pthread_mutex_lock(&h->lock);
    facts.flush_ms = s->disk_test_ms > s->flush_us / 1000 ? s->disk_test_ms : s->flush_us / 1000;
    if (s->phase == PG_PRIMARY) {
        facts.is_settled = s->progress == PG_GOAL_REACHED && !h->goal.checkpoint && h->writer_ok;
    } else if (s->phase == PG_RECOVERY) {
        facts.is_settled = h->goal.kind == GOAL_FOLLOW && s->upstream != MEMBER_NONE;
        facts.unreplayed_bytes = s->lsn > s->replay_lsn && !h->goal.delayed ? s->lsn - s->replay_lsn : 0;
    }
    pthread_mutex_unlock(&h->lock);

    return warm_may_read(&facts);
}

/* ---- a pass over the list ---- */

/* Rests after a chunk of which `bytes` were read, and then for as long as the server needs its disk.  Returns false if
 * the pass must end. */
static bool pace_pass(struct warmer *w, struct pass *p, int64_t bytes)
{
    if (bytes == 0 && ++p->unrested_chunks < CHUNKS_PER_REST)
        return true;

    int64_t took_us = span_to_us(instant_elapsed_most(fence_now(), p->rested));
    int64_t ms = pg_pace_find_rest_ms(took_us, bytes, w->h->config->warm_rate);
    if (!rest(w, ms > READ_REST_MIN_MS ? ms : READ_REST_MIN_MS))
        return false;

    while (is_same_server(w) && !may_read(w->h)) {
        report_state(w, WARM_PAUSED);
        if (!rest(w, TURN_MS))
            return false;
    }

    p->rested = fence_now();
    p->unrested_chunks = 0;
    return is_same_server(w);
}

static void update_percent(struct warmer *w, const struct pass *p)
{
    w->measured = w->fetched;
    if (p->pages == 0 || (w->is_cache_hidden && p->missing > 0))
        w->report.percent = -1;
    else
        w->report.percent = p->missing > 0 ? (int)(100 * (p->pages - p->missing) / p->pages) : 100;
}

static bool count_missing_pages(struct warmer *w, struct pass *p)
{
    struct pg_warm_chunk chunk;
    while (pg_warm_list_read(p->list, &chunk)) {
        p->chunks++;
        p->pages += __builtin_popcount(chunk.pages);
        p->missing += __builtin_popcount(pg_warm_cache_find_missing(w->h, &chunk));
        if (!pace_pass(w, p, 0))
            return false;
    }

    update_percent(w, p);
    return true;
}

/* Returns false if the pass was cut short. */
static bool load_missing_pages(struct warmer *w, struct pass *p)
{
    /* Half of the kernel's cache is left to replay, and to the standby's own readers. */
    int64_t room = (host_memory_find_bytes() - (int64_t)hand_sample(w->h).shared_bytes) / 2;
    instant began = fence_now();
    struct pg_warm_chunk chunk;
    bool has_failed = false;

    if (fseek(p->list, 0, SEEK_SET) != 0)
        return true;
    while (pg_warm_list_read(p->list, &chunk)) {
        room -= pg_warm_cache_count_bytes(chunk.pages);
        if (room < 0)
            break;

        uint32_t missing = pg_warm_cache_find_missing(w->h, &chunk);
        if (missing != 0 && pg_warm_cache_load(w->h, &chunk, missing)) {
            w->is_cache_hidden = pg_warm_cache_find_missing(w->h, &chunk) == missing;
            p->missing -= w->is_cache_hidden ? 0 : __builtin_popcount(missing);
            update_percent(w, p);
            report_state(w, WARM_READING);
        } else if (missing != 0) {
            has_failed = true;
        }

        bool has_other_work = w->phase == PG_PRIMARY || atomic_load(&offered_list) != w->fetched;
        if (!pace_pass(w, p, pg_warm_cache_count_bytes(missing)) ||
            (has_other_work && hand_ms_since(began) > READ_MAX_MS))
            return false;
    }

    /* PostgreSQL may have read some of the missing pages before we came to them. */
    if (room >= 0 && !has_failed && !w->is_cache_hidden)
        w->report.percent = 100;
    return true;
}

static void run_pass(struct warmer *w)
{
    struct pass p = {.list = pg_warm_list_open(w->h), .rested = fence_now()};
    bool is_complete = true;

    if (p.list) {
        is_complete = count_missing_pages(w, &p) && (p.missing == 0 || load_missing_pages(w, &p));
        fclose(p.list);
    } else {
        w->report.percent = -1;
    }

    /* Where the cache is hidden, each pass reads the whole list again. */
    int64_t ms = (w->is_cache_hidden ? READ_MAX_MS : PASS_EVERY_MS) + p.chunks * PASS_MS_PER_CHUNK;
    w->pass_at = instant_add(fence_now(), span_ms(is_complete ? ms : 0));
    w->has_passed = true;
}

/* ---- the list ---- */

/* A single failure is usual when the primary stops, so only a lasting one is logged. */
static void note_failure(struct warmer *w, const char *action, const struct problem *why)
{
    if (++w->failures == LASTING_FAILURES)
        log_event(LOG_LEVEL_WARNING, "warm_failed", "could not %s for cache warming: %s", action, why->fact);
    if (w->failures < LASTING_FAILURES)
        w->list_at = instant_add(fence_now(), span_ms(FIRST_LIST_MS));
    else
        w->list_at = instant_add(fence_now(), span_ms(READ_MAX_MS));
}

static bool has_new_buffers(const struct warmer *w, const struct pg_sample *seen)
{
    /* After a reset of the statistics the difference wraps around, which causes a new list. */
    uint64_t filled = seen->buffer_allocations - w->listed_allocations;
    return filled >= (w->report.list == 0 ? FIRST_LIST_BUFFERS : NEXT_LIST_BUFFERS);
}

/* The standbys must not go on measuring themselves against a list that is no longer renewed. */
static void withdraw_list(struct warmer *w)
{
    w->report.list = 0;
    w->listed_allocations = 0;
}

static void offer_list(struct warmer *w)
{
    const struct pg_sample seen = hand_sample(w->h);
    struct problem why = {0};
    if (!has_new_buffers(w, &seen))
        return;

    if (!pg_warm_list_create(w->h, &why)) {
        note_failure(w, "list the shared buffers", &why);
        withdraw_list(w);
        return;
    }

    /* The clock makes the number differ from that of a previous agent or primary. */
    w->report.list = (uint16_t)(1 + fence_now().boot_ns / 1000 % UINT16_MAX);
    w->listed_allocations = seen.buffer_allocations;
    w->failures = 0;

    int64_t ms = (int64_t)(seen.shared_bytes / PG_WARM_PAGE_BYTES / LISTED_BUFFERS_PER_MS);
    w->list_at = instant_add(fence_now(), span_ms(ms > LIST_EVERY_MS ? ms : LIST_EVERY_MS));
}

static void fetch_list(struct warmer *w)
{
    uint16_t offered = atomic_load(&offered_list);
    struct problem why = {0};

    pthread_mutex_lock(&w->h->lock);
    const struct hand_member *primary = hand_member(w->h, w->h->goal.upstream);
    pthread_mutex_unlock(&w->h->lock);
    if (offered == 0 || offered == w->fetched || !primary)
        return;

    if (!pg_warm_list_fetch(w->h, primary, &why)) {
        note_failure(w, "fetch the primary's list of buffers", &why);
        return;
    }

    w->fetched = offered;
    w->failures = 0;
    w->pass_at = fence_now();
}

/* ---- the thread ---- */

static enum warm_state tend_primary(struct warmer *w)
{
    /* A server that was promoted or restarted first reads the last list that it has. */
    if (!w->has_passed)
        run_pass(w);
    else if (instant_due_any(fence_now(), w->list_at))
        offer_list(w);

    w->report.percent = -1;
    return w->failures >= LASTING_FAILURES ? WARM_UNAVAILABLE : WARM_IDLE;
}

static enum warm_state tend_standby(struct warmer *w)
{
    if (instant_due_any(fence_now(), w->list_at))
        fetch_list(w);
    if (instant_due_any(fence_now(), w->pass_at))
        run_pass(w);
    return WARM_IDLE;
}

/* A primary makes no list during a pause, however long that lasts. */
static enum warm_state pause_warming(struct warmer *w)
{
    const struct pg_sample seen = hand_sample(w->h);
    bool is_overdue = instant_due_any(fence_now(), instant_add(w->list_at, span_ms(LIST_EVERY_MS)));

    if (is_overdue && has_new_buffers(w, &seen))
        withdraw_list(w);
    return WARM_PAUSED;
}

static bool is_wanted(const struct warmer *w)
{
    const struct config *c = w->h->config;
    return w->phase == PG_PRIMARY || c->warm == CONFIG_WARM_ON || (c->core.confirms && c->core.delay_ms == 0);
}

static void start_over(struct warmer *w)
{
    struct hand *h = w->h;
    *w = (struct warmer){
        .h = h, .report.percent = -1, .postmaster = h->postmaster, .phase = hand_phase_now(h)};
    w->pass_at = fence_now();
    w->list_at = instant_add(fence_now(), span_ms(w->phase == PG_PRIMARY ? FIRST_LIST_MS : 0));
}

void *pg_warm_thread(void *hand)
{
    struct warmer w = {.h = hand};
    start_over(&w);

    while (w.h->config->warm != CONFIG_WARM_OFF && rest(&w, TURN_MS)) {
        if (!is_same_server(&w))
            start_over(&w);

        if (!is_wanted(&w))
            report_state(&w, WARM_OFF);
        else if (!may_read(w.h))
            report_state(&w, pause_warming(&w));
        else
            report_state(&w, w.phase == PG_PRIMARY ? tend_primary(&w) : tend_standby(&w));
    }
    return NULL;
}
