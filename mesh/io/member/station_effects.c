/* station_effects.c: does what a step of the core asks for, in order. */
#include "mesh/core/state/core_state.h"
#include "mesh/core/state/members.h"
#include "mesh/io/status/status.h"
#include "mesh/io/storage/risk_file.h"
#include "mesh/io/storage/store_reserve.h"
#include "mesh/io/util/clock.h"
#include "mesh/io/system/json.h"
#include "mesh/io/system/log.h"
#include "mesh/io/member/loop_state.h"
#include "mesh/io/system/status_text.h"

#include <errno.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>

enum { RISKS_RETRY_MS = 5000 };

/* ---- one effect ---------------------------------------------------------------------------------------------------------- */

static void halt_station(struct station *s, enum loop_end end)
{
    s->running = false;
    s->end = end;
    effect_queue_clear(&s->waiting);
}

static void send_effect(struct station *s, const struct effect *e, instant now)
{
    for (int i = 0; i < s->core->n_members; i++)
        if (e->to & 1u << i)
            transport_send(s->transport, s->core->members[i].id, e->bytes, e->len, now);
}

static void decided_effect(struct station *s, const struct effect *e)
{
    struct certificate *cert = malloc(sizeof *cert);
    uint64_t version = cert && wire_get_decided(cert, e->bytes, e->len) ? cert->proposal.record.version : 0;
    journal_decided(&s->journal, e->term, version, e->bytes, e->len);
    free(cert);
}

static void log_lost_store(const struct station *s)
{
    if (s->store_problem.fact[0] != '\0')
        log_problem(LOG_LEVEL_ERROR, "store-lost", &s->store_problem);
    else
        log_event(LOG_LEVEL_ERROR, "store-lost", "this member has lost its vote file");
}

static void event_effect(struct station *s, const struct effect *e)
{
    static const enum log_level levels[] = {[EVENT_LEVEL_INFO] = LOG_LEVEL_INFO,
                                            [EVENT_LEVEL_WARNING] = LOG_LEVEL_WARNING,
                                            [EVENT_LEVEL_ERROR] = LOG_LEVEL_ERROR};
    char stored[EVENT_TEXT_SIZE], message[EVENT_TEXT_SIZE];
    json_t *fields = event_json_fields(&e->event);
    event_format_stored(stored, &e->event);
    event_format(message, &e->event);
    if (e->len > 0)
        journal_order(&s->journal, e->term, e->bytes, e->len);
    journal_event_with_fields(&s->journal, e->term, e->name, stored, message, fields);
    log_event_with_fields(levels[event_row(e->event.code)->level], e->name, message, fields);
    json_decref(fields);

    if (e->event.code == EV_STORE_LOST)
        log_lost_store(s);
    if (!s->core->disk.lost)
        s->store_problem.fact[0] = '\0';
}

static void answer_effect(struct station *s, const struct effect *e, instant now)
{
    for (int i = 0; i < CONTROL_CLIENTS_MAX; i++) {
        struct awaited *a = &s->awaited[i];
        if (a->client == 0 || a->id != e->answer.id)
            continue;

        json_t *json = json_pack("{s:I, s:b, s:b}", "id", (json_int_t)e->answer.id, "done",
                                 (int)e->answer.done, "final", (int)e->answer.final);
        const char *code = e->answer.final ? answer_code_name(e->code) : NULL;
        char message[sizeof e->answer.text];
        answer_format(message, sizeof message, e->code, e->answer.text);
        json_object_set_new(json, "message", status_text(message));
        json_object_set_new(json, "code", json_text_or_null(code));
        json_object_set_new(json, "text", status_text(e->answer.text));
        json_object_set_new(json, "detail", status_text(e->answer.detail));
        json_object_set_new(json, "hint", status_text(e->answer.hint));

        control_answer(s->control, a->client, json, e->answer.final, now);
        if (e->answer.final)
            a->client = 0;
    }
}

/* A complete roster is kept for a worker.  If a later one replaces it first, its sender repeats it. */
static void roster_effect(struct station *s, const struct effect *e)
{
    struct roster_part part = {.text = (const char *)e->bytes, .len = e->len};
    for (int i = 0; i < s->core->n_members; i++)
        if (e->to >> i & 1) {
            part.from = s->core->members[i].id;
            part.digest = s->core->peers[i].beat.roster;
        }
    roster_agreed_note(&s->agreed, &s->folder->roster, &decided(s->core)->voters, part.from, part.text,
                       part.len);

    size_t len = 0;
    uint8_t *whole = (uint8_t *)roster_parts_add(&s->parts, &s->folder->roster, &part, &len);
    if (whole == NULL)
        return;
    free(s->told);
    s->told = whole;
    s->told_len = len;
}

