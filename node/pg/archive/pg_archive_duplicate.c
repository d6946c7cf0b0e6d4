#include "node/pg/archive/pg_archive_duplicate.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mesh/io/config/pgbackrest.h"
#include "mesh/io/system/log.h"
#include "node/pg/archive/pg_archive_places.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/server/pg_archive_mark.h"
#include "node/pg/server/pg_conn.h"
#include "node/pg/server/pg_wal_status.h"
#include "node/pg/state/pg_restore_filter.h"

enum {
    ASK_MS = 1000,
    AGAIN_MS = 60000,  /* the pause between two attempts to fetch the same file */
    FETCH_MS = 120000, /* the time limit for fetching one file from the archive */
    /* The most WAL files whose "done" archive status we remember across a rewind.  Even with 4 MB segments this covers
     * 16 GB, which is more than a standby retains. */
    NOTES_MAX = 4096
};

PGresult *pg_archive_ask(struct hand *h, const struct hand_member *m, const char *sql)
{
    PGconn *c = pg_conn_open(h, m ? PG_CONN_REWIND : PG_CONN_LOCAL, m, ASK_MS, false, NULL, NULL, 0);
    PGresult *r = c ? pg_conn_query(h, c, sql, ASK_MS, false) : NULL;
    PQfinish(c);
    return r;
}

/* ---- what the former primary has archived -------------------------------------------------------------- */

char *pg_archive_done_by(struct hand *h, const struct hand_member *former)
{
    static const char sql[] =
        "SELECT coalesce(string_agg(s, ' '), '') || ' '"
        " || coalesce((SELECT max(f) FROM pg_ls_dir('pg_wal', true, false) f WHERE f LIKE '" WAL_ARCHIVED
        "%'), '') AS done FROM pg_ls_dir('pg_wal/archive_status', true, false) s"
        " WHERE right(s, 5) = '.done' HAVING pg_is_in_recovery()"
        " AND '" WAL_ARCHIVED_NONE "' NOT IN (SELECT pg_ls_dir('pg_wal', true, false))";
    PGresult *r = former ? pg_archive_ask(h, former, sql) : NULL;
    bool told = PQresultStatus(r) == PGRES_TUPLES_OK && PQntuples(r) == 1;
    char *done = told ? strdup(pg_conn_text(r, 0, "done")) : NULL;
    PQclear(r);
    return done;
}

/* The files that were marked as archived before a rewind.  Only the worker thread uses this. */
static struct notes {
    int n;
    char names[NOTES_MAX][WAL_NAME_SIZE];
} notes;

static void note_done(void *arg, const struct wal_file *f)
{
    if (notes.n < NOTES_MAX && wal_status(arg, f->name) == WAL_STATUS_DONE)
        memcpy(notes.names[notes.n++], f->name, WAL_NAME_SIZE);
}

void pg_archive_duplicate_save(struct hand *h)
{
    struct wal_folder wal = pg_archive_wal_folder(h);
    char path[FILE_PATH_SIZE];
    notes.n = 0;
    if (hand_path(path, wal.data_dir, "pg_wal/" WAL_ARCHIVED_NONE) && access(path, F_OK) != 0)
        wal_each(&wal, note_done, &wal);
}

void pg_archive_duplicate_restore(struct hand *h)
{
    struct wal_folder wal = pg_archive_wal_folder(h);
    for (int i = 0; i < notes.n; i++)
        wal_status_set(&wal, notes.names[i], WAL_STATUS_DONE);
    notes.n = 0;
}

/* ---- what the archive has ------------------------------------------------------------------------------ */

bool pg_archive_duplicate_put_get(struct text *t, const struct pgbackrest *tool)
{
    if (!pgbackrest_put_command(t, tool))
        return false;

    /* Whatever its configuration says, it must report its errors. */
    text_put(t, "--pg1-path=\"$PWD\" --no-archive-async --log-level-console=warn archive-get %%f %%p");
    return true;
}

