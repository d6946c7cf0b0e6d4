/* pg_config_watch.h: a slip in PostgreSQL's configuration is told when it is made, not at the next start.
 *
 * Whenever a file that belongs to it has changed, PostgreSQL is asked whether it would start again (node/pg/settings/pg_dry_run.h). */
#ifndef PGMESH_NODE_PG_SETTINGS_PG_CONFIG_WATCH_H
#define PGMESH_NODE_PG_SETTINGS_PG_CONFIG_WATCH_H

/* A thread of the hand. */
void *pg_config_watch_thread(void *hand);

#endif
