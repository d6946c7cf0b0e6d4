/* enlist.h: a member more, and a member's certificate revoked: what the cluster's root key signs (mesh/io/cluster/roster.h). */
#ifndef PGMESH_MESH_CLI_MEMBERS_ENLIST_H
#define PGMESH_MESH_CLI_MEMBERS_ENLIST_H

#include "mesh/cli/members/invitation.h"
#include "mesh/cli/spec/inherit.h"
#include "mesh/cli/spec/plan.h"
#include "mesh/cli/common/rootkey.h"

struct enlist {
    struct plan plan; /* one member; `out` and what --set says */
    struct rootkey root_key;
    int64_t valid_s; /* how long the certificate is valid; 0: without an end */
    const char
        *sign; /* a request of `pgmesh join`: the key was made on the new host; NULL: it is made here */
    bool start;                   /* hand the folder to the new host from here (join_server.h), and give the member its vote */
    bool by_hand;                 /* set by enlist_run(): no token can be offered here, so the user must copy the folder */
    bool no_vote;                 /* with `start`: it gets none */
    member_id replaces;           /* the member of that name, which is revoked; MEMBER_NONE: the name must be new */
    const struct key *root_signs; /* the open root key, if it stands in for the operator key (stand_in.h) */
    struct like like;             /* the folder of a database that is there; NULL: none was named */
    struct invitation invitation; /* instead of a folder here */
    const char *kubernetes, *chart; /* for a pod: the directory that "pgmesh init --kubernetes" made, and the chart */
    int (*deliver)(struct order *o, struct enlist *e); /* with `start`: another way to get the folder there */
};

/* enlist_member() for an open order and a checked plan. */
int enlist_run(struct order *o, struct enlist *e);
/* Both open the order, complain, and return the exit code. */
int enlist_member(struct order *o, struct enlist *e);
int enlist_revoke(struct order *o, struct inspect *x, const char *name, const struct rootkey *root_key);

#endif
