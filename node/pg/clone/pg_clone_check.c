#include "node/pg/clone/pg_clone_check.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include "mesh/io/system/log.h"
#include "mesh/io/util/listing.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/server/pg_conn.h"

enum {
    CONNECT_MS = 3000,
    ASK_MS = 3000,
    /* Measuring the data takes long if there are many files.  A slow standby can be passed over, but the primary
     * cannot. */
    COUNT_MS = 30000,
    COUNT_PRIMARY_MS = 1800000,
    DEFAULT_TABLESPACE = 1663,
    IDLE_BYTES = 1 << 20,
    SPARE_BYTES = 64 << 20, /* for the WAL that the base backup includes */
    /* A standby that is further behind the primary is not used as the source. */
    NEAR_BYTES = 64 << 20
};

/* ---- what the source says ------------------------------------------------------------------------------ */

/* The source counts as idle with up to two segments of WAL since its checkpoint, because a base backup and
 * archiving switch segments even without any work. */
static const char STATE_SQL[] =
    "SELECT current_setting('max_replication_slots')::int - (SELECT count(*) FROM pg_replication_slots) AS slots,"
    " current_setting('max_wal_senders')::int - (SELECT count(*) FROM pg_stat_replication) AS senders,"
    " EXISTS (SELECT FROM pg_replication_slots WHERE slot_name = '%s') AS ours, pg_is_in_recovery() AS recovery,"
    " current_setting('recovery_min_apply_delay') <> '0' AS delayed, timeline_id AS timeline,"
    " EXISTS (SELECT FROM pg_stat_wal_receiver) AS receives,"
    " (SELECT system_identifier FROM pg_control_system()) AS system,"
    " CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_lsn() END AS lsn,"
    " CASE WHEN pg_is_in_recovery() THEN false ELSE pg_current_wal_lsn() - redo_lsn"
    " < %d + 2 * pg_size_bytes(current_setting('wal_segment_size')) END AS idle FROM pg_control_checkpoint()";
static const char SPACES_SQL[] = "SELECT oid, pg_tablespace_location(oid) AS location FROM pg_tablespace"
                                 " WHERE pg_tablespace_location(oid) LIKE '/%' ORDER BY oid";

/* Both statements measure the tablespace that this prefix describes, without its temporary files. */
static const char SPACE_SQL[] =
    "SET jit = off; WITH space AS (SELECT oid, CASE oid WHEN 1663 THEN 'base' ELSE concat('pg_tblspc/', oid, '/PG_',"
    " current_setting('server_version_num')::int / 10000, '_', (pg_control_system()).catalog_version_no) END AS path"
    " FROM pg_tablespace WHERE oid = %u) %s";
static const char BYTES_SQL[] =
    "SELECT greatest(pg_tablespace_size(oid) - (SELECT coalesce(sum(size), 0)::bigint"
    " FROM pg_ls_dir(path || '/pgsql_tmp', true, false) f, pg_stat_file(path || '/pgsql_tmp/' || f, true)), 0) AS bytes"
    " FROM space";
/* This is much slower, but needs no privilege that a primary of an older release has not granted. */
static const char BYTES_BY_FILE_SQL[] =
    "SELECT coalesce(sum((pg_stat_file(path || '/' || d || '/' || f, true)).size), 0)::bigint AS bytes"
    " FROM space, pg_ls_dir(path, true, false) d, pg_ls_dir(path || '/' || d, true, false) f WHERE d ~ '^[0-9]+$'";

static PGresult *ask_bytes(struct hand *h, PGconn *c, uint32_t tablespace, const char *statement,
                           int timeout_ms)
{
    char sql[sizeof SPACE_SQL + sizeof BYTES_SQL + sizeof BYTES_BY_FILE_SQL];
    snprintf(sql, sizeof sql, SPACE_SQL, tablespace, statement);
    return pg_conn_query(h, c, sql, timeout_ms, true);
}

static bool is_denied(const PGresult *r)
{
    const char *code = PQresultErrorField(r, PG_DIAG_SQLSTATE);
    return code && strcmp(code, "42501") == 0;
}

/* Measures all tablespaces of the source.  Without an answer the attempt fails, and is repeated later.  A source that
 * denies us the answer would do so again, so it is cloned with its size unknown. */
