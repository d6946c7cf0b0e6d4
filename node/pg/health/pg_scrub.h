/* pg_scrub.h: the thread that verifies the checksums of this server's pages, and owns the finding "checksum".
 *
 * It reads the files itself.  Unlike a base backup, that needs no WAL sender and no checkpoint, and can pause and resume. */
#ifndef PGMESH_NODE_PG_HEALTH_PG_SCRUB_H
#define PGMESH_NODE_PG_HEALTH_PG_SCRUB_H

void *pg_scrub_thread(void *hand);

#endif
