#include "node/pg/follow/pg_source_settings.h"

#include <stdlib.h>
#include <string.h>

#include "mesh/io/config/config.h"
#include "mesh/io/config/pgconf.h"
#include "mesh/io/system/log.h"
#include "mesh/io/util/text.h"
#include "node/pg/server/pg_conn.h"
#include "node/pg/settings/pg_parameters.h"
#include "node/pg/state/hand_state.h"

enum { ASK_MS = 3000, AGAIN_MS = 5000, WATCH_MS = 1000, NAMES_SIZE = 140 };

static const char OWN_SQL[] =
    "SELECT name, current_setting(name) AS setting FROM pg_settings"
    " WHERE source IN ('default', 'configuration file') AND context <> 'internal'"
    " AND name !~ '^(tcp_|client_encoding$|application_name$|transaction_)'"
    " AND lower(name) NOT IN (SELECT lower(name) FROM pg_file_settings WHERE sourcefile ~ '/pgmesh[.]conf$' AND name <> '')"
    " ORDER BY category ~ 'Logging', name";

static const char LOADED_SQL[] =
    "SELECT (extract(epoch FROM pg_postmaster_start_time()) * 1000000)::bigint AS started,"
    " (extract(epoch FROM pg_conf_load_time()) * 1000000)::bigint AS loaded,"
    " (SELECT string_agg(name, ', ' ORDER BY name) FROM pg_settings WHERE pending_restart) AS restart_for";

static bool has_other_value(const PGresult *settings, const char *name, const char *value)
{
    for (int row = 0; row < PQntuples(settings); row++)
        if (strcmp(PQgetvalue(settings, row, 0), name) == 0)
            return strcmp(PQgetvalue(settings, row, 1), value) != 0;
    return false;
}

/* A standby borrows the source's max_connections and the like, but only until its first start as a primary. */
static void list_borrowed_limits(struct text *names, struct hand *h)
{
    char setting[CONFIG_PARAMETER_NAME_SIZE + 16];
    struct pg_config_state own = h->conf;

    pg_config_read_own(h, &own);
    for (enum pg_least i = 0; i < LEAST_COUNT; i++)
        if (pg_config_wants(h->config, &own, i, h->setup.n_members) < own.least[i] &&
            pg_config_least(setting, sizeof setting, &own, i))
            text_put(names, "%s%.*s", names->used > 0 ? ", " : "", (int)strcspn(setting, "="), setting);
    pg_config_forget_own(&own);
}

static void list_differences(struct text *names, const PGresult *own, const PGresult *source)
{
    for (int row = 0; row < PQntuples(own); row++) {
        const char *name = pg_conn_text(own, row, "name");
        if (config_owns(name) || !has_other_value(source, name, pg_conn_text(own, row, "setting")))
            continue;

        bool fits = names->used + strlen(name) + sizeof ", , ..." < names->size;
        text_put(names, "%s%s", names->used > 0 ? ", " : "", fits ? name : "...");
        if (!fits)
            return;
    }
}

const char *pg_source_settings_compare(struct hand *h, PGconn *source, PGconn *local)
{
    static char names[NAMES_SIZE];
    static instant asked;

    if (hand_ms_since(asked) < AGAIN_MS)
        return names;

    PGresult *theirs = pg_conn_query(h, source, "SHOW ALL", ASK_MS, false);
    PGresult *own = pg_conn_query(h, local, OWN_SQL, ASK_MS, false);
    if (PQresultStatus(theirs) == PGRES_TUPLES_OK && PQresultStatus(own) == PGRES_TUPLES_OK) {
        struct text t = {names, sizeof names, 0};

        names[0] = '\0';
        list_borrowed_limits(&t, h);
        list_differences(&t, own, theirs);
    }

    PQclear(theirs);
    PQclear(own);
    asked = fence_now();
    return names;
}

void pg_source_settings_watch(struct hand *h, PGconn *local)
{
    static instant asked;

    if (hand_ms_since(asked) < WATCH_MS)
        return;

    PGresult *r = pg_conn_query(h, local, LOADED_SQL, ASK_MS, false);
    if (PQresultStatus(r) == PGRES_TUPLES_OK) {
        const char *pending = pg_conn_text(r, 0, "restart_for");

        hand_edit(h);
        h->sample.started_us = (int64_t)pg_conn_number(r, 0, "started");
        hand_note_findings(h, PREFLIGHT_RESTART, pending[0] != '\0' ? PREFLIGHT_RESTART : 0);
        pg_parameters_note_pending(h, pending);
        pg_parameters_tell(h, (int64_t)pg_conn_number(r, 0, "loaded"));
        hand_post(h);
    }

    PQclear(r);
    asked = fence_now();
}

/* The source's own path is not known, and Patroni names the file in the data directory by that path. */
static bool reads_rules_elsewhere(const char *configuration)
{
    char file[FILE_PATH_SIZE];

    if (configuration == NULL)
        return true;
    if (!pgconf_find_in_text(file, sizeof file, configuration, "hba_file"))
        return false;
    return strncmp(file, "/etc/", strlen("/etc/")) == 0 || strcmp(basename(file), "pg_hba.conf") != 0;
}

void pg_source_settings_drop_unused_rules(struct hand *h)
{
    const struct hand_file unused = hand_data_file(h, "pg_hba.conf.unused");
    char *configuration = pgconf_flatten(hand_data_file(h, "postgresql.conf").path);
    if (reads_rules_elsewhere(configuration) &&
        file_rename(hand_data_file(h, "pg_hba.conf").path, unused.path, NULL))
        log_event(
            LOG_LEVEL_WARNING, "following",
            "the source is configured outside its data directory, so the copied pg_hba.conf is now \"%s\"",
            unused.path);
    free(configuration);
}
