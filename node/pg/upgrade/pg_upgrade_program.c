#include "node/pg/upgrade/pg_upgrade_program.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "mesh/io/system/pg_install.h"
#include "mesh/io/util/text.h"
#include "node/pg/datadir/pg_slot_file.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/settings/pg_requirements.h"
#include "node/pg/settings/pg_dry_run_dir.h"
#include "node/pg/upgrade/pg_upgrade_logs.h"

enum { JOBS_MAX = 16, SLOTS_MAX = 1000, FIRST_WITH_LOGIN_TRIGGERS = 17, FIRST_WITH_STATISTICS = 18 };

bool pg_upgrade_find(struct hand *h, struct pg_upgrade_program *t, int major, struct problem *err)
{
    char path[FILE_PATH_SIZE + 16];
    t->from = pg_install_version_of(h->config->data_dir);
    t->to = major;
    if (t->to <= t->from) {
        problem_fact(err, "the data directory already belongs to PostgreSQL %d", t->from);
        return problem_hint(err, "Specify a newer version, or use \"--back\" to return to the data from "
                                 "before the last upgrade.");
    }
    if (!pg_install_of(t->old_bin, h->config->bin_dir, t->from) ||
        !pg_install_of(t->new_bin, h->config->bin_dir, t->to)) {
        problem_fact(err, "PostgreSQL %d is not installed here", t->to);
        return problem_hint(err, "Install it on every database server, alongside PostgreSQL %d.", t->from);
    }
    snprintf(path, sizeof path, "%s/pg_upgrade", t->new_bin);
    if (access(path, X_OK) == 0)
        return true;
    return problem_fact(err, "could not find \"%s\": %s", path, strerror(errno));
}

/* Appends -c NAME='VALUE', quoted for two shells.  The first, which pg_upgrade runs, sees the option in
 * double quotes, and would expand "$libdir" unless it were escaped. */
static void put_option(struct text *t, const char *name, const char *value)
{
    text_put(t, " -c %s='", name);
    for (const char *p = value; *p; p++)
        text_put(t, "%s%c", *p == '$' || *p == '`' ? "\\" : "", *p);
    text_put(t, "'");
}

/* The parameters whose configured values we pass to the old server that pg_upgrade starts, and with `new_too` also to
 * the new server.  The old data return to service if the upgrade fails.  So the old server must retain the WAL that
 * standbys and the archive need, and must not raise or disable the settings that PostgreSQL records in pg_control and
 * sends to standbys.  Neither server starts unless its WAL sizes are at least two segments. */
static const struct {
    const char *name;
    bool new_too;
} carried[] = {{"shared_preload_libraries", true},
               {"wal_level", true},
               {"max_connections", true},
               {"max_locks_per_transaction", true},
               {"min_wal_size", true},
               {"max_wal_size", true},
               {"max_replication_slots", false},
               {"archive_mode", false},
               {"max_wal_senders", false},
               {"max_prepared_transactions", false},
               {"track_commit_timestamp", false},
               {"wal_log_hints", false},
               {"wal_keep_size", false}};

/* Raises max_locks_per_transaction if needed: the dumps run in parallel, and each locks all tables of its database. */
static void put_locks(struct text *t, unsigned tables, unsigned long connections, unsigned long locks)
{
    unsigned long needed = (tables + tables / 4UL) / (connections ? connections : 1) + 1;
    if (needed > locks)
        text_put(t, " -c max_locks_per_transaction=%lu", needed);
}

/* Builds the options for pg_upgrade's two servers.  They keep subscriptions, background workers and login triggers from
 * changing tables.  The servers do not read pgmesh.conf, so their commits wait for no standby. */
bool pg_upgrade_ask_options(struct hand *h, struct pg_upgrade_program *t, unsigned tables, struct pg_run *run)
{
    struct text old = {t->old_options, sizeof t->old_options, 0};
    struct text new = {t->new_options, sizeof t->new_options, 0};
    unsigned long connections = 0, locks = 0;

    text_put(&old, "-c " PG_UPGRADE_NO_CONF " -c hba_file=%s/hba -c max_logical_replication_workers=0",
             t->work);
    /* ALTER SYSTEM may have turned ssl on, but the certificate may be set in a file that these servers do not read. */
    text_put(&old, " -c ssl=off -c max_worker_processes=0");
    text_put(&new, "%s -c archive_mode=off -c max_replication_slots=%d", t->old_options, SLOTS_MAX);
    text_put(&old, " -c archive_command= -c archive_library=");
    if (t->from >= FIRST_WITH_LOGIN_TRIGGERS)
        text_put(&old, " -c event_triggers=off");
    if (t->to >= FIRST_WITH_LOGIN_TRIGGERS)
        text_put(&new, " -c event_triggers=off");
    if (t->to >= PG_UPGRADE_FIRST_WITH_ORIGINS)
        text_put(&new, " -c max_active_replication_origins=%d", SLOTS_MAX);

    for (size_t i = 0; i < sizeof carried / sizeof *carried; i++) {
        const char *name = carried[i].name;
        if (!pg_requirements_ask(h, h->config->data_dir, name, run))
            return false;
        const char *value = pg_run_ends_empty(run) ? "" : pg_run_last_line(run);
        if (strpbrk(value, "'\"\\") != NULL)
            continue;
        put_option(&old, name, value);
        if (carried[i].new_too)
            put_option(&new, name, value);
        if (strcmp(name, "max_connections") == 0)
            connections = strtoul(value, NULL, 10);
        if (strcmp(name, "max_locks_per_transaction") == 0)
            locks = strtoul(value, NULL, 10);
    }

    put_locks(&old, tables, connections, locks);
    put_locks(&new, tables, connections, locks);
    t->jobs_max = connections / 2;
    return text_length(&old) > 0 && text_length(&new) > 0;
}

