/* follow.c: what a host believes of one cluster (docs/internals/membership.md, "Application hosts"). */
#include "mesh/hosts/follow.h"

#include "mesh/core/state/quorum_proof.h"
#include "mesh/hosts/mutants.h"
#include "mesh/wire/big_endian.h"

#include <assert.h>
#include <string.h>

const char *follow_refusal_name(enum follow_refusal r)
{
    static const char *const names[] = {
#define X(name, text) [FOLLOW_REFUSAL_##name] = (text),
        FOLLOW_REFUSAL_LIST(X)
#undef X
    };
    assert((unsigned)r < FOLLOW_REFUSAL_COUNT);
    return names[r];
}

/* ---- the route ------------------------------------------------------------------------------------------------ */

/* What a relay says of the primary counts for the term that we believe in, and for no other. */
static const struct hosts_service *service_in_force(const struct follow *f)
{
    const struct hosts_service *best = NULL;
    for (const struct hosts_service *s = f->service; s < f->service + FOLLOW_SOURCES; s++) {
        bool counts = s->counter != 0 && s->ready && (s->term == f->record.term || LEFT_OUT(OWN_TERM));
        if (counts && (!best || (best->stale && !s->stale)))
            best = s;
    }
    return best;
}

bool follow_confirms(const struct follow *f, int slot)
{
    const struct hosts_service *s = &f->service[slot];
    return s->counter != 0 && !s->stale && s->term == f->record.term && (s->ready || f->record.paused);
}

static void replica_add(struct routing *to, const struct record *r, member_id id)
{
    if (id == r->primary || !record_is_database(r, id) || to->n_replicas == DATABASES_MAX)
        return;
    for (int i = 0; i < to->n_replicas; i++)
        if (to->replicas[i] == id)
            return;
    to->replicas[to->n_replicas++] = id;
}

/* While no primary is ready those that took readers go on. */
static bool route_renew(struct follow *f)
{
    const struct hosts_service *s = service_in_force(f);
    struct routing now = f->route;
    routing_follow(&now, &f->record, s != NULL);
    now.n_replicas = 0;
    memset(now.replicas, 0, sizeof now.replicas);
    const member_id *ids = s ? s->replicas : f->route.replicas;
    int n = s ? s->n_replicas : f->route.n_replicas;
    for (int i = 0; i < n; i++)
        replica_add(&now, &f->record, ids[i]);
    assert(now.term >= f->route.term);
    bool changed = !routing_equal(&now, &f->route);
    f->route = now;
    return changed;
}

/* ---- decided records ------------------------------------------------------------------------------------------ */

/* By its place alone, without a look at any signature. */
static enum follow_refusal step_is_old(const struct follow *f, const struct step *s)
{
    if (ballot_epoch(s->ballot) < ballot_epoch(f->ballot) ||
        ballot_epoch(s->ballot) < f->members.reform.epoch)
        return FOLLOW_REFUSAL_FORMER;
    if (s->record.term < f->record.term)
        return FOLLOW_REFUSAL_TERM;
    return ballot_cmp(s->ballot, f->ballot) < 0 ? FOLLOW_REFUSAL_REPLAYED : FOLLOW_REFUSAL_NONE;
}

static enum follow_refusal refusal_of(enum doubt d)
{
    switch (d) {
    case DOUBT_NONE: return FOLLOW_REFUSAL_NONE;
    case DOUBT_REFORM: return FOLLOW_REFUSAL_RECOVERED;
    case DOUBT_RECORD: return FOLLOW_REFUSAL_RECORD;
    case DOUBT_CLUSTER: return FOLLOW_REFUSAL_CLUSTER;
    case DOUBT_SIGNATURE: return FOLLOW_REFUSAL_SIGNATURE;
    case DOUBT_QUORUM: return FOLLOW_REFUSAL_VOTERS;
    case DOUBT_MEMBER:
    case DOUBT_VOTERS: return FOLLOW_REFUSAL_STRANGERS;
    }
    return FOLLOW_REFUSAL_RECORD;
}

static enum follow_refusal step_take(struct follow *f, const struct step *s, bool *decided)
{
    enum follow_refusal refusal = LEFT_OUT(NEVER_BACK) ? FOLLOW_REFUSAL_NONE : step_is_old(f, s);
    if (refusal != FOLLOW_REFUSAL_NONE || ballot_cmp(s->ballot, f->ballot) == 0)
        return refusal;

    const struct belief b = {.cluster = &f->cluster,
                             .members = f->members.member,
                             .n_members = f->members.n,
                             .reform = &f->members.reform,
                             .attested = &f->members.attested,
                             .ballot = f->ballot,
                             .record = &f->record};
    refusal = refusal_of(quorum_proof_judge(&b, s->ballot, &s->record, s->accepted, s->n_accepted));
    if (refusal != FOLLOW_REFUSAL_NONE && !(refusal == FOLLOW_REFUSAL_VOTERS && LEFT_OUT(QUORUMS)))
        return refusal;

    f->ballot = s->ballot;
    f->record = s->record;
    *decided = true;
    return FOLLOW_REFUSAL_NONE;
}

