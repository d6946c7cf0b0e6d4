#include "node/pg/upgrade/pg_upgrade_bundle.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "mesh/io/util/file_tree.h"
#include "mesh/io/util/listing.h"
#include "mesh/io/util/text.h"
#include "node/pg/clone/pg_bundle.h"
#include "node/pg/clone/pg_clone_check.h"
#include "node/pg/replication/pg_delayed.h"
#include "node/pg/server/pg_conn.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/upgrade/pg_upgrade_program.h"
#include "node/pg/wal/pg_wal_reader.h"

/* CHECKPOINTS_MS limits the total wait for the standbys' restartpoints, as the cluster accepts no writes meanwhile. */
enum { CONNECT_MS = 2000, CHECKPOINTS_MS = 5000, ASK_MS = 1000, EXPIRY_S = 3600 };

/* A standby has this file if it could keep its old data directory through an upgrade.  The file is empty if the
 * standby's configuration prevents its promotion, which a rollback on that standby would require. */
#define KEEPER_FILE "global/pgsql_tmp.pgmesh.keeper"

/* ---- the standbys -------------------------------------------------------------------------------------- */

static PGconn *connect_standby(struct hand *h, unsigned i)
{
    const struct hand_member *m = &h->setup.members[i];
    if (m->id == h->setup.self || !m->pg.host[0] || hand_member_is_removed(m))
        return NULL;
    return pg_conn_open(h, PG_CONN_REWIND, m, CONNECT_MS, true, NULL, NULL, 0);
}

void pg_upgrade_bundle_announce(struct hand *h)
{
    for (unsigned i = 0; i < h->setup.n_members; i++) {
        PGconn *c = connect_standby(h, i);
        if (c && PQsendQuery(c, "CHECKPOINT"))
            PQflush(c);
        PQfinish(c);
    }
}

/* Lists in `out` the standbys whose last restartpoint is the old primary's shutdown checkpoint, and returns their
 * number.  We request a restartpoint again, because a standby may not have replayed that checkpoint at the time of
 * pg_upgrade_bundle_announce().  *keeper is set to the index in `out` of the standby that is best suited to keep the
 * old data, or to -1. */
static int find_complete(struct hand *h, const struct pg_control *stopped, member_id out[static MEMBERS_MAX],
                         int *keeper)
{
    static const char sql[] = "CHECKPOINT; SELECT redo_lsn, timeline_id, coalesce((pg_stat_file('" KEEPER_FILE
                              "', true)).size + 1, 0) AS fitness FROM pg_control_checkpoint()";
    int n = 0;
    uint64_t best = 1;
    *keeper = -1;
    instant began = fence_now();

    for (unsigned i = 0; i < h->setup.n_members; i++) {
        PGconn *c = connect_standby(h, i);
        int left_ms = CHECKPOINTS_MS - (int)hand_ms_since(began);
        int timeout_ms = left_ms > ASK_MS ? left_ms : ASK_MS;
        PGresult *r = c ? pg_conn_query(h, c, sql, timeout_ms, true) : NULL;

        if (pg_conn_lsn(r, 0, "redo_lsn") == stopped->lsn &&
            pg_conn_number(r, 0, "timeline_id") == stopped->timeline) {
            if (pg_conn_number(r, 0, "fitness") >= best) {
                best = pg_conn_number(r, 0, "fitness");
                *keeper = n;
            }
            out[n++] = h->setup.members[i].id;
        }
        PQclear(r);
        PQfinish(c);
    }
    return n;
}

/* ---- the relations that were changed ---- */

/* These come from PostgreSQL's rmgrlist.h, pg_control.h, storage_xlog.h and xlogrecord.h. */
enum { RM_XLOG = 0, RM_STORAGE = 2, RM_FIRST_CUSTOM = 128 };
enum { INFO_KIND = 0xF0, INFO_HINT = 0xA0, INFO_TRUNCATE = 0x20 };
enum { ID_LAST_BLOCK = 32, ID_TOP_XID = 252, ID_ORIGIN = 253, ID_DATA_SHORT = 255 };
enum { HAS_IMAGE = 0x10, SAME_RELATION = 0x80, IMAGE_HAS_HOLE = 0x01, IMAGE_COMPRESSED = 0x1C };
enum { LOCATOR_BYTES = 12, HEADERS_MAX = 1024 /* more than the headers of 33 blocks */ };

static bool add_relation(struct pg_upgrade_writes *w, const uint8_t *locator)
{
    uint32_t ids[3]; /* the tablespace, the database and the relation */
    memcpy(ids, locator, sizeof ids);
    uint64_t key = (uint64_t)ids[1] << 32 | ids[2];
    for (size_t i = 0; i < w->n; i++)
        if (w->keys[i] == key)
            return true;
    if (w->n == PG_UPGRADE_WRITES_MAX)
        return false;
    w->keys[w->n++] = key;
    return true;
}