/* Creates the work directory, and in it a pg_hba file for pg_upgrade's servers that allows only local peer logins. */
bool pg_upgrade_open_work(struct hand *h, struct pg_upgrade_program *t, struct pg_trial_folder *work)
{
    char path[64], rule[] = "local all all peer\n";
    if (!pg_dry_run_dir_make(h, work))
        return false;
    snprintf(t->work, sizeof t->work, "%s", work->path);
    snprintf(path, sizeof path, "%s/hba", t->work);
    hand_files_as_postgres(h, true);
    bool ok = file_replace_at_once(path, rule, strlen(rule), 0600, NULL);
    hand_files_as_postgres(h, false);
    int cause = errno;
    if (!ok)
        pg_dry_run_dir_remove(work);
    errno = cause;
    return ok;
}

/* Reports a step that pg_upgrade prints, such as "Copying user relation files", as the progress of the upgrade. */
static int show_line(struct hand *h, const char *line)
{
    if (line[0] >= 'A' && line[0] <= 'Z')
        hand_progress(h, PG_GOAL_RUNNING, "pg_upgrade: %.*s", (int)strcspn(line, "\r\n"), line);
    return 0;
}

bool pg_upgrade_call(struct hand *h, struct pg_upgrade_program *t, const char *fresh, bool link, bool check,
                     struct pg_run *run, struct problem *err)
{
    static char program[FILE_PATH_SIZE + 16], jobs[8];
    long n_jobs = sysconf(_SC_NPROCESSORS_ONLN);

    if (n_jobs > (long)t->jobs_max)
        n_jobs = (long)t->jobs_max;
    if (n_jobs > JOBS_MAX)
        n_jobs = JOBS_MAX;

    snprintf(program, sizeof program, "%s/pg_upgrade", t->new_bin);
    snprintf(jobs, sizeof jobs, "%ld", n_jobs < 1 ? 1 : n_jobs);
    const char *mode = link ? "--link" : NULL;
    // clang-format off
    *run = (struct pg_run){.program = program, .folder = t->work, .in_fence = !check, .progress = check ? NULL : show_line,
        .args = {"-b", t->old_bin, "-B", t->new_bin, "-d", h->config->data_dir, "-D", fresh, "-U", h->config->user,
                 "-s", t->work, "-o", t->old_options, "-O", t->new_options, "-j", jobs, "--retain",
                 check ? "--check" : mode, check ? mode : NULL}};
    // clang-format on
    bool ok = pg_run(h, run) == 0;
    snprintf(t->output, sizeof t->output, "%s", run->output);

    hand_files_as_postgres(h, true);
    if (!ok)
        pg_upgrade_logs_explain(run->output, err);
    hand_files_as_postgres(h, false);
    return ok;
}

static bool run_vacuumdb(struct hand *h, const char *mode, const char *filter, struct problem *err)
{
    char port[8];
    /* Commits must not wait for a synchronous standby, because there may be none yet. */
    static const char *const patient[] = {"PGOPTIONS=-c synchronous_commit=local -c statement_timeout=0",
                                          NULL};
    snprintf(port, sizeof port, "%u", (unsigned)h->config->pg_port);
    struct pg_run run = {.program = "vacuumdb",
                         .environment = patient,
                         .args = {"--all", "-h", h->config->socket_dir, "-p", port, "-U", h->config->user,
                                  "--no-password", mode, filter, NULL}};
    return pg_run(h, &run) == 0 || problem_fact(err, "vacuumdb: %s", pg_run_first_error(&run));
}

/* Collects planner statistics after an upgrade.  From PostgreSQL 18 on, pg_upgrade preserves statistics, which
 * --analyze-in-stages must not replace with coarse ones.  pg_upgrade does not preserve autovacuum's counters, so a
 * second, full ANALYZE restores them. */
