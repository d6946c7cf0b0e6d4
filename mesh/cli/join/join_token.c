/* join_token.c: pgmesh join --from: the new host fetches its folder with the token that it was given (mesh/io/join/invite.h).
 *
 * What comes is closed by the token, so whoever made it had the token; and its cluster's root key must be the one that the token
 * begins with.  It is judged as the daemon would judge it before it gets its name. */
#include "mesh/cli/join/join.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/cli/join/join_client.h"
#include "mesh/cli/spec/make.h"
#include "mesh/cli/join/parcel.h"
#include "mesh/cli/common/secret.h"
#include "mesh/cli/spec/start_service.h"
#include "mesh/io/cluster/folder.h"
#include "mesh/io/storage/foreign_data.h"
#include "mesh/io/system/json_fields.h"
#include "mesh/io/cluster/listen_check.h"
#include "mesh/io/system/run.h"
#include "mesh/io/util/text.h"

enum { TRIES_MS = 30000, PAUSE_MS = 1000, ANSWER_S = 15, URL_MAX = 1000, ARGUMENTS_MAX = 24, ROLES_ALL = -1 };
enum { FETCH_MAX = 1024 * 1024, FETCH_BODY_MAX = 4096, FETCH_IMPOSSIBLE = -1, NOT_FOUND = 127 };

struct joining {
    struct inspect *x;
    const struct join *j;
    struct invite_token token;
    char out[FILE_PATH_SIZE];
    uint8_t *parcel; /* open */
    size_t n;
    /* of the folder that was made */
    char cluster[NAME_SIZE], member[NAME_SIZE], root[2 * KEY_SIZE + 1];
    const char *role;
};

static int get_token(struct joining *g)
{
    struct inspect *x = g->x;
    struct passphrase line;
    struct problem err = {0};
    if (g->j->token_file == NULL && !secret_has_terminal())
        return usage(x, "a token is required, but no terminal is available",
                     "Put the token in a file with mode 0600, and use --token-file FILE (or fd:N for an "
                     "open descriptor).");
    bool good = secret_line("Token: ", g->j->token_file, &line, &err) &&
                invite_token_read(&g->token, line.text, &err);
    keys_wipe(&line, sizeof line);
    return good ? EXIT_OK : output_problem(&x->out, EXIT_PERMISSION, &err);
}

/* ---- asked for -------------------------------------------------------------------------------------------------------- */

/* The answer's body, then a line with its status. */
static int judge_reply(const struct run *r, const char *url, struct problem *err)
{
    char *last = strrchr(r->output.at, '\n');
    int code = last != NULL ? atoi(last + 1) : 0;
    if (r->status == NOT_FOUND) {
        problem_fact(err, "the program curl is not installed");
        problem_hint(
            err,
            "Install it (apt-get install curl), or create this host's member directory with \"pgmesh member "
            "add\" and copy it to this host.");
        return FETCH_IMPOSSIBLE;
    }
    if (r->status != 0 || r->output.lost > 0 || code < 100) {
        problem_fact(err, "could not connect to %s", url);
        if (r->errors.n > 0)
            problem_detail(err, "%.*s", (int)strcspn(r->errors.at, "\n"), r->errors.at);
        problem_hint(
            err,
            "pgmesh-http must be running on the host of the member that stores the invitation, and "
            "must listen on an address that this host can reach (http_listen).");
        return 0;
    }
    *last = '\0';
    return code;
}

/* Posts `body` by the program curl: TLS is its business, and the command pgmesh stays without an HTTP library.  The body is secret, and
 * goes in by a pipe.  Returns the HTTP status, and sets *answer.  0 and a problem: there was no answer; FETCH_IMPOSSIBLE and a
 * problem: another try is of no use.
 *
 * curl's own configuration is not read (-q), redirections are not followed, and nothing but HTTP is spoken.  A member is a host of
 * the same cluster: a company's proxy in root's environment does not lead to it, and must not see the claim. */
static int fetch_post(const char *url, const char *ca_file, const char *body, const char **answer,
                      struct problem *err)
{
    static char reply[FETCH_MAX];
    char said[FETCH_BODY_MAX];
    const char *args[ARGUMENTS_MAX] = {"-q",
                                       "-sS",
                                       "-g",
                                       "--proto",
                                       "=http,https",
                                       "--noproxy",
                                       "*",
                                       "-H",
                                       "Content-Type: application/json",
                                       "--data-binary",
                                       "@-",
                                       "-w",
                                       "\n%{http_code}",
                                       "--max-time",
                                       text("%d", ANSWER_S)};
    int n = 15;
    if (ca_file != NULL) {
        args[n++] = "--cacert";
        args[n++] = ca_file;
    }
    args[n++] = "--";
    args[n++] = url;
    struct run r = {.program = "curl",
                    .args = args,
                    .input = body,
                    .output = {.at = reply, .size = sizeof reply},
                    .errors = {.at = said, .size = sizeof said}};
    run_program(&r);
    *answer = reply;
    return judge_reply(&r, url, err);
}

