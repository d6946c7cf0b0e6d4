/* past_keys.h: finds the keys that have left the roster (mesh/io/cluster/key_history.h), for "why" and "history --orders". */
#ifndef PGMESH_MESH_CLI_HISTORY_PAST_KEYS_H
#define PGMESH_MESH_CLI_HISTORY_PAST_KEYS_H

#include "mesh/cli/common/client.h"

/* Both return a new JSON string, or NULL if there is no history. */
json_t *past_keys_fetch(struct client *client);
/* A roster that the user names is trusted more than the document, so then only the file next to it is read. */
json_t *past_keys_find(const char *roster_file, const json_t *document);

#endif
