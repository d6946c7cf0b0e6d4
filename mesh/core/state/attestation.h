/* attestation.h: a decided cluster state (record) that the root key has signed as part of a roster snapshot.
 *
 * A snapshot drops keys that signed earlier changes of the voters, so a member or host that is behind can no
 * longer verify those changes.  It continues from the attested record instead (docs/internals/protocol.md,
 * "Snapshots of the roster"). */
#ifndef PGMESH_MESH_CORE_STATE_ATTESTATION_H
#define PGMESH_MESH_CORE_STATE_ATTESTATION_H

#include "policy/reform.h"

struct attestation {
    struct ballot ballot;    /* the ballot of the signed record; zero for the initial one */
    uint64_t reform_nonce;   /* identifies the last quorum recovery before `ballot`, or 0 */
    uint8_t hash[HASH_SIZE]; /* record_hash() of the record */
    enum voter_rule rule;
    uint8_t n_voters;
    member_id voters[VOTERS_MAX];
};

/* Tells whether the cluster state that the root key signed is newer than ballot `known`, with no quorum recovery
 * between them.  A member cannot skip a recovery, because it must adopt the cluster state that the recovery created. */
static inline bool attestation_is_ahead(const struct attestation *a, struct ballot known)
{
    return ballot_epoch(known) == ballot_epoch(a->ballot) && ballot_cmp(known, a->ballot) < 0;
}

/* Returns the ballot after which to search for cluster states to send to a member whose newest is `known`.  If the
 * state that the root key signed is newer, the result is just below its ballot, so that the search skips older ones. */
static inline struct ballot attestation_skip_steps(const struct attestation *a, struct ballot known)
{
    struct ballot below = a->ballot;
    if (!attestation_is_ahead(a, known) || below.member == MEMBER_NONE)
        return known;
    below.member--;
    return below;
}

#endif
