/* inherit.h: --like FOLDER: what a new member takes over from the folder of a database that is there. */
#ifndef PGMESH_MESH_CLI_SPEC_INHERIT_H
#define PGMESH_MESH_CLI_SPEC_INHERIT_H

#include "mesh/cli/spec/plan.h"
#include "mesh/io/cluster/cluster.h"

struct output;

struct like {
    const char *folder; /* as typed */
    bool has_settings;  /* there is a node.conf */
    bool drops_role;    /* The other server's role as a standby, such as its delay, is not inherited. */
    struct config settings;
};

bool inherit_open(struct like *l, const char *folder, struct problem *err);
/* Its settings of PostgreSQL and of decisions become p->common, where the plan does not say otherwise. */
bool inherit_take_settings(const struct like *l, struct plan *p, struct problem *err);
/* Tells what the new host needs for the inherited settings, and which files were not inherited. */
void inherit_report_needs(struct output *out, const struct like *l, const struct plan *p);
/* Refuses a new database that would use this one's data directory on the same host. */
bool inherit_check_data(const struct like *l, const struct plan *p, const struct cluster *c,
                        struct problem *err);
/* The passwords of the mesh that a member in this role needs, to be wiped and freed by the caller. */
char *inherit_read_pass(const struct like *l, enum role role, size_t *n, struct problem *err);

#endif
