/* hosts_key.c: pgmesh hosts key: the line by which all application hosts of a site join; another key for them.
 *
 * The key is derived from the admin's own (roster_site_keys.h), so the line can be printed again, and is kept nowhere. */
#include "mesh/cli/members/hosts.h"
#include "mesh/cli/members/revocation.h"

#include <string.h>

#include "mesh/cli/common/order.h"
#include "mesh/io/cluster/roster_parameters.h"
#include "mesh/io/util/clock.h"
#include "mesh/io/cluster/roster_site_keys.h"
#include "mesh/io/join/host_token.h"

struct key_command {
    struct order *o;
    struct site_key_line site_key;
    bool known;  /* the site has a line in the roster */
    int n_sites; /* that have one */
    uint8_t secret[KEY_SIZE];
    int n_relays;
    struct relay_line relays[MEMBERS_MAX];
};

static void find_site_key(struct key_command *k, const char *site)
{
    struct site_key_line site_keys[HOST_SITES_MAX];
    k->n_sites = site_keys_of_roster(site_keys, &k->o->roster);
    /* A key is derived from its number.  No forgotten site has reached this one, so a revoked key is not derived again. */
    k->site_key.number = (uint32_t)k->o->roster.sites_floor;
    for (int i = 0; i < k->n_sites; i++)
        if (strcmp(site_keys[i].site, site) == 0) {
            k->site_key = site_keys[i];
            k->known = true;
        }
    snprintf(k->site_key.site, sizeof k->site_key.site, "%s", site);
}

/* Is the present key one that this admin has made? */
static bool is_own(struct key_command *k)
{
    uint8_t public[KEY_SIZE];
    site_key_derive(k->secret, public, &k->o->key, k->site_key.site, k->site_key.number);
    return k->site_key.n_keys > 0 && memcmp(public, k->site_key.keys[0], KEY_SIZE) == 0;
}

static void make_key(struct key_command *k, bool keep_former)
{
    uint8_t public[KEY_SIZE];
    keep_former = keep_former && k->site_key.n_keys > 0;
    if (keep_former)
        memcpy(k->site_key.keys[1], k->site_key.keys[0], KEY_SIZE);
    k->site_key.n_keys = keep_former ? 2 : 1;
    k->site_key.number++;
    site_key_derive(k->secret, public, &k->o->key, k->site_key.site, k->site_key.number);
    memcpy(k->site_key.keys[0], public, KEY_SIZE);
}

static int tell_members(struct key_command *k)
{
    struct order *o = k->o;
    char line[ROSTER_LINE_SIZE];
    k->site_key.who = o->who->member.id;
    uint64_t version = site_keys_version(&o->roster) + ROSTER_VERSIONS_FOR_COPIES;
    site_key_sign(line, &o->cluster, &k->site_key, version, &o->key);
    return client_roster_add(&o->client, line);
}

/* Relays of different sites first: the host that joins must reach one of them. */
static void choose_relays(struct host_site_key *d, const struct order *o, const struct relay_line *relays,
                          int n)
{
    uint32_t taken = 0;
    for (int round = 0; round < 2; round++)
        for (int i = 0; i < n && d->n_relays < HOST_LINE_RELAYS; i++) {
            const struct cluster_member *m = cluster_member(&o->cluster, relays[i].member);
            bool again = false;
            for (int k = 0; k < d->n_relays; k++)
                again = again || strcmp(d->relays[k].site, m->member.site) == 0;
            if (taken >> i & 1 || (round == 0 && again))
                continue;
            struct host_relay *r = &d->relays[d->n_relays++];
            snprintf(r->site, sizeof r->site, "%s", m->member.site);
            r->at = relays[i].at;
            memcpy(r->key, relays[i].key, KEY_SIZE);
            taken |= 1u << i;
        }
}

