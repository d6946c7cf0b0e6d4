/* parameter_change.h: one change of cluster-wide parameters, as "pgmesh set", "pgmesh hba" and PATCH /config make
 * it.
 *
 * Only a database server can tell whether it accepts a value, and it learns of the value from the roster.  So a
 * change is stored first, and undone if the servers refuse it.  A server never applies a value that it refuses. */
#ifndef PGMESH_MESH_IO_CLIENT_PARAMETER_CHANGE_H
#define PGMESH_MESH_IO_CLIENT_PARAMETER_CHANGE_H

#include "mesh/io/cluster/roster_parameters.h"
#include "mesh/io/system/json.h"

struct parameter_change {
    struct parameters wanted;
    bool unset[PARAMETERS_MAX]; /* for each of `wanted` */
    struct parameters before;   /* the cluster's parameters when the change was signed */
    bool waits;                 /* some of the lines last signed need a second admin */
};

struct parameter_signer {
    const struct cluster *cluster;
    member_id who;
    const struct key *key;
};

/* A NULL value unsets the parameter.  Returns false if the change is full. */
bool parameter_change_add(struct parameter_change *c, const char *name, const char *value);

/* Both return roster lines, to be freed, or NULL if out of memory.  The undo leaves out every parameter that
 * somebody else has changed since, so it can be empty. */
char *parameter_change_sign(struct parameter_change *c, const struct roster *r,
                            const struct parameter_signer *s);
char *parameter_change_undo(struct parameter_change *c, const struct roster *r,
                            const struct parameter_signer *s);

/* In the rest, `answer` is a member's answer to {"command":"parameters"}. */

/* Returns the name of a running server that has not tried the current parameters yet, or NULL. */
const char *parameter_change_find_pending(const json_t *answer);
/* Returns a parameter of the change that a running server refuses and none applies, or NULL. */
const char *parameter_change_find_refused(const struct parameter_change *c, const json_t *answer,
                                          const char **reason);
/* Returns why this entry of the answer's "hosts" refuses the parameter, or NULL if it does not. */
const char *parameter_host_refusal(const json_t *host, const char *name);

#endif
