/* parameter_result.c: see parameter_result.h. */
#include "mesh/wire/parameter_result.h"

#include <stdio.h>
#include <string.h>

static const char *const state_names[] = {"in force", "own",     "altered", "primary", "refused",
                                          "managed",  "restart", "unknown", "unknown", "other"};

const char *parameter_state_name(enum parameter_state state)
{
    return state_names[state];
}

enum { STATE_BITS = 4, STATE_MASK = 15 };

void parameter_states_set(struct parameter_states *states, unsigned position, enum parameter_state state)
{
    unsigned group = position / PARAMETER_GROUP_STATES;
    if (group >= PARAMETER_GROUPS_MAX)
        return;

    states->of[group].states |= (uint64_t)state << (position % PARAMETER_GROUP_STATES * STATE_BITS);
    if (group >= states->n)
        states->n = (uint8_t)(group + 1);
}

enum parameter_state parameter_states_get(const struct parameter_states *states, unsigned position)
{
    unsigned group = position / PARAMETER_GROUP_STATES;
    if (group >= states->n)
        return PARAMETER_UNKNOWN;

    uint64_t state =
        states->of[group].states >> (position % PARAMETER_GROUP_STATES * STATE_BITS) & STATE_MASK;
    return state < PARAMETER_OTHER ? (enum parameter_state)state : PARAMETER_OTHER;
}

static void add_result(struct parameter_results *list, enum parameter_state state, const char *name,
                       size_t name_length, const char *text, size_t text_length)
{
    if (list->n == PARAMETER_RESULTS_MAX)
        return;
    struct parameter_result *r = &list->of[list->n++];
    r->state = state;
    snprintf(r->name, sizeof r->name, "%.*s", (int)name_length, name);
    snprintf(r->text, sizeof r->text, "%.*s", (int)text_length, text);
}

void parameter_results_add(struct parameter_results *list, enum parameter_state state, const char *name,
                           const char *text)
{
    add_result(list, state, name, strlen(name), text, strlen(text));
}

const struct parameter_result *parameter_results_find(const struct parameter_results *list,
                                                      enum parameter_state state, const char *name)
{
    for (unsigned i = 0; i < list->n; i++)
        if (list->of[i].state == state && strcmp(list->of[i].name, name) == 0)
            return &list->of[i];
    return NULL;
}

void parameter_results_encode(char *out, size_t size, const struct parameter_results *list)
{
    size_t used = 0;
    out[0] = '\0';
    for (unsigned i = 0; i < list->n; i++) {
        const struct parameter_result *r = &list->of[i];
        char item[sizeof *r + 16];
        snprintf(item, sizeof item, "%s %s%s%s", state_names[r->state], r->name,
                 r->state == PARAMETER_REFUSED ? ": " : "=", r->text);
        for (char *at = strchr(item, ';'); at != NULL; at = strchr(at, ';'))
            *at = ',';
        const char *separator = used > 0 ? "; " : "";
        if (used + strlen(separator) + strlen(item) < size)
            used += (size_t)snprintf(out + used, size - used, "%s%s", separator, item);
    }
}

static enum parameter_state decode_state(const char *word, size_t length)
{
    for (int state = 0; state < PARAMETER_OTHER; state++)
        if (strlen(state_names[state]) == length && memcmp(word, state_names[state], length) == 0)
            return (enum parameter_state)state;
    return PARAMETER_OTHER;
}

static void decode_result(struct parameter_results *list, const char *item, const char *end)
{
    const char *blank = memchr(item, ' ', (size_t)(end - item));
    if (blank == NULL)
        return;
    const char *name = blank + 1, *sign = name + strcspn(name, "=:;");
    if (sign >= end)
        return;
    const char *text = sign + 1 + (*sign == ':' && sign + 1 < end);
    add_result(list, decode_state(item, (size_t)(blank - item)), name, (size_t)(sign - name), text,
               (size_t)(end - text));
}

void parameter_results_decode(struct parameter_results *list, const char *text)
{
    list->n = 0;
    while (*text != '\0') {
        const char *end = text + strcspn(text, ";");
        decode_result(list, text, end);
        text = end + strspn(end, "; ");
    }
}
