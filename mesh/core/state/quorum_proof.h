/* quorum_proof.h: verifies that a record (a version of the cluster state) was decided.  Members (certify.h) and
 * application hosts (mesh/hosts/follow.h) share this rule.
 *
 * A record is decided by a quorum of its own voters.  That alone would let a forged record name its own signers,
 * so a quorum of the voters in the last verified record must have accepted it too.  A quorum recovery
 * (policy/reform.h) needs no acceptances, because the root key has signed its hash. */
#ifndef PGMESH_MESH_CORE_STATE_QUORUM_PROOF_H
#define PGMESH_MESH_CORE_STATE_QUORUM_PROOF_H

#include "mesh/core/state/core_types.h"

struct belief {
    const struct cluster_id *cluster;
    const struct member *members; /* from the roster */
    int n_members;
    const struct reform *reform;        /* the latest recovery that the root key has signed */
    const struct attestation *attested; /* from the roster's snapshot; may be NULL */
    struct ballot ballot;               /* the ballot of `record` */
    const struct record *record;        /* the last verified record */
};

enum doubt {
    DOUBT_NONE,
    DOUBT_REFORM,    /* the record implies a quorum recovery, but is not the one that was signed */
    DOUBT_RECORD,    /* the record is invalid in itself */
    DOUBT_CLUSTER,   /* the record belongs to another cluster */
    DOUBT_MEMBER,    /* an acceptance names an unknown member */
    DOUBT_SIGNATURE, /* an acceptance is forged, or is for another record or ballot */
    DOUBT_QUORUM,    /* no quorum of the record's own voters has accepted it */
    DOUBT_VOTERS     /* no quorum of the voters known so far has accepted it */
};
/* Returns DOUBT_NONE if the acceptances prove that `r` was decided.  The caller must check that `ballot` is above
 * b->ballot. */
enum doubt quorum_proof_judge(const struct belief *b, struct ballot ballot, const struct record *r,
                              const struct accepted *accepted, int n);

/* Tells whether the member signed these bytes, with its current key or a former one that was in use in that
 * round.  Pass KEY_OPEN as the round for a new statement, so that a retired key is not accepted. */
bool member_signed(const struct member *m, uint64_t round, const uint8_t *bytes, size_t n,
                   const uint8_t signature[static SIGNATURE_SIZE]);

#endif
