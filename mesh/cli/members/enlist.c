/* enlist.c: pgmesh member add: one more member: key, certificate, a ready folder; then the roster line that makes all others
 * take it in; then, for a database, its place in the record.  And the revocation of one that was removed. */
#include "mesh/cli/members/enlist.h"
#include "mesh/cli/members/compaction.h"
#include "mesh/cli/members/voter_steps.h"

#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "mesh/cli/join/join_server.h"
#include "mesh/cli/kubernetes/pods.h"
#include "mesh/cli/spec/make.h"
#include "mesh/cli/spec/address_check.h"
#include "mesh/cli/spec/start_service.h"
#include "mesh/cli/common/stand_in.h"
#include "mesh/cli/members/rekey.h"
#include "mesh/cli/members/revocation.h"
#include "mesh/cli/spec/voters.h"
#include "mesh/io/client/answer_code.h"
#include "mesh/io/util/file.h"
#include "mesh/io/cluster/listen_check.h"
#include "mesh/io/system/json_fields.h"
#include "mesh/io/system/status_text.h"
#include "mesh/io/wal_log/wal_log.h"

enum { SPREAD_TRIES = 25, SPREAD_MS = 200 };

/* ---- a new member --------------------------------------------------------------------------------------------------- */

static int check_new(struct order *o, const struct plan_member *m, member_id replaces)
{
    struct cluster_member at = {0};
    struct problem err = {0};
    int code = compaction_check_place(o, COMPACTION_FOR_SERVER);
    if (code != EXIT_OK)
        return code;
    const struct cluster_member *k = cluster_find(&o->cluster, m->name);
    if (k != NULL && k->member.id != replaces)
        return output_fail(
            &o->x->out, EXIT_REFUSED, text("a member named \"%s\" already exists", m->name),
            k->member.revoked ? "The name belongs to a revoked key, and cannot be reused until \"pgmesh root "
                                "compact\" is run." : NULL,
            pods_find_namespace(&o->cluster, (char[PODS_NAMESPACE_SIZE]){0}) ? "Choose another name."
            : !role_is_person(k->member.role)
                ? text("To give its name to a new host, run \"pgmesh member replace %s\". Otherwise choose another "
                       "name.",
                       m->name)
            : k->member.revoked ? "Choose another name, or run \"pgmesh root compact\"."
                                : "Choose another name.");
    snprintf(at.member.name, sizeof at.member.name, "%s", m->name);
    make_addresses(&at, m);
    if (!address_check_peers(&o->cluster, &at, &err))
        return output_problem(&o->x->out, EXIT_REFUSED, &err);
    return EXIT_OK;
}

/* The decided record with its proof, as the member has it: signed by a quorum, or by the root. */
static int read_record(struct order *o, json_t *answer, struct certificate *cert)
{
    if (status_read_certificate(cert, answer) &&
        memcmp(cert->proposal.record.nonce, o->cluster.first.nonce, sizeof o->cluster.first.nonce) == 0)
        return EXIT_OK;
    return output_fail(&o->x->out, EXIT_REFUSED, "the member did not report its current cluster state",
                       "A new member needs the cluster state to start.",
                       "Check that the member runs the same pgmesh version"
                       " as this command.");
}

static void tell_next(struct order *o, const struct enlist *e, bool elsewhere)
{
    const struct plan *p = &e->plan;
    const struct plan_member *m = &p->members[0];
    struct output *out = &o->x->out;
    if (out->json) {
        output_json(out, json_pack("{s:s,s:s,s:s,s:s,s:s}", "cluster", o->cluster.name, "command", "member",
                                   "member", m->name, "role", cluster_role_name(m->role), "folder", p->out));
        return;
    }
    output_text(out, 2, "%s is a member of cluster %s", m->name, o->cluster.name);
    output_blank(out);
    if (elsewhere)
        output_text(
            out, 2,
            "Directory \"%s\" contains no secrets. Copy it to the host that has the new member's key, and run "
            "there: pgmesh join --key FILE --folder DIR, then pgmesh-member add DIR --start",
            p->out);
    else
        start_tell_steps(out, &(struct next_folder){p->out, &m->mesh[0]}, 1);
    if (e->replaces != MEMBER_NONE)
        output_text(out, 2,
                    "When \"pgmesh status\" shows the member as up, run \"pgmesh member replace %s\" again.",
                    m->name);
    else if (m->role != ROLE_OBSERVER)
        output_text(out, 2,
                    "When \"pgmesh status\" shows the member as up, give it a vote: pgmesh member vote %s on",
                    m->name);
}

