/* compaction.h: frees places in the roster with the root key, on request or when a command needs one. */
#ifndef PGMESH_MESH_CLI_MEMBERS_COMPACTION_H
#define PGMESH_MESH_CLI_MEMBERS_COMPACTION_H

#include "mesh/cli/common/rootkey.h"

/* These functions return an exit code, and have reported any error.  They update o->cluster and o->roster, so pointers to
 * members are invalid afterwards. */

/* pgmesh root compact.  `voters` is NULL, or the names that the operator vouches for. */
int compaction_run(struct inspect *x, const struct rootkey *root, const char *voters);

enum compaction_need {
    COMPACTION_FOR_SERVER,
    COMPACTION_FOR_OPERATOR,
    COMPACTION_FOR_LINE, /* a renewed certificate, or a new key that displaces none */
    COMPACTION_FOR_KEY,  /* a new key that displaces the member's oldest one */
    COMPACTION_FOR_ROOT
};
/* Refuses a new server or operator for whom not even compaction can find a place.  Call it before asking for a passphrase. */
int compaction_check_place(struct order *o, enum compaction_need need);
/* Compacts the roster if the next change needs that.  Otherwise it does nothing, because a snapshot prevents downgrades. */
int compaction_make_room(struct order *o, const struct key *root, enum compaction_need need);
/* Replaces an operator by `successor`, who has the same name, a new number and a new key, in one change. */
int compaction_replace_operator(struct order *o, const struct key *root, member_id replaced,
                                const struct cluster_member *successor);
/* Only running application hosts are checked, so until the first snapshot the operator is reminded of those switched off. */
void compaction_warn_of_hosts(struct order *o, const char *feature);
/* Checks that the members allow compaction_replace_operator().  Call this first, before any passphrase is asked for. */
int compaction_check_new_key(struct order *o, const char *name);

#endif
