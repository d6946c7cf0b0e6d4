/* cluster.c: see cluster.h. */
#include "node/hosts/relay/cluster.h"

#include "mesh/io/system/json.h"
#include "mesh/io/system/log.h"
#include "mesh/io/util/text.h"
#include "policy/reform.h"

#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>

enum {
    AGAIN_MS = 500,      /* before a member that failed to answer is asked again */
    INTRODUCE_MS = 1000, /* before the relay announces itself again to a member that refused it */
    STALE_MS = 2500      /* a member that lives answers something every second: where we are, or the sums */
};

struct ballot served_ballot(const struct served *s)
{
    return s->n_steps ? s->steps[s->n_steps - 1].ballot : (struct ballot){0};
}

/* ---- questions ------------------------------------------------------------------------------------------------------- */

static json_t *build_question(const struct served *s)
{
    const struct ballot b = served_ballot(s);
    char nonce[17], roster[17];
    json_t *q = json_pack("{s:s}", "command", "follow");
    if (s->digest[0])
        json_object_set_new(q, "after", json_string(s->digest));
    if (s->n_steps) {
        snprintf(nonce, sizeof nonce, "%016llx", (unsigned long long)b.nonce);
        json_object_set_new(q, "ballot",
                            json_pack("{s:I, s:s, s:i}", "round", (json_int_t)b.round, "nonce", nonce,
                                      "member", (int)b.member));
    }
    if (s->roster_text) {
        snprintf(roster, sizeof roster, "%016llx", (unsigned long long)s->roster);
        json_object_set_new(q, "roster", json_string(roster));
    }
    return q;
}

/* The next question is answered at once, whether there is news or not: it tells that the member is back, and wants to hear the sums. */
static void note_failure(struct served *s, const char *why, instant now)
{
    s->digest[0] = '\0';
    if (s->answers || instant_is_never(s->again))
        log_event(LOG_LEVEL_WARNING, "member_silent",
                  "the member at control socket \"%s\" does not answer: %s", s->control, why);
    s->answers = s->listens = false;
    s->again = instant_add(now, span_ms(AGAIN_MS));
}

void served_drive(struct served *s, int epoll, instant now)
{
    if (!s->follow.asked && (instant_is_never(s->again) || instant_due_any(now, s->again)) &&
        !control_client_ask(&s->follow, s->control, build_question(s), epoll, s))
        note_failure(s, "it is not listening", now);
}

bool served_judge(struct served *s, instant now)
{
    uint8_t stale = !instant_is_never(s->heard) &&
                    (!s->answers || instant_elapsed_least(now, s->heard).ns >= span_ms(STALE_MS).ns);
    bool changed = stale != s->service.stale;
    s->service.stale = stale;
    return changed;
}

/* ---- answers --------------------------------------------------------------------------------------------------------- */

/* The one before last goes if it changed no voters: nobody needs it any more.  (Of the first one that is unknown.)  A re-formation takes the
 * place of all: hosts that know of it refuse what the former voters decided, and would never get beyond that. */
static bool keep_step(struct served *s, const struct step *step)
{
    const struct step *last = s->n_steps ? &s->steps[s->n_steps - 1] : NULL;
    if (last && ballot_cmp(step->ballot, last->ballot) <= 0)
        return true;
    if (ballot_reforms(step->ballot))
        s->n_steps = 0;
    if (s->n_steps > 1 && voters_equal(&last->record.voters, &last[-1].record.voters))
        s->n_steps--;
    struct step *more = realloc(s->steps, (size_t)(s->n_steps + 1) * sizeof *more);
    if (!more)
        return false;
    s->steps = more;
    more[s->n_steps++] = *step;
    return true;
}

static bool take_news(struct served *s, const json_t *answer)
{
    const char *hex = json_text(answer, "news");
    size_t digits = strlen(hex), n = digits / 2;
    uint8_t *bytes = malloc(n + 1);
    struct hosts_news *news = calloc(1, sizeof *news);
    bool good = bytes && news && n <= HOSTS_MESSAGE_MAX && hex_get(bytes, n, hex, digits) &&
                wire_get_hosts_news(news, bytes, n) && memcmp(&news->cluster, &s->id, sizeof s->id) == 0;
    for (int i = 0; good && i < news->n_steps; i++)
        good = keep_step(s, &news->steps[i]);
    if (good) {
        s->service = news->service;
        s->addresses_changed = s->addresses_changed || strcmp(s->addresses, news->addresses) != 0;
        memcpy(s->addresses, news->addresses, sizeof s->addresses);
    }
    free(bytes);
    free(news);
    return good;
}