static bool ask_sizes(struct hand *h, PGconn *c, struct pg_source *out, char *why, size_t why_size)
{
    /* A slow standby is passed over, but the primary is the last resort. */
    int timeout_ms = out->standby ? COUNT_MS : COUNT_PRIMARY_MS;

    for (int i = 0; i <= out->n_spaces; i++) {
        uint32_t oid = i < out->n_spaces ? out->spaces[i].oid : DEFAULT_TABLESPACE;
        uint64_t *bytes = i < out->n_spaces ? &out->space_bytes[i] : &out->bytes;

        PGresult *r = ask_bytes(h, c, oid, BYTES_SQL, timeout_ms);
        if (is_denied(r)) {
            PQclear(r);
            r = ask_bytes(h, c, oid, BYTES_BY_FILE_SQL, timeout_ms);
        }

        bool has_failed = PQresultStatus(r) != PGRES_TUPLES_OK && !is_denied(r);
        const char *error = PQresultErrorField(r, PG_DIAG_MESSAGE_PRIMARY);
        if (has_failed)
            snprintf(why, why_size, "could not determine the size of the data: %s",
                     error ? error : "no answer");
        out->is_size_unknown |= is_denied(r);
        *bytes = pg_conn_number(r, 0, "bytes");

        PQclear(r);
        if (has_failed)
            return false;
    }
    return true;
}

static bool ask_state(struct hand *h, PGconn *c, struct pg_source *out, char *why, size_t why_size)
{
    char sql[sizeof STATE_SQL + PG_APPLICATION_SIZE + 16], slot[PG_APPLICATION_SIZE];
    pg_config_slot(slot, h->setup.self);
    snprintf(sql, sizeof sql, STATE_SQL, slot, IDLE_BYTES);

    PGresult *r = pg_conn_query(h, c, sql, ASK_MS, true);
    bool ok = PQresultStatus(r) == PGRES_TUPLES_OK;
    if (!ok)
        snprintf(why, why_size, "%.*s", (int)strcspn(PQerrorMessage(c), "\n"), PQerrorMessage(c));

    out->system_id = pg_conn_number(r, 0, "system");
    out->major = PQserverVersion(c) / 10000;
    out->timeline = (uint32_t)pg_conn_number(r, 0, "timeline");
    out->standby = pg_conn_bool(r, 0, "recovery");
    out->receives = pg_conn_bool(r, 0, "receives");
    out->delayed = pg_conn_bool(r, 0, "delayed");
    out->lsn = pg_conn_lsn(r, 0, "lsn");
    out->free_slots = (int)pg_conn_number(r, 0, "slots");
    out->free_senders = (int)pg_conn_number(r, 0, "senders");
    out->has_our_slot = pg_conn_bool(r, 0, "ours");
    out->idle = pg_conn_bool(r, 0, "idle");

    PQclear(r);
    return ok;
}

static bool ask_spaces(struct hand *h, PGconn *c, struct pg_source *out, char *why, size_t why_size)
{
    PGresult *r = pg_conn_query(h, c, SPACES_SQL, ASK_MS, true);
    bool ok = PQresultStatus(r) == PGRES_TUPLES_OK;
    int n = ok ? PQntuples(r) : 0;
    if (!ok)
        snprintf(why, why_size, "%.*s", (int)strcspn(PQerrorMessage(c), "\n"), PQerrorMessage(c));
    if (n > PG_DIR_SPACES) {
        snprintf(why, why_size, "the source has %d tablespaces, but at most %d can be cloned", n,
                 PG_DIR_SPACES);
        ok = false;
    }
    for (int i = 0; ok && i < n; i++) {
        struct pg_dir_space *s = &out->spaces[out->n_spaces++];
        s->oid = (uint32_t)pg_conn_number(r, i, "oid");
        snprintf(s->location, sizeof s->location, "%s", pg_conn_text(r, i, "location"));
    }
    PQclear(r);
    return ok;
}

static bool is_near(const struct pg_source *primary, const struct pg_source *standby)
{
    return standby->standby && standby->receives && !standby->delayed &&
           standby->system_id == primary->system_id && standby->timeline == primary->timeline &&
           standby->lsn + NEAR_BYTES >= primary->lsn && standby->free_slots > 0 && standby->free_senders > 2;
}

