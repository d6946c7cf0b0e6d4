/* event.c: see event.h. */
#include "mesh/core/state/event.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

static const struct event_row rows[EVENT_CODES] = {
#define X(code, name, level, fields, meaning, text) {name, EVENT_LEVEL_##level, fields, meaning, text},
    EVENT_LIST(X)
#undef X
};

static const char *const frozen[EVENT_CODES] = {
#define X(code, sentence) [EV_##code] = (sentence),
    EVENT_FROZEN_LIST(X)
#undef X
};

static const struct field_row {
    const char *name;
    enum event_type type;
    size_t offset;
} field_rows[] = {
#define X(name, type, meaning) {#name, EVENT_TYPE_##type, offsetof(struct event_values, name)},
    EVENT_FIELD_LIST(X)
#undef X
};

const struct event_row *event_row(enum event_code code)
{
    assert(code < EVENT_CODES);
    return &rows[code];
}

/* Returns the length of the field name that begins at `text`. */
static size_t name_length(const char *text)
{
    size_t n = 0;
    while (text[n] != '\0' && text[n] != ' ' && text[n] != ':' && text[n] != '}')
        n++;
    return n;
}

static bool is_named(const char *name, const char *text)
{
    size_t n = name_length(text);
    return strlen(name) == n && memcmp(name, text, n) == 0;
}

static const struct field_row *find_field_row(const char *text)
{
    size_t i = 0, count = sizeof field_rows / sizeof field_rows[0];
    while (i < count && !is_named(field_rows[i].name, text))
        i++;
    assert(i < count);
    return &field_rows[i];
}

/* Copies a string into the event, truncating it if necessary, and returns its offset. */
static size_t copy_string(struct emitted_event *e, size_t *used, const char *text)
{
    size_t at = *used < sizeof e->strings ? *used : sizeof e->strings - 1;
    snprintf(e->strings + at, sizeof e->strings - at, "%s", text != NULL ? text : "");
    *used = at + strlen(e->strings + at) + 1;
    return at;
}

void event_fill(struct emitted_event *e, enum event_code code, const struct event_values *values)
{
    size_t used = 0;
    e->code = code;
    e->n = 0;
    for (const char *p = event_row(code)->fields; *p != '\0'; p += *p == ' ') {
        const struct field_row *row = find_field_row(p);
        const void *value = (const char *)values + row->offset;
        assert(e->n < EVENT_FIELDS_MAX);
        struct event_field *f = &e->fields[e->n++];
        *f = (struct event_field){.name = row->name, .type = row->type};

        switch (row->type) {
        case EVENT_TYPE_NUMBER:
        case EVENT_TYPE_ID: f->value = *(const event_NUMBER *)value; break;
        case EVENT_TYPE_TEXT: f->value = copy_string(e, &used, *(const event_TEXT *)value); break;
        case EVENT_TYPE_ANSWER: f->value = *(const event_ANSWER *)value; break;
        }
        p += name_length(p);
    }
}

/* Writes the value for the placeholder whose name begins at `name`. */
static void format_field(char *out, size_t size, const struct emitted_event *e, const char *name)
{
    const struct event_field *f = e->fields;
    while (f < e->fields + e->n && !is_named(f->name, name))
        f++;
    assert(f < e->fields + e->n);
    if (name[name_length(name)] == ':')
        snprintf(out, size, "%s", f->value == 1 ? "" : "s");
    else if (f->type == EVENT_TYPE_TEXT)
        snprintf(out, size, "%s", event_field_text(e, f));
    else if (f->type == EVENT_TYPE_ANSWER)
        snprintf(out, size, "%s", answer_display((enum answer_code)f->value));
    else
        snprintf(out, size, "%llu", (unsigned long long)f->value);
}

static const char *format_text(char out[static EVENT_TEXT_SIZE], const struct emitted_event *e,
                               const char *text)
{
    size_t n = 0;
    for (const char *p = text; *p != '\0' && n + 1 < EVENT_TEXT_SIZE; p++) {
        if (*p != '{') {
            out[n++] = *p;
            continue;
        }
        format_field(out + n, EVENT_TEXT_SIZE - n, e, p + 1);
        n += strlen(out + n);
        for (; *p != '}'; p++)
            assert(*p != '\0');
    }
    out[n] = '\0';
    return out;
}

const char *event_format(char out[static EVENT_TEXT_SIZE], const struct emitted_event *e)
{
    return format_text(out, e, event_row(e->code)->text);
}

const char *event_format_stored(char out[static EVENT_TEXT_SIZE], const struct emitted_event *e)
{
    return format_text(out, e, frozen[e->code] != NULL ? frozen[e->code] : event_row(e->code)->text);
}
