#include "mesh/http/api/order.h"

#include "mesh/http/api/answer.h"
#include "mesh/io/client/answer_code.h"
#include "mesh/io/util/clock.h"
#include "mesh/io/client/command_sign.h"
#include "mesh/io/system/json_fields.h"
#include "mesh/io/system/log.h"
#include "mesh/io/util/timestamp.h"

#include <stdlib.h>
#include <string.h>

enum order_state { IDLE, SENT, PAUSING, LOOKING, RESTARTS, CLAIMED, RESTING };

enum { RESTART_CHANGES = 3 }; /* no restart is done with fewer changes of the record */
#define YEAR_US (366 * VIEW_DAY_US)

struct order {
    struct http *http;
    order_told *told;
    void *arg;
    enum order_state state;
    struct command command;
    bool shortened; /* the reason */
    unsigned losses; /* enum planned_loss */
    int tries;
    instant again;
    long long version; /* of the record on which it was given */
    bool seen;         /* a restart: the member has heard of it */
    instant late;      /* likewise: when it is no longer waited for */
    json_t *progress;
    void (*resume)(void); /* RESTING */
    char who[160]; /* "alice (operator) from 10.0.0.5" */
    char deed[96]; /* "switch over to db2" */
};

bool order_open(struct http *h, order_told *told, void *arg)
{
    struct order *o = h->order = calloc(1, sizeof *o);
    if (o == NULL)
        return false;
    *o = (struct order){.http = h, .told = told, .arg = arg};
    return true;
}

/* ---- its end -------------------------------------------------------------------------------------------------------- */

static void finish(struct order *o, struct reply *reply, bool done, const char *text)
{
    o->http->counters.orders_failed += !done;
    log_event(done ? LOG_LEVEL_INFO : LOG_LEVEL_WARNING, "http-order-done", "%s: %s: %s: %s", o->who, o->deed,
              done ? "done" : "refused", text);
    o->state = IDLE;
    json_decrefp(&o->progress);
    o->told(o->arg, reply);
}

static void end_broken(struct order *o, const char *why)
{
    struct reply reply = {0};
    answer_error(&reply, 504, "no_contact", "the member did not report the result of the command", why,
                 "The command may have been executed. Check /failover/status before you repeat it.");
    finish(o, &reply, false, why);
}

static void end_refused(struct order *o, json_t *final)
{
    static const struct {
        unsigned status;
        const char *code;
    } answers[] = {[REFUSAL_OTHER] = {409, "refused"},
                   [REFUSAL_NO_PRIMARY] = {503, "no_primary"},
                   [REFUSAL_PERMISSION] = {403, "permission"},
                   [REFUSAL_WAITS] = {409, "waits"}};
    if (answer_code_read(final) == ANSWER_RESULT_UNKNOWN) {
        end_broken(o, FIELD_TEXT(final, detail));
        return;
    }
    enum command_refusal why = command_sign_refusal(final);
    struct reply reply = {0};
    const char *error = FIELD_TEXT(final, error), *sentence = json_message(final);
    char fact[320];
    snprintf(fact, sizeof fact, "cannot %s: %s", o->deed,
             *sentence != '\0' ? sentence
             : *error != '\0'  ? error
                               : "refused");
    answer_error(&reply, answers[why].status, answers[why].code, fact, FIELD_TEXT(final, detail),
                 FIELD_TEXT(final, hint));
    const char *reason = answer_code_name(answer_code_read(final));
    if (reason != NULL)
        json_object_set_new(FIELD(reply.json, error), "reason", json_string(reason));
    finish(o, &reply, false, fact);
}

static void end_done(struct order *o, json_t *final, unsigned status)
{
    const char *text = FIELD_TEXT(final, text), *detail = FIELD_TEXT(final, detail);
    struct reply reply = {.status = status};
    if (o->shortened)
        json_array_insert_new(o->progress, 0,
                              json_string("the \"reason\" text was too long and has been truncated; the "
                                          "log of pgmesh-http has the full text"));
    order_losses_add(o->progress, o->losses);
    reply.json = json_pack("{s:b, s:s, s:s?, s:s, s:I, s:O, s:s?}", "done", 1, "command", o->deed, "code",
                           answer_code_name(answer_code_read(final)), "text", text, "term",
                           (json_int_t)o->command.term, "progress", o->progress, "detail",
                           *detail != '\0' ? detail : NULL);
    if (o->command.when != 0) {
        char when[CLOCK_TEXT_SIZE];
        json_object_set_new(reply.json, "at",
                            json_string(clock_print(when, (int64_t)o->command.when * 1000000)));
    }
    finish(o, &reply, true, text);
}

