/* replace.c: see replace.h. */
#include "mesh/cli/members/replace.h"

#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "mesh/cli/common/stand_in.h"
#include "mesh/cli/members/compaction.h"
#include "mesh/cli/members/voter_steps.h"
#include "mesh/cli/spec/address_check.h"
#include "mesh/cli/spec/make.h"
#include "mesh/cli/spec/voters.h"
#include "mesh/core/state/log_view.h"
#include "mesh/io/client/answer_code.h"
#include "mesh/io/cluster/roster_parameters.h"
#include "mesh/io/system/status_text.h"
#include "mesh/io/system/json_fields.h"

enum {
    POLL_MS = 250,
    UP_MS = 120000,    /* the default of --timeout; a command that gives up can be repeated */
    RUNNING_MS = 2000, /* A member that was heard this recently may only have stalled. */
    SPEC_SIZE = 2048
};

/* The earlier members of that name that the record still has. */
struct predecessors {
    int n;
    member_id id[VOTERS_MAX + DATABASES_MAX];
    bool vote; /* One of them has a vote, or has just lost it to this command. */
};

struct last_change {
    struct voters before, after;
};

static struct stand_in stand_in;

static int read_record(struct order *o, struct record *record)
{
    static struct certificate cert;
    json_auto_t *answer = NULL;
    int code = client_ask(&o->client, json_pack("{s:s,s:b}", "command", "roster", "record", 1), &answer);
    if (code == EXIT_OK && !status_read_certificate(&cert, answer))
        code = output_fail(&o->x->out, EXIT_REFUSED, "the member did not report its cluster state", NULL,
                           "Check that the member runs the same pgmesh version as this command.");
    *record = cert.proposal.record;
    return code;
}

static void note_change(const struct order *o, const struct step *step, void *arg)
{
    struct last_change *change = arg;

    (void)o;
    if (!voters_same(&change->after, &step->record.voters))
        *change = (struct last_change){.before = change->after, .after = step->record.voters};
}

static bool is_listed(const struct voters *voters, member_id id)
{
    for (int i = 0; i < voters->n; i++)
        if (voters->v[i].id == id)
            return true;
    return false;
}

static bool differ_by(const struct voters *more, const struct voters *fewer, member_id id)
{
    return more->n == fewer->n + 1 && is_listed(more, id) && !is_listed(fewer, id);
}

static int find_predecessors(struct order *o, const struct record *r, const char *name,
                             struct predecessors *found)
{
    const struct cluster *c = &o->cluster;
    const struct cluster_member *newest = cluster_find(c, name);
    const struct view_member *seen = view_find(&o->view, name);
    struct last_change change = {.after = c->first.voters};
    int code = voter_steps_visit(o, note_change, &change);

    *found = (struct predecessors){0};
    for (const struct cluster_member *m = c->members; m < c->members + c->n; m++) {
        if (strcmp(m->member.name, name) != 0 || m == newest)
            continue;

        bool votes = record_voter(r, m->member.id) != NULL;
        if (votes || record_is_database(r, m->member.id))
            found->id[found->n++] = m->member.id;

        /* The command may have stopped after taking the old vote, or before the new member could use its own. */
        bool was_moving = differ_by(&change.before, &change.after, m->member.id) ||
                          differ_by(&change.after, &change.before, newest->member.id);
        found->vote = found->vote || votes || (was_moving && seen != NULL && !seen->votes);
    }
    return code;
}

/* The state alone would miss a database outside the record, and a member that stalls for a moment. */
static bool is_running(const struct view_member *m)
{
    return m != NULL && m->state != MEMBER_REVOKED &&
           (m->heard || (m->heard_ms >= 0 && m->heard_ms < RUNNING_MS));
}

/* ---- checks ---------------------------------------------------------------------------------------------------------- */

/* A revocation is final, so the old member must not be needed for its data or its vote. */
static int check_cluster(struct order *o, const struct cluster_member *old, const struct record *record)
{
    struct output *out = &o->x->out;
    const char *name = old->member.name;
    const struct view_member *primary = view_find(&o->view, o->view.primary);

    if (is_running(view_find(&o->view, name)))
        return output_fail(out, EXIT_REFUSED, text("cannot replace %s: it is running", name), NULL,
                           text("%s first. If you only want to clone its data again, use \"pgmesh reinit\" "
                                "instead.",
                                old->member.id == record->primary ? "Switch over and stop it" : "Stop it"));
    if (old->member.id == record->primary)
        return output_fail(
            out, EXIT_NO_PRIMARY, text("cannot replace %s: it is still the primary", name),
            "No standby has taken over, so the primary may have the only copy of some commits.",
            "See docs/runbooks/standby-not-promoted.md.");

    if (!view_quorum(&o->view) || primary == NULL || !primary->heard || primary->postgres != PG_PRIMARY)
        return output_fail(
            out, EXIT_NO_PRIMARY, text("cannot replace %s: there is no working primary", name),
            "The cluster may still need that member's data or vote.",
            "\"pgmesh status\" shows why. If most voters are lost, see docs/runbooks/lost-majority.md.");

    if (FIELD_IS(o->view.log.json, last_base, name))
        return output_fail(out, EXIT_REFUSED, text("replacing %s would stop writes until it is cloned", name),
                           "The witness stands in, and only that server's data could replay its log.",
                           LOG_VIEW_BASE_HINT);

    if (old->member.role == ROLE_DATABASE && record->n_databases == DATABASES_MAX)
        return output_fail(
            out, EXIT_REFUSED,
            text("cannot replace %s: the cluster has the maximum number of database servers", name), NULL,
            text("Run \"pgmesh member remove %s\" first.", name));
    return EXIT_OK;
}

