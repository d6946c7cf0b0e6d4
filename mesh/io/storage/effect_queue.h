/* effect_queue.h: the effects that wait for a write, in their order (see enum effect_kind).
 *
 * A slow disk builds no backlog.  A write takes the place of a waiting one of its kind, so that the effects between
 * the two wait for the newer contents.  When the queue is full, the oldest frames and answers are lost. */
#ifndef PGMESH_MESH_IO_STORAGE_EFFECT_QUEUE_H
#define PGMESH_MESH_IO_STORAGE_EFFECT_QUEUE_H

#include "mesh/core/state/core_types.h"

enum { EFFECT_QUEUE_MAX = 128, EFFECT_QUEUE_WRITES = 4 };

struct queued_effect {
    struct queued_effect *next;
    bool is_sample; /* This is no effect.  It follows the effects of the sample that is in `bytes`. */
    struct effect effect;
    alignas(struct pg_sample) uint8_t bytes[];
};

/* All zero is an empty queue. */
struct effect_queue {
    struct queued_effect *first;
    int n;
};

bool effect_is_write(const struct effect *e);

/* These two make a copy, and return false if there is no memory for it. */
bool effect_queue_add(struct effect_queue *q, const struct effect *e);
bool effect_queue_add_sample(struct effect_queue *q, const struct pg_sample *sample);

/* Returns the first entry, which the caller frees, or NULL. */
struct queued_effect *effect_queue_take(struct effect_queue *q);
void effect_queue_discard(struct effect_queue *q, enum effect_kind kind);
void effect_queue_clear(struct effect_queue *q);

#endif