/* Its place in the record: as soon as the primary has heard of the member. */
static int request_place(struct order *o, member_id id, const char *name)
{
    int code = EXIT_OK;
    for (int i = 0; i < SPREAD_TRIES; i++) {
        o->command.kind = COMMAND_DATABASE_ADD;
        o->command.target = id;
        o->quiet = true;
        o->trying = i + 1 < SPREAD_TRIES;
        snprintf(o->deed, sizeof o->deed, "add %s", name);
        code = order_give(o);
        if (code == EXIT_OK || answer_code_read(o->final) != ANSWER_MEMBER_UNKNOWN)
            break;
        poll(NULL, 0, SPREAD_MS);
    }
    o->quiet = o->trying = false;
    return code;
}

static int give_place(struct order *o, const struct enlist *e, member_id id, const char *name)
{
    static struct stand_in stand_in;
    if (e->root_signs == NULL)
        return request_place(o, id, name);
    int code = stand_in_begin(&stand_in, o, e->root_signs, false);
    return stand_in_end(&stand_in, o, code == EXIT_OK ? request_place(o, id, name) : code);
}

static char *read_pass(const struct enlist *e, enum role role, size_t *n, struct problem *err)
{
    if (e->like.folder != NULL)
        return inherit_read_pass(&e->like, role, n, err);
    problem_fact(err, "a member with role %s needs the passwords of pgmesh's roles in PostgreSQL", cluster_role_name(role));
    problem_hint(err, "Specify the member directory of an existing database server with --like DIR. The "
                      "passwords are copied from its file pg.pass.");
    return NULL;
}

/* Certificates and keys are each host's own. */
static void tell_certificate(struct output *out, const struct enlist *e)
{
    const struct plan_member *m = &e->plan.members[0];
    const struct config *other = &e->like.settings;
    bool by_certificate = other->pg_tls_cert[0] != '\0';
    const char *option = by_certificate ? "pg_tls_cert" : "pg.ssl_cert_file";
    const char *key_option = by_certificate ? "pg_tls_key" : "pg.ssl_key_file";
    const char *cert = plan_value(&e->plan, m, option), *key = plan_value(&e->plan, m, key_option);
    if (m->role != ROLE_DATABASE || !e->like.has_settings || other->pg_tls != CONFIG_TLS_VERIFY)
        return;
    if (cert != NULL && key != NULL)
        output_notice(out, text("%s needs its own TLS certificate before it can start", m->name),
                      text("On its host, install the certificate as \"%s\" and the key as \"%s\". User %s "
                           "must own the key.",
                           cert, key, other->user));
    else
        output_notice(
            out, text("%s has no TLS certificate yet, but the other database servers require one", m->name),
            text("Before you start the member, set its own certificate and key in its node.conf: %s and %s.",
                 option, key_option));
}

/* --sign: nothing secret is in the folder. */
static void tell_secrets(struct output *out, const struct enlist *e)
{
    const struct plan_member *m = &e->plan.members[0];
    for (int kind = 0; e->sign != NULL && kind < BESIDE_COUNT; kind++)
        if (plan_has_beside(&e->plan, m, (enum beside_kind)kind) &&
            extra_files_is_secret(&e->plan.beside, (enum beside_kind)kind))
            output_notice(out,
                          text("the directory of %s does not include %s, because that file contains a secret",
                               m->name, beside_rows[kind].file),
                          text("Create that file in the member directory on the new host, with the "
                               "contents that %s uses.",
                               e->like.settings.member));
}

