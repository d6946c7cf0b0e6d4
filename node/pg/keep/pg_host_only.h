/* pg_host_only.h: saves what exists only on this host, before a rewind or a clone overwrites it.
 *
 * That is the server's log, if it is inside the data directory, and the WAL that still waits to be archived.  They go to
 * DATA.saved/TIME, which belongs to the operator.  DATA.saved takes at most a quarter of the space that would be free
 * without it.  What does not fit is reported and given up, because the cluster may be waiting for this standby. */
#ifndef PGMESH_NODE_PG_KEEP_PG_HOST_ONLY_H
#define PGMESH_NODE_PG_KEEP_PG_HOST_ONLY_H

/* PostgreSQL must be stopped. */
void pg_host_only_save(const char *data_dir);

#endif
