#include "node/pg/restore/pg_restore_choice.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>

#include "mesh/io/system/log.h"
#include "mesh/io/util/lsn.h"
#include "mesh/io/util/text.h"
#include "mesh/io/util/timestamp.h"
#include "node/pg/clone/pg_tool_command.h"
#include "node/pg/restore/pg_restore_archive.h"
#include "node/pg/restore/pg_restore_step.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/state/hand_state.h"

/* This ends the search even if restore_command returns a file for every name. */
enum { TIMELINES_MAX = 10000 };

/* The state of one choice. */
struct chooser {
    struct pg_restore_job *job;
    struct listing_order order;
    struct pg_listing listing;
    struct wal_timeline history[WAL_TIMELINES_MAX]; /* of the target timeline */
    int n_timelines;
    struct problem *err;
};

/* Like pgBackRest, this accepts only a backup that ended in an earlier second than the target. */
static bool precedes_target(const struct pg_restore_job *job, const struct listed_backup *b)
{
    lsn_t target;

    if (job->by_position)
        return lsn_parse(job->to, &target) && b->end <= target;
    return job->to_us == 0 || b->ended_s < job->to_us / 1000000;
}

/* A backup from before the known history is not ruled out.  PostgreSQL refuses a wrong one. */
static struct listing_reach find_reach(const struct chooser *c, const struct listed_backup *b)
{
    const struct wal_timeline own = {b->timeline, 0};
    bool is_unknown =
        b->timeline < c->history[0].id && (c->n_timelines == 1 || c->n_timelines == WAL_TIMELINES_MAX);

    if (is_unknown)
        return pg_listing_find_reach(&c->listing, b, (struct listing_target){&own, 1, true});
    return pg_listing_find_reach(&c->listing, b, (struct listing_target){c->history, c->n_timelines, true});
}

/* ---- the target timeline ---- */

/* Call this for each timeline after the backup's, which begins as r->followed.newest. */
static void add_timeline(struct pg_restore_job *r, uint32_t timeline, const char *history)
{
    static struct pg_restores listed;
    struct pg_restore_target *chosen = &r->followed;

    listed.n = 0;
    pg_restores_add_history(&listed, history);
    for (int i = 0; i < listed.n; i++)
        pg_restores_add(&r->restores, listed.of[i]);
    chosen->newest = timeline;

    /* Only the file's own restores count here, because a foreign timeline does not descend from the others. */
    if (pg_restores_find_timeline(&r->restores, r->to_us != 0 ? r->to_us : INT64_MAX) == 0) {
        chosen->discarded = listed.n > 0 ? listed.of[listed.n - 1].ended : 0;
        chosen->discarded_s = listed.n > 0 ? listed.of[listed.n - 1].wall_s : 0;
    }
}

/* Returns the added timeline that was current at the target.  `own` is the backup's. */
static uint32_t find_target_timeline(const struct pg_restore_job *r, uint32_t own)
{
    uint32_t at_target = r->to_us != 0 ? pg_restores_find_timeline(&r->restores, r->to_us) : 0;

    return at_target >= own && at_target < r->followed.newest ? at_target : r->followed.newest;
}

/* Adds the history files after the backup's timeline, up to `limit` or the first that is absent, except those that lie beyond
 * a major upgrade.  Returns the last timeline that has such a file, or 0 after an error. */
static uint32_t read_histories(struct pg_restore_job *r, uint32_t own, uint32_t limit)
{
    for (uint32_t last = own; last < limit; last++) {
        char *text;
        enum archive_found found = pg_restore_archive_read_history(r, last + 1, &text);

        if (found != ARCHIVE_PRESENT)
            return found == ARCHIVE_ABSENT ? last : 0;
        if (!strstr(text, PG_RESTORE_UPGRADE_MARK) || wal_history_find_fork(text, own) != 0)
            add_timeline(r, last + 1, text);
        free(text);
    }
    return MAX(own, limit);
}

/* The first timeline after an upgrade has no parent.  By default PostgreSQL takes the highest timeline in the
 * archive as its target, and then finds no WAL for a base backup from before the upgrade. */
