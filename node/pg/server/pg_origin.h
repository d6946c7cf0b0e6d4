/* pg_origin.h: tells whether an agent of this member started a running postmaster. */
#ifndef PGMESH_NODE_PG_SERVER_PG_ORIGIN_H
#define PGMESH_NODE_PG_SERVER_PG_ORIGIN_H

#include "node/fence/fence.h"

enum { PG_ORIGIN_NOTE_SIZE = 64 };

/* Returns the text of hand.postmaster for that process.  Older releases recognize their postmaster by that file alone. */
const char *pg_origin_format_note(char text[static PG_ORIGIN_NOTE_SIZE], pid_t pid);

/* Tells whether the process has the command line that the agent gives a postmaster. */
bool pg_origin_has_our_settings(const struct fence *fence, pid_t pid);
/* Tells whether it also runs under our guard. */
bool pg_origin_is_agent(const struct fence *fence, pid_t pid);
/* Tells whether this agent has started the process, directly or through other programs. */
bool pg_origin_is_descendant(pid_t pid);

#endif
