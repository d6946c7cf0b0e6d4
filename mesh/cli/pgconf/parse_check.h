/* parse_check.h: for "pgmesh config check", whether PostgreSQL would accept a postgresql.conf or pg_hba.conf. */
#ifndef PGMESH_MESH_CLI_PGCONF_PARSE_CHECK_H
#define PGMESH_MESH_CLI_PGCONF_PARSE_CHECK_H

#include "mesh/cli/common/node_check.h"

/* By its name. */
bool parse_check_is_hba(const char *file);
/* NODE_BAD comes with "FILE:LINE: message".  A file of any other kind is good. */
enum node_answer parse_check_file(const char *file, struct problem *p);

#endif
