/* event_fields.h: the numbers and names in an event's sentence, as fields.
 *
 * The core tells events as sentences, and journals keep them so; the forms of these sentences are in one table, in
 * event_fields.c.  Everything else reads fields: `fields` of an event in an answer, in JSON logs and in history.  A journal of an
 * older release has the same sentences and therefore the same fields. */
#ifndef PGMESH_MESH_IO_SYSTEM_EVENT_FIELDS_H
#define PGMESH_MESH_IO_SYSTEM_EVENT_FIELDS_H

#include <stddef.h>

struct json_t; /* jansson */

/* A new reference to an object; NULL: the sentence has none that are known.  `text` needs no NUL. */
struct json_t *event_fields(const char *name, const char *text, size_t n);
/* Gives the events of an answer, a list, the fields that an older member left out. */
void event_fields_complete(struct json_t *events);

#endif
