/* rekey.c: pgmesh member rotate and renew.
 *
 * A member makes its new key itself, and its secret half stays there.  What the root key signs is the public half, which
 * comes from the member's control socket, or by a file from one on another host; the member's present key vouches for it. */
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <time.h>

#include "mesh/cli/members/rekey.h"
#include "mesh/io/util/file.h"
#include "mesh/cli/members/compaction.h"
#include "mesh/io/system/json_fields.h"

enum { TURN_TRIES = 120, TURN_MS = 500, REQUEST_MAX = 4096 };
static const char heading[] = "pgmesh-request 1", nobody[] = "-", blanks[] = " \t\r\n";

/* A new key that its owner asks to have certified. */
struct request {
    char name[NAME_SIZE];
    uint8_t key[KEY_SIZE], proof[SIGNATURE_SIZE];
};

int64_t rekey_until(int64_t valid_s)
{
    return (int64_t)time(NULL) + valid_s;
}

/* ---- what the member asks for ------------------------------------------------------------------------------------- */

static int ask_member(struct client *c, const char *name, struct request *q)
{
    json_auto_t *answer = NULL;
    int code = client_ask(c, json_pack("{s:s}", "command", "key"), &answer);
    const char *who = FIELD_TEXT(answer, member);
    if (code == EXIT_OK && strcmp(who, name) != 0)
        code = output_fail(
            &c->x->out, EXIT_REFUSED,
            text("this command is connected to member \"%s\" instead of \"%s\"", who, name),
            "A member creates its new key itself, so the command must run on its host.",
            text("On that host, run pgmesh member rotate %s --request FILE, selecting the member with "
                 "--config or --control. Then copy the file here, and repeat this command with --sign FILE.",
                 name));
    if (code == EXIT_OK &&
        (!json_hex(answer, KEY(key), q->key, KEY_SIZE) || !json_hex(answer, KEY(proof), q->proof, SIGNATURE_SIZE)))
        code = output_fail(&c->x->out, EXIT_REFUSED, "the member's reply is invalid", NULL,
                           "Check that the member runs the same pgmesh version as this command.");
    snprintf(q->name, sizeof q->name, "%s", name);
    return code;
}

/* n bytes; a mail may have wrapped their digits. */
static bool read_hex(uint8_t *out, size_t n, const char **at)
{
    char digits[2 * SIGNATURE_SIZE];
    for (size_t i = 0; i < 2 * n; i++) {
        *at += strspn(*at, blanks);
        if (**at == '\0')
            return false;
        digits[i] = *(*at)++;
    }
    return hex_get(out, n, digits, 2 * n);
}

/* Kind, name, key and proof: a request to join names nobody. */
static bool read_request(const char *path, const char *wanted, struct request *q, struct problem *err)
{
    size_t n;
    char *file = file_read(path, FILE_TEXT, REQUEST_MAX, &n, err), *rest = NULL;
    if (file == NULL)
        return false;
    const char *format = strtok_r(file, blanks, &rest), *version = strtok_r(NULL, blanks, &rest),
               *kind = strtok_r(NULL, blanks, &rest), *name = strtok_r(NULL, blanks, &rest), *hex = rest;
    bool good = name && strcmp(text("%s %s", format, version), heading) == 0 && strcmp(kind, wanted) == 0 &&
                (strcmp(name, nobody) == 0 || cluster_name_valid(name)) && read_hex(q->key, KEY_SIZE, &hex) &&
                read_hex(q->proof, SIGNATURE_SIZE, &hex) && strchr(blanks, *hex) != NULL;
    if (good)
        snprintf(q->name, sizeof q->name, "%s", name);
    free(file);
    if (good)
        return true;
    problem_fact(err, "file \"%s\" is not a valid %s request", path, wanted);
    return problem_hint(err, strcmp(wanted, "join") == 0
                                 ? "Create one on the new host: pgmesh join --key FILE --request FILE."
                                 : "Create one on the member's host: pgmesh member rotate NAME --request "
                                   "FILE.");
}