bool pg_restore_choice_find_timeline(struct pg_restore_job *r, char option[static PG_RESTORE_TIMELINE_OPTION])
{
    static struct pg_run run;
    struct pg_restore_target *chosen = &r->followed;
    struct pg_control backup;

    if (!pg_restore_archive_open(r))
        return false;
    if (!pg_process_control_of(r->h, r->copy.fresh, &backup, NULL) ||
        !pg_restore_step_ask_setting(r, "recovery_target_timeline", &run))
        return pg_restore_fail(r, "could not read the timeline of the base backup");

    uint32_t named = (uint32_t)strtoul(run.output, NULL, 0);
    *chosen = (struct pg_restore_target){.timeline = named ? named : backup.timeline,
                                         .is_latest = strcmp(run.output, "latest") == 0,
                                         .newest = backup.timeline};

    /* The timelines after one that the user has chosen may be foreign. */
    uint32_t last = read_histories(r, backup.timeline,
                                   chosen->is_latest ? backup.timeline + TIMELINES_MAX : chosen->timeline);
    if (last == 0)
        return pg_restore_fail(r, "%s", r->archive.why);

    option[0] = '\0';
    if (chosen->is_latest)
        chosen->timeline = find_target_timeline(r, backup.timeline);
    if (!chosen->is_latest || chosen->timeline == last)
        return true;

    if (chosen->timeline == chosen->newest)
        log_event(LOG_LEVEL_WARNING, "restore_before_upgrade",
                  "the base backup was taken before a major upgrade, so recovery stays on timeline %u and "
                  "cannot go past the upgrade",
                  chosen->timeline);

    /* A timeline that is named by its number must have a history file in the archive. */
    if (chosen->timeline == backup.timeline)
        snprintf(option, PG_RESTORE_TIMELINE_OPTION, "--recovery_target_timeline=current");
    else
        snprintf(option, PG_RESTORE_TIMELINE_OPTION, "--recovery_target_timeline=%u", chosen->timeline);
    return true;
}

/* Sets *text to a history file, or to NULL if no repository has it. */
static bool read_history(struct chooser *c, uint64_t system_id, uint32_t timeline, char **text)
{
    struct problem why = {0};

    *text = pg_listing_read_history(&c->listing, &c->order, system_id, timeline, &why);
    return *text || !why.fact[0] || problem_fact(c->err, "%s", why.fact);
}

/* A new cluster follows the timeline that pg_restore_choice_find_timeline() would find for the newest backup. */
static bool find_latest_timeline(struct chooser *c, const struct listed_backup *newest)
{
    struct pg_restore_job *job = c->job;

    job->restores.n = 0;
    job->followed = (struct pg_restore_target){.newest = newest->timeline};
    for (;;) {
        char *text;

        if (!read_history(c, newest->system_id, job->followed.newest + 1, &text))
            return false;
        if (!text)
            break;
        add_timeline(job, job->followed.newest + 1, text);
        free(text);
    }

    job->followed.timeline = find_target_timeline(job, newest->timeline);
    return true;
}

/* If a restore has discarded the timeline, only the archive may have its file.  A new one may not be archived yet. */
static bool load_history(struct chooser *c, const struct listed_backup *newest)
{
    struct pg_restore_job *job = c->job;
    char path[FILE_PATH_SIZE], *text = NULL;
    uint32_t timeline = job->timeline;

    if (timeline == 0) {
        if (!find_latest_timeline(c, newest))
            return false;
        timeline = job->followed.timeline;
    } else if (hand_path(path, job->copy.root, "pg_wal/%s", wal_file_history(timeline).name)) {
        text = file_read(path, FILE_ITSELF | FILE_ANYBODYS, FILE_TEXT_MAX, NULL, NULL);
    }
    if (!text && !read_history(c, newest->system_id, timeline, &text))
        return false;

    c->n_timelines = wal_history_parse(text, timeline, c->history);
    free(text);
    return true;
}

/* ---- the backup ---- */

