/* errands.h: the way in which a running member uses its files without making the event loop wait.
 *
 * An errand begins on the loop's thread, uses files on a worker, and ends on the loop's thread.  A member's errands
 * take place one at a time, in the order in which they were added.  So each one sees what all earlier ones did, and
 * whatever it answers or sends at its end is on disk by then. */
#ifndef PGMESH_MESH_IO_STORAGE_ERRANDS_H
#define PGMESH_MESH_IO_STORAGE_ERRANDS_H

#include "mesh/io/system/control.h"
#include "mesh/io/system/workers.h"
#include "mesh/io/util/file.h"

struct errand {
    struct errand *next;
    const struct errand_kind *kind;
    void *owner; /* The worker must not use this. */
    void *data;  /* The kind's own.  It is passed to free() after the end. */
    char state_dir[FILE_PATH_SIZE];
    control_client client; /* 0 if nobody is to be answered */
    struct json_t *request, *answer;
    struct problem problem; /* The client gets this as a refusal, unless there is an answer. */
    bool has_run;
};

struct errand_kind {
    int most; /* So many of this kind can be in the queue, so that no kind crowds out another. */
    /* Checks the request, and copies what the worker needs.  Returns false if no worker is needed.  It is skipped,
     * like `run`, if the member has stopped or the client has left. */
    bool (*begin)(struct errand *e);
    void (*run)(struct errand *e);
    /* This is called for every errand, even if it has not run or the member has stopped. */
    void (*end)(struct errand *e);
};

struct errands {
    struct job job;
    struct errand *first;
    void *owner;
    const char *state_dir;
};

int errands_count(const struct errands *q, const struct errand_kind *kind);
/* Returns NULL if there are too many of this kind, or if memory is short. */
struct errand *errands_add(struct errands *q, const struct errand_kind *kind);
/* Adds an errand with a copy of the request, or else refuses the request. */
void errands_add_request(struct errands *q, const struct errand_kind *kind, struct control *control,
                         control_client client, const struct json_t *request);
/* Ends the errand that has run, and begins the next.  Returns true if one has ended; call it again then.  `control` is
 * NULL if the member has stopped. */
bool errands_advance(struct errands *q, struct workers *pool, struct control *control);

#endif
