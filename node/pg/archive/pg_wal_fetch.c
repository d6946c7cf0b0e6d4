#include "node/pg/archive/pg_wal_fetch.h"

#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "mesh/io/system/log.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/server/pg_conn.h"
#include "node/pg/server/pg_wal_status.h"

enum {
    PIECE_BYTES = 1 << 20, /* the bytes read per query; no WAL segment is smaller */
    CONNECT_MS = 1000,
    LIST_MS = 5000,
    PIECE_MS = 10000,
    SPARE_BYTES = 512 << 20, /* disk space that is left free for the server's own WAL */
    FILES_MAX = 16384
};

struct fetch {
    struct hand *h;
    const struct wal_folder *wal;
    enum pg_phase phase; /* our server's phase when the fetch began */
    uint32_t segment_bytes;
    PGconn *c;
};

static bool goes_on(const struct fetch *f)
{
    return !atomic_load(&f->h->closing) && hand_phase_now(f->h) == f->phase;
}

/* ---- one file ------------------------------------------------------------------------------------------ */

static bool has_room(const struct fetch *f)
{
    char path[FILE_PATH_SIZE];
    struct statvfs v;
    return hand_path(path, f->wal->data_dir, "pg_wal") && statvfs(path, &v) == 0 &&
           (uint64_t)v.f_bavail * v.f_frsize >= (uint64_t)SPARE_BYTES + f->segment_bytes;
}

static bool fetch_piece(struct fetch *f, const char *name, uint32_t offset, int fd)
{
    char sql[160];
    unsigned rate = f->h->config->copy_rate; /* in MB per second; 0 means no limit */
    snprintf(sql, sizeof sql, "SELECT pg_read_binary_file('pg_wal/%s', %u, %d, true)", name, offset,
             PIECE_BYTES);
    PGresult *r = pg_conn_query_bytes(f->h, f->c, sql, PIECE_MS, false);
    bool whole = PQresultStatus(r) == PGRES_TUPLES_OK && PQntuples(r) == 1 &&
                 PQgetlength(r, 0, 0) == PIECE_BYTES && file_write_all(fd, PQgetvalue(r, 0, 0), PIECE_BYTES);
    PQclear(r);
    if (whole && rate)
        poll(NULL, 0, (int)(1000 / rate));
    return whole;
}

/* Fetches one segment.  It is renamed into place only when it is complete and flushed, or the archiver could
 * archive a partial file. */
static bool fetch_file(struct fetch *f, const char *source, const char *name)
{
    char path[FILE_PATH_SIZE], tmp[FILE_PATH_SIZE];
    if (!has_room(f) || !hand_path(path, f->wal->data_dir, "pg_wal/%s", name) ||
        !hand_path(tmp, f->wal->data_dir, "pg_wal/pgmesh-fetched.tmp"))
        return false;
    hand_files_as_postgres(f->h, true);
    int fd = open(tmp, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0600);
    hand_files_as_postgres(f->h, false);
    bool whole = fd >= 0;
    for (uint32_t at = 0; whole && at < f->segment_bytes; at += PIECE_BYTES)
        whole = goes_on(f) && fetch_piece(f, source, at, fd);
    whole = whole && fsync(fd) == 0;
    if (fd >= 0)
        close(fd);
    if (whole && rename(tmp, path) == 0)
        return wal_status_set(f->wal, name, WAL_STATUS_READY);
    unlink(tmp);
    return false;
}

/* ---- a range of segments ---- */

/* Lists the source's segments in the range, the newest first.  A standby that has not replayed the whole
 * range returns no row, because its files of these names may be recycled ones that are yet to be written.  Any
 * other source returns at least one, which may lack a name. */
static PGresult *list_files(struct fetch *f, const struct wal_range *range)
{
    static const char format[] =
        "WITH noted AS (SELECT s FROM pg_ls_dir('pg_wal/archive_status', true, false) s)"
        " SELECT f AS source, left(f, 24) AS name, left(f, 24) || '.done' IN (SELECT s FROM noted) AS done,"
        " '" WAL_ARCHIVED_NONE "' IN (SELECT pg_ls_dir('pg_wal', true, false)) AS copied"
        " FROM (SELECT 1) one LEFT JOIN pg_ls_dir('pg_wal', true, false) f"
        " ON replace(f, '" WAL_PARKED "', '') ~ '^[0-9A-F]{24}$'"
        " AND substr(f, 9, 16) COLLATE \"C\" >= '%016" PRIX64 "'"
        " AND substr(f, 9, 16) COLLATE \"C\" < '%016" PRIX64 "'"
        " WHERE NOT pg_is_in_recovery() OR pg_last_wal_replay_lsn() >= '%X/%X'"
        " ORDER BY substr(f, 9, 16) COLLATE \"C\" DESC, f COLLATE \"C\" DESC LIMIT %d";
    char sql[sizeof format + 80];
    uint64_t to = wal_place_of(range->to, range->segment_bytes);
    snprintf(sql, sizeof sql, format, wal_place_of(range->from, range->segment_bytes), to,
             (unsigned)(to >> 32), (unsigned)((uint32_t)to * range->segment_bytes), FILES_MAX);
    return pg_conn_query(f->h, f->c, sql, LIST_MS, false);
}

static bool is_here(const struct wal_folder *wal, const char *name)
{
    char path[FILE_PATH_SIZE];
    return hand_path(path, wal->data_dir, "pg_wal/%s", name) && access(path, F_OK) == 0;
}

enum gap_cause pg_wal_fetch(struct hand *h, const struct wal_folder *wal, const struct hand_member *source,
                            bool archived_it, struct wal_range *range)
{
    struct fetch f = {.h = h, .wal = wal, .phase = hand_phase_now(h), .segment_bytes = range->segment_bytes};
    struct wal_file file;
    uint64_t whole_from = range->to, last = UINT64_MAX;
    int n = 0;
    bool good = true;

    f.c = pg_conn_open(h, PG_CONN_REWIND, source, CONNECT_MS, false, NULL, NULL, 0);
    PGresult *r = f.c ? list_files(&f, range) : NULL;
    int rows = PQresultStatus(r) == PGRES_TUPLES_OK ? PQntuples(r) : 0;

    for (int i = 0; i < rows && good; i++) {
        if (!wal_file_parse(&file, pg_conn_text(r, i, "name")))
            continue;
        uint64_t number = wal_number(file.place, range->segment_bytes);
        /* At a timeline switch, the same segment exists on both timelines, and a standby may have only part of the
         * older file. */
        bool older_timeline = number == last;
        last = number;

        bool reliable = archived_it && !pg_conn_bool(r, i, "copied");
        bool wanted = reliable ? !pg_conn_bool(r, i, "done") : !older_timeline;
        if (wanted && !is_here(wal, file.name)) {
            good = fetch_file(&f, pg_conn_text(r, i, "source"), file.name);
            n += good;
        }

        /* The files come newest first, and the range shrinks only by those that adjoin its end. */
        if (good && number + 1 == whole_from)
            whole_from = number;
    }

    PQclear(r);
    PQfinish(f.c);
    if (n > 0)
        log_event(LOG_LEVEL_INFO, "archive_fetched", "fetched %d unarchived WAL files from %s", n,
                  source->name);

    range->to = whole_from;
    if (!good && !has_room(&f))
        return GAP_NO_ROOM;
    return good && rows > 0 ? GAP_NOT_FOUND : GAP_UNASKED;
}
