/* event_json.h: the fields of an emitted event as a JSON object, for the journal and the log. */
#ifndef PGMESH_MESH_IO_STATUS_EVENT_JSON_H
#define PGMESH_MESH_IO_STATUS_EVENT_JSON_H

#include "mesh/core/state/event.h"

#include <jansson.h>

/* Returns a new reference. */
json_t *event_json_fields(const struct emitted_event *e);

#endif
