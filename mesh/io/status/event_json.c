/* event_json.c: see event_json.h. */
#include "mesh/io/status/event_json.h"

#include "mesh/io/system/status_text.h"

static json_t *field_value(const struct emitted_event *e, const struct event_field *f)
{
    switch (f->type) {
    case EVENT_TYPE_NUMBER: return json_integer((json_int_t)f->value);
    case EVENT_TYPE_ID: return json_sprintf("%llu", (unsigned long long)f->value);
    case EVENT_TYPE_TEXT: return status_text(event_field_text(e, f));
    case EVENT_TYPE_ANSWER: return json_string(answer_code_name((enum answer_code)f->value));
    }
    return NULL;
}

json_t *event_json_fields(const struct emitted_event *e)
{
    json_t *fields = json_object();
    for (unsigned i = 0; i < e->n; i++)
        json_object_set_new(fields, e->fields[i].name, field_value(e, &e->fields[i]));
    return fields;
}
