/* key_history.h: the keys that have left a member's roster, kept in state/roster.history to verify old certificates.
 *
 * The file holds the root-signed line of a member at the time when one of its keys was dropped, oldest first.  For a member that
 * only the cluster file names, it holds that file's line, which supplies a name and proves nothing.  No member or host ever
 * accepts anything because of this file. */
#ifndef PGMESH_MESH_IO_CLUSTER_KEY_HISTORY_H
#define PGMESH_MESH_IO_CLUSTER_KEY_HISTORY_H

#include "mesh/io/cluster/roster.h"

#define KEY_HISTORY_SUFFIX ".history"
enum { KEY_HISTORY_MAX = 4 * 1024 * 1024 }; /* about 6,000 keys */

/* Stores the lines of the members that lose a key, or are forgotten, when `before` becomes `after`. */
bool key_history_store(const struct roster *r, const struct cluster *before, const struct cluster *after,
                       const char *state_dir, struct problem *err);
/* Returns the file's text, which the caller frees, or NULL if it is missing or unreadable. */
char *key_history_read(const char *state_dir);
/* Refuses a new entry of `after` whose key belonged to someone who was forgotten. */
bool key_history_check_new(const struct cluster *before, const struct cluster *after, const char *state_dir,
                           struct problem *err);

/* Gives `c` the names of forgotten members, without verifying anything. */
void key_history_load_names(struct cluster *c, const char *state_dir);
/* Gives `c` the members of `file`, which is the cluster before its roster, and every line of `text` that a root key has signed.
 * `text` may be NULL. */
void key_history_load(struct cluster *c, const struct cluster *file, const struct roster *r,
                      const char *text);
void key_history_free(struct cluster *c);

/* Tells whether a key that has left the roster signed these bytes, and was still in use in that ballot round. */
bool key_history_verify(const struct cluster *c, member_id id, uint64_t round, const uint8_t *bytes, size_t n,
                        const uint8_t signature[static SIGNATURE_SIZE]);

#endif
