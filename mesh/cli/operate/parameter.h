/* parameter.h: PostgreSQL's parameters of the whole cluster: set (parameter.c), and shown with what became of them on each
 * host (parameter_show.c). */
#ifndef PGMESH_MESH_CLI_OPERATE_PARAMETER_H
#define PGMESH_MESH_CLI_OPERATE_PARAMETER_H

#include "mesh/cli/common/order.h"

/* The member's answer to {"command":"parameters"}, and to each of its `parameters` a list `hosts` with name, state, and value or
 * reason.  Not EXIT_OK: complained. */
int parameter_ask(struct client *c, json_t **answer);
/* What became of one on the hosts, a line for each state. */
void parameter_tell_hosts(struct inspect *x, const json_t *parameter);
/* Names the servers that still run with the value of a parameter that is not set any more.  Returns whether a restart
 * is pending for it. */
bool parameter_tell_kept(struct inspect *x, const json_t *answer, const char *name);
/* The oldest major version that a database server runs; 0 if that is not known. */
int parameter_server_version(const json_t *status);
/* Of `list`, the one of that name; NULL: it is not set. */
json_t *parameter_named(const json_t *list, const char *name);

/* The order of that number waits for a second person, who signs it now.  The whole number: its beginning may be that of another order.
 * false: it is about no parameter. */
bool parameter_approve_number(struct order *o, const char *number, int *code);
/* Those that wait, for "pgmesh pending"; a new reference, empty where the member is older. */
json_t *parameter_waiting(struct client *c);

#endif