/* Another backup must not stand in for the one that a test is to prove.  The slack allows for a slow clock on the
 * server that ran the backup. */
static bool check_tested_backup(const struct chooser *c)
{
    enum { SLACK_US = 60000000 };
    struct pg_restore_job *job = c->job;

    for (int i = 0; i < c->listing.n_backups; i++) {
        const struct listed_backup *b = &c->listing.backups[i];
        int64_t ended_us = b->ended_s * 1000000;

        if (ended_us < job->since_us)
            continue;
        if (ended_us < job->to_us)
            return true;

        if (ended_us <= job->to_us + SLACK_US && (job->tested_lsn == 0 || b->start <= job->tested_lsn)) {
            job->to_us = ended_us + 1000000;
            return true;
        }
    }

    /* A repository without the stanza does not count as read, because its file system may not be mounted. */
    job->is_damaged = c->listing.is_complete && !c->listing.lacks_stanza;
    if (job->is_damaged)
        return problem_fact(c->err, "the backup is no longer in the repository");
    return problem_fact(c->err,
                        "could not find the backup, because pgBackRest could not read every repository");
}

static bool is_rejected(const struct pg_restore_choice *choice, const char *label)
{
    for (int i = 0; i < choice->n_rejected; i++)
        if (strncmp(label, choice->rejected[i], strlen(choice->rejected[i])) == 0)
            return true;
    return false;
}

static void report_passed(const struct pg_restore_job *job, const char *label, const char *damage)
{
    char step[PG_LISTING_LABEL_SIZE + 80];

    snprintf(step, sizeof step, "passing over the backup %s, which has %s", label, damage);
    pg_restore_tell(job->h, true, step, "");
}

/* Returns the newest backup in the history that precedes the target.  Except in a test, an earlier one replaces it if only
 * that has its files, or if it has no bad pages and restores as far. */
static const struct listed_backup *find_best(const struct chooser *c)
{
    const struct listed_backup *best = NULL;
    struct listing_reach best_reach = {0};
    uint64_t system_id = 0;

    for (int i = c->listing.n_backups - 1; i >= 0; i--) {
        const struct listed_backup *b = &c->listing.backups[i];
        const struct listing_reach reach = find_reach(c, b);

        if (!precedes_target(c->job, b) || reach.verdict == LISTING_OFF_HISTORY)
            continue;
        if (c->job->since_us != 0)
            return b;

        /* The history does not rule out a backup from before a major upgrade. */
        if (system_id == 0)
            system_id = b->system_id;
        if (b->system_id != system_id || is_rejected(&c->job->choice, b->label))
            continue;

        if (best && best_reach.verdict == LISTING_LACKS_FILES && reach.verdict != LISTING_LACKS_FILES)
            report_passed(c->job, best->label, "missing files");
        else if (best && best->has_bad_pages && !b->has_bad_pages && reach.verdict == LISTING_RESTORES &&
                 reach.lsn >= best_reach.lsn)
            report_passed(c->job, best->label, "damaged pages");
        else if (best)
            continue;
        best = b;
        best_reach = reach;
    }
    return best;
}

static bool refuse_target(const struct chooser *c)
{
    const struct pg_restore_job *job = c->job;
    char ended[MOMENT_TEXT_SIZE];

    if (job->choice.n_rejected > 0)
        return problem_fact(c->err, "no other base backup leads to the recovery target");

    for (int i = 0; i < c->listing.n_backups; i++) {
        const struct listed_backup *oldest = &c->listing.backups[i];

        if (find_reach(c, oldest).verdict == LISTING_OFF_HISTORY)
            continue;
        problem_fact(c->err, "no base backup ended before the recovery target %s", job->to);
        problem_detail(c->err, "The oldest usable backup, %s, ended at %s.", oldest->label,
                       timestamp_print(ended, oldest->ended_s * 1000000));
        return problem_hint(c->err, "Choose a later target.");
    }

    problem_fact(c->err, "no base backup is in the history of timeline %u",
                 c->history[c->n_timelines - 1].id);
    problem_detail(
        c->err, "They were taken before a major upgrade, or of data that the cluster has since discarded.");
    return problem_hint(c->err, "Take a new base backup. To use an existing one, name its timeline with "
                                "--timeline, or restore into a new cluster. See docs/runbooks/restore.md.");
}

