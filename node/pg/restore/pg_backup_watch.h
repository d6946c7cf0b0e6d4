/* pg_backup_watch.h: finds out whether PostgreSQL took a base backup while a backup command ran.
 *
 * A primary records each base backup in a backup history file, but removes the earlier ones once they are archived.  A
 * standby records none.  So we also watch the sessions of our own server while the command runs.  A clone does not count,
 * because nobody can restore it later.  All functions wait for PostgreSQL, for a few seconds at most. */
#ifndef PGMESH_NODE_PG_RESTORE_PG_BACKUP_WATCH_H
#define PGMESH_NODE_PG_RESTORE_PG_BACKUP_WATCH_H

#include "mesh/io/backup/backup_order.h"

struct hand;
struct pg_conn;

/* The watch over one run, which starts as all zeros. */
struct pg_backup_watch {
    struct pg_conn *session;
    instant opened;
    bool has_seen_backup;
    bool has_seen_clone; /* of a copy_command, whose history file looks like that of a backup */
    bool is_judged;
    struct backup_evidence evidence;
};

/* The first is called repeatedly while the command runs, and the second after it has succeeded. */
void pg_backup_watch_look(struct pg_backup_watch *w, struct hand *h, const struct backup_order *order);
struct backup_evidence pg_backup_watch_judge(struct pg_backup_watch *w, struct hand *h,
                                             const struct backup_order *order,
                                             const struct backup_result *result);
void pg_backup_watch_end(struct pg_backup_watch *w);

/* Tells whether any server still has the history file of a backup that nobody has watched. */
bool pg_backup_watch_find_past(struct hand *h, const struct backup_success *success);

#endif
