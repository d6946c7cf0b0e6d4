#include "mesh/cli/members/member_address.h"

#include <string.h>

#include "mesh/cli/spec/make.h"
#include "mesh/cli/spec/address_check.h"
#include "mesh/io/cluster/roster_change.h"
#include "mesh/io/cluster/service_user.h"
#include "mesh/io/storage/store.h"

enum { ALL_ROLES = 1 << ROLE_DATABASE | 1 << ROLE_WITNESS | 1 << ROLE_OBSERVER };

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
    output_json(out,
                json_pack("{s:s,s:s,s:s}", "cluster", o->cluster.name, "command", "member", "member", name));
    output_tone(out, TONE_GOOD, 2, "the new addresses of %s are being sent to all members", name);
    output_text(out, 2,
                "The new addresses take effect when the pgmesh services are reloaded. Reload the "
                "service of %s first, then those of all other members.",
                name);
    return EXIT_OK;
}

/* Also changes the member in o->cluster, so that the next member is checked against the new addresses. */
static int readdress(struct order *o, const char *name, const char *addresses, struct cluster_member *m)
{
    struct problem err = {0};
    int code = EXIT_OK;
    const struct cluster_member *known = order_target(o, name, false, &code);
    if (known == NULL)
        return code;
    if (known->member.revoked)
        return output_fail(&o->x->out, EXIT_REFUSED, text("%s is revoked", name),
                           "A revocation cannot be undone.", NULL);
    *m = *known;
    code = addresses_read(o->x, m, addresses);
    if (code != EXIT_OK)
        return code;
    if (!address_check_peers(&o->cluster, m, &err))
        return output_problem(&o->x->out, EXIT_REFUSED, &err);
    o->cluster.members[known - o->cluster.members] = *m;
    return EXIT_OK;
}

/* `words` has a name and its addresses for each of n members.  The lines have no final line feed. */
static int sign_addresses(struct order *o, const char *const *words, size_t n, const struct rootkey *root_key,
                          struct text *lines)
{
    static struct cluster_member changed[MEMBERS_MAX];
    char line[ROSTER_LINE_SIZE];
    struct key root;
    int code = EXIT_OK;
    for (size_t i = 0; code == EXIT_OK && i < n; i++)
        code = readdress(o, words[2 * i], words[2 * i + 1], &changed[i]);
    if (code == EXIT_OK)
        code = rootkey_for(o->x, &o->cluster, &o->roster, root_key, &root);
    if (code != EXIT_OK)
        return code;

    for (size_t i = 0; i < n; i++) {
        cluster_certify(&o->cluster, &changed[i], &root);
        roster_sign_member(line, &o->cluster, &changed[i], o->roster.version + 1 + i, &root);
        text_put(lines, "%s%s", i == 0 ? "" : "\n", line);
    }
    keys_wipe(&root, sizeof root);
    return EXIT_OK;
}

int member_address_change(struct order *o, struct inspect *x, const char *name, const char *addresses,
                          const struct rootkey *root_key)
{
    char line[ROSTER_LINE_SIZE];
    int code = order_look(o, x);
    if (code != EXIT_OK)
        return code;
    code = sign_addresses(o, (const char *const[]){name, addresses}, 1, root_key,
                          &(struct text){line, sizeof line, 0});
    if (code == EXIT_OK)
        code = client_roster_add(&o->client, line);
    if (code == EXIT_OK)
        client_roster_spread(&o->client);
    return code == EXIT_OK ? report_address(o, name) : code;
}

/* The lock of the state directory keeps the member from running meanwhile, and so from overwriting the change. */
static bool store_offline(const char *config, const char *lines, struct problem *err)
{
    struct store store;
    int news;

    if (!service_user_become(config, false, err))
        return false;
    struct folder *f = folder_open(config, ALL_ROLES, err);
    bool locked = f != NULL && store_open(&store, f->config.state_dir, err);
    folder_close(&f);
    if (!locked)
        return false;

    f = folder_open(config, ALL_ROLES, err); /* as it is under the lock */
    bool stored =
        f != NULL && roster_change_apply(&f->roster, &f->cluster,
                                         &(struct roster_change){lines, strlen(lines), "the new addresses",
                                                                 f->config.state_dir, true, NULL},
                                         &news, err);

    folder_close(&f);
    store_close(&store);
    return stored;
}

int member_address_offline(struct order *o, struct inspect *x, const char *const *words, size_t n,
                           const struct rootkey *root_key)
{
    static char room[ROSTER_MAX];
    struct text lines = {room, sizeof room, 0};
    struct problem err = {0};
    if (x->config == NULL)
        return usage(x, "--offline requires the configuration file of the stopped member",
                     "Specify it with --config /etc/pgmesh/MEMBER/node.conf.");

    keys_begin();
    struct folder *f = service_user_open_folder(x->config, ALL_ROLES, &err);
    if (f == NULL)
        return output_problem(&x->out, EXIT_REFUSED, &err);

    *o = (struct order){.x = x, .cluster = f->cluster, .roster = f->roster};
    text_put(&lines, ROSTER_HEADING "\n");
    int code = sign_addresses(o, words, n, root_key, &lines);
    text_put(&lines, "\n");
    if (code == EXIT_OK && !store_offline(x->config, room, &err))
        code = output_problem(&x->out, EXIT_REFUSED, &err);

    if (code == EXIT_OK) {
        output_json(&x->out, json_pack("{s:s,s:s,s:s}", "cluster", f->cluster.name, "command", "member",
                                       "member", f->config.member));
        output_text(
            &x->out, 2,
            "%s has stored the new addresses. Do the same on every other member's host, and then start the members.",
            f->config.member);
    }
    folder_close(&f);
    return code;
}
