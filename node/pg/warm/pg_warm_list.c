#include "node/pg/warm/pg_warm_list.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "mesh/io/system/pg_install.h"
#include "mesh/io/util/file_tree.h"
#include "mesh/io/util/listing.h"
#include "node/pg/plan/pg_pace.h"
#include "node/pg/server/pg_conn.h"
#include "node/pg/state/hand_state.h"

#define LIST_FILE     "pg_stat_tmp/pgmesh.warm"
#define NEW_LIST_FILE LIST_FILE ".new"

enum {
    CONNECT_MS = 5000,
    /* This exceeds the statement_timeout in CREATE_SQL, so that the server gives up first. */
    CREATE_MS = 120000,
    FETCH_MS = 10000,
    FIRST_TO_UPGRADE_SLOTS = 17,
    /* Small pieces keep the agent small, and leave the network to replication. */
    PIECE_BYTES = 128 << 10,
    LIST_MAX_BYTES = 64 << 20
};

static const char SUPPORTED_SQL[] =
    "SELECT (current_setting('block_size'), current_setting('segment_size')) = ('8192', '1GB')"
    " AND coalesce(current_setting('debug_io_direct', true), '') !~* 'data' AS supported,"
    " EXISTS (SELECT FROM pg_replication_slots WHERE slot_type = 'logical' AND NOT active) AS has_idle_slot";

/* The function of pg_buffercache is declared only for this transaction, which is rolled back.  An installed extension
 * would appear in dumps, and every standby and major upgrade would then depend on it.  A call in the select list, unlike
 * one in FROM, does not store the rows.  session_replication_role disables event triggers. */
static const char CREATE_SQL[] =
    "BEGIN; SET LOCAL session_replication_role = replica; SET LOCAL lock_timeout = '1s';"
    " SET LOCAL statement_timeout = '100s'; SET LOCAL work_mem = '64MB'; SET LOCAL jit = off;"
    " CREATE FUNCTION pg_temp.pgmesh_buffers(OUT id int, OUT relation oid, OUT space oid, OUT db oid, OUT fork int2,"
    "  OUT block int8, OUT dirty bool, OUT uses int2, OUT pins int) RETURNS SETOF record ROWS 1000000"
    "  LANGUAGE c AS '$libdir/pg_buffercache', 'pg_buffercache_pages';"
    " COPY (SELECT (b).space, (b).db, (b).relation, (b).block / 32, bit_or(1::int8 << ((b).block %% 32)::int)"
    "  FROM (SELECT pg_temp.pgmesh_buffers() AS b) buffers WHERE (b).fork = 0"
    "  GROUP BY 1, 2, 3, 4 ORDER BY max((b).uses) DESC, 1, 2, 3, 4 LIMIT 1000000) TO %s;"
    " ROLLBACK";

static int open_file(struct hand *h, const char *name, int flags)
{
    hand_files_as_postgres(h, true);
    int fd = open(hand_data_file(h, "%s", name).path, flags | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK, 0600);
    hand_files_as_postgres(h, false);
    return fd;
}

/* Puts the new list in place if it is complete, and removes it otherwise. */
static bool finish_list(struct hand *h, bool is_complete, struct problem *err)
{
    char from[FILE_PATH_SIZE], to[FILE_PATH_SIZE];
    if (!hand_path(from, h->config->data_dir, NEW_LIST_FILE) ||
        !hand_path(to, h->config->data_dir, LIST_FILE))
        return problem_fact(err, "the path of the data directory is too long");

    hand_files_as_postgres(h, true);
    if (is_complete && rename(from, to) < 0)
        is_complete = problem_fact(err, "could not rename \"%s\": %s", NEW_LIST_FILE, strerror(errno));
    if (!is_complete)
        unlink(from);
    hand_files_as_postgres(h, false);
    return is_complete;
}

static bool check_result(struct hand *h, const PGresult *r, struct problem *err)
{
    char why[PG_DETAIL_SIZE] = "the server did not answer";
    return pg_conn_result(h, r, why, sizeof why) == PG_CONN_OK || problem_fact(err, "%s", why);
}

static bool check_support(struct hand *h, PGconn *c, struct problem *err)
{
    /* CREATE_SQL declares a C function, which must match the library. */
    if (PQserverVersion(c) / 10000 > INSTALLED_TESTED)
        return problem_fact(err, "this version of PostgreSQL has not been tested");

    PGresult *r = pg_conn_query(h, c, SUPPORTED_SQL, CONNECT_MS, false);
    bool ok = check_result(h, r, err);
    if (ok && !pg_conn_bool(r, 0, "supported"))
        ok = problem_fact(err, "direct I/O and nondefault block or segment sizes are not supported");

    /* pg_upgrade takes a rollback in any database for a change that the slot has yet to deliver, and refuses to run. */
    if (ok && PQserverVersion(c) / 10000 >= FIRST_TO_UPGRADE_SLOTS && pg_conn_bool(r, 0, "has_idle_slot"))
        ok = problem_fact(err, "a logical replication slot has no consumer");

    PQclear(r);
    return ok;
}

