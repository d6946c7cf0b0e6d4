#include "node/pg/replication/pg_upstream.h"

#include <stdio.h>
#include <string.h>

#include "mesh/io/system/log.h"
#include "node/pg/wal/pg_wal_compare.h"
#include "node/pg/replication/pg_stall_watch.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/server/pg_conn.h"
#include "node/pg/server/pg_conn_cache.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/state/pg_network.h"

enum {
    KNOCK_MS = 2000,
    KNOCK_EVERY_MS = 3000, /* how often we test an upstream from which no WAL arrives */
    /* The first comparisons give up soon, so that the receiver stops before a crashed primary returns with less
     * WAL. */
    COMPARE_LEAST_MS = 500,
    COMPARE_MOST_MS = 3000,
    /* The standby may not stream until a comparison succeeds, so the first retries are quick. */
    RETRY_LEAST_MS = 20,
    RETRY_MOST_MS = 500,
    GRACE_MS = 100, /* how long streaming may pause, as at a timeline switch, before we recheck our WAL */
    ASK_MS = 1000,
    SILENT_MS = 700, /* The upstream counts as silent after this long; a primary writes WAL every 250 ms. */
    WAY_EVERY_MS = 500
};

/* Reports why the standby is not streaming; "" clears the reason.  Returns true if the text has changed. */
static bool put_detail(struct hand *h, const char *detail)
{
    hand_edit(h);
    bool news = strncmp(h->sample.detail, detail, sizeof h->sample.detail - 1) != 0;
    snprintf(h->sample.detail, sizeof h->sample.detail, "%.*s", PG_DETAIL_SIZE - 1, detail);
    h->upstream.refuses = detail[0] != '\0';
    hand_post(h);
    return news;
}

static void clear_refusal(struct hand *h)
{
    if (h->upstream.refuses)
        put_detail(h, "");
}

static void ask_upstream(struct hand *h)
{
    enum pg_conn_trouble trouble;
    char why[PG_DETAIL_SIZE] = "", detail[2 * PG_DETAIL_SIZE];
    const struct hand_member *up = hand_member(h, h->goal.upstream);
    if (!up || !up->pg.host[0])
        return;
    PGconn *c = pg_conn_open(h, PG_CONN_UPSTREAM, up, KNOCK_MS, true, &trouble, why, sizeof why);
    PQfinish(c);
    if (c || trouble == PG_CONN_STARTING || atomic_load(&h->interrupt)) {
        clear_refusal(h);
        return;
    }
    snprintf(detail, sizeof detail, "%s %s: %s", up->name,
             trouble == PG_CONN_REFUSED ? "refuses replication" : "does not answer", why);
    if (put_detail(h, detail))
        log_event(LOG_LEVEL_WARNING, "not_streaming", "%s", detail);
}

/* ---- two networks ---- */

unsigned pg_upstream_way(struct hand *h, const struct hand_member *up)
{
    unsigned now = h->conf_known && h->conf.upstream == up ? h->conf.way : 0;
    if (!pg_network_is_choice(up))
        return 0;
    PGresult *r = pg_conn_query(h, pg_conn_cache_control(h),
                                "SELECT sender_host, sender_port FROM pg_stat_wal_receiver", ASK_MS, true);
    const char *host = pg_conn_text(r, 0, "sender_host");
    uint64_t port = pg_conn_number(r, 0, "sender_port");
    bool first = pg_network_is(h, up, 0, host, port), second = pg_network_is(h, up, 1, host, port);
    if (first != second) /* With TLS both addresses may have the same host name. */
        now = second;
    PQclear(r);
    return pg_network_find(h, up, now);
}

static bool upstream_is_silent(struct hand *h)
{
    hand_edit(h);
    bool silent = h->sample.upstream == MEMBER_NONE || !h->receiver_known ||
                  hand_ms_since(h->receiver_heard) > SILENT_MS;
    pthread_mutex_unlock(&h->lock);
    return silent;
}

/* Switches replication to the upstream's other address if no WAL arrives and only that address answers. */
static void watch_networks(struct hand *h)
{
    struct problem why = {0};
    struct pg_config_state s = h->conf;
    if (!h->conf_known || s.sealed || !s.upstream || !pg_network_is_choice(s.upstream) ||
        !instant_due_any(fence_now(), h->upstream.way_at) || !upstream_is_silent(h))
        return;
    s.way = pg_upstream_way(h, s.upstream);
    h->upstream.way_at = instant_add(fence_now(), span_ms(WAY_EVERY_MS));
    if (s.way == h->conf.way || atomic_load(&h->interrupt))
        return;
    if (!pg_process_reconfigure(h, &s, &why)) {
        log_problem(LOG_LEVEL_WARNING, "network_kept", &why);
        return;
    }
    log_event(LOG_LEVEL_WARNING, "network_changed",
              "%s does not answer at %s: streaming WAL from its other address, %s, instead", s.upstream->name,
              hand_member_at(s.upstream, !s.way)->host, hand_member_at(s.upstream, s.way)->host);
}

