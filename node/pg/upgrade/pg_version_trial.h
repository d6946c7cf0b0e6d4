/* pg_version_trial.h: before a major upgrade, each standby finds out whether it would start with the new
 * programs.
 *
 * The process that checks the upgrade leaves a request in the primary's state directory.  The agent sends it in
 * its heartbeats, and each standby answers in its own after a dry run. */
#ifndef PGMESH_NODE_PG_UPGRADE_PG_VERSION_TRIAL_H
#define PGMESH_NODE_PG_UPGRADE_PG_VERSION_TRIAL_H

#include <jansson.h>

#include "mesh/io/util/problem.h"
#include "policy/instant.h"

struct hand;

/* Leaves a request for the agent, and adds its number to `found`. */
bool pg_version_trial_request(struct hand *h, int major, json_t *found, struct problem *err);

/* Passes on a request, or carries one out.  The caller keeps `asked` between calls. */
void pg_version_trial_serve(struct hand *h, instant *asked);

#endif
