/* station_past.c: has the workers write, flush and read the journal, and answer the other questions that need files.
 *
 * A reader works on a copy of what the member knew when it began, so that a lease waits for no reader. */
#include "mesh/io/member/loop_state.h"
#include "mesh/core/state/core_state.h"
#include "mesh/io/status/status.h"
#include "mesh/io/system/json.h"
#include "mesh/io/system/log.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>

enum {
    FLUSH_AFTER_MS = 250,   /* One flush covers a burst of events, and comes after the votes of that burst. */
    FLUSH_LATEST_MS = 1000, /* It waits no longer for the vote file to be idle. */
    FLUSH_FAILOVER_MS = 3000, /* It waits no longer for the end of a failover, which it would delay. */
    QUESTION_WAITS_MS = 2000 /* After that, a question is answered without the lines that the disk has not taken. */
};

struct reader {
    struct status_view view;
    struct cluster cluster;
    char state_dir[FILE_PATH_SIZE], data_dir[FILE_PATH_SIZE];
    struct roster *roster; /* only for "parameters" */
    control_client client;
    member_id asker;
    json_t *request, *answer;
    struct core core;
};

struct status_view station_view(const struct station *s, instant now)
{
    const struct loop *l = s->loop;
    /* The core may have taken heartbeats since the caller read the clock, and a negative age would mean "never heard". */
    if (s->running)
        now = instant_max(now, s->core->now);
    return (struct status_view){.cluster = &s->folder->cluster,
                                .core = s->core,
                                .transport = s->transport,
                                .journal = &s->journal,
                                .state_dir = s->folder->config.state_dir,
                                .now = now,
                                .store_us = s->worst_save_us,
                                .loop_late_us =
                                    l->late_us > l->late_before_us ? l->late_us : l->late_before_us};
}

static struct reader *open_reader(const struct station *s, instant now)
{
    struct reader *r = calloc(1, sizeof *r);
    if (r == NULL)
        return NULL;
    r->cluster = s->folder->cluster;
    /* A change of the roster frees the folder's list of former members. */
    size_t past_size = r->cluster.n_past * sizeof *r->cluster.past;
    r->cluster.past = past_size > 0 ? malloc(past_size) : NULL;
    if (r->cluster.past != NULL)
        memcpy(r->cluster.past, s->folder->cluster.past, past_size);
    else
        r->cluster.n_past = 0;
    r->core = *s->core;
    keys_wipe(&r->core.secret, sizeof r->core.secret);
    snprintf(r->state_dir, sizeof r->state_dir, "%s", s->folder->config.state_dir);
    snprintf(r->data_dir, sizeof r->data_dir, "%s", s->folder->config.data_dir);
    r->view = (struct status_view){
        .cluster = &r->cluster, .core = &r->core, .state_dir = r->state_dir, .now = station_view(s, now).now};
    return r;
}

static void close_reader(struct reader **at)
{
    struct reader *r = *at;
    if (r == NULL)
        return;
    json_decref(r->request);
    json_decref(r->answer);
    free(r->cluster.past);
    free(r->roster);
    free(r);
    *at = NULL;
}

/* ---- writing ----------------------------------------------------------------------------------------------------------- */

static void write_lines(void *arg)
{
    struct station *s = arg;
    struct station_past *p = &s->past;
    journal_write_batch(&s->journal, &p->batch);
    if (p->counter == NULL)
        return;
    log_as(p->counter->cluster.name, cluster_member_name(&p->counter->cluster, p->counter->core.self));
    while (s->journal.leaving)
        journal_rollup_count(&p->counter->view, &s->journal);
}

static void flush_lines(void *arg)
{
    struct station *s = arg;
    journal_flush(&s->journal);
}

static void tend_writing(struct station *s, instant now)
{
    struct station_past *p = &s->past;
    if (job_finish(&p->write)) {
        close_reader(&p->counter);
        p->n_written = p->n_taken;
        if (instant_is_never(p->unflushed_since))
            p->unflushed_since = now;
    }
    if (p->write.is_busy)
        return;
    if (s->running && s->journal.leaving)
        p->counter = open_reader(s, now);
    if (p->counter == NULL && s->journal.waiting.size == 0)
        return;
    p->batch = journal_take_batch(&s->journal);
    p->n_taken++;
    workers_submit(s->loop->chores, &p->write, write_lines, s);
}

static instant find_flush_time(const struct station *s)
{
    const struct station_past *p = &s->past;
    if (p->flush.is_busy || instant_is_never(p->unflushed_since))
        return instant_never();
    if (!s->running || atomic_load(&s->loop->stop))
        return p->unflushed_since;

    instant due = instant_add(p->unflushed_since, span_ms(s->writing ? FLUSH_LATEST_MS : FLUSH_AFTER_MS));
    if (!instant_is_never(s->unsteady_at))
        due = instant_max(due, instant_add(s->unsteady_at, span_ms(FLUSH_LATEST_MS)));
    return instant_min(due, instant_add(p->unflushed_since, span_ms(FLUSH_FAILOVER_MS)));
}