/* ---- its way -------------------------------------------------------------------------------------------------------- */

static bool take_final(void *arg, json_t *answer, const char *why)
{
    struct order *o = arg;
    if (answer == NULL) {
        end_broken(o, why);
        return true;
    }
    if (FIELD(answer, error) == NULL && !FIELD_FLAG(answer, final)) {
        if (*FIELD_TEXT(answer, text) != '\0')
            json_array_append_new(o->progress, json_string(FIELD_TEXT(answer, text)));
        return false;
    }
    enum command_again again = json_array_size(o->progress) == 0 && o->tries < ORDER_TRIES
                                   ? command_sign_again(answer)
                                   : COMMAND_FINAL;
    if (again != COMMAND_FINAL) {
        o->state = PAUSING;
        o->again = instant_add(clock_now(), span_ms(again == COMMAND_AGAIN ? 1 : ORDER_PAUSE_MS));
    } else if (FIELD_FLAG(answer, done) && o->command.kind == COMMAND_RESTART && o->command.when == 0) {
        o->state = RESTARTS;
        o->seen = false;
        o->again = clock_now();
        o->late = instant_add(o->again, span_ms(ORDER_TIMEOUT_MS));
    } else if (FIELD_FLAG(answer, done)) {
        end_done(o, answer, o->command.when != 0 ? 202 : 200);
    } else {
        end_refused(o, answer);
    }
    return true;
}

static bool sign_and_send(struct order *o, const json_t *status, instant now)
{
    const struct http *h = o->http;
    o->command.term = (uint64_t)FIELD_NUMBER(status, term, 0);
    o->version = FIELD_NUMBER(status, version, 0);
    if (!command_sign_base(&o->command.base, status))
        return false;
    json_t *request = command_sign_request(&o->command, h->cluster, h->signer, &h->key);
    o->tries++;
    o->state = SENT;
    return request != NULL && member_ask(h->line, request, ORDER_TIMEOUT_MS, take_final, o, now);
}

static bool take_look(void *arg, json_t *answer, const char *why)
{
    struct order *o = arg;
    if (answer == NULL || !sign_and_send(o, answer, clock_now()))
        end_broken(o, why != NULL ? why : "The member did not report its cluster state.");
    return true;
}

static void end_stopped(struct order *o, const char *why)
{
    struct reply reply = {0};
    answer_error(&reply, 503, "refused", "the restart was aborted", why,
                 "If a server does not start, see state/postgresql.log on its host.");
    finish(o, &reply, false, why);
}

/* The record keeps the order until it is done. */
static bool take_restart(void *arg, json_t *answer, const char *why)
{
    struct order *o = arg;
    const char *error = FIELD_TEXT(answer, error); /* as of a member that stops */
    if (*error != '\0')
        answer = NULL, why = error;
    const json_t *planned = FIELD(answer, planned);
    bool ours = (FIELD_NUMBER(planned, id, -1) | WORK_SECOND_ROUND) == ((uint32_t)o->command.id | WORK_SECOND_ROUND);
    bool done = answer != NULL && !ours, late = instant_due_any(clock_now(), o->late);
    o->seen = o->seen || ours || FIELD_NUMBER(answer, version, 0) > o->version + RESTART_CHANGES;
    o->state = RESTARTS;
    o->again = instant_add(clock_now(), span_ms(ORDER_LOOK_MS));
    done = done && o->seen;
    if (ours && FIELD_IS(planned, state, WORD(planned, stopped))) {
        end_stopped(o, FIELD_TEXT(planned, why));
    } else if (late && answer == NULL) {
        end_broken(o, why);
    } else if (done || late) { /* others want to give orders, too */
        json_t *final = json_pack("{s:s}", "text",
                                  done ? "PostgreSQL was restarted" : "PostgreSQL is still being restarted");
        end_done(o, final, done ? 200 : 202);
        json_decref(final);
    }
    return true;
}

