/* pg_upgrade_settings.h: checks this host's configuration against another major version, and carries it over. */
#ifndef PGMESH_NODE_PG_UPGRADE_PG_UPGRADE_SETTINGS_H
#define PGMESH_NODE_PG_UPGRADE_PG_UPGRADE_SETTINGS_H

#include "mesh/io/util/problem.h"

struct hand;

/* Checks with a dry run that the PostgreSQL version of the directory `fresh` accepts this host's configuration. */
bool pg_upgrade_settings_try(struct hand *h, const char *fresh, struct problem *err);
/* Copies this host's own files (node/pg/datadir/pg_local_files.h) and postgresql.auto.conf to the new data
 * directory `fresh`. */
bool pg_upgrade_settings_carry(struct hand *h, const char *fresh, struct problem *err);

#endif