/* A new cluster has no history of its own by which to tell a foreign timeline, so it passes over only what a restore has
 * discarded.  A gap would fail its replay to the end, but only after hours. */
static bool check_rebuild(const struct chooser *c, const struct listed_backup *newest,
                          const struct listed_backup *chosen)
{
    const struct pg_restore_job *job = c->job;
    const struct listing_reach reach = find_reach(c, chosen);

    if (find_reach(c, newest).verdict == LISTING_OFF_HISTORY &&
        !pg_restore_backup_is_discarded(job, newest->timeline, newest->began_s))
        return problem_fact(
            c->err,
            "the newest backup is not in the history of timeline %u, which may be foreign: add either "
            "--target-timeline=%u or --set=%s to restore_from",
            job->followed.timeline, newest->timeline, chosen->label);

    if (!job->checks_end || job->saved_wal || !c->listing.is_complete || reach.verdict != LISTING_RESTORES ||
        reach.missing.history || reach.held <= reach.lsn)
        return true;

    uint32_t last =
        wal_history_choose_file(c->history, c->n_timelines, reach.held - 1, chosen->segment_bytes);
    return problem_fact(
        c->err, "the archive has %s, but lacks %s: put the missing WAL back, or restore to a time before it",
        wal_file_at(last, reach.held - 1, chosen->segment_bytes).name, reach.missing.name);
}

/* The present data say nothing about this, because the mistake may have dropped most of them.  A user's command may restore
 * only a part of the backup. */
static bool check_room(const struct chooser *c, const struct listed_backup *b)
{
    if (!c->job->is_derived || (uint64_t)b->bytes < pg_copy_measure_room(&c->job->runner, c->job->copy.fresh))
        return true;
    return problem_fact(c->err, "not enough disk space for the base backup %s, which takes %lld MB", b->label,
                        (long long)b->bytes >> 20);
}

/* The label of a backup begins with that of the full backup on which it builds.  A backup that ends after this listing may be
 * a new full one, so the set ends now at the latest. */
static struct pg_restore_set find_set(const struct pg_listing *listing, const struct listed_backup *chosen)
{
    size_t n = strcspn(chosen->label, "_");
    struct pg_restore_set set = {.repository = chosen->repository,
                                 .is_partial = chosen->label[n] != '\0',
                                 .partial_began = INT64_MAX,
                                 .next_began = (int64_t)time(NULL)};

    for (int i = 0; i < listing->n_backups; i++) {
        const struct listed_backup *b = &listing->backups[i];

        if (b->repository != chosen->repository)
            continue;

        if (strncmp(b->label, chosen->label, n) != 0) {
            if (b->began_s > chosen->began_s)
                set.next_began = MIN(set.next_began, b->began_s);
        } else if (b->label[n] != '\0') {
            set.partial_began = MIN(set.partial_began, b->began_s);
        } else {
            set.full_began = b->began_s;
            set.full_ended = b->ended_s;
        }
    }
    return set;
}

static bool choose_listed(struct chooser *c)
{
    struct pg_restore_job *job = c->job;

    if (job->since_us != 0 && !check_tested_backup(c))
        return false;

    /* Without a list, the restore command reports what is wrong with the repository. */
    if (c->listing.n_backups == 0)
        return job->choice.n_rejected == 0 || refuse_target(c);

    const struct listed_backup *newest = &c->listing.backups[c->listing.n_backups - 1];
    while (newest > c->listing.backups && !precedes_target(job, newest))
        newest--;
    if (!load_history(c, newest))
        return false;

    const struct listed_backup *chosen = find_best(c);
    if (!chosen)
        return refuse_target(c);

    memcpy(job->choice.label, chosen->label, sizeof job->choice.label);
    job->choice.has_bad_pages = chosen->has_bad_pages;
    job->set = find_set(&c->listing, chosen);
    return check_room(c, chosen) && (job->timeline != 0 || check_rebuild(c, newest, chosen));
}

