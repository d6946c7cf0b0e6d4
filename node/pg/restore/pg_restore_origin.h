/* pg_restore_origin.h: tells the primary which earlier backups lead to the data that a restore or an undo has made.
 *
 * The cluster state begins a new history then, but PostgreSQL's history file still names the ancestors.  That file alone
 * does not suffice, because the archive does not lead across a rollback or a repeated undo.  So the restore vouches for
 * its timeline in the note hand.origin: "DATA_ID TIMELINE SECONDS", the last being the time of the backup that it used. */
#ifndef PGMESH_NODE_PG_RESTORE_PG_RESTORE_ORIGIN_H
#define PGMESH_NODE_PG_RESTORE_PG_RESTORE_ORIGIN_H

#include "mesh/io/backup/backup_order.h"

struct hand;

/* The first is called before any new data directory is made, and the second when `fresh` has begun a timeline that the
 * archive leads to.  Without the note, backups are merely repeated. */
bool pg_restore_origin_forget(struct hand *h);
void pg_restore_origin_note(struct hand *h, const char *fresh, bool is_from_backup);
/* Only the process that fetches the backup, before the server stops, knows its repository. */
bool pg_restore_origin_note_repository(struct hand *h, int repository);

void pg_restore_origin_read(struct hand *h, struct backup_origin *out);

#endif
