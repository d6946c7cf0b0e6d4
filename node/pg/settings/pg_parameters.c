#include "node/pg/settings/pg_parameters.h"

#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>

#include "mesh/io/lists/list_store.h"
#include "mesh/io/config/config_quote.h"
#include "mesh/io/util/clock.h"
#include "mesh/io/system/log.h"
#include "mesh/io/util/text.h"
#include "node/pg/state/hand_lock.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/settings/pg_standby_limits.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/settings/pg_dry_run.h"
#include "node/pg/settings/pg_hba_reload.h"

enum {
    /* A refused value is tried again, because what it lacked may have been installed since. */
    AGAIN_MS = 20000,
    /* A standby's start waits for the dry run to spare a restart, but must not wait for one that hangs. */
    UNDECIDED_MS = 30000,
    /* A long list arrives after its hash, and an early refusal would make the operator's command undo the
     * change. */
    LIST_WAIT_MS = 10000,
    LIST_LOOK_MS = 50,
    OUTDATED_MS = 10000
};

/* ---- on disk ------------------------------------------------------------------------------------------- */

static const char TAKEN[] = LIST_ACCEPTED_FILE, PROVEN[] = "parameters.proven";

/* Writes the parameters to a file in the state directory, one "name = 'value'" line each, as in node.conf. */
static void save_parameters(struct hand *h, const char *file, const struct parameters *p)
{
    struct problem why = {0};
    const size_t size = 2 * sizeof *p; /* Quoting can double the size of a value. */
    char path[FILE_PATH_SIZE], *room = malloc(size);
    struct text t = {room, size, 0};
    if (room == NULL || !hand_path(path, h->config->state_dir, "%s", file)) {
        free(room);
        return;
    }
    text_put(&t, "# Written by pgmesh: the cluster-wide parameters that this server has accepted.\n");
    for (unsigned i = 0; i < p->n; i++)
        config_quote_put(&t, QUOTE_PGMESH, p->of[i].name, p->of[i].value);
    if (!file_replace(path, room, text_length(&t), 0600, &why))
        log_problem(LOG_LEVEL_WARNING, "parameters_not_kept", &why);
    free(room);
}

/* ---- requested parameters ------------------------------------------------------------------------------ */

void pg_parameters_open(struct hand *h, const struct parameters *asked)
{
    struct pg_parameters *p = &h->parameters;
    list_store_load(h->config->state_dir, TAKEN, &p->taken);
    p->has_proven = list_store_load(h->config->state_dir, PROVEN, &p->proven);
    p->tried_at = instant_never();
    if (asked)
        parameters_copy(&p->asked, asked);
    atomic_store(&p->news, p->asked.n + p->taken.n > 0);
}

void pg_parameters_resume(struct hand *h)
{
    if (h->postmaster == 0)
        return;
    h->parameters.told_us = INT64_MAX;
    atomic_store(&h->parameters.news, true);
}

void pg_parameters_ask(struct hand *h, const struct parameters *asked)
{
    struct pg_parameters *p = &h->parameters;
    pthread_mutex_lock(&h->lock);
    bool same = parameters_digest(&p->asked) == parameters_digest(asked);
    if (!same)
        parameters_copy(&p->asked, asked);
    /* If the last dry run rejected a parameter, repeat it even for unchanged parameters, because the pg_hba rules that
     * it lacked may have arrived from another member since. */
    bool refused = p->refused;
    pthread_mutex_unlock(&h->lock);
    if (same && !refused)
        return;
    atomic_store(&p->news, true);
    eventfd_write(h->nudge[HAND_NUDGE_WATCH], 1);
}

bool pg_parameters_due(struct hand *h)
{
    struct pg_parameters *p = &h->parameters;
    pthread_mutex_lock(&h->lock);
    bool again = p->refused && hand_ms_since(p->tried_at) >= AGAIN_MS;
    pthread_mutex_unlock(&h->lock);
    return again || atomic_load(&p->news);
}

