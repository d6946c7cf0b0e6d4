/* quorum_proof.h: was a record decided?  The one rule, for members (certify.h) and for hosts that follow them (mesh/hosts/follow.h).
 *
 * Who judges rests on the record that it believes so far.  A quorum of the new record's own voters decides it; but then a record could
 * name its own signers, so a quorum of the voters known so far must be among those who accepted it, too.  A re-formation (policy/reform.h) needs
 * nobody's acceptance: the root has signed its hash. */
#ifndef PGMESH_MESH_CORE_STATE_QUORUM_PROOF_H
#define PGMESH_MESH_CORE_STATE_QUORUM_PROOF_H

#include "mesh/core/state/core_types.h"

struct belief {
    const struct cluster_id *cluster;
    const struct member *members; /* as the root has certified them */
    int n_members;
    const struct reform *reform;        /* the newest that the root has signed */
    const struct attestation *attested; /* by the roster's snapshot; may be NULL */
    struct ballot ballot;               /* of `record`, */
    const struct record *record;        /* which is believed so far */
};

enum doubt {
    DOUBT_NONE,
    DOUBT_REFORM,    /* of another epoch, and not the re-formation that the root has signed */
    DOUBT_RECORD,    /* no record could look like that */
    DOUBT_CLUSTER,   /* it is of another cluster */
    DOUBT_MEMBER,    /* said to be accepted by somebody who is no member */
    DOUBT_SIGNATURE, /* an acceptance is of another record or ballot, or forged */
    DOUBT_QUORUM,    /* no quorum of its own voters has accepted it */
    DOUBT_VOTERS     /* no quorum of the voters known so far has */
};
/* Its ballot is above the one believed so far: that is for the caller to see to. */
enum doubt quorum_proof_judge(const struct belief *b, struct ballot ballot, const struct record *r,
                              const struct accepted *accepted, int n);

/* Has the member signed these bytes, with its key or with one of its former keys that was in use in that round?  KEY_OPEN as round: the
 * statement has just been made, so only a key that is good now will do. */
bool member_signed(const struct member *m, uint64_t round, const uint8_t *bytes, size_t n,
                   const uint8_t signature[static SIGNATURE_SIZE]);

#endif
