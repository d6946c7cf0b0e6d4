#include "node/pg/clone/pg_clone_relink.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mesh/io/util/file_tree.h"
#include "mesh/io/util/lsn.h"
#include "node/pg/clone/pg_bundle.h"
#include "node/pg/server/pg_conn.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/state/hand_state.h"

enum {
    CONNECT_MS = 3000,
    ASK_MS = 60000,
    PIECE_BYTES = 4 << 20,
    CHECKPOINT_BYTES = 256 /* more than a checkpoint record with a page header */
};

struct relink {
    struct hand *h;
    PGconn *primary;
    FILE *bundle;
    uint64_t offset; /* where the next piece of the bundle begins */
    int old, fresh;  /* the two data directories */
    mode_t mode;     /* the mode for new directories; a backup tool may need group access */
};

/* ---- reading the bundle -------------------------------------------------------------------------------- */

static ssize_t fetch_piece(void *cookie, char *out, size_t size)
{
    char sql[160];
    struct relink *r = cookie;
    snprintf(sql, sizeof sql, "SELECT pg_read_binary_file('" PG_BUNDLE_FILE "', %" PRIu64 ", %zu, true)",
             r->offset, size);
    PGresult *piece = pg_conn_query_bytes(r->h, r->primary, sql, ASK_MS, true);
    ssize_t n =
        PQresultStatus(piece) == PGRES_TUPLES_OK && PQntuples(piece) == 1 ? PQgetlength(piece, 0, 0) : -1;
    if (n > 0 && (size_t)n <= size) {
        memcpy(out, PQgetvalue(piece, 0, 0), (size_t)n);
        r->offset += (uint64_t)n;
    } else if (n != 0) {
        errno = EIO;
        n = -1;
    }
    PQclear(piece);
    return n;
}

/* ---- deciding ------------------------------------------------------------------------------------------ */

/* Checks that our table files are exactly at the old primary's shutdown checkpoint.  A standby that lacks even one
 * change would stream afterwards without any error, and return wrong rows for ever.  The server has been killed, so
 * only its last restartpoint proves which changes are in its files. */
static bool check_position(struct hand *h, const struct pg_bundle_header *b, struct problem *why)
{
    struct pg_control own;
    if (!pg_process_control(h, &own, why))
        return false;
    if (own.data_id != b->from || b->to != h->goal.system_id)
        return problem_fact(why, "its data is not the data that was upgraded");
    if (own.checksums != (b->checksums != 0)) /* Reading our pages would cause checksum failures. */
        return problem_fact(why, "data checksums are enabled on only one of it and the primary");
    bool is_at_end =
        own.timeline == b->timeline && own.redo == b->end && own.lsn <= b->end + CHECKPOINT_BYTES;
    if (!own.standby || own.in_backup || !is_at_end)
        return problem_fact(why, "its last checkpoint is at %X/%X, but the primary stopped at %X/%X",
                            LSN_ARGS(own.redo), LSN_ARGS(b->end));
    return true;
}

static bool is_wal_retained(struct relink *r, lsn_t start)
{
    char sql[256], slot[PG_APPLICATION_SIZE];
    pg_config_slot(slot, r->h->setup.self);
    snprintf(sql, sizeof sql,
             "SELECT restart_lsn FROM pg_replication_slots WHERE slot_name = '%s' AND wal_status IN"
             " ('reserved', 'extended')",
             slot);
    PGresult *result = pg_conn_query(r->h, r->primary, sql, ASK_MS, true);
    lsn_t from = pg_conn_lsn(result, 0, "restart_lsn");
    PQclear(result);
    return from != 0 && from <= start;
}

static bool check_bundle(struct relink *r, struct problem *why)
{
    char reason[PG_BUNDLE_LINE_SIZE];
    struct pg_bundle_header b;
    if (!pg_bundle_read_header(r->bundle, &b, reason))
        return problem_fact(why, "the primary does not offer the upgraded catalogs");
    if (!check_position(r->h, &b, why))
        return false;
    if (b.keeper == r->h->setup.self)
        return problem_fact(why, "it keeps the old data for \"pgmesh upgrade --back\"");
    if (reason[0])
        return problem_fact(why, "%s", reason);
    return is_wal_retained(r, b.start) || problem_fact(why, "the primary has not retained the WAL for it");
}

/* ---- building the directory ---------------------------------------------------------------------------- */

static bool write_file(struct relink *r, const char *path, uint64_t size, uint64_t stored)
{
    char bytes[1 << 15];
    int fd = openat(r->fresh, path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, r->mode & 0660);
    bool ok = fd >= 0 && fchmod(fd, r->mode & 0660) == 0;

    if (ok && size > stored) {
        errno = posix_fallocate(fd, 0, (off_t)size);
        ok = errno == 0;
    }

    while (ok && stored > 0) {
        size_t n = stored < sizeof bytes ? (size_t)stored : sizeof bytes;
        errno = ENODATA;
        // NOLINTNEXTLINE(*.Stream): The caller has checked it.
        ok = fread(bytes, 1, n, r->bundle) == n && file_write_all(fd, bytes, n);
        stored -= n;
    }
    return fd >= 0 && close(fd) == 0 && ok;
}

