#include "mesh/io/util/timer_heap.h"

#include <assert.h>
#include <stdlib.h>

bool timer_heap_open(struct agenda *a, int room)
{
    *a = (struct agenda){.room = room, .entries = calloc((size_t)room, sizeof *a->entries)};
    for (int i = 0; a->entries && i < room; i++)
        a->entries[i].place = -1;
    return a->entries != NULL;
}

void timer_heap_close(struct agenda *a)
{
    free(a->entries);
    *a = (struct agenda){.room = 0};
}

static bool is_earlier(const struct agenda *a, int who, int other)
{
    return a->entries[who].when.boot_ns < a->entries[other].when.boot_ns;
}

static void put_entry(struct agenda *a, int place, int who)
{
    a->entries[place].heap = who;
    a->entries[who].place = place;
}

/* From an empty place to where the order wants it: up, or else down. */
static void sift_entry(struct agenda *a, int place, int who)
{
    while (place > 0) {
        int above = (place - 1) / 2;
        if (!is_earlier(a, who, a->entries[above].heap))
            break;
        put_entry(a, place, a->entries[above].heap);
        place = above;
    }

    while (2 * place + 1 < a->n) {
        int below = 2 * place + 1;
        if (below + 1 < a->n && is_earlier(a, a->entries[below + 1].heap, a->entries[below].heap))
            below++;
        if (!is_earlier(a, a->entries[below].heap, who))
            break;
        put_entry(a, place, a->entries[below].heap);
        place = below;
    }

    put_entry(a, place, who);
}

static void take_out(struct agenda *a, int who)
{
    int place = a->entries[who].place, last = a->entries[--a->n].heap;
    a->entries[who].place = -1;
    if (last != who)
        sift_entry(a, place, last);
}

void timer_heap_set(struct agenda *a, int who, instant when)
{
    assert(who >= 0 && who < a->room);
    if (a->entries[who].place >= 0)
        take_out(a, who);
    if (instant_is_never(when))
        return;
    a->entries[who].when = when;
    sift_entry(a, a->n++, who);
}

instant timer_heap_first(const struct agenda *a)
{
    return a->n > 0 ? a->entries[a->entries[0].heap].when : instant_never();
}

int timer_heap_take(struct agenda *a, instant now)
{
    if (a->n == 0 || !instant_due_any(now, timer_heap_first(a)))
        return -1;
    int who = a->entries[0].heap;
    take_out(a, who);
    return who;
}
