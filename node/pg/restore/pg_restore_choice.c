#include "node/pg/restore/pg_restore_choice.h"

#include <jansson.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "mesh/io/config/pgbackrest.h"
#include "mesh/io/util/lsn.h"
#include "mesh/io/util/timestamp.h"
#include "node/pg/restore/pg_restore_backup.h"
#include "node/pg/wal/pg_wal_reader.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/server/pg_run.h"
#include "node/pg/state/hand_state.h"

struct backup {
    const char *label;
    int repository; /* 0 if pgBackRest is too old to have several */
    int64_t began_s, ended_us;
    uint32_t timeline;
    lsn_t start, end; /* 0 if pgBackRest is too old to report them */
    json_int_t bytes;
    int database;  /* This number is local to the repository, and changes with a major upgrade. */
    int is_flawed; /* pgBackRest has seen a page with a wrong checksum. */
};

/* In the arguments, $3 stands for `path`, and $4 for the present data directory. */
static bool run_tool(struct pg_restore_job *job, const char *pgbackrest, const char *arguments,
                     const char *path)
{
    static const char *const nothing_more[] = {NULL};
    static struct pg_run run;

    run = (struct pg_run){
        .program = "/bin/sh",
        .environment = nothing_more,
        .lasting = true,
        .args = {"-c", "eval \"$1 $2\"", "sh", pgbackrest, arguments, path, job->copy.root, NULL}};
    return pg_restore_run(job, &run) == 0;
}

/* The list is longer than the output that pg_run() keeps, so it passes through the still empty new directory. */
static json_t *list_backups(struct pg_restore_job *job, const char *pgbackrest)
{
    char path[PG_DIR_PATH + 32];

    snprintf(path, sizeof path, "%s/pgmesh.restore.info", job->copy.fresh);
    bool listed = run_tool(job, pgbackrest, "--log-level-console=off --output=json info >\"$3\"", path);
    hand_files_as_postgres(job->h, true);
    json_t *info = listed ? json_load_file(path, 0, NULL) : NULL;
    unlink(path);
    hand_files_as_postgres(job->h, false);
    return info;
}

static bool read_backup(json_t *json, struct backup *b)
{
    const char *segment, *start = "", *end = "";
    json_int_t began = 0, ended;
    *b = (struct backup){0};
    if (json_unpack(json, "{s:s,s:{s:I},s:{s:s}}", "label", &b->label, "timestamp", "stop", &ended, "archive",
                    "stop", &segment) != 0)
        return false;
    json_unpack(json, "{s:{s:s,s:s}}", "lsn", "start", &start, "stop", &end);
    if (!lsn_parse(start, &b->start) || !lsn_parse(end, &b->end))
        b->start = b->end = 0;
    b->ended_us = ended * 1000000;
    json_unpack(json, "{s:{s:I}}", "timestamp", "start", &began);
    b->began_s = began;
    json_unpack(json, "{s:{s:i}}", "database", "repo-key", &b->repository);
    json_unpack(json, "{s:{s:I}}", "info", "size", &b->bytes);
    json_unpack(json, "{s:{s:i}}", "database", "id", &b->database);
    json_unpack(json, "{s:b}", "error", &b->is_flawed);
    size_t n = strspn(b->label, "0123456789-_FDI");
    return b->label[n] == '\0' && n < PG_RESTORE_LABEL_SIZE && sscanf(segment, "%8x", &b->timeline) == 1;
}

/* Like pgBackRest, this accepts only a backup that ended in an earlier second than the target. */
static bool precedes_target(const struct pg_restore_job *job, const struct backup *b)
{
    lsn_t target;
    if (job->by_position)
        return lsn_parse(job->to, &target) && b->end <= target;
    return job->to_us == 0 || b->ended_us / 1000000 < job->to_us / 1000000;
}

