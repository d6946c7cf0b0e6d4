#include "node/pg/failover/pg_wal_catchup.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "mesh/io/system/log.h"
#include "mesh/io/util/file_tree.h"
#include "mesh/io/util/lsn.h"
#include "node/pg/wal/pg_wal_end.h"
#include "node/pg/server/pg_conn.h"
#include "node/pg/state/hand_state.h"

enum { CONNECT_MS = 2000, PIECE_MS = 5000, PIECE_BYTES = 1 << 20 /* the smallest possible segment size */ };

struct catchup {
    struct hand *h;
    struct wal_reader *reader;
    uint32_t timeline;
    lsn_t from, to;
    uint8_t *bytes;
    char why[160];
};

/* Returns how many bytes to copy from `at` up to the next multiple of `unit`, or to the end of the range. */
static size_t count_bytes(const struct catchup *c, lsn_t at, uint64_t unit)
{
    lsn_t end = at - at % unit + unit;
    return (size_t)((end < c->to ? end : c->to) - at);
}

static bool fetch_piece(struct catchup *c, PGconn *source, lsn_t at, size_t n)
{
    char name[WAL_SEGMENT_NAME_SIZE], sql[160];
    size_t got = 0;
    wal_reader_name_segment(c->reader, name, c->timeline, at);
    snprintf(sql, sizeof sql, "SELECT pg_read_binary_file('pg_wal/%s', %u, %zu, true) AS wal", name,
             (unsigned)(at % c->reader->segment_bytes), n);
    PGresult *r = pg_conn_query(c->h, source, sql, PIECE_MS, true);
    unsigned char *bytes = PQunescapeBytea((const unsigned char *)pg_conn_text(r, 0, "wal"), &got);
    bool complete = bytes && got == n;
    if (complete)
        memcpy(c->bytes + (at - c->from), bytes, n);
    else
        snprintf(c->why, sizeof c->why, "could not read segment %s on that server", name);
    PQfreemem(bytes);
    PQclear(r);
    return complete;
}

static bool fetch_wal(struct catchup *c, const struct hand_member *source)
{
    PGconn *conn = pg_conn_open(c->h, PG_CONN_REWIND, source, CONNECT_MS, true, NULL, c->why, sizeof c->why);
    bool complete = conn != NULL;
    for (lsn_t at = c->from; complete && at < c->to; at += count_bytes(c, at, PIECE_BYTES))
        complete = fetch_piece(c, conn, at, count_bytes(c, at, PIECE_BYTES));
    PQfinish(conn);
    return complete;
}

static bool check_wal(struct catchup *c)
{
    wal_reader_set_overlay(c->reader, c->bytes, c->from, c->to);
    lsn_t readable = wal_reader_walk(c->reader, c->from, c->to);
    snprintf(c->why, sizeof c->why, "that server's WAL is unreadable at %X/%X", LSN_ARGS(readable));
    return wal_end_is_reached(c->reader, readable, c->to);
}

/* Opens a segment for writing, and creates it if necessary.  A new one gets its name only once it has its
 * full size, because PostgreSQL refuses a short segment. */
static int open_segment(const struct catchup *c, const char *name)
{
    static const char temporary[] = "pgmesh-catchup.tmp";
    const int flags = O_WRONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK, dir = c->reader->dir;
    int fd = openat(dir, name, flags);
    if (fd >= 0 || errno != ENOENT)
        return fd;
    fd = openat(dir, temporary, flags | O_CREAT | O_TRUNC, 0600);
    bool made = fd >= 0 && (errno = posix_fallocate(fd, 0, c->reader->segment_bytes)) == 0 &&
                fsync(fd) == 0 && linkat(dir, temporary, dir, name, 0) == 0 && fsync(dir) == 0;
    int cause = errno;
    unlinkat(dir, temporary, 0);
    if (!made)
        file_close(fd);
    errno = cause;
    return made ? fd : -1;
}

static bool write_wal(struct catchup *c)
{
    char name[WAL_SEGMENT_NAME_SIZE];
    const uint32_t segment = c->reader->segment_bytes;
    bool written = true;
    hand_files_as_postgres(c->h, true);
    for (lsn_t at = c->from; written && at < c->to; at += count_bytes(c, at, segment)) {
        size_t n = count_bytes(c, at, segment);
        wal_reader_name_segment(c->reader, name, c->timeline, at);
        int fd = open_segment(c, name);
        written = fd >= 0 && pwrite(fd, c->bytes + (at - c->from), n, (off_t)(at % segment)) == (ssize_t)n &&
                  fdatasync(fd) == 0;
        if (!written)
            snprintf(c->why, sizeof c->why, "could not write segment %s: %s", name, strerror(errno));
        file_close(fd);
    }
    hand_files_as_postgres(c->h, false);
    return written;
}

enum pg_catchup pg_wal_catchup(struct hand *h, uint32_t timeline, lsn_t from)
{
    const struct hand_member *source = hand_member(h, h->goal.fetch_from);
    if (!source)
        return PG_CATCHUP_NOTHING;
    struct catchup c = {.h = h,
                        .reader = wal_reader_open(h->config->data_dir, timeline),
                        .timeline = timeline,
                        .from = from,
                        .to = h->goal.fetch_to,
                        .bytes = malloc(h->goal.fetch_to - from),
                        .why = "could not prepare to read the WAL"};
    enum pg_catchup result = PG_CATCHUP_NOTHING;
    if (c.reader && c.bytes && fetch_wal(&c, source) && check_wal(&c) && !atomic_load(&h->interrupt)) {
        hand_edit(h);
        h->sample.sealed = false;
        hand_post(h);
        result = write_wal(&c) ? PG_CATCHUP_WRITTEN : PG_CATCHUP_PARTLY;
    }
    if (result == PG_CATCHUP_WRITTEN)
        log_event(LOG_LEVEL_INFO, "wal_copied", "copied the last %" PRIu64 " bytes of WAL from %s",
                  c.to - from, source->name);
    else if (!atomic_load(&h->interrupt))
        log_event(LOG_LEVEL_WARNING, "wal_not_copied", "could not copy the last WAL from %s: %s",
                  source->name, c.why);
    wal_reader_close(c.reader);
    free(c.bytes);
    return result;
}