static size_t read_length(const uint8_t *at)
{
    uint16_t length;
    memcpy(&length, at, sizeof length);
    return length;
}

/* Adds the relations that a record changes.  It follows DecodeXLogRecord(), and returns false if it cannot tell. */
static bool add_record(struct pg_upgrade_writes *w, struct wal_reader *r, lsn_t start,
                       const struct wal_header *header)
{
    uint8_t body[2 * HEADERS_MAX] = {0};
    size_t size = header->length - WAL_RECORD_HEADER, at = 0, data = 0;

    if (header->rmid == RM_XLOG && (header->info & INFO_KIND) == INFO_HINT)
        return true;
    wal_reader_copy(r, wal_reader_advance(r, start, WAL_RECORD_HEADER), body,
                    size < HEADERS_MAX ? size : HEADERS_MAX);

    /* Each block header has an ID, flags and a length, then perhaps an image header and a relation, and last the
     * block's number. */
    while (at + data < size && at < HEADERS_MAX && body[at] <= ID_LAST_BLOCK) {
        uint8_t flags = body[at + 1];
        data += read_length(body + at + 2);
        at += 4;
        if (flags & HAS_IMAGE) {
            data += read_length(body + at);
            at += (body[at + 4] & IMAGE_HAS_HOLE) && (body[at + 4] & IMAGE_COMPRESSED) ? 7 : 5;
        }
        if (!(flags & SAME_RELATION) && !add_relation(w, body + at))
            return false;
        at += (flags & SAME_RELATION ? 0 : LOCATOR_BYTES) + sizeof(uint32_t);
    }

    /* The creation or truncation of a file refers to no block, and names its relation in the main data. */
    if (header->rmid == RM_STORAGE) {
        at += body[at] == ID_ORIGIN ? 3 : 0;
        at += body[at] == ID_TOP_XID ? 5 : 0;
        size_t block = (header->info & INFO_KIND) == INFO_TRUNCATE ? sizeof(uint32_t) : 0;
        return body[at] == ID_DATA_SHORT && add_relation(w, body + at + 2 + block);
    }
    return header->rmid < RM_FIRST_CUSTOM && (at + data == size || body[at] >= ID_TOP_XID);
}

/* The records are read backwards from the shutdown checkpoint, so arriving at `since` proves that none was missed. */
void pg_upgrade_bundle_read_writes(struct hand *h, struct pg_upgrade_writes *w, const char *data_dir,
                                   lsn_t since)
{
    struct pg_control control;
    struct wal_header header;
    bool stopped = pg_process_control_of(h, data_dir, &control, NULL) && control.clean;
    struct wal_reader *r = stopped ? wal_reader_open(data_dir, control.timeline) : NULL;
    lsn_t at = control.lsn;
    while (r && at > since) {
        wal_reader_copy(r, at, &header, sizeof header);
        if (!wal_reader_check_crc(r, at, &header) || header.previous >= at || !add_record(w, r, at, &header))
            break;
        at = header.previous;
    }
    if (!r || at != since)
        problem_fact(&w->doubt,
                     "could not tell from the %s version's WAL at %X/%X whether tables were changed",
                     since ? "old" : "new", (unsigned)(at >> 32), (unsigned)at);
    wal_reader_close(r);
}

/* ---- the file ------------------------------------------------------------------------------------------ */

struct bundle {
    FILE *out;
    int old, fresh; /* the two data directories */
    const struct pg_bundle_relations *carried;
};

/* Reads the relations that pg_upgrade_prepare_standbys() has listed, and checks that none was changed. */
static bool read_carried(struct hand *h, struct pg_upgrade_program *t, const char *fresh,
                         struct pg_bundle_relations *carried, struct problem *why)
{
    char path[64];
    snprintf(path, sizeof path, "%s/" PG_UPGRADE_CARRIED, t->work);
    hand_files_as_postgres(h, true);
    char *text = file_read(path, FILE_TEXT | FILE_ANYBODYS, 1 << 30, NULL, NULL);
    hand_files_as_postgres(h, false);
    bool ok = text && pg_bundle_read_relations(text, carried);
    free(text);
    if (!ok)
        return problem_fact(why, "the primary could not read the list of the upgraded tables");
    pg_upgrade_bundle_read_writes(h, &t->writes, fresh, 0);
    for (const uint64_t *key = t->writes.keys; key < t->writes.keys + t->writes.n; key++)
        if (pg_bundle_has_relation(carried, *key))
            return problem_fact(why, "the primary wrote to file \"base/%u/%u\" during the upgrade",
                                (unsigned)(*key >> 32), (unsigned)*key);
    return !t->writes.doubt.fact[0] || problem_fact(why, "%s", t->writes.doubt.fact);
}

