/* last_hour.h: the last hour, in steps of half a minute: how far standbys were behind, how many connections there were, how much WAL was
 * written, and when no primary served. Pure; about 30 kB, whatever happens.
 *
 * Of each step the worst that was seen is kept: a peak of a second is on the page for an hour. */
#ifndef PGMESH_MESH_HTTP_MODEL_LAST_HOUR_H
#define PGMESH_MESH_HTTP_MODEL_LAST_HOUR_H

#include "mesh/io/client/view.h"

enum { COURSE_STEP_S = 30, COURSE_STEPS = 120 };

struct course_database {
    int64_t lag_bytes;   /* -1: not known */
    int64_t connections; /* -1: not known */
};
struct course_step {
    int64_t number;    /* of its half a minute since 1970; 0: nothing was seen */
    int64_t wal_bytes; /* written by the primary */
    unsigned unserved; /* looks, one a second, at which no primary served */
    struct course_database of[DATABASES_MAX];
};
struct course {
    int n;
    char names[DATABASES_MAX][NAME_SIZE];
    struct course_step steps[COURSE_STEPS]; /* a step is at its number modulo COURSE_STEPS */
    int64_t lsn, lsn_us;                    /* the primary's at the last look, and when that was */
    uint64_t served_term;                   /* at the last look, or 0 if no primary served then */
    uint32_t running;                       /* bit i: database i was heard, and ran, at the last look */
};

void last_hour_look(struct course *c, const struct view *v, int64_t wall_us);
/* The hour until now, oldest step first; what was not seen is null. */
struct json_t *last_hour_json(const struct course *c, int64_t wall_us);
/* Adds what an earlier start of this program saw, where this one saw nothing; NULL: nothing was kept. */
void last_hour_resume(struct course *c, const struct json_t *kept, int64_t wall_us);

#endif
