#include "node/pg/upgrade/pg_upgrade_server.h"

#include <string.h>

#include "mesh/io/util/embed.h"
#include "node/pg/datadir/pg_slot_file.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/server/pg_run.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/upgrade/pg_upgrade_logs.h"
#include "node/pg/upgrade/pg_upgrade_program.h"

enum { EXIT_DUMP = 10, EXIT_RESTORE = 11 };

EMBED(pg_upgrade_server_script, "node/pg/upgrade/pg_upgrade_server.sh");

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

enum pg_rehearsal pg_upgrade_server_rehearse(struct hand *h, const struct pg_upgrade_program *t,
                                             const char *fresh, struct pg_run *run, struct problem *err)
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

bool pg_upgrade_server_renew_slots(struct hand *h, const struct pg_upgrade_program *t, const char *fresh,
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

bool pg_upgrade_server_prepare_standbys(struct hand *h, const struct pg_upgrade_program *t, const char *fresh,
                                        const struct pg_control *stopped, const char *slots,
                                        struct pg_run *run, struct problem *err)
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