static int print_line(struct key_command *k)
{
    struct inspect *x = k->o->x;
    struct host_site_key d = {.cluster = k->o->cluster.id};
    char line[HOST_LINE_SIZE];

    snprintf(d.name, sizeof d.name, "%s", k->o->cluster.name);
    snprintf(d.site, sizeof d.site, "%s", k->site_key.site);
    memcpy(d.root, roster_first_root(&k->o->roster, &k->o->cluster), KEY_SIZE);
    memcpy(d.secret, k->secret, KEY_SIZE);
    choose_relays(&d, k->o, k->relays, k->n_relays);
    host_token_put(line, &d);

    if (x->out.json)
        output_json(&x->out,
                    json_pack("{s:s, s:s, s:s, s:s, s:I, s:b}", "command", "hosts", "cluster", d.name, "site",
                              d.site, "line", line, "number", (json_int_t)k->site_key.number, "former_key",
                              (int)(k->site_key.n_keys > 1)));
    else
        fprintf(x->out.to, "pgmesh hosts join %s\n", line); /* one line, however narrow the terminal is */

    keys_wipe(&d, sizeof d);
    keys_wipe(line, sizeof line);
    return EXIT_OK;
}

static int tell_revoked(struct key_command *k)
{
    struct output *out = &k->o->x->out;
    output_json(out, json_pack("{s:s, s:s, s:s, s:I, s:b}", "command", "hosts", "cluster", k->o->cluster.name,
                               "site", k->site_key.site, "number", (json_int_t)k->site_key.number,
                               "former_key", 0));
    output_tone(out, TONE_GOOD, 2,
                "Only the current join token is now valid for the application hosts of site %s.",
                k->site_key.site);
    return EXIT_OK;
}

static bool has_site(const struct cluster *c, const char *site)
{
    for (int i = 0; i < c->n; i++)
        if (!role_is_person(c->members[i].member.role) && strcmp(c->members[i].member.site, site) == 0)
            return true;
    return false;
}

/* The line of a site stays in the roster for ever, and few have room there: a misspelled one must not take it. */
static int check_new_site(const struct key_command *k, const struct hosts_asked *a)
{
    struct output *out = &k->o->x->out;
    if (a->revoke_former && !a->new_key)
        return output_fail(out, EXIT_REFUSED, text("site %s has no join token to revoke", a->site), NULL,
                           "Check the spelling of the site in \"pgmesh status\".");
    if (k->n_sites == HOST_SITES_MAX)
        return output_fail(
            out, EXIT_REFUSED, text("cannot create join tokens for more than %d sites", HOST_SITES_MAX), NULL,
            "Hosts of several sites can share a token. To remove a site's token, run \"pgmesh hosts key "
            "--site SITE --remove\" and \"pgmesh root compact\".");
    if (a->new_key || has_site(&k->o->cluster, a->site))
        return EXIT_OK;
    return output_fail(
        out, EXIT_REFUSED, text("no member of the cluster is in site %s", a->site),
        text("The site name may be misspelled. At most %d sites can have a join token.", HOST_SITES_MAX),
        text("Check the spelling in \"pgmesh members\". For a site with only application hosts, run pgmesh "
             "hosts key --site %s --new",
             a->site));
}

/* The hosts may all have the older key, as when this command is repeated because the newer one was not delivered.  Which
 * key they use is not known, so a person is asked, and a script is only told. */
static bool confirm_third_key(const struct key_command *k)
{
    struct inspect *x = k->o->x;

    output_notice(&x->out, text("this revokes the older of the two join tokens of site %s", k->site_key.site),
                  "Hosts that still have it cannot follow a failover until they get the new one.");
    return !output_can_ask(&x->out) || output_ask(&x->out, "Continue?");
}

/* Makes what is asked for, or is missing; *changed: members must hear of it. */
static int update_site_key(struct key_command *k, const struct hosts_asked *a, bool *changed)
{
    struct output *out = &k->o->x->out;
    *changed = a->new_key || k->site_key.n_keys == 0 || (a->revoke_former && k->site_key.n_keys > 1);
    if (a->new_key && !a->revoke_former && k->site_key.n_keys > 1 && !confirm_third_key(k))
        return output_fail(out, EXIT_REFUSED, "nothing was changed", NULL,
                           "Without --new, this command prints the newer token again.");
    if (a->new_key || k->site_key.n_keys == 0) {
        make_key(k, !a->revoke_former);
        return EXIT_OK;
    }

    if (a->revoke_former)
        k->site_key.n_keys = 1;
    if (a->revoke_former || is_own(k))
        return EXIT_OK;

    bool by_other = k->site_key.who != MEMBER_NONE && k->site_key.who != k->o->who->member.id;
    return output_fail(
        out, EXIT_PERMISSION,
        text("the join token of site %s was created %s", k->site_key.site,
             by_other ? "by another admin"
                      : "with another operator key, or with one that was since replaced"),
        "The token is derived from that key and is not stored. Hosts that have joined keep working.",
        text("%sCreate a new token with: pgmesh hosts key --site %s --new",
             by_other ? text("%s can print the token. ", cluster_member_name(&k->o->cluster, k->site_key.who))
                      : "",
             k->site_key.site));
}

