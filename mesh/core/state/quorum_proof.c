/* quorum_proof.c: verifies that a record was decided (docs/internals/protocol.md, "Ballots").  It changes no
 * state. */
#include "mesh/core/state/quorum_proof.h"

#include "policy/mutant.h"
#include "policy/quorum.h"

#include <string.h>

bool member_signed(const struct member *m, uint64_t round, const uint8_t *bytes, size_t n,
                   const uint8_t signature[static SIGNATURE_SIZE])
{
    if (sign_holds(signature, m->key, bytes, n))
        return true;
    for (int i = 0; i < m->n_former; i++)
        if ((round <= m->former[i].round || MUTANT(RETIRED_KEY_HOLDS)) &&
            sign_holds(signature, m->former[i].key, bytes, n))
            return true;
    return false;
}

static const struct member *member_find(const struct belief *b, member_id id)
{
    for (int i = 0; i < b->n_members; i++)
        if (b->members[i].id == id)
            return &b->members[i];
    return NULL;
}

static enum doubt accepted_judge(const struct belief *b, struct ballot ballot,
                                 const uint8_t hash[static HASH_SIZE], const struct accepted *a)
{
    uint8_t bytes[STATEMENT_MAX];
    const struct member *m = member_find(b, a->who);
    if (ballot_cmp(a->ballot, ballot) != 0 || memcmp(a->record_hash, hash, HASH_SIZE) != 0)
        return DOUBT_SIGNATURE;
    if (!m)
        return DOUBT_MEMBER;
    size_t n = accepted_bytes(bytes, b->cluster, a);
    return member_signed(m, a->ballot.round, bytes, n, a->signature) ? DOUBT_NONE : DOUBT_SIGNATURE;
}

/* Tells whether the cluster state that the root key signed into the roster's snapshot can be used to verify `ballot`.
 * Both sides of a partition may have run a quorum recovery with the same number (epoch), and neither may trust the
 * other's snapshot, so the recovery's random nonce is compared too. */
static bool attestation_applies(const struct belief *b, struct ballot ballot)
{
    const struct attestation *a = b->attested;
    return a && attestation_is_ahead(a, b->ballot) && ballot_cmp(ballot, a->ballot) >= 0 &&
           ballot_epoch(a->ballot) == b->reform->epoch && a->reform_nonce == b->reform->nonce;
}

/* Tells whether the acceptances, which the caller has verified, include a quorum of the voters that the roster's
 * snapshot names. */
static bool attested_voters_accept(const struct belief *b, const struct accepted *accepted, int n)
{
    struct voters voters = {.rule = b->attested->rule, .n = b->attested->n_voters};
    uint32_t have = 0;
    for (int v = 0; v < voters.n; v++) {
        const struct member *m = member_find(b, b->attested->voters[v]);
        if (!m)
            return false;
        memcpy(voters.v[v].site, m->site, NAME_SIZE);
        for (int i = 0; i < n; i++)
            have |= accepted[i].who == m->id ? 1u << v : 0;
    }
    return quorum_reached(&voters, have);
}

enum doubt quorum_proof_judge(const struct belief *b, struct ballot ballot, const struct record *r,
                              const struct accepted *accepted, int n)
{
    bool reforms = ballot_epoch(ballot) != ballot_epoch(b->ballot) || ballot_reforms(ballot);
    uint8_t hash[HASH_SIZE];
    const char *why;

    /* Nobody votes on a quorum recovery, so it must be exactly the one that the root key has signed. */
    if (reforms && (b->reform->epoch == 0 || n != 0 || ballot_cmp(ballot, reform_ballot(b->reform)) != 0))
        return DOUBT_REFORM;
    if (!record_valid(r, &why))
        return DOUBT_RECORD;
    if (memcmp(r->nonce, b->record->nonce, sizeof r->nonce) != 0)
        return DOUBT_CLUSTER;

    /* For a recovery and for the roster's snapshot, a hash signed by the root key takes the place of the
     * votes. */
    record_hash(hash, r);
    if (reforms)
        return memcmp(hash, b->reform->hash, sizeof hash) == 0 ? DOUBT_NONE : DOUBT_REFORM;
    bool attested = attestation_applies(b, ballot);
    if (attested && ballot_cmp(ballot, b->attested->ballot) == 0)
        return memcmp(hash, b->attested->hash, sizeof hash) == 0 ? DOUBT_NONE : DOUBT_SIGNATURE;

    uint32_t have = 0, before = 0;
    for (int i = 0; i < n; i++) {
        enum doubt doubt = accepted_judge(b, ballot, hash, &accepted[i]);
        if (doubt != DOUBT_NONE)
            return doubt;
        int v = record_voter_index(r, accepted[i].who), u = record_voter_index(b->record, accepted[i].who);
        have |= v < 0 ? 0 : 1u << v;
        before |= u < 0 ? 0 : 1u << u;
    }

    /* A record could name any voters, so a quorum of voters that we already trust must have accepted it
     * too. */
    if (!quorum_reached(&r->voters, have))
        return DOUBT_QUORUM;
    if (attested && attested_voters_accept(b, accepted, n))
        return DOUBT_NONE;
    return quorum_reached(&b->record->voters, before) || MUTANT(CERTIFICATE_ANY_VOTERS) ? DOUBT_NONE
                                                                                        : DOUBT_VOTERS;
}
