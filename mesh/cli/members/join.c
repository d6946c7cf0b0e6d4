/* join.c: pgmesh join: the new host's part in becoming a member: its key is made here and never leaves. */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "mesh/cli/join/join.h"
#include "mesh/cli/members/rekey.h"
#include "mesh/io/util/file.h"

enum { JOIN_KEY, JOIN_REQUEST, JOIN_FOLDER, JOIN_FROM, JOIN_TOKEN_FILE, JOIN_CA_FILE, JOIN_OUT, JOIN_START, JOIN_MEMBER };
const struct option_row options_join[] = {
    [JOIN_KEY] = {"key", "FILE",
                  "key file of the new member; --request creates it, and --folder installs it"},
    [JOIN_REQUEST] = {"request", "FILE", "create the key, and write a signing request to this file"},
    [JOIN_FOLDER] = {"folder", "DIR",
                     "member directory created by \"member add --sign\", into which the key is installed"},
    [JOIN_FROM] = {"from", "URL",
                   "fetch the member's directory from pgmesh-http at this URL; prompts for the token"},
    [JOIN_TOKEN_FILE] = {"token-file", "FILE", "file (mode 0600) or fd:N with the token (default: prompt)"},
    [JOIN_CA_FILE] = {"ca-file", "FILE", "CA certificates (PEM) for an https URL (default: the system's)"},
    [JOIN_OUT] = {"out", "DIR", "where to create the fetched member directory (default: the member's name)"},
    [JOIN_START] = {"start", NULL,
                    "with --from, as root: install the fetched member directory as a service, start it, and "
                    "remove the fetched copy"},
    [JOIN_MEMBER] = {"member", "NAME",
                     "with TOKEN@ADDRESS: which member this host is, if its addresses do"
                     " not identify it"},
    {NULL, NULL, NULL},
};

static int make_request(struct inspect *x, const char *path, const char *request)
{
    struct key key;
    struct problem err = {0};
    uint8_t seed[32];
    keys_generate(&key, seed);
    bool good = keys_write(path, seed, &err) && rekey_write_join(request, &key, &err);
    const char *hex = text_hex(key.public, KEY_SIZE);
    keys_wipe(seed, sizeof seed);
    keys_wipe(&key, sizeof key);
    if (!good)
        return output_problem(&x->out, EXIT_REFUSED, &err);
    output_json(&x->out, json_pack("{s:s,s:s,s:s}", "command", "join", "key", hex, "request", request));
    output_tone(&x->out, TONE_GOOD, 2,
                "the key is in \"%s\" and must stay on this host; the signing request is in \"%s\"", path,
                request);
    output_text(&x->out, 2,
                "Copy the request to the host with the root key, and run there: pgmesh member add SPEC "
                "--sign %s --root-key FILE --out "
                "DIR",
                request);
    return EXIT_OK;
}

/* The folder's cluster with its roster, and the member that this key is certified for. */
static const struct cluster_member *certified(const char *folder, const struct key *key, struct cluster *c,
                                              struct problem *err)
{
    static struct roster roster;
    if (!cluster_load(text("%s/cluster", folder), c, err) ||
        !roster_load(&roster, c, text("%s/state", folder), err))
        return NULL;
    for (int i = 0; i < c->n; i++)
        if (memcmp(c->members[i].member.key, key->public, KEY_SIZE) == 0)
            return &c->members[i];
    problem_fact(err, "member directory \"%s\" was not created for this key", folder);
    problem_hint(err, "The directory was created for another request. Run \"member add --sign\" with this "
                      "host's request.");
    return NULL;
}

static bool open_pass(const char *folder, const struct key *key, struct problem *err)
{
    static uint8_t pass[SEALED_MAX];
    size_t n, opened;
    const char *path = text("%s/pg.pass.sealed", folder);
    if (access(path, F_OK) != 0)
        return true; /* a witness has none */
    char *hex = file_read(path, FILE_TEXT, FILE_TEXT_MAX, &n, err);
    if (hex == NULL)
        return false;
    bool good = keys_open_sealed(pass, &opened, hex, strcspn(hex, " \t\r\n"), key) ||
                problem_fact(err, "\"%s\" was encrypted for another key, or has been modified", path);
    good = good && file_replace(text("%s/pg.pass", folder), pass, opened, 0600, err);
    keys_wipe(pass, sizeof pass);
    free(hex);
    if (good)
        unlink(path);
    return good;
}

static int complete(struct inspect *x, const char *path, const char *folder)
{
    static struct cluster c;
    struct key key;
    struct problem err = {0};
    if (!keys_read(path, &key, &err))
        return output_problem(&x->out, EXIT_PERMISSION, &err);
    const struct cluster_member *m = certified(folder, &key, &c, &err);
    bool good = m != NULL && open_pass(folder, &key, &err) &&
                keys_write(text("%s/member.key", folder), key.secret.b, &err);
    keys_wipe(&key, sizeof key);
    if (!good)
        return output_problem(&x->out, EXIT_REFUSED, &err);
    unlink(path);
    const char *root = text_hex(c.root, KEY_SIZE);
    output_json(&x->out, json_pack("{s:s,s:s,s:s,s:s,s:s}", "command", "join", "cluster", c.name, "member",
                                   m->member.name, "folder", folder, "root", root));
    output_tone(&x->out, TONE_GOOD, 2, "member directory \"%s\" is ready for %s (%s) in cluster %s", folder,
                m->member.name, cluster_role_name(m->member.role), c.name);
    output_text(&x->out, 2,
                "The fingerprint of the cluster's root key is %.16s. Check that \"member add\" showed "
                "the same fingerprint.",
                root);
    return EXIT_OK;
}

int command_join(struct inspect *x)
{
    int code = EXIT_OK;
    if (!args_collect(x, 1, &code))
        return code;
    const char *path = x->given[JOIN_KEY], *request = x->given[JOIN_REQUEST], *folder = x->given[JOIN_FOLDER];
    char *word = x->words[0];
    struct join token = {.from = x->given[JOIN_FROM],
                         .token_file = x->given[JOIN_TOKEN_FILE],
                         .ca_file = x->given[JOIN_CA_FILE],
                         .out = x->given[JOIN_OUT],
                         .start = x->given[JOIN_START],
                         .member = x->given[JOIN_MEMBER]};
    if (x->n_words > 1)
        return usage(x, "too many command-line arguments",
                     "TOKEN@ADDRESS must be a single argument."); /* it may be half a token */
    if (word != NULL && (path || request || folder || token.from || token.token_file || token.ca_file))
        return usage(x, "only --member and --out can be used with TOKEN@ADDRESS", NULL);
    if (word != NULL)
        return join_by_word(x, &token, word);
    if (token.member != NULL)
        return usage(x, "--member requires TOKEN@ADDRESS",
                     "\"pgmesh init --start\" on the first host prints the command to run.");
    if (token.from != NULL && path == NULL && request == NULL && folder == NULL)
        return join_by_token(x, &token);
    if (token.from != NULL)
        return usage(x, "--from cannot be used with --key, --request or --folder", NULL);
    if (token.token_file != NULL || token.ca_file != NULL || token.out != NULL || token.start)
        return usage(x, "--token-file, --ca-file, --out and --start require --from",
                     "To join with a token, add --from URL. Otherwise omit these options.");
    if (path == NULL || (request == NULL) == (folder == NULL))
        return usage(x, "--key and either --request or --folder are required",
                     "To join with a token, use --from URL.");
    keys_begin();
    return request ? make_request(x, path, request) : complete(x, path, folder);
}