static bool same_site_keys(const struct served *s, const struct gate_site_key *site_keys, int n)
{
    bool same = n == s->n_site_keys;
    for (int i = 0; same && i < n; i++)
        same = memcmp(site_keys[i].key, s->site_keys[i].key, KEY_SIZE) == 0 &&
               strcmp(site_keys[i].site, s->site_keys[i].site) == 0;
    return same;
}

/* The site keys as the roster has them.  Its lines are verified once more: large structs, and rarely needed. */
static bool read_site_keys(struct served *s, const char *file, const char *text, struct problem *err)
{
    struct cluster *c = calloc(1, sizeof *c);
    struct roster *r = calloc(1, sizeof *r);
    struct site_key_line lines[HOST_SITES_MAX];
    int news;
    bool good = c && r && cluster_parse(file, strlen(file), "cluster file", c, err) &&
                (!text[0] || roster_merge(r, c, text, strlen(text), "roster", &news, err));

    int n = good ? site_keys_of_roster(lines, r) : 0, n_site_keys = 0;
    struct gate_site_key site_keys[2 * HOST_SITES_MAX] = {0};
    for (int i = 0; i < n; i++)
        for (int k = 0; k < lines[i].n_keys; k++) {
            struct gate_site_key *d = &site_keys[n_site_keys++];
            memcpy(d->key, lines[i].keys[k], KEY_SIZE);
            memcpy(d->site, lines[i].site, sizeof d->site);
        }

    if (good)
        s->attested = c->attested;
    if (good && !same_site_keys(s, site_keys, n_site_keys)) {
        s->site_keys_changed = true;
        memcpy(s->site_keys, site_keys, sizeof site_keys);
        s->n_site_keys = n_site_keys;
    }

    free(c);
    free(r);
    return good;
}

static bool take_members(struct served *s, const json_t *answer)
{
    struct problem problem = {0};
    const char *file = json_text(answer, "cluster_file"), *text = json_text(answer, "roster");

    if (strlen(file) > HOSTS_TEXT_MAX || strlen(text) > HOSTS_TEXT_MAX) {
        if (s->answers || instant_is_never(s->again)) /* once */
            log_event(LOG_LEVEL_WARNING, "roster-refused",
                      "the cluster file of \"%s\" exceeds %d kB and cannot be sent to application hosts",
                      s->name, HOSTS_TEXT_MAX / 1024);
        return false;
    }

    /* The previous texts stay in use unless the new ones are valid. */
    char *copy = strdup(file), *roster = strdup(text);
    if (!copy || !roster || !read_site_keys(s, file, text, &problem)) {
        log_problem(LOG_LEVEL_WARNING, "roster-refused", &problem);
        free(copy);
        free(roster);
        return false;
    }

    free(s->cluster_file);
    free(s->roster_text);
    s->cluster_file = copy;
    s->roster_text = roster;
    s->roster = strtoull(json_text(answer, "roster_digest"), NULL, 16);
    return true;
}

static enum served_news take_answer(struct served *s, const json_t *answer, instant now)
{
    bool members = json_object_get(answer, "roster") != NULL;
    const char *error = json_text(answer, "error");
    if (error[0] || (members && !take_members(s, answer)) || !take_news(s, answer)) {
        note_failure(s, error[0] ? error : "its reply is invalid", now);
        return SERVED_NOTHING;
    }

    if (!s->answers)
        log_event(LOG_LEVEL_INFO, "member_followed",
                  "receiving the state of cluster \"%s\" from the member at control socket \"%s\"", s->name,
                  s->control);
    s->answers = true;
    s->heard = now;
    s->again = now;
    snprintf(s->digest, sizeof s->digest, "%s", json_flag(answer, "more") ? "" : json_text(answer, "digest"));
    bool site_keys = s->site_keys_changed;
    s->site_keys_changed = false;
    return site_keys ? SERVED_SITE_KEYS : SERVED_NEWS;
}

/* A member that does not take us as a relay yet (another one may not know relays) is told again. */
static void read_word(struct served *s, instant now)
{
    json_t *answer;
    bool asked = s->word.asked;
    enum control_got got = control_client_read(&s->word, &answer);
    bool refused = got == CONTROL_BROKEN || (got == CONTROL_ANSWER && json_text(answer, "error")[0]);

    if (got == CONTROL_ANSWER && refused && !s->refused)
        log_event(LOG_LEVEL_WARNING, "relay_refused",
                  "the member at control socket \"%s\" rejected the relay's status report: %s", s->control,
                  json_text(answer, "error"));

    if (got == CONTROL_ANSWER) {
        s->refused = refused;
        s->heard = now;
    }
    if (got == CONTROL_BROKEN && asked) { /* it may not have heard the sums: a primary waits for them */
        s->told = UINT64_MAX;
        s->told_holding = false;
    }

    if (got != CONTROL_NOTHING && s->introducing) {
        s->introducing = false;
        s->listens = !refused;
        s->introduce_at = instant_add(now, span_ms(INTRODUCE_MS));
    }
    json_decref(answer);
}