/* The same number each time: who asks again after a broken connection is known to be the same. */
static void request_print(char body[static FETCH_BODY_MAX], const struct invite_token *t)
{
    static uint8_t taker[HASH_SIZE];
    uint8_t claim[HASH_SIZE];
    char first[2 * HASH_SIZE + 1], second[2 * HASH_SIZE + 1];
    keys_random(taker, sizeof taker);
    invite_claim(claim, t);
    hex_put(first, claim, HASH_SIZE);
    hex_put(second, taker, HASH_SIZE);
    snprintf(body, FETCH_BODY_MAX, "{\"claim\":\"%s\",\"taker\":\"%s\"}", first, second);
    keys_wipe(claim, sizeof claim);
    keys_wipe(first, sizeof first);
}

/* Until somebody has answered for good. */
static int ask(const struct joining *g, const char **answer, struct problem *err)
{
    char body[FETCH_BODY_MAX], url[URL_MAX + 8];
    size_t n = strlen(g->j->from);
    snprintf(url, sizeof url, "%s%sjoin", g->j->from, g->j->from[n - 1] == '/' ? "" : "/");
    unsigned most = g->x->timeout_ms != 0 ? g->x->timeout_ms : TRIES_MS;
    int status = 0;
    request_print(body, &g->token);
    for (unsigned waited = 0;; waited += PAUSE_MS) {
        status = fetch_post(url, g->j->ca_file, body, answer, err);
        if ((status != 0 && status != 429 && status != 503) || waited + PAUSE_MS > most)
            break;
        poll(NULL, 0, PAUSE_MS);
    }
    keys_wipe(body, sizeof body);
    return status;
}

static int refused(struct joining *g, int status, const json_t *answer)
{
    const json_t *error = FIELD(answer, error);
    const char *detail = FIELD_TEXT(error, detail), *hint = FIELD_TEXT(error, hint);
    if (*FIELD_TEXT(error, message) == '\0')
        return output_fail(&g->x->out, EXIT_REFUSED,
                           text("unexpected response from %s: HTTP status %d", g->j->from, status), NULL,
                           "Check that this is the address of pgmesh-http, and that it runs the same "
                           "version as this command.");
    return output_fail(&g->x->out, status == 503 ? EXIT_NO_CONTACT : EXIT_REFUSED,
                       FIELD_TEXT(error, message), *detail ? detail : NULL, *hint ? hint : NULL);
}

/* The closed folder, opened. */
static int open_answer(struct joining *g, const json_t *answer)
{
    uint8_t *closed = malloc(INVITE_CLOSED_MAX);
    size_t n = 0;
    g->parcel = malloc(INVITE_CLOSED_MAX);
    bool good = closed != NULL && g->parcel != NULL &&
                base64_get(closed, INVITE_CLOSED_MAX, &n, FIELD_TEXT(answer, closed)) &&
                invite_open(g->parcel, &g->n, &g->token, closed, n);
    free(closed);
    snprintf(g->member, sizeof g->member, "%.31s", FIELD_TEXT(answer, member));
    return good ? EXIT_OK
                : output_fail(&g->x->out, EXIT_OTHER_CLUSTER,
                              "could not decrypt the downloaded member directory with this token",
                              "The download was modified in transit, or belongs to another token.",
                              "The token cannot be used again. Ask whoever invited this host to remove the "
                              "member (pgmesh member remove NAME --root-key FILE) and to create a new "
                              "invitation.");
}

static int fetch_folder(struct joining *g)
{
    struct problem err = {0};
    const char *text_of = NULL;
    int status = ask(g, &text_of, &err);
    if (status <= 0)
        return output_problem(&g->x->out, EXIT_NO_CONTACT, &err);
    json_auto_t *answer = json_loads(text_of, JSON_REJECT_DUPLICATES, NULL);
    return status == 200 ? open_answer(g, answer) : refused(g, status, answer);
}

/* ---- written ---------------------------------------------------------------------------------------------------------- */