static bool refuse_target(const struct pg_restore_job *job, const struct backup *oldest, struct problem *err)
{
    char ended[MOMENT_TEXT_SIZE];
    if (oldest->label == NULL) {
        problem_fact(err, "no base backup is in the history of timeline %u", job->timeline);
        problem_detail(
            err, "They were taken before a major upgrade, or of data that the cluster has since discarded.");
        return problem_hint(err, "Take a new base backup. To use an existing one, name its timeline with "
                                 "--timeline, or restore into a new cluster. See docs/runbooks/restore.md.");
    }
    problem_fact(err, "no base backup ended before the recovery target %s", job->to);
    problem_detail(err, "The oldest usable backup, %s, ended at %s.", oldest->label,
                   timestamp_print(ended, oldest->ended_us));
    return problem_hint(err, "Choose a later target.");
}

/* The present data say nothing about this, because the mistake may have dropped most of them. */
static bool check_room(const struct pg_restore_job *job, const struct backup *b, struct problem *err)
{
    if ((uint64_t)b->bytes < pg_copy_measure_room(&job->runner, job->copy.fresh))
        return true;
    return problem_fact(err, "not enough disk space for the base backup %s, which takes %lld MB", b->label,
                        (long long)b->bytes >> 20);
}

/* A repository without the stanza does not count as read, because its file system may not be mounted. */
static bool is_list_complete(const json_t *stanza)
{
    enum { STATUS_OK = 0, STATUS_NO_BACKUP = 2 };
    json_t *repositories = json_object_get(stanza, "repo");

    for (size_t i = 0; i < json_array_size(repositories); i++) {
        int code = -1;

        json_unpack(json_array_get(repositories, i), "{s:{s:i}}", "status", "code", &code);
        if (code != STATUS_OK && code != STATUS_NO_BACKUP)
            return false;
    }
    return json_array_size(repositories) > 0;
}

/* Another backup must not stand in for the one that a test is to prove.  The slack allows for a slow clock on the
 * server that ran the backup. */
static bool check_tested_backup(struct pg_restore_job *job, const json_t *stanza, struct problem *err)
{
    enum { SLACK_US = 60000000 };
    json_t *backups = json_object_get(stanza, "backup");
    struct backup b;

    for (size_t i = 0; i < json_array_size(backups); i++) {
        if (!read_backup(json_array_get(backups, i), &b) || b.ended_us < job->since_us)
            continue;
        if (b.ended_us < job->to_us)
            return true;

        if (b.ended_us <= job->to_us + SLACK_US && (job->tested_lsn == 0 || b.start <= job->tested_lsn)) {
            job->to_us = b.ended_us + 1000000;
            return true;
        }
    }

    job->is_damaged = is_list_complete(stanza);
    if (job->is_damaged)
        return problem_fact(err, "the backup is no longer in the repository");
    return problem_fact(
        err, "could not find the backup, because \"pgbackrest info\" could not read every repository");
}

/* The label of a backup begins with that of the full backup on which it builds.  A backup that ends after this listing may be
 * a new full one, so the set ends now at the latest. */
static struct pg_restore_set find_set(const json_t *backups, const struct backup *chosen)
{
    size_t n = strcspn(chosen->label, "_");
    struct pg_restore_set set = {.repository = chosen->repository,
                                 .is_partial = chosen->label[n] != '\0',
                                 .partial_began = INT64_MAX,
                                 .next_began = (int64_t)time(NULL)};
    struct backup b;

    for (size_t i = 0; i < json_array_size(backups); i++) {
        if (!read_backup(json_array_get(backups, i), &b) || b.repository != chosen->repository)
            continue;

        if (strncmp(b.label, chosen->label, n) != 0) {
            if (b.began_s > chosen->began_s)
                set.next_began = MIN(set.next_began, b.began_s);
        } else if (b.label[n] != '\0') {
            set.partial_began = MIN(set.partial_began, b.began_s);
        } else {
            set.full_began = b.began_s;
            set.full_ended = b.ended_us / 1000000;
        }
    }
    return set;
}

/* Returns a data directory with the history of the target timeline.  If a restore has discarded that timeline, only the
 * archive may have its file. */
