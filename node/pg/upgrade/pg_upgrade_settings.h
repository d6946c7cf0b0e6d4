/* pg_upgrade_settings.h: the member's configuration on the new major version. */
#ifndef PGMESH_NODE_PG_UPGRADE_PG_UPGRADE_SETTINGS_H
#define PGMESH_NODE_PG_UPGRADE_PG_UPGRADE_SETTINGS_H

#include "mesh/io/util/problem.h"

struct hand;

/* Would the version of the empty cluster `fresh` start with it? */
bool pg_upgrade_settings_try(struct hand *h, const char *fresh, struct problem *err);
/* Copies this host's files (node/pg/datadir/pg_local_files.h) and what ALTER SYSTEM has set to the upgraded data.  False with errno. */
bool pg_upgrade_settings_carry(struct hand *h, const char *fresh);

#endif
