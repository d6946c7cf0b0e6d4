/* event_fields.h: recovers the fields of an event from the sentence that a released version wrote.
 *
 * This is only for journal entries and members that carry no fields.  The patterns describe those versions and never change; new
 * events get their fields from event_table.h. */
#ifndef PGMESH_MESH_IO_SYSTEM_EVENT_FIELDS_H
#define PGMESH_MESH_IO_SYSTEM_EVENT_FIELDS_H

#include <stddef.h>

struct json_t; /* jansson */

/* A new reference to an object; NULL: the sentence has none that are known.  `text` needs no NUL. */
struct json_t *event_fields(const char *name, const char *text, size_t n);
/* Gives the events of an answer, a list, the fields that an older member left out. */
void event_fields_complete(struct json_t *events);

#endif
