/* pg_cancel_count.h: finds cancelled waits for synchronous replication in the text of PostgreSQL's log.
 *
 * A COMMIT whose wait is cancelled succeeds with a warning although no standby may have it.  PostgreSQL keeps no
 * counter, so the warning in its log is the only trace.  Nothing here does I/O. */
#ifndef PGMESH_NODE_PG_HEALTH_PG_CANCEL_COUNT_H
#define PGMESH_NODE_PG_HEALTH_PG_CANCEL_COUNT_H

#include <stddef.h>
#include <stdint.h>

/* The maximum length in bytes of a log warning that we search for, including a prefix such as "WARNING:  ". */
enum { PG_CANCEL_LONGEST = 96 };

/* Counts the warnings about a canceled wait in the log excerpt `text` (stderr, csvlog or jsonlog format).  Warnings
 * that end within the first `known` bytes were counted earlier, and are skipped. */
uint32_t pg_cancel_count(const char *text, size_t n, size_t known);
/* Like pg_cancel_count(), but counts the warnings of the commit library (pgmesh_commit.so).  Each stands for a commit
 * that the library kept waiting despite a cancellation, and that therefore cannot be lost. */
uint32_t pg_cancel_count_held(const char *text, size_t n, size_t known);

/* Does a server with these settings write the warning to a file, and in English?  `lang` is its LANG, or NULL. */
bool pg_cancel_is_logged(const char *log_destination, const char *log_min_messages, const char *lc_messages,
                         const char *lang);

#endif
