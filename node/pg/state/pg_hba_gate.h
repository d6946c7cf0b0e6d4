/* pg_hba_gate.h: the rules in pgmesh_hba.conf that reject all applications (node/pg/settings/pg_admission.h).
 *
 * These rules come after pgmesh's own and before the user's.  The user's rules stay in the file, so that an error in
 * them shows at startup and not only when applications are admitted.  "all" does not match physical replication. */
#ifndef PGMESH_NODE_PG_STATE_PG_HBA_GATE_H
#define PGMESH_NODE_PG_STATE_PG_HBA_GATE_H

#include <stddef.h>

#include "mesh/io/config/hba_rule.h"

/* Adds the rejecting rules to a text from pg_config_hba().  Returns the new length, or 0 if they do not
 * fit. */
size_t pg_hba_close(char *text, size_t size);
/* Removes the rejecting rules.  Returns false if the text has none. */
bool pg_hba_open(char *text);

/* Inserts `rules` before all other rules for the network.  Returns the new length, or 0 if they do not fit. */
size_t pg_hba_add_first(char *text, size_t size, const char *rules);

/* Inserts the cluster-wide `rules` after pgmesh's own rules, which they therefore cannot override, and before
 * this host's.  Call it after pg_hba_close().  Returns the new length, or 0 if the rules do not fit. */
size_t pg_hba_add_rules(char *text, size_t size, const char *rules);
/* Tells whether the cluster-wide rules in the pg_hba text are exactly `rules`. */
bool pg_hba_has_rules(const char *text, const char *rules);

/* Preserves the user's ident map for local superuser logins, whose rule pgmesh's own rule would hide.  If the hidden
 * rule has a map, this adds map=PG_HBA_SUPERUSER_MAP to pgmesh's rule and returns the name of the user's map in `map`;
 * otherwise `map` is "".  Call it after all other edits.  Returns the new length, or 0 if the text does not fit. */
#define PG_HBA_SUPERUSER_MAP "pgmesh_superuser"
size_t pg_hba_map_superuser(char *text, size_t size, const char *user, char map[static HBA_MAP_SIZE]);

/* The lines of the user's files follow this, up to the last line break of pgmesh_hba.conf.  A rebuild looks for
 * its last words in a backup, so they must not change. */
#define PG_HBA_FILES_HEADING "\n# from pg_hba_file, and the adopted directory's pg_hba.conf\n"

#endif
