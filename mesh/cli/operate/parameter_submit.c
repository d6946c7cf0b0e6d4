/* parameter_submit.c: see parameter_submit.h. */
#include "mesh/cli/operate/parameter_submit.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/cli/operate/parameter.h"
#include "mesh/io/util/clock.h"

enum { LOOK_MS = 200, NOTICE_MS = 10000, WAIT_MS = 120000 };

static int refresh_roster(struct order *o)
{
    member_id who = o->who->member.id;
    int code = client_roster(&o->client, &o->roster, &o->cluster);
    cluster_judge_persons(&o->cluster, clock_wall_us() / 1000000);
    if (who != MEMBER_NONE)
        o->who = cluster_member(&o->cluster, who);
    if (code == EXIT_OK && o->who == NULL)
        return output_fail(&o->x->out, EXIT_PERMISSION,
                           "your operator key was revoked while this command "
                           "was running",
                           NULL, NULL);
    return code;
}

int parameter_unlock(struct order *o)
{
    int code = order_unlock_admin(o, "Only an admin can change cluster-wide settings.",
                                  "\"pgmesh operator list\" shows the roles.");
    return code == EXIT_OK ? refresh_roster(o) : code;
}

int parameter_unlock_root(struct order *o, const struct rootkey *root)
{
    int code = rootkey_of(o, root, &o->key);
    if (code != EXIT_OK)
        return code;
    o->person = (struct cluster_member){.member = {.id = MEMBER_NONE, .role = ROLE_ADMIN}};
    o->who = &o->person;
    return refresh_roster(o);
}

/* A server that is too slow is named in the result, and goes on by itself. */
static int await_servers(struct order *o, json_t **answer)
{
    int code;
    char named[NAME_SIZE] = "";
    for (int waited = 0; (code = parameter_ask(&o->client, answer)) == EXIT_OK; waited += LOOK_MS) {
        const char *pending = parameter_change_find_pending(*answer);
        if (pending == NULL || waited >= WAIT_MS)
            return EXIT_OK;
        if (waited >= NOTICE_MS && !o->x->out.quiet && strcmp(pending, named) != 0) {
            snprintf(named, sizeof named, "%s", pending);
            output_notice(
                &o->x->out,
                text("waiting up to %d s for %s to apply the change", (WAIT_MS - waited) / 1000, pending),
                "That server's log may give the reason.");
        }
        json_decref(*answer);
        poll(NULL, 0, LOOK_MS);
    }
    return code;
}

int parameter_submit(struct order *o, char *lines, json_t **answer)
{
    if (lines == NULL)
        return output_fail(&o->x->out, EXIT_REFUSED, "out of memory", NULL, NULL);
    int code = *lines == '\0' ? EXIT_OK : client_roster_add(&o->client, lines);
    free(lines);
    return code == EXIT_OK ? await_servers(o, answer) : code;
}

static struct parameter_signer signer_of(const struct order *o)
{
    return (struct parameter_signer){&o->cluster, o->who->member.id, &o->key};
}

int parameter_submit_change(struct order *o, struct parameter_change *c, json_t **answer)
{
    struct parameter_signer signer = signer_of(o);
    return parameter_submit(o, parameter_change_sign(c, &o->roster, &signer), answer);
}

bool parameter_change_fits(struct order *o, struct parameter_change *c, struct problem *err)
{
    struct parameter_signer signer = signer_of(o);
    char *lines = parameter_change_sign(c, &o->roster, &signer);
    bool fits = lines != NULL ? *lines == '\0' || rootkey_would_be_taken(o, lines, err)
                              : problem_fact(err, "out of memory");
    free(lines);
    return fits;
}

int parameter_take_back(struct order *o, struct parameter_change *c, const char *message)
{
    struct output *out = &o->x->out;
    struct parameter_signer signer = signer_of(o);
    json_auto_t *answer = NULL;
    char fact[512];
    snprintf(fact, sizeof fact, "%s", message);
    out->quiet = true;
    int code = refresh_roster(o);
    if (code == EXIT_OK)
        code = parameter_submit(o, parameter_change_undo(c, &o->roster, &signer), &answer);
    out->quiet = false;
    if (code != EXIT_OK)
        return output_fail(out, code, fact,
                           "pgmesh could not restore the previous cluster-wide setting, so the rejected one"
                           " may still be stored. Servers that reject it keep using the previous setting.",
                           "Restore the previous setting yourself, with \"pgmesh set\", \"pgmesh unset\" or"
                           " \"pgmesh hba\".");
    if (c->waits)
        return output_fail(out, EXIT_WAITS, fact,
                           "pgmesh has submitted a request to restore the previous setting, and that "
                           "request needs approval by a second admin. Meanwhile, servers that reject the "
                           "new setting keep using the previous one.",
                           "Another admin must find the request's number with \"pgmesh pending\", and run "
                           "\"pgmesh approve NUMBER\".");
    return output_fail(out, EXIT_REFUSED, fact, "The change was undone; the previous settings are in effect.",
                       NULL);
}