static bool write_request_file(const char *path, const char *kind, const struct request *q,
                               struct problem *err)
{
    /* The path may name a key by mistake, so only an earlier request is replaced. */
    size_t n = 0;
    char *old = file_read(path, FILE_ANYBODYS, FILE_TEXT_MAX, &n, NULL);
    bool replaceable = old ? n == 0 || strncmp(old, heading, strlen(heading)) == 0 : access(path, F_OK) != 0;
    free(old);
    if (!replaceable)
        return problem_fact(err, "file \"%s\" already exists, and is not a request", path);
    const char *key = text_hex(q->key, KEY_SIZE), *proof = text_hex(q->proof, SIGNATURE_SIZE);
    const char *lines = text("%s\n%s %s %s %s\n", heading, kind, q->name, key, proof);
    return file_replace(path, lines, strlen(lines), 0644, err);
}

/* No cluster is known yet: its own key vouches for it, under an id of zeros. */
bool rekey_read_join(const char *path, uint8_t key[static KEY_SIZE], struct problem *err)
{
    struct request q;
    if (!read_request(path, "join", &q, err))
        return false;
    memcpy(key, q.key, KEY_SIZE);
    return cluster_request_holds(q.proof, &(struct cluster_id){{0}}, nobody, key, key) ||
           problem_fact(err, "request file \"%s\" was damaged or changed after it was created", path);
}

bool rekey_write_join(const char *path, const struct key *key, struct problem *err)
{
    struct request q = {.name = "-"};
    memcpy(q.key, key->public, KEY_SIZE);
    cluster_request_sign(q.proof, &(struct cluster_id){{0}}, nobody, key->public, key);
    return write_request_file(path, "join", &q, err);
}

static int write_request(struct inspect *x, const struct rekey *r)
{
    struct client client;
    struct request q;
    struct problem err = {0};
    int code = client_open(&client, x);
    if (code == EXIT_OK)
        code = ask_member(&client, r->name, &q);
    if (code != EXIT_OK)
        return code;
    if (!write_request_file(r->request, "rotate", &q, &err))
        return output_problem(&x->out, EXIT_REFUSED, &err);
    output_json(&x->out, json_pack("{s:s,s:s,s:s,s:s}", "command", "member", "member", r->name, "key",
                                   text_hex(q.key, KEY_SIZE), "request", r->request));
    output_text(&x->out, 2, "%s has created its new key; the signing request is in \"%s\" and is not secret",
                r->name, r->request);
    output_text(&x->out, 2, "Copy the request to the host with the root key, and run there: pgmesh member "
                            "rotate %s --sign %s --root-key "
                            "FILE",
                r->name, r->request);
    return EXIT_OK;
}

static int get_request(struct order *o, const struct rekey *r, struct request *q)
{
    struct problem err = {0};
    const struct cluster_member *m = cluster_find(&o->cluster, r->name);
    if (r->sign == NULL) {
        int code = ask_member(&o->client, r->name, q);
        if (code != EXIT_OK)
            return code;
    } else if (!read_request(r->sign, "rotate", q, &err))
        return output_problem(&o->x->out, EXIT_REFUSED, &err);
    if (strcmp(q->name, r->name) != 0)
        return output_fail(&o->x->out, EXIT_REFUSED,
                           text("request \"%s\" is from \"%s\", not from \"%s\"", r->sign, q->name, r->name),
                           NULL, NULL);
    if (cluster_request_holds(q->proof, &o->cluster.id, q->name, q->key, m->member.key))
        return EXIT_OK;
    return output_fail(&o->x->out, EXIT_PERMISSION,
                       text("the request is not signed by the current key of %s", r->name),
                       "The request belongs to another cluster, has been modified, or is older than the "
                       "member's last rotation.",
                       "Create a new request on the member's host: pgmesh member rotate NAME --request "
                       "FILE.");
}

/* ---- the roster's line ---------------------------------------------------------------------------------------------- */

/* The member as it will be, certified; `key` NULL: the one that it has. */
static void renewed(struct cluster_member *m, const struct order *o, const uint8_t *key, int64_t valid_s,
                    const struct key *root)
{
    struct member *b = &m->member;
    if (valid_s >= 0) {
        m->from = 0;
        m->until = valid_s ? rekey_until(valid_s) : 0;
    }
    if (key) {
        memmove(&b->former[1], &b->former[0], sizeof b->former - sizeof b->former[0]);
        memcpy(b->former[0].key, b->key, KEY_SIZE);
        b->former[0].round = KEY_OPEN;
        b->n_former = b->n_former < KEYS_FORMER_MAX ? b->n_former + 1 : KEYS_FORMER_MAX;
        memcpy(b->key, key, KEY_SIZE);
    }
    cluster_certify(&o->cluster, m, root);
}