bool pg_parameters_undecided(const struct hand *h)
{
    return (atomic_load(&h->parameters.news) || atomic_load(&h->parameters.trying)) &&
           hand_ms_since(h->phase_since) < UNDECIDED_MS;
}

bool pg_parameters_are_untried(struct hand *h)
{
    pthread_mutex_lock(&h->lock);
    bool are_untried = h->parameters.asked.n > 0 && instant_is_never(h->parameters.tried_at);
    pthread_mutex_unlock(&h->lock);
    return are_untried;
}

/* ---- dry runs ------------------------------------------------------------------------------------------ */

struct trial {
    struct hand *h;
    struct pg_config_state state;
    struct parameters asked, taken, next, former;
    struct parameter_results apart, before; /* rejected parameters, in this run and the last */
    uint32_t digest;                        /* the digest of all requested parameters */
    bool refused;
    char warnings[PG_TRIAL_WARNINGS_SIZE]; /* of the last dry run that passed */
};

/* Tells whether `a` has an ssl parameter that `b` lacks or sets differently. */
static bool has_other_tls(const struct parameters *a, const struct parameters *b)
{
    for (unsigned i = 0; i < a->n; i++) {
        const struct config_parameter *same = parameters_find(b, a->of[i].name);
        if (strncmp(a->of[i].name, "ssl", 3) == 0 && !(same && strcmp(same->value, a->of[i].value) == 0))
            return true;
    }
    return false;
}

/* Takes the parameters `p` if they pass a dry run.  If they change the TLS settings, TLS is checked too, because the standbys
 * might no longer be able to connect. */
static bool take_parameters(struct trial *t, const struct parameters *p, struct problem *why)
{
    bool other_tls = has_other_tls(p, &t->taken) || has_other_tls(&t->taken, p);
    t->state.cluster = p;
    if (parameters_digest(p) != parameters_digest(&t->taken) &&
        pg_dry_run_with_warnings(t->h, &t->state, other_tls ? TRIAL_RUNNING_TLS : TRIAL_RUNNING, t->warnings,
                                 why) != TRIAL_PASSED)
        return false;
    parameters_copy(&t->taken, p);
    return true;
}

/* Sets `name` in `to` to its value in `from`, or removes it if `from` has none. */
static void copy_parameter(struct parameters *to, const struct parameters *from, const char *name)
{
    const struct config_parameter *new = parameters_find(from, name);
    unsigned at = 0;
    while (at < to->n && strcmp(to->of[at].name, name) < 0)
        at++;
    bool there = at < to->n && strcmp(to->of[at].name, name) == 0;
    size_t behind = (to->n - at - there) * sizeof to->of[0];
    if (new && !there && to->n < PARAMETERS_MAX) {
        memmove(&to->of[at + 1], &to->of[at], behind);
        to->n++;
        there = true;
    } else if (!new && there) {
        memmove(&to->of[at], &to->of[at + 1], behind);
        to->n--;
    }
    if (new && there)
        to->of[at] = *new;
}

static void note_refusal(struct trial *t, const char *name, const char *reason)
{
    t->refused = true;
    parameter_results_add(&t->apart, PARAMETER_REFUSED, name, reason);
    if (!hand_ends(t->h) && !parameter_results_find(&t->before, PARAMETER_REFUSED, name))
        log_event(LOG_LEVEL_ERROR, "parameter_refused",
                  "PostgreSQL rejects the cluster-wide value of %s, and keeps the previous value: %s", name,
                  reason);
}

/* Tries the changes to `names` and keeps those that PostgreSQL accepts.  A group that fails is halved, so that one bad value
 * neither blocks the others nor costs a dry run for each.  With `gone`, only removals are tried, and otherwise only new values. */
static void try_each(struct trial *t, const struct parameters *names, bool gone)
{
    for (unsigned at = 0, group = names->n; at < names->n && !hand_ends(t->h);) {
        struct problem why = {0};
        parameters_copy(&t->next, &t->taken);
        for (unsigned i = at; i < at + group && i < names->n; i++)
            if (!roster_hba_is_part(names->of[i].name) &&
                gone == !parameters_find(&t->asked, names->of[i].name))
                copy_parameter(&t->next, &t->asked, names->of[i].name);
        bool good = take_parameters(t, &t->next, &why);
        if (!good && group == 1)
            note_refusal(t, names->of[at].name, why.fact);
        at += good || group == 1 ? group : 0;
        group = good ? 2 * group : (group + 1) / 2;
    }
}

