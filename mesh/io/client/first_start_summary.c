#include "mesh/io/client/first_start_summary.h"

#include "mesh/io/system/json_fields.h"
#include "mesh/io/util/format.h"

static bool lacks_vote_file(const struct view_member *m)
{
    return m->heard && *FIELD_TEXT(m->json, start_id) != '\0';
}

static bool is_absent(const struct view_member *m)
{
    return (m->voter || m->is_database) && !m->heard;
}

static bool is_absent_voter(const struct view_member *m)
{
    return m->voter && !m->heard;
}

static bool is_voter_without_file(const struct view_member *m)
{
    return m->voter && lacks_vote_file(m);
}

static const char *list_names(const struct view *v, bool (*is_listed)(const struct view_member *m))
{
    const char *names = "";

    for (const struct view_member *m = v->members; m < v->members + v->n; m++)
        if (is_listed(m))
            names = text("%s%s%s", names, *names != '\0' ? ", " : "", m->name);
    return names;
}

/* Only witnesses are admitted without "pgmesh start", and only by a majority of the other voters. */
static bool needs_command(const struct view *v)
{
    int voters = 0, without_file = 0;

    for (const struct view_member *m = v->members; m < v->members + v->n; m++) {
        if (m->is_database && lacks_vote_file(m) && (m->is_primary || !view_quorum(v)))
            return true;
        voters += m->voter;
        without_file += is_voter_without_file(m);
    }
    return without_file > 0 && 2 * without_file >= voters;
}

/* Members that have lost their volumes look like new ones, so this does not claim that the cluster is new. */
static const char *explain_command(const struct view *v)
{
    const char *absent = list_names(v, is_absent);

    if (*absent == '\0')
        return "No primary can be elected, because vote files are missing. For a new cluster, run \"pgmesh start\". "
               "Otherwise, start the members on the volumes that they had.";
    return text(
        "The cluster waits for %s, because vote files are missing and an unreachable member may have data "
        "or votes. Start every member. For a new cluster, then run \"pgmesh start\".",
        absent);
}

static const char *explain_quorum(const struct view *v)
{
    const char *absent = list_names(v, is_absent_voter), *unable = list_names(v, is_voter_without_file);

    if (*absent == '\0')
        return NULL;
    if (*unable == '\0')
        return text("The first start waits for %s, because it needs a quorum of the voters.", absent);
    return text(
        "The first start waits for %s, because it needs a quorum of the voters, and %s cannot vote until "
        "the cluster has started.",
        absent, unable);
}

const char *first_start_summary_explain(const struct view *v)
{
    const struct view_member *primary = view_find(v, v->primary);

    if (!json_is_null(FIELD(v->json, system_id)) || v->term > 1 || primary == NULL)
        return NULL;
    if (needs_command(v))
        return explain_command(v);
    if (!primary->heard)
        return text("The first start waits for %s, because only that server can be the first primary.",
                    primary->name);
    return view_quorum(v) ? NULL : explain_quorum(v);
}