/* ---- writes ------------------------------------------------------------------------------------------------------ */

static bool save_risks(struct store *store, const struct stored_risks *risks, struct problem *problem)
{
    bool saved = risk_file_save(store->dir, risks, problem);
    if (!saved && errno == ENOSPC && store_reserve_release(store->dir_fd))
        saved = risk_file_save(store->dir, risks, problem);
    store_reserve_refill(store->dir_fd);
    return saved;
}

static void write_effect(struct station *s, const struct effect *e)
{
    if (e->kind == EFFECT_STORE)
        s->is_written = store_save(&s->store, e->bytes, e->len, &s->write_problem);
    else if (e->kind == EFFECT_STORE_RISKS)
        s->is_written = save_risks(&s->store, &e->risks, &s->write_problem);
    else
        s->is_written = steps_keep_one(&s->steps, e->bytes, e->len, &s->write_problem);
}

static void write_in_background(void *arg)
{
    struct station *s = arg;
    write_effect(s, &s->writing->effect);
}

static void start_write(struct station *s)
{
    if (s->writing->effect.kind == EFFECT_STORE)
        s->store.wants_slots = station_expects_election(s, clock_now());
    workers_submit(s->loop->writers, &s->write, write_in_background, s);
}

static void convert_in_background(void *arg)
{
    struct station *s = arg;
    s->is_written = store_convert(&s->store, &s->write_problem);
}

void station_tend_store(struct station *s, instant now)
{
    bool wants_slots = station_expects_election(s, now);

    if (s->write.is_busy || s->store.wants_slots == wants_slots)
        return;

    s->store.wants_slots = wants_slots;
    s->is_converting = true;
    workers_submit(s->loop->writers, &s->write, convert_in_background, s);
}

/* No vote rests on a conversion, so its failure does not stop the member. */
static void finish_conversion(struct station *s)
{
    s->is_converting = false;
    if (!s->is_written)
        log_event(LOG_LEVEL_WARNING, "state_not_saved", "%s", s->write_problem.fact);
    if (s->writing != NULL)
        start_write(s);
}

/* Only the vote file stops the member.  The others can store a risk only if it tells them of it, and they can lead a
 * member that is far behind in its place. */
static void judge_write(struct station *s, const struct effect *e)
{
    s->worst_save_us = s->store.worst_save_us;
    if (e->kind == EFFECT_STORE_RISKS) {
        if (!s->is_written && !s->risks_unsaved)
            log_problem(LOG_LEVEL_ERROR, "risks-failed", &s->write_problem);
        s->risks_unsaved = !s->is_written;
        s->risks_retry_at = instant_add(clock_now(), span_ms(RISKS_RETRY_MS));
    } else if (!s->is_written && e->kind == EFFECT_STEP_KEEP) {
        log_problem(LOG_LEVEL_WARNING, "steps-failed", &s->write_problem);
    } else if (!s->is_written) {
        log_problem(LOG_LEVEL_ERROR, "store-failed", &s->write_problem);
        if (s->running)
            halt_station(s, LOOP_FAILED);
    }
}

/* ---- any effect -------------------------------------------------------------------------------------------------- */