instant order_tend(struct http *h, instant now)
{
    struct order *o = h->order;
    member_take *take = o->state == RESTARTS ? take_restart : take_look;
    if (o->state != PAUSING && o->state != RESTARTS && o->state != RESTING)
        return instant_never();
    if (!instant_due_any(now, o->again))
        return o->again;
    if (o->state == RESTING) {
        o->state = CLAIMED;
        o->resume();
        return now; /* the caller has not seen the deadline of the new question yet */
    }
    o->state = LOOKING;
    if (!member_ask(h->line, json_pack("{s:s}", "command", "status"), SNAPSHOT_TIMEOUT_MS, take, o, now))
        end_broken(o, "Could not query the member.");
    return instant_never();
}

static bool send_order(struct order *o, instant now)
{
    struct http *h = o->http;
    char id[2 * CLUSTER_ID_SIZE + 1];
    hex_put(id, h->cluster->id.b, CLUSTER_ID_SIZE);
    return strcmp(id, FIELD_TEXT(h->snapshot.status, cluster_id)) == 0 &&
           sign_and_send(o, h->snapshot.status, now);
}

/* ---- its beginning -------------------------------------------------------------------------------------------------- */

static bool refuse(struct reply *out, unsigned status, const char *fact, const char *detail, const char *hint)
{
    return answer_error(out, status,
                        status == 400 || status == 422 ? "usage"
                        : status == 403 ? "permission"
                        : status == 404 ? "not_found"
                        : status == 503 ? "no_primary"
                                        : "refused",
                        fact, detail, hint);
}

/* Nothing but the fields named, each of its type: 's' text, 'b' flag, 'n' number, 'a' any; or null, which is as if it were missing. */
static bool check_fields(const struct request *r, struct reply *out, const char *const *names,
                         const char *types)
{
    const char *key;
    json_t *value;
    char fact[160];
    json_object_foreach(r->body, key, value)
    {
        size_t i = 0;
        while (types[i] != '\0' && strcmp(names[i], key) != 0)
            i++;
        bool good = (types[i] != '\0' && json_is_null(value)) || (types[i] == 's' && json_is_string(value)) ||
                    (types[i] == 'b' && json_is_boolean(value)) ||
                    (types[i] == 'n' && json_is_integer(value)) || types[i] == 'a';
        if (good)
            continue;
        snprintf(fact, sizeof fact,
                 types[i] == '\0' ? "unknown field \"%.60s\"" : "field \"%.60s\" has the wrong type", key);
        return refuse(out, 400, fact, NULL, "/openapi.json lists the fields and their types.");
    }
    return true;
}

/* Who orders, and why.  false: the order has no room for all of it.  It is shortened then, not refused: the order may be urgent. */
static bool put_reason(struct command *c, const struct request *r)
{
    static const char dots[] = "...";
    const char *reason = FIELD_TEXT(r->body, reason);
    int n = snprintf(c->why, sizeof c->why, "%s%s%s", r->user->name, *reason != '\0' ? ": " : "", reason);
    if (n < (int)sizeof c->why)
        return true;
    size_t end = sizeof c->why - sizeof dots;
    while (end > 0 && ((unsigned char)c->why[end] & 0xc0) == 0x80) /* within a letter */
        end--;
    strcpy(c->why + end, dots);
    return false;
}

/* It is o->command's turn, if there is a key to sign it with. */
static bool claim(struct http *h, const struct request *r, struct reply *out, const struct command *c,
                  const char *deed)
{
    struct order *o = h->order;
    if (h->signer == NULL)
        return refuse(out, 403, "commands are disabled on this server", "pgmesh-http has no valid operator key.",
                      "Set http_operator_key in node.conf, or use the pgmesh command instead of HTTP.");
    if (o->state != IDLE)
        return refuse(out, 409, "another command is in progress", o->deed, "Wait for that command to finish, "
                                                                           "and try again.");
    o->command = *c;
    o->tries = 0;
    o->progress = json_array();
    o->shortened = !put_reason(&o->command, r);
    o->losses = order_losses_find(&h->snapshot.view, c, cluster_member_name(h->cluster, c->target));
    snprintf(o->who, sizeof o->who, "%s (%s%s) from %s", r->user->name, token_role_name(r->user->role),
             r->user->certificate ? ", by certificate" : "", r->peer);
    snprintf(o->deed, sizeof o->deed, "%s%s%s", deed, c->target != MEMBER_NONE ? " " : "",
             c->target != MEMBER_NONE ? cluster_member_name(h->cluster, c->target) : "");
    h->counters.orders++;
    const char *reason = FIELD_TEXT(r->body, reason);
    log_event(LOG_LEVEL_INFO, "http-order", "%s: %s%s%s%s", o->who, o->deed,
              c->allow_data_loss ? ", with data loss allowed" : "", *reason ? "; " : "", reason);
    return true;
}

