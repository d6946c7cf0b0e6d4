/* status_versions.c: the version of pgmesh that each member runs, which is that of its oldest process. */
#include "mesh/io/status/status.h"

#include "mesh/core/state/core_state.h"
#include "mesh/io/system/json_fields.h"
#include "mesh/io/system/status_text.h"

/* The heartbeats of this version have no field for it. */
#define FIRST_VERSION "0.1"

static json_t *find_version(const struct core *c, member_id id)
{
    int i = member_index(c, id);
    if (id == c->self)
        return json_string(c->sample.old_version[0] != '\0' ? c->sample.old_version : PGMESH_VERSION);
    if (i < 0 || !c->peers[i].heard)
        return json_null();
    const char *version = c->peers[i].beat.program_version;
    return status_text(version[0] != '\0' ? version : FIRST_VERSION);
}

void status_add_versions(json_t *status, const struct status_view *v)
{
    json_t *members = FIELD(status, members);
    for (size_t i = 0; i < json_array_size(members); i++) {
        json_t *member = json_array_get(members, i);
        FIELD_SET(member, pgmesh_version,
                  find_version(v->core, (member_id)FIELD_NUMBER(member, id, MEMBER_NONE)));
    }
}
