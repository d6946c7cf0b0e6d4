/* station_effects.c: does what a step of the core asks for, in order. */
#include "mesh/core/state/core_state.h"
#include "mesh/io/status/event_json.h"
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

/* Kept until the step is over: what comes of it is a step of its own. */
static void roster_effect(struct station *s, const struct effect *e)
{
    struct roster_part part = {.text = (const char *)e->bytes, .len = e->len};
    for (int i = 0; i < s->core->n_members; i++)
        if (e->to >> i & 1) {
            part.from = s->core->members[i].id;
            part.digest = s->core->peers[i].beat.roster;
        }
    free(s->told);
    s->told = (uint8_t *)roster_parts_add(&s->parts, &s->folder->roster, &part, &s->told_len);
}

static void store_failed(struct station *s, const struct problem *problem)
{
    log_problem(LOG_LEVEL_ERROR, "store-failed", problem);
    halt_station(s, LOOP_FAILED);
}

static void store_effect(struct station *s, const struct effect *e)
{
    struct problem problem;
    if (!store_save(&s->store, e->bytes, e->len, &problem))
        store_failed(s, &problem);
}

/* The member goes on after a failure, because the others can only store a risk that it tells them of. */
static void store_risks(struct station *s, instant now)
{
    struct problem problem;
    bool saved = risk_file_save(s->store.dir, &s->risks, &problem);
    if (!saved && errno == ENOSPC && store_reserve_release(s->store.dir_fd))
        saved = risk_file_save(s->store.dir, &s->risks, &problem);
    store_reserve_refill(s->store.dir_fd);
    if (!saved && !s->risks_unsaved)
        log_problem(LOG_LEVEL_ERROR, "risks-failed", &problem);
    s->risks_unsaved = !saved;
    s->risks_retry_at = instant_add(now, span_ms(RISKS_RETRY_MS));
}

void station_tend_risks(struct station *s, instant now)
{
    if (s->risks_unsaved && instant_due_any(now, s->risks_retry_at))
        store_risks(s, now);
}

/* Without it the member goes on: others may have to lead who is far behind. */
static void step_effect(struct station *s, const struct effect *e)
{
    struct problem problem;
    if (!steps_keep_one(&s->steps, e->bytes, e->len, &problem))
        log_problem(LOG_LEVEL_WARNING, "steps-failed", &problem);
}

/* Once a STORE has failed, only words are left: whatever else follows in the list may rest on it. */
static void perform_effect(struct station *s, const struct effect *e, instant now)
{
    const struct loop_hand *h = &s->hand;
    bool good = s->running;
    switch (e->kind) {
    case EFFECT_STORE:
        if (good)
            store_effect(s, e);
        break;
    case EFFECT_STORE_RISKS:
        s->risks = e->risks;
        if (good)
            store_risks(s, now);
        break;
    case EFFECT_STEP_KEEP:
        if (good)
            step_effect(s, e);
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

static bool flush_begins(struct station *s, const struct effect *e)
{
    const struct loop *l = s->loop;
    s->flush = store_flush_begin(&s->store, e->bytes, e->len, l->flushed[1], (int)(s - l->stations));
    return s->flush != NULL;
}

/* In order, from `first` on.  Returns where to go on when the flush is over, if one was begun. */
static int perform_list(struct station *s, const struct effects *list, int first, bool may_flush)
{
    instant now = clock_now();
    for (int i = first; i < list->n; i++) {
        const struct effect *e = &list->e[i];
        if (e->kind == EFFECT_STORE && may_flush && s->running && flush_begins(s, e))
            return i + 1;
        perform_effect(s, e, now);
        if (e->kind == EFFECT_STORE)
            now = clock_now();
    }
    return list->n;
}

void station_perform(struct station *s, bool may_flush)
{
    struct loop *l = s->loop;
    if (may_flush && l->spare == NULL)
        l->spare = malloc(sizeof *l->spare);
    s->next_held = perform_list(s, l->effects, 0, may_flush && l->spare != NULL);
    if (s->flush == NULL)
        return;
    s->held = l->effects; /* the thread reads from it, so the next step needs another list */
    l->effects = l->spare;
    l->spare = NULL;
}

void station_perform_held(struct station *s)
{
    struct problem problem;
    if (!store_flush_end(&s->flush, &problem))
        store_failed(s, &problem);
    s->next_held = perform_list(s, s->held, s->next_held, true);
    if (s->flush != NULL)
        return;
    free(s->held);
    s->held = NULL;
}
