/* invitation.c: see invitation.h. */
#include "mesh/cli/members/invitation.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "mesh/cli/join/parcel.h"
#include "mesh/io/util/clock.h"
#include "mesh/io/util/file.h"
#include "mesh/io/join/invites.h"
#include "mesh/io/system/json_fields.h"

bool invitation_valid(struct invitation *v, const char *value, struct problem *err)
{
    v->valid_s = units_ms(value, 0) / QUANTITY_S;
    if (v->valid_s >= INVITATION_VALID_MIN_S && v->valid_s <= INVITE_VALID_MAX_S)
        return true;
    problem_fact(err, "--valid: invalid value \"%s\"", value);
    return problem_detail(err, "Specify a time from 1min to 7d, with the unit min, h or d.");
}

/* ---- made, and left with a member ------------------------------------------------------------------------------------ */

/* The closed folder in base64, and its ticket. */
static char *close_up(struct order *o, struct invitation *v, const char *folder,
                      const struct cluster_member *m, const struct key *root, struct problem *err)
{
    struct invite_ticket *t = &v->ticket;
    uint8_t claim[HASH_SIZE];
    memset(t, 0, sizeof *t);
    invite_token_make(&v->token, o->cluster.root);
    char *base64 = parcel_seal(folder, &v->token, t->hash, err);
    invite_claim(claim, &v->token);
    t->member = m->member.id;
    snprintf(t->name, sizeof t->name, "%s", m->member.name);
    t->until = (int64_t)time(NULL) + v->valid_s;
    invite_id(t->id, claim);
    invite_ticket_sign(t, &o->cluster.id, root);
    keys_wipe(claim, sizeof claim);
    return base64;
}

static bool write_token(const struct invitation *v, struct problem *err)
{
    char line[INVITE_TOKEN_SIZE + 1];
    invite_token_print(line, &v->token);
    strcat(line, "\n");
    bool good = file_replace(v->token_file, line, strlen(line), 0600, err);
    keys_wipe(line, sizeof line);
    return good;
}

int invitation_leave(struct order *o, struct invitation *v, const char *folder,
                     const struct cluster_member *m, const struct key *root)
{
    struct problem err = {0};
    const struct invite_ticket *t = &v->ticket;
    json_auto_t *answer = NULL;
    char *base64 = close_up(o, v, folder, m, root, &err);
    if (base64 == NULL || (v->token_file != NULL && !write_token(v, &err))) {
        free(base64);
        return output_problem(&o->x->out, EXIT_REFUSED, &err);
    }
    int code = client_ask(&o->client,
                          json_pack("{s:s, s:{s:i, s:s, s:s, s:I, s:s, s:s}}", "command", "invite", "deposit",
                                    "member", (int)t->member, "name", t->name, "id",
                                    text_hex(t->id, HASH_SIZE), "until", (json_int_t)t->until, "ticket",
                                    text_hex(t->signature, SIGNATURE_SIZE), "closed", base64),
                          &answer);
    if (code == EXIT_OK)
        snprintf(v->keeper, sizeof v->keeper, "%s", FIELD_TEXT(answer, member));
    else if (v->token_file != NULL)
        unlink(v->token_file);
    free(base64);
    return code;
}

static json_t *recall_request(const struct order *o, const uint8_t id[static HASH_SIZE],
                              const struct key *root)
{
    uint8_t word[SIGNATURE_SIZE];
    invite_recall_sign(word, &o->cluster.id, id, root);
    return json_pack("{s:s, s:{s:s, s:s}}", "command", "invite", "recall", "id", text_hex(id, HASH_SIZE),
                     "word", text_hex(word, SIGNATURE_SIZE));
}

void invitation_undo(struct order *o, const struct invitation *v, const struct key *root)
{
    json_auto_t *answer = NULL;
    if (v->keeper[0] == '\0')
        return;
    client_ask_any(&o->client, recall_request(o, v->ticket.id, root), &answer);
    if (v->token_file != NULL)
        unlink(v->token_file);
}