static bool judge(struct joining *g, const char *partial, struct problem *err)
{
    struct folder *f = folder_open(text("%s/node.conf", partial), (unsigned)ROLES_ALL, err);
    if (f == NULL)
        return false;
    bool same = memcmp(f->cluster.root, g->token.root, INVITE_ROOT_SIZE) == 0;
    hex_put(g->root, f->cluster.root, KEY_SIZE);
    snprintf(g->cluster, sizeof g->cluster, "%s", f->cluster.name);
    snprintf(g->member, sizeof g->member, "%s", f->self->member.name);
    g->role = cluster_role_name(f->self->member.role);
    folder_close(&f);
    return same || problem_fact(err, "the member directory and the token belong to different clusters");
}

static bool fill(const char *partial, const void *arg, struct problem *err)
{
    struct joining *g = *(struct joining *const *)arg;
    return parcel_unpack(partial, g->parcel, g->n, err) && judge(g, partial, err);
}

static int write_folder(struct joining *g)
{
    struct problem err = {0};
    if (g->j->out == NULL && !cluster_name_valid(g->member))
        return output_fail(&g->x->out, EXIT_REFUSED, "the received member directory has no valid member name",
                           NULL, "Specify where to create the directory with --out DIR.");
    snprintf(g->out, sizeof g->out, "%s", g->j->out ? g->j->out : g->member);
    return make_target_free(g->out, &err) && make_in_one_move(g->out, fill, &g, &err)
               ? EXIT_OK
               : output_problem(&g->x->out, EXIT_REFUSED, &err);
}

static void print_json(struct joining *g)
{
    output_json(&g->x->out, json_pack("{s:s,s:s,s:s,s:s,s:s}", "command", "join", "cluster", g->cluster,
                                      "member", g->member, "folder", g->out, "root", g->root));
}

static void tell(struct joining *g)
{
    struct output *out = &g->x->out;
    print_json(g);
    output_tone(out, TONE_GOOD, 2, "member directory \"%s\" is ready for %s (%s) in cluster %s", g->out,
                g->member, g->role, g->cluster);
    output_text(out, 2,
                "The fingerprint of the cluster's root key is %.16s, which matches the token. The "
                "token cannot be used again; "
                "delete it.",
                g->root);
    if (!g->j->start)
        output_text(out, 2, "Next: pgmesh-member add %s --start", g->out);
}

/* ---- started ---------------------------------------------------------------------------------------------------------- */

/* The installed member has all that is in the folder, which holds its key. */
static int start(struct joining *g)
{
    int code = start_member(g->x, g->out, g->member, false);
    if (code == EXIT_OK)
        output_tone(&g->x->out, TONE_GOOD, 2, "%s is started, and will start at every boot", g->member);
    return code;
}

static void forget_secrets(struct joining *g)
{
    if (g->parcel != NULL)
        keys_wipe(g->parcel, g->n);
    free(g->parcel);
    keys_wipe(&g->token, sizeof g->token);
}

int join_by_token(struct inspect *x, const struct join *j)
{
    static struct joining g;
    struct problem err = {0};
    g = (struct joining){.x = x, .j = j};
    if ((strncmp(j->from, "http://", 7) != 0 && strncmp(j->from, "https://", 8) != 0) ||
        strlen(j->from) > URL_MAX || strcspn(j->from, " \t\r\n") != strlen(j->from))
        return usage(
            x, text("invalid URL \"%.100s\"", j->from),
            "Specify the URL of pgmesh-http on the member that holds the invitation, such as --from "
            "http://10.0.1.1:8008");
    if (j->out != NULL && !make_target_free(j->out, &err))
        return output_problem(&x->out, EXIT_REFUSED, &err);
    keys_begin();
    int code = j->start ? start_check(x) : EXIT_OK;
    if (code == EXIT_OK)
        code = get_token(&g);
    if (code == EXIT_OK)
        code = fetch_folder(&g);
    if (code == EXIT_OK && (code = write_folder(&g)) == EXIT_OK)
        tell(&g);
    if (code == EXIT_OK && j->start)
        code = start(&g);
    forget_secrets(&g);
    return code;
}

/* ---- from the host on which the cluster is made (join_server.h) ------------------------------------------------------------------ */

/* The member that waits for this very host. */
static int choose_member(struct joining *g, const json_t *answer)
{
    char names[300] = "";
    struct text list = {names, sizeof names, 0};
    size_t i, a;
    json_t *one, *address;
    json_array_foreach(FIELD(answer, waiting), i, one)
    {
        const char *name = FIELD_TEXT(one, name);
        text_put(&list, "%s%s", list.used ? ", " : "", name);
        json_array_foreach(FIELD(one, addresses), a, address)
        {
            if (g->j->member == NULL && json_is_string(address) && g->member[0] == '\0' &&
                listen_check_is_assigned(json_string_value(address)))
                snprintf(g->member, sizeof g->member, "%.31s", name);
        }
    }
    if (g->j->member != NULL)
        snprintf(g->member, sizeof g->member, "%.31s", g->j->member);
    return g->member[0] != '\0'
               ? EXIT_OK
               : output_fail(&g->x->out, EXIT_UNKNOWN,
                             "this host's addresses match none of the members waiting to join",
                             names[0] ? text("These members have not joined yet: %s.", names)
                                      : "All members have joined.",
                             names[0] ? "If this host is one of them, specify it with --member NAME." : NULL);
}

