/* hand_setup.h: what the PostgreSQL manager is given when it starts. */
#ifndef PGMESH_NODE_PG_STATE_HAND_SETUP_H
#define PGMESH_NODE_PG_STATE_HAND_SETUP_H

#include "mesh/io/config/config.h"
#include "mesh/io/cluster/roster_parameters.h"
#include "node/fence/fence.h"
#include "node/fence/fence_page.h"
#include "node/connect/databases.h"

struct hand_setup {
    const struct config *config; /* must outlive the hand */
    member_id self;
    uint8_t n_members;
    struct hand_member members[MEMBERS_MAX];
    const struct parameters *parameters; /* set for the whole cluster, as known at the start; NULL: none */
    struct fence fence;
    struct fence_page *page; /* never NULL; without a guard a private one */
    int bell;                /* wakes the guard; -1 without one */
    void (*post)(void *arg, const struct pg_sample *sample);
    void *post_arg;
    /* May we be promoted in `term`?  Asked again until it is answered; `why`: of a refusal.  NULL: always. */
    enum hand_permit (*permit)(void *arg, uint64_t term, char *why, size_t size);
    void *permit_arg;
};

#endif
