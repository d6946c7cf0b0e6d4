/* root.c: pgmesh root: another root key for the cluster, another passphrase for its file. */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "mesh/cli/common/rootkey.h"
#include "mesh/cli/common/secret.h"
#include "mesh/io/cluster/roster_parameters.h"
#include "mesh/cli/members/compaction.h"
#include "mesh/io/system/json_fields.h"

enum { ROOT_KEY, ROOT_PASSPHRASE_FILE, ROOT_NEW, ROOT_NEW_PASSPHRASE_FILE, ROOT_NO_PASSPHRASE, ROOT_VOTERS };
// clang-format off
const struct option_row options_root[] = {
    [ROOT_KEY] = {"root-key", "FILE", "the current root key"},
    [ROOT_PASSPHRASE_FILE] = {"passphrase-file", "FILE", "file (mode 0600) with the root key's passphrase "
                                                         "(default: prompt)"},
    [ROOT_NEW] = {"new", "FILE", "rotate: where to write the new root key; must not exist"},
    [ROOT_NEW_PASSPHRASE_FILE] = {"new-passphrase-file", "FILE", "file with the new passphrase (default: prompt)"},
    [ROOT_NO_PASSPHRASE] = {"no-passphrase", NULL, "do not encrypt the root key file that is written; only "
                                                   "its permissions "
                                                   "protect it"},
    [ROOT_VOTERS] = {"voters", "NAME,...", "compact: list of the current voters; needed only if pgmesh cannot verify that list itself"},
    {NULL, NULL, NULL},
};
// clang-format on

struct root {
    struct inspect *x;
    struct rootkey present;
    const char *new;
    bool no_passphrase;
};
static struct order order;

/* ---- passphrases ---------------------------------------------------------------------------------------------------- */

static int write_key(const struct root *r, const char *path, const struct key *k, bool replace)
{
    struct problem err = {0};
    bool good =
        secret_write_key(r->x, path, k, r->no_passphrase, r->x->given[ROOT_NEW_PASSPHRASE_FILE], replace, &err);
    return good ? EXIT_OK : output_problem(&r->x->out, EXIT_REFUSED, &err);
}

static int passphrase(struct root *r)
{
    struct key root;
    bool sealed = false;
    int code = rootkey_read(r->x, &r->present, &root, &sealed);
    if (code != EXIT_OK)
        return code;
    code = write_key(r, r->present.file, &root, true);
    keys_wipe(&root, sizeof root);
    if (code != EXIT_OK)
        return code;
    output_json(&r->x->out, json_pack("{s:s,s:s,s:b,s:b}", "command", "root", "file", r->present.file,
                                      "passphrase", !r->no_passphrase, "had_passphrase", sealed));
    output_tone(&r->x->out, TONE_GOOD, 2, "\"%s\" is %s", r->present.file,
                r->no_passphrase ? "unencrypted, and protected only by its file permissions"
                                 : "encrypted with the new passphrase");
    return EXIT_OK;
}

/* ---- rotation ------------------------------------------------------------------------------------------------------- */

/* The chain's next link, signed by the present key; then all that stands, signed anew by the next.  Heap. */
static char *lines_of(const struct order *o, const struct key *present, const struct key *next)
{
    char *lines = NULL, line[ROSTER_LINE_SIZE];
    size_t n = 0;
    uint64_t version = o->roster.version + 1;
    static struct cluster anew;
    FILE *f = open_memstream(&lines, &n);
    if (f == NULL)
        return NULL;
    anew = o->cluster;
    memcpy(anew.root, next->public, KEY_SIZE);
    roster_sign_root(line, &o->cluster, next->public, version, present);
    fputs(line, f);
    for (int i = 0; i < anew.n; i++) {
        cluster_certify(&anew, &anew.members[i], next);
        roster_sign_member(line, &anew, &anew.members[i], version + 1, next);
        fprintf(f, "\n%s", line);
    }
    for (int i = 0; i < o->roster.n; i++) {
        const struct roster_line *l = &o->roster.line[i];
        if (l->kind == ROSTER_ROOT || l->kind == ROSTER_MEMBER || l->kind == ROSTER_RETIRE ||
            l->kind == ROSTER_RELAY || roster_is_by_admin(l->kind))
            continue;
        /* Distinct versions keep the order of major upgrades, of which a snapshot keeps the latest. */
        roster_sign_again(line, &anew, l, version + 2 + (l->kind == ROSTER_DATA ? (uint64_t)i : 0), next);
        fprintf(f, "\n%s", line);
    }
    char *parameters = parameters_endorse(&o->roster, &anew, next);
    if (parameters)
        fputs(parameters, f);
    bool whole = fclose(f) == 0 && parameters != NULL;
    free(parameters);
    if (!whole) {
        free(lines);
        lines = NULL;
    }
    return lines;
}

