#include "mesh/cli/members/member_address.h"

#include <string.h>

#include "mesh/cli/spec/make.h"
#include "mesh/cli/spec/address_check.h"
#include "mesh/cli/common/problems.h"
#include "mesh/io/system/status_text.h"

/* The addresses as typed, checked as those of a new member are; PostgreSQL's port is the one that it has. */
static int addresses_read(struct inspect *x, struct cluster_member *m, const char *addresses)
{
    static struct plan plan;
    struct problem err = {0};
    const char *spec =
        text("%s,%s,%s,%s", m->member.name, cluster_role_name(m->member.role), m->member.site, addresses);
    plan_begin(&plan);
    if ((m->n_pg > 0 && !plan_set(&plan, text("pg_port=%u", m->pg[0].port), &err)) ||
        !plan_member_add(&plan, spec, text("%.60s", addresses), &err) || !plan_check_one(&plan, &err))
        return output_problem(&x->out, EXIT_USAGE, &err);
    if (plan.members[0].n_values > 0)
        return usage(x, text("invalid address \"%s\"", plan.members[0].values[0].name),
                     "This command changes only addresses. Set the member's other options in its node.conf.");
    make_addresses(m, &plan.members[0]);
    return EXIT_OK;
}

static int report_address(struct order *o, const char *name)
{
    struct output *out = &o->x->out;
    if (out->json)
        output_json(
            out, json_pack("{s:s,s:s,s:s}", "cluster", o->cluster.name, "command", "member", "member", name));
    output_tone(out, TONE_GOOD, 2, "the new addresses of %s are being sent to all members", name);
    output_text(out, 2,
                "The new addresses take effect when the pgmesh services are reloaded. Reload the "
                "service of %s first, then those of all other members.",
                name);
    return EXIT_OK;
}

int member_address_change(struct order *o, struct inspect *x, const char *name, const char *addresses,
                          const struct rootkey *root_key)
{
    char line[ROSTER_LINE_SIZE];
    struct key root;
    int code = order_look(o, x);
    if (code != EXIT_OK)
        return code;
    const struct cluster_member *known = order_target(o, name, false, &code);
    struct problem err = {0};
    if (known != NULL && known->member.revoked)
        code = output_fail(&x->out, EXIT_REFUSED, text("%s is revoked", name),
                           "A revocation cannot be undone.", NULL);
    struct cluster_member m = known != NULL ? *known : (struct cluster_member){0};
    if (code == EXIT_OK)
        code = addresses_read(x, &m, addresses);
    if (code == EXIT_OK && !address_check_peers(&o->cluster, &m, &err))
        code = output_problem(&x->out, EXIT_REFUSED, &err);
    if (code == EXIT_OK && (code = order_unlock(o)) == EXIT_OK)
        code = rootkey_of(o, root_key, &root);
    if (code == EXIT_OK) {
        cluster_certify(&o->cluster, &m, &root);
        roster_sign_member(line, &o->cluster, &m, o->roster.version + 1, &root);
        keys_wipe(&root, sizeof root);
        code = client_roster_add(&o->client, line);
    }
    if (code == EXIT_OK)
        code = report_address(o, name);
    order_close(o);
    return code;
}