/* ---- the new member's settings ------------------------------------------------------------------------------------------ */

static void put_addresses(struct text *spec, const char *prefix, const struct address *at, int n)
{
    char printed[ADDRESS_TEXT_SIZE];
    for (int i = 0; i < n; i++)
        text_put(spec, ",%s%s", i == 0 ? prefix : "", address_print(printed, &at[i]));
}

static bool plan_addresses(struct plan *p, const struct cluster_member *old, const char *addresses,
                           struct problem *err)
{
    char room[SPEC_SIZE];
    struct text spec = {.at = room, .size = sizeof room};
    text_put(&spec, "%s,%s,%s", old->member.name, cluster_role_name(old->member.role), old->member.site);
    if (addresses != NULL) {
        text_put(&spec, ",%s", addresses);
    } else {
        put_addresses(&spec, "", old->mesh, old->n_mesh);
        put_addresses(&spec, "pg=", old->pg, old->n_pg);
        put_addresses(&spec, "app=", &old->app, old->has_app);
    }
    return plan_member_add(p, room, text("%.60s", addresses != NULL ? addresses : old->member.name), err);
}

static bool set_default(struct plan *p, const char *option, const char *value, struct problem *err)
{
    return plan_value(p, &p->members[0], option) != NULL || plan_set(p, text("%s=%s", option, value), err);
}

/* The old node.conf is gone, but the last heartbeat tells what the standby was for.  Maintenance mode hides that. */
static bool plan_purpose(struct plan *p, const struct view_member *old, struct problem *err)
{
    if (old == NULL || !old->is_database || old->heard_ms < 0 || FIELD_FLAG(old->json, maintenance))
        return true;
    long long priority = FIELD_NUMBER(old->json, priority, 0);
    if (old->delay_ms > 0)
        return set_default(p, "delay", text("%lldms", old->delay_ms), err) &&
               (old->takes_readers || set_default(p, "readers", "off", err));
    return (priority == 0 ? set_default(p, "candidate", "off", err)
                          : set_default(p, "priority", text("%lld", priority), err)) &&
           (old->confirms || set_default(p, "confirms", "off", err)) &&
           (old->takes_readers || set_default(p, "readers", "off", err));
}

/* Without --like, the settings are those of the member queried. */
static bool open_local_settings(struct order *o, struct enlist *e, enum role role, struct problem *err)
{
    static char folder[CLIENT_PATH];
    const struct view_member *self = view_find(&o->view, o->view.self);
    if (e->like.folder != NULL)
        return true;

    snprintf(folder, sizeof folder, "%s", o->client.sockets[o->client.answering]);
    char *state = strstr(folder, "/state/control.sock");
    if (state != NULL)
        *state = '\0';
    else
        snprintf(folder, sizeof folder, "/etc/pgmesh/%s", o->view.self);

    bool suits = role == ROLE_WITNESS || (self != NULL && self->is_database);
    if (suits && access(text("%s/node.conf", folder), R_OK) == 0)
        return inherit_open(&e->like, folder, err);
    if (role == ROLE_WITNESS)
        return true;

    problem_fact(err,
                 "could not find the directory of a database server to copy the settings and passwords from");
    return problem_hint(err, "Run this as root on a database server's host, or specify --like DIR.");
}

static int plan_successor(struct order *o, struct enlist *e, const struct cluster_member *old,
                          const char *addresses)
{
    static char folder[NAME_SIZE + 16];
    struct cluster_member at = {.member = old->member};
    struct problem err = {0};
    snprintf(folder, sizeof folder, "%s.replacement", old->member.name);
    if (e->plan.out == NULL)
        e->plan.out = folder;
    e->plan.cluster = o->cluster.name;
    if (!plan_addresses(&e->plan, old, addresses, &err) ||
        !plan_purpose(&e->plan, view_find(&o->view, old->member.name), &err) ||
        !open_local_settings(o, e, old->member.role, &err))
        return output_problem(&o->x->out, EXIT_USAGE, &err);

    e->like.drops_role = strcmp(e->like.settings.member, old->member.name) != 0;
    if (!inherit_take_settings(&e->like, &e->plan, &err) || !plan_check_one(&e->plan, &err))
        return output_problem(&o->x->out, EXIT_USAGE, &err);
    make_addresses(&at, &e->plan.members[0]);
    return address_check_peers(&o->cluster, &at, &err) ? EXIT_OK
                                                       : output_problem(&o->x->out, EXIT_REFUSED, &err);
}

