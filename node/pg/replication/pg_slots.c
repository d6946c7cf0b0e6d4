#include "node/pg/replication/pg_slots.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "mesh/io/system/log.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/server/pg_conn.h"
#include "node/pg/server/pg_conn_cache.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/datadir/pg_slot_file.h"
#include "node/pg/replication/pg_slots_named.h"

enum { ASK_MS = 2000, INVALIDATES_SINCE = 16, COPIES_SINCE = 17 };

/* ---- logical slots of a former primary ------------------------------------------------------------------------------- */

/* A running server drops it itself; of a stopped one the folder gets the name under which PostgreSQL drops slots, and removes what
 * it finds at its next start. */
static bool drop_slot(struct hand *h, int slots, const char *name)
{
    char text[PG_SLOT_NAME_SIZE + 32];
    if (h->postmaster) {
        snprintf(text, sizeof text, "DROP_REPLICATION_SLOT \"%.*s\"", PG_SLOT_NAME_SIZE - 1, name);
        return pg_conn_command(h, pg_conn_cache_walsender(h), text, ASK_MS, true);
    }
    snprintf(text, sizeof text, "%.*s.tmp", PG_SLOT_NAME_SIZE - 1, name);
    return renameat(slots, name, slots, text) == 0 && fsync(slots) == 0;
}

static int data_major(struct hand *h)
{
    char path[FILE_PATH_SIZE], text[16] = "";
    int fd = hand_path(path, h->config->data_dir, "PG_VERSION") ? open(path, O_RDONLY | O_CLOEXEC) : -1;
    ssize_t n = fd >= 0 ? read(fd, text, sizeof text - 1) : 0;
    if (fd >= 0)
        close(fd);
    return n > 0 ? atoi(text) : 0;
}

static bool abandon_slot(struct hand *h, int slots, const char *name, bool copied)
{
    bool dropped = drop_slot(h, slots, name);
    if (!dropped)
        log_event(LOG_LEVEL_ERROR, "logical_slot_left",
                  "logical replication slot \"%s\" could not be dropped yet", name);
    else if (copied)
        log_event(LOG_LEVEL_INFO, "slot_follows", "logical replication slot \"%s\" makes room for the %s",
                  name, "copy of the new primary's");
    else
        log_event(LOG_LEVEL_WARNING, "logical_slot_dropped",
                  "logical replication slot \"%s\" is dropped: its server follows another one now, %s", name,
                  "which does not keep the catalog rows that the slot needs");
    return dropped;
}

bool pg_slots_leave(struct hand *h)
{
    char path[FILE_PATH_SIZE];
    bool all = true, asked = false;
    int major = 0;
    PGresult *theirs = NULL; /* those of 17 and later that the new primary has, too */
    DIR *dir = hand_path(path, h->config->data_dir, "pg_replslot") ? opendir(path) : NULL;
    for (struct dirent *d; dir && (d = readdir(dir));) {
        struct pg_slot_file s;
        if (!pg_slot_file_read(dirfd(dir), d->d_name, &s) || !s.logical || s.copied)
            continue; /* a logical one that was made here is left */
        major = major ? major : data_major(h);
        if (major >= COPIES_SINCE && !asked)
            theirs = pg_slots_named_ask(h);
        asked = true;
        if (major < INVALIDATES_SINCE)
            all = abandon_slot(h, dirfd(dir), d->d_name, false) && all;
        else if (pg_slots_named_follows(theirs, d->d_name))
            abandon_slot(h, dirfd(dir), d->d_name, true);
    }
    PQclear(theirs);
    if (dir)
        closedir(dir);
    return all;
}

/* ---- the mesh's own -------------------------------------------------------------------------------------------------- */

void pg_slots_keep(struct hand *h)
{
    char sql[256], slot[PG_APPLICATION_SIZE];
    PGresult *have = pg_conn_query(h, pg_conn_cache_control(h),
                                   "SELECT slot_name, wal_status = 'lost' OR (pg_is_in_recovery()"
                                   " AND NOT active AND restart_lsn IS NOT NULL) AS stale"
                                   " FROM pg_replication_slots WHERE slot_name LIKE 'pgmesh\\_%'",
                                   ASK_MS, true);
    if (PQresultStatus(have) != PGRES_TUPLES_OK) {
        PQclear(have);
        return;
    }
    for (unsigned i = 0; i < h->setup.n_members; i++) {
        if (h->setup.members[i].id == h->setup.self || !h->setup.members[i].pg.host[0])
            continue;
        bool there = false;
        pg_config_slot(slot, h->setup.members[i].id);
        for (int row = 0; row < PQntuples(have); row++) {
            if (strcmp(pg_conn_text(have, row, "slot_name"), slot) != 0)
                continue;
            there = !pg_conn_bool(have, row, "stale");
            snprintf(sql, sizeof sql, "DROP_REPLICATION_SLOT %s", slot);
            if (!there)
                pg_conn_command(h, pg_conn_cache_walsender(h), sql, ASK_MS, true);
        }
        snprintf(sql, sizeof sql, "CREATE_REPLICATION_SLOT %s PHYSICAL", slot);
        if (!there)
            pg_conn_command(h, pg_conn_cache_walsender(h), sql, ASK_MS, true);
    }
    PQclear(have);
}
