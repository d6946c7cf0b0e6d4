/* adopt_patroni.h: what Patroni's files say about a server that is being adopted. */
#ifndef PGMESH_MESH_CLI_INIT_ADOPT_PATRONI_H
#define PGMESH_MESH_CLI_INIT_ADOPT_PATRONI_H

#include <stdbool.h>

/* Returns the configuration that names this data directory, which the caller frees.  Returns NULL if there is none in the
 * usual places. */
char *adopt_patroni_read_config(const char *data_dir);
/* Returns the value of the last key of that name, at any depth, or "".  It is valid until the next call. */
const char *adopt_patroni_find_value(const char *yaml, const char *key);
bool adopt_patroni_is_on(const char *yaml, const char *key);
/* These tell whether Patroni lets a server acknowledge no commit without a standby, from its dynamic configuration or
 * from the copy of that in a data directory. */
bool adopt_patroni_has_strict_mode(const char *settings);
bool adopt_patroni_is_strict(const char *data_dir);

#endif
