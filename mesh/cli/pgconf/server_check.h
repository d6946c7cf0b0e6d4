/* server_check.h: has a PostgreSQL that is installed on this host parse pg_hba rules or parameters.
 *
 * `major` is the version to ask; 0 stands for the newest.  With NODE_BAD the problem has PostgreSQL's message, and
 * with NODE_UNKNOWN the reason why it could not be asked. */
#ifndef PGMESH_MESH_CLI_PGCONF_SERVER_CHECK_H
#define PGMESH_MESH_CLI_PGCONF_SERVER_CHECK_H

#include "mesh/cli/common/node_check.h"
#include "mesh/io/config/hba_rule.h"
#include "mesh/io/config/pgconf.h"

/* `rules` is like a pg_hba.conf without includes.  `bad_rule` gets the one that PostgreSQL names, or "". */
enum node_answer server_check_rules(const char *rules, int major, char bad_rule[static HBA_RULE_SIZE],
                                    struct problem *p);
/* Checks the settings that pgmesh would pass on.  *bad is the one that PostgreSQL names, or NULL. */
enum node_answer server_check_settings(const struct pgconf *all, const struct pgconf_setting **bad,
                                       struct problem *p);

#endif