bool pg_archive_duplicate_find_reader(struct hand *h, struct archive_reader *out)
{
    static const char sql[] =
        "SELECT current_setting('restore_command') AS get, current_setting('archive_command') AS push,"
        " last_archived_wal AS last, CASE WHEN last_failed_time > coalesce(last_archived_time, '-infinity')"
        " THEN last_failed_wal END AS refused FROM pg_stat_archiver";
    static struct pgbackrest tool; /* used only by the archive thread */
    struct text t = {out->command, sizeof out->command, 0};

    PGresult *r = pg_archive_ask(h, NULL, sql);
    bool told = PQresultStatus(r) == PGRES_TUPLES_OK;
    const char *get = pg_restore_filter_skip(pg_conn_text(r, 0, "get"));
    const char *push = pg_conn_text(r, 0, "push");
    bool is_pgbackrest = pgbackrest_inspect(&tool, push, (const char *const *)environ);
    out->accepts_duplicates = is_pgbackrest;
    snprintf(out->push, sizeof out->push, "%s", push);

    /* Without a restore_command, pgBackRest can still read the archive to which it pushes. */
    if (get[0] || !is_pgbackrest || !pg_archive_duplicate_put_get(&t, &tool))
        snprintf(out->command, sizeof out->command, "%s", get);

    snprintf(out->last, sizeof out->last, "%s", pg_conn_text(r, 0, "last"));
    snprintf(out->refused, sizeof out->refused, "%s", pg_conn_text(r, 0, "refused"));
    PQclear(r);
    return told;
}

/* ---- the file on which archive_command fails ---- */

/* The refused files that let later ones pass.  Without a status, they are not removed, and are not offered
 * before a checkpoint finds them. */
static struct {
    struct notes files;
    uint32_t timeline; /* ours when they were deferred */
    char last[64];     /* the file that archive_command had accepted last by then */
    bool is_retried;   /* It has accepted another since, and they are offered again. */
} deferred;

static bool is_deferred(const char *name)
{
    for (int i = 0; i < deferred.files.n; i++)
        if (strcmp(deferred.files.names[i], name) == 0)
            return true;
    return false;
}

static void defer_file(struct hand *h, const struct wal_folder *wal, const struct wal_file *file,
                       const struct archive_reader *reader)
{
    int64_t since;

    if (deferred.is_retried)
        deferred.files.n = 0;
    if (deferred.files.n == NOTES_MAX || !wal_status_set(wal, file->name, WAL_STATUS_NONE))
        return;

    if (!is_deferred(file->name))
        memcpy(deferred.files.names[deferred.files.n++], file->name, WAL_NAME_SIZE);
    memcpy(deferred.last, reader->last, sizeof deferred.last);
    deferred.timeline = hand_sample(h).timeline;
    deferred.is_retried = false;

    /* A quiet server would otherwise have no later file to offer for hours. */
    if (wal_waiting(wal, &since) == 0)
        PQclear(pg_archive_ask(h, NULL, "SELECT pg_switch_wal()"));
    atomic_store(&h->reload, true); /* A reload wakes the archiver. */
}

void pg_archive_duplicate_retry(struct hand *h, const struct wal_folder *wal)
{
    struct archive_reader reader;

    /* After a promotion, every file without a status is offered anyway. */
    if (deferred.timeline != hand_sample(h).timeline)
        deferred.files.n = 0;
    if (deferred.files.n == 0 || deferred.is_retried || !pg_archive_duplicate_find_reader(h, &reader) ||
        !reader.last[0] || strcmp(reader.last, deferred.last) == 0)
        return;

    deferred.is_retried = true;
    for (int i = 0; i < deferred.files.n; i++) {
        const char *name = deferred.files.names[i];
        if (wal_status(wal, name) == WAL_STATUS_NONE && !wal_status_set(wal, name, WAL_STATUS_READY))
            deferred.is_retried = pg_archive_mark_fail(name);
    }
    atomic_store(&h->reload, true);
}

/* Asks the archive for a refused file, at most once in AGAIN_MS, and warns once if it has a different one. */
static enum archive_found ask_archive(struct hand *h, const char *command, const struct wal_file *file,
                                      bool is_placeholder)
{
    static char asked[WAL_NAME_SIZE]; /* These two are used only by the archive thread. */
    static instant asked_at;
    bool is_new = strcmp(asked, file->name) != 0;

    if (!command[0] || (!is_new && hand_ms_since(asked_at) < AGAIN_MS))
        return ARCHIVE_ERROR;

    struct archive_source source = {.h = h, .command = command, .limit_ms = FETCH_MS};
    enum archive_found found = pg_archive_get_compare(&source, file->name);
    memcpy(asked, file->name, sizeof asked);
    asked_at = fence_now();

    if (found == ARCHIVE_DIFFERENT && is_new && !is_placeholder)
        log_event(LOG_LEVEL_WARNING, "archive_differs",
                  "archive_command fails for %s, because the archive has a different file of that name: if "
                  "the archived file is an incomplete copy, remove it from the archive",
                  file->name);
    return found;
}

