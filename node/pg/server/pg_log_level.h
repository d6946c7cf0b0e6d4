/* pg_log_level.h: what the lines of PostgreSQL's log are worth, by how their messages begin (lc_messages = C). */
#ifndef PGMESH_NODE_PG_SERVER_PG_LOG_LEVEL_H
#define PGMESH_NODE_PG_SERVER_PG_LOG_LEVEL_H

#include <stdbool.h>

/* LOG: any start or end says it. */
bool pg_log_level_as_usual(const char *message);
/* FATAL: for one session, or for a standby's connection to its primary, and not for the server. */
bool pg_log_level_to_session(const char *message);
/* FATAL: it only sums up what lines of severity LOG or WARNING before it say. */
bool pg_log_level_as_summary(const char *message);

#endif
