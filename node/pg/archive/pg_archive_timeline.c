#include "node/pg/archive/pg_archive_timeline.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "mesh/io/system/log.h"
#include "mesh/io/util/listing.h"
#include "node/pg/archive/pg_archive_duplicate.h"
#include "node/pg/wal/pg_wal_reader.h"
#include "node/pg/server/pg_archive_mark.h"
#include "node/pg/server/pg_log.h"
#include "node/pg/server/pg_wal_status.h"
#include "node/pg/state/hand_state.h"

enum {
    FETCH_MS = 10000,
    /* This ends the search even if restore_command returns a file for every name. */
    TIMELINES_MAX = 64
};

/* Returns the newest timeline in the archive, or `own` if there is none above it.  Like PostgreSQL, it stops
 * at the first missing history file. */
static uint32_t find_newest(struct hand *h, const char *command, uint32_t own)
{
    struct archive_source source = {.h = h, .command = command, .limit_ms = FETCH_MS};
    uint32_t newest = own;

    while (newest - own < TIMELINES_MAX &&
           pg_archive_get_check(&source, wal_file_history(newest + 1).name, NULL) == ARCHIVE_PRESENT)
        newest++;
    return newest;
}

void pg_archive_timeline_look(struct hand *h, bool primary)
{
    const struct pg_sample s = hand_sample(h);
    uint32_t own = s.timeline, newest = own;
    struct archive_reader reader;
    if ((s.preflight & PREFLIGHT_RESTORE_SLOW) && own != 0 && pg_archive_duplicate_find_reader(h, &reader))
        newest = find_newest(h, reader.command, own);
    if (newest > own && newest > atomic_load(&h->archive_timeline))
        atomic_store(&h->archive_timeline, newest);
    /* A later timeline in the archive is foreign (not this cluster's) only if we are the primary.  A standby may merely
     * be behind. */
    bool foreign = primary && newest > own;
    if (hand_set_finding(h, PREFLIGHT_ARCHIVE_FOREIGN, foreign) && foreign)
        log_event(
            LOG_LEVEL_WARNING, "archive_foreign_timeline",
            "the archive contains timeline %u, which does not belong to this cluster: another server is "
            "writing to the archive; find that server and turn its archiving off",
            newest);
}

/* A placeholder could overwrite a real file, so its absence must be proven with one that we have archived. */
static enum archive_found ask_archive(struct hand *h, const char *name, uint32_t own)
{
    struct archive_reader r;
    struct archive_source source = {.h = h, .command = r.command, .limit_ms = FETCH_MS};

    if (!pg_archive_duplicate_find_reader(h, &r))
        return ARCHIVE_ERROR;

    enum archive_found found = pg_archive_get_check(&source, name, wal_file_history(own).name);
    if (found == ARCHIVE_ERROR && !source.has_hung && r.last[0])
        found = pg_archive_get_check(&source, name, r.last);
    return found;
}

/* Returns false if the archive may still lack a history file for `timeline`.  If `owed`, that matters even though we
 * have no file of that name. */
static bool fill_timeline(struct hand *h, const struct wal_folder *wal, uint32_t timeline, uint32_t own,
                          bool owed)
{
    const struct wal_file f = wal_file_history(timeline);
    const char *name = f.name;
    char path[FILE_PATH_SIZE];

    if (!hand_path(path, wal->data_dir, "pg_wal/%s", name))
        return false;

    /* Only a placeholder needs our help: one that is owed, or one that has no archive status yet. */
    bool absent = access(path, F_OK) != 0 && errno == ENOENT;
    if (absent ? !owed : !wal_is_filler(wal->data_dir, timeline) || wal_status(wal, name) != WAL_STATUS_NONE)
        return true;

    const struct archive_evidence e = {
        .role = ARCHIVE_AS_PRIMARY, .timeline = own, .placeholder = true, .found = ask_archive(h, name, own)};
    enum wal_status status = pg_archive_rule_mark(&f, WAL_STATUS_NONE, &e);
    if (status == WAL_STATUS_NONE || hand_phase_now(h) != PG_PRIMARY)
        return false;

    hand_files_as_postgres(h, true);
    bool made = !absent || status == WAL_STATUS_DONE ||
                file_replace(path, WAL_FILLER_TEXT, strlen(WAL_FILLER_TEXT), 0600, NULL);
    hand_files_as_postgres(h, false);
    if (!made || !wal_status_set(wal, name, status))
        return pg_archive_mark_fail(path);
    atomic_store(&h->reload, true); /* A reload wakes the archiver. */
    return true;
}

uint32_t pg_archive_timeline_fill(struct hand *h, const struct wal_folder *wal, uint32_t from, uint32_t own,
                                  const char *unarchived)
{
    bool begun = false; /* After a major upgrade, our history does not begin with timeline 1. */
    for (uint32_t timeline = 1; timeline < own; timeline++) {
        bool skipped = wal_reader_is_abandoned(wal->data_dir, own, timeline, 0);
        begun = begun || !skipped;
        if (timeline >= from &&
            !fill_timeline(h, wal, timeline, own,
                           (begun && skipped) || strstr(unarchived, wal_file_history(timeline).name)))
            return timeline;
    }
    return own;
}

void pg_archive_timeline_set_aside(struct hand *h)
{
    static const char begin[] = "requested timeline ";
    char cause[PG_DETAIL_SIZE], path[FILE_PATH_SIZE], aside[FILE_PATH_SIZE];

    if (!h->start_failed || h->goal.timeline == 0)
        return;
    pg_log_read_cause(h, cause, sizeof cause);
    if (strncmp(cause, begin, strlen(begin)) != 0)
        return;

    unsigned timeline = (unsigned)strtoul(cause + strlen(begin), NULL, 10);
    if (timeline > h->goal.timeline &&
        hand_path(path, h->config->data_dir, "pg_wal/%s", wal_file_history(timeline).name) &&
        hand_path(aside, h->config->data_dir, "pg_wal/%s.foreign", wal_file_history(timeline).name) &&
        rename(path, aside) == 0) {
        if (timeline > atomic_load(&h->archive_timeline))
            atomic_store(&h->archive_timeline, timeline);
        log_event(
            LOG_LEVEL_WARNING, "history_set_aside",
            "timeline %u does not belong to this cluster and prevented PostgreSQL from starting: renamed its "
            "history file to \"%s\"",
            timeline, aside);
    }
}

bool pg_archive_timeline_set_aside_segments(struct hand *h)
{
    char path[FILE_PATH_SIZE], aside[FILE_PATH_SIZE];
    struct wal_file f;
    if (h->goal.timeline == 0)
        return true;

    struct listing wal = listing_open(h->config->data_dir, "pg_wal");
    bool done = true;
    for (const char *name; done && (name = listing_next(&wal));)
        if (wal_file_parse(&f, name) && !f.history && f.timeline > h->goal.timeline)
            done = hand_path(path, h->config->data_dir, "pg_wal/%s", f.name) &&
                   hand_path(aside, h->config->data_dir, "pg_wal/%s.foreign", f.name) &&
                   rename(path, aside) == 0;
    done = done && fsync(wal.fd) == 0;
    return listing_close(&wal) && done;
}
