/* roster_parts.c: see roster_parts.h. */
#include "mesh/io/transport/roster_parts.h"

#include "mesh/io/cluster/roster.h"
#include "mesh/io/util/text.h"

#include <stdlib.h>
#include <string.h>

/* The lines after the heading. */
static struct text_lines open_lines(const char *text, size_t len)
{
    struct text_lines lines = {.next = text, .end = text + len};
    text_lines_next(&lines);
    return lines;
}

static size_t line_length(const struct text_lines *lines)
{
    return (size_t)(lines->line_end - lines->line);
}

/* Such lines come first in a roster, and a first part is filled to the last line that fits. */
static bool needs_more(const struct roster *own, const struct roster_part *part)
{
    char line[ROSTER_LINE_SIZE], kind[16];
    struct text_lines lines = open_lines(part->text, part->len);
    while (part->len + ROSTER_LINE_SIZE > ROSTER_FRAME_MAX && text_lines_next(&lines)) {
        snprintf(line, sizeof line, "%.*s", (int)line_length(&lines), lines.line);
        if (sscanf(line, "%*s %*s %15s", kind) != 1 ||
            (strcmp(kind, "root") != 0 && strcmp(kind, "snapshot") != 0))
            break;
        if (!roster_has_line(own, lines.line, line_length(&lines)))
            return true;
    }
    return false;
}

/* The same sum as struct roster has. */
static uint64_t sum_lines(const char *text, size_t len)
{
    uint64_t sum = 0;
    for (struct text_lines lines = open_lines(text, len); text_lines_next(&lines);)
        sum ^= roster_digest_line(lines.line, line_length(&lines));
    return sum;
}

static void release_held(struct roster_held *held)
{
    free(held->text);
    *held = (struct roster_held){0};
}

static struct roster_held *find_held(struct roster_parts *all, member_id from)
{
    for (int i = 0; i < MEMBERS_MAX; i++)
        if (all->of[i].text != NULL && all->of[i].from == from)
            return &all->of[i];
    return NULL;
}

static struct roster_held *take_place(struct roster_parts *all)
{
    for (int i = 0; i < MEMBERS_MAX; i++)
        if (all->of[i].text == NULL)
            return &all->of[i];
    struct roster_held *place = &all->of[all->turn++ % MEMBERS_MAX];
    release_held(place);
    return place;
}

/* False if the lines cannot belong to one roster. */
static bool append_part(struct roster_held *held, const struct roster_part *part)
{
    for (struct text_lines lines = open_lines(part->text, part->len); text_lines_next(&lines);) {
        size_t n = line_length(&lines);
        if (held->len + n + 1 > ROSTER_MAX)
            return false;
        memcpy(held->text + held->len, lines.line, n);
        held->len += n;
        held->text[held->len++] = '\n';
    }
    return true;
}

static char *copy_part(const struct roster_part *part, size_t room, size_t *len)
{
    char *text = malloc(room);
    *len = part->len;
    return text ? memcpy(text, part->text, part->len) : NULL;
}

char *roster_parts_add(struct roster_parts *all, const struct roster *own, const struct roster_part *part,
                       size_t *len)
{
    struct roster_held *held = find_held(all, part->from);
    bool first = needs_more(own, part);

    /* The sender goes through its parts in order, and begins again while the digests differ. */
    if (held != NULL && (first || held->digest != part->digest || !append_part(held, part))) {
        release_held(held);
        held = NULL;
    }

    if (first) {
        held = take_place(all);
        *held = (struct roster_held){.from = part->from, .digest = part->digest};
        held->text = copy_part(part, ROSTER_MAX, &held->len);
    }

    if (held == NULL)
        return copy_part(part, part->len, len);
    if (held->text == NULL || sum_lines(held->text, held->len) != held->digest)
        return NULL;

    char *whole = held->text;
    *len = held->len;
    *held = (struct roster_held){0};
    return whole;
}

void roster_parts_clear(struct roster_parts *all)
{
    for (int i = 0; i < MEMBERS_MAX; i++)
        release_held(&all->of[i]);
}
