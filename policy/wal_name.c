#include "policy/wal_name.h"

#include <stdio.h>
#include <string.h>

#define HISTORY_SUFFIX ".history"

enum { TIMELINE_DIGITS = 8, PLACE_DIGITS = 16 };

/* Reads up to `limit` digits, and returns the text after them.  A pure layer cannot use strtoul(). */
static const char *parse_number(const char *text, unsigned base, size_t limit, uint64_t *out)
{
    static const char digits[] = "0123456789abcdef";

    for (*out = 0; limit > 0; limit--, text++) {
        const char *digit = memchr(digits, *text >= 'A' ? *text | ' ' : *text, base);
        if (digit == NULL)
            break;
        *out = *out * base + (uint64_t)(digit - digits);
    }
    return text;
}

/* ---- names ---- */

struct wal_file wal_file_history(uint32_t timeline)
{
    struct wal_file file = {.history = true, .timeline = timeline};

    snprintf(file.name, sizeof file.name, "%08X" HISTORY_SUFFIX, timeline);
    return file;
}

struct wal_file wal_file_segment(uint32_t timeline, uint64_t place)
{
    struct wal_file file = {.timeline = timeline, .place = place};

    snprintf(file.name, sizeof file.name, "%08X%016llX", timeline, (unsigned long long)place);
    return file;
}

struct wal_file wal_file_at(uint32_t timeline, lsn_t lsn, uint32_t segment_bytes)
{
    return wal_file_segment(timeline, wal_place(lsn, segment_bytes));
}

const char *wal_file_parse_start(struct wal_file *out, const char *text)
{
    size_t digits = strspn(text, "0123456789ABCDEF");
    uint64_t timeline, place;
    const char *rest = parse_number(text, 16, TIMELINE_DIGITS, &timeline);

    if (digits == TIMELINE_DIGITS && strncmp(rest, HISTORY_SUFFIX, strlen(HISTORY_SUFFIX)) == 0) {
        *out = wal_file_history((uint32_t)timeline);
        return rest + strlen(HISTORY_SUFFIX);
    }
    if (digits != TIMELINE_DIGITS + PLACE_DIGITS)
        return NULL;

    rest = parse_number(rest, 16, PLACE_DIGITS, &place);
    *out = wal_file_segment((uint32_t)timeline, place);
    return rest;
}

bool wal_file_parse(struct wal_file *out, const char *name)
{
    const char *rest = wal_file_parse_start(out, name);

    return rest != NULL && *rest == '\0';
}

uint64_t wal_place(lsn_t lsn, uint32_t segment_bytes)
{
    return (lsn >> 32) << 32 | (uint32_t)lsn / segment_bytes;
}

static uint64_t count_per_half(uint32_t segment_bytes)
{
    return (UINT64_C(1) << 32) / segment_bytes;
}

uint64_t wal_number(uint64_t place, uint32_t segment_bytes)
{
    return (place >> 32) * count_per_half(segment_bytes) + (uint32_t)place;
}

uint64_t wal_place_of(uint64_t number, uint32_t segment_bytes)
{
    return number / count_per_half(segment_bytes) << 32 | number % count_per_half(segment_bytes);
}

/* ---- histories ---- */

/* Reads the next line that names an ancestor, and returns the text after it, or NULL.  Other lines are comments. */
static const char *parse_ancestor(const char *text, uint32_t *ancestor, lsn_t *fork)
{
    while (text != NULL && *text != '\0') {
        uint64_t id, high, low;
        const char *at = parse_number(text + strspn(text, " \t"), 10, 10, &id);

        at = parse_number(at + strspn(at, " \t"), 16, 8, &high);
        text = at + strcspn(at, "\n");
        text += *text == '\n';
        if (id == 0 || id > UINT32_MAX || *at != '/')
            continue;

        parse_number(at + 1, 16, 8, &low);
        *ancestor = (uint32_t)id;
        *fork = high << 32 | low;
        return text;
    }
    return NULL;
}

int wal_history_parse(const char *text, uint32_t timeline, struct wal_timeline out[static WAL_TIMELINES_MAX])
{
    uint32_t ancestor;
    lsn_t begin = 0, fork;
    int n = 0;

    while ((text = parse_ancestor(text, &ancestor, &fork)) != NULL) {
        if (n == WAL_TIMELINES_MAX - 1)
            memmove(out, out + 1, (size_t)--n * sizeof *out);
        out[n++] = (struct wal_timeline){ancestor, begin};
        begin = fork;
    }
    out[n++] = (struct wal_timeline){timeline, begin};

    /* A restore that stops before its target timeline has begun still gets all lines of that timeline's history. */
    for (int i = n - 1; i > 0; i--)
        if (out[i - 1].begin > out[i].begin)
            out[i - 1].begin = out[i].begin;
    return n;
}

lsn_t wal_history_find_fork(const char *text, uint32_t ancestor)
{
    uint32_t id;
    lsn_t fork;

    while ((text = parse_ancestor(text, &id, &fork)) != NULL)
        if (id == ancestor)
            return fork;
    return 0;
}

uint32_t wal_history_choose_file(const struct wal_timeline *history, int n, lsn_t at, uint32_t segment_bytes)
{
    while (n > 1 && history[n - 1].begin / segment_bytes > at / segment_bytes)
        n--;
    return history[n - 1].id;
}