static void copy_rules(struct parameters *to, const struct parameters *from)
{
    char name[CONFIG_PARAMETER_NAME_SIZE];
    for (unsigned i = 0; i < HBA_PARTS_MAX; i++) {
        roster_hba_name(name, i);
        copy_parameter(to, from, name);
    }
}

static bool has_rules(const struct hand *h, const struct parameters *p)
{
    char *rules = list_store_read_rules(h->config->state_dir, p);
    bool found = rules != NULL;
    free(rules);
    return found;
}

/* Pauses, and returns false once a list is overdue.  The parameters contain only the hash of a long list, and the list
 * itself arrives a moment later (list_store.h).  If we refused in the meantime, the operator's command would undo the change. */
static bool await_list(const struct trial *t, instant began)
{
    poll(NULL, 0, LIST_LOOK_MS);
    return hand_ms_since(began) < LIST_WAIT_MS && !hand_ends(t->h);
}

/* Keeps the previous pg_hba rules if the new list is incomplete, because half a list could admit a client
 * that the other half rejects. */
static void drop_incomplete_rules(struct trial *t)
{
    uint8_t hash[HASH_SIZE];
    for (instant began = fence_now(); !has_rules(t->h, &t->asked);)
        if (!roster_hba_find_list(hash, &t->asked) || !await_list(t, began)) {
            copy_rules(&t->asked, &t->taken);
            note_refusal(t, HBA_RESULT_NAME, HBA_INCOMPLETE_REASON);
            return;
        }
}

/* Without the list, every parameter that could be in it keeps its accepted value. */
static void expand_list(struct trial *t)
{
    for (instant began = fence_now(); !list_store_expand(t->h->config->state_dir, &t->asked);) {
        if (await_list(t, began))
            continue;
        parameters_add_text(&t->asked, "", true);
        for (const struct config_parameter *p = t->taken.of; p < t->taken.of + t->taken.n; p++)
            if (parameter_is_listable(p->name) && !parameters_find(&t->asked, p->name))
                copy_parameter(&t->asked, &t->taken, p->name);
        note_refusal(t, PARAMETER_LIST, "the list of parameters has not reached this member");
    }
}

/* Tries the new pg_hba rules in one dry run.  They span several parameters, which must be accepted together. */
static void try_rules(struct trial *t)
{
    struct problem why = {0};
    parameters_copy(&t->next, &t->taken);
    copy_rules(&t->next, &t->asked);
    if (!take_parameters(t, &t->next, &why))
        note_refusal(t, HBA_RESULT_NAME, why.fact);
}

static bool is_overridden(struct trial *t, const char *name)
{
    char value[CONFIG_PARAMETER_SIZE];
    struct pg_config_state own = t->state;
    own.cluster = &t->asked;

    pg_config_read_own(t->h, &own);
    bool overridden = pg_config_own(value, t->h->config, &own, name) != OWN_NONE;
    pg_config_forget_own(&own);
    return overridden;
}

/* An extension only warns about a value that it rejects, and then uses its default.  Such a parameter gets its previous
 * value back, or none if it had the same one before the extension was loaded. */
static void drop_ignored(struct trial *t)
{
    for (const struct config_parameter *p = t->asked.of; p < t->asked.of + t->asked.n; p++) {
        char warning[PARAMETER_RESULT_TEXT_SIZE];
        if (strchr(p->name, '.') == NULL ||
            !pg_dry_run_find_warning(warning, sizeof warning, t->warnings, p->name) ||
            is_overridden(t, p->name))
            continue;

        const struct config_parameter *former = parameters_find(&t->former, p->name);
        bool is_unchanged = former != NULL && strcmp(former->value, p->value) == 0;
        copy_parameter(&t->taken, is_unchanged ? NULL : &t->former, p->name);
        note_refusal(t, p->name, warning);
    }
}

