/* hosts.h: what the parts of "pgmesh hosts" share. */
#ifndef PGMESH_MESH_CLI_MEMBERS_HOSTS_H
#define PGMESH_MESH_CLI_MEMBERS_HOSTS_H

#include "mesh/cli/common/inspect.h"

enum { HOSTS_SET_MAX = 32 };

/* What the options said; NULL and false: not given. */
struct hosts_asked {
    const char *site, *state, *after, *out;
    bool new_key, revoke_former, remove;
    int n_set;
    const char *set[HOSTS_SET_MAX]; /* OPTION=VALUE */
};

/* The line by which all hosts of a site join, and the key behind it. */
int hosts_key(struct inspect *x, const struct hosts_asked *a);
/* This host joins by such a line, which is overwritten at once; "-": it stands on the standard input. */
int hosts_join(struct inspect *x, const struct hosts_asked *a, char *line);

#endif