/* The member could not be asked. */
static bool give_back(struct order *o, struct reply *out)
{
    o->state = IDLE;
    json_decrefp(&o->progress);
    return refuse(out, 503, "could not send the command",
                  "The member is not accepting requests, or belongs to another cluster.", NULL);
}

bool order_claim(struct http *h, const struct request *r, const char *deed, json_t *first, member_take *take,
                 struct reply *out)
{
    if (!claim(h, r, out, &(struct command){0}, deed)) {
        json_decref(first);
        return false;
    }
    h->order->state = CLAIMED;
    return member_ask(h->line, first, ORDER_TIMEOUT_MS, take, NULL, r->now) || give_back(h->order, out);
}

void order_rest(struct http *h, void (*resume)(void))
{
    h->order->state = RESTING;
    h->order->resume = resume;
    h->order->again = instant_add(clock_now(), span_ms(ORDER_LOOK_MS));
}

void order_settle(struct http *h, struct reply *reply, const char *text)
{
    finish(h->order, reply, reply->status == 200, text);
}

static bool begin(struct http *h, const struct request *r, struct reply *out, const struct command *c,
                  const char *deed)
{
    struct order *o = h->order;
    if (!claim(h, r, out, c, deed))
        return false;
    return send_order(o, r->now) || give_back(o, out);
}

/* The database to be promoted: named, or the one that would take over.  MEMBER_NONE: `out` says why not. */
static member_id find_target(struct http *h, const char *name, struct reply *out)
{
    const struct view *v = &h->snapshot.view;
    struct view_estimate e;
    char fact[160];
    if (*name == '\0') {
        view_choose_successor(v, &e);
        if (e.who != NULL)
            return e.who->id;
        refuse(out, 409, "no standby is eligible for promotion", e.blocked,
               "Fix the problem, or name a standby in the \"candidate\" field of the request.");
        return MEMBER_NONE;
    }
    /* h->cluster dates from the start of this process.  Since then, the name may have passed to a new member. */
    const struct view_member *seen = view_find(v, name);
    if (seen == NULL || !seen->is_database) {
        snprintf(fact, sizeof fact,
                 seen == NULL ? "the cluster has no member \"%.40s\""
                              : "member \"%.40s\" is not a database server",
                 name);
        refuse(out, 400, fact, NULL, "/cluster lists the members.");
    } else if (strcmp(v->primary, name) == 0 && v->serving) {
        snprintf(fact, sizeof fact, "%.40s is already the primary", name);
        refuse(out, 409, fact, NULL, NULL);
    } else if (seen->findings & PREFLIGHT_BARS) {
        snprintf(fact, sizeof fact, "%.40s is not eligible for promotion", name);
        refuse(out, 409, fact, finding_first(seen->findings & PREFLIGHT_BARS)->name,
               "The member has failed a pre-flight check. Fix the problem, or choose another member.");
    } else {
        return seen->id;
    }
    return MEMBER_NONE;
}

/* By its name of today, or by the one that old scripts for Patroni have. */
static const char *candidate_of(const struct request *r)
{
    const char *candidate = FIELD_TEXT(r->body, candidate);
    return *candidate != '\0' ? candidate : FIELD_TEXT(r->body, member);
}

/* The members keep it until then, and every one must know how. */
static bool check_planned(const struct http *h, struct reply *out)
{
    const char *older = view_older(&h->snapshot.view);
    char detail[NAME_SIZE + 32];
    if (older == NULL)
        return true;
    snprintf(detail, sizeof detail, "%s runs an older pgmesh version.", older);
    return refuse(out, 409, "not every member supports this command", detail, "Upgrade pgmesh on that member first.");
}

/* When it is to be done, with a time zone, as Patroni wants it, too; without the field at once. */
static bool read_when(const struct request *r, const char *field, struct command *c, struct reply *out)
{
    struct problem problem = {0};
    int64_t when, now = clock_wall_us();
    if (!json_is_string(json_object_get(r->body, field)))
        return true;
    if (!timestamp_parse(&when, json_text(r->body, field), &problem))
        return refuse(out, 400, problem.fact, NULL, problem.hint);
    if (when <= now || when > now + YEAR_US)
        return refuse(out, 422,
                      when <= now ? "the scheduled time is in the past"
                                  : "the scheduled time is more than a year away",
                      NULL, NULL);
    c->when = (uint64_t)(when / 1000000);
    return true;
}

