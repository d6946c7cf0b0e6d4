#include "node/pg/archive/pg_archive_timeline.h"

#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "mesh/io/system/log.h"
#include "node/pg/archive/pg_archive_duplicate.h"
#include "node/pg/server/pg_conn.h"
#include "node/pg/server/pg_log.h"
#include "node/pg/server/pg_wal_status.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/state/pg_restore_filter.h"

enum { ASK_MS = 1000, FETCH_MS = 10000, TIMELINES_MAX = 64, SEGMENT_NAME_LENGTH = 24 };

/* Returns the newest timeline in the archive, or `own` if there is none above it.  Like PostgreSQL, it stops
 * at the first missing history file. */
static uint32_t find_newest(struct hand *h, const char *command, uint32_t own)
{
    char name[32];
    uint32_t newest = own;
    for (; newest - own < TIMELINES_MAX; newest++) {
        snprintf(name, sizeof name, "%08X.history", newest + 1);
        if (pg_archive_duplicate_fetch(h, command, name, FETCH_MS) == ARCHIVE_NO_ANSWER)
            break;
    }
    return newest;
}

/* Returns the result of SHOW restore_command, or NULL. */
static PGresult *show_restore_command(struct hand *h)
{
    enum pg_conn_trouble trouble;
    PGconn *c = pg_conn_open(h, PG_CONN_LOCAL, NULL, ASK_MS, false, &trouble, NULL, 0);
    PGresult *r = c ? pg_conn_query(h, c, "SHOW restore_command", ASK_MS, false) : NULL;
    PQfinish(c);
    return r;
}

void pg_archive_timeline_look(struct hand *h, bool primary)
{
    pthread_mutex_lock(&h->lock);
    uint32_t own = h->sample.timeline, newest = own;
    bool may_restore = h->sample.preflight & PREFLIGHT_RESTORE_SLOW;
    pthread_mutex_unlock(&h->lock);
    if (may_restore && own != 0) {
        PGresult *r = show_restore_command(h);
        newest = find_newest(h, pg_restore_filter_skip(pg_conn_text(r, 0, "restore_command")), own);
        PQclear(r);
    }
    if (newest > own && newest > atomic_load(&h->archive_timeline))
        atomic_store(&h->archive_timeline, newest);
    /* A later timeline in the archive is foreign (not this cluster's) only if we are the primary.  A standby may merely
     * be behind. */
    bool foreign = primary && newest > own;
    if (!atomic_exchange(&h->archive_foreign, foreign) && foreign)
        log_event(
            LOG_LEVEL_WARNING, "archive_foreign_timeline",
            "the archive contains timeline %u, which does not belong to this cluster: another server is "
            "writing to the archive; find that server and turn its archiving off",
            newest);
}

/* We do not ask the former primary, because as our standby it marks every history file that it receives as done. */
static bool queue_filler(struct hand *h, const struct wal_folder *wal, const char *name)
{
    PGresult *r = show_restore_command(h);
    bool known = PQresultStatus(r) == PGRES_TUPLES_OK;
    if (known) {
        const char *command = pg_restore_filter_skip(pg_conn_text(r, 0, "restore_command"));
        bool archived = pg_archive_duplicate_fetch(h, command, name, FETCH_MS) != ARCHIVE_NO_ANSWER;
        known = wal_status_set(wal, name, archived ? WAL_STATUS_DONE : WAL_STATUS_READY);
    }
    PQclear(r);
    return known;
}

bool pg_archive_timeline_queue_fillers(struct hand *h, const struct wal_folder *wal, uint32_t own)
{
    bool any = false, ok = true;
    instant began = fence_now();
    for (uint32_t timeline = 2; ok && timeline < own; timeline++) {
        char name[WAL_NAME_SIZE];
        snprintf(name, sizeof name, "%08X.history", timeline);
        if (!wal_is_filler(wal->data_dir, timeline) || wal_status(wal, name) != WAL_STATUS_NONE)
            continue;
        ok = hand_ms_since(began) < FETCH_MS && !atomic_load(&h->closing) && queue_filler(h, wal, name);
        any = any || ok;
    }
    if (any)
        atomic_store(&h->reload, true); /* A reload wakes the archiver. */
    return ok;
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
        hand_path(path, h->config->data_dir, "pg_wal/%08X.history", timeline) &&
        hand_path(aside, h->config->data_dir, "pg_wal/%08X.history.foreign", timeline) &&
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
    char path[FILE_PATH_SIZE], aside[FILE_PATH_SIZE], newest[SEGMENT_NAME_LENGTH + 1];
    if (h->goal.timeline == 0)
        return true;
    DIR *wal = hand_path(path, h->config->data_dir, "%s", "pg_wal") ? opendir(path) : NULL;
    if (wal == NULL)
        return false;
    snprintf(newest, sizeof newest, "%08XFFFFFFFFFFFFFFFF", (unsigned)h->goal.timeline);
    bool done = true;
    for (const struct dirent *entry; done && (entry = readdir(wal)) != NULL;) {
        const char *name = entry->d_name;
        if (strspn(name, "0123456789ABCDEF") == SEGMENT_NAME_LENGTH && name[SEGMENT_NAME_LENGTH] == '\0' &&
            strcmp(name, newest) > 0)
            done = hand_path(path, h->config->data_dir, "pg_wal/%s", name) &&
                   hand_path(aside, h->config->data_dir, "pg_wal/%s.foreign", name) &&
                   rename(path, aside) == 0;
    }
    done = done && fsync(dirfd(wal)) == 0;
    closedir(wal);
    return done;
}
