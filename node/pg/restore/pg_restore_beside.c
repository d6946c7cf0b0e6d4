#include "node/pg/restore/pg_restore_beside.h"

#include <errno.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/pg/restore/pg_restore_backup.h"
#include "node/pg/datadir/pg_dir.h"
#include "node/pg/datadir/pg_remove.h"
#include "node/pg/server/pg_run.h"
#include "node/pg/state/hand_state.h"

/* This file also shows that pgmesh has made the directory. */
#define HBA "pgmesh.beside.hba"

static char path[PG_DIR_PATH];
static struct pg_run run;

static bool find_copy(struct hand *h, const char *file)
{
    char whole[PG_DIR_PATH + 32], *real = realpath(h->config->data_dir, NULL);
    snprintf(path, sizeof path, "%s.beside", real ? real : h->config->data_dir);
    free(real);
    snprintf(whole, sizeof whole, "%s/%s", path, file);
    return access(whole, F_OK) == 0;
}

bool pg_restore_beside_check(struct hand *h, struct problem *err)
{
    if (!find_copy(h, ""))
        return true;
    problem_fact(err, "\"%s\" already exists", path);
    return problem_hint(err, "Remove the earlier copy with \"pgmesh restore --beside --remove\".");
}

bool pg_restore_beside_configure(struct hand *h, const char *fresh, struct problem *err)
{
    static const char script[] =
        "cd \"$1\"; here=$(printf %s \"$2\" | sed \"s/['\\\\\\\\]/&&/g\")\n"
        "[ ! -e postgresql.conf ] || mv postgresql.conf pgmesh.beside.conf\n"
        "sed \"s/^include_if_exists .*/include_if_exists 'pgmesh.beside.conf'/\" pgmesh.restore.conf >postgresql.conf\n"
        "printf \"data_directory = '%s'\\n\" \"$here\" >>postgresql.conf; echo local all all peer >" HBA "\n"
        "{ cat postgresql.auto.conf || :; printf \"\\nhba_file = '%s/" HBA
        "'\\n\" \"$here\"; cat; } >pgmesh.auto\n"
        "mv pgmesh.auto postgresql.auto.conf\n";
    static const char settings[] =
        "listen_addresses = ''\nport = 5432\nunix_socket_directories = '.'\nssl = off\ncluster_name = 'beside'\n"
        "archive_mode = off\narchive_command = ''\nsynchronous_standby_names = ''\nexternal_pid_file = ''\n"
        "ident_file = '/dev/null'\nmax_worker_processes = 0\nmax_logical_replication_workers = 0\nautovacuum = off\n"
        "shared_buffers = 256MB\nhuge_pages = off\nlogging_collector = off\nlog_destination = 'stderr'\n"
        "allow_in_place_tablespaces = on\n";
    run = (struct pg_run){
        .program = "/bin/sh", .input = settings, .args = {"-ec", script, "sh", fresh, path, NULL}};
    return pg_run(h, &run) == 0 || problem_fact(err, "%s", pg_run_first_error(&run));
}

bool pg_restore_beside_start(struct hand *h, const char *fresh, json_t *found, struct problem *err)
{
    char log[PG_DIR_PATH + 32];
    if (rename(fresh, path) < 0)
        return problem_fact(err, "could not rename \"%s\": %s", fresh, strerror(errno));
    json_object_set_new(found, "kept", json_string(path));
    json_object_set_new(found, "role", json_string(h->config->user));
    snprintf(log, sizeof log, "%s/beside.log", path);
    run = (struct pg_run){.program = "pg_ctl",
                          .args = {"start", "-w", "-t", "600", "-D", path, "-l", log, NULL}};
    if (pg_run(h, &run) == 0)
        return true;
    problem_fact(err, "the restored copy did not start");
    return problem_hint(err, "See \"%s\". \"pgmesh restore --beside --remove\" removes the copy.", log);
}

bool pg_restore_beside_remove(struct hand *h, json_t *found, struct problem *err)
{
    enum { NOT_RUNNING = 3 };
    if (!find_copy(h, HBA)) {
        problem_fact(err, "there is no restored copy in \"%s\"", path);
        return problem_hint(err, "Run the command on the host on which the copy was started.");
    }
    run = (struct pg_run){
        .program = "pg_ctl", .data_dir = path, .args = {"stop", "-w", "-m", "immediate", "-D", path, NULL}};
    pg_run(h, &run);
    run = (struct pg_run){.program = "pg_ctl", .data_dir = path, .args = {"status", "-D", path, NULL}};
    if (pg_run(h, &run) != NOT_RUNNING)
        return problem_fact(err, "could not stop the restored copy in \"%s\"", path);
    json_object_set_new(found, "kept", json_string(path));
    static struct pg_dir_copy copy;
    snprintf(copy.root, sizeof copy.root, "%s", h->config->data_dir);
    snprintf(copy.fresh, sizeof copy.fresh, "%s", path);
    pg_restore_backup_cut_links(h, &copy);
    struct pg_used *used = pg_used_find(h->config->data_dir);
    bool ok = pg_remove_unused(used, path) ||
              problem_fact(err, "could not remove \"%s\": %s", path, strerror(errno));
    pg_used_free(used);
    return ok;
}