static const struct cluster_member *target(struct order *o, const char *name, int *code)
{
    const struct cluster_member *m = order_target(o, name, false, code);
    if (m && m->member.revoked)
        *code = output_fail(&o->x->out, EXIT_REFUSED, text("%s is revoked", name),
                            "A revocation cannot be undone.",
                            "To add the host again as a new member, use \"pgmesh member replace\".");
    else if (m && member_rotates(&m->member))
        *code =
            output_fail(&o->x->out, EXIT_REFUSED, text("a rotation of the key of %s is in progress", name),
                        "The rotation finishes when every voter knows the new key and the member is "
                        "running.",
                        "\"pgmesh members\" shows which members are down. Start them, or run \"pgmesh "
                        "member vote MEMBER off\" for any that will stay down.");
    return *code == EXIT_OK ? m : NULL;
}

static int submit_renewal(struct order *o, const struct rekey *r, const uint8_t *key)
{
    char line[ROSTER_LINE_SIZE];
    struct key root;
    int code = rootkey_of(o, &r->root, &root);
    if (code != EXIT_OK)
        return code;
    struct cluster_member m = *cluster_find(&o->cluster, r->name);
    bool displaces = key != NULL && m.member.n_former == KEYS_FORMER_MAX;
    code = compaction_make_room(o, &root, displaces ? COMPACTION_FOR_KEY : COMPACTION_FOR_LINE);
    if (code == EXIT_OK) {
        renewed(&m, o, key, r->valid_s, &root);
        roster_sign_member(line, &o->cluster, &m, o->roster.version + 1, &root);
    }
    keys_wipe(&root, sizeof root);
    return code == EXIT_OK ? client_roster_add(&o->client, line) : code;
}

/* Until the member itself has retired the former key; it does so by itself whether anybody waits or not. */
static int await_turn(struct order *o, const char *name)
{
    struct output *out = &o->x->out;
    int code = EXIT_OK;
    bool turned = false;
    output_text(
        out, 2,
        "the new key of %s is being sent to all members; both keys are valid until every voter has it", name);
    fflush(out->to);
    for (int i = 0; i < TURN_TRIES && !turned && code == EXIT_OK; i++) {
        poll(NULL, 0, TURN_MS);
        code = client_roster(&o->client, &o->roster, &o->cluster);
        const struct cluster_member *m = cluster_find(&o->cluster, name);
        turned = m != NULL && !member_rotates(&m->member);
    }
    if (code != EXIT_OK)
        return code;
    output_json(out, json_pack("{s:s,s:s,s:s,s:I,s:b}", "cluster", o->cluster.name, "command", "member",
                               "member", name, "version", (json_int_t)o->roster.version, "done", turned));
    if (turned)
        output_tone(out, TONE_GOOD, 2, "%s uses its new key; the previous one is refused everywhere", name);
    else
        output_notice(
            out, "the member has not switched to its new key yet",
            "The member switches automatically once every voter knows the new key. Until then, both "
            "keys are valid.");
    return turned ? EXIT_OK : EXIT_REFUSED;
}

int rekey_rotate(struct order *o, struct inspect *x, const struct rekey *r)
{
    struct request q;
    if (r->request)
        return write_request(x, r);
    int code = order_look(o, x);
    if (code != EXIT_OK || target(o, r->name, &code) == NULL || (code = order_unlock(o)) != EXIT_OK)
        return code;
    if ((code = get_request(o, r, &q)) != EXIT_OK || (code = submit_renewal(o, r, q.key)) != EXIT_OK)
        return code;
    return await_turn(o, r->name);
}

int rekey_renew(struct order *o, struct inspect *x, const struct rekey *r)
{
    int code = order_look(o, x);
    if (code != EXIT_OK)
        return code;
    const struct cluster_member *m = cluster_find(&o->cluster, r->name);
    if (m == NULL || !role_is_person(m->member.role) || m->member.revoked)
        target(o, r->name, &code);
    if (code != EXIT_OK || (code = submit_renewal(o, r, NULL)) != EXIT_OK)
        return code;
    output_json(&x->out, json_pack("{s:s,s:s,s:s}", "cluster", o->cluster.name, "command", "member", "member",
                                   r->name));
    output_tone(&x->out, TONE_GOOD, 2, "%s has a new certificate", r->name);
    return EXIT_OK;
}
