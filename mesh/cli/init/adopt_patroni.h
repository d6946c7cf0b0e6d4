/* adopt_patroni.h: what Patroni's files say about a server that is being adopted. */
#ifndef PGMESH_MESH_CLI_INIT_ADOPT_PATRONI_H
#define PGMESH_MESH_CLI_INIT_ADOPT_PATRONI_H

#include "mesh/io/util/address.h"

enum { ADOPT_PATRONI_ADDRESS_SIZE = 2 * ADDRESS_TEXT_SIZE, ADOPT_PATRONI_NOTES_MAX = 8 };

/* Returns the configuration that names this data directory, which the caller frees.  Returns NULL if there is none in the
 * usual places. */
char *adopt_patroni_read_config(const char *data_dir);
/* Returns the copy of the dynamic configuration, which the caller frees, or NULL if Patroni has never run this server. */
char *adopt_patroni_read_settings(const char *data_dir);
/* Returns the value of the last key of that name within the section, or "".  It is valid until the next call. */
const char *adopt_patroni_find_in(const char *yaml, const char *section, const char *key);
bool adopt_patroni_is_on(const char *yaml, const char *key);
/* Tells whether a tag such as nosync is on, or the priority that belongs to it has the same effect. */
bool adopt_patroni_bars(const char *yaml, const char *tag, const char *priority_tag);
/* Finds where the REST API listens, as a value for http_listen. */
bool adopt_patroni_find_address(const char *yaml, char out[static ADOPT_PATRONI_ADDRESS_SIZE]);
/* Lists what stops working together with Patroni, each with its replacement.  Returns the number of notes. */
int adopt_patroni_list_dependents(const char *yaml, const char *settings,
                                  const char *notes[static ADOPT_PATRONI_NOTES_MAX]);
/* These tell whether Patroni lets a server acknowledge no commit without a standby, from its dynamic configuration or
 * from the copy of that in a data directory. */
bool adopt_patroni_has_strict_mode(const char *settings);
bool adopt_patroni_is_strict(const char *data_dir);

#endif