/* The member's line, after the revocation of the one that it replaces.  The members take both or neither. */
static void sign_lines(char lines[static 2 * ROSTER_LINE_SIZE], const struct order *o, const struct cluster_member *m,
                       member_id replaces, const struct key *root)
{
    const struct cluster_member *old = cluster_member(&o->cluster, replaces);
    size_t n = 0;
    if (old != NULL && !old->member.revoked) {
        roster_sign_revocation(lines, &o->cluster, replaces, o->roster.version + 1, root);
        n = strlen(lines);
        lines[n++] = '\n';
    }
    roster_sign_member(lines + n, &o->cluster, m, o->roster.version + 1, root);
}

static int enlist(struct order *o, struct enlist *e, struct made *made, const struct key *root)
{
    static struct certificate decided;
    static struct voter_chain chain;
    static char roster[ROSTER_MAX + 2 * ROSTER_LINE_SIZE + 32], line[2 * ROSTER_LINE_SIZE];
    struct plan_member *m = &e->plan.members[0];
    struct newcomer from = {.made = made, .decided = &decided, .roster_text = roster, .elsewhere = e->sign != NULL};
    struct problem err = {0};
    json_auto_t *answer = NULL;
    char *pass = NULL, *cluster_text = NULL;
    made->cluster = o->cluster;
    int code = client_ask(&o->client, json_pack("{s:s,s:b}", "command", "roster", "record", 1), &answer);
    if (code == EXIT_OK)
        code = read_record(o, answer, &decided);
    if (code == EXIT_OK)
        code = voter_steps_collect(o, decided.proposal.ballot, &chain);
    if (code != EXIT_OK)
        return code;
    from.chain = chain.steps;
    from.n_chain = chain.n;
    struct cluster_member *newcomer = make_member(made, m->name, m->role, m->site);
    if (e->sign && !rekey_read_join(e->sign, newcomer->member.key, &err))
        return output_problem(&o->x->out, EXIT_REFUSED, &err);
    make_addresses(newcomer, m);
    newcomer->until = e->valid_s > 0 ? rekey_until(e->valid_s) : 0;
    cluster_certify(&made->cluster, newcomer, root);
    sign_lines(line, o, newcomer, e->replaces, root);
    if (!rootkey_would_be_taken(o, line, &err)) /* before files are written for it */
        return output_problem(&o->x->out, EXIT_REFUSED, &err);
    from.roster_len = roster_text(&o->roster, roster);
    from.roster_len += (size_t)snprintf(roster + from.roster_len, 2 * ROSTER_LINE_SIZE + 32, "%s%s\n",
                                        from.roster_len ? "" : "pgmesh-roster 1\n", line);
    bool good = (m->role == ROLE_WITNESS || (pass = read_pass(e, m->role, &from.pass_len, &err)) != NULL) &&
                (cluster_text =
                     file_read(o->client.cluster_file, FILE_TEXT, FILE_TEXT_MAX, &from.cluster_len, &err)) &&
                make_node_conf(made, &e->plan, 0, false, &err);
    from.pass = pass;
    from.cluster_text = cluster_text;
    good = good && make_write_one(&from, &err);
    if (pass)
        keys_wipe(pass, from.pass_len);
    free(pass);
    free(cluster_text);
    if (!good)
        return output_problem(&o->x->out, EXIT_REFUSED, &err);
    inherit_report_needs(&o->x->out, &e->like, &e->plan);
    tell_certificate(&o->x->out, e);
    tell_secrets(&o->x->out, e);
    if (e->invitation.valid_s)
        code = invitation_leave(o, &e->invitation, e->plan.out, newcomer, root);
    if (code == EXIT_OK && (code = client_roster_add(&o->client, line)) == EXIT_OK &&
        m->role == ROLE_DATABASE)
        code = give_place(o, e, newcomer->member.id, m->name);
    if (rootkey_was_refused(o, code) && cluster_member(&o->cluster, newcomer->member.id) == NULL)
        make_remove(e->plan.out); /* Its key belongs to nobody, and would be in the way of the next attempt. */
    if (code == EXIT_OK && e->replaces != MEMBER_NONE)
        revocation_name_secrets(o, text("the old %s", m->name), m->role);
    if (code != EXIT_OK)
        invitation_undo(o, &e->invitation, root);
    else if (e->invitation.valid_s)
        invitation_tell(o, &e->invitation);
    else if (!e->start)
        tell_next(o, e, e->sign != NULL);
    return code;
}

