/* person_key.c: see person_key.h. */
#include "mesh/cli/members/person_key.h"

#include "mesh/cli/common/secret.h"
#include "mesh/cli/members/compaction.h"
#include "mesh/cli/members/rekey.h"
#include "mesh/cli/members/revocation.h"
#include "mesh/io/util/clock.h"

#include <string.h>
#include <unistd.h>

bool person_make_key(struct inspect *x, const struct person *p, uint8_t public[static KEY_SIZE],
                     struct problem *err)
{
    struct key key;
    keys_begin();
    keys_generate(&key, NULL);
    bool good = secret_write_key(x, p->out, &key, p->plain, x->key_passphrase, false, err);
    memcpy(public, key.public, KEY_SIZE);
    keys_wipe(&key, sizeof key);
    return good;
}

int person_read_options(struct order *o, const struct person *p, struct cluster_member *m)
{
    if (p->valid != NULL) {
        int64_t valid_s = units_ms(p->valid, QUANTITY_D) / QUANTITY_S;
        if (valid_s <= 0 || valid_s > REKEY_VALID_MAX_S)
            return usage(o->x, text("--valid: invalid value \"%s\"", p->valid),
                         "Specify a number of days, or a time with a unit, such as 12h.");
        m->until = rekey_until(valid_s);
    }
    if (p->public != NULL && !hex_get(m->member.key, KEY_SIZE, p->public, strlen(p->public)))
        return usage(o->x, "--public: invalid public key",
                     text("A public key has %d hex digits.", 2 * KEY_SIZE));
    return EXIT_OK;
}

int person_fill(struct order *o, const struct person *p, struct cluster_member *m)
{
    struct problem err = {0};
    snprintf(m->member.name, sizeof m->member.name, "%s", p->name);
    snprintf(m->member.site, sizeof m->member.site, "%s", o->cluster.members[0].member.site);
    if (p->out != NULL && !person_make_key(o->x, p, m->member.key, &err))
        return output_problem(&o->x->out, EXIT_REFUSED, &err);

    /* The prompt for the new key's passphrase may have taken long. */
    int code = client_roster(&o->client, &o->roster, &o->cluster);
    m->member.id = cluster_next_id(&o->cluster);
    return code;
}

/* ---- pgmesh operator renew ---- */

static int check_renewal(struct order *o, const struct person *p, struct cluster_member *m)
{
    const struct cluster_member *known = cluster_find(&o->cluster, p->name);
    if (known == NULL || !role_is_person(known->member.role))
        return output_fail(&o->x->out, EXIT_UNKNOWN, text("operator \"%s\" does not exist", p->name), NULL,
                           "\"pgmesh operator list\" lists the operators.");
    if (known->member.revoked)
        return output_fail(
            &o->x->out, EXIT_REFUSED, text("the key of %s is revoked", p->name), NULL,
            "Run \"pgmesh root compact\" to free the name, and add the operator with a new key.");

    if (p->role != NULL || (p->out != NULL && p->public != NULL))
        return usage(o->x,
                     p->role ? "\"operator renew\" cannot change an operator's role"
                             : "--out and --public cannot be used together",
                     NULL);
    if (p->valid == NULL && known->until != 0)
        return usage(o->x, text("--valid is required, because the key of %s has an expiry date", p->name),
                     "Specify --valid DAYS.");
    if (p->valid == NULL && p->out == NULL && p->public == NULL)
        return usage(o->x, "no new expiry or new key was specified",
                     "Specify --valid DAYS, or a new key with --out or --public.");

    *m = *known;
    return person_read_options(o, p, m);
}

static int extend_key(struct order *o, struct cluster_member *m, const struct key *root)
{
    char line[ROSTER_LINE_SIZE];
    int code = compaction_make_room(o, root, COMPACTION_FOR_LINE);
    cluster_certify(&o->cluster, m, root);
    roster_sign_member(line, &o->cluster, m, o->roster.version + 1, root);
    return code == EXIT_OK ? rootkey_tell_of_person(o, line, root) : code;
}

/* The new key gets a new number, so that nothing signed with the old one can ever count for it. */
static int replace_key(struct order *o, const struct person *p, struct cluster_member *m,
                       const struct key *root)
{
    member_id replaced = m->member.id;
    json_auto_t *pending = NULL;
    int code = person_fill(o, p, m);
    if (code != EXIT_OK)
        return code;
    cluster_certify(&o->cluster, m, root);
    code = compaction_replace_operator(o, root, replaced, m);
    if (code == EXIT_OK)
        code = revocation_confirm(o, p->name, &pending);
    else if (p->out != NULL && rootkey_was_refused(o, code) && cluster_member(&o->cluster, replaced))
        unlink(p->out);
    return code;
}

int person_renew(struct inspect *x, const struct person *p)
{
    static struct order order;
    struct cluster_member m = {0};
    struct key root = {0};
    char until[CLOCK_TEXT_SIZE];
    bool new_key = p->out != NULL || p->public != NULL;

    int code = order_look(&order, x);
    if (code != EXIT_OK)
        return code;

    code = check_renewal(&order, p, &m);
    if (code == EXIT_OK && new_key)
        code = compaction_check_new_key(&order, p->name);
    if (code == EXIT_OK)
        code = rootkey_of(&order, &p->root, &root);
    if (code == EXIT_OK)
        code = new_key ? replace_key(&order, p, &m, &root) : extend_key(&order, &m, &root);
    keys_wipe(&root, sizeof root);
    if (code != EXIT_OK)
        return code;

    output_json(&x->out,
                json_pack("{s:s,s:s,s:s,s:I,s:b}", "cluster", order.cluster.name, "command", "operator",
                          "name", p->name, "until", (json_int_t)m.until, "new_key", (int)new_key));
    if (new_key)
        output_text(&x->out, 2, "%s has a new key, and the previous one is revoked", p->name);
    if (m.until != 0)
        output_text(&x->out, 2, "the key of %s is valid until %.10s", p->name,
                    clock_print(until, m.until * 1000000));
    return EXIT_OK;
}
