/* pg_restore_timeline.h: the timeline to restore to, when the archive continues across a major upgrade.
 *
 * The timeline of upgraded data has no parent.  PostgreSQL takes the highest timeline in the archive as its target, and then finds no WAL
 * for a base backup from before the upgrade. */
#ifndef PGMESH_NODE_PG_BOOTSTRAP_PG_RESTORE_TIMELINE_H
#define PGMESH_NODE_PG_BOOTSTRAP_PG_RESTORE_TIMELINE_H

struct hand;
struct pg_run;

/* The first line of that timeline's history file, which PostgreSQL copies into those of its descendants.  It is stored in archives, so it
 * never changes. */
#define PG_RESTORE_UPGRADE_MARK "# the data of an upgrade begin here"

/* The server option that keeps the replay of the backup in `folder` away from the timelines of a later upgrade.  NULL if there are none,
 * or if the user has chosen a timeline.  `conf` is the option that names the configuration file.  For the worker. */
const char *pg_restore_timeline_choose(struct hand *h, const char *folder, const char *conf,
                                       struct pg_run *run);

#endif