void invitation_tell(struct order *o, struct invitation *v)
{
    struct output *out = &o->x->out;
    char token[INVITE_TOKEN_SIZE], until[CLOCK_TEXT_SIZE];
    const struct cluster_member *keeper = cluster_find(&o->cluster, v->keeper);
    const char *host = keeper && keeper->n_mesh ? keeper->mesh[0].host : v->keeper;
    const char *url = text(strchr(host, ':') ? "http://[%s]:8008" : "http://%s:8008", host);
    invite_token_print(token, &v->token);
    clock_print(until, v->ticket.until * 1000000);
    if (out->json) {
        output_json(out, json_pack("{s:s,s:s,s:s,s:s,s:s,s:s,s:s?}", "cluster", o->cluster.name, "command",
                                   "member", "member", v->ticket.name, "invited_at", v->keeper, "until",
                                   until, "id", text_hex(v->ticket.id, HASH_SIZE), "token",
                                   v->token_file ? NULL : token));
    } else {
        output_text(out, 2, "%s is a member of cluster %s; its host can download the member directory from "
                            "%s once, until %s",
                    v->ticket.name, o->cluster.name, v->keeper, until);
        output_blank(out);
        if (v->token_file != NULL)
            output_text(out, 2,
                        "The token is in \"%s\". Anyone who has it can join as %s. Delete the file once the "
                        "host has joined.",
                        v->token_file, v->ticket.name);
        else {
            output_text(out, 2,
                        "The token is shown only once. Anyone who has it can join as %s:", v->ticket.name);
            fprintf(out->to, "\n    %s\n\n", token);
        }
        output_text(
            out, 2,
            "pgmesh-http must be running on %s, at an address that the new host can reach. On the new host, "
            "run as root: pgmesh join --from %s --start",
            v->keeper, url);
    }
    keys_wipe(token, sizeof token);
}

/* ---- those that stand ------------------------------------------------------------------------------------------------ */

static void print_list(struct inspect *x, const json_t *answer)
{
    static const struct column columns[] = {{"MEMBER", 0, false}, {"TOKEN", 0, false},
                                            {"UNTIL", 1, false},  {"USED AT", 2, false},
                                            {"FROM", 1, false},   {"REUSE ATTEMPTS", 1, true}};
    size_t i;
    json_t *one;
    struct table t = table_open(columns, 6);
    json_array_foreach(FIELD(answer, invitations), i, one)
    {
        long long reused = FIELD_NUMBER(one, reused, 0);
        table_cell(&t, TONE_STRONG, "%s", FIELD_TEXT(one, name));
        table_cell(&t, TONE_PLAIN, "%s", FIELD_TEXT(one, state));
        table_cell(&t, TONE_PLAIN, "%.19sZ", FIELD_TEXT(one, until));
        table_cell(&t, TONE_PLAIN, "%.19s", FIELD_TEXT(one, taken));
        table_cell(&t, TONE_PLAIN, "%s", FIELD_TEXT(one, from));
        table_cell(&t, reused ? TONE_BAD : TONE_PLAIN, "%lld", reused);
    }
    if (i > 0)
        table_print(&x->out, &t);
    else
        output_text(&x->out, 0, "There are no invitations on %s.", FIELD_TEXT(answer, member));
}

int invitation_list(struct order *o, struct inspect *x)
{
    json_t *answer = NULL;
    int code = client_open(&o->client, x);
    if (code == EXIT_OK)
        code = client_ask(&o->client, json_pack("{s:s}", "command", "invite"), &answer);
    if (code != EXIT_OK)
        return code;
    print_list(x, answer);
    output_json(&x->out, answer);
    return EXIT_OK;
}

/* Its id, where it waits. */
static int find_waiting(struct order *o, const char *name, uint8_t id[static HASH_SIZE])
{
    json_auto_t *answer = NULL;
    int code = client_ask(&o->client, json_pack("{s:s}", "command", "invite"), &answer);
    if (code != EXIT_OK)
        return code;
    for (size_t i = 0; i < json_array_size(FIELD(answer, invitations)); i++) {
        const json_t *one = json_array_get(FIELD(answer, invitations), i);
        if (strcmp(FIELD_TEXT(one, name), name) == 0 && FIELD_IS(one, state, WORD(invitation, waiting)) &&
            json_hex(one, KEY(id), id, HASH_SIZE))
            return EXIT_OK;
    }
    return output_fail(
        &o->x->out, EXIT_UNKNOWN,
        text("there is no unused invitation for \"%s\" on %s", name, FIELD_TEXT(answer, member)),
        "An invitation is stored only on the member on which it was created.",
        "\"pgmesh member invite --list\" lists the invitations on this member. If the token has been "
        "used, the host has already joined; to remove it, run \"pgmesh member remove NAME --root-key "
        "FILE\".");
}

int invitation_withdraw(struct order *o, struct inspect *x, const char *name, const struct rootkey *root_key)
{
    uint8_t id[HASH_SIZE];
    struct key root;
    json_auto_t *answer = NULL;
    int code = order_look(o, x);
    if (code != EXIT_OK || (code = find_waiting(o, name, id)) != EXIT_OK ||
        (code = rootkey_of(o, root_key, &root)) != EXIT_OK)
        return code;
    code = client_ask(&o->client, recall_request(o, id, &root), &answer);
    keys_wipe(&root, sizeof root);
    if (code != EXIT_OK)
        return code;
    output_json(&x->out,
                json_pack("{s:s,s:s,s:s}", "cluster", o->cluster.name, "command", "member", "member", name));
    output_tone(&x->out, TONE_GOOD, 2, "the token of %s is no longer valid", name);
    output_text(&x->out, 2,
                "The invited host is still a member. To remove it: pgmesh member remove %s --root-key FILE",
                name);
    return EXIT_OK;
}