/* What the new key has signed, for the eyes of whoever ordered it: a stranger among them came by the old one. */
static void tell(struct root *r, const struct order *o)
{
    struct output *out = &r->x->out;
    json_auto_t *members = json_array();
    for (int i = 0; i < o->cluster.n; i++)
        json_array_append_new(members, json_pack("{s:s,s:s,s:b}", "name", o->cluster.members[i].member.name,
                                                 "role", cluster_role_name(o->cluster.members[i].member.role),
                                                 "revoked", (int)o->cluster.members[i].member.revoked));
    output_json(out, json_pack("{s:s,s:s,s:s,s:I,s:O}", "cluster", o->cluster.name, "command", "root", "file",
                               r->new, "version", (json_int_t)o->roster.version, "members", members));
    output_tone(out, TONE_GOOD, 2,
                "cluster %s has a new root key, in \"%s\"; these entries were signed again with the new "
                "key:", o->cluster.name, r->new);
    for (int i = 0; i < o->cluster.n; i++) {
        const struct member *m = &o->cluster.members[i].member;
        output_text(out, 6, "    %s, %s in %s%s", m->name, cluster_role_name(m->role), m->site,
                    m->revoked ? ", revoked" : "");
    }
    static struct parameters set;
    parameters_of_roster(&set, &o->roster);
    for (unsigned i = 0; i < set.n; i++)
        if (parameter_takes_two(set.of[i].name))
            output_text(out, 6, "    parameter %s = %s", set.of[i].name, set.of[i].value);
    output_text(out, 2,
                "Keep the new key offline. Anything that the previous key signs from now on is refused. "
                "Destroy the previous key once \"pgmesh members\" shows that all members are up.");
}

static int hand_over(struct root *r, struct order *o, const struct key *present)
{
    struct key next;
    keys_generate(&next, NULL);
    /* On disk before anybody is told: a root key that is lost cannot be replaced. */
    int code = write_key(r, r->new, &next, false);
    /* What has changed during that prompt would be void without the new key's signature. */
    if (code == EXIT_OK)
        code = client_roster(&o->client, &o->roster, &o->cluster);
    char *lines = code == EXIT_OK ? lines_of(o, present, &next) : NULL;
    if (code == EXIT_OK && lines == NULL)
        code = output_fail(&r->x->out, EXIT_REFUSED, "out of memory", NULL, NULL);
    if (code == EXIT_OK && (code = client_roster_add(&o->client, lines)) != EXIT_OK &&
        rootkey_was_refused(o, code) && memcmp(o->cluster.root, present->public, KEY_SIZE) == 0)
        unlink(r->new);
    if (code == EXIT_OK)
        code = client_roster(&o->client, &o->roster, &o->cluster);
    if (code == EXIT_OK && memcmp(o->cluster.root, next.public, KEY_SIZE) != 0)
        code = output_fail(&r->x->out, EXIT_REFUSED, "the member did not accept the new root key", NULL,
                           "Check that the member runs the same pgmesh version as this command.");
    if (code == EXIT_OK)
        tell(r, o);
    free(lines);
    keys_wipe(&next, sizeof next);
    return code;
}

static int rotate(struct root *r)
{
    struct key present;
    if (r->new == NULL)
        return usage(r->x, "no file was specified for the new key", "Specify one with --new FILE.");
    int code = order_open(&order, r->x);
    if (code == EXIT_OK && *FIELD_TEXT(order.status, system_id) != '\0' && !view_quorum(&order.view))
        return output_fail(&r->x->out, EXIT_NO_PRIMARY, "cannot rotate the root key: this member cannot reach a quorum of the voters", "The new key would undo any revocation that this member has missed.", "Run the command on another member, or start the missing voters.");
    if (code != EXIT_OK || (code = rootkey_of(&order, &r->present, &present)) != EXIT_OK)
        return code;
    if ((code = compaction_make_room(&order, &present, COMPACTION_FOR_ROOT)) == EXIT_OK)
        code = hand_over(r, &order, &present);
    keys_wipe(&present, sizeof present);
    return code;
}

int command_root(struct inspect *x)
{
    int code = EXIT_OK;
    if (!args_read(x, 1, NULL, &code))
        return code;
    const char *word = x->words[0];
    struct root r = {.x = x,
                     .present = {x->given[ROOT_KEY], x->given[ROOT_PASSPHRASE_FILE]},
                     .new = x->given[ROOT_NEW],
                     .no_passphrase = x->given[ROOT_NO_PASSPHRASE]};
    if (args_match(x, "rotate", 1))
        return rotate(&r);
    if (args_match(x, "compact", 1))
        return compaction_run(x, &r.present, x->given[ROOT_VOTERS]);
    if (args_match(x, "passphrase", 1))
        return passphrase(&r);
    return usage(x, word ? text("unknown subcommand \"%s\"", word) : "a subcommand is required",
                 "Use \"root rotate\", \"root compact\" or \"root passphrase\".");
}
