/* event.h: the events that the core emits, each a code with typed fields, and the functions that format them as
 * text. event_table.h lists the events. */
#ifndef PGMESH_MESH_CORE_STATE_EVENT_H
#define PGMESH_MESH_CORE_STATE_EVENT_H

#include "mesh/wire/answer.h"
#include "mesh/core/state/event_table.h"

#include <stddef.h>
#include <stdint.h>

enum { EVENT_FIELDS_MAX = 6, EVENT_STRINGS_SIZE = 320, EVENT_TEXT_SIZE = 256 };

enum event_code {
#define X(code, name, level, fields, meaning, text) EV_##code,
    EVENT_LIST(X)
#undef X
        EVENT_CODES
};
enum event_level { EVENT_LEVEL_INFO, EVENT_LEVEL_WARNING, EVENT_LEVEL_ERROR };
enum event_type { EVENT_TYPE_NUMBER, EVENT_TYPE_ID, EVENT_TYPE_TEXT, EVENT_TYPE_ANSWER };

struct event_row {
    const char *name;
    enum event_level level;
    const char *fields, *meaning, *text;
};
const struct event_row *event_row(enum event_code code);

/* The arguments of event_emit().  Only the fields that the event's row lists are read. */
typedef uint64_t event_NUMBER;
typedef uint64_t event_ID;
typedef const char *event_TEXT;
typedef enum answer_code event_ANSWER;
struct event_values {
    char none; /* lets event_emit() have no fields */
#define X(name, type, meaning) event_##type name;
    EVENT_FIELD_LIST(X)
#undef X
};

struct event_field {
    const char *name;
    enum event_type type;
    uint64_t value; /* for EVENT_TYPE_TEXT, the offset in `strings` */
};
/* An event with copies of its strings, so that it remains valid after the caller's memory is gone. */
struct emitted_event {
    enum event_code code;
    unsigned n;
    struct event_field fields[EVENT_FIELDS_MAX];
    char strings[EVENT_STRINGS_SIZE];
};

void event_fill(struct emitted_event *e, enum event_code code, const struct event_values *values);
static inline const char *event_field_text(const struct emitted_event *e, const struct event_field *f)
{
    return e->strings + f->value;
}

/* Writes the event's display text, and returns `out`. */
const char *event_format(char out[static EVENT_TEXT_SIZE], const struct emitted_event *e);
/* Writes the event's text for the journal, and returns `out`.  That is the fixed sentence in EVENT_FROZEN_LIST if older
 * versions of pgmesh parse this event, and the display text otherwise. */
const char *event_format_stored(char out[static EVENT_TEXT_SIZE], const struct emitted_event *e);

#endif