bool pg_clone_check_has_spaces(struct hand *h)
{
    struct listing links = listing_open(h->config->data_dir, "pg_tblspc");
    bool found = false;

    for (const char *oid; !found && (oid = listing_next(&links));)
        found = oid[0] != '.';
    return !listing_close(&links) || found;
}

/* Identifies the source over a replication connection, for when it refuses an SQL session.  A base backup still works
 * if all ordinary connections are taken or our role is refused.  Returns false if we have tablespaces, because the
 * clone must relocate them, and needs an SQL session to list them on the source. */
static bool ask_walsender(struct hand *h, const struct hand_member *from, struct pg_source *out)
{
    PGconn *c = pg_clone_check_has_spaces(h)
                    ? NULL
                    : pg_conn_open(h, PG_CONN_UPSTREAM, from, CONNECT_MS, true, NULL, NULL, 0);
    PGresult *r = pg_conn_query(h, c, "IDENTIFY_SYSTEM", ASK_MS, true);
    out->system_id = pg_conn_number(r, 0, "systemid");
    out->major = c ? PQserverVersion(c) / 10000 : 0;
    out->timeline = (uint32_t)pg_conn_number(r, 0, "timeline");
    out->lsn = pg_conn_lsn(r, 0, "xlogpos");
    out->is_size_unknown = true;
    out->has_our_slot = true;
    out->free_slots = out->free_senders = 2;
    PQclear(r);
    PQfinish(c);
    return out->system_id != 0;
}

bool pg_clone_check_ask(struct hand *h, const struct hand_member *from, const struct pg_source *primary,
                        struct pg_source *out, char *why, size_t why_size)
{
    enum pg_conn_trouble trouble;
    *out = (struct pg_source){.n_spaces = 0};
    PGconn *c = pg_conn_open(h, PG_CONN_REWIND, from, CONNECT_MS, true, &trouble, why, why_size);
    out->answers = c || trouble == PG_CONN_REFUSED || trouble == PG_CONN_STARTING;
    if (!c)
        return trouble == PG_CONN_REFUSED && !primary && ask_walsender(h, from, out);
    bool ok = ask_state(h, c, out, why, why_size) && (!primary || is_near(primary, out)) &&
              ask_spaces(h, c, out, why, why_size) && ask_sizes(h, c, out, why, why_size);
    PQfinish(c);
    return ok;
}

/* ---- checking that the clone can succeed ---- */

bool pg_clone_check_serves(const struct hand_member *from, const struct pg_source *s, char *why,
                           size_t why_size)
{
    /* The base backup could do without a slot, but the resulting standby needs one. */
    if (!s->has_our_slot && s->free_slots < 1)
        snprintf(why, why_size, "all replication slots on %s are in use: raise max_replication_slots",
                 from->name);
    else if (s->free_senders < 2)
        snprintf(why, why_size,
                 "%s has %d free replication connections, but a clone needs 2: raise max_wal_senders",
                 from->name, s->free_senders);
    else
        return true;
    return false;
}

/* Opens the files that a base backup or a rewind would fetch, level by level.  Empty files are skipped, because opening a
 * named pipe would hang.  Symbolic links can form a loop, which statement_timeout ends. */
static const char READ_SQL[] =
    "SET jit = off;" /* The planner overestimates this query, and compiling it takes half a second. */
    " SET statement_timeout = '30s'; WITH RECURSIVE files(path, size, folder) AS (SELECT f, s.size, s.isdir FROM pg_ls_dir('.', true, false) f,"
    "  pg_stat_file(f, true) s WHERE f NOT IN ('%s', 'pg_dynshmem', 'pg_notify', 'pg_serial', 'pg_snapshots',"
    "  'pg_stat_tmp', 'pg_subtrans', 'pg_replslot', 'postmaster.pid', 'postmaster.opts', 'backup_manifest')"
    "  AND f NOT LIKE 'pgsql_tmp%%'"
    " UNION ALL SELECT path || '/' || f, s.size, s.isdir FROM files, pg_ls_dir(path, true, false) f,"
    "  pg_stat_file(path || '/' || f, true) s WHERE folder AND f NOT LIKE 'pgsql_tmp%%')"
    " SELECT sum(length(pg_read_binary_file(path, 0, 0, true)))"
    " FROM (SELECT * FROM files LIMIT %s) f WHERE NOT folder AND size > 0";

