/* eyewitness.h: completes one member's account of the past from the others that the client can reach.
 *
 * The client connects to nobody else if the first answer is complete, or if --control or --from has named the source. */
#ifndef PGMESH_MESH_CLI_HISTORY_EYEWITNESS_H
#define PGMESH_MESH_CLI_HISTORY_EYEWITNESS_H

#include "mesh/cli/common/client.h"

/* Replaces an answer to "why" if another member of that cluster saw more. */
void eyewitness_complete_why(const struct client *client, const char *cluster, json_t *request,
                             json_t **answer);
/* Adds to an answer to "why" what the proposer has recorded of its choice, if the client's member can reach it. */
void eyewitness_complete_choice(struct client *client, json_t *answer);

/* Adds to an answer to "history" the terms whose beginning only other members saw.  The member that answered asks them first. */
void eyewitness_complete_history(const struct client *client, json_t *answer);

#endif