static bool choose_backup(struct pg_restore_job *job, struct listing_order order, struct problem *err)
{
    struct chooser c = {.job = job, .order = order, .err = err};

    job->choice.label[0] = '\0';
    pg_restore_tell(job->h, true, "asking the repository for its backups", "");
    pg_listing_take(&c.listing, &order, NULL);

    bool ok = choose_listed(&c);
    pg_listing_free(&c.listing);
    return ok;
}

/* ---- the command ---- */

/* job->from points here.  A process runs one restore at a time. */
static char command[4 * FILE_PATH_SIZE];

/* These options override any in pgbackrest.conf that could make it write into a directory that is in use. */
bool pg_restore_choice_derive(struct pg_restore_job *job, const char *archive_command, struct problem *err)
{
    struct text t = {command, sizeof command, 0};
    struct listing_order order;

    if (!pg_restore_archive_find_repositories(job, archive_command, "archive-push", &order)) {
        problem_fact(err, "could not tell where the backups are, because archive_command %s",
                     strstr(archive_command, "pgbackrest") ? "does not show how pgBackRest is configured"
                                                           : "does not run pgBackRest");
        return problem_hint(err, "Specify the base backup with %s. See docs/runbooks/restore.md.",
                            job->runner.scratch ? "--test-from" : "--from");
    }

    job->from = command;
    job->is_derived = job->choice.hides_timeline = true;
    if (!choose_backup(job, order, err))
        return false;

    /* The command is expanded later, so the percent signs in the tool's own options are doubled. */
    for (const char *p = order.pgbackrest; *p; p++)
        text_put(&t, *p == '%' ? "%%%%" : "%c", *p);
    text_put(&t, "'--pg1-path=%%d' --no-delta --no-link-all --log-level-console=detail " PG_RESTORE_UNVERIFIED
                 " ");

    /* pgBackRest copies --repo into restore_command.  A real restore takes its WAL from any repository that has it, but
     * a test must show that the backup's own would do. */
    if (job->since_us != 0)
        text_put(&t, "--repo=%d --process-max=1 --buffer-size=65536 ", job->set.repository);
    if (job->choice.label[0])
        text_put(&t, "--set=%s ", job->choice.label);
    if (job->is_copy)
        text_put(&t, "'--tablespace-map-all=%%d" PG_RESTORE_SPACES "' ");
    if (job->to[0])
        text_put(&t, "--type=%s '--target=%%t' ", job->by_position ? "lsn" : "time");
    text_put(&t, "restore");
    return text_length(&t) > 0 || problem_fact(err, "archive_command is too long");
}

bool pg_restore_choice_amend(struct pg_restore_job *job, const char *from, struct problem *err)
{
    struct listing_order order;

    job->from = from;
    if (strlen(from) > sizeof command / 2 || strpbrk(from, ";&|#<>()\n") ||
        pg_tool_command_directs_recovery(from) ||
        !pg_restore_archive_find_repositories(job, from, "restore", &order))
        return true;
    if (!strstr(from, "--set") && !choose_backup(job, order, err))
        return false;

    snprintf(command, sizeof command, "%s " PG_RESTORE_UNVERIFIED "%s%s", from,
             job->choice.label[0] ? " --set=" : "", job->choice.label);
    job->from = command;
    job->choice.hides_timeline = true;
    return true;
}

bool pg_restore_choice_reject(struct pg_restore_job *job)
{
    struct pg_restore_choice *choice = &job->choice;
    size_t n = strcspn(choice->label, "_");

    if (!job->is_damaged || n == 0 || choice->n_rejected == PG_RESTORE_REJECTED_MAX)
        return false;

    /* The backups that build on one full backup share most of their files, so only that one is still worth a fetch. */
    n += choice->label[n] == '_';
    memcpy(choice->rejected[choice->n_rejected], choice->label, n);
    choice->rejected[choice->n_rejected++][n] = '\0';
    report_passed(job, choice->label, "damaged or missing files");
    return true;
}