/* Tells whether another server, or ours before a crash, may have archived the file.  A copy of any other file stems from
 * the command that has just failed. */
static bool is_inherited(struct hand *h, const struct wal_file *file)
{
    char path[FILE_PATH_SIZE];
    struct stat written;
    const struct pg_sample s = hand_sample(h);

    if (file->timeline < s.timeline)
        return true;
    return hand_path(path, h->config->data_dir, "pg_wal/%s", file->name) && stat(path, &written) == 0 &&
           written.st_mtime <= s.started_us / 1000000;
}

/* Tells the operator once why a file stays unarchived although restore_command finds it. */
static void report_one_copy(const char *name, const char *lacking)
{
    static char told[WAL_NAME_SIZE]; /* used only by the archive thread */

    if (strcmp(told, name) == 0)
        return;
    snprintf(told, sizeof told, "%s", name);

    if (lacking[0])
        log_event(LOG_LEVEL_WARNING, "archive_incomplete",
                  "archive_command refuses %s, but \"%s\" is missing or differs: archive that copy by hand",
                  name, lacking);
    else
        log_event(
            LOG_LEVEL_WARNING, "archive_incomplete",
            "archive_command fails for %s, which may not have reached every destination: if they all work, "
            "change the command so that it accepts a file that is already archived",
            name);
}

static bool is_in_all_places(struct hand *h, const struct archive_reader *reader, const char *name)
{
    char lacking[FILE_PATH_SIZE];

    hand_files_as_postgres(h, true);
    bool is_everywhere =
        pg_archive_places_have(reader->push, h->config->data_dir, reader->last, name, lacking);
    hand_files_as_postgres(h, false);

    if (!is_everywhere)
        report_one_copy(name, lacking);
    return is_everywhere;
}

void pg_archive_duplicate_look(struct hand *h, const struct wal_folder *wal, const struct hand_member *former,
                               uint32_t timeline)
{
    struct archive_reader reader;
    struct wal_file file;

    if (!pg_archive_duplicate_find_reader(h, &reader) || !wal_file_parse(&file, reader.refused) ||
        wal_status(wal, file.name) != WAL_STATUS_READY)
        return;

    /* A command that has accepted one of the deferred files does not refuse duplicates. */
    char *done = pg_archive_done_by(h, former);
    struct archive_evidence e = {.role = ARCHIVE_AS_PRIMARY,
                                 .former = done,
                                 .former_timeline = timeline,
                                 .placeholder = file.history && wal_is_filler(wal->data_dir, file.timeline)};
    e.accepts_others = deferred.is_retried && is_deferred(file.name) && !is_deferred(reader.last);
    if (e.accepts_others)
        e.found = is_in_all_places(h, &reader, file.name) ? ARCHIVE_PRESENT : ARCHIVE_ERROR;
    else if (pg_archive_rule_mark(&file, WAL_STATUS_READY, &e) != WAL_STATUS_DONE)
        e.found = ask_archive(h, reader.command, &file, e.placeholder);
    bool is_archived = pg_archive_rule_mark(&file, WAL_STATUS_READY, &e) == WAL_STATUS_DONE;
    free(done);

    if (is_archived && wal_status_set(wal, file.name, WAL_STATUS_DONE)) {
        log_event(
            e.accepts_others ? LOG_LEVEL_WARNING : LOG_LEVEL_INFO, "archive_has_it",
            "archive_command fails for %s, but the archive already has that file: marking it as archived",
            file.name);
        atomic_store(&h->reload, true);
        return;
    }

    if (e.found != ARCHIVE_PRESENT || reader.accepts_duplicates)
        return;
    if (is_inherited(h, &file))
        defer_file(h, wal, &file, &reader);
    else
        report_one_copy(file.name, "");
}
