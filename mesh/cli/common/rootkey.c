/* rootkey.c: see rootkey.h. */
#include "mesh/cli/common/rootkey.h"

#include <stdlib.h>
#include <string.h>

#include "mesh/cli/common/secret.h"
#include "mesh/io/cluster/roster_parameters.h"
#include "mesh/io/cluster/roster_change.h"

int rootkey_read(struct inspect *x, const struct rootkey *r, struct key *root, bool *sealed)
{
    struct problem err = {0};
    if (r->file == NULL)
        return usage(
            x, "the root key is required",
            "Membership changes are signed with the root key that \"pgmesh init\" created. Specify it with "
            "--root-key FILE.");
    keys_begin();
    if (secret_key(r->file, r->passphrase_file, true, root, sealed, &err))
        return EXIT_OK;
    return output_problem(&x->out, EXIT_PERMISSION, &err);
}

int rootkey_for(struct inspect *x, const struct cluster *c, const struct roster *roster,
                const struct rootkey *r, struct key *root)
{
    int code = rootkey_read(x, r, root, NULL);
    if (code != EXIT_OK || memcmp(root->public, c->root, KEY_SIZE) == 0)
        return code;
    bool former = false;
    for (int i = 0; i < roster->n_roots; i++)
        former = former || memcmp(root->public, roster->roots[i], KEY_SIZE) == 0;
    keys_wipe(root, sizeof *root);
    return output_fail(
        &x->out, EXIT_PERMISSION,
        text("\"%s\" is %s root key of cluster %s", r->file, former ? "a previous" : "not the", c->name),
        former ? "The key was rotated, and its signatures are no longer accepted."
               : "The cluster file names a different root key.",
        former ? "Use the key file from the most recent \"pgmesh root rotate\"."
               : "Use the root.key that \"pgmesh init\" created for this cluster.");
}

static int refresh_roster(struct order *o)
{
    member_id next = cluster_next_id(&o->cluster);
    int code = client_roster(&o->client, &o->roster, &o->cluster);

    /* The caller may have chosen that id already. */
    if (code == EXIT_OK && cluster_next_id(&o->cluster) != next)
        return output_fail(&o->x->out, EXIT_STALE, "a member or an operator was added while this command waited", "Nothing was changed.", "Run the command again.");
    return code;
}

int rootkey_of(struct order *o, const struct rootkey *r, struct key *root)
{
    int code = rootkey_for(o->x, &o->cluster, &o->roster, r, root);

    if (code == EXIT_OK && (code = refresh_roster(o)) != EXIT_OK)
        keys_wipe(root, sizeof *root);
    return code;
}

bool rootkey_would_be_taken(struct order *o, const char *lines, struct problem *err)
{
    static char whole[ROSTER_MAX];
    int news;
    snprintf(whole, sizeof whole, ROSTER_HEADING "\n%s\n", lines);
    struct roster_change change = {.text = whole, .len = strlen(whole), .source = "the line", .command = true};
    return roster_change_apply(&o->roster, &o->cluster, &change, &news, err);
}

/* `urgent`: the line goes alone if the parameters cannot be signed again, so that no admin can block a revocation. */
static int tell_endorsed(struct order *o, const char *line, const struct key *root, bool urgent)
{
    struct problem err = {0};
    char *endorsed = parameters_endorse(&o->roster, &o->cluster, root), *lines = NULL;
    if (endorsed && asprintf(&lines, "%s%s", line, endorsed) < 0)
        lines = NULL;
    int code = lines ? client_roster_add(&o->client, urgent && !rootkey_would_be_taken(o, lines, &err) ? line : lines)
                     : output_fail(&o->x->out, EXIT_REFUSED, "out of memory", NULL, NULL);
    free(endorsed);
    free(lines);
    return code;
}

int rootkey_tell_of_person(struct order *o, const char *line, const struct key *root)
{
    int code = tell_endorsed(o, line, root, false);
    if (code == EXIT_OK)
        client_roster_spread(&o->client);
    return code;
}

bool rootkey_was_refused(struct order *o, int code)
{
    bool quiet = o->x->out.quiet;
    o->x->out.quiet = true;
    bool refused = code == EXIT_REFUSED && client_roster(&o->client, &o->roster, &o->cluster) == EXIT_OK;
    o->x->out.quiet = quiet;
    return refused;
}

int rootkey_revoke(struct order *o, const struct rootkey *r, member_id id)
{
    char line[ROSTER_LINE_SIZE];
    struct key root;
    int code = rootkey_of(o, r, &root);
    if (code != EXIT_OK)
        return code;
    roster_sign_revocation(line, &o->cluster, id, o->roster.version + 1, &root);
    const struct cluster_member *m = cluster_member(&o->cluster, id);
    code = m && role_is_person(m->member.role) ? tell_endorsed(o, line, &root, true)
                                               : client_roster_add(&o->client, line);
    keys_wipe(&root, sizeof root);
    return code;
}
