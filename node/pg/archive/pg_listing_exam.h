/* pg_listing_exam.h: lists a repository on the primary, and finds out which of its backups lead to the present data.
 *
 * A backup does so if it restores at least as far as our server had archived before the listing began. */
#ifndef PGMESH_NODE_PG_ARCHIVE_PG_LISTING_EXAM_H
#define PGMESH_NODE_PG_ARCHIVE_PG_LISTING_EXAM_H

#include "mesh/io/backup/backup_order.h"

struct hand;

/* This can take minutes.  Several threads may call it at once. */
void pg_listing_examine(struct hand *h, struct backup_examination *exam);
/* Stops the calls in progress, and waits for them.  Later ones never return. */
void pg_listing_exam_close(void);

#endif
