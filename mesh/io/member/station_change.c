/* station_change.c: has a worker verify and store each change of the roster.
 *
 * The worker changes a copy.  The member goes on with its former roster meanwhile, so nothing follows from a line
 * before that line is on disk. */
#include "mesh/core/state/core_state.h"
#include "mesh/io/cluster/key_history.h"
#include "mesh/io/cluster/roster_change.h"
#include "mesh/io/cluster/roster_snapshot.h"
#include "mesh/io/member/loop_state.h"
#include "mesh/io/status/recover.h"
#include "mesh/io/system/json.h"
#include "mesh/io/system/log.h"
#include "mesh/io/util/clock.h"

#include <stdlib.h>

struct roster_task {
    struct roster_change change;
    char *text, *agreed;
    struct certificate *recovered; /* the cluster state that `pgmesh recover` brings with its line */
    bool is_good;
    int n_stored;
    struct cluster cluster;
    struct roster roster, former;
};

/* Takes over `text`, also on failure. */
static bool open_task(struct errand *e, char *text, size_t len, const char *source, bool is_command)
{
    const struct station *s = e->owner;
    struct roster_task *t = text != NULL ? calloc(1, sizeof *t) : NULL;
    if (t == NULL) {
        free(text);
        return problem_fact(&e->problem, "out of memory");
    }
    t->text = text;
    t->change = (struct roster_change){text, len, source, e->state_dir, is_command, NULL};
    t->cluster = s->folder->cluster;
    roster_copy(&t->roster, &s->folder->roster);
    e->data = t;
    return true;
}

bool station_begin_change(struct errand *e, const char *lines, const char *source)
{
    if (!station_admit_lines(e->owner, lines, &e->problem))
        return false;
    char *text = malloc(ROSTER_MAX);
    int n = text != NULL ? snprintf(text, ROSTER_MAX, "pgmesh-roster 1\n%s\n", lines) : 0;
    return open_task(e, text, n < ROSTER_MAX ? (size_t)n : 0, source, true);
}

void station_store_change(struct errand *e)
{
    struct roster_task *t = e->data;
    t->is_good = roster_change_apply(&t->roster, &t->cluster, &t->change, &t->n_stored, &e->problem);
    if (t->n_stored > 0 && snapshot_exists(&t->roster)) {
        t->cluster.past = NULL; /* The folder still uses that list. */
        key_history_load_names(&t->cluster, e->state_dir);
    }
}

/* The folder follows the disk even if the station has stopped, because it may start again with that folder. */
bool station_adopt_change(struct errand *e)
{
    struct station *s = e->owner;
    struct roster_task *t = e->data;
    struct folder *f = s->folder;
    if (t == NULL)
        return false;

    free(t->text);
    free(t->agreed);
    f->roster.forked = f->roster.forked || t->roster.forked;

    if (t->n_stored > 0) {
        roster_copy(&t->former, &f->roster);
        roster_copy(&f->roster, &t->roster);
        if (f->cluster.past != t->cluster.past)
            key_history_free(&f->cluster);
        f->cluster = t->cluster;
        f->self = cluster_member(&f->cluster, f->cluster.self);
        if (s->running)
            station_announce_roster(s, &t->former);
    }
    return t->is_good && s->running;
}

/* ---- the roster of another member ---- */

static bool begin_told(struct errand *e)
{
    struct station *s = e->owner;
    char *text = (char *)s->told;
    s->told = NULL;
    if (!open_task(e, text, s->told_len, "roster of another member", false))
        return false;

    struct roster_task *t = e->data;
    t->agreed = roster_agreed_collect(&s->agreed, &decided(s->core)->voters);
    t->change.agreed = t->agreed;
    return true;
}

static void end_told(struct errand *e)
{
    struct station *s = e->owner;
    if (station_adopt_change(e) || !s->running || !station_may_tell(&s->roster_refused_at, clock_now()))
        return;
    bool is_forked = s->folder->roster.forked;
    log_problem(is_forked ? LOG_LEVEL_ERROR : LOG_LEVEL_WARNING,
                is_forked ? "reformed-twice" : "roster-refused", &e->problem);
    if (is_forked)
        journal_event(&s->journal, 0, "reformed-twice", e->problem.fact);
}

const struct errand_kind STATION_STORE_TOLD = {1, begin_told, station_store_change, end_told};

/* ---- a request ---- */

static bool begin_request(struct errand *e)
{
    const char *lines = json_string_value(json_object_get(e->request, "line"));
    const struct station *s = e->owner;
    if (lines == NULL || station_settings_is_outdated(s->core, &s->folder->roster, e->request))
        return true;
    return station_begin_change(e, lines, "the submitted change");
}

static void run_request(struct errand *e)
{
    const struct roster_task *t = e->data;
    if (t != NULL &&
        (json_flag(e->request, "undo") ||
         station_settings_check_unset(&t->roster, e->state_dir, json_text(e->request, "line"), &e->problem)))
        station_store_change(e);
    if (!json_flag(e->request, "key_history"))
        return;
    char *history = key_history_read(e->state_dir);
    e->answer = json_pack("{s:s?}", "key_history", history);
    free(history);
}

static void end_request(struct errand *e)
{
    struct station *s = e->owner;
    json_t *history = e->answer;
    bool is_good = e->data != NULL ? station_adopt_change(e) : e->has_run && s->running;
    e->answer = is_good ? station_roster_answer(s, e->request) : NULL;
    if (is_good && e->data == NULL && json_object_get(e->request, "line") != NULL)
        json_object_set_new(json_object_get(e->answer, "settings"), "overruled", json_true());
    json_object_update(e->answer, history);
    json_decref(history);
}

const struct errand_kind STATION_CHANGE_ROSTER = {CONTROL_CLIENTS_MAX, begin_request, run_request,
                                                  end_request};

/* ---- new voters by the root key's signature; the other members hear of them from this one ---- */

static bool begin_recovery(struct errand *e)
{
    const struct status_view view = station_view(e->owner, clock_now());
    struct certificate *cert = recover_read(e->request, &e->problem);
    if (cert == NULL || recover_barred(&view, &cert->proposal.record, &e->problem) ||
        !station_begin_change(e, json_text(e->request, "line"), "the submitted change")) {
        free(cert);
        return false;
    }
    ((struct roster_task *)e->data)->recovered = cert;
    return true;
}

static void end_recovery(struct errand *e)
{
    struct station *s = e->owner;
    if (!e->has_run)
        return;

    struct certificate *cert = ((struct roster_task *)e->data)->recovered;
    s->reformed = cert;
    bool is_good = station_adopt_change(e);
    s->reformed = NULL;

    if (is_good && ballot_cmp(s->core->disk.decided.proposal.ballot, cert->proposal.ballot) != 0) {
        problem_fact(
            &e->problem,
            "the recovered cluster state does not match the state that was signed with the root key");
    } else if (is_good && s->writing == NULL) {
        const struct status_view view = station_view(s, clock_now());
        e->answer = recover_survey(&view);
    } else if (is_good) {
        s->recoverer = e->client; /* It is answered when the recovered state is in the vote file. */
        e->client = 0;
    }
    free(cert);
}

const struct errand_kind STATION_RECOVER = {CONTROL_CLIENTS_MAX, begin_recovery, station_store_change,
                                            end_recovery};