static bool write_buffers(struct hand *h, PGconn *c, struct problem *err)
{
    char path[FILE_PATH_SIZE], sql[sizeof CREATE_SQL + 3 * sizeof path];
    char *literal =
        hand_path(path, h->config->data_dir, NEW_LIST_FILE) ? PQescapeLiteral(c, path, strlen(path)) : NULL;
    if (!literal)
        return problem_fact(err, "the path of the data directory is too long, or is not valid UTF-8");
    snprintf(sql, sizeof sql, CREATE_SQL, literal);
    PQfreemem(literal);

    PGresult *r = pg_conn_query(h, c, sql, CREATE_MS, false);
    bool ok = check_result(h, r, err);
    PQclear(r);
    return ok;
}

bool pg_warm_list_create(struct hand *h, struct problem *err)
{
    char why[PG_DETAIL_SIZE] = "";
    PGconn *c = pg_conn_open(h, PG_CONN_SUPERUSER, NULL, CONNECT_MS, false, NULL, why, sizeof why);
    if (!c)
        return problem_fact(err, "%s", why);

    bool ok = check_support(h, c, err) && write_buffers(h, c, err);
    PQfinish(c);
    return finish_list(h, ok, err);
}

/* Copies the list in pieces, which keeps the agent small and leaves the network to replication.  If the primary replaces
 * the file meanwhile, it also announces a new list, which is then fetched. */
static bool copy_list(struct hand *h, PGconn *c, int fd, struct problem *err)
{
    for (int at = 0; at < LIST_MAX_BYTES; at += PIECE_BYTES) {
        char sql[128];
        snprintf(sql, sizeof sql, "SELECT pg_read_binary_file('" LIST_FILE "', %d, %d)", at, PIECE_BYTES);
        PGresult *r = pg_conn_query_bytes(h, c, sql, FETCH_MS, false);

        bool ok = check_result(h, r, err);
        int n = PQntuples(r) == 1 ? PQgetlength(r, 0, 0) : 0;
        if (n > 0 && !file_write_all(fd, PQgetvalue(r, 0, 0), (size_t)n))
            ok = problem_fact(err, "could not write \"%s\": %s", NEW_LIST_FILE, strerror(errno));
        PQclear(r);

        if (!ok || n < PIECE_BYTES)
            return ok;
        poll(NULL, 0, (int)pg_pace_find_rest_ms(0, n, h->config->warm_rate));
    }
    return true;
}

bool pg_warm_list_fetch(struct hand *h, const struct hand_member *primary, struct problem *err)
{
    char why[PG_DETAIL_SIZE] = "";
    PGconn *c = pg_conn_open(h, PG_CONN_REWIND, primary, CONNECT_MS, false, NULL, why, sizeof why);
    if (!c)
        return problem_fact(err, "%s", why);

    int fd = open_file(h, NEW_LIST_FILE, O_WRONLY | O_CREAT | O_TRUNC);
    bool ok = fd >= 0 || problem_fact(err, "could not create \"%s\": %s", NEW_LIST_FILE, strerror(errno));
    if (ok) {
        ok = copy_list(h, c, fd, err);
        close(fd);
    }

    PQfinish(c);
    return finish_list(h, ok, err);
}

FILE *pg_warm_list_open(struct hand *h)
{
    int fd = open_file(h, LIST_FILE, O_RDONLY);
    FILE *list = fd < 0 ? NULL : fdopen(fd, "r");
    if (!list)
        file_close(fd);
    return list;
}

bool pg_warm_list_read(FILE *list, struct pg_warm_chunk *chunk)
{
    uint32_t *columns[] = {&chunk->tablespace, &chunk->database, &chunk->relation, &chunk->number,
                           &chunk->pages};
    char row[64], *at = row;
    if (!fgets(row, sizeof row, list))
        return false;

    for (size_t i = 0; i < sizeof columns / sizeof *columns; i++)
        *columns[i] = (uint32_t)strtoul(at, &at, 10);
    return *at == '\n' && chunk->pages != 0;
}

/* ---- the kernel's cache ---- */

enum {
    DEFAULT_TABLESPACE = 1663,
    GLOBAL_TABLESPACE = 1664,
    CHUNK_BYTES = PG_WARM_CHUNK_PAGES * PG_WARM_PAGE_BYTES,
    SEGMENT_CHUNKS = (1 << 30) / CHUNK_BYTES,
    KERNEL_PAGE_MIN = 4096
};

