#include "mesh/io/client/follow_summary.h"

#include "mesh/io/system/json_fields.h"
#include "mesh/io/util/format.h"

#include <string.h>

const json_t *follow_summary_find(const struct view_member *m)
{
    return m != NULL && m->heard ? FIELD(m->json, following) : NULL;
}

bool follow_summary_is(const struct view_member *m, enum follow_state state)
{
    return strcmp(FIELD_TEXT(follow_summary_find(m), state), follow_state_name(state)) == 0;
}

bool follow_summary_applies(const struct view *v)
{
    for (int i = 0; i < v->n && *FIELD_TEXT(v->json, system_id) == '\0'; i++)
        if (follow_summary_find(&v->members[i]) != NULL)
            return true;
    return false;
}

const char *follow_summary_describe(const struct view_member *m)
{
    const json_t *f = follow_summary_find(m);
    const char *source = FIELD_TEXT(f, source), *more = *m->trouble == '\0' ? "" : text("; %s", m->trouble);
    if (*m->restart_for != '\0')
        more = text("%s; restart its service to apply the new value of %s", more, m->restart_for);

    if (follow_summary_is(m, FOLLOW_STREAMING) && FIELD_NUMBER(f, lag_bytes, -1) < 0)
        return text("replicating from %s, with an unknown lag%s", source, more);
    if (follow_summary_is(m, FOLLOW_STREAMING))
        return text("replicating from %s, %s behind%s", source, text_bytes(FIELD_NUMBER(f, lag_bytes, 0)),
                    more);
    if (follow_summary_is(m, FOLLOW_ARCHIVE))
        return text("restoring from the WAL archive%s", more);
    if (follow_summary_is(m, FOLLOW_COMPLETE))
        return text("%s has shut down, and all its WAL has been received%s", source, more);
    if (follow_summary_is(m, FOLLOW_COPYING))
        return text("cloning the source server%s", more);
    if (follow_summary_is(m, FOLLOW_JOINING))
        return "switching from the source to the new primary";
    return *m->trouble == '\0' ? FIELD_TEXT(f, state) : m->trouble;
}
