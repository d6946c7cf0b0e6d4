/* world.c: time, events, and the network between hosts and relays (herd.h). */
#include "tests/herd/herd.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

ns_t now;
uint64_t events_handled;
static uint64_t seed, state, seq;
static struct happening *heap;
static size_t n_heap, room;

void world_start(uint64_t from)
{
    seed = state = from;
    now = MS(1000000);
    events_handled = seq = 0;
    while (n_heap > 0)
        payload_free(heap[--n_heap].payload);
}

/* splitmix64 (Steele, Lea, Flood 2014). */
uint64_t draw(void)
{
    uint64_t z = state += 0x9e3779b97f4a7c15;
    z = (z ^ z >> 30) * 0xbf58476d1ce4e5b9;
    z = (z ^ z >> 27) * 0x94d049bb133111eb;
    return z ^ z >> 31;
}

uint64_t draw_up_to(uint64_t most)
{
    return draw() % (most + 1);
}

void broken(const char *format, ...)
{
    va_list args;
    va_start(args, format);
    printf("not ok herd: seed %llu, %.3f s: ", (unsigned long long)seed, (double)(now - MS(1000000)) / 1e9);
    vprintf(format, args);
    va_end(args);
    printf("\n");
    exit(1);
}

static bool before(const struct happening *a, const struct happening *b)
{
    return a->at != b->at ? a->at < b->at : a->seq < b->seq;
}

static void swap(size_t a, size_t b)
{
    struct happening x = heap[a];
    heap[a] = heap[b];
    heap[b] = x;
}

void at(ns_t when, enum event_to to, uint32_t who, uint64_t connection, struct payload *payload)
{
    if (n_heap == room) {
        room = room ? 2 * room : 1 << 16;
        // NOLINTNEXTLINE(bugprone-suspicious-realloc-usage): A failure ends the program.
        heap = realloc(heap, room * sizeof *heap);
        if (!heap)
            broken("out of memory");
    }
    size_t i = n_heap++;
    heap[i] = (struct happening){when > now ? when : now, seq++, to, who, connection, payload};
    for (; i > 0 && before(&heap[i], &heap[(i - 1) / 2]); i = (i - 1) / 2)
        swap(i, (i - 1) / 2);
}

static struct happening next(void)
{
    struct happening first = heap[0];
    heap[0] = heap[--n_heap];
    for (size_t i = 0, child; (child = 2 * i + 1) < n_heap; i = child) {
        child += child + 1 < n_heap && before(&heap[child + 1], &heap[child]);
        if (!before(&heap[child], &heap[i]))
            break;
        swap(i, child);
    }
    return first;
}

void world_run(ns_t until)
{
    while (n_heap > 0 && heap[0].at <= until) {
        struct happening e = next();
        now = e.at;
        events_handled++;
        switch (e.to) {
        case TO_HOST: host_take(e.who, e.connection, e.payload); break;
        case TO_RELAY: relay_take(e.who, e.connection, e.payload); break;
        case WAKE_HOST: host_wake(e.who); break;
        case WAKE_RELAY: relay_work(e.who); break;
        case CLOSED: relay_closed(e.who, e.connection); break;
        case TELL_RELAY: relay_learn(e.who); break;
        case SCRIPT: script(e.who); break;
        }
        payload_free(e.payload);
    }
    now = until;
}

struct payload *payload_make(const uint8_t *bytes, size_t n)
{
    struct payload *p = malloc(sizeof *p + n);
    if (!p)
        broken("out of memory");
    p->refs = 1;
    p->n = (uint32_t)n;
    memcpy(p->bytes, bytes, n);
    return p;
}

void payload_free(struct payload *p)
{
    if (p && --p->refs == 0)
        free(p);
}

void send_over(ns_t *last, int from_site, int to_site, ns_t more, enum event_to to, uint32_t who,
               uint64_t connection, struct payload *payload)
{
    ns_t way = from_site == to_site ? US(200) : MS(5);
    ns_t when = now + more + way + (ns_t)draw_up_to((uint64_t)way / 10);
    if (draw_up_to(999) == 0)
        when += MS(200) + way;
    if (when <= *last)
        when = *last + 1;
    *last = when;
    at(when, to, who, connection, payload);
}
