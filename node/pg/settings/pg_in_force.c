/* pg_in_force.c: see pg_in_force.h. */
#include "node/pg/settings/pg_in_force.h"

#include <stdlib.h>
#include <string.h>

#include "mesh/io/lists/list_store.h"
#include "node/pg/plan/pg_parameter_verdict.h"
#include "node/pg/server/pg_conn.h"
#include "node/pg/state/hand_lock.h"
#include "node/pg/state/hand_state.h"

enum { ASK_MS = 5000, AGAIN_MS = 10000 };

static_assert(PARAMETERS_MAX <= PARAMETER_GROUPS_MAX * PARAMETER_GROUP_STATES,
              "a heartbeat has room for the state of every parameter");

/* Returns the last entry for each name.  The first statement brings pending_restart up to date in our session.
 *
 * Where our own session overrides a parameter, the entry's "applied" has to suffice.  For a parameter that needs a restart,
 * "applied" means that the running value is the same.  A name that no library has defined is missing in pg_settings, and
 * its value is plain text.  Our session omits session_preload_libraries, whose parameters the dry run has checked. */
static const char ENTRIES_SQL[] =
    "SELECT count(*) FROM pg_file_settings;"
    "WITH entry AS (SELECT DISTINCT ON (1) lower(name COLLATE \"C\") AS name, setting, sourcefile, applied, error"
    "  FROM pg_file_settings ORDER BY 1, seqno DESC),"
    " preload AS (SELECT name, regexp_split_to_table(setting, '\\W+') AS library FROM entry"
    "  WHERE name IN ('shared_preload_libraries', 'session_preload_libraries'))"
    "SELECT e.name, e.setting, e.applied, e.error IS NOT NULL AS has_error,"
    " e.sourcefile LIKE '%/postgresql.auto.conf' AS altered,"
    " s.pending_restart OR CASE WHEN s.setting = '(disabled)' THEN 'archive_mode'"
    "  WHEN s.name IS NULL AND ('shared_preload_libraries', prefix) IN (TABLE preload)"
    "  THEN 'shared_preload_libraries' END IN (SELECT name FROM pg_settings WHERE pending_restart) AS restart,"
    " CASE WHEN s.name IS NULL THEN current_setting(e.name, true) = e.setting"
    "  ELSE s.sourcefile = e.sourcefile OR s.setting = e.setting OR s.context = 'postmaster'"
    "  OR s.source IN ('database', 'user', 'database user', 'client', 'session') END AS from_entry,"
    " s.name IS NULL AND ('session_preload_libraries', prefix) NOT IN (TABLE preload) AND prefix || '.so' IN"
    "  (SELECT pg_ls_dir(setting, true, false) FROM pg_config WHERE name = 'PKGLIBDIR') AS unloaded"
    " FROM entry e LEFT JOIN pg_settings s ON lower(s.name COLLATE \"C\") = e.name,"
    " split_part(e.name, '.', 1) AS prefix";

struct survey {
    struct parameters asked, taken;
    struct pg_config_state conf;
    bool is_standby;
    uint32_t tried;
    int64_t loaded_us;

    struct parameter_results details;
    struct parameter_states states;
    bool is_unsure;
};

/* Tells whether the server has loaded the outcome of the latest dry runs, and should be asked. */
static bool is_due(const struct hand *h, const struct pg_in_force *watch)
{
    HAND_ASSERT_LOCKED(h);

    const struct pg_sample *sample = &h->sample;
    if (!pg_applies_settings(sample->phase, sample->following.state))
        return false;
    if (sample->loaded_us < h->parameters.told_us)
        return false;

    bool is_retry = watch->is_unsure && hand_ms_since(watch->asked_at) >= AGAIN_MS;
    return (is_retry || sample->loaded_us != sample->verified_us) &&
           parameters_digest(&h->parameters.asked) == h->parameters.tried;
}

/* Returns NULL if there is nothing to do. */
static struct survey *begin_survey(struct hand *h, const struct pg_in_force *watch)
{
    pthread_mutex_lock(&h->lock);
    bool due = is_due(h, watch);
    pthread_mutex_unlock(&h->lock);

    struct survey *s = due ? calloc(1, sizeof *s) : NULL;
    if (s == NULL)
        return NULL;

    pthread_mutex_lock(&h->lock);
    due = is_due(h, watch);
    parameters_copy(&s->asked, &h->parameters.asked);
    parameters_copy(&s->taken, &h->parameters.taken);
    s->details = h->parameters.apart;
    s->tried = h->parameters.tried;
    s->conf = h->conf;
    s->is_standby = h->sample.phase != PG_PRIMARY;
    s->loaded_us = h->sample.loaded_us;
    pthread_mutex_unlock(&h->lock);

    if (due)
        return s;
    free(s);
    return NULL;
}