/* ---- the contents of the WAL ---- */

static int clamp_ms(int64_t ms, int least, int most)
{
    if (ms < least)
        return least;
    return ms < most ? (int)ms : most;
}

static void report_divergence(struct hand *h, const struct hand_member *primary)
{
    log_event(LOG_LEVEL_ERROR, "wal_differs",
              "this standby has WAL that primary %s lacks, and receives no WAL from it", primary->name);
    hand_edit(h);
    h->sample.diverged_term = h->goal.term;
    hand_post(h);
}

/* Compares our WAL with the primary's, schedules the next comparison, and returns whether we may stream.  The first
 * attempts have a short timeout, so that the WAL receiver is stopped before a crashed primary can restart with less
 * WAL. */
static bool compare_wal(struct hand *h, const struct hand_member *primary)
{
    struct pg_content *c = &h->content;
    const instant began = fence_now();
    int64_t failing_ms = instant_is_never(c->failing_since) ? 0 : hand_ms_since(c->failing_since);
    int timeout_ms =
        clamp_ms(COMPARE_LEAST_MS + 2 * (int64_t)c->took_ms + failing_ms / 4, 0, COMPARE_MOST_MS);
    enum wal_match match = pg_wal_compare(h, primary, UINT64_MAX, timeout_ms);
    int pause_ms = KNOCK_EVERY_MS;
    if (match == WAL_UNANSWERED) {
        pause_ms = clamp_ms(failing_ms / 20, RETRY_LEAST_MS, RETRY_MOST_MS);
        c->failing_since = instant_is_never(c->failing_since) ? began : c->failing_since;
    } else {
        c->failing_since = instant_never();
        c->took_ms = clamp_ms(hand_ms_since(began), 0, COMPARE_MOST_MS);
    }
    c->due = instant_add(fence_now(), span_ms(pause_ms));
    if (match == WAL_DIVERGED)
        report_divergence(h, primary);
    return pg_stream_is_permitted(match);
}

bool pg_upstream_may_stream(struct hand *h)
{
    struct pg_content *c = &h->content;
    const struct pg_goal *g = &h->goal;
    const struct hand_member *primary = hand_member(h, g->upstream);
    const member_id source = g->feeder != MEMBER_NONE ? g->feeder : g->upstream;
    const struct pg_sample seen = hand_sample(h);

    if (!primary || seen.distrusted || (seen.diverged_term && seen.diverged_term == g->term))
        return false;

    /* A new term, directory or source voids the last comparison.  A fresh copy, or WAL that the core knows to be
     * the primary's, may stream without one. */
    if (c->term != g->term || c->dir != g->dir || c->source != source) {
        bool just_copied = g->kind != GOAL_FOLLOW;
        bool is_prefix = just_copied || g->same_wal;
        c->term = g->term;
        c->dir = g->dir;
        c->source = source;
        c->may_stream = is_prefix || !h->conf_known; /* The standby may already be streaming. */
        c->due = instant_add(fence_now(), span_ms(is_prefix ? KNOCK_EVERY_MS : 0));
        c->failing_since = instant_never();
    }

    /* The comparison is put off for as long as the stream lasts. */
    if (c->may_stream && hand_sample(h).upstream == source)
        c->due = instant_add(fence_now(), span_ms(GRACE_MS));
    else if (g->defer) {
        c->may_stream = false;
        c->due = fence_now();
    } else if (instant_due_any(fence_now(), c->due))
        c->may_stream = compare_wal(h, primary) ||
                        (c->may_stream && !hand_sample(h).diverged_term && hand_sample(h).upstream == source);
    return c->may_stream;
}

/* Finds out why a standby gets no WAL, or cannot replay it. */
static void explain_starvation(struct hand *h)
{
    bool streams = hand_sample(h).upstream != MEMBER_NONE;
    if (streams)
        clear_refusal(h);
    if (streams || hand_ms_since(h->phase_since) < KNOCK_EVERY_MS)
        h->upstream.knocked = fence_now();
    if (hand_ms_since(h->upstream.knocked) >= KNOCK_EVERY_MS && hand_sample(h).progress == PG_GOAL_REACHED) {
        ask_upstream(h);
        h->upstream.knocked = fence_now();
    }
    if (!h->conf.sealed)
        pg_stall_watch(h);
}

int pg_upstream_tend(struct hand *h, int tick_ms)
{
    if (h->reached && pg_upstream_may_stream(h) == h->conf.sealed)
        return 0;
    watch_networks(h);
    explain_starvation(h);
    if (!h->reached || !h->conf.sealed || hand_sample(h).diverged_term)
        return tick_ms;
    return clamp_ms(span_to_ms(instant_elapsed_least(h->content.due, fence_now())), RETRY_LEAST_MS, tick_ms);
}