static void tend_flushing(struct station *s, instant now)
{
    job_finish(&s->past.flush);
    instant due = find_flush_time(s);
    if (instant_is_never(due) || !instant_due_any(now, due))
        return;
    s->past.unflushed_since = instant_never();
    workers_submit(s->loop->chores, &s->past.flush, flush_lines, s);
}

/* ---- reading ----------------------------------------------------------------------------------------------------------- */

static void read_answer(void *arg)
{
    struct reader *r = arg;
    r->answer = r->roster ? status_hba_with_file(status_parameters(&r->view, r->roster, r->state_dir), r->data_dir)
                          : status_past(&r->view, r->request);
}

static void send_answer(struct station *s, control_client client, json_t *answer, instant now)
{
    control_answer(s->control, client, answer ? answer : json_pack("{s:s}", "error", "out of memory"), true, now);
}

static bool asks_for(const json_t *request, const char *command)
{
    return strcmp(json_text(request, "command"), command) == 0;
}

static void forget_question(struct question *q)
{
    json_decrefp(&q->request);
}

static void begin_reading(struct station *s, struct question *q, instant now)
{
    struct reader *r = open_reader(s, now);
    if (r != NULL && asks_for(q->request, "parameters")) {
        r->roster = malloc(sizeof *r->roster);
        if (r->roster != NULL)
            *r->roster = s->folder->roster;
        else
            close_reader(&r);
    }
    if (r == NULL) {
        if (q->asker == MEMBER_NONE)
            send_answer(s, q->client, NULL, now);
        forget_question(q);
        return;
    }
    r->client = q->client;
    r->asker = q->asker;
    r->request = q->request;
    q->request = NULL;
    s->past.reader = r;
    workers_submit(s->loop->chores, &s->past.read, read_answer, r);
}

static void tend_reading(struct station *s, instant now)
{
    struct station_past *p = &s->past;
    if (job_finish(&p->read)) {
        if (s->running && p->reader->asker != MEMBER_NONE)
            station_history_answer(s, p->reader->asker, p->reader->request, p->reader->answer, now);
        else if (s->running)
            send_answer(s, p->reader->client, json_incref(p->reader->answer), now);
        close_reader(&p->reader);
    }
    for (int i = 0; i < QUESTIONS_MAX && !p->read.is_busy; i++) {
        struct question *q = &p->questions[p->next_question];
        p->next_question = (p->next_question + 1) % QUESTIONS_MAX;
        if (q->request == NULL)
            continue;
        if (!s->running || (q->asker == MEMBER_NONE && !control_waits(s->control, q->client)))
            forget_question(q);
        else if (p->n_written >= q->after_batch || instant_due_any(now, q->latest))
            begin_reading(s, q, now);
    }
}

static bool is_in_memory(const struct station *s, const json_t *request)
{
    return asks_for(request, "events") && json_object_get(request, "names") == NULL &&
           json_integer_value(json_object_get(request, "since")) >= s->journal.recent_since_us;
}

void station_past_ask(struct station *s, control_client client, const json_t *request, instant now)
{
    struct station_past *p = &s->past;
    if (is_in_memory(s, request)) {
        const struct status_view view = station_view(s, now);
        send_answer(s, client, status_past(&view, request), now);
        return;
    }
    for (int i = 0; i < CONTROL_CLIENTS_MAX; i++) {
        struct question *q = &p->questions[i];
        if (q->request != NULL && control_waits(s->control, q->client))
            continue;
        forget_question(q);
        *q = (struct question){
            .request = json_deep_copy(request),
            .client = client,
            .after_batch = asks_for(request, "parameters") ? 0 : p->n_taken + (s->journal.waiting.size > 0),
            .latest = instant_add(now, span_ms(QUESTION_WAITS_MS))};
        if (q->request != NULL)
            return;
    }
    send_answer(s, client, NULL, now);
}

void station_past_ask_for_member(struct station *s, member_id asker, json_t *request, instant now)
{
    for (int i = CONTROL_CLIENTS_MAX; i < QUESTIONS_MAX; i++)
        if (s->past.questions[i].request == NULL) {
            s->past.questions[i] = (struct question){.request = request, .asker = asker, .latest = now};
            return;
        }
    json_decref(request);
}

/* ---- each turn --------------------------------------------------------------------------------------------------------- */

void station_tend_past(struct station *s, instant now)
{
    tend_writing(s, now);
    tend_flushing(s, now);
    tend_reading(s, now);
    station_history_tend(s, now);
}

instant station_past_wake(const struct station *s)
{
    instant due = find_flush_time(s);
    for (int i = 0; i < QUESTIONS_MAX && !s->past.read.is_busy; i++) {
        const struct question *q = &s->past.questions[i];
        if (q->request != NULL)
            due = instant_is_never(due) ? q->latest : instant_min(due, q->latest);
    }
    return due;
}

bool station_past_is_busy(const struct station *s)
{
    const struct station_past *p = &s->past;
    return p->write.is_busy || p->flush.is_busy || p->read.is_busy || s->journal.waiting.size > 0 ||
           !instant_is_never(p->unflushed_since);
}
