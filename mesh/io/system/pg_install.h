/* pg_install.h: which PostgreSQL is installed here, and of which major version a data directory is. */
#ifndef PGMESH_MESH_IO_SYSTEM_PG_INSTALL_H
#define PGMESH_MESH_IO_SYSTEM_PG_INSTALL_H

#include <stdint.h>

#include "mesh/io/util/file.h"

/* Below INSTALLED_OLDEST pgmesh's roles and its way to rewind are not to be had. */
enum { INSTALLED_OLDEST = 15, INSTALLED_TESTED = 18, INSTALLED_NEWEST = 40 };

/* The major version in DATA_DIR/PG_VERSION; 0: there is no such file, or it names none. */
int pg_install_version_of(const char *data_dir);
/* The newest major version whose server lies where Debian's, PGDG's or SUSE's packages put it; 0: none.  One above
 * INSTALLED_TESTED is returned only if there is no other. */
int pg_install_newest(void);
/* Returns false if pgmesh was not tested with that version.  The hint names `override`. */
bool pg_install_check_tested(int major, const char *override, struct problem *err);
/* The same for the programs with which initdb would run. */
bool pg_install_check_initdb(const char *bin_dir, struct problem *err);
/* Where a new cluster of that major version keeps its data, by the custom of this host's packages.  The directory has the
 * cluster's name, because PGDG's own service and other clusters could claim a shared one. */
void pg_install_data_dir(char out[static FILE_PATH_SIZE], int major, const char *cluster);

/* The folder of PostgreSQL's programs: `bin_dir`, or for "auto" that of the data directory's version, and for a new cluster the newest.
 * False: none is found, and `out` is where Debian's package would have put them. */
bool pg_install_programs(char out[static FILE_PATH_SIZE], const char *bin_dir, const char *data_dir);

/* The same of that major version, whatever there is: `bin_dir` itself if its programs are of that version.  Otherwise, for a `bin_dir`
 * that names a version, as /usr/lib/postgresql/15/bin does, the folder whose name differs by the version alone. */
bool pg_install_of(char out[static FILE_PATH_SIZE], const char *bin_dir, int major);
/* All that are there: bit i is the major version INSTALLED_OLDEST + i. */
uint32_t pg_install_all(const char *bin_dir);

#endif
