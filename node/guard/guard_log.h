/* guard_log.h: the lines of guard and anchor on standard error, as text or, with log_format = json, as an object each. */
#ifndef PGMESH_NODE_GUARD_GUARD_LOG_H
#define PGMESH_NODE_GUARD_GUARD_LOG_H

/* From the next line on. */
void guard_log_json(void);
void guard_log(const char *format, ...) __attribute__((format(printf, 1, 2)));

#endif
