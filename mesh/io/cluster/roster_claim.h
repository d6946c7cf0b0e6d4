/* roster_claim.h: the roster line with which a command reserves a version for its change of settings.
 *
 * A claim unsets a parameter that is never set, so every release stores it and passes it on, and no server notices it.
 * mesh/io/client/agreement.h explains its use. */
#ifndef PGMESH_MESH_IO_CLUSTER_ROSTER_CLAIM_H
#define PGMESH_MESH_IO_CLUSTER_ROSTER_CLAIM_H

#include "mesh/io/cluster/roster_parameters.h"

/* A revocation or compaction signs the settings and site keys again under the next version, even on a member that is cut
 * off.  An admin's change skips these versions, so that such copies of old values lose against it. */
enum { ROSTER_VERSIONS_FOR_COPIES = 3 };

/* Returns a version above all known ones, which no member other than `self` chooses. */
uint64_t roster_claim_choose_version(const struct roster *r, const struct cluster *c, member_id self);
/* Tells whether the newest line is a claim whose change has not arrived. */
bool roster_claim_is_open(const struct roster *r);

#endif