/* Where the new host finds this command: at an address of a member that is on this host. */
static bool find_place(const struct cluster *c, struct address *at)
{
    for (int i = 0; i < c->n; i++)
        for (int a = 0; a < c->members[i].n_mesh; a++)
            if (!c->members[i].member.revoked && listen_check_is_assigned(c->members[i].mesh[a].host)) {
                *at = (struct address){.port = DOOR_PORT};
                snprintf(at->host, sizeof at->host, "%s", c->members[i].mesh[a].host);
                return true;
            }
    return false;
}

/* The new host fetches the folder from here. */
static int hand_over(struct order *o, struct enlist *e)
{
    static struct door door;
    const struct plan_member *m = &e->plan.members[0];
    struct output *out = &o->x->out;
    struct address at;
    struct problem err = {0};
    bool is_here = find_place(&o->cluster, &at);
    if (e->replaces != MEMBER_NONE)
        output_text(out, 2, "the old key of %s is revoked", m->name);
    else
        output_text(out, 2, "%s is a member of cluster %s", m->name, o->cluster.name);
    e->by_hand = !is_here && e->replaces != MEMBER_NONE;
    if (e->by_hand) {
        tell_next(o, e, false);
        return EXIT_OK;
    }
    bool open = is_here ? join_server_open(&door, &at, &err)
                                             : problem_fact(&err,
                                                     "cannot offer a join token, because no member of the "
                                                     "cluster is on this host");
    if (!open)
        output_problem(out, EXIT_REFUSED, &err);
    if (open) {
        door.cluster = o->cluster.name;
        door.guests[0] = (struct door_guest){
            .name = m->name, .folder = e->plan.out, .addresses = m->mesh, .n_addresses = m->n_mesh};
        door.n = 1;
        invite_token_make(&door.token, o->cluster.root);
        join_server_tell(out, &door, &at);
        open = join_server_serve(&door, out);
        join_server_close(&door);
    }
    if (!open) { /* by hand, then */
        output_text(out, 2, "To continue with a new token, run the same command again. Alternatively, "
                            "install the member by hand:");
        tell_next(o, e, false);
        return EXIT_REFUSED;
    }
    return EXIT_OK;
}

/* The same member, made by the same command that was ended before its work was done; NULL: none. */
static const struct cluster_member *find_begun(const struct order *o, const struct enlist *e)
{
    const struct plan_member *m = &e->plan.members[0];
    const struct cluster_member *known = cluster_find(&o->cluster, m->name);
    const struct view_member *seen = view_find(&o->view, m->name);
    if (known == NULL || known->member.revoked || known->member.role != m->role ||
        !address_equal(&known->mesh[0], &m->mesh[0]))
        return NULL;
    /* The directory of a member from "init" has a vote file that says the cluster is new. */
    bool waits = known - o->cluster.members >= o->cluster.n_first && access(text("%s/member.key", e->plan.out), F_OK) == 0;
    return waits || (seen != NULL && seen->heard) ? known : NULL;
}

/* What is left: its place, its folder's way to the host, its vote. */
static int bring_in(struct order *o, struct enlist *e, const struct cluster_member *begun)
{
    const struct plan_member *m = &e->plan.members[0];
    struct problem err = {0};
    struct key key;
    int code = EXIT_OK;
    if (begun != NULL && m->role == ROLE_DATABASE)
        code = give_place(o, e, begun->member.id, m->name);
    const char *file = text("%s/member.key", e->plan.out);
    const struct view_member *seen = begun != NULL ? view_find(&o->view, m->name) : NULL;
    bool runs = seen != NULL && seen->heard; /* A copy of its directory must not go to a second host. */
    if (code == EXIT_OK && !runs && access(file, F_OK) == 0) {
        bool good = keys_read(file, &key, &err) &&
                    (begun == NULL || memcmp(key.public, begun->member.key, KEY_SIZE) == 0 ||
                     problem_fact(&err, "\"%s\" is not the key of %s", file, m->name));
        keys_wipe(&key, sizeof key);
        code = !good                ? output_problem(&o->x->out, EXIT_REFUSED, &err)
               : e->deliver != NULL ? e->deliver(o, e)
                                    : hand_over(o, e);
    }
    /* The roster has got its line meanwhile. */
    if (code == EXIT_OK && (begun = cluster_find(&o->cluster, m->name)) == NULL &&
        (code = client_roster(&o->client, &o->roster, &o->cluster)) == EXIT_OK)
        begun = cluster_find(&o->cluster, m->name);
    if (code != EXIT_OK || m->role == ROLE_OBSERVER || e->no_vote || begun == NULL)
        return code;
    return voters_admit(o, begun->member.id, m->name);
}