static int ask_door(struct joining *g, const struct address *at, const uint8_t taker[static HASH_SIZE],
                    bool done, json_t **answer)
{
    uint8_t proof[HASH_SIZE];
    struct problem err = {0};
    invite_prove(proof, &g->token, taker, g->member, done);
    json_auto_t *request = json_pack("{s:o,s:o}", "proof", json_hex_string(proof, HASH_SIZE), "taker",
                                     json_hex_string(taker, HASH_SIZE));
    if (g->member[0] != '\0')
        json_object_set_new(request, "member", json_string(g->member));
    if (done)
        json_object_set_new(request, "done", json_true());
    *answer = join_client_call(at, request, g->x->timeout_ms ? g->x->timeout_ms : TRIES_MS, &err);
    if (*answer == NULL)
        return output_problem(&g->x->out, EXIT_NO_CONTACT, &err);
    const char *error = FIELD_TEXT(*answer, error);
    return *error == '\0' ? EXIT_OK
                          : output_fail(&g->x->out, EXIT_REFUSED, error, NULL,
                                        "\"pgmesh init --start\" on the first host shows which members "
                                        "have joined.");
}

static int join_at_door(struct joining *g, const struct address *at)
{
    uint8_t taker[HASH_SIZE];
    json_t *answer = NULL;
    keys_random(taker, sizeof taker);
    int code = ask_door(g, at, taker, false, &answer);
    if (code == EXIT_OK && (code = choose_member(g, answer)) == EXIT_OK &&
        (code = start_check_name(g->x, g->member)) == EXIT_OK) {
        json_decref(answer);
        code = ask_door(g, at, taker, false, &answer);
    }
    if (code == EXIT_OK)
        code = open_answer(g, answer);
    if (code == EXIT_OK)
        code = write_folder(g);
    json_decref(answer);
    if (code != EXIT_OK)
        return code;
    /* Before receipt is confirmed, so that the same command can be repeated. */
    struct problem err = {0};
    if (!foreign_data_check(text("%s/node.conf", g->out), &err)) {
        make_remove(g->out);
        return output_problem(&g->x->out, EXIT_REFUSED, &err);
    }
    /* It is on our disk: the other host may forget it.  Unless it agrees, another host may be this member. */
    code = ask_door(g, at, taker, true, &answer);
    bool refused_us = answer != NULL && code != EXIT_OK;
    json_decref(answer);
    if (refused_us)
        make_remove(g->out);
    else if (code != EXIT_OK)
        output_notice(
            &g->x->out,
            text("could not confirm receipt of \"%s\" to the host that printed the token", g->out),
            text("If that host shows that %s has received its directory, run pgmesh-member add %s --start. Otherwise "
                 "remove the directory and join again.",
                 g->member, g->out));
    if (code != EXIT_OK)
        return code;
    print_json(g);
    output_tone(&g->x->out, TONE_GOOD, 2, "This host is %s, %s of cluster %s (root key %.16s)", g->member, g->role,
                g->cluster, g->root);
    return start(g);
}

int join_by_word(struct inspect *x, const struct join *j, char *word)
{
    static struct joining g;
    struct problem err = {0};
    struct address at;
    text_plain_blanks(word);
    const char *bare = text_bare(word); /* a chat puts quotes around it */
    char *place = strchr(word, '@');
    g = (struct joining){.x = x, .j = j};
    if (place == NULL || !address_parse(&at, place + 1, strlen(place + 1), false))
        return usage(x, "the argument of \"pgmesh join\" is not of the form TOKEN@ADDRESS",
                     "Use TOKEN@ADDRESS, as printed by \"pgmesh init --start\". For a token from \"pgmesh "
                     "member invite\", use --from URL.");
    *place = '\0';
    keys_begin();
    bool good = invite_token_read(&g.token, bare, &err);
    memset(word, 'x', strlen(word)); /* others on this host can see our arguments */
    int code = good ? start_check(x) : output_problem(&x->out, EXIT_PERMISSION, &err);
    if (code == EXIT_OK)
        code = join_at_door(&g, &at);
    forget_secrets(&g);
    return code;
}
