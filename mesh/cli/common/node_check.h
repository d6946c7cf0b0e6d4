/* node_check.h: lets pgmesh-node judge a member's configuration, as its own --check does: PostgreSQL is asked as well. */
#ifndef PGMESH_MESH_CLI_COMMON_NODE_CHECK_H
#define PGMESH_MESH_CLI_COMMON_NODE_CHECK_H

#include "mesh/io/cluster/folder.h"
#include "mesh/io/util/file.h"

enum node_answer {
    NODE_GOOD,
    NODE_BAD, /* the problem says why */
    NODE_UNKNOWN, /* no pgmesh-node or no PostgreSQL is installed here, or its files are not for us; the problem says which */
};

/* Whether the member can start.  `here`: on this host, so its addresses, ports, folders and files count; else PostgreSQL's opinion
 * of its settings alone.  `shown`: what messages call the file; NULL: as it is. */
enum node_answer node_check_config(const char *file, bool here, const char *shown, struct problem *p);
/* As without `here`, but the file that pg_hba_file names is checked too. */
enum node_answer node_check_rules(const char *file, struct problem *p);

/* Finds pgmesh-node beside this program, where a build and the packages have it; otherwise leaves it to PATH. */
void node_check_find_program(char path[static FILE_PATH_SIZE]);

#endif
