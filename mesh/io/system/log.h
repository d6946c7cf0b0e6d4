/* log.h: one line per event on standard error, as text or JSON (Elastic Common Schema names).
 *
 * Never blocks: a line that the other end does not take at once is dropped and counted, and the next line that gets
 * through says how many are missing.  Control characters are escaped.  Safe from any thread: one write per line.
 * Names are stable (`+suspect`, `promoted`); the sentence is for people. */
#ifndef PGMESH_MESH_IO_SYSTEM_LOG_H
#define PGMESH_MESH_IO_SYSTEM_LOG_H

#include "mesh/io/config/config.h"
#include "mesh/io/util/problem.h"

enum log_level { LOG_LEVEL_DEBUG, LOG_LEVEL_INFO, LOG_LEVEL_WARNING, LOG_LEVEL_ERROR };

/* Before the first line; `program` must stay valid.  Under systemd (JOURNAL_STREAM) text lines get a <N> priority. */
void log_open(const char *program, enum config_log_level least, enum config_log_format format);
/* Of whom the calling thread's lines speak from now on (copied); NULL: of nobody. */
void log_as(const char *cluster, const char *member);

void log_event(enum log_level level, const char *name, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
struct json_t; /* jansson */
/* A JSON log has the fields, an object or NULL, under "pgmesh". */
void log_event_with_fields(enum log_level level, const char *name, const char *message,
                           const struct json_t *fields);
/* Fact as the message, detail and hint as fields. */
void log_problem(enum log_level level, const char *name, const struct problem *p);

/* What a daemon or its --check says before the log is open: text for people; a line of the log where node.conf, right or wrong, asks for
 * JSON, which a check heeds in systemd's journal only. */
void log_refusal(const char *program, const char *node_conf, bool check, const struct problem *p);
void log_checked(const char *program, const char *node_conf, const char *good);

/* If the log is a regular file, another thread writes the calling thread's lines from now on.  Only one thread of a
 * process can ask for this. */
void log_write_later(void);
/* Waits at most so long until those lines are written, and then ends log_write_later(), so that the last lines of a
 * process are not lost. */
void log_write_directly(int ms);

#endif
