/* hba_rules.h: pgmesh hba, the pg_hba rules of the whole cluster.  hba_rules.c changes them, and hba_show.c shows
 * them with their state on each server. */
#ifndef PGMESH_MESH_CLI_OPERATE_HBA_RULES_H
#define PGMESH_MESH_CLI_OPERATE_HBA_RULES_H

#include "mesh/cli/common/order.h"

/* In both, `answer` is a member's answer to {"command":"parameters"}. */
void hba_show(struct inspect *x, const json_t *answer);
/* Returns a running server that is too old to apply cluster-wide rules, or NULL. */
const char *hba_find_older(const json_t *answer);

/* Signs, as the second admin, the rules that wait under this version. */
int hba_approve(struct order *o, uint64_t version);

#endif
