/* pg_upgrade_prepare.c: step 1 of pg_upgrade.h, which runs in a command's process while the server is running. */
#include "node/pg/pg_upgrade.h"

#include <errno.h>
#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/pg/datadir/pg_dir.h"
#include "node/pg/datadir/pg_old_data.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/server/pg_run.h"
#include "node/pg/settings/pg_dry_run_dir.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/state/pg_record.h"
#include "node/pg/upgrade/pg_upgrade_end.h"
#include "node/pg/upgrade/pg_upgrade_logs.h"
#include "node/pg/upgrade/pg_upgrade_program.h"
#include "node/pg/upgrade/pg_upgrade_settings.h"
#include "node/pg/upgrade/pg_upgrade_space.h"
#include "node/pg/upgrade/pg_upgrade_survey.h"

enum { CHECKSUMS_DEFAULT = 18 };

static bool save_note(struct hand *h, const struct pg_upgrade_note *n, struct problem *err)
{
    return pg_upgrade_note_write(h, n) ||
           problem_fact(err, "could not write to state_dir: %s", strerror(errno));
}

/* Creates the empty cluster of the new version.  pg_upgrade requires the old one's checksum setting and segment
 * size. */
static bool make_empty(struct hand *h, const struct pg_upgrade_program *t, const struct pg_dir_copy *c,
                       struct pg_run *run, struct problem *err)
{
    char program[FILE_PATH_SIZE + 16], segment[32], version[FILE_PATH_SIZE];
    struct stat now;
    struct pg_control old;
    int n = 0;

    if (!pg_process_control(h, &old, err))
        return false;
    snprintf(program, sizeof program, "%s/initdb", t->new_bin);
    snprintf(segment, sizeof segment, "--wal-segsize=%u", old.segment_bytes ? old.segment_bytes >> 20 : 16);
    *run = (struct pg_run){.program = program,
                           .args = {"-D", c->fresh, "-U", h->config->user, "--auth-local=peer",
                                    "--auth-host=scram-sha-256", "--no-sync", "--encoding=UTF8", "--locale=C",
                                    segment}};
    while (run->args[n])
        n++;

    if (old.checksums)
        run->args[n++] = "--data-checksums";
    else if (t->to >= CHECKSUMS_DEFAULT)
        run->args[n++] = "--no-data-checksums";
    if (hand_path(version, h->config->data_dir, "PG_VERSION") && stat(version, &now) == 0 &&
        (now.st_mode & S_IRGRP)) /* Keep group access, which a backup tool may need. */
        run->args[n++] = "--allow-group-access";
    if (c->wal[0]) {
        run->args[n++] = "--waldir";
        run->args[n++] = c->wal;
    }

    return pg_run(h, run) == 0 || problem_fact(err, "initdb: %s", pg_run_first_error(run));
}

static bool rehearse_schema(struct hand *h, const struct pg_upgrade_program *t, const char *fresh,
                            const struct pg_upgrade_survey *survey, json_t *found, struct pg_run *run,
                            struct problem *err)
{
    static const char hint[] = "If the new version rejects the schema, the upgrade fails after writes have "
                               "stopped, and the old version is started again.";
    instant began = fence_now();
    enum pg_rehearsal result =
        survey->may_dump ? pg_upgrade_rehearse(h, t, fresh, run, err) : PG_REHEARSAL_LOCKED;
    if (result == PG_REHEARSAL_PASSED)
        json_object_set_new(found, "schema_ms", json_integer(hand_ms_since(began)));
    else if (result == PG_REHEARSAL_LOCKED)
        pg_upgrade_survey_add(found, false, hint, "could not test the schema on the new version, because %s",
                              survey->may_dump ? "a table is locked"
                                               : "a dump would exhaust max_locks_per_transaction");
    return result != PG_REHEARSAL_FAILED;
}

static bool make_room(struct hand *h, const struct pg_upgrade_note *n, struct pg_dir_copy *c,
                      struct problem *err)
{
    if (pg_dir_find_foreign(h, c->fresh)) {
        problem_fact(err, "\"%s\" already exists, and pgmesh cannot verify that it created the directory",
                     c->fresh);
        return problem_hint(err,
                            "The command needs this path. Move the directory elsewhere, or remove it if it "
                            "is not needed.");
    }
    if (!pg_dir_prepare(h, c, NULL, 0, 0, n->id))
        return problem_fact(err, "could not create \"%s\": %s", c->fresh, strerror(errno));
    return save_note(h, n, err);
}

/* Prepares and checks an upgrade while the server runs. */
static bool make_ready(struct hand *h, const struct pg_upgrade_wish *w, struct pg_upgrade_program *t,
                       struct pg_upgrade_note *n, json_t *found, struct pg_run *run, struct problem *err)
{
    struct pg_dir_copy c;
    struct pg_control control;
    struct pg_trial_folder work;
    struct pg_upgrade_survey survey;

    if (!pg_process_server(h)) /* pg_upgrade --check would start a stopped server itself. */
        return problem_fact(err, "PostgreSQL is not running on this host");
    if (!pg_upgrade_find(h, t, w->major, err))
        return false;
    json_object_set_new(found, "from", json_integer(t->from));
    json_object_set_new(found, "to", json_integer(t->to));

    if (!make_room(h, n, &c, err) || !pg_upgrade_survey_run(h, &survey, found, err))
        return false;
    n->tables = survey.tables;
    n->no_rollback = w->no_rollback;
    json_object_set_new(found, "keeps_old_data", json_boolean(pg_upgrade_keeps_old_data(n, &c)));

