#include "mesh/io/client/follow_summary.h"

#include "mesh/io/system/json.h"
#include "mesh/io/util/format.h"

#include <string.h>

const json_t *follow_summary_find(const struct view_member *m)
{
    return m != NULL && m->heard ? json_object_get(m->json, "following") : NULL;
}

bool follow_summary_is(const struct view_member *m, const char *state)
{
    return strcmp(json_text(follow_summary_find(m), "state"), state) == 0;
}

bool follow_summary_applies(const struct view *v)
{
    for (int i = 0; i < v->n && *json_text(v->json, "system_id") == '\0'; i++)
        if (follow_summary_find(&v->members[i]) != NULL)
            return true;
    return false;
}

const char *follow_summary_describe(const struct view_member *m)
{
    const json_t *f = follow_summary_find(m);
    const char *source = json_text(f, "source"), *more = *m->trouble == '\0' ? "" : text("; %s", m->trouble);
    if (follow_summary_is(m, "streaming"))
        return text("replicating from %s, %s behind%s", source, text_bytes(json_number(f, "lag_bytes", 0)),
                    more);
    if (follow_summary_is(m, "archive"))
        return text("restoring from the WAL archive%s", more);
    if (follow_summary_is(m, "complete"))
        return text("%s has shut down, and all its WAL has been received%s", source, more);
    if (follow_summary_is(m, "copying"))
        return text("cloning the source server%s", more);
    if (follow_summary_is(m, "joining"))
        return "switching from the source to the new primary";
    return *m->trouble == '\0' ? json_text(f, "state") : m->trouble;
}