static bool put_entry(struct bundle *b, enum pg_bundle_kind kind, size_t size, size_t stored,
                      const char *path)
{
    return fprintf(b->out, "%c %zu %zu %s\n", kind, size, stored, path) > 0;
}

/* Adds a file's contents to the bundle.  Trailing zeros are omitted, because the WAL segment is mostly zeros. */
static bool put_contents(struct bundle *b, const char *path, size_t size)
{
    if (size == 0)
        return put_entry(b, PG_BUNDLE_CONTENTS, 0, 0, path);
    int fd = openat(b->fresh, path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    if (fd < 0)
        return false;
    char *bytes = mmap(NULL, size, PROT_READ, MAP_PRIVATE, fd, 0);
    close(fd);
    if (bytes == MAP_FAILED)
        return false;
    size_t stored = size;
    while (stored > 0 && bytes[stored - 1] == 0)
        stored--;
    bool ok =
        put_entry(b, PG_BUNDLE_CONTENTS, size, stored, path) && fwrite(bytes, 1, stored, b->out) == stored;
    munmap(bytes, size);
    return ok;
}

static bool put_file(struct bundle *b, const char *path, const struct stat *file)
{
    char init[FILE_PATH_SIZE + 8], *suffix;
    struct stat other;
    uint64_t key = pg_bundle_parse_relation(path, &suffix);
    if (key == 0 || strcmp(suffix, "_init") == 0)
        return put_contents(b, path, (size_t)file->st_size);
    /* Skip the data of an unlogged relation.  A standby has none, and creates them from the init fork at promotion. */
    snprintf(init, sizeof init, "%.*s_init", (int)(suffix - path), path);
    if (fstatat(b->fresh, init, &other, 0) == 0)
        return true;
    if (!pg_bundle_has_relation(b->carried, key))
        return put_contents(b, path, (size_t)file->st_size);
    /* Our list of relations only imitates the one that pg_upgrade uses, so check that the old data directory has a file
     * of the same name and size. */
    errno = ESTALE;
    return *suffix != '\0' || (fstatat(b->old, path, &other, 0) == 0 && other.st_size == file->st_size &&
                               put_entry(b, PG_BUNDLE_RELATION, 0, 0, path));
}

static bool is_left_out(const char *name)
{
    return strcmp(name, "lost+found") == 0 || strcmp(name, "postmaster.opts") == 0 ||
           strncmp(name, "pgsql_tmp", strlen("pgsql_tmp")) == 0;
}

/* Adds a directory tree to the bundle.  Like a base backup, this omits replication slots, and all symbolic links except
 * pg_wal. */
static bool put_directory(struct bundle *b, const char *folder)
{
    char path[FILE_PATH_SIZE];
    struct stat s;
    struct listing entries = listing_open_at(b->fresh, folder[0] ? folder : ".", 0);
    bool ok = true;
    for (const char *name; ok && (name = listing_next(&entries));) {
        if (is_left_out(name))
            continue;
        ok = snprintf(path, sizeof path, "%s%s%s", folder, folder[0] ? "/" : "", name) < FILE_PATH_SIZE &&
             !strchr(path, '\n') &&
             fstatat(b->fresh, path, &s, strcmp(path, "pg_wal") == 0 ? 0 : AT_SYMLINK_NOFOLLOW) == 0;
        if (ok && S_ISDIR(s.st_mode))
            ok = put_entry(b, PG_BUNDLE_DIRECTORY, 0, 0, path) &&
                 (strcmp(path, "pg_replslot") == 0 || put_directory(b, path));
        else if (ok && S_ISREG(s.st_mode))
            ok = put_file(b, path, &s);
    }
    return listing_close(&entries) && ok;
}

/* Writes the bundle file into `fresh`.  If `reason` is not empty, the file has only the header and that text, which
 * tells the standbys why they must be cloned.  Returns false with errno on failure. */
static bool write_bundle(struct hand *h, const struct pg_bundle_relations *carried, const char *fresh,
                         const struct pg_bundle_header *head, const char *reason)
{
    char path[PG_DIR_PATH + 48];
    snprintf(path, sizeof path, "%s/" PG_BUNDLE_FILE, fresh);
    hand_files_as_postgres(h, true);

    struct bundle b = {.out = fopen(path, "we"),
                       .carried = carried,
                       .old = open(h->config->data_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC),
                       .fresh = open(fresh, O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
    bool ok = b.out && b.old >= 0 && b.fresh >= 0 && fchmod(fileno(b.out), 0600) == 0 &&
              fprintf(b.out,
                      PG_BUNDLE_HEADER " %" PRIu64 " %" PRIu64 " %" PRIu64 " %" PRIu64 " %" PRIu64 " %" PRIu64
                                       " %" PRIu64 "\n%s\n",
                      head->from, head->to, head->timeline, head->end, head->start, head->keeper,
                      head->checksums, reason) > 0 &&
              (reason[0] || (put_directory(&b, "") && put_entry(&b, PG_BUNDLE_END, 0, 0, "")));
    ok = b.out && fclose(b.out) == 0 && ok;

    int error = errno;
    hand_files_as_postgres(h, false);
    file_close(b.old);
    file_close(b.fresh);
    errno = error;
    return ok;
}

bool pg_upgrade_bundle_make(struct hand *h, struct pg_upgrade_program *t, const char *fresh,
                            const struct pg_control *stopped, bool needs_keeper, struct pg_run *run,
                            struct problem *err)
{
    char slots[MEMBERS_MAX * (PG_APPLICATION_SIZE + 1)] = "", slot[PG_APPLICATION_SIZE];
    member_id complete[MEMBERS_MAX];
    struct text names = {slots, sizeof slots, 0};
    struct problem why = {0};
    struct pg_control made;
    struct pg_bundle_header head = {.from = stopped->data_id,
                                    .timeline = stopped->timeline,
                                    .end = stopped->lsn,
                                    .checksums = stopped->checksums};

    hand_progress(h, PG_GOAL_RUNNING, "preparing the catalogs for the standbys");
    bool has_spaces = pg_clone_check_has_spaces(h);
    int keeper = -1, n = has_spaces ? 0 : find_complete(h, stopped, complete, &keeper);
    const char *why_none = has_spaces ? "the cluster has tablespaces"
                                      : "it did not confirm the primary's last checkpoint in time";

    /* The standby that keeps the old data is cloned, because a relink would make them unusable. */
    if (needs_keeper && keeper >= 0) {
        head.keeper = complete[keeper];
        complete[keeper] = complete[--n];
    } else if (needs_keeper && n > 0) {
        n = 0;
        why_none = "no standby is known to be able to keep the old data for a rollback";
    }

    for (int i = 0; i < n; i++) {
        pg_config_slot(slot, complete[i]);
        text_put(&names, "%s ", slot);
    }

    /* This is needed without any standby too, because we restart as one if our first start fails. */
    bool listed = pg_upgrade_prepare_standbys(h, t, fresh, stopped, slots, run, &why) && n > 0;

    if (atomic_load(&h->interrupt) || !pg_process_control_of(h, fresh, &made, err))
        return false;
    if (!made.clean)
        return problem_fact(err, "the new version did not shut down cleanly: %s", why.fact);
    if (n == 0)
        problem_fact(&why, "%s", why_none);

    struct pg_bundle_relations carried = {0};
    if (listed && read_carried(h, t, fresh, &carried, &why))
        why.fact[0] = '\0';
    head.to = made.data_id;
    head.start = made.redo;
    why.fact[strcspn(why.fact, "\n")] = '\0';

    /* A failure does not stop the upgrade.  The bundle then tells the standbys why they are cloned. */
    if (!write_bundle(h, &carried, fresh, &head, why.fact)) {
        problem_fact(&why, "the primary could not collect the upgraded catalogs: %s", strerror(errno));
        write_bundle(h, &carried, fresh, &head, why.fact);
    }
    free(carried.keys);
    return true;
}

void pg_upgrade_bundle_offer_keeping(struct hand *h)
{
    char path[FILE_PATH_SIZE];
    struct stat s;
    if (!hand_path(path, h->config->data_dir, KEEPER_FILE))
        return;
    bool can_keep = !pg_dir_is_fixed(h);
    off_t size = h->config->core.candidate && h->config->core.priority > 0 && !pg_delayed_is(h);
    hand_files_as_postgres(h, true);
    if (!can_keep) {
        unlink(path);
    } else if (lstat(path, &s) < 0 || s.st_size != size) {
        int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK, 0640);
        if (fd >= 0 && ftruncate(fd, size) < 0)
            unlink(path);
        file_close(fd);
    }
    hand_files_as_postgres(h, false);
}

void pg_upgrade_bundle_expire(struct hand *h)
{
    char path[FILE_PATH_SIZE];
    struct stat s;
    if (!hand_path(path, h->config->data_dir, PG_BUNDLE_FILE) || lstat(path, &s) < 0 ||
        time(NULL) - s.st_mtime < EXPIRY_S)
        return;
    hand_files_as_postgres(h, true);
    unlink(path);
    hand_files_as_postgres(h, false);
}