/* A new witness gets the cluster's log, unless the command says otherwise.  A member of release 0.5 knows the size
 * only from the witness's last heartbeat. */
static bool plan_witness_log(const struct order *o, struct plan *p, struct problem *err)
{
    struct plan_member *m = &p->members[0];
    long long bytes = FIELD_NUMBER(o->view.json, keep_wal_bytes, FIELD_NUMBER(o->view.log.json, size_bytes, 0));

    if (m->role != ROLE_WITNESS || bytes <= 0 || plan_value(p, m, "keep_wal") != NULL)
        return true;

    output_text(&o->x->out, 2, "%s will keep up to %s of WAL, and needs TCP port %u open to the database servers.",
                m->name, text_bytes(bytes), wal_log_port(m->mesh[0].port));
    return plan_put_value(m, "keep_wal", text("%lldMB", bytes >> 20), err);
}

int enlist_run(struct order *o, struct enlist *e)
{
    static struct made made;
    struct key root;
    struct problem err = {0};
    e->plan.cluster = o->cluster.name;
    const struct cluster_member *begun = e->start ? find_begun(o, e) : NULL;
    if (begun != NULL)
        return bring_in(o, e, begun);
    int code = check_new(o, &e->plan.members[0], e->replaces);
    if (code == EXIT_OK &&
        (!make_target_free(e->plan.out, &err) || !plan_place_data(&e->plan, &e->plan.members[0], &err) ||
         !inherit_check_data(&e->like, &e->plan, &o->cluster, &err) || !plan_witness_log(o, &e->plan, &err)))
        code = output_problem(&o->x->out, EXIT_REFUSED, &err);
    if (code == EXIT_OK && e->root_signs == NULL)
        code = order_unlock(o);
    if (code == EXIT_OK)
        code = rootkey_of(o, &e->root_key, &root);
    if (code == EXIT_OK) {
        memset(&made, 0, sizeof made);
        if ((code = compaction_make_room(o, &root, COMPACTION_FOR_SERVER)) == EXIT_OK)
            code = enlist(o, e, &made, &root);
        make_close(&made);
        keys_wipe(&root, sizeof root);
    }
    return code == EXIT_OK && e->start ? bring_in(o, e, NULL) : code;
}

int enlist_member(struct order *o, struct enlist *e)
{
    struct problem err = {0};
    struct inspect *x = o->x;
    if (e->plan.out == NULL)
        return usage(x, "no output directory was specified", "Specify where to create the new member's directory with "
                                              "--out DIR.");
    e->plan.cluster = "";
    if (!inherit_take_settings(&e->like, &e->plan, &err) || !plan_check_one(&e->plan, &err))
        return output_problem(&x->out, EXIT_USAGE, &err);
    int code = order_look(o, x);
    return code == EXIT_OK ? enlist_run(o, e) : code;
}

/* ---- revocation -------------------------------------------------------------------------------------------------------- */

int enlist_revoke(struct order *o, struct inspect *x, const char *name, const struct rootkey *root_key)
{
    int code = order_look(o, x);
    if (code != EXIT_OK)
        return code;
    const struct cluster_member *m = order_target(o, name, false, &code);
    if (m == NULL)
        return code;

    const struct member old = m->member;
    json_auto_t *pending = NULL;
    if ((code = rootkey_revoke(o, root_key, old.id)) != EXIT_OK ||
        (code = revocation_confirm(o, name, &pending)) != EXIT_OK)
        return code;

    output_text(&x->out, 2, "the member's certificate is revoked%s",
                revocation_is_everywhere(pending) ? ": every member refuses its key" : "");
    revocation_name_secrets(o, name, old.role);
    return EXIT_OK;
}