static const char *fetch_history(struct pg_restore_job *job, const char *pgbackrest)
{
    char path[PG_DIR_PATH + 32];

    if (job->timeline <= 1 || wal_reader_find_fork(job->copy.root, job->timeline) != 0)
        return job->copy.root;

    snprintf(path, sizeof path, "%s/pg_wal", job->copy.fresh);
    hand_files_as_postgres(job->h, true);
    bool is_made = mkdir(path, 0700) == 0;
    hand_files_as_postgres(job->h, false);
    if (!is_made)
        return job->copy.root;

    /* If this fails, no backup is ruled out, and PostgreSQL refuses a wrong one. */
    snprintf(path, sizeof path, "%s/pg_wal/%08X.history", job->copy.fresh, job->timeline);
    run_tool(job, pgbackrest, "--pg1-path=\"$4\" archive-get \"${3##*/}\" \"$3\"", path);
    return job->copy.fresh;
}

/* pgBackRest refuses to restore into a directory that is not empty. */
static void drop_history(const struct pg_restore_job *job)
{
    char path[PG_DIR_PATH + 32];

    snprintf(path, sizeof path, "%s/pg_wal", job->copy.fresh);
    hand_files_as_postgres(job->h, true);
    pg_process_remove_tree(path);
    hand_files_as_postgres(job->h, false);
}

/* Returns the system identifier of the data in a backup, or 0. */
static json_int_t find_system(const json_t *stanza, const struct backup *b)
{
    json_t *databases = json_object_get(stanza, "db");

    for (size_t i = 0; i < json_array_size(databases); i++) {
        int id = 0, repository = 0;
        json_int_t system = 0;

        json_unpack(json_array_get(databases, i), "{s:i,s?i,s:I}", "id", &id, "repo-key", &repository,
                    "system-id", &system);
        if (id == b->database && repository == b->repository)
            return system;
    }
    return 0;
}

static bool is_rejected(const struct pg_restore_choice *choice, const char *label)
{
    for (int i = 0; i < choice->n_rejected; i++)
        if (strncmp(label, choice->rejected[i], strlen(choice->rejected[i])) == 0)
            return true;
    return false;
}

/* Among the backups in the history of a timeline, these are of interest.  A missing one has no label. */
struct candidates {
    bool is_listed; /* There is any backup at all. */
    struct backup oldest;
    struct backup newest; /* before the target, as are the next two */
    struct backup unrejected, sound;
};

static void keep_newer(struct backup *kept, const struct backup *b)
{
    if (b->ended_us >= kept->ended_us)
        *kept = *b;
}

/* `history` is a data directory with the history file of `timeline`. */
static struct candidates find_candidates(const struct pg_restore_job *job, const json_t *stanza,
                                         const char *history, uint32_t timeline)
{
    json_t *backups = json_object_get(stanza, "backup");
    struct candidates found = {0};
    struct backup b;

    for (size_t i = 0; i < json_array_size(backups); i++) {
        if (!read_backup(json_array_get(backups, i), &b))
            continue;
        found.is_listed = true;
        if (wal_reader_is_abandoned(history, timeline, b.timeline, b.end))
            continue;

        if (found.oldest.label == NULL || b.ended_us < found.oldest.ended_us)
            found.oldest = b;
        if (precedes_target(job, &b))
            keep_newer(&found.newest, &b);
    }

    /* The history does not rule out a backup from before a major upgrade. */
    json_int_t system = find_system(stanza, &found.newest);
    for (size_t i = 0; i < json_array_size(backups); i++) {
        if (!read_backup(json_array_get(backups, i), &b) || !precedes_target(job, &b) ||
            find_system(stanza, &b) != system || is_rejected(&job->choice, b.label) ||
            wal_reader_is_abandoned(history, timeline, b.timeline, b.end))
            continue;

        keep_newer(&found.unrejected, &b);
        if (!b.is_flawed)
            keep_newer(&found.sound, &b);
    }
    return found;
}

/* A flawed backup is better than none.  "pgmesh restore" prints the lines that begin with #. */
static struct backup choose_candidate(struct pg_restore_choice *choice, const struct candidates *found)
{
    const struct backup chosen = choice->may_go_back && found->sound.label ? found->sound : found->unrejected;