bool pg_upgrade_analyze(struct hand *h, struct problem *err)
{
    if (pg_install_version_of(h->config->data_dir) < FIRST_WITH_STATISTICS)
        return run_vacuumdb(h, "--analyze-in-stages", NULL, err);
    return run_vacuumdb(h, "--analyze-in-stages", "--missing-stats-only", err) &&
           run_vacuumdb(h, "--analyze-only", NULL, err);
}

/* ---- tasks that need a temporary server of the new version ---- */

enum { EXIT_DUMP = 10, EXIT_RESTORE = 11 };

static const char pg_upgrade_server_script[] = {
#embed "node/pg/upgrade/pg_upgrade_server.sh" suffix(, 0)
};

/* Runs the script's task `name`, which logs to `name`.log in t->work.  `more` is NULL, or an array of two further
 * arguments.  Returns the script's exit status, and sets `why` unless that is 0. */
static int run_script(struct hand *h, const struct pg_upgrade_program *t, const char *fresh, const char *name,
                      const char *const *more, struct pg_run *run, struct problem *why)
{
    char port[8], log[FILE_PATH_SIZE];
    snprintf(port, sizeof port, "%u", (unsigned)h->config->pg_port);
    bool is_rehearsal = strcmp(name, "rehearsal") == 0;
    /* The schema test stays in our process group, so that an interrupt from the terminal reaches it. */
    *run = (struct pg_run){.program = "/bin/sh",
                           .steady = is_rehearsal,
                           .in_fence = !is_rehearsal,
                           .args = {"-c", pg_upgrade_server_script, name, t->new_bin, t->work, t->new_options,
                                    fresh, h->config->user, h->config->socket_dir, port, PG_UPGRADE_CARRIED,
                                    more ? more[0] : NULL, more ? more[1] : NULL, NULL}};
    int status = pg_run(h, run);
    snprintf(log, sizeof log, "%s/%s.log", t->work, name);
    hand_files_as_postgres(h, true);
    if (status != 0 && !pg_upgrade_logs_find_error(log, why->fact, sizeof why->fact))
        problem_fact(why, "see %s.log", name);
    hand_files_as_postgres(h, false);
    return status;
}

enum pg_rehearsal pg_upgrade_rehearse(struct hand *h, const struct pg_upgrade_program *t, const char *fresh,
                                      struct pg_run *run, struct problem *err)
{
    struct problem why = {0};
    char part[128];
    int status = run_script(h, t, fresh, "rehearsal", NULL, run, &why);
    if (status == 0)
        return PG_REHEARSAL_PASSED;
    if (status == EXIT_DUMP && strstr(why.fact, "canceling statement"))
        return PG_REHEARSAL_LOCKED;
    snprintf(part, sizeof part, "%s", run->n_output ? pg_run_last_line(run) : "the roles");
    pg_upgrade_logs_clean(part);
    if (status == EXIT_DUMP || status == EXIT_RESTORE)
        problem_fact(err, "PostgreSQL %d could not %s %s", t->to, status == EXIT_DUMP ? "dump" : "restore",
                     part);
    else
        problem_fact(err, "could not test the schema on PostgreSQL %d", t->to);
    problem_detail(err, "%s", why.fact);
    return PG_REHEARSAL_FAILED;
}

bool pg_upgrade_renew_slots(struct hand *h, const struct pg_upgrade_program *t, const char *fresh,
                            struct pg_run *run, struct problem *err)
{
    struct problem why = {.fact = "some slots are missing from the upgraded data directory"};
    struct pg_slot_files before, after;
    if (!pg_slot_files_count(fresh, &before, err))
        return false;

    if (before.logical == 0 || (run_script(h, t, fresh, "slots", NULL, run, &why) == 0 &&
                                pg_slot_files_count(fresh, &after, &why) && after.logical == before.logical))
        return true;
    return problem_fact(err, "could not create the logical replication slots: %s", why.fact);
}

bool pg_upgrade_prepare_standbys(struct hand *h, const struct pg_upgrade_program *t, const char *fresh,
                                 const struct pg_control *stopped, const char *slots, struct pg_run *run,
                                 struct problem *err)
{
    char limits[192];
    struct problem why = {0};
    /* PostgreSQL records these in pg_control, and a standby cannot start with lower values. */
    snprintf(limits, sizeof limits,
             "-c max_connections=%u -c max_wal_senders=%u -c max_prepared_transactions=%u "
             "-c max_locks_per_transaction=%u",
             stopped->max_connections, stopped->max_wal_senders, stopped->max_prepared, stopped->max_locks);
    const char *const more[] = {limits, slots};
    return run_script(h, t, fresh, "standbys", more, run, &why) == 0 ||
           problem_fact(err, "the primary could not list the upgraded tables: %s", why.fact);
}
