/* station_invite.c: hosts that are to join by a token, as the member with whom their closed folders wait does its part
 * (invites.h): what is left here must be vouched for by the root key, what is fetched is fetched once, and the journal has it.
 *
 *   {"command":"invite"}                            who is invited here: {"invitations":[...]}
 *   {"command":"invite","deposit":{member, name, id, until, ticket, closed}}
 *   {"command":"invite","recall":{id, word}}
 *   {"command":"invite","claim":HEX,"taker":HEX,"from":TEXT}      {"closed":BASE64, "name", "cluster"}, or
 *                                                   {"error", "reason": unknown, ended, used, recalled or failed} */
#include "mesh/core/state/core_state.h"
#include "mesh/io/cluster/roster_snapshot.h"
#include "mesh/io/util/clock.h"
#include "mesh/io/system/json.h"
#include "mesh/io/system/log.h"
#include "mesh/io/member/loop_state.h"
#include "mesh/io/system/status_text.h"

#include <stdlib.h>
#include <string.h>

enum { TEND_MS = 5000 };

static int64_t wall_s(void)
{
    return clock_wall_us() / 1000000;
}

void station_invites_start(struct station *s)
{
    struct problem problem;
    invites_load(&s->invites, s->folder->config.state_dir, &problem);
    if (problem.fact[0] != '\0')
        log_problem(LOG_LEVEL_WARNING, "invite-damaged", &problem);
}

/* A worker changes a copy of the invitations, which the member adopts at the end. */
struct invite_task {
    struct invites invites;
    struct invite_ticket ticket;
    uint8_t taker[HASH_SIZE];
    char from[INVITE_FROM_SIZE], *base64;
    struct invite *invite; /* the one that was withdrawn or claimed */
    enum invite_got got;
    bool is_kept;
    int n_expired;
    struct invite_ticket expired[INVITES_MAX];
};

static bool open_task(struct errand *e)
{
    struct invite_task *t = e->data = calloc(1, sizeof *t);
    if (t == NULL)
        return problem_fact(&e->problem, "out of memory");
    t->invites = ((struct station *)e->owner)->invites;
    t->invites.dir = e->state_dir;
    return true;
}

/* Returns false if there is nothing to report. */
static bool adopt_invites(const struct errand *e)
{
    struct station *s = e->owner;
    const struct invite_task *t = e->data;
    if (e->has_run) {
        s->invites.n = t->invites.n;
        memcpy(s->invites.of, t->invites.of, (size_t)t->invites.n * sizeof *t->invites.of);
    }
    return e->has_run && s->running;
}

static void expire_invites(struct errand *e)
{
    struct invite_task *t = e->data;
    for (const char *name; (name = invites_tend(&t->invites, wall_s())) != NULL; t->n_expired++)
        snprintf(t->expired[t->n_expired].name, sizeof t->ticket.name, "%s", name);
}

static void end_expiry(struct errand *e)
{
    struct station *s = e->owner;
    const struct invite_task *t = e->data;
    for (int i = 0, n = adopt_invites(e) ? t->n_expired : 0; i < n; i++)
        station_report(s, LOG_LEVEL_INFO, decided(s->core)->term, "invite-ended",
                       "the join token of %s expired without being used", t->expired[i].name);
}

void station_tend_invites(struct station *s, instant now)
{
    static const struct errand_kind EXPIRE = {1, open_task, expire_invites, end_expiry};
    if (s->invites.n == 0 || (!instant_is_never(s->invites_at) && !instant_due_any(now, s->invites_at)))
        return;
    s->invites_at = instant_add(now, span_ms(TEND_MS));
    errands_add(&s->errands, &EXPIRE);
}

static json_t *refusal(const char *reason, const struct problem *p)
{
    json_t *out = status_refusal(p);
    json_object_set_new(out, "reason", json_string(reason));
    return out;
}

/* ---- in --------------------------------------------------------------------------------------------------------------- */

static bool read_ticket(struct invite_ticket *t, const json_t *deposit, struct problem *err)
{
    const char *base64 = json_text(deposit, "closed"), *name = json_text(deposit, "name");
    uint8_t *closed = malloc(INVITE_CLOSED_MAX);
    size_t n = 0;
    memset(t, 0, sizeof *t);
    t->member = (member_id)json_number(deposit, "member", 0);
    t->until = json_number(deposit, "until", 0);
    bool good = closed != NULL && cluster_name_valid(name) && json_hex(deposit, "id", t->id, HASH_SIZE) &&
                json_hex(deposit, "ticket", t->signature, SIGNATURE_SIZE) &&
                base64_get(closed, INVITE_CLOSED_MAX, &n, base64) && n > INVITE_CLOSING;
    if (good) {
        snprintf(t->name, sizeof t->name, "%s", name);
        sign_hash(t->hash, closed, n);
    } else {
        problem_fact(err, "the invitation is malformed, or its member directory is too large");
    }
    free(closed);
    return good;
}

