/* station_key.c: rotates this member's key step by step (mesh/core/consensus/roster.c). */
#include "mesh/core/state/members.h"
#include "mesh/io/cluster/roster_site_keys.h"
#include "mesh/io/member/loop_state.h"
#include "mesh/io/system/json.h"
#include "mesh/io/system/log.h"
#include "mesh/io/util/clock.h"

#include <stdlib.h>
#include <string.h>

struct key_task {
    struct key next;
    uint8_t expected[KEY_SIZE]; /* the public key that the roster names */
    char member[sizeof(((struct config *)NULL)->member)];
    bool is_good;
};

static bool open_task(struct errand *e)
{
    const struct folder *f = ((struct station *)e->owner)->folder;
    struct key_task *t = e->data = calloc(1, sizeof *t);
    if (t == NULL)
        return problem_fact(&e->problem, "out of memory");
    memcpy(t->expected, f->self->member.key, KEY_SIZE);
    memcpy(t->member, f->config.member, sizeof t->member);
    return true;
}

static void report_failure(const struct errand *e)
{
    struct station *s = e->owner;
    if (e->problem.fact[0] != '\0' && station_may_tell(&s->key_refused_at, clock_now()))
        log_problem(LOG_LEVEL_WARNING, "key-missing", &e->problem);
}

/* ---- making the next key, which never leaves this member ---- */

static bool begin_making(struct errand *e)
{
    const struct folder *f = ((struct station *)e->owner)->folder;
    if (!member_rotates(&f->self->member))
        return open_task(e);
    problem_fact(&e->problem, "a rotation of the key of \"%s\" is in progress", f->config.member);
    return problem_hint(&e->problem,
                        "The rotation finishes when every voter knows the new key. \"pgmesh members\" shows "
                        "which voters are down.");
}

static void make_key(struct errand *e)
{
    struct key_task *t = e->data;
    t->is_good = keys_next(e->state_dir, true, &t->next, &e->problem);
    keys_wipe(&t->next.secret, sizeof t->next.secret);
}

/* The answer has the public key, signed with the present key to prove that it is ours. */
static void end_making(struct errand *e)
{
    const struct folder *f = ((struct station *)e->owner)->folder;
    const struct key_task *t = e->data;
    uint8_t proof[SIGNATURE_SIZE];
    if (!e->has_run || !t->is_good)
        return;
    cluster_request_sign(proof, &f->cluster.id, f->config.member, t->next.public, &f->key);
    e->answer =
        json_pack("{s:s, s:o, s:o}", "member", f->config.member, "key",
                  json_hex_string(t->next.public, KEY_SIZE), "proof", json_hex_string(proof, sizeof proof));
}

const struct errand_kind STATION_MAKE_KEY = {CONTROL_CLIENTS_MAX, begin_making, make_key, end_making};

/* ---- using it: first on disk, then in frames, then link by link ---- */

static bool uses_named_key(const struct folder *f)
{
    return memcmp(f->key.public, f->self->member.key, KEY_SIZE) == 0;
}

/* Every voter knows the roster for which the core asked for this, but not one that was stored since. */
static bool begin_using(struct errand *e)
{
    const struct station *s = e->owner;
    return s->key_roster == s->folder->roster.digest && open_task(e);
}

static void replace_key_file(struct errand *e)
{
    struct key_task *t = e->data;
    if (!keys_next(e->state_dir, false, &t->next, &e->problem))
        return;
    if (memcmp(t->next.public, t->expected, KEY_SIZE) == 0) {
        t->is_good = keys_use_next(e->state_dir, &e->problem);
        return;
    }
    problem_fact(&e->problem, "the new key of \"%s\" does not match the one in its state directory",
                 t->member);
    problem_hint(&e->problem, "Rotate the key again with \"pgmesh member rotate %s\".", t->member);
}

static void use_key(struct station *s, const struct key *next, struct problem *err)
{
    struct folder *f = s->folder;
    struct roster_news *news = calloc(1, sizeof *news);
    char *room = malloc(ROSTER_MAX);
    if (news == NULL || room == NULL) {
        problem_fact(err, "out of memory");
    } else if (transport_rekey(s->transport, next, err)) {
        f->key = *next;
        station_news(s, news, room);
        news->secret = &f->key.secret;
        log_event(LOG_LEVEL_INFO, "key-used", "%s now uses its new key, which every voter has received",
                  f->config.member);
        station_take_event(s, &(struct event){.kind = EVENT_ROSTER, .now = clock_now(), .roster = news});
    }
    free(news);
    free(room);
}

static void end_using(struct errand *e)
{
    struct station *s = e->owner;
    struct key_task *t = e->data;
    if (!e->has_run)
        return;
    if (t->is_good && s->running)
        use_key(s, &t->next, &e->problem);
    else if (t->is_good)
        s->folder->key = t->next; /* The station may start again with this folder. */
    keys_wipe(&t->next, sizeof t->next);
    report_failure(e);
}

static const struct errand_kind USE_KEY = {1, begin_using, replace_key_file, end_using};

/* ---- retiring the former key ---- */

/* The line about this member's relay is signed again in the same change, because the former key signed it. */
static bool begin_retiring(struct errand *e)
{
    const struct station *s = e->owner;
    const struct folder *f = s->folder;
    member_id id = f->self->member.id;
    struct relay_line relay;
    char lines[2 * ROSTER_LINE_SIZE] = "", *end = lines;
    if (!uses_named_key(f) || !member_rotates(&f->self->member))
        return false;
    if (station_read_relay(s, &relay)) {
        relay_sign(lines, &f->cluster, &f->roster, id, relay.listens ? &relay.at : NULL, relay.key, &f->key);
        end += strcspn(lines, "\n");
        *end++ = '\n';
    }
    /* The former key may have signed later rounds than `key_round` while its file was being replaced. */
    uint64_t round = s->core->disk.round > s->key_round ? s->core->disk.round : s->key_round;
    roster_sign_retirement(end, &f->cluster, id, round, roster_version(&f->roster, ROSTER_MEMBER, id),
                           &f->key);
    return station_begin_change(e, lines, "this member's key retirement");
}

static void end_retiring(struct errand *e)
{
    if (!station_adopt_change(e))
        report_failure(e);
}

static const struct errand_kind RETIRE_KEY = {1, begin_retiring, station_store_change, end_retiring};

void station_key_turn(struct station *s)
{
    if (!uses_named_key(s->folder)) {
        s->key_roster = s->folder->roster.digest;
        errands_add(&s->errands, &USE_KEY);
    } else if (!member_rotates(&s->folder->self->member)) {
        transport_listen_anew(s->transport);
        station_tell_roster(s); /* until it listens anew, which may take a moment, this is tried again */
    } else if (transport_renewed(s->transport)) {
        errands_add(&s->errands, &RETIRE_KEY);
    }
}
