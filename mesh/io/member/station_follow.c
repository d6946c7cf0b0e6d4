/* station_follow.c: {"command":"follow"}: a relay for application hosts asks to be told when it knows less than this member.
 *
 *   after    the digest of the answer before; the new answer comes when ours is another one, or after a minute.  Without it: at once
 *   ballot   of the newest record that it has: the answer has those above it, as "status" writes it; without it: all
 *   roster   digest of the roster that it has: cluster file and roster are in the answer where ours is another one
 *
 * The answer: digest; news, a NEWS message in hex (mesh/wire/wire_hosts.h); perhaps roster_digest, cluster_file and roster; and more, if
 * there are more records than fit. */
#include "mesh/core/state/core_state.h"
#include "mesh/io/system/json.h"
#include "mesh/io/member/loop_state.h"
#include "mesh/core/state/members.h"
#include "mesh/core/state/route.h"
#include "mesh/wire/wire_hosts.h"

#include <stdlib.h>
#include <string.h>

enum { FOLLOW_MS = 60000 };

static uint64_t mix_digest(uint64_t digest, uint64_t part)
{
    digest = (digest ^ part) * 0x9e3779b97f4a7c15;
    return digest ^ digest >> 32;
}

static struct hosts_service service_of(const struct core *c)
{
    struct hosts_service s = {.term = decided(c)->term,
                              .ready = route_ready(c),
                              .upgrading = c->route.upgrading,
                              .n_replicas = c->route.n_replicas};
    memcpy(s.replicas, c->route.replicas, sizeof s.replicas);
    return s;
}

/* A member that is not heard may have moved since, so its statement is left out. */
static void add_address(const struct core *c, int i, enum role role, char out[static HOSTS_ADDRESSES_SIZE])
{
    bool self = i == c->self_index;
    const char *stated = self ? c->addresses : c->peers[i].beat.addresses;
    size_t used = strlen(out), length = strlen(stated);
    if (length == 0 || used + 1 + length >= HOSTS_ADDRESSES_SIZE || c->members[i].role != role ||
        !(self || peer_fresh(c, i, span_ms(4 * (int64_t)c->set.lease_ms))))
        return;
    if (used > 0)
        out[used++] = ' ';
    memcpy(out + used, stated, length + 1);
}

/* Not all may fit, so our own and the primary's come first, and the witnesses' last. */
static void list_addresses(const struct core *c, char out[static HOSTS_ADDRESSES_SIZE])
{
    int primary = member_index(c, decided(c)->primary);
    out[0] = '\0';
    add_address(c, c->self_index, ROLE_DATABASE, out);
    if (primary >= 0 && primary != c->self_index)
        add_address(c, primary, ROLE_DATABASE, out);
    for (int i = 0; i < c->n_members; i++)
        if (i != c->self_index && i != primary)
            add_address(c, i, ROLE_DATABASE, out);
    for (int i = 0; i < c->n_members; i++)
        add_address(c, i, ROLE_WITNESS, out);
}

/* Of all that an answer tells; never 0. */
static uint64_t digest_now(const struct station *s)
{
    const struct hosts_service service = service_of(s->core);
    const struct ballot b = decided_ballot(s->core);
    uint64_t digest = mix_digest(mix_digest(mix_digest(1, b.round), b.nonce), b.member);
    digest =
        mix_digest(mix_digest(mix_digest(digest, s->folder->roster.digest), service.term), service.ready);
    digest = mix_digest(digest, service.upgrading);
    for (int i = 0; i < service.n_replicas; i++)
        digest = mix_digest(digest, service.replicas[i]);
    char addresses[HOSTS_ADDRESSES_SIZE];
    list_addresses(s->core, addresses);
    for (const char *at = addresses; *at != '\0'; at++)
        digest = mix_digest(digest, (uint8_t)*at);
    return digest ? digest : 1;
}

/* ---- the answer -------------------------------------------------------------------------------------------------------- */

static void add_step(struct hosts_news *news, const struct step *step)
{
    const struct step *last = news->n_steps ? &news->steps[news->n_steps - 1] : NULL;
    if (last && ballot_cmp(step->ballot, last->ballot) <= 0)
        return;
    news->more = news->more || news->n_steps == NEWS_STEPS_MAX;
    if (!news->more)
        news->steps[news->n_steps++] = *step;
}

/* Changes of voters first, for whoever missed some is led from one to the next; then the record that is decided now.  The core has the last
 * changes too, should the file with all of them have failed. */
