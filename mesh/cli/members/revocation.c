/* revocation.c: see revocation.h. */
#include "mesh/cli/members/revocation.h"

#include "mesh/io/util/text.h"
#include "mesh/io/system/json_fields.h"

enum { LIST_SIZE = MEMBERS_MAX * (NAME_SIZE + 2) };

/* Lists the members that are behind, or only the reachable ones among them.  Returns whether there are any. */
static bool list_behind(char list[static LIST_SIZE], const json_t *behind, bool only_reachable)
{
    struct text t = {list, LIST_SIZE, 0};
    list[0] = '\0';
    for (size_t i = 0; i < json_array_size(behind); i++) {
        const json_t *member = json_array_get(behind, i);
        if (!only_reachable || FIELD_FLAG(member, reachable))
            text_put(&t, "%s%s", t.used ? ", " : "", FIELD_TEXT(member, name));
    }
    return t.used > 0;
}

static int report_behind(struct order *o, const char *name, const json_t *behind, json_t **pending)
{
    char list[LIST_SIZE];
    if (!json_is_array(behind)) {
        output_notice(
            &o->x->out,
            "this member's pgmesh version cannot report whether the other members have stored the revocation",
            "Check each member with \"pgmesh operator list\" or \"pgmesh members\".");
        *pending = json_null();
        return EXIT_OK;
    }

    /* Only a reachable member that lacks the revocation fails the command, but the message names all that
     * do. */
    bool refused = list_behind(list, behind, true);
    if (list_behind(list, behind, false) && refused)
        return output_fail(
            &o->x->out, EXIT_REFUSED, text("the revocation of %s is not confirmed by %s", name, list),
            "A member accepts the revoked key until it has stored the revocation. The other members keep "
            "resending it.",
            "Look for \"roster-refused\" in that member's log. Repair its disk, upgrade it, or stop it; "
            "then repeat the command.");
    if (*list != '\0')
        output_notice(
            &o->x->out,
            text("the revocation of %s is not yet in effect on these unreachable members: %s", name, list),
            "An unreachable member accepts the key until it reconnects to the cluster. Repeat the command "
            "to check.");

    *pending = json_array();
    for (size_t i = 0; i < json_array_size(behind); i++)
        json_array_append(*pending, FIELD(json_array_get(behind, i), name));
    return EXIT_OK;
}

int revocation_confirm(struct order *o, const char *name, json_t **pending)
{
    json_auto_t *answer = NULL;
    *pending = NULL;
    int code = client_roster_await(&o->client, &answer);
    if (code == EXIT_OK)
        code = report_behind(o, name, FIELD(answer, behind), pending);
    return code;
}

static const char *describe_secrets(enum role role)
{
    if (role == ROLE_DATABASE)
        return "the passwords of pgmesh, pgmesh_replication, pgmesh_rewind and pgmesh_observer (pg.pass), the password hashes "
               "in its copy of the data, and any TLS key, backup credentials, webhook address or operator key on that host";
    if (role == ROLE_OBSERVER)
        return "the password of pgmesh_observer (pg.pass), and any PgBouncer password, webhook address or operator key on that host";
    if (role == ROLE_WITNESS)
        return "any webhook address or operator key on that host, but no PostgreSQL password";
    if (role == ROLE_ADMIN)
        return "any site key that this admin created, and any HTTP token or client certificate";
    return "any HTTP token or client certificate";
}

void revocation_name_secrets(struct order *o, const char *name, enum role role)
{
    output_notice(&o->x->out, text("%s still knows these secrets: %s", name, describe_secrets(role)),
                  "If they could be misused, change them as described in docs/runbooks/stolen-key.md.");
}
