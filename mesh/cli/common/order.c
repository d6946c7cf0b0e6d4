/* order.c: see order.h. */
#include "mesh/cli/common/order.h"

#include <errno.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>

#include "mesh/cli/common/key_cache.h"
#include "mesh/cli/common/secret.h"
#include "mesh/core/state/right.h"
#include "mesh/io/client/answer_code.h"
#include "mesh/io/client/command_sign.h"
#include "mesh/io/system/json_fields.h"

enum { ORDER_TRIES = 20, ORDER_PAUSE_MS = 100, ORDER_TIMEOUT_MS = 60000 };

/* ---- what is needed ----------------------------------------------------------------------------------------------- */

static int no_key(struct order *o)
{
    return output_fail(
        &o->x->out, EXIT_PERMISSION, "no operator key was found",
        text("Commands must be signed, but %s does not specify a key.", o->client.source),
        "Specify your key with --key FILE, or use the operator's pgmesh.conf that \"pgmesh init\" created: "
        "--config DIR/operator/pgmesh.conf. If the key is lost, see docs/runbooks/lost-key.md.");
}

static int load_cluster(struct order *o)
{
    struct problem problem = {0};
    if (cluster_load(o->client.cluster_file, &o->cluster, &problem))
        return EXIT_OK;
    if (problem.hint[0] == '\0')
        problem_hint(&problem, "Run this command on a member, or pass an operator's configuration with --config. "
                               "It is not available on an application host.");
    return output_problem(&o->x->out, EXIT_REFUSED, &problem);
}

/* After the look: the key may be of a person whom the cluster file does not know. */
static int load_key(struct order *o)
{
    struct problem problem = {0};
    const char *path = secret_path(o->x, o->client.key_file);
    if (path == NULL)
        return no_key(o);
    keys_begin();
    bool typed = o->x->key_passphrase == NULL && secret_has_terminal(), sealed = true;
    /* Two commands that store the key at once can leave halves that do not belong together. */
    bool cached = typed && key_cache_find(path, &o->key) && command_sign_operator(&o->cluster, &o->key) != NULL;
    if (!cached && !secret_key(path, o->x->key_passphrase, false, &o->key, &sealed, &problem)) {
        if (access(path, F_OK) < 0 && errno == ENOENT)
            problem_hint(&problem, "If the key is lost, see docs/runbooks/lost-key.md.");
        return output_problem(&o->x->out, EXIT_PERMISSION, &problem);
    }
    o->who = command_sign_operator(&o->cluster, &o->key);
    if (o->who != NULL && !o->who->member.revoked) {
        if (typed && sealed)
            key_cache_keep(path, &o->key);
        o->person = *o->who;
        o->who = &o->person;
        return EXIT_OK;
    }
    keys_wipe(&o->key, sizeof o->key);
    if (o->who != NULL)
        return output_fail(&o->x->out, EXIT_PERMISSION, text("the key of %s is revoked", o->who->member.name),
                           text("Members refuse commands signed with \"%s\".", path),
                           "\"pgmesh operator list\" shows who may run commands.");
    return output_fail(
        &o->x->out, EXIT_PERMISSION,
        text("key file \"%s\" does not belong to an operator of cluster \"%s\"", path, o->cluster.name),
        text("The key is not listed in the cluster file \"%s\", and has not been added with \"pgmesh "
             "operator add\".", o->client.cluster_file),
        "\"pgmesh operator list\" shows who may run commands.");
}

int order_refresh(struct order *o)
{
    json_decref(o->status);
    int code = client_ask(&o->client, json_pack("{s:s}", "command", "status"), &o->status);
    if (code == EXIT_OK)
        view_read(&o->view, o->status);
    return code;
}

const struct view_member *order_find_member(struct order *o, const char *name)
{
    json_decrefp(&o->status);
    if (client_ask_any(&o->client, json_pack("{s:s}", "command", "status"), &o->status) != EXIT_OK)
        return NULL;
    view_read(&o->view, o->status);
    return view_find(&o->view, name);
}

