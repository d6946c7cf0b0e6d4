#include "mesh/cli/status/versions.h"

#include <string.h>

/* Minor versions that break a promise, by PostgreSQL's release notes.  docs/guides/upgrades.md tells people the same. */
static const struct {
    int major, first, last;
    bool behind_older; /* only a standby whose primary has an older minor version is concerned */
    const char *what;
} broken[] = {
    {15, 0, 12, false, "may not wait for standbys right after a start: acknowledged commits can be lost"},
    {16, 0, 8, false, "may not wait for standbys right after a start: acknowledged commits can be lost"},
    {17, 0, 4, false, "may not wait for standbys right after a start: acknowledged commits can be lost"},
    {15, 18, 18, true, "can get stuck as a standby if the primary runs an older minor version"},
};

const char versions_reindex[] =
    "Indexes on text columns may be corrupt on that server, and queries may miss rows. If that server "
    "becomes the primary, run REINDEX DATABASE and ALTER DATABASE ... REFRESH COLLATION VERSION in each "
    "affected database before applications connect.";

static void judge_release(const struct view_member *m, const struct view_member *primary, json_t *list)
{
    int major = (int)(m->pg_version / 10000), minor = (int)(m->pg_version % 10000);
    for (size_t i = 0; i < sizeof broken / sizeof *broken; i++) {
        if (major != broken[i].major || minor < broken[i].first || minor > broken[i].last)
            continue;
        if (broken[i].behind_older &&
            (primary == NULL || primary->pg_version == 0 || primary->pg_version >= m->pg_version))
            continue;
        view_add_sentence(list, "%s: PostgreSQL %d.%d %s; upgrade it to %d.%d or newer", m->name, major,
                          minor, broken[i].what, major, broken[i].last + 1);
    }
}

const char *versions_sort_differently(const struct view *v, const struct view_member *m)
{
    const struct view_member *primary = view_find(v, v->primary);
    if (primary == NULL || m == primary || *m->collation == '\0' || *primary->collation == '\0' ||
        strcmp(m->collation, primary->collation) == 0)
        return NULL;
    if (primary->findings & ~m->findings &
        PREFLIGHT_COLLATION) /* Then the primary is the one that differs. */
        return NULL;
    return text("%s sorts text with %s, but the primary uses %s", m->name, m->collation, primary->collation);
}

json_t *versions_findings(const struct view *v)
{
    json_t *list = json_array();
    for (int i = 0; i < v->n; i++) {
        const struct view_member *m = &v->members[i];
        if (!m->is_database || !m->heard)
            continue;
        judge_release(m, view_find(v, v->primary), list);
        const char *sorts = versions_sort_differently(v, m);
        if (sorts != NULL)
            view_add_sentence(list, "%s: REINDEX is required if this standby is promoted", sorts);
    }
    return list;
}
