/* pg_lock_wait.h: distinguishes a login that waits for a lock on a system catalog from a server that does not
 * respond.
 *
 * VACUUM FULL of pg_class or pg_authid blocks every new session before its own timeouts apply.  A session that the
 * agent abandons keeps waiting, and keeps its connection slot.  So after one login has timed out, we open no more
 * sessions while a lock wait is visible.  We detect the wait in the process titles or, with update_process_title =
 * off, through the status probe's existing session. */
#ifndef PGMESH_NODE_PG_SERVER_PG_LOCK_WAIT_H
#define PGMESH_NODE_PG_SERVER_PG_LOCK_WAIT_H

struct hand;

/* Finds a wait for a lock on a catalog, whose OIDs are below 16384, without reading any table.  It is run
 * only after a login has timed out, so a wait in another database can at worst delay a failover. */
#define PG_LOCK_WAIT_SQL \
    "SELECT EXISTS (SELECT FROM pg_lock_status() WHERE NOT granted AND relation < 16384) AS waits"

/* Replication sessions read fewer catalogs, and may be able to log in while SQL sessions cannot. */
enum pg_session_kind { PG_SESSION_SQL, PG_SESSION_REPLICATION };

/* Records that a login of this kind has timed out. */
void pg_lock_wait_suspect(struct hand *h, enum pg_session_kind kind);
/* Tells whether a login of this kind has timed out, and a lock wait is visible now. */
bool pg_lock_wait_holds(struct hand *h, enum pg_session_kind kind);
/* Records that a login of this kind has been answered. */
void pg_lock_wait_clear(struct hand *h, enum pg_session_kind kind);

/* The status probe calls the first function to learn whether to run PG_LOCK_WAIT_SQL, and the second with its
 * result. */
bool pg_lock_wait_is_suspected(struct hand *h);
void pg_lock_wait_note(struct hand *h, bool waits);

#endif
