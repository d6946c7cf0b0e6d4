/* watch.h: each database over time: looked at once a second, as an application's own health monitor would. Pure.
 *
 * A success resets the count of failures.  Nothing is decided by it: whether there is a failover is the voters' affair. */
#ifndef PGMESH_MESH_HTTP_MODEL_WATCH_H
#define PGMESH_MESH_HTTP_MODEL_WATCH_H

#include "mesh/io/client/view.h"

struct watch_database {
    char name[NAME_SIZE];
    uint64_t failures;       /* in a row */
    uint64_t failures_total; /* since the start */
    int64_t down_since_us;   /* wall clock, 0: it is healthy */
};
struct watch {
    int n;
    struct watch_database of[DATABASES_MAX];
    uint64_t unanswered; /* looks at which the member itself did not answer */
    uint64_t recoveries; /* times that a database became healthy again */
};

/* One look.  v NULL: the member did not answer. */
void watch_look(struct watch *w, const struct view *v, int64_t wall_us);
/* Of all databases, since the start. */
uint64_t watch_failures(const struct watch *w);
/* To be kept while this program is started anew; and what was kept, on top of what was seen since.  NULL: nothing was. */
struct json_t *watch_json(const struct watch *w);
void watch_resume(struct watch *w, const struct json_t *kept);
const struct watch_database *watch_find(const struct watch *w, const char *name);

#endif