static int look(struct order *o)
{
    int code = order_refresh(o);
    if (code != EXIT_OK)
        return code;
    const char *id = text_hex(o->cluster.id.b, sizeof o->cluster.id.b);
    if (strcmp(id, FIELD_TEXT(o->status, cluster_id)) == 0)
        return o->roster.n ? EXIT_OK : client_roster(&o->client, &o->roster, &o->cluster);
    return output_fail(&o->x->out, EXIT_OTHER_CLUSTER, "the member and the key belong to different clusters",
                       text("The member belongs to \"%s\" (%s), and the key to \"%s\" (%s).", o->view.cluster,
                            FIELD_TEXT(o->status, cluster_id), o->cluster.name, id),
                       "Use --config or --control to connect to a member of the key's cluster. Two "
                       "clusters can have the same name, but each has its own ID.");
}

int order_look(struct order *o, struct inspect *x)
{
    order_close(x->order);
    x->order = o;
    *o = (struct order){.x = x};
    if (x->from != NULL)
        return usage(x, "this command needs a running member, but --from reads saved output",
                     "Omit --from to connect to a member.");
    int code = client_open(&o->client, x);
    if (code == EXIT_OK)
        code = load_cluster(o);
    return code == EXIT_OK ? look(o) : code;
}

int order_unlock(struct order *o)
{
    int code = o->who != NULL ? EXIT_OK : load_key(o);
    if (code != EXIT_OK)
        o->who = NULL;
    return code;
}

int order_unlock_admin(struct order *o, const char *detail, const char *hint)
{
    int code = order_unlock(o);
    if (code != EXIT_OK || o->who->member.role == ROLE_ADMIN)
        return code;
    return output_fail(&o->x->out, EXIT_PERMISSION,
                       text("permission denied: %s is not an admin", o->who->member.name), detail, hint);
}

bool order_has_key(const struct order *o)
{
    const char *path = secret_path(o->x, o->client.key_file);
    return path != NULL && (path != o->client.key_file || access(path, F_OK) == 0);
}

int order_open(struct order *o, struct inspect *x)
{
    int code = order_look(o, x);
    return code == EXIT_OK ? order_unlock(o) : code;
}

void order_close(struct order *o)
{
    if (o == NULL)
        return;
    keys_wipe(&o->key, sizeof o->key);
    json_decrefp(&o->status);
    json_decrefp(&o->progress);
    json_decrefp(&o->final);
}

const struct cluster_member *order_target(struct order *o, const char *name, bool database, int *code)
{
    const char *names[MEMBERS_MAX];
    size_t n = 0;
    const struct cluster_member *m = cluster_find(&o->cluster, name);
    for (int i = 0; i < o->cluster.n; i++)
        if (!role_is_person(o->cluster.members[i].member.role) &&
            (!database || o->cluster.members[i].member.role == ROLE_DATABASE))
            names[n++] = o->cluster.members[i].member.name;
    if (m != NULL && !role_is_person(m->member.role) && (!database || m->member.role == ROLE_DATABASE))
        return m;
    *code =
        output_fail(&o->x->out, EXIT_UNKNOWN,
                    m == NULL ? text("cluster %s has no member \"%s\"", o->cluster.name, name)
                              : text("\"%s\" is not a %s", name,
                                     database ? "database server" : "database server, witness or observer"),
                    text_meant(name, names, n), "\"pgmesh status\" lists the members.");
    return NULL;
}

/* ---- one order ---------------------------------------------------------------------------------------------------- */

static bool take_answer(void *arg, json_t *answer)
{
    struct order *o = arg;
    bool refused = FIELD(answer, error) != NULL;
    if (refused || FIELD_FLAG(answer, final)) {
        o->final = json_incref(answer);
        return true;
    }
    const char *sentence = FIELD_TEXT(answer, text);
    if (*sentence != '\0') {
        output_tone(&o->x->out, TONE_FAINT, 2, "%s", sentence);
        fflush(o->x->out.to);
        json_array_append_new(o->progress, json_string(sentence));
    }
    return false;
}

static int send_once(struct order *o)
{
    if (o->approver != NULL)
        o->command.approved = false;
    json_t *request = o->approves ? command_sign_approval(&o->command, &o->cluster, o->who, &o->key)
                                  : command_sign_request(&o->command, &o->cluster, o->who, &o->key);
    if (request != NULL && o->approver != NULL && right_destroys(&o->command)) {
        json_decref(request);
        request = command_sign_approval(&o->command, &o->cluster, o->approver, o->approver_key);
    }
    json_decref(o->progress);
    json_decrefp(&o->final);
    o->progress = json_array();
    if (request == NULL)
        return output_fail(&o->x->out, EXIT_REFUSED, "out of memory", NULL, NULL);
    return client_stream(&o->client, request, true, ORDER_TIMEOUT_MS, take_answer, o);
}

