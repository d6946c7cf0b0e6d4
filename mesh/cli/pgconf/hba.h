/* hba.h: a pg_hba.conf or pg_ident.conf in one piece, so that it means the same in another folder.
 *
 * In the place of "@FILE" are the names that the file lists, in that of an "include" line (PostgreSQL 16) the lines of that file. */
#ifndef PGMESH_MESH_CLI_PGCONF_HBA_H
#define PGMESH_MESH_CLI_PGCONF_HBA_H

#include "mesh/cli/common/output.h"
#include "mesh/io/util/file.h"

/* What follows this line in the member's rules only hides an unused pg_hba.conf. */
#define ADOPT_HBA_END          "\n# Reject all other connections. Add new rules above this line.\n"

#define ADOPT_HBA_REJECT_LOCAL "local all,replication all reject"
#define ADOPT_HBA_REJECT_HOST  "host all,replication all all reject"
#define ADOPT_HBA_REJECTS      ADOPT_HBA_REJECT_LOCAL "\n" ADOPT_HBA_REJECT_HOST "\n"

/* Heap, n bytes and a NUL; NULL and a problem: a file cannot be read. */
char *hba_read(const char *path, size_t *n, struct problem *err);
/* Returns the number of the first of `lines` that equals `line` up to its line feed, or 0. */
int hba_find_line(const char *lines, const char *line);
/* Tells whether `lines` have both rules of ADOPT_HBA_REJECTS, so that no connection reaches a later file. */
bool hba_is_closed(const char *lines);
/* Reports that the cluster cannot store so many rules, and returns the exit code. */
int hba_refuse_too_many(struct output *out);

#endif