bool pg_clone_check_reads(struct hand *h, const struct hand_member *from, bool includes_wal, char *why,
                          size_t why_size)
{
    /* Stray files are usually near the top.  Reading all others is worth its time only after a clone has failed. */
    char sql[sizeof READ_SQL + 16];
    snprintf(sql, sizeof sql, READ_SQL, includes_wal ? "" : "pg_wal",
             h->patience.copies > 0 ? "ALL" : "5000");

    PGconn *c = pg_conn_open(h, PG_CONN_REWIND, from, CONNECT_MS, true, NULL, NULL, 0);
    PGresult *r = pg_conn_query(h, c, sql, COUNT_MS, true);
    const char *where = PQresultErrorField(r, PG_DIAG_SOURCE_FUNCTION),
               *what = PQresultErrorField(r, PG_DIAG_MESSAGE_PRIMARY);
    /* Fail only if the server was denied access to a file.  If instead our role may not call the file functions, we
     * have learned nothing, and the copy is tried. */
    bool refused = is_denied(r) && where && !strstr(where, "aclcheck");
    if (refused)
        snprintf(why, why_size, "%s: %s", from->name,
                 what ? what : "the server cannot read all of its files");
    PQclear(r);
    PQfinish(c);
    return !refused;
}

struct disk {
    dev_t dev;
    uint64_t needed, free;
};

/* Returns the entry for the file system on which `folder` is or will be created, or NULL if that cannot be
 * found. */
static struct disk *disk_of(struct disk *disks, int *n, const char *folder)
{
    char path[PG_DIR_PATH];
    struct stat st;
    struct statvfs room;
    snprintf(path, sizeof path, "%s", folder);
    while (stat(path, &st) < 0) {
        char *slash = strrchr(path, '/');
        if (!slash || slash == path)
            return NULL;
        *slash = '\0';
    }
    for (int i = 0; i < *n; i++)
        if (disks[i].dev == st.st_dev)
            return &disks[i];
    if (statvfs(path, &room) < 0)
        return NULL;
    disks[*n] = (struct disk){.dev = st.st_dev, .free = (uint64_t)room.f_bavail * room.f_frsize};
    return &disks[(*n)++];
}

/* Returns false with errno if the disk cannot be measured now.  One that never reports its space must not prevent the
 * clone forever. */
static bool add_need(struct disk *disks, int *n, const char *folder, uint64_t bytes)
{
    struct disk *d = disk_of(disks, n, folder);

    if (d) {
        d->needed += bytes;
        return true;
    }
    if (errno != ENOSYS)
        return false;

    log_event(
        LOG_LEVEL_WARNING, "clone_size_unknown",
        "cannot check that the clone fits in \"%s\", because that file system does not report its free space",
        folder);
    return true;
}

static void put_size(char out[static 24], uint64_t bytes)
{
    bool large = bytes >> 30 >= 10;
    snprintf(out, 24, "%" PRIu64 " %s", bytes >> (large ? 30 : 20), large ? "GB" : "MB");
}

bool pg_clone_check_fits(const struct pg_source *s, const struct pg_dir_copy *to, char *why, size_t why_size)
{
    if (s->is_size_unknown)
        log_event(
            LOG_LEVEL_WARNING, "clone_size_unknown",
            "cannot check that the clone fits on the disk, because the source does not let role pgmesh_rewind "
            "measure its data");

    struct disk disks[PG_DIR_SPACES + 2];
    int n = 0;
    bool is_measured = add_need(disks, &n, to->fresh, s->bytes) &&
                       add_need(disks, &n, to->wal[0] ? to->wal : to->fresh, SPARE_BYTES);
    for (int i = 0; is_measured && i < s->n_spaces; i++)
        is_measured = add_need(disks, &n, to->spaces[i], s->space_bytes[i]);
    if (!is_measured) {
        snprintf(why, why_size, "could not determine the free space for the clone of \"%s\": %s", to->root,
                 strerror(errno));
        return false;
    }

    for (int i = 0; i < n; i++)
        if (disks[i].needed > disks[i].free) {
            char needed[24], left[24];
            put_size(needed, disks[i].needed);
            put_size(left, disks[i].free);
            snprintf(
                why, why_size,
                "not enough disk space: a clone needs %s in addition to the current data, but only %s is "
                "free (data directory \"%s\")",
                needed, left, to->root);
            return false;
        }
    return true;
}