/* Once a STORE has failed, only words are left: whatever else follows in the list may rest on it. */
static void perform_effect(struct station *s, const struct effect *e, instant now)
{
    const struct loop_hand *h = &s->hand;
    bool good = s->running;

    switch (e->kind) {
    case EFFECT_STORE:
    case EFFECT_STORE_RISKS:
    case EFFECT_STEP_KEEP:
        if (good) {
            write_effect(s, e);
            judge_write(s, e);
        }
        break;
    case EFFECT_STEP_FIND: s->search = e->search; break;
    case EFFECT_SEND:
        if (good)
            send_effect(s, e, now);
        break;
    case EFFECT_LEASE:
        if (good && h->lease)
            h->lease(h->arg, e->until, e->term);
        break;
    case EFFECT_STAY_FROZEN:
        if (good && h->stay_frozen)
            h->stay_frozen(h->arg, e->until, e->term);
        break;
    case EFFECT_GOAL:
        if (good && h->goal)
            h->goal(h->arg, &e->goal);
        break;
    case EFFECT_SYNC:
        if (good && h->sync)
            h->sync(h->arg, &e->sync);
        break;
    case EFFECT_SENDER:
        if (good && h->sender)
            h->sender(h->arg, &e->sender);
        break;
    case EFFECT_PERMIT:
        if (good && h->permit)
            h->permit(h->arg, &e->permit);
        break;
    case EFFECT_ROSTER:
        if (good)
            roster_effect(s, e);
        break;
    case EFFECT_KEY:
        s->key_due = good;
        s->key_round = e->round;
        break;
    case EFFECT_ROUTE:
        if (good && h->route)
            h->route(h->arg, &e->route);
        break;
    case EFFECT_DECIDED: decided_effect(s, e); break;
    case EFFECT_EVENT: event_effect(s, e); break;
    case EFFECT_ANSWER: answer_effect(s, e, now); break;
    case EFFECT_FATAL:
        journal_event(&s->journal, e->term, "fatal", e->text);
        log_event(LOG_LEVEL_ERROR, "fatal", "%s", e->text);
        halt_station(s, LOOP_FATAL);
        break;
    }
}

/* ---- the list ------------------------------------------------------------------------------------------------------------ */

/* Performs what waits, up to the next write, and starts that. */
static void release_effects(struct station *s)
{
    while (s->writing == NULL && s->waiting.first != NULL) {
        struct queued_effect *next = effect_queue_take(&s->waiting);
        if (next->is_sample) {
            s->hand.taken(s->hand.arg, (const struct pg_sample *)next->bytes, database_may_scrub(s->core),
                          database_find_warm_list(s->core));
        } else if (effect_is_write(&next->effect)) {
            s->writing = next;
            if (!s->is_converting)
                start_write(s);
            return;
        } else {
            perform_effect(s, &next->effect, clock_now());
        }
        free(next);
    }
}

static void queue_effect(struct station *s, const struct effect *e)
{
    if (!s->running || effect_queue_add(&s->waiting, e))
        return;
    log_event(LOG_LEVEL_ERROR, "store-failed", "could not write the vote file: out of memory");
    halt_station(s, LOOP_FAILED);
}

void station_perform(struct station *s)
{
    const struct effects *list = s->loop->effects;
    for (const struct effect *e = list->e; e < list->e + list->n; e++) {
        bool must_wait = s->writing != NULL || s->waiting.first != NULL || effect_is_write(e);
        if (e->kind == EFFECT_STORE_RISKS)
            s->risks = e->risks;
        else if (e->kind == EFFECT_STEP_KEEP)
            step_cache_add(&s->step_cache, e->bytes, e->len);
        else if (e->kind == EFFECT_GOAL && e->at_once)
            effect_queue_discard(&s->waiting, EFFECT_GOAL);
        if (s->writes_later && must_wait && !e->at_once)
            queue_effect(s, e);
        else
            perform_effect(s, e, clock_now());
    }
    release_effects(s);
}

bool station_finish_write(struct station *s, struct vote_summary *stored)
{
    if (!job_finish(&s->write))
        return false;
    if (s->is_converting) {
        finish_conversion(s);
        return false;
    }
    const struct effect *e = &s->writing->effect;
    bool is_vote = e->kind == EFFECT_STORE;
    if (is_vote)
        *stored = e->vote;
    judge_write(s, e);
    free(s->writing);
    s->writing = NULL;
    release_effects(s);
    return is_vote && s->running;
}

void station_confirm_sample(struct station *s, const struct pg_sample *sample)
{
    if (!s->running || s->hand.taken == NULL)
        return;
    if (s->writing == NULL)
        s->hand.taken(s->hand.arg, sample, database_may_scrub(s->core), database_find_warm_list(s->core));
    else
        effect_queue_add_sample(&s->waiting, sample); /* Without memory, the next sample makes up for it. */
}

void station_tend_risks(struct station *s, instant now)
{
    if (!s->risks_unsaved || s->writing != NULL || !instant_due_any(now, s->risks_retry_at))
        return;
    queue_effect(s, &(struct effect){.kind = EFFECT_STORE_RISKS, .risks = s->risks});
    release_effects(s);
}
