/* pg_file_events.h: wakes the status probe when a configuration file in the data directory is written, so that a
 * change is reported within milliseconds.  Without inotify, the worker thread's periodic check still finds the
 * change. */
#ifndef PGMESH_NODE_PG_HEALTH_PG_FILE_EVENTS_H
#define PGMESH_NODE_PG_HEALTH_PG_FILE_EVENTS_H

struct hand;

/* Starts to watch the data directory, and returns the descriptor, or -1 without inotify.  Call this whenever
 * the server begins to answer, because the directory may have been replaced. */
int pg_file_events_open(struct hand *h);
/* Sleeps for `ms`, and handles changes to configuration files meanwhile.  Returns true if another thread woke the
 * status probe early. */
bool pg_file_events_rest(struct hand *h, int fd, int ms);

#endif