static bool begin_deposit(struct errand *e)
{
    const struct cluster *c = &((struct station *)e->owner)->folder->cluster;
    if (!open_task(e))
        return false;
    struct invite_task *t = e->data;
    if (!read_ticket(&t->ticket, json_object_get(e->request, "deposit"), &e->problem)) {
        e->answer = refusal("malformed", &e->problem);
    } else if (!invite_ticket_holds(&t->ticket, &c->id, c->root)) {
        problem_fact(&e->problem, "the invitation is not signed by the root key of cluster %s", c->name);
        e->answer = refusal("signature", &e->problem);
    }
    return e->answer == NULL;
}

static void store_deposit(struct errand *e)
{
    struct invite_task *t = e->data;
    const char *closed = json_text(json_object_get(e->request, "deposit"), "closed");
    t->is_kept = invites_keep(&t->invites, &t->ticket, closed, wall_s(), &e->problem);
}

static void end_deposit(struct errand *e)
{
    struct station *s = e->owner;
    const struct invite_task *t = e->data;
    char when[CLOCK_TEXT_SIZE];
    if (!adopt_invites(e))
        return;
    if (!t->is_kept) {
        e->answer = refusal("refused", &e->problem);
        return;
    }
    station_report(s, LOG_LEVEL_INFO, decided(s->core)->term, "invited",
                   "%s was invited, and can join with its token until %s", t->ticket.name,
                   clock_print(when, t->ticket.until * 1000000));
    e->answer = json_pack("{s:b, s:s}", "done", 1, "member", s->folder->config.member);
}

static bool begin_recall(struct errand *e)
{
    const struct cluster *c = &((struct station *)e->owner)->folder->cluster;
    const json_t *what = json_object_get(e->request, "recall");
    uint8_t word[SIGNATURE_SIZE];
    if (!open_task(e))
        return false;
    uint8_t *id = ((struct invite_task *)e->data)->ticket.id;
    if (json_hex(what, "id", id, HASH_SIZE) && json_hex(what, "word", word, SIGNATURE_SIZE) &&
        invite_recall_holds(word, &c->id, id, c->root))
        return true;
    problem_fact(&e->problem, "the request to withdraw the invitation is not signed by the root key of "
                              "cluster %s", c->name);
    e->answer = refusal("refused", &e->problem);
    return false;
}

static void store_recall(struct errand *e)
{
    struct invite_task *t = e->data;
    t->invite = invites_recall(&t->invites, t->ticket.id, &e->problem);
}

static void end_recall(struct errand *e)
{
    struct station *s = e->owner;
    if (!adopt_invites(e))
        return;
    const struct invite *i = ((struct invite_task *)e->data)->invite;
    if (i != NULL)
        station_report(s, LOG_LEVEL_INFO, decided(s->core)->term, "invite-recalled",
                       "the invitation of %s was withdrawn, and its join token is no longer valid", i->ticket.name);
    e->answer = i ? json_pack("{s:b, s:s}", "done", 1, "name", i->ticket.name) : refusal("refused", &e->problem);
}

/* ---- out -------------------------------------------------------------------------------------------------------------- */

static bool is_revoked(const struct station *s, const struct invite *i)
{
    const struct cluster_member *m = cluster_member(&s->folder->cluster, i->ticket.member);
    struct snapshot snapshot;
    snapshot_of_roster(&snapshot, &s->folder->roster);
    return m != NULL ? m->member.revoked : snapshot_has_forgotten(&snapshot, i->ticket.member);
}

static json_t *given(struct station *s, const struct invite *i, const char *base64)
{
    station_report(s, LOG_LEVEL_INFO, decided(s->core)->term, "invite-taken",
                   "the join token of %s was used from %s to fetch the member's files", i->ticket.name, i->from);
    return json_pack("{s:s, s:s, s:s}", "cluster", s->folder->cluster.name, "name", i->ticket.name, "closed",
                     base64);
}

/* An address, as pgmesh-http has it; it will stand in logs. */
static void get_from(char from[static INVITE_FROM_SIZE], const json_t *request)
{
    const char *text = json_text(request, "from");
    size_t n = strspn(text, "0123456789abcdefABCDEF.:");
    snprintf(from, INVITE_FROM_SIZE, "%.*s", (int)n, n > 0 ? text : "");
    if (n == 0)
        strcpy(from, "somebody");
}

