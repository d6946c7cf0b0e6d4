/* pg_archive_mark.h: the file in pg_wal that records how far a former primary had archived. */
#ifndef PGMESH_NODE_PG_SERVER_PG_ARCHIVE_MARK_H
#define PGMESH_NODE_PG_SERVER_PG_ARCHIVE_MARK_H

#include <stdint.h>

#include "node/pg/server/pg_wal_status.h"

struct hand;

/* The WAL directory of our server, with the user that its files belong to. */
struct wal_folder pg_archive_wal_folder(const struct hand *h);

/* Called by the worker after a clean stop of a primary on that timeline.  As a standby the server soon removes
 * the archived segments and their status files, so the position is recorded first. */
void pg_archive_mark_write(struct hand *h, uint32_t timeline);

#endif
