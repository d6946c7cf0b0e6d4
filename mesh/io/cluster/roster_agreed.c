/* roster_agreed.c: see roster_agreed.h. */
#include "mesh/io/cluster/roster_agreed.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/io/util/text.h"
#include "policy/quorum.h"

static bool is_by_admin(const char *line)
{
    char kind[16] = "";
    return sscanf(line, "%*s %*s %15s", kind) == 1 && text_choice("parameter|waiting|door", kind) >= 0;
}

void roster_agreed_note(struct roster_agreed *a, const struct roster *own, const struct voters *voters,
                        member_id from, const char *text, size_t len)
{
    int v = 0;
    while (v < voters->n && voters->v[v].id != from)
        v++;
    if (v == voters->n)
        return;

    size_t size;
    free(a->of[v].lines);
    a->of[v].lines = NULL;
    a->of[v].from = from;
    FILE *out = open_memstream(&a->of[v].lines, &size);
    if (out == NULL)
        return;

    fputc('\n', out);
    for (struct text_lines each = {.next = text, .end = text + len}; text_lines_next(&each);) {
        char line[ROSTER_LINE_SIZE];
        snprintf(line, sizeof line, "%.*s", (int)(each.line_end - each.line), each.line);
        if (is_by_admin(line) && !roster_has_line(own, line, strlen(line)))
            fprintf(out, "%s\n", line);
    }
    fclose(out);
}

/* A change of the voters can leave another member's lines in a voter's place. */
static const char *find_lines(const struct roster_agreed *a, const struct voters *voters, int v)
{
    return a->of[v].lines != NULL && a->of[v].from == voters->v[v].id ? a->of[v].lines : "";
}

/* Returns the voters that have sent the line, as a bit for each. */
static uint32_t find_senders(const struct roster_agreed *a, const struct voters *voters,
                             const struct text_lines *line)
{
    char whole[ROSTER_LINE_SIZE + 2];
    uint32_t senders = 0;

    snprintf(whole, sizeof whole, "\n%.*s\n", (int)(line->line_end - line->line), line->line);
    for (int v = 0; v < voters->n; v++)
        if (strstr(find_lines(a, voters, v), whole) != NULL)
            senders |= 1U << v;
    return senders;
}

char *roster_agreed_collect(const struct roster_agreed *a, const struct voters *voters)
{
    char *agreed = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&agreed, &size);
    if (out == NULL)
        return NULL;

    fputs(ROSTER_HEADING "\n", out);
    for (int v = 0; v < voters->n; v++) {
        const char *lines = find_lines(a, voters, v);
        for (struct text_lines each = {.next = lines, .end = lines + strlen(lines)};
             text_lines_next(&each);) {
            uint32_t senders = find_senders(a, voters, &each);
            bool is_first_sender = (senders & ((1U << v) - 1)) == 0;
            if (is_first_sender && quorum_reached(voters, senders))
                fprintf(out, "%.*s\n", (int)(each.line_end - each.line), each.line);
        }
    }

    if (fclose(out) == 0 && size > strlen(ROSTER_HEADING "\n"))
        return agreed;
    free(agreed);
    return NULL;
}

void roster_agreed_clear(struct roster_agreed *a)
{
    for (int v = 0; v < VOTERS_MAX; v++)
        free(a->of[v].lines);
    *a = (struct roster_agreed){0};
}
