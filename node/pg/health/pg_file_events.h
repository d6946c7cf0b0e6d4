/* pg_file_events.h: wakes the probe when a configuration file in the data directory is written, so that a change is
 * reported within milliseconds.  Without inotify the worker's regular look at the files still finds it. */
#ifndef PGMESH_NODE_PG_HEALTH_PG_FILE_EVENTS_H
#define PGMESH_NODE_PG_HEALTH_PG_FILE_EVENTS_H

#include <stdbool.h>

struct hand;

/* For a server that has begun to answer: the directory may be another one than before.  -1: there is no inotify. */
int pg_file_events_open(struct hand *h);
/* Rests for `ms` and reports what is written meanwhile; true: the probe was nudged. */
bool pg_file_events_rest(struct hand *h, int fd, int ms);

#endif
