/* pg_lock_wait.h: tells a session that waits for a lock on a system catalog from a server that does not answer.
 *
 * VACUUM FULL of pg_class or pg_authid makes every new session wait before any timeout of its own applies, and a session
 * that the agent gives up keeps waiting and keeps its connection slot.  So after one has timed out, no other is opened
 * for as long as a wait is seen.  A wait is seen in the process titles, which need no session; with
 * update_process_title = off, by the probe's kept session. */
#ifndef PGMESH_NODE_PG_SERVER_PG_LOCK_WAIT_H
#define PGMESH_NODE_PG_SERVER_PG_LOCK_WAIT_H

#include <stdbool.h>

struct hand;

/* Reads no table.  Objects below 16384 come from initdb.
 * It is asked only after a login has timed out, so a wait in another database can at worst delay a failover. */
#define PG_LOCK_WAIT_SQL \
    "SELECT EXISTS (SELECT FROM pg_lock_status() WHERE NOT granted AND relation < 16384) AS waits"

/* Replication sessions read fewer catalogs, and may get in while others do not. */
enum pg_session_kind { PG_SESSION_SQL, PG_SESSION_REPLICATION };

/* A new session of that kind got no answer in time. */
void pg_lock_wait_suspect(struct hand *h, enum pg_session_kind kind);
/* Has one timed out, and is a wait for a lock seen now? */
bool pg_lock_wait_holds(struct hand *h, enum pg_session_kind kind);
/* A new session of that kind was answered. */
void pg_lock_wait_clear(struct hand *h, enum pg_session_kind kind);

/* For the probe: is PG_LOCK_WAIT_SQL worth asking, and what it answered. */
bool pg_lock_wait_is_suspected(struct hand *h);
void pg_lock_wait_note(struct hand *h, bool waits);

#endif
