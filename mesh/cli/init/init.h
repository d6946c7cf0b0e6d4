/* init.h: the parts of "pgmesh init" that depend on its options. */
#ifndef PGMESH_MESH_CLI_INIT_INIT_H
#define PGMESH_MESH_CLI_INIT_INIT_H

#include "mesh/cli/common/inspect.h"
#include "mesh/cli/join/join_server.h"
#include "mesh/cli/spec/make.h"
#include "mesh/io/cluster/cluster.h"

/* ---- --start ---- */

/* Refuses a new cluster if a member of this host has the name of one that is installed here. */
int init_start_check_names(struct inspect *x, const struct cluster *c);
/* Before anything is made or given: can it be done on this host?  Opens the door. */
int init_start_prepare(struct inspect *x, const struct cluster *c, struct door *d);
/* Once the folders are there, below `out`. */
int init_start(struct inspect *x, const struct cluster *c, const char *out, struct door *d);

/* The cluster whose members are to be started from `out`; false: none was made there. */
bool init_start_find(struct cluster *c, const char *out);
/* Goes on with it. */
int init_start_again(struct inspect *x, const struct cluster *c, const char *out, struct door *d);

/* ---- --kubernetes ---- */

/* Refuses before anything is written if the process that starts the cluster could not reach Kubernetes. */
bool init_kubernetes_check(struct problem *err);
/* Leaves "pgmesh start --wait" running in the background; its process id, or 0 after a notice. */
pid_t init_kubernetes_start(struct inspect *x, const struct made *made);
void init_kubernetes_tell(struct output *out, const struct made *made, pid_t starter);

/* ---- --parameter and --hba ---- */

/* These take the value of --parameter and of --hba.  They report a bad one, and return an exit status. */
int init_settings_add_parameter(struct inspect *x, const char *word);
int init_settings_add_rules(struct inspect *x, const char *source);
bool init_settings_are_given(void);

/* Signs the first roster, in memory.  Fails if the settings do not fit. */
bool init_settings_sign(const struct made *made, struct problem *err);
/* Writes that roster, and the lists that it names, for each member in the directory. */
bool init_settings_write(const char *directory, const struct made *made, struct problem *err);

#endif
