/* revocation.h: finds out which members have stored a revocation, and reports the others. */
#ifndef PGMESH_MESH_CLI_MEMBERS_REVOCATION_H
#define PGMESH_MESH_CLI_MEMBERS_REVOCATION_H

#include "mesh/cli/common/order.h"

/* Waits until every reachable member has the roster of the member that was asked, and fails if one does not.  Members that are
 * down are named in a notice, because a key must be revocable during an outage.
 *
 * On success, *pending is a new array of their names, or JSON null if the member is too old to tell. */
int revocation_confirm(struct order *o, const char *name, json_t **pending);

/* Names the secrets that a revoked member or operator still knows. */
void revocation_name_secrets(struct order *o, const char *name, enum role role);

static inline bool revocation_is_everywhere(const json_t *pending)
{
    return json_is_array(pending) && json_array_size(pending) == 0;
}

#endif