/* Stores the parameters that passed the dry runs as this host's accepted ones, and asks the worker thread to
 * write them to pgmesh.conf. */
static void keep_result(struct trial *t)
{
    struct hand *h = t->h;
    struct pg_parameters *p = &h->parameters;
    pthread_mutex_lock(&h->lock);
    bool other = parameters_digest(&p->taken) != parameters_digest(&t->taken);
    parameters_copy(&p->taken, &t->taken);
    p->tried = t->digest;
    /* Do not report the result until the worker thread has written the parameters to pgmesh.conf. */
    p->told_us = INT64_MAX;
    p->tried_at = fence_now();
    p->refused = t->refused;
    p->apart = t->apart;
    atomic_store(&h->conf_news, true);
    pthread_mutex_unlock(&h->lock);
    if (other)
        save_parameters(h, TAKEN, &t->taken);
    atomic_store(&p->late, true);
    eventfd_write(h->wake, 1);
    eventfd_write(h->nudge[HAND_NUDGE_STATUS], 1);
}

void pg_parameters_try(struct hand *h)
{
    struct problem why = {0};
    struct trial *t = calloc(1, sizeof *t);
    if (t == NULL)
        return;
    t->h = h;

    /* `trying` is set first, so that pg_parameters_undecided() never finds both flags clear. */
    atomic_store(&h->parameters.trying, true);
    atomic_store(&h->parameters.news, false);
    pthread_mutex_lock(&h->lock);
    parameters_copy(&t->asked, &h->parameters.asked);
    parameters_copy(&t->taken, &h->parameters.taken);
    t->state = h->conf;
    t->before = h->parameters.apart;
    pthread_mutex_unlock(&h->lock);

    t->state.upstream = NULL;
    t->state.nobody = true;

    t->digest = parameters_digest(&t->asked);
    expand_list(t);
    drop_incomplete_rules(t);

    /* One dry run usually accepts everything.  Only after a failure are the changes tried apart. */
    parameters_copy(&t->former, &t->taken);
    if (!take_parameters(t, &t->asked, &why)) {
        try_rules(t);
        try_each(t, &t->former, true);
        try_each(t, &t->asked, false);
    }
    drop_ignored(t);

    if (hand_ends(h))
        atomic_store(&h->parameters.news, true);
    else
        keep_result(t);
    atomic_store(&h->parameters.trying, false);
    free(t);
}

/* ---- a server's start ---------------------------------------------------------------------------------- */

void pg_parameters_start(struct hand *h, struct pg_config_state *s)
{
    struct pg_parameters *p = &h->parameters;

    /* After a failed start, we alternate between the proven parameters and the current ones. */
    pthread_mutex_lock(&h->lock);
    bool others = p->has_proven && parameters_digest(&p->proven) != parameters_digest(&p->taken);
    p->goes_back = h->start_failed && others && !p->goes_back;
    parameters_copy(&p->started, p->goes_back ? &p->proven : &p->taken);
    p->starts = true;

    /* The rules never go back, because the old ones may admit somebody who has been shut out since. */
    copy_rules(&p->started, &p->taken);
    pthread_mutex_unlock(&h->lock);
    s->cluster = &p->started;

    if (p->goes_back)
        log_event(
            LOG_LEVEL_ERROR, "parameters_put_back",
            "PostgreSQL did not start with the current cluster-wide parameters; using the parameters of "
            "its last successful start");
}

/* The parameters that failed stay in pgmesh.conf, so the next start would fail with them again. */
static void report_put_back(struct hand *h)
{
    struct pg_parameters *p = &h->parameters;
    pthread_mutex_lock(&h->lock);
    bool put_back = p->goes_back && parameters_digest(&p->proven) != parameters_digest(&p->taken);
    pthread_mutex_unlock(&h->lock);
    hand_set_finding(h, PREFLIGHT_PARAMETERS_PUT_BACK, put_back);
}