    if (!pg_upgrade_open_work(h, t, &work))
        return problem_fact(err, "could not write the files for the upgrade: %s", strerror(errno));
    bool ok =
        pg_upgrade_check_space(&c, t->from, w->how == PG_UPGRADE_LINK,
                               "Free some disk space, or use --link, which needs no copy; an upgrade with "
                               "--link cannot be rolled back on this host.",
                               found, err) &&
        make_empty(h, t, &c, run, err) && pg_upgrade_settings_try(h, c.fresh, err) &&
        (pg_upgrade_ask_options(h, t, n->tables, run) ||
         problem_fact(err, "could not read the settings of the old PostgreSQL version: %s",
                      pg_run_first_error(run)));

    if (ok) {
        const struct hand_file logs = hand_state_file(h, PG_UPGRADE_LOGS);
        json_object_set_new(found, "logs", json_string(logs.path));
        ok = (pg_upgrade_call(h, t, c.fresh, w->how == PG_UPGRADE_LINK, true, run, err) &&
              rehearse_schema(h, t, c.fresh, &survey, found, run, err)) ||
             problem_hint(err, "The logs are in \"%s\".", logs.path);
        if (!ok || !w->forget) /* After a successful dry run, keep the logs of an earlier failure. */
            pg_upgrade_logs_keep(h, c.fresh, t->work, t->output);
    }
    pg_dry_run_dir_remove(&work);

    if (!ok || !pg_process_control_of(h, c.fresh, &control, err) ||
        (!w->forget && !pg_upgrade_survey_await_backlog(h, err)))
        return false;
    n->system_id = control.system_id;
    return save_note(h, n, err);
}

static bool fetch_backup(struct hand *h, const struct pg_upgrade_wish *w, struct pg_upgrade_note *n,
                         json_t *found, struct problem *err)
{
    struct pg_dir_copy c;
    if (!pg_upgrade_note_lock(h))
        return problem_fact(err, "could not lock the state directory: %s", strerror(errno));
    if (!make_room(h, n, &c, err) ||
        !pg_restore_prepare(h, &w->restore, &c, w->forget, &n->timeline, n->to, found, err))
        return false;
    /* A restore keeps PostgreSQL's system identifier, so we identify the restored data by n->id instead.  That cannot
     * equal a real system identifier, whose upper half is a Unix time. */
    n->system_id = n->id;
    return save_note(h, n, err);
}

static bool find_kept(struct hand *h, bool undo, struct pg_upgrade_note *n, json_t *found,
                      struct problem *err)
{
    bool verified = false;
    if (!pg_old_data_find(h, undo ? PG_OLD_DATA_RESTORE : PG_OLD_DATA_UPGRADE, n->kept, &n->system_id, found,
                          err) ||
        !pg_old_data_check_spaces(n->kept, err) ||
        !pg_upgrade_end_check(h, n->kept, undo ? "restore" : "upgrade", &verified, err))
        return false;
    if (!undo && !pg_upgrade_settings_try(h, n->kept, err))
        return false;

    json_object_set_new(found, "verified", json_boolean(verified));
    if (undo)
        pg_upgrade_survey_restore(h, NULL, found, NULL);
    else
        pg_upgrade_survey_back(h, n->kept, found);
    return save_note(h, n, err);
}

bool pg_upgrade_prepare(struct hand *h, const struct pg_upgrade_wish *w, struct json_t **found,
                        struct problem *err)
{
    struct pg_upgrade_note n = {.how = w->how, .id = (dir_id)time(NULL) << 20 | (dir_id)getpid()};
    *found = json_object();
    json_object_set_new(*found, "data_dir", json_string(h->config->data_dir));

    if (w->how == PG_UPGRADE_RESTORE && !pg_restore_check_source(w->restore.from, err))
        return false;

    pg_upgrade_forget(h);
    struct data_record record;
    if (pg_record_read(h->config->state_dir, &record) != RECORD_READ || record.is_torn) {
        problem_fact(err, "\"%s/" PG_RECORD_FILE "\" is damaged or unreadable", h->config->state_dir);
        return problem_hint(err, "See docs/runbooks/troubleshooting.md.");
    }
    const struct data_job other = record.job;
    if (pg_upgrade_note_is_locked(h, false) || other.kind != JOB_NONE)
        return problem_fact(err, "%s is in progress on this host already; wait for it to finish",
                            other.kind == JOB_NONE || data_is_commanded(&other) ? "an upgrade or a restore"
                                                                                : "a clone");

    static struct pg_run run;
    static struct pg_upgrade_program t;
    bool ok;
    if (w->how == PG_UPGRADE_BACK)
        ok = find_kept(h, w->undo, &n, *found, err);
    else if (w->how == PG_UPGRADE_RESTORE)
        ok = fetch_backup(h, w, &n, *found, err);
    else
        ok = make_ready(h, w, &t, &n, *found, &run, err);

    if (hand_ends(h)) {
        *err = (struct problem){0};
        ok = problem_fact(err, "the command was interrupted");
        /* Stop watching for the interrupt, or it would also end the programs that clean up. */
        h->end = -1;
    }

    if (ok) {
        char id[24];
        /* The identifier is sent as a string, because it is too large for a JSON number. */
        snprintf(id, sizeof id, "%" PRIu64, n.system_id);
        json_object_set_new(*found, "system_id", json_string(id));
    }
    if (!ok || w->forget)
        pg_upgrade_forget_ready(h, n.id);
    return ok;
}
