/* pg_upgrade_settings.h: checks this host's configuration against another major version, and carries it over. */
#ifndef PGMESH_NODE_PG_UPGRADE_PG_UPGRADE_SETTINGS_H
#define PGMESH_NODE_PG_UPGRADE_PG_UPGRADE_SETTINGS_H

#include "mesh/io/util/problem.h"
#include "policy/instant.h"

struct hand;
struct json_t;

/* Checks with a dry run that the PostgreSQL version of the directory `fresh` accepts this host's configuration. */
bool pg_upgrade_settings_try(struct hand *h, const char *fresh, struct problem *err);
/* Copies this host's own files (node/pg/datadir/pg_local_files.h) and postgresql.auto.conf to the new data
 * directory `fresh`. */
bool pg_upgrade_settings_carry(struct hand *h, const char *fresh, struct problem *err);

/* Before a major upgrade, each standby makes such a dry run.  The process that checks the upgrade leaves a request in the
 * primary's state directory.  The agent sends it in its heartbeats, and each standby answers in its own.  This leaves
 * the request, and adds its number to `found`. */
bool pg_upgrade_settings_request_trial(struct hand *h, int major, struct json_t *found, struct problem *err);
/* Passes on a request, or carries one out.  The caller keeps `asked` between calls. */
void pg_upgrade_settings_serve_trial(struct hand *h, instant *asked);

#endif