static void fill_steps(const struct station *s, struct ballot above, struct hosts_news *news)
{
    const struct durable *d = &s->core->disk;
    const struct proposal *now = &d->decided.proposal;
    struct step last = {.ballot = now->ballot, .record = now->record, .n_accepted = d->decided.n_accepted};
    memcpy(last.accepted, d->decided.accepted, sizeof last.accepted);
    news->n_steps = (uint8_t)step_cache_read(&s->step_cache, above, news->steps, NEWS_STEPS_MAX);
    for (int i = 0; i < d->n_chain; i++)
        if (ballot_cmp(d->chain[i].ballot, above) > 0)
            add_step(news, &d->chain[i]);
    if (ballot_cmp(last.ballot, above) > 0)
        add_step(news, &last);
}

void station_fill_news(const struct station *s, struct ballot above, struct hosts_news *news)
{
    news->cluster = s->folder->cluster.id;
    news->service = service_of(s->core);
    news->n_steps = 0;
    news->more = false;
    list_addresses(s->core, news->addresses);
    if (ballot_cmp(decided_ballot(s->core), above) > 0)
        fill_steps(s, above, news);
}

static bool add_members(json_t *out, const struct folder *f, const char *cluster)
{
    char digest[17], *roster = malloc(ROSTER_MAX);
    snprintf(digest, sizeof digest, "%016llx", (unsigned long long)f->roster.digest);
    bool good =
        cluster && roster && json_object_set_new(out, "cluster_file", json_string(cluster)) == 0 &&
        json_object_set_new(out, "roster", json_stringn(roster, roster_text(&f->roster, roster))) == 0 &&
        json_object_set_new(out, "roster_digest", json_string(digest)) == 0;
    free(roster);
    return good;
}

static json_t *answer_now(const struct station *s, const struct follower *w)
{
    struct hosts_news *news = calloc(1, sizeof *news);
    uint8_t *bytes = malloc(HOSTS_MESSAGE_MAX);
    char digest[17];
    json_t *out = NULL;

    if (news && bytes) {
        station_fill_news(s, w->ballot, news);
        json_t *hex = json_hex_string(bytes, wire_put_hosts_news(bytes, news));
        snprintf(digest, sizeof digest, "%016llx", (unsigned long long)digest_now(s));
        out = json_pack("{s:s, s:o, s:b}", "digest", digest, "news", hex, "more", (int)news->more);

        if (out && (!w->has_roster || w->roster != s->folder->roster.digest) &&
            !add_members(out, s->folder, s->cluster_text)) {
            json_decref(out);
            out = json_pack("{s:s}", "error", "could not read the cluster file");
        }
    }

    free(news);
    free(bytes);
    return out ? out : json_pack("{s:s}", "error", "out of memory");
}

/* ---- who waits --------------------------------------------------------------------------------------------------------- */

void station_follow_go(struct station *s, instant now)
{
    uint64_t digest = 0;
    for (int i = 0; i < FOLLOWERS_MAX; i++) {
        struct follower *w = &s->followers[i];
        if (w->client == 0)
            continue;
        digest = digest ? digest : digest_now(s);
        if (digest == w->after && !instant_due_any(now, w->until))
            continue;
        if (control_waits(s->control, w->client))
            control_answer(s->control, w->client, answer_now(s, w), true, now);
        w->client = 0;
    }
}

static bool read_number(const json_t *request, const char *key, uint64_t *number)
{
    const char *text = json_text(request, key);
    char *end;
    *number = strtoull(text, &end, 16);
    return text[0] != '\0' && *end == '\0';
}

void station_follow_ask(struct station *s, control_client client, const json_t *request, instant now)
{
    const json_t *ballot = json_object_get(request, "ballot");
    struct follower w = {.client = client, .until = instant_add(now, span_ms(FOLLOW_MS))};
    int at = 0;

    read_number(request, "after", &w.after);
    w.has_roster = read_number(request, "roster", &w.roster);
    if (read_number(ballot, "nonce", &w.ballot.nonce)) {
        w.ballot.round = (uint64_t)json_number(ballot, "round", 0);
        w.ballot.member = (member_id)json_number(ballot, "member", 0);
    }

    while (at < FOLLOWERS_MAX && s->followers[at].client &&
           control_waits(s->control, s->followers[at].client))
        at++;
    if (at == FOLLOWERS_MAX) {
        control_answer(s->control, client,
                       json_pack("{s:s}", "error",
                                 "too many clients are subscribed to this member's "
                                 "updates"),
                       true, now);
        return;
    }

    s->followers[at] = w;
    station_follow_go(s, now);
}
