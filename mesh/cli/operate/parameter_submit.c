/* parameter_submit.c: see parameter_submit.h. */
#include "mesh/cli/operate/parameter_submit.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/cli/operate/parameter.h"
#include "mesh/io/client/agreement.h"
#include "mesh/io/system/json_fields.h"
#include "mesh/io/util/clock.h"

enum {
    AGREE_LOOK_MS = 50,
    ANSWER_MS = 10000,
    LOOK_MS = 200,
    RELOAD_MS = 5000,  /* for a member's new agent to answer after a reload */
    NOTICE_MS = 10000, /* A shorter wait for a server is not mentioned. */
    WAIT_MS = 120000,  /* for all servers; the change is stored by then, so giving up loses nothing */
    UPLOAD_PIECE = 32 * 1024,
    SEEK_MS = 100,
    SEEK_TIMES = 100
};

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

/* A reload replaces the member's agent.  That must not fail a command whose change is already stored. */
static int ask_patiently(struct order *o, json_t **answer)
{
    struct output *out = &o->x->out;
    bool was_quiet = out->quiet;
    long long until = clock_ms() + RELOAD_MS;

    out->quiet = true;
    int code = parameter_ask(&o->client, answer);
    while (code == EXIT_NO_CONTACT && clock_ms() < until) {
        poll(NULL, 0, LOOK_MS);
        code = parameter_ask(&o->client, answer);
    }
    out->quiet = was_quiet;

    return code == EXIT_OK ? code : parameter_ask(&o->client, answer);
}

/* A server that is too slow is named in the result, and goes on by itself. */
static int await_servers(struct order *o, json_t **answer)
{
    char named[NAME_SIZE] = "";
    for (int waited = 0;; waited += LOOK_MS) {
        int code = ask_patiently(o, answer);
        if (code != EXIT_OK)
            return code;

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
}

static struct parameter_signer signer_of(const struct order *o)
{
    return (struct parameter_signer){&o->cluster, o->who != NULL ? o->who->member.id : MEMBER_NONE, &o->key};
}

static int run_agreement(struct order *o, const char *lines, bool is_undo)
{
    static const int codes[] = {[AGREEMENT_UNCERTAIN] = EXIT_NO_CONTACT,
                                [AGREEMENT_NO_QUORUM] = EXIT_NO_PRIMARY,
                                [AGREEMENT_STALE] = EXIT_STALE,
                                [AGREEMENT_REFUSED] = EXIT_REFUSED};
    static struct agreement a;
    struct output *out = &o->x->out;
    const struct parameter_signer signer = signer_of(o);
    agreement_begin(&a, lines, &o->roster, &signer, clock_ms());
    a.is_undo = is_undo;

    for (;;) {
        /* What a missing answer means depends on the phase, so the agreement reports it. */
        json_auto_t *answer = NULL;
        bool was_quiet = out->quiet;
        out->quiet = true;
        int code =
            client_stream(&o->client, json_incref(a.request), false, ANSWER_MS, client_keep_answer, &answer);
        out->quiet = was_quiet;

        enum agreement_result result = agreement_step(&a, answer, clock_ms());
        if (result == AGREEMENT_STORED)
            return EXIT_OK;
        if (result == AGREEMENT_WAIT)
            poll(NULL, 0, AGREE_LOOK_MS);
        else if (result != AGREEMENT_SEND)
            return output_problem(out, code != EXIT_OK ? code : codes[result], &a.problem);
    }
}

int parameter_agree(struct order *o, const char *lines)
{
    int code = run_agreement(o, lines, false);
    if (code != EXIT_OK || *lines == '\0')
        return code;

    client_roster_spread(&o->client);
    return refresh_roster(o);
}

static int submit_lines(struct order *o, char *lines, bool is_undo, json_t **answer)
{
    if (lines == NULL)
        return output_fail(&o->x->out, EXIT_REFUSED, "out of memory", NULL, NULL);

    int code = run_agreement(o, lines, is_undo);
    free(lines);
    return code == EXIT_OK ? await_servers(o, answer) : code;
}

int parameter_submit(struct order *o, char *lines, json_t **answer)
{
    return submit_lines(o, lines, false, answer);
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

    /* The rejection is the error to report. A failure of the undo only changes its detail. */
    out->quiet = true;
    int code = refresh_roster(o);
    if (code == EXIT_OK)
        code = submit_lines(o, parameter_change_undo(c, &o->roster, &signer), true, &answer);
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

/* Asks about a list, with the further fields `more`, which this frees. */
static int ask_about_list(struct order *o, const uint8_t hash[static HASH_SIZE], json_t *more,
                          json_t **answer)
{
    json_object_update_new(more,
                           json_pack("{s:s, s:s}", "command", "rules", "hash", text_hex(hash, HASH_SIZE)));
    return client_ask(&o->client, more, answer);
}

bool parameter_fetch_list(char list[static HBA_LIST_SIZE], struct order *o,
                          const uint8_t hash[static HASH_SIZE])
{
    json_auto_t *answer = NULL;
    ask_about_list(o, hash, json_object(), &answer);
    bool good = roster_hba_has_hash(FIELD_TEXT(answer, text), hash);
    snprintf(list, HBA_LIST_SIZE, "%s", good ? FIELD_TEXT(answer, text) : "");
    return good;
}

/* The pieces consist of whole lines, and fit into a request. */
int parameter_upload_list(struct order *o, const char *list)
{
    uint8_t hash[HASH_SIZE];
    size_t length = strlen(list);
    int code = EXIT_OK;
    sign_hash(hash, list, length);
    for (size_t at = 0, n; code == EXIT_OK && at < length; at += n) {
        json_auto_t *answer = NULL;
        n = length - at <= UPLOAD_PIECE ? length - at
                                        : UPLOAD_PIECE + strcspn(list + at + UPLOAD_PIECE, "\n");
        json_t *piece = json_pack("{s:I, s:I, s:s%}", "offset", (json_int_t)at, "length", (json_int_t)length,
                                  "text", list + at, n);
        code = ask_about_list(o, hash, piece, &answer);
    }
    return code;
}

int parameter_await_copy(struct order *o, const uint8_t hash[static HASH_SIZE], const char *what)
{
    for (int i = 0; i < SEEK_TIMES; i++, poll(NULL, 0, SEEK_MS)) {
        json_auto_t *answer = NULL;
        int code = ask_about_list(o, hash, json_pack("{s:b}", "seek", 1), &answer);
        if (code != EXIT_OK || FIELD_FLAG(answer, copy))
            return code;
    }
    return output_fail(
        &o->x->out, EXIT_NO_CONTACT,
        text("the outcome of the change is unknown: too few members have the list of %s yet", what), NULL,
        text("Keep this member running, and check the %s on another member.", what));
}
