/* init_settings.h: the cluster-wide parameters and pg_hba rules with which a new cluster starts.
 *
 * They are stored as if the first operator had run "pgmesh set" and "pgmesh hba", so those commands can change them. */
#ifndef PGMESH_MESH_CLI_INIT_INIT_SETTINGS_H
#define PGMESH_MESH_CLI_INIT_INIT_SETTINGS_H

#include "mesh/cli/common/inspect.h"
#include "mesh/cli/spec/make.h"

/* These take the value of --parameter and of --hba.  They report a bad one, and return an exit status. */
int init_settings_add_parameter(struct inspect *x, const char *word);
int init_settings_add_rules(struct inspect *x, const char *source);
bool init_settings_are_given(void);

/* Signs the first roster, in memory.  Fails if the settings do not fit. */
bool init_settings_sign(const struct made *made, struct problem *err);
/* Writes that roster, and the lists that it names, for each member in the directory. */
bool init_settings_write(const char *directory, const struct made *made, struct problem *err);

#endif
