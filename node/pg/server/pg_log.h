/* pg_log.h: manages PostgreSQL's log in the state directory, and reads from it why a server failed. */
#ifndef PGMESH_NODE_PG_SERVER_PG_LOG_H
#define PGMESH_NODE_PG_SERVER_PG_LOG_H

#include <stddef.h>

struct hand;

/* Opens the log for a server that is about to start, and notes where its output begins.  Returns -1 if the
 * log cannot be written. */
int pg_log_open(struct hand *h);
/* Truncates the log if it is too large, and keeps its newest part in postgresql.log.1. */
void pg_log_trim(struct hand *h);

/* Reads from the log why the most recently started server exited.  Stores one sentence in `out`, or "" if the log
 * does not say.  Only the worker thread may call this. */
void pg_log_read_cause(struct hand *h, char *out, size_t size);
/* Like pg_log_read_cause(), but searches `text`, the log output of one server. */
void pg_log_find_cause(const char *text, char *out, size_t size);
/* Tells whether the most recently started server exited because recovery could not use its data or its WAL, and not for
 * a reason that other data would meet too.  Only the worker thread may call this. */
bool pg_log_blames_data(struct hand *h);
/* Like pg_log_blames_data(), but searches `text`. */
bool pg_log_shows_bad_data(const char *text);
/* Tells whether a LOG message is routine in any start or stop, and so does not explain a failure. */
bool pg_log_is_routine(const char *message);
/* Tells whether a FATAL message only sums up earlier LOG or WARNING lines, which have the real cause. */
bool pg_log_is_summary(const char *message);

enum { PG_LOG_NEWEST = 1 << 16 };
/* Reads the end of PostgreSQL's log, from the logging collector's file if `collected`, and otherwise from the
 * state directory.  `text` is "" if there is none. */
void pg_log_read_newest(struct hand *h, bool collected, char text[static PG_LOG_NEWEST]);

#endif
