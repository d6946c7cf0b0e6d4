/* hand_setup.h: the startup arguments of the PostgreSQL manager (struct hand), the part of the agent that runs the
 * local server. */
#ifndef PGMESH_NODE_PG_STATE_HAND_SETUP_H
#define PGMESH_NODE_PG_STATE_HAND_SETUP_H

#include "mesh/io/config/config.h"
#include "mesh/io/cluster/roster_parameters.h"
#include "node/fence/fence.h"
#include "node/fence/fence_page.h"
#include "node/connect/databases.h"

struct hand_setup {
    const struct config *config; /* must outlive the manager */
    struct cluster_id cluster;
    member_id self;
    _Atomic uint8_t
        n_members; /* raised only after the new entries are complete, because other threads read them */
    struct hand_member members[MEMBERS_MAX];
    const struct parameters *parameters; /* the cluster-wide parameters at the start, or NULL */
    struct fence fence;
    struct fence_page *page; /* shared with the guard, or private without one; never NULL */
    int bell;                /* a descriptor that wakes the guard, or -1 if there is no guard */
    void (*post)(void *arg, const struct pg_sample *sample);
    void *post_arg;
    /* Asks whether this server may be promoted in `term`.  The manager repeats the call until it gets a decision.
     * `why` receives the reason for a refusal.  If the callback is NULL, a promotion is always permitted. */
    enum hand_permit (*permit)(void *arg, uint64_t term, char *why, size_t size);
    bool (*can_permit)(void *arg, struct problem *why); /* false: it would refuse; may be NULL too */
    void *permit_arg;
};

#endif