    snprintf(choice->label, sizeof choice->label, "%s", chosen.label ? chosen.label : "");
    choice->is_flawed = chosen.is_flawed;
    if (chosen.label == found->unrejected.label) {
        choice->avoided[0] = '\0';
    } else if (strcmp(choice->avoided, found->unrejected.label) != 0) {
        snprintf(choice->avoided, sizeof choice->avoided, "%s", found->unrejected.label);
        dprintf(STDOUT_FILENO, "#passing over the backup %s, which has damaged pages\n", choice->avoided);
    }
    return chosen;
}

bool pg_restore_choice_reject(struct pg_restore_choice *choice)
{
    size_t n = strcspn(choice->label, "_");

    if (!choice->may_go_back || n == 0 || choice->n_rejected == PG_RESTORE_REJECTED_MAX)
        return false;

    /* The backups that build on one full backup share most of their files, so only that one is still worth a fetch. */
    n += choice->label[n] == '_';
    snprintf(choice->rejected[choice->n_rejected++], PG_RESTORE_LABEL_SIZE, "%.*s", (int)n, choice->label);
    dprintf(STDOUT_FILENO, "#passing over the backup %s, which has damaged or missing files\n",
            choice->label);
    return true;
}

bool pg_restore_choose_backup(struct pg_restore_job *job, const char *pgbackrest,
                              char choice[static PG_RESTORE_CHOICE_SIZE], struct problem *err)
{
    dprintf(STDOUT_FILENO, "#asking the repository for its backups\n");
    json_t *info = list_backups(job, pgbackrest), *stanza = json_array_get(info, 0);
    if (job->since_us != 0 && !check_tested_backup(job, stanza, err)) {
        json_decref(info);
        return false;
    }

    const char *history = fetch_history(job, pgbackrest);
    const struct candidates found = find_candidates(job, stanza, history, job->timeline);
    const struct backup chosen = choose_candidate(&job->choice, &found);
    if (history == job->copy.fresh)
        drop_history(job);

    /* Without a list, the restore command reports what is wrong with the repository. */
    bool ok = true;
    if (chosen.label) {
        ok = check_room(job, &chosen, err);
        job->set = find_set(json_object_get(stanza, "backup"), &chosen);
    } else if (job->choice.n_rejected > 0) {
        ok = problem_fact(err, "no other base backup leads to the recovery target");
    } else if (found.is_listed) {
        ok = refuse_target(job, &found.oldest, err);
    }

    /* pgBackRest copies --repo into restore_command.  A real restore takes its WAL from any repository that has it, but
     * a test must show that the backup's own would do. */
    choice[0] = '\0';
    if (chosen.label && job->since_us != 0 && chosen.repository != 0)
        snprintf(choice, PG_RESTORE_CHOICE_SIZE, "--repo=%d --set=%s ", chosen.repository, chosen.label);
    else if (chosen.label)
        snprintf(choice, PG_RESTORE_CHOICE_SIZE, "--set=%s ", chosen.label);
    json_decref(info);
    return ok;
}

/* Writes the program and the options of job->from, if that only runs pgBackRest and leaves it the choice of the backup. */
static bool find_tool(const struct pg_restore_job *job, struct text *tool)
{
    static struct pgbackrest found;
    char push[CONFIG_TEXT_SIZE + 16];

    if (strpbrk(job->from, ";&|#<>") || strstr(job->from, "--set"))
        return false;

    /* pgbackrest_inspect() accepts only a command that archives. */
    snprintf(push, sizeof push, "%s archive-push", job->from);
    return pgbackrest_inspect(&found, push, (const char *const *)environ) && !found.in_script &&
           pgbackrest_put_command(tool, &found);
}

bool pg_restore_choose_ancestor(struct pg_restore_job *job, uint32_t timeline)
{
    static char command[4 * FILE_PATH_SIZE];

    if (!find_tool(job, &(struct text){command, sizeof command, 0}))
        return false;

    json_t *info = list_backups(job, command);
    const struct backup chosen =
        find_candidates(job, json_array_get(info, 0), job->copy.fresh, timeline).newest;
    if (chosen.label) {
        snprintf(command, sizeof command, "%s --set=%s", job->from, chosen.label);
        job->from = command;
    }
    json_decref(info);
    return job->from == command;
}