enum served_news served_read(struct served *s, instant now)
{
    enum served_news news = SERVED_NOTHING;
    json_t *answer;
    if (s->follow.asked) {
        enum control_got got = control_client_read(&s->follow, &answer);
        if (got == CONTROL_ANSWER)
            news = take_answer(s, answer, now);
        else if (got == CONTROL_BROKEN)
            note_failure(s, "it closed the connection", now);
        json_decref(answer);
    } else if (s->follow.fd >= 0) {
        control_client_read(&s->follow, &answer);
    }
    if (s->word.fd >= 0)
        read_word(s, now);
    return news;
}

/* ---- reports to the member ----------------------------------------------------------------------------- */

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

/* ---- the list of hosts ---- */

enum { HOSTS_AT_ONCE = 20 };

static const char *const contacts[CONTACT_END] = {"none", "connected", "connecting", "stalled"};

static json_t *host_json(const struct relay_host_seen *h)
{
    static const char *const poolers[] = {"none", "open", "held"};
    return json_pack("{s:s, s:s, s:s, s:s, s:I}", "name", h->name, "site", h->site, "state",
                     contacts[evidence_contact(h->evidence)], "pooler",
                     poolers[evidence_pooler(h->evidence) % 3], "heard_ms", (json_int_t)h->silent_ms);
}

/* The hosts of a relay by name, for "pgmesh hosts", over relay.sock.
 *
 *   {"command":"hosts", "site":S, "state":W, "after":N}     "" and 0: any, from the first on
 *   {"hosts":[{"name","site","state","pooler","heard_ms"}...], "next":N}     next 0: that was all */
static json_t *list_hosts(const struct served *of, const json_t *request, instant now)
{
    struct relay_host_seen seen[HOSTS_AT_ONCE];
    const char *state = json_text(request, "state");
    int contact = state[0] ? text_find(state, contacts, CONTACT_END) : CONTACT_END; /* CONTACT_END: any */
    long long after = json_number(request, "after", 0);
    uint32_t at = (uint32_t)(after < 0 ? 0 : after);
    if (strcmp(json_text(request, "command"), "hosts") != 0)
        return json_pack("{s:s, s:s}", "error", "unknown command", "hint",
                         "A relay supports only the request \"hosts\".");
    if (contact < 0)
        return json_pack("{s:s}", "error", "invalid host state");
    int n = relay_list(of->relay, of->index, json_text(request, "site"), (enum host_contact)contact, &at,
                       seen, HOSTS_AT_ONCE, now);
    json_t *hosts = json_array();
    for (int i = 0; i < n; i++)
        json_array_append_new(hosts, host_json(&seen[i]));
    return json_pack("{s:o, s:I}", "hosts", hosts, "next", (json_int_t)at);
}

static void on_question(void *arg, control_client client, struct json_t *request, instant now)
{
    const struct served *of = arg;
    control_answer(of->asked, client, list_hosts(of, request, now), true, now);
}

void served_open_list(struct served *of, int epoll)
{
    char path[FILE_PATH_SIZE + 16];
    struct problem problem = {0};
    const char *slash = strrchr(of->control, '/');
    struct epoll_event e = {.events = EPOLLIN, .data.ptr = of};
    snprintf(path, sizeof path, "%.*srelay.sock", slash ? (int)(slash - of->control) + 1 : 0, of->control);
    of->asked = control_open(path, on_question, of, &problem);
    if (!of->asked)
        log_problem(LOG_LEVEL_WARNING, "start", &problem);
    else
        epoll_ctl(epoll, EPOLL_CTL_ADD, control_fd(of->asked), &e);
    of->asked_wake = instant_never();
}

/* ---- for hosts --------------------------------------------------------------------------------------------------------- */

void served_fill(const struct served *s, struct ballot above, struct hosts_news *news)
{
    news->cluster = s->id;
    news->n_steps = 0;
    news->more = false;
    memcpy(news->addresses, s->addresses, sizeof news->addresses);
    if (ballot_cmp(served_ballot(s), s->attested.ballot) >= 0)
        above = attestation_skip_steps(&s->attested, above);
    for (int i = 0; i < s->n_steps && !news->more; i++) {
        if (ballot_cmp(s->steps[i].ballot, above) <= 0)
            continue;
        news->more = news->n_steps == NEWS_STEPS_MAX;
        if (!news->more)
            news->steps[news->n_steps++] = s->steps[i];
    }
}

void served_close(struct served *s)
{
    control_close(&s->asked);
    control_client_close(&s->follow);
    control_client_close(&s->word);
    free(s->steps);
    free(s->cluster_file);
    free(s->roster_text);
    s->steps = NULL;
    s->cluster_file = s->roster_text = NULL;
}
