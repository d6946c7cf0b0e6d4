/* pg_log.h: PostgreSQL's log in the state folder, and what it says of a start that failed. */
#ifndef PGMESH_NODE_PG_SERVER_PG_LOG_H
#define PGMESH_NODE_PG_SERVER_PG_LOG_H

#include <stdbool.h>
#include <stddef.h>

struct hand;

/* For a server that is about to start; notes where its part of the log begins.  -1: it cannot be written. */
int pg_log_open(struct hand *h);
/* Keeps the log below some size: at most twice as much with what was there before. */
void pg_log_trim(struct hand *h);

/* Why the server that was started last has ended, in one sentence; "" when it did not say.  For the worker. */
void pg_log_read_cause(struct hand *h, char *out, size_t size);
/* The same, from what that server has written. */
void pg_log_find_cause(const char *text, char *out, size_t size);

/* Did the server that has just ended shut itself down because a session's process died?  For the worker. */
bool pg_log_blames_session(struct hand *h);

enum { PG_LOG_NEWEST = 1 << 16 };
/* The end of what PostgreSQL has written, in the state folder or by its logging collector; "" when there is nothing. */
void pg_log_read_newest(struct hand *h, bool collected, char text[static PG_LOG_NEWEST]);

#endif