static int check_request(const struct key_command *k, const struct hosts_asked *a)
{
    struct order *o = k->o;
    if (a->remove)
        return k->known ? EXIT_OK
                        : output_fail(&o->x->out, EXIT_UNKNOWN, text("site %s has no join token", a->site),
                                      NULL, "Check the spelling of the site in \"pgmesh status\".");
    if (k->n_relays == 0)
        return output_fail(
            &o->x->out, EXIT_REFUSED, "the cluster has no relay that application hosts could connect to",
            NULL,
            "On the host of a witness or an observer, install the package pgmesh-hosts and run \"systemctl enable --now "
            "pgmesh-relay@MEMBER\". If a relay is already running, it may serve a former cluster: run \"systemctl "
            "restart pgmesh-relay@MEMBER\", and see \"journalctl -u pgmesh-relay@MEMBER\".");
    return k->known ? EXIT_OK : check_new_site(k, a);
}

static int print_key(struct key_command *k, const struct hosts_asked *a)
{
    bool changed;
    int code = update_site_key(k, a, &changed);
    if (code == EXIT_OK && changed)
        code = tell_members(k);
    if (code == EXIT_OK && changed)
        client_roster_spread(&k->o->client);
    if (code != EXIT_OK)
        return code;
    return a->revoke_former && !a->new_key ? tell_revoked(k) : print_line(k);
}

static int remove_site(struct key_command *k, const char *site)
{
    struct order *o = k->o;
    json_auto_t *pending = NULL;
    k->site_key.n_keys = 0;
    int code = tell_members(k);
    if (code == EXIT_OK)
        code = revocation_confirm(o, text("site %s", site), &pending);
    if (code != EXIT_OK)
        return code;

    output_json(&o->x->out, json_pack("{s:s, s:s, s:s, s:b, s:O}", "command", "hosts", "cluster",
                                      o->cluster.name, "site", site, "revoked", 1, "pending_on", pending));
    output_tone(&o->x->out, TONE_GOOD, 2, "The join tokens of site %s are revoked.", site);
    output_notice(
        &o->x->out, "the site's hosts still know their applications' passwords, and any PgBouncer password",
        "To keep them out of PostgreSQL, change those passwords, or the rules with \"pgmesh hba\".");
    return EXIT_OK;
}

int hosts_key(struct inspect *x, const struct hosts_asked *a)
{
    static struct order order;
    if (a->site == NULL)
        return usage(x, "--site is required",
                     "Specify the site whose join token you want, for example: pgmesh hosts "
                     "key --site fra");
    if (!cluster_name_valid(a->site))
        return usage(x, text("invalid site name \"%s\"", a->site),
                     "A site name has lower-case letters, digits, - and _, and starts with a letter.");

    int code = order_look(&order, x);
    if (code != EXIT_OK)
        return code;
    cluster_judge_persons(&order.cluster, clock_wall_us() / 1000000);

    struct key_command k = {.o = &order};
    find_site_key(&k, a->site);
    k.n_relays = relays_of_roster(k.relays, MEMBERS_MAX, &order.roster);
    code = check_request(&k, a);
    if (code == EXIT_OK)
        code = order_unlock_admin(&order, "Only an admin can manage the join tokens of application hosts.",
                                  "\"pgmesh operator list\" shows each operator's role.");
    if (code == EXIT_OK)
        code = a->remove ? remove_site(&k, a->site) : print_key(&k, a);
    keys_wipe(&k, sizeof k);
    return code;
}
