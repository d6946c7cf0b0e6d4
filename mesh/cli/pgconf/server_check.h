/* server_check.h: has a PostgreSQL that is installed on this host parse pg_hba rules or parameters.
 *
 * `major` is the version to ask; 0 stands for the newest.  With NODE_BAD the problem has PostgreSQL's message, and
 * with NODE_UNKNOWN the reason why it could not be asked. */
#ifndef PGMESH_MESH_CLI_PGCONF_SERVER_CHECK_H
#define PGMESH_MESH_CLI_PGCONF_SERVER_CHECK_H

#include "mesh/cli/common/node_check.h"
#include "mesh/io/config/hba_rule.h"

/* `rules` is like a pg_hba.conf without includes.  `bad_rule` gets the one that PostgreSQL names, or "". */
enum node_answer server_check_rules(const char *rules, int major, char bad_rule[static HBA_RULE_SIZE],
                                    struct problem *p);

/* Tells by its name whether the file is a pg_hba.conf. */
bool server_check_is_hba(const char *file);
/* Checks a postgresql.conf or pg_hba.conf.  NODE_BAD comes with "FILE:LINE: message".  A file of any other kind is good. */
enum node_answer server_check_file(const char *file, struct problem *p);

#endif