/* Only a superuser may read pg_file_settings.  The result has no rows if the server did not answer. */
static PGresult *fetch_entries(struct hand *h)
{
    enum pg_conn_trouble trouble = PG_CONN_OK;
    if (pg_conn_is_disk_stalled(h))
        return NULL;

    PGconn *c = pg_conn_open(h, PG_CONN_SUPERUSER, NULL, ASK_MS, false, &trouble, NULL, 0);
    if (c == NULL && trouble == PG_CONN_REFUSED)
        c = pg_conn_open(h, PG_CONN_SPARE, NULL, ASK_MS, false, NULL, NULL, 0);

    /* The files have no encoding, so their bytes must not be converted. */
    PGresult *entries = NULL;
    if (c != NULL && pg_conn_command(h, c,
                                     "SET client_encoding = SQL_ASCII; SET standard_conforming_strings = on;"
                                     " SET jit = off; SET statement_timeout = '5s'",
                                     ASK_MS, false))
        entries = pg_conn_query(h, c, ENTRIES_SQL, ASK_MS, false);
    PQfinish(c);
    return entries;
}

static void read_entry(struct pg_parameter_facts *facts, const PGresult *entries)
{
    int row = 0, column = PQfnumber(entries, "name");
    while (row < PQntuples(entries) && strcmp(PQgetvalue(entries, row, column), facts->name) != 0)
        row++;
    if (row == PQntuples(entries))
        return;

    facts->entry = pg_conn_text(entries, row, "setting");
    facts->is_altered = pg_conn_bool(entries, row, "altered");
    facts->is_applied = pg_conn_bool(entries, row, "applied");
    facts->has_error = pg_conn_bool(entries, row, "has_error");
    facts->needs_restart = pg_conn_bool(entries, row, "restart");

    if (pg_conn_bool(entries, row, "unloaded"))
        facts->source = PG_SOURCE_UNLOADED;
    else if (pg_conn_bool(entries, row, "from_entry"))
        facts->source = PG_SOURCE_ENTRY;
}

/* Adds the limits for which a standby keeps its primary's higher value (pg_standby_limits.h). */
static void add_raised_limits(struct survey *s)
{
    for (int i = 0; s->is_standby && i < LEAST_COUNT; i++) {
        char setting[CONFIG_PARAMETER_NAME_SIZE + 16], *value = setting;
        if (!pg_config_least(setting, sizeof setting, &s->conf, (enum pg_least)i))
            continue;

        const char *name = strsep(&value, "=");
        parameter_results_add(&s->details, PARAMETER_PRIMARY, name, value);
    }
}

static enum parameter_state judge_parameter(struct survey *s, const struct config *config,
                                            const struct config_parameter *asked, const PGresult *entries)
{
    char own[CONFIG_PARAMETER_SIZE];
    const struct config_parameter *taken = parameters_find(&s->taken, asked->name);
    struct pg_parameter_facts facts = {
        .name = asked->name,
        .wanted = asked->value,
        .failed_dry_run = taken == NULL || strcmp(taken->value, asked->value) != 0,
        .follows_primary = parameter_results_find(&s->details, PARAMETER_PRIMARY, asked->name) != NULL};
    if (pg_config_own(own, config, &(struct pg_config_state){0}, asked->name) == OWN_NODE)
        facts.own = own;
    read_entry(&facts, entries);

    enum parameter_state state = pg_parameter_verdict_reach(&facts);
    if (state == PARAMETER_OWN)
        parameter_results_add(&s->details, state, asked->name, own);
    else if (state == PARAMETER_ALTERED || state == PARAMETER_MANAGED)
        parameter_results_add(&s->details, state, asked->name, facts.entry);
    else if (state == PARAMETER_REFUSED && !facts.failed_dry_run)
        parameter_results_add(&s->details, state, asked->name, "see PostgreSQL's log");
    return state;
}

/* Without their list we do not know the parameters, and report no states. */
static void judge_parameters(struct hand *h, struct survey *s)
{
    if (parameter_results_find(&s->details, PARAMETER_REFUSED, PARAMETER_LIST) != NULL ||
        !list_store_expand(h->config->state_dir, &s->asked))
        s->asked.n = 0;
    if (s->asked.n == 0)
        return;

    PGresult *entries = fetch_entries(h);
    for (unsigned i = 0; i < s->asked.n; i++) {
        if (roster_hba_is_part(s->asked.of[i].name))
            continue;

        enum parameter_state state = judge_parameter(s, h->config, &s->asked.of[i], entries);
        parameter_states_set(&s->states, i, state);
        s->is_unsure = s->is_unsure || state == PARAMETER_UNKNOWN;
    }
    PQclear(entries);
}

void pg_in_force_watch(struct hand *h, struct pg_in_force *watch)
{
    struct survey *s = begin_survey(h, watch);
    if (s == NULL)
        return;

    add_raised_limits(s);
    judge_parameters(h, s);
    *watch = (struct pg_in_force){.is_unsure = s->is_unsure, .asked_at = fence_now()};

    uint32_t digest = parameters_digest(&s->asked);
    hand_edit(h);
    h->sample.parameters = s->tried;
    h->sample.states_digest = digest;
    h->sample.parameter_states = s->states;
    h->sample.verified_us = s->loaded_us;
    parameter_results_encode(h->sample.parameters_apart, sizeof h->sample.parameters_apart, &s->details);
    hand_post(h);

    free(s);
}
