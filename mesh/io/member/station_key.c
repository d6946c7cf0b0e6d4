/* station_key.c: rotates this member's key step by step (mesh/core/consensus/roster.c), and signs its relay's line. */
#include "mesh/core/state/members.h"
#include "mesh/io/cluster/roster_site_keys.h"
#include "mesh/io/member/loop_state.h"
#include "mesh/io/system/json.h"
#include "mesh/io/system/log.h"
#include "mesh/io/system/status_text.h"
#include "mesh/io/util/clock.h"

#include <stdlib.h>
#include <string.h>

/* The key that waits in the state folder takes the place of the one in use: first on disk, then in frames, then link by link. */
static bool use_next(struct station *s, struct problem *err)
{
    struct folder *f = s->folder;
    struct key next;
    struct roster_news *news = calloc(1, sizeof *news);
    char *room = malloc(ROSTER_MAX);
    if (news == NULL || room == NULL) {
        free(news);
        free(room);
        return problem_fact(err, "out of memory");
    }
    bool good = keys_next(f->config.state_dir, false, &next, err);
    if (good && memcmp(next.public, f->self->member.key, KEY_SIZE) != 0) {
        problem_fact(err, "the new key of \"%s\" does not match the one in its state directory",
                     f->config.member);
        good = problem_hint(err, "Rotate the key again with \"pgmesh member rotate %s\".", f->config.member);
    }
    if (good && keys_use_next(f->config.state_dir, err) && transport_rekey(s->transport, &next, err)) {
        f->key = next;
        station_news(s, news, room);
        news->secret = &f->key.secret;
        log_event(LOG_LEVEL_INFO, "key-used", "%s now uses its new key, which every voter has received",
                  f->config.member);
        station_take_event(s, &(struct event){.kind = EVENT_ROSTER, .now = clock_now(), .roster = news});
    } else
        good = false;
    keys_wipe(&next, sizeof next);
    free(news);
    free(room);
    return good;
}

static bool retire_former(struct station *s, struct problem *err)
{
    const struct folder *f = s->folder;
    member_id id = f->self->member.id;
    char line[ROSTER_LINE_SIZE];
    if (!station_relay_anew(s, err))
        return false;
    roster_sign_retirement(line, &f->cluster, id, s->key_round, roster_version(&f->roster, ROSTER_MEMBER, id),
                           &f->key);
    return station_take_lines(s, line, "this member's key retirement", err);
}

void station_key_turn(struct station *s)
{
    struct folder *f = s->folder;
    struct problem problem = {0};
    bool good = true;
    if (memcmp(f->key.public, f->self->member.key, KEY_SIZE) != 0)
        good = use_next(s, &problem);
    else if (member_rotates(&f->self->member))
        good = !transport_renewed(s->transport) || retire_former(s, &problem);
    else {
        transport_listen_anew(s->transport);
        station_tell_roster(s); /* until it listens anew, which may take a moment, this is tried again */
    }
    if (!good && station_may_tell(&s->key_refused_at, clock_now()))
        log_problem(LOG_LEVEL_WARNING, "key-missing", &problem);
}

/* A key for us, made here and kept here: its public half, and the present key's word that it is ours. */
json_t *station_key_answer(struct station *s)
{
    const struct folder *f = s->folder;
    struct problem problem = {0};
    struct key next;
    char public[2 * KEY_SIZE + 1], signature[2 * SIGNATURE_SIZE + 1];
    uint8_t proof[SIGNATURE_SIZE];
    station_await_change(s);
    if (member_rotates(&f->self->member)) {
        problem_fact(&problem, "a rotation of the key of \"%s\" is in progress", f->config.member);
        problem_hint(&problem,
                     "The rotation finishes when every voter knows the new key. \"pgmesh members\" shows "
                     "which voters are down.");
    } else if (keys_next(f->config.state_dir, true, &next, &problem)) {
        cluster_request_sign(proof, &f->cluster.id, f->config.member, next.public, &f->key);
        hex_put(public, next.public, KEY_SIZE);
        hex_put(signature, proof, sizeof proof);
        keys_wipe(&next, sizeof next);
        return json_pack("{s:s, s:s, s:s}", "member", f->config.member, "key", public, "proof", signature);
    }
    return status_refusal(&problem);
}

bool station_sign_relay(struct station *s, const struct address *at, const uint8_t relay[static KEY_SIZE],
                        struct problem *err)
{
    const struct folder *f = s->folder;
    char line[ROSTER_LINE_SIZE];
    relay_sign(line, &f->cluster, &f->roster, f->self->member.id, at, relay, &f->key);
    return station_take_lines(s, line, "this member's relay entry", err);
}

bool station_relay_anew(struct station *s, struct problem *err)
{
    const struct roster_line *line = station_find_relay(s);
    struct relay_line relay;
    return line == NULL || !relay_line_read(&relay, line->text) ||
           station_sign_relay(s, relay.listens ? &relay.at : NULL, relay.key, err);
}
