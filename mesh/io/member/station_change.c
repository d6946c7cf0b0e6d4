/* station_change.c: has a worker verify and store each change of the roster.
 *
 * The worker changes a copy.  The member goes on with its former roster meanwhile, so nothing follows from a line
 * before that line is on disk. */
#include "mesh/io/cluster/key_history.h"
#include "mesh/io/cluster/roster_change.h"
#include "mesh/io/cluster/roster_snapshot.h"
#include "mesh/io/member/loop_state.h"
#include "mesh/io/system/json.h"
#include "mesh/io/system/log.h"
#include "mesh/io/system/status_text.h"
#include "mesh/io/util/clock.h"

#include <errno.h>
#include <semaphore.h>
#include <stdlib.h>
#include <string.h>

struct roster_task {
    struct roster_change change;
    char *text, state_dir[FILE_PATH_SIZE];
    struct question asked; /* Its request is NULL unless a client waits for this change. */
    sem_t ended;
    bool is_good, is_completed;
    int n_stored;
    struct problem problem;
    struct cluster cluster;
    struct roster roster, former;
};

/* Takes over `text`, also on failure. */
static struct roster_task *open_task(const struct station *s, char *text, size_t len, const char *source,
                                     bool is_command)
{
    struct roster_task *t = text != NULL ? calloc(1, sizeof *t) : NULL;
    if (t == NULL) {
        free(text);
        return NULL;
    }
    t->text = text;
    snprintf(t->state_dir, sizeof t->state_dir, "%s", s->folder->config.state_dir);
    t->change = (struct roster_change){text, len, source, t->state_dir, is_command};
    sem_init(&t->ended, 0, 0);
    t->cluster = s->folder->cluster;
    roster_copy(&t->roster, &s->folder->roster);
    return t;
}

static struct roster_task *open_command(const struct station *s, const char *lines, const char *source,
                                        struct problem *err)
{
    if (!station_admit_lines(s, lines, err))
        return NULL;
    char *text = malloc(ROSTER_MAX);
    int n = text != NULL ? snprintf(text, ROSTER_MAX, "pgmesh-roster 1\n%s\n", lines) : 0;
    struct roster_task *t = open_task(s, text, n < ROSTER_MAX ? (size_t)n : 0, source, true);
    if (t == NULL)
        problem_fact(err, "out of memory");
    return t;
}

static void close_task(struct roster_task *t)
{
    sem_destroy(&t->ended);
    json_decref(t->asked.request);
    free(t->text);
    free(t);
}

static void store_change(void *arg)
{
    struct roster_task *t = arg;
    t->is_good = roster_change_apply(&t->roster, &t->cluster, &t->change, &t->n_stored, &t->problem);
    if (t->n_stored > 0 && snapshot_exists(&t->roster)) {
        t->cluster.past = NULL; /* The folder still uses that list. */
        key_history_load_names(&t->cluster, t->state_dir);
    }
    sem_post(&t->ended);
}

/* The folder follows the disk even if the station has stopped, because it may start again with that folder. */
static void adopt_change(struct station *s, struct roster_task *t)
{
    struct folder *f = s->folder;
    f->roster.forked = f->roster.forked || t->roster.forked;
    if (t->n_stored == 0)
        return;
    roster_copy(&t->former, &f->roster);
    roster_copy(&f->roster, &t->roster);
    if (f->cluster.past != t->cluster.past)
        key_history_free(&f->cluster);
    f->cluster = t->cluster;
    f->self = cluster_member(&f->cluster, f->cluster.self);
    if (s->running)
        station_announce_roster(s, &t->former);
}

static void report_refused_roster(struct station *s, const struct problem *problem, instant now)
{
    bool is_forked = s->folder->roster.forked;
    if (!station_may_tell(&s->roster_refused_at, now))
        return;
    log_problem(is_forked ? LOG_LEVEL_ERROR : LOG_LEVEL_WARNING,
                is_forked ? "reformed-twice" : "roster-refused", problem);
    if (is_forked)
        journal_event(&s->journal, 0, "reformed-twice", problem->fact);
}

void station_await_change(struct station *s)
{
    struct roster_task *t = s->changes.task;
    if (t == NULL || t->is_completed)
        return;
    while (sem_wait(&t->ended) != 0 && errno == EINTR) {
    }
    t->is_completed = true;
    adopt_change(s, t);
    if (!s->running)
        return;
    instant now = clock_now();
    if (t->asked.request != NULL) {
        json_t *answer =
            t->is_good ? station_roster_answer(s, t->asked.request) : status_refusal(&t->problem);
        control_answer(s->control, t->asked.client, answer, true, now);
    } else if (!t->is_good) {
        report_refused_roster(s, &t->problem, now);
    }
}

bool station_take_lines(struct station *s, const char *lines, const char *from, struct problem *err)
{
    station_await_change(s);
    struct roster_task *t = open_command(s, lines, from, err);
    if (t == NULL)
        return false;
    store_change(t);
    adopt_change(s, t);
    bool is_good = t->is_good;
    if (!is_good)
        *err = t->problem;
    close_task(t);
    return is_good;
}

void station_ask_change(struct station *s, control_client client, const json_t *request, instant now)
{
    struct station_changes *c = &s->changes;
    struct problem problem = {0};
    json_t *copy = c->n_requests < CONTROL_CLIENTS_MAX ? json_deep_copy(request) : NULL;
    if (copy != NULL) {
        c->requests[c->n_requests++] = (struct question){.request = copy, .client = client};
        return;
    }
    problem_fact(&problem, "too many commands are in progress");
    problem_detail(&problem, "This member has not applied the change.");
    control_answer(s->control, client, status_refusal(&problem), true, now);
}

/* Returns NULL if the oldest request is refused at once, or if nobody waits for it any longer. */
static struct roster_task *open_request(struct station *s, instant now)
{
    struct station_changes *c = &s->changes;
    struct question q = c->requests[0];
    struct problem problem = {0};
    c->n_requests--;
    memmove(c->requests, c->requests + 1, (size_t)c->n_requests * sizeof q);
    if (s->running && control_waits(s->control, q.client)) {
        struct roster_task *t =
            open_command(s, json_text(q.request, "line"), "the submitted change", &problem);
        if (t != NULL) {
            t->asked = q;
            return t;
        }
        control_answer(s->control, q.client, status_refusal(&problem), true, now);
    }
    json_decref(q.request);
    return NULL;
}

void station_tend_changes(struct station *s, instant now)
{
    struct station_changes *c = &s->changes;
    bool was_received = false;
    if (job_finish(&c->job)) {
        station_await_change(s);
        was_received = !c->task->change.command;
        close_task(c->task);
        c->task = NULL;
    }
    if (c->job.is_busy)
        return;
    /* Requests and received rosters take turns, so that neither can hold up the other. */
    while (c->task == NULL && c->n_requests > 0 && (was_received || s->told == NULL || !s->running))
        c->task = open_request(s, now);
    if (c->task == NULL && s->told != NULL && s->running) {
        c->task = open_task(s, (char *)s->told, s->told_len, "roster of another member", false);
        s->told = NULL;
    }
    if (c->task != NULL)
        workers_submit(s->loop->chores, &c->job, store_change, c->task);
}