/* ---- the record ----------------------------------------------------------------------------------------------------------- */

static int await_successor(struct order *o, const char *name)
{
    unsigned limit = o->x->timeout_ms != 0 ? o->x->timeout_ms : UP_MS;
    output_text(&o->x->out, 2,
                "Waiting until %s is up. If you interrupt this, repeat the command to continue.", name);
    fflush(o->x->out.to);
    for (unsigned waited = 0; waited < limit; waited += POLL_MS) {
        const struct view_member *m = order_find_member(o, name);
        if (o->status == NULL)
            return EXIT_NO_CONTACT;
        if (m != NULL && m->heard)
            return EXIT_OK;
        poll(NULL, 0, POLL_MS);
    }
    return output_fail(&o->x->out, EXIT_REFUSED, text("the replacement for %s is not up yet", name),
                       "The new member's log may show why. On its host, see journalctl -u 'pgmesh-*'.",
                       "When \"pgmesh status\" shows it as up, repeat the command.");
}

/* These refusals end by themselves once the new member has caught up. */
static bool is_temporary(enum answer_code code)
{
    return code == ANSWER_MEMBER_UNFIT || code == ANSWER_TOO_FEW_STANDBYS ||
           code == ANSWER_NO_STANDBY_ELSEWHERE || code == ANSWER_OTHER_OPERATION;
}

/* A clone may take hours, so the only limit is that the new member stays up. */
static int change_record(struct order *o, enum command_kind kind, member_id target, const char *name)
{
    bool told = false;
    o->command = (struct command){.kind = kind, .target = target};
    const char *deed = "remove the old";
    if (kind == COMMAND_VOTE_GIVE)
        deed = "give a vote to the new";
    else if (kind == COMMAND_VOTE_TAKE)
        deed = "remove the vote of the old";
    snprintf(o->deed, sizeof o->deed, "%s %s", deed, name);

    for (;;) {
        o->quiet = o->trying = true;
        int code = order_give(o);
        if (code == EXIT_OK || o->final == NULL)
            return code;
        if (!is_temporary(answer_code_read(o->final)) || !is_running(order_find_member(o, name)))
            return order_tell_refusal(o);

        if (kind == COMMAND_MEMBER_REMOVE && !told)
            output_text(&o->x->out, 2, "Waiting until %s has cloned the data and can acknowledge commits.",
                        name);
        fflush(o->x->out.to);
        told = true;

        code = stand_in_keep(&stand_in, o);
        if (code != EXIT_OK)
            return code;
        poll(NULL, 0, POLL_MS);
    }
}

static int change_all(struct order *o, enum command_kind kind, const struct predecessors *old,
                      const char *name)
{
    int code = EXIT_OK;
    for (int i = 0; i < old->n && code == EXIT_OK; i++)
        code = change_record(o, kind, old->id[i], name);
    return code;
}

/* The old vote goes first.  It can never be cast, so beside the new one it would only raise the quorum. */
static int move_vote(struct order *o, const struct predecessors *old, const struct cluster_member *successor)
{
    const char *name = successor->member.name;
    int code = change_all(o, COMMAND_VOTE_TAKE, old, name);
    return code == EXIT_OK ? change_record(o, COMMAND_VOTE_GIVE, successor->member.id, name) : code;
}

static int take_over(struct order *o, const struct predecessors *old, const struct cluster_member *successor,
                     bool no_vote)
{
    const char *name = successor->member.name;
    int code = EXIT_OK;
    if (old->n == 0 && !old->vote && !no_vote && successor->member.role != ROLE_OBSERVER)
        code = voters_admit(o, successor->member.id, name);
    if (code == EXIT_OK && old->vote && !no_vote)
        code = move_vote(o, old, successor);
    if (code == EXIT_OK && (successor->member.role == ROLE_DATABASE || no_vote))
        code = change_all(o, COMMAND_MEMBER_REMOVE, old, name);
    return code;
}

