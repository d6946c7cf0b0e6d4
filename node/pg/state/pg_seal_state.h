/* pg_seal_state.h: what the worker thread remembers between attempts to seal a standby, that is, to stop it
 * from receiving WAL and find where its WAL ends (replication/pg_seal.h). */
#ifndef PGMESH_NODE_PG_STATE_PG_SEAL_STATE_H
#define PGMESH_NODE_PG_STATE_PG_SEAL_STATE_H

#include <stdbool.h>
#include <sys/types.h>

#include "policy/base.h"
#include "policy/instant.h"

struct pg_seal_state {
    /* These five describe the running server. */
    bool started_sealed;  /* The server has had no primary_conninfo or restore_command since its start. */
    bool sessionless;     /* The last attempt got no SQL session, and read the files instead. */
    instant silent_since; /* when queries began to fail, or "never" if the last succeeded */
    bool left_timeline;   /* Copied WAL has taken it off the timeline on which it last received WAL. */
    lsn_t stuck_at;       /* the position that replay was found unable to pass, or 0 */

    /* The remaining fields survive a restart of PostgreSQL, which forgets how much WAL it had received. */
    bool restarted; /* The server was stopped in order to seal it, and has not followed a primary since. */
    dir_id dir;
    uint32_t timeline;
    lsn_t received;

    uint64_t fetched_for; /* the goal for which WAL was last fetched from another member */
    instant fetched_at;
    instant archive_at; /* when the archive may be tried again, after it has supplied nothing */
};

#endif