/* Hard-links all files of a relation into the new directory.  Only the first segment of the main fork is required,
 * because the other forks and the number of segments may differ between servers. */
static bool link_relation(struct relink *r, const char *relation)
{
    static const char *const forks[] = {"", "_fsm", "_vm"};
    char path[PG_BUNDLE_LINE_SIZE + 32];
    for (size_t i = 0; i < sizeof forks / sizeof *forks; i++) {
        unsigned segment = 0;
        do
            snprintf(path, sizeof path, segment ? "%s%s.%u" : "%s%s", relation, forks[i], segment);
        while (linkat(r->old, path, r->fresh, path, 0) == 0 && ++segment);
        if (errno != ENOENT || (i == 0 && segment == 0))
            return false;
    }
    return true;
}

static bool make_directory(struct relink *r, const struct pg_dir_copy *copy, const char *path)
{
    if (copy->wal[0] && strcmp(path, "pg_wal") == 0)
        return symlinkat(copy->wal, r->fresh, path) == 0;
    return mkdirat(r->fresh, path, r->mode) == 0 && fchmodat(r->fresh, path, r->mode, 0) == 0;
}

static bool create_entry(struct relink *r, const struct pg_dir_copy *copy, const struct pg_bundle_entry *e)
{
    errno = EINVAL;
    switch (e->kind) {
    case PG_BUNDLE_RELATION: return link_relation(r, e->path);
    case PG_BUNDLE_DIRECTORY: return make_directory(r, copy, e->path);
    case PG_BUNDLE_CONTENTS: return write_file(r, e->path, e->size, e->stored);
    default: return false;
    }
}

static bool unpack_bundle(struct relink *r, const struct pg_dir_copy *copy, struct problem *why)
{
    struct pg_bundle_entry e;
    while (!atomic_load(&r->h->interrupt) && pg_bundle_read_entry(r->bundle, &e)) {
        if (e.kind == PG_BUNDLE_END)
            return true;
        if (!create_entry(r, copy, &e))
            return problem_fact(why, "could not %s \"%s\": %s",
                                e.kind == PG_BUNDLE_RELATION ? "link" : "create", e.path, strerror(errno));
    }
    return problem_fact(why, "could not fetch all of the upgraded catalogs");
}

static bool build_directory(struct relink *r, struct pg_dir_copy *copy, struct problem *why)
{
    struct stat old;
    struct hand *h = r->h;
    hand_phase(h, PG_BUSY);
    hand_progress(h, PG_GOAL_RUNNING, "relinking: fetching the catalogs, and keeping the table files");
    bool ok = pg_dir_prepare(h, copy, NULL, 0, PG_DIR_OURS, h->goal.dir);
    hand_files_as_postgres(h, true);
    r->old = ok ? open(copy->root, O_RDONLY | O_DIRECTORY | O_CLOEXEC) : -1;
    r->fresh = ok ? open(copy->fresh, O_RDONLY | O_DIRECTORY | O_CLOEXEC) : -1;
    if (r->old >= 0 && r->fresh >= 0 && fstat(r->old, &old) == 0) {
        r->mode = old.st_mode & 0750;
        ok = fchmod(r->fresh, r->mode) == 0 && unpack_bundle(r, copy, why);
    } else {
        ok = problem_fact(why, "could not create the new data directory: %s", strerror(errno));
    }
    hand_files_as_postgres(h, false);
    file_close(r->old);
    file_close(r->fresh);
    return ok;
}

bool pg_clone_relink(struct hand *h, const struct hand_member *primary, struct pg_dir_copy *copy,
                     struct problem *why)
{
    struct relink r = {.h = h};
    if (pg_dir_is_fixed(h))
        return problem_fact(why, "its data directory cannot be renamed");
    r.primary = pg_conn_open(h, PG_CONN_REWIND, primary, CONNECT_MS, true, NULL, why->fact, sizeof why->fact);
    if (!r.primary)
        return false;
    char *buffer = malloc(PIECE_BYTES);
    r.bundle = buffer ? fopencookie(&r, "r", (cookie_io_functions_t){.read = fetch_piece}) : NULL;
    bool ok = ((r.bundle && setvbuf(r.bundle, buffer, _IOFBF, PIECE_BYTES) == 0) ||
               problem_fact(why, "out of memory")) &&
              check_bundle(&r, why) && build_directory(&r, copy, why);
    if (r.bundle)
        fclose(r.bundle);
    free(buffer);
    PQfinish(r.primary);
    return ok;
}