/* Temporary admins are added only once the new member is up, because the wait for it can be long. */
static int finish(struct order *o, const char *name, bool no_vote, const struct key *root)
{
    static struct record record;
    int code = client_roster(&o->client, &o->roster, &o->cluster);
    if (code == EXIT_OK)
        code = read_record(o, &record);
    if (code != EXIT_OK)
        return code;

    const struct cluster_member successor = *cluster_find(&o->cluster, name);
    struct predecessors old;
    code = find_predecessors(o, &record, name, &old);
    if (code == EXIT_OK)
        code = await_successor(o, name);
    if (code != EXIT_OK)
        return code;

    if (root != NULL)
        code = stand_in_begin(&stand_in, o, root, true);
    if (code == EXIT_OK)
        code = take_over(o, &old, &successor, no_vote);
    if (root != NULL)
        code = stand_in_end(&stand_in, o, code);

    if (code == EXIT_WAITS)
        output_notice(&o->x->out,
                      text("the new %s has been added, but removing the old member requires approval by a "
                           "second admin",
                           name),
                      "Repeat this command with --root-key FILE, or after a second admin has approved the "
                      "removal.");
    if (code == EXIT_OK)
        output_tone(&o->x->out, TONE_GOOD, 2, "%s was replaced%s", name,
                    old.vote && !no_vote ? ", and is a voter" : "");
    return code;
}

/* ---- the command ------------------------------------------------------------------------------------------------------------ */

/* The root key signs the commands too if no operator key is at hand, or if one admin would not be enough. */
static int unlock(struct order *o, struct enlist *e, struct key *root)
{
    cluster_judge_persons(&o->cluster, time(NULL));
    if (e->root_key.file == NULL || (order_has_key(o) && !parameters_take_two(&o->cluster)))
        return order_unlock(o);
    e->root_signs = root;
    int code = rootkey_of(o, &e->root_key, root);
    if (code == EXIT_OK)
        output_text(&o->x->out, 2,
                    "The root key signs all steps, through temporary admins that it revokes afterwards.");
    return code;
}

static bool has_variable(const char *name, const char *value)
{
    const char *found = getenv(name);
    return found != NULL && strcmp(found, value) == 0;
}

/* The Ansible role installs the member and repeats the command itself, and stops at any failure.  Its released version
 * passes no option that says so, but it can be recognized by the environment that its module pgmesh_command sets. */
static bool is_run_by_role(void)
{
    return has_variable("PGMESH_KEY_CACHE", "off") && has_variable("PGMESH_OPERATOR_KEY", "") &&
           has_variable("COLUMNS", "1000");
}

static int report_unfinished(struct order *o, const char *name)
{
    if (is_run_by_role())
        return EXIT_OK;

    return output_fail(&o->x->out, EXIT_REFUSED, text("the replacement of %s is not finished", name),
                       "No join token can be offered, because no member of the cluster is on this host.",
                       "Install the new member as shown above, and then repeat the command.");
}

static int replace(struct order *o, struct enlist *e, const char *name, const char *addresses,
                   struct key *root)
{
    static struct record record;
    int code = EXIT_OK;
    const struct cluster_member *old = order_target(o, name, false, &code);
    if (old == NULL)
        return code;

    struct predecessors earlier;
    code = read_record(o, &record);
    if (code == EXIT_OK)
        code = find_predecessors(o, &record, name, &earlier);
    if (code != EXIT_OK)
        return code;

    /* A running member that still has predecessors is the result of an interrupted run, which is resumed. */
    if (is_running(view_find(&o->view, name)) && (earlier.n > 0 || earlier.vote)) {
        code = unlock(o, e, root);
        return code == EXIT_OK ? finish(o, name, e->no_vote, e->root_signs) : code;
    }

    code = check_cluster(o, old, &record);
    if (code == EXIT_OK)
        code = plan_successor(o, e, old, addresses);
    if (code != EXIT_OK)
        return code;

    if (e->root_key.file == NULL)
        return usage(o->x, "the root key is required to revoke the old key and sign the new one",
                     "Specify it with --root-key FILE.");
    compaction_warn_of_hosts(o, "replaced members");

    /* The new member is added without a vote, because the old vote has to go first. */
    bool no_vote = e->no_vote;
    e->replaces = old->member.id;
    e->start = e->no_vote = true;
    code = unlock(o, e, root);
    if (code == EXIT_OK)
        code = enlist_run(o, e);
    if (code != EXIT_OK)
        return code;
    return e->by_hand ? report_unfinished(o, name) : finish(o, name, no_vote, e->root_signs);
}

int replace_member(struct order *o, struct enlist *e, const char *name, const char *addresses)
{
    struct inspect *x = o->x;
    if (e->sign != NULL || e->plan.no_vote_file || x->out.json)
        return usage(x, "\"member replace\" cannot be used with --sign, --no-vote-file or --output json",
                     NULL);
    int code = order_look(o, x);
    static struct key root;
    if (code == EXIT_OK)
        code = replace(o, e, name, addresses, &root);
    keys_wipe(&root, sizeof root);
    return code;
}