static bool call_off(struct http *h, const struct request *r, const char *what, struct reply *out)
{
    const json_t *planned = FIELD(h->snapshot.status, planned);
    char fact[64];
    if (strcmp(FIELD_TEXT(planned, what), what) == 0)
        return begin(h, r, out, &(struct command){.kind = COMMAND_CANCEL}, "cancel the scheduled operation");
    snprintf(fact, sizeof fact, "no %s is scheduled", what);
    return refuse(out, 404, fact, NULL, NULL);
}

bool order_switchover(struct http *h, const struct request *r, struct reply *out)
{
    static const char *const names[] = {"leader", "candidate", "member", "reason", "scheduled_at"};
    const char *leader = FIELD_TEXT(r->body, leader);
    struct command c = {.kind = COMMAND_SWITCHOVER};
    if (r->method == METHOD_DELETE)
        return call_off(h, r, WORD(work, switchover), out);
    if (!check_fields(r, out, names, "sssss") || !read_when(r, "scheduled_at", &c, out))
        return false;
    if (!h->snapshot.view.serving)
        return refuse(out, 503, "cannot switch over, because no primary is accepting writes", NULL,
                      "/failover/status shows the current state.");
    if (*leader != '\0' && strcmp(leader, h->snapshot.view.primary) != 0)
        return refuse(out, 409, "the member named in the request is not the current primary",
                      h->snapshot.view.primary, "Set \"leader\" to the current primary, which \"detail\" names, "
                                                "or check /cluster before you try again.");
    if (c.when != 0) {
        c.kind = COMMAND_SWITCHOVER_AT;
        if (!check_planned(h, out))
            return false;
        if (*candidate_of(r) == '\0') /* whoever is best then */
            return begin(h, r, out, &c, "switch over");
    }
    c.target = find_target(h, candidate_of(r), out);
    return c.target != MEMBER_NONE && begin(h, r, out, &c, "switch over to");
}

/* Data loss is final: that this very cluster is meant, as it is now, is said by its name and its term. */
static bool check_loss(struct http *h, const struct request *r, struct reply *out)
{
    const struct view *v = &h->snapshot.view;
    if (r->user->role != TOKEN_ADMIN)
        return refuse(out, 403, "only an admin may allow data loss", NULL, NULL);
    if (strcmp(FIELD_TEXT(r->body, cluster), v->cluster) == 0 &&
        FIELD_NUMBER(r->body, term, -1) == (long long)v->term)
        return true;
    return refuse(out, 400, "to allow data loss, \"cluster\" and \"term\" must be set to their current "
                            "values",
                  "Nothing was done.", "Copy both values from /failover/status into the request, and send it "
                                       "again.");
}

bool order_failover(struct http *h, const struct request *r, struct reply *out)
{
    static const char *const names[] = {"candidate", "member", "reason", "allow_data_loss",
                                        "cluster",   "term",   "leader"};
    struct command c = {.kind = COMMAND_FAILOVER, .allow_data_loss = FIELD_FLAG(r->body, allow_data_loss)};
    if (*FIELD_TEXT(r->body, leader) != '\0') /* Patroni takes that for a switchover */
        return order_switchover(h, r, out);
    if (!check_fields(r, out, names, "sssbsns") || (c.allow_data_loss && !check_loss(h, r, out)))
        return false;
    if (*candidate_of(r) == '\0')
        return refuse(out, 400, "no candidate was specified", NULL,
                      "Name the standby to promote, for example {\"candidate\": \"db2\"}.");
    c.target = find_target(h, candidate_of(r), out);
    return c.target != MEMBER_NONE && begin(h, r, out, &c, "fail over to");
}

/* What an application's failover manager means by it: get a primary that works.  With one that serves: in order. */
bool order_trigger(struct http *h, const struct request *r, struct reply *out)
{
    static const char *const names[] = {"target", "reason"};
    bool serving = h->snapshot.view.serving;
    struct command c = {.kind = serving ? COMMAND_SWITCHOVER : COMMAND_FAILOVER};
    if (!check_fields(r, out, names, "ss"))
        return false;
    c.target = find_target(h, FIELD_TEXT(r->body, target), out);
    return c.target != MEMBER_NONE && begin(h, r, out, &c, serving ? "switch over to" : "fail over to");
}

