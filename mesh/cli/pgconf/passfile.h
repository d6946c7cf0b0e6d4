/* passfile.h: a file with passwords that PostgreSQL's library will not read as it was meant. */
#ifndef PGMESH_MESH_CLI_PGCONF_PASSFILE_H
#define PGMESH_MESH_CLI_PGCONF_PASSFILE_H

#include "mesh/io/util/problem.h"

/* Then *p says what and where, without any password.  A file that cannot be opened is another matter: false. */
bool passfile_is_misread(const char *path, struct problem *p);

#endif