/* A tablespace has a directory for each major version, whose name also includes the catalog version. */
static bool find_in_tablespace(struct hand *h, const struct pg_warm_chunk *chunk,
                               char out[static FILE_PATH_SIZE])
{
    char space[FILE_PATH_SIZE], prefix[24];
    if (!hand_path(space, h->config->data_dir, "pg_tblspc/%u", chunk->tablespace))
        return false;

    struct listing entries = listing_open(space, "");
    bool found = false;
    snprintf(prefix, sizeof prefix, "PG_%u_", hand_sample(h).version / 10000);
    for (const char *name; !found && (name = listing_next(&entries));)
        if (strncmp(name, prefix, strlen(prefix)) == 0)
            found = hand_path(out, space, "%s/%u", name, chunk->database);

    errno = ENOENT;
    return listing_close(&entries) && found;
}

static bool find_directory(struct hand *h, const struct pg_warm_chunk *chunk, char out[static FILE_PATH_SIZE])
{
    if (chunk->tablespace == GLOBAL_TABLESPACE)
        return hand_path(out, h->config->data_dir, "global");
    if (chunk->tablespace == DEFAULT_TABLESPACE)
        return hand_path(out, h->config->data_dir, "base/%u", chunk->database);
    return find_in_tablespace(h, chunk, out);
}

static int open_segment(struct hand *h, const struct pg_warm_chunk *chunk)
{
    char directory[FILE_PATH_SIZE], path[FILE_PATH_SIZE], suffix[16] = "";
    if (chunk->number >= SEGMENT_CHUNKS)
        snprintf(suffix, sizeof suffix, ".%u", chunk->number / SEGMENT_CHUNKS);

    if (!find_directory(h, chunk, directory) || !hand_path(path, directory, "%u%s", chunk->relation, suffix))
        return -1;

    /* mmap() would update the access time while it locks our address space, so a hung disk would stop every thread.  Only
     * the file's owner may prevent that. */
    int flags = O_RDONLY | O_CLOEXEC | O_NONBLOCK;
    int fd = open(path, flags | O_NOATIME);
    return fd < 0 && errno == EPERM ? open(path, flags) : fd;
}

static off_t find_offset(const struct pg_warm_chunk *chunk)
{
    return (off_t)(chunk->number % SEGMENT_CHUNKS) * CHUNK_BYTES;
}

static uint32_t find_uncached(int fd, off_t offset)
{
    unsigned char cached[CHUNK_BYTES / KERNEL_PAGE_MIN] = {0};
    void *map = mmap(NULL, CHUNK_BYTES, PROT_NONE, MAP_SHARED, fd, offset);
    if (map != MAP_FAILED) {
        mincore(map, CHUNK_BYTES, cached);
        munmap(map, CHUNK_BYTES);
    }

    uint32_t pages = 0;
    off_t size = lseek(fd, 0, SEEK_END), kernel_page = sysconf(_SC_PAGESIZE);
    for (off_t at = 0; at < CHUNK_BYTES && offset + at < size; at += KERNEL_PAGE_MIN)
        if (!(cached[at / kernel_page] & 1))
            pages |= 1U << (at / PG_WARM_PAGE_BYTES);
    return pages;
}

uint32_t pg_warm_cache_find_missing(struct hand *h, const struct pg_warm_chunk *chunk)
{
    uint32_t missing = 0;

    /* mincore() tells the truth only to a user who could write the file. */
    hand_files_as_postgres(h, true);
    int fd = open_segment(h, chunk);
    if (fd >= 0) {
        missing = chunk->pages & find_uncached(fd, find_offset(chunk));
        close(fd);
    } else if (errno != ENOENT) {
        missing = chunk->pages;
    }
    hand_files_as_postgres(h, false);
    return missing;
}

int64_t pg_warm_cache_count_bytes(uint32_t pages)
{
    if (pages == 0)
        return 0;
    return (int64_t)(PG_WARM_CHUNK_PAGES - __builtin_clz(pages) - __builtin_ctz(pages)) * PG_WARM_PAGE_BYTES;
}

bool pg_warm_cache_load(struct hand *h, const struct pg_warm_chunk *chunk, uint32_t pages)
{
    static char discarded[CHUNK_BYTES];

    hand_files_as_postgres(h, true);
    int fd = open_segment(h, chunk);
    hand_files_as_postgres(h, false);
    if (fd < 0)
        return false;

    /* A plain read can be timed, and also fills the cache of ZFS.  Readahead would escape the pacing. */
    off_t offset = find_offset(chunk) + (off_t)__builtin_ctz(pages) * PG_WARM_PAGE_BYTES;
    posix_fadvise(fd, 0, 0, POSIX_FADV_RANDOM);
    bool ok = pread(fd, discarded, (size_t)pg_warm_cache_count_bytes(pages), offset) > 0;

    close(fd);
    return ok;
}