static enum exit_code code_of(const json_t *final)
{
    switch (command_sign_refusal(final)) {
    case REFUSAL_NO_PRIMARY: return EXIT_NO_PRIMARY;
    case REFUSAL_PERMISSION: return EXIT_PERMISSION;
    case REFUSAL_WAITS: return EXIT_WAITS;
    case REFUSAL_OTHER: break;
    }
    enum command_again again = command_sign_again(final);
    /* it came too late for its record, again and again */
    return again == COMMAND_AGAIN || again == COMMAND_AGAIN_SOON ? EXIT_STALE : EXIT_REFUSED;
}

static int tell(struct order *o)
{
    const char *sentence = json_message(o->final), *detail = FIELD_TEXT(o->final, detail),
               *hint = FIELD_TEXT(o->final, hint), *reason = answer_code_name(answer_code_read(o->final));
    if (answer_code_read(o->final) == ANSWER_RESULT_UNKNOWN)
        return output_refuse(&o->x->out, EXIT_NO_CONTACT, reason, sentence, detail, hint);
    if (o->trying && !FIELD_FLAG(o->final, done))
        return EXIT_REFUSED;
    int code = client_refused(o->x, o->final);
    if (code != EXIT_OK)
        return code;
    if (!FIELD_FLAG(o->final, done))
        return output_refuse(&o->x->out, code_of(o->final), reason,
                             text("cannot %s%s: %s", o->deed,
                                  command_sign_refusal(o->final) == REFUSAL_WAITS ? " yet" : "",
                                  *sentence == '\0' ? "refused" : sentence),
                             *detail == '\0' ? NULL : detail, *hint == '\0' ? NULL : hint);
    if (o->quiet)
        return EXIT_OK;
    output_json(&o->x->out, json_pack("{s:s,s:s,s:I,s:b,s:s?,s:s,s:s?,s:O}", "cluster", o->cluster.name,
                                      "command", o->x->command->name, "term", (json_int_t)o->command.term,
                                      "done", 1, "code", reason, "text", FIELD_TEXT(o->final, text), "detail",
                                      *detail == '\0' ? NULL : detail, "progress", o->progress));
    output_tone(&o->x->out, TONE_GOOD, 2, "%s", *sentence == '\0' ? "done" : sentence);
    if (*detail != '\0')
        output_text(&o->x->out, 2, "%s", detail);
    return EXIT_OK;
}

int order_tell_refusal(struct order *o)
{
    o->trying = false;
    return tell(o);
}

int order_approve(struct order *o)
{
    o->approves = true;
    int code = send_once(o);
    return code == EXIT_OK ? tell(o) : code;
}

int order_give(struct order *o)
{
    int code = order_unlock(o);
    if (code != EXIT_OK)
        return code;
    for (int i = 0; i < ORDER_TRIES; i++) {
        if (i > 0 && (code = look(o)) != EXIT_OK)
            return code;
        if (!command_sign_base(&o->command.base, o->status))
            return output_fail(&o->x->out, EXIT_REFUSED, "the member did not report its cluster state",
                               "The current cluster state is needed to sign the command.",
                               "Check that the member runs the same pgmesh "
                               "version as this command.");
        o->command.term = o->view.term;
        code = send_once(o);
        if (code != EXIT_OK)
            return code;
        enum command_again again =
            json_array_size(o->progress) == 0 ? command_sign_again(o->final) : COMMAND_FINAL;
        if (again == COMMAND_FINAL)
            break;
        if (again != COMMAND_AGAIN)
            poll(NULL, 0, ORDER_PAUSE_MS);
    }
    return tell(o);
}

int order_execute(struct order *o, enum command_kind kind, const char *deed, member_id target)
{
    o->command.kind = kind;
    o->command.target = target;
    snprintf(o->deed, sizeof o->deed, "%s%s%s", deed, target == MEMBER_NONE ? "" : " ",
             target == MEMBER_NONE ? "" : cluster_member_name(&o->cluster, target));
    return order_give(o);
}