void pg_parameters_started(struct hand *h)
{
    struct pg_parameters *p = &h->parameters;
    if (!p->starts)
        return;
    p->starts = false;
    bool known = p->has_proven && parameters_digest(&p->proven) == parameters_digest(&p->started);
    parameters_copy(&p->proven, &p->started);
    p->has_proven = true;
    if (!known)
        save_parameters(h, PROVEN, &p->proven);
    report_put_back(h);
}

/* ---- applying the parameters --------------------------------------------------------------------------- */

/* The rules have no state of their own in a heartbeat, so their refusal goes first, where it is never cut off. */
static void note_failed_rules(struct parameter_results *results, const char *reason)
{
    const struct parameter_results others = *results;

    results->n = 0;
    parameter_results_add(results, PARAMETER_REFUSED, HBA_RESULT_NAME, reason);
    for (const struct parameter_result *r = others.of; r < others.of + others.n; r++)
        parameter_results_add(results, r->state, r->name, r->text);
}

void pg_parameters_write(struct hand *h)
{
    struct problem why = {0};

    pg_standby_limits_settle(h);
    bool is_retry = h->parameters.unwritten;
    h->parameters.unwritten = !pg_config_write(h, &h->conf, &why);
    if (h->parameters.unwritten) {
        if (!is_retry)
            log_problem(LOG_LEVEL_ERROR, "configuration_failed", &why);
        return;
    }

    bool relevant = false, written = pg_hba_reload_write(h, &relevant, &why);
    int64_t told_us = clock_wall_us();
    pg_process_reload(h);
    bool applied = written && (!relevant || pg_hba_reload_verify(h, &why));
    if (!applied)
        log_problem(LOG_LEVEL_ERROR, "pg_hba-failed", &why);

    pthread_mutex_lock(&h->lock);
    if (!applied && !parameter_results_find(&h->parameters.apart, PARAMETER_REFUSED, HBA_RESULT_NAME)) {
        note_failed_rules(&h->parameters.apart, why.fact);
        h->parameters.refused = true;
    }
    pthread_mutex_unlock(&h->lock);

    pg_parameters_note_reload(h, told_us);
}

void pg_parameters_note_reload(struct hand *h, int64_t told_us)
{
    /* If conf_news is set, a newer dry run has finished, and its result must not be reported until it is written. */
    pthread_mutex_lock(&h->lock);
    if (!atomic_load(&h->conf_news))
        h->parameters.told_us = told_us;
    bool refused = h->parameters.refused;
    pthread_mutex_unlock(&h->lock);

    /* "restart --pending" acts on what the probe has last read, so the probe must not wait for its next turn. */
    atomic_store(&h->parameters.late, true);
    hand_set_finding(h, PREFLIGHT_PARAMETER_REFUSED, refused);
    report_put_back(h);
}

void pg_parameters_tell(struct hand *h, int64_t loaded_us)
{
    HAND_ASSERT_LOCKED(h);

    h->sample.loaded_us = loaded_us;
    if (loaded_us >= h->parameters.told_us)
        atomic_store(&h->parameters.late, false);
    if (loaded_us == h->sample.verified_us)
        return;

    /* The thread that asks the server may be busy with a slow dry run, and its last answer is out of date. */
    if (clock_wall_us() - loaded_us > (int64_t)OUTDATED_MS * 1000)
        h->sample.parameter_states.n = 0;
    eventfd_write(h->nudge[HAND_NUDGE_WATCH], 1);
}

/* A list that does not fit ends with a whole name and an ellipsis. */
void pg_parameters_note_pending(struct hand *h, const char *names)
{
    HAND_ASSERT_LOCKED(h);

    static const char more[] = ", ...";
    char *out = h->sample.restart_for;
    if (snprintf(out, PG_RESTART_SIZE, "%s", names) < PG_RESTART_SIZE)
        return;

    char *last = memrchr(out, ',', PG_RESTART_SIZE - sizeof more);
    if (last)
        memcpy(last, more, sizeof more);
}