/* Might it be true, and we lack what shows it: a step between, or a line of the roster? */
static bool refusal_is_of_the_ignorant(enum follow_refusal r)
{
    return r == FOLLOW_REFUSAL_STRANGERS || r == FOLLOW_REFUSAL_RECOVERED || r == FOLLOW_REFUSAL_SIGNATURE;
}

struct follow_outcome follow_news(struct follow *f, int slot, const struct hosts_news *news)
{
    struct follow_outcome out = {.refusal = FOLLOW_REFUSAL_CLUSTER};
    struct hosts_service *service = &f->service[slot];
    assert(slot >= 0 && slot < FOLLOW_SOURCES);

    if (memcmp(&news->cluster, &f->cluster, sizeof f->cluster) != 0) {
        f->refused[out.refusal]++;
        return out;
    }

    /* The last one is the newest: whether that was taken is what counts. */
    out.refusal = FOLLOW_REFUSAL_NONE;
    for (int i = 0; i < news->n_steps; i++)
        out.refusal = step_take(f, &news->steps[i], &out.decided);

    if (news->service.counter >= service->counter)
        *service = news->service;
    else if (out.refusal == FOLLOW_REFUSAL_NONE)
        out.refusal = FOLLOW_REFUSAL_REPLAYED;

    out.behind = news->more || refusal_is_of_the_ignorant(out.refusal);
    out.routed = route_renew(f);
    f->refused[out.refusal] += out.refusal != FOLLOW_REFUSAL_NONE;
    return out;
}

void follow_malformed(struct follow *f)
{
    f->refused[FOLLOW_REFUSAL_MALFORMED]++;
}

void follow_relay_lost(struct follow *f, int slot)
{
    assert(slot >= 0 && slot < FOLLOW_SOURCES);
    f->service[slot] = (struct hosts_service){0};
}

struct hosts_known follow_known(const struct follow *f, int slot)
{
    assert(slot >= 0 && slot < FOLLOW_SOURCES);
    return (struct hosts_known){.cluster = f->cluster,
                                .ballot = f->ballot,
                                .roster = f->members.roster,
                                .counter = f->service[slot].counter,
                                .first = slot == 0};
}

/* ---- start and restart ---------------------------------------------------------------------------------------- */

void follow_start(struct follow *f, const struct cluster_id *cluster, const struct record *first,
                  const struct follow_members *members)
{
    memset(f, 0, sizeof *f);
    f->cluster = *cluster;
    f->record = *first;
    f->members = *members;
}

void follow_members_set(struct follow *f, const struct follow_members *members)
{
    f->members = *members;
}

/*   0  8  "pgmfol 1"                 34  2  primary of the route
 *   8  8  ballot: round              36  2  length n of the record
 *  16  8  ballot: nonce              38  n  the record, as on the wire
 *  24  2  ballot: member           38+n 32  hash of all that
 *  26  8  term of the route                                                  integers are big-endian */
enum { KEPT_HEAD = 38 };
static const char kept_magic[8] = {'p', 'g', 'm', 'f', 'o', 'l', ' ', '1'};

size_t follow_keep(uint8_t out[static FOLLOW_KEPT_MAX], const struct follow *f)
{
    uint8_t record[FRAME_BODY_MAX];
    size_t n = wire_put_record(record, &f->record);
    assert(KEPT_HEAD + n + HASH_SIZE <= FOLLOW_KEPT_MAX);
    memcpy(out, kept_magic, sizeof kept_magic);
    uint8_t *at = big_endian_put(out + sizeof kept_magic, f->ballot.round, 8);
    at = big_endian_put(at, f->ballot.nonce, 8);
    at = big_endian_put(at, f->ballot.member, 2);
    at = big_endian_put(at, f->route.term, 8);
    at = big_endian_put(at, f->route.primary, 2);
    at = big_endian_put(at, n, 2);
    memcpy(at, record, n);
    sign_hash(at + n, out, KEPT_HEAD + n);
    return KEPT_HEAD + n + HASH_SIZE;
}

bool follow_recall(struct follow *f, const uint8_t *bytes, size_t n)
{
    uint8_t hash[HASH_SIZE];
    struct record r;
    const char *why;

    if (n <= KEPT_HEAD + HASH_SIZE || memcmp(bytes, kept_magic, sizeof kept_magic) != 0)
        return false;
    sign_hash(hash, bytes, n - HASH_SIZE);
    if (memcmp(hash, bytes + n - HASH_SIZE, HASH_SIZE) != 0)
        return false;

    /* The nonce tells this cluster's record from that of another. */
    size_t len = big_endian_get(bytes + 36, 2);
    if (len != n - KEPT_HEAD - HASH_SIZE || !wire_get_record(&r, bytes + KEPT_HEAD, len) ||
        !record_valid(&r, &why) || memcmp(r.nonce, f->record.nonce, sizeof r.nonce) != 0)
        return false;

    f->ballot = (struct ballot){.round = big_endian_get(bytes + 8, 8),
                                .nonce = big_endian_get(bytes + 16, 8),
                                .member = (member_id)big_endian_get(bytes + 24, 2)};
    f->record = r;
    f->route.term = big_endian_get(bytes + 26, 8);
    f->route.primary = (member_id)big_endian_get(bytes + 34, 2);
    route_renew(f);
    return true;
}
