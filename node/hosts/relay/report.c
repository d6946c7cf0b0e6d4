/* report.c: see report.h. */
#include "node/hosts/relay/report.h"

enum {
    SUMS_MS = 1000,  /* between two reports; the member's answer also shows that it lives */
    HOLDING_MS = 100 /* the same during a switchover */
};

static json_t *sums_json(const struct relay_sum *sums, int n, struct relay_outage outage,
                         const char *old_host)
{
    json_t *sites = json_array();
    for (int i = 0; i < n; i++) {
        const struct relay_sum *r = &sums[i];
        json_array_append_new(sites, json_pack("{s:s, s:I, s:I, s:I, s:I, s:I, s:I, s:I}", "site", r->site,
                                               "up", (json_int_t)r->up, "connected",
                                               (json_int_t)r->contact[CONTACT_CONNECTED], "stalled",
                                               (json_int_t)r->contact[CONTACT_STALLED], "connecting",
                                               (json_int_t)r->contact[CONTACT_CONNECTING], "none",
                                               (json_int_t)r->contact[CONTACT_NONE], "poolers",
                                               (json_int_t)r->poolers, "holding", (json_int_t)r->holding));
    }
    return json_pack("{s:s, s:o, s:I, s:I, s:s}", "command", "hosts", "sites", sites, "outage_term",
                     (json_int_t)outage.term, "outage_ms", (json_int_t)outage.ms, "old_host", old_host);
}

/* A primary that steps down waits for the word that all poolers hold: it is told at once. */
void report_hosts(struct served *of, int epoll, instant now)
{
    struct relay_sum sums[RELAY_SITES_MAX];
    uint64_t version = relay_sums_version(of->relay, of->index);
    span since = instant_elapsed_least(now, of->told_at);
    if (version == of->told && since.ns < span_ms(SUMS_MS).ns)
        return;
    uint32_t poolers = 0, holding = 0;
    int n = relay_sums(of->relay, of->index, sums);
    for (int i = 0; i < n; i++) {
        poolers += sums[i].poolers;
        holding += sums[i].holding;
    }
    bool all = poolers > 0 && holding == poolers;
    bool draining = holding > 0 && !all;
    if (since.ns < span_ms(all != of->told_holding || draining ? HOLDING_MS : SUMS_MS).ns)
        return;
    json_t *report =
        sums_json(sums, n, relay_outage(of->relay, of->index), relay_find_old_host(of->relay, of->index));
    const struct relay_names lost = relay_find_lost(of->relay, of->index, now);
    json_object_set_new(report, "lost", json_integer(lost.n));
    json_object_set_new(report, "lost_names", json_string(lost.text));
    json_object_set_new(report, "open_names", json_string(relay_find_open(of->relay, of->index).text));
    if (!control_client_ask(&of->word, of->control, report, epoll, of))
        return;
    of->told = version;
    of->told_at = now;
    of->told_holding = all;
}
