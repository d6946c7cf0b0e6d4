/* pg_process_control.c: reads a data directory's pg_control from the output of pg_controldata. */
#include "node/pg/server/pg_process.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "mesh/io/util/lsn.h"
#include "node/pg/server/pg_run.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/state/pg_restores.h"

static const char *value_of(const char *text, const char *key)
{
    static thread_local char value[128];
    const char *at = strstr(text, key);
    value[0] = '\0';
    if (!at)
        return value;
    at += strlen(key);
    at += strspn(at, " :\t");
    snprintf(value, sizeof value, "%.*s", (int)strcspn(at, "\n"), at);
    return value;
}

static uint32_t number_of(const char *text, const char *key)
{
    return (uint32_t)strtoul(value_of(text, key), NULL, 10);
}

static lsn_t lsn_of(const char *text, const char *key)
{
    lsn_t lsn;
    return lsn_parse(value_of(text, key), &lsn) ? lsn : 0;
}

static int64_t seconds_of(const char *text, const char *key)
{
    struct tm tm = {.tm_isdst = 0};
    const char *end = strptime(value_of(text, key), "%a %b %d %H:%M:%S %Y", &tm);
    return end && *end == '\0' ? (int64_t)timegm(&tm) : 0;
}

bool pg_process_control(struct hand *h, struct pg_control *out, struct problem *err)
{
    return pg_process_control_of(h, h->config->data_dir, out, err);
}

bool pg_process_control_of(struct hand *h, const char *data_dir, struct pg_control *out, struct problem *err)
{
    static const char *const plain[] = {"LC_ALL=C", "TZ=UTC0", NULL};
    static thread_local struct pg_run run;
    run = (struct pg_run){.program = "pg_controldata",
                          .args = {data_dir, NULL},
                          .environment = plain,
                          .data_dir = data_dir,
                          .steady = true};
    memset(out, 0, sizeof *out);
    if (pg_run(h, &run) != 0)
        return problem_fact(err, "pg_controldata: %s", pg_run_first_error(&run));
    const char *t = run.output;
    out->system_id = strtoull(value_of(t, "Database system identifier"), NULL, 10);
    struct pg_data_id id;
    if (!pg_restores_read_id(data_dir, &id))
        return problem_fact(err, "could not read \"%s/" PG_RESTORES_FILE "\"", data_dir);
    out->data_id = pg_restores_map_id(id, out->system_id);
    out->timeline = number_of(t, "Latest checkpoint's TimeLineID");
    out->lsn = out->checkpoint = lsn_of(t, "Latest checkpoint location");
    uint32_t end_timeline = number_of(t, "Min recovery ending loc's timeline");
    lsn_t end = lsn_of(t, "Minimum recovery ending location");
    if (end_timeline > out->timeline)
        out->timeline = end_timeline;
    if (end > out->lsn)
        out->lsn = end;
    const char *state = value_of(t, "Database cluster state");
    out->clean = strncmp(state, "shut down", 9) == 0;
    out->standby = strcmp(state, "in archive recovery") == 0 || strcmp(state, "shut down in recovery") == 0;
    out->redo = lsn_of(t, "Latest checkpoint's REDO location");
    if (out->redo >
        out->lsn) /* From version 2.51 on, pgBackRest invalidates the checkpoint location of a backup. */
        out->lsn = out->redo;
    out->in_backup = lsn_of(t, "Backup start location") != 0;
    out->checksums = number_of(t, "Data page checksum version") > 0;
    out->rewindable = strcmp(value_of(t, "wal_log_hints setting"), "on") == 0 || out->checksums;
    out->is_minimal = strcmp(value_of(t, "wal_level setting"), "minimal") == 0;
    out->checkpoint_s = seconds_of(t, "Time of latest checkpoint");
    out->segment_bytes = number_of(t, "Bytes per WAL segment");
    snprintf(out->nonce, sizeof out->nonce, "%s", value_of(t, "Mock authentication nonce"));
    out->max_connections = number_of(t, "max_connections setting");
    out->max_worker_processes = number_of(t, "max_worker_processes setting");
    out->max_wal_senders = number_of(t, "max_wal_senders setting");
    out->max_prepared = number_of(t, "max_prepared_xacts setting");
    out->max_locks = number_of(t, "max_locks_per_xact setting");
    return true;
}
