/* pg_commit_library.h: decides whether PostgreSQL preloads the commit library, and reports whether it is loaded.  That
 * library keeps a commit invisible if its wait for a standby is canceled (node/preload/README.md).  No failure here
 * keeps PostgreSQL from starting. */
#ifndef PGMESH_NODE_PG_SETTINGS_PG_COMMIT_LIBRARY_H
#define PGMESH_NODE_PG_SETTINGS_PG_COMMIT_LIBRARY_H

struct hand;

/* Sets h->preload, the shared_preload_libraries option for the next pg_process_start().  The configuration files
 * must have been written.  This runs programs and can be slow, so call it before a primary's last lease check. */
void pg_commit_library_prepare(struct hand *h);
/* Records the result of a query that asked the running server whether it has loaded the commit library. */
void pg_commit_library_observe(struct hand *h, bool loaded);
/* Records which major versions of PostgreSQL the host has, and for which of them it has the library. */
void pg_commit_library_find_installed(struct hand *h);

#endif
