/* effect_queue.c: see effect_queue.h. */
#include "mesh/io/storage/effect_queue.h"

#include <stdlib.h>
#include <string.h>

bool effect_is_write(const struct effect *e)
{
    return e->kind == EFFECT_STORE || e->kind == EFFECT_STORE_RISKS || e->kind == EFFECT_STEP_KEEP;
}

static bool has_kind(const struct queued_effect *entry, enum effect_kind kind)
{
    return !entry->is_sample && entry->effect.kind == kind;
}

static bool is_write(const struct queued_effect *entry)
{
    return !entry->is_sample && effect_is_write(&entry->effect);
}

static struct queued_effect *unlink_entry(struct effect_queue *q, struct queued_effect **at)
{
    struct queued_effect *entry = *at;
    *at = entry->next;
    q->n--;
    return entry;
}

/* Returns the last entry of the same kind, or NULL, and counts the writes in the queue and those after that entry. */
static struct queued_effect **find_like(struct effect_queue *q, const struct queued_effect *like, int *writes,
                                        int *writes_after)
{
    struct queued_effect **found = NULL;
    for (struct queued_effect **at = &q->first; *at != NULL; at = &(*at)->next) {
        *writes += is_write(*at);
        *writes_after += is_write(*at);
        if (like->is_sample ? (*at)->is_sample : has_kind(*at, like->effect.kind)) {
            found = at;
            *writes_after = 0;
        }
    }
    return found;
}

static void make_room(struct effect_queue *q)
{
    struct queued_effect **at = &q->first;
    while (*at != NULL && !has_kind(*at, EFFECT_SEND) && !has_kind(*at, EFFECT_ANSWER))
        at = &(*at)->next;
    if (*at != NULL)
        free(unlink_entry(q, at));
}

static void add_entry(struct effect_queue *q, struct queued_effect *entry)
{
    int writes = 0;
    int writes_after = 0;
    struct queued_effect **older = find_like(q, entry, &writes, &writes_after);
    bool is_full = q->n >= EFFECT_QUEUE_MAX;
    bool replaces_file = has_kind(entry, EFFECT_STORE) || has_kind(entry, EFFECT_STORE_RISKS);
    bool replaces_state = entry->is_sample || has_kind(entry, EFFECT_GOAL) || has_kind(entry, EFFECT_KEY) ||
                          (is_full && has_kind(entry, EFFECT_SYNC));

    /* One file overtakes another only if the disk cannot keep up with writing them in turn. */
    if (older != NULL && replaces_file && (writes_after == 0 || writes >= EFFECT_QUEUE_WRITES)) {
        entry->next = (*older)->next;
        free(*older);
        *older = entry;
        return;
    }
    if (older != NULL && replaces_state && writes_after == 0)
        free(unlink_entry(q, older));
    else if (is_full)
        make_room(q);

    struct queued_effect **end = &q->first;
    while (*end != NULL)
        end = &(*end)->next;
    *end = entry;
    q->n++;
}

static bool add_copy(struct effect_queue *q, const struct effect *e, bool is_sample)
{
    struct queued_effect *entry = malloc(sizeof *entry + e->len);
    if (entry == NULL)
        return false;
    entry->next = NULL;
    entry->is_sample = is_sample;
    entry->effect = *e;
    entry->effect.bytes = entry->bytes;
    if (e->len > 0)
        memcpy(entry->bytes, e->bytes, e->len);
    add_entry(q, entry);
    return true;
}

bool effect_queue_add(struct effect_queue *q, const struct effect *e)
{
    return add_copy(q, e, false);
}

bool effect_queue_add_sample(struct effect_queue *q, const struct pg_sample *sample)
{
    return add_copy(q, &(struct effect){.bytes = (const uint8_t *)sample, .len = sizeof *sample}, true);
}

struct queued_effect *effect_queue_take(struct effect_queue *q)
{
    return q->first != NULL ? unlink_entry(q, &q->first) : NULL;
}

void effect_queue_discard(struct effect_queue *q, enum effect_kind kind)
{
    for (struct queued_effect **at = &q->first; *at != NULL;)
        if (has_kind(*at, kind))
            free(unlink_entry(q, at));
        else
            at = &(*at)->next;
}

void effect_queue_clear(struct effect_queue *q)
{
    while (q->first != NULL)
        free(unlink_entry(q, &q->first));
}
