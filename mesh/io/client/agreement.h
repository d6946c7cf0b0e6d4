/* agreement.h: makes a quorum of the voters store a change of settings, on top of the latest one.
 *
 * Settings are roster lines, of which the highest version wins.  A command takes the two phases of Paxos through one member,
 * with the version as its ballot.  It stores a claim (PARAMETER_CLAIM), and waits until a quorum has exactly that member's roster,
 * with the claim as its newest line.  That roster contains every change that has succeeded.  The command then stores its
 * lines under the claimed version, and waits in the same way.  The protocol page has the reasons.
 *
 * This module does no I/O.  The caller sends `request` to the member, and passes the answer to agreement_step(). */
#ifndef PGMESH_MESH_IO_CLIENT_AGREEMENT_H
#define PGMESH_MESH_IO_CLIENT_AGREEMENT_H

#include "mesh/io/client/parameter_change.h"

enum agreement_result {
    AGREEMENT_SEND,      /* Send `request` now. */
    AGREEMENT_WAIT,      /* Send it after a pause. */
    AGREEMENT_STORED,    /* A quorum has stored the change. */
    AGREEMENT_UNCERTAIN, /* The change may or may not take effect. */
    /* After the remaining results, the change never takes effect. */
    AGREEMENT_NO_QUORUM,
    AGREEMENT_STALE, /* It was derived from settings that have changed since. */
    AGREEMENT_REFUSED
};

enum agreement_phase { AGREEMENT_READING, AGREEMENT_CLAIMING, AGREEMENT_WRITING };

/* This is too large for a stack.  It must be zeroed before its first use. */
struct agreement {
    json_t *request;
    struct problem problem; /* why the change has failed */
    bool is_undo;           /* The caller sets this if an unset is meant to bring back the previous value. */
    bool is_written;        /* The member may have stored the lines. */

    enum agreement_phase phase;
    struct parameter_signer signer;
    char lines[ROSTER_MAX];
    struct roster roster;
    struct cluster cluster;
    struct parameters base, now;
    uint64_t ballot;
    uint64_t expected; /* the parameters_version() after our last request that stored anything */
    uint64_t seen;     /* the parameters_version() in the last answer */
    /* the value of `seen` when we sent the lines, if that request got no answer; otherwise 0 */
    uint64_t unanswered;
    long long began_ms, answered_ms, reachable_ms, progress_ms;
};

/* `lines` were signed by `signer` on top of `base`.  If they are "", this only confirms that `base` has the latest settings. */
void agreement_begin(struct agreement *a, const char *lines, const struct roster *base,
                     const struct parameter_signer *signer, long long now_ms);
/* `answer` is NULL if the member did not answer. */
enum agreement_result agreement_step(struct agreement *a, const json_t *answer, long long now_ms);

#endif