static bool begin_claim(struct errand *e)
{
    uint8_t shown[HASH_SIZE], number[HASH_SIZE];
    if (!json_hex(e->request, "claim", shown, HASH_SIZE) || !json_hex(e->request, "taker", number, HASH_SIZE)) {
        problem_fact(&e->problem, "\"claim\" and \"taker\" must each be 64 hex digits");
        e->answer = refusal("malformed", &e->problem);
    }
    if (e->answer != NULL || !open_task(e))
        return false;
    struct invite_task *t = e->data;
    get_from(t->from, e->request);
    invite_id(t->ticket.id, shown);
    sign_hash(t->taker, number, sizeof number);
    return true;
}

static void store_claim(struct errand *e)
{
    struct invite_task *t = e->data;
    t->got = invites_take(&t->invites, t->ticket.id, t->taker, t->from, wall_s(), &t->base64, &t->invite, &e->problem);
}

static json_t *answer_claim(struct station *s, const struct invite_task *t, struct problem problem)
{
    const struct invite *i = t->invite;
    switch (t->got) {
    case INVITE_GIVEN:
        if (is_revoked(s, i))
            break;
        return given(s, i, t->base64);
    case INVITE_UNKNOWN:
        problem_fact(&problem, "there is no invitation for this token on this member");
        return refusal("unknown", &problem);
    case INVITE_ENDED:
        problem_fact(&problem, "the invitation has expired");
        return refusal("ended", &problem);
    case INVITE_USED:
        if (station_may_tell(&s->invite_told_at, clock_now()))
            station_report(s, LOG_LEVEL_WARNING, decided(s->core)->term, "invite-reused",
                           "host %s tried to use the join token of %s, which host %s had already used: the token may "
                           "have been stolen",
                           t->from, i->ticket.name, i->from);
        problem_fact(&problem, "the token has already been used");
        return refusal("used", &problem);
    case INVITE_GONE: break;
    case INVITE_FAILED:
        log_problem(LOG_LEVEL_ERROR, "invite-failed", &problem);
        problem_fact(&problem, "the member could not record that the token was used");
        return refusal("failed", &problem);
    }
    problem_fact(&problem, "the invitation was withdrawn");
    return refusal("recalled", &problem);
}

static void end_claim(struct errand *e)
{
    const struct invite_task *t = e->data;
    if (adopt_invites(e))
        e->answer = answer_claim(e->owner, t, e->problem);
    if (e->has_run)
        free(t->base64);
}

static json_t *list(const struct station *s)
{
    json_t *all = json_array();
    int64_t now = wall_s();
    for (int n = 0; n < s->invites.n; n++) {
        const struct invite *i = &s->invites.of[n];
        char until[CLOCK_TEXT_SIZE], taken[CLOCK_TEXT_SIZE], id[2 * HASH_SIZE + 1];
        hex_put(id, i->ticket.id, HASH_SIZE);
        bool used = i->state == INVITE_TAKEN;
        json_array_append_new(all, json_pack("{s:s, s:s, s:s, s:s, s:s?, s:s?, s:I}", "name", i->ticket.name,
                                             "state", invite_state_name(i, now), "until",
                                             clock_print(until, i->ticket.until * 1000000), "id", id, "taken",
                                             used ? clock_print(taken, i->taken * 1000000) : NULL, "from",
                                             used ? i->from : NULL, "reused", (json_int_t)i->again));
    }
    return json_pack("{s:s, s:s, s:o}", "cluster", s->folder->cluster.name, "member",
                     s->folder->config.member, "invitations", all);
}

json_t *station_invite_answer(struct station *s, control_client client, const json_t *request)
{
    static const struct {
        const char *field;
        struct errand_kind kind;
    } actions[] = {{"deposit", {CONTROL_CLIENTS_MAX, begin_deposit, store_deposit, end_deposit}},
                   {"recall", {CONTROL_CLIENTS_MAX, begin_recall, store_recall, end_recall}},
                   {"claim", {CONTROL_CLIENTS_MAX, begin_claim, store_claim, end_claim}}};
    for (size_t i = 0; i < sizeof actions / sizeof *actions; i++)
        if (json_object_get(request, actions[i].field) != NULL) {
            errands_add_request(&s->errands, &actions[i].kind, s->control, client, request);
            return NULL;
        }
    return list(s);
}