/* This very member, as Patroni is asked.  Its two flags ask for what is done here anyway: it is begun at once, and copied from
 * whom the mesh chooses. */
bool order_reinitialize(struct http *h, const struct request *r, struct reply *out)
{
    static const char *const names[] = {"force", "from_leader", "reason"};
    const struct view *v = &h->snapshot.view;
    const struct view_member *self = view_find(v, v->self);
    struct command c = {.kind = COMMAND_REINIT, .target = self != NULL ? self->id : MEMBER_NONE};
    if (!check_fields(r, out, names, "bbs"))
        return false;
    if (self == NULL || !self->is_database)
        return refuse(out, 409, "this member is not a database server", NULL,
                      "Send the request to pgmesh-http on the standby's host.");
    if (self->is_primary)
        return refuse(out, 409, "the primary cannot be re-cloned", "The primary holds the cluster's current data.",
                      "Switch over to another database server first.");
    return begin(h, r, out, &c, "re-clone");
}

static bool check_conditions(const struct request *r, struct reply *out)
{
    const char *role = FIELD_TEXT(r->body, role), *below = FIELD_TEXT(r->body, postgres_version);
    if (*role != '\0' && strcmp(role, "primary") != 0 && strcmp(role, "master") != 0 && strcmp(role, "replica") != 0)
        return refuse(out, 400, "\"role\" must be primary or replica", NULL, NULL);
    if (below[strspn(below, "0123456789.")] != '\0')
        return refuse(out, 400, "\"postgres_version\" is not a valid version", NULL,
                      "Use a version such as 15.4.");
    return true;
}

/* What Patroni lets a restart depend on; judged when the order comes. */
static bool restart_is_meant(const struct http *h, const struct request *r, const struct view_member *self)
{
    const char *role = FIELD_TEXT(r->body, role), *below = FIELD_TEXT(r->body, postgres_version);
    bool primary = strcmp(role, "primary") == 0 || strcmp(role, "master") == 0;
    unsigned major = 0, minor = 0;
    sscanf(below, "%u.%u", &major, &minor);
    return (*role == '\0' || (self->is_primary ? primary : strcmp(role, "replica") == 0)) &&
           (!FIELD_FLAG(r->body, restart_pending) || self->pending_restart) &&
           (*below == '\0' || FIELD_NUMBER(FIELD(h->snapshot.status, server), version, 0) <
                                  (long long)major * 10000 + minor);
}

/* This very member's PostgreSQL.  How long the others wait for it is the cluster's affair: `timeout` changes nothing. */
bool order_restart(struct http *h, const struct request *r, struct reply *out)
{
    static const char *const names[] = {"restart_pending", "role",     "postgres_version",
                                        "timeout",         "schedule", "reason"};
    const struct view *v = &h->snapshot.view;
    const struct view_member *self = view_find(v, v->self);
    struct command c = {.kind = COMMAND_RESTART, .target = self != NULL ? self->id : MEMBER_NONE};
    if (r->method == METHOD_DELETE)
        return call_off(h, r, WORD(work, restart), out);
    if (!check_fields(r, out, names, "bssass") || !check_conditions(r, out) || !read_when(r, "schedule", &c, out))
        return false;
    if (self == NULL || !self->is_database)
        return refuse(out, 409, "this member is not a database server", NULL,
                      "Send the request to pgmesh-http on the database server's host.");
    if (!restart_is_meant(h, r, self))
        return answer_error(out, 503, "refused", "the server was not restarted, because it does not meet the "
                                                 "conditions in the request", NULL,
                            "To restart unconditionally, omit \"restart_pending\", \"role\" and "
                            "\"postgres_version\".");
    return check_planned(h, out) && begin(h, r, out, &c, "restart");
}

bool order_pause(struct http *h, const struct request *r, struct reply *out)
{
    static const char *const names[] = {"reason"};
    struct command c = {.kind = COMMAND_PAUSE};
    return check_fields(r, out, names, "s") && begin(h, r, out, &c, "pause");
}

bool order_resume(struct http *h, const struct request *r, struct reply *out)
{
    static const char *const names[] = {"reason"};
    struct command c = {.kind = COMMAND_RESUME};
    return check_fields(r, out, names, "s") && begin(h, r, out, &c, "resume");
}
