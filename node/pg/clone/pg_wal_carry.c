#include "node/pg/clone/pg_wal_carry.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "mesh/io/system/log.h"
#include "mesh/io/util/file_tree.h"
#include "node/pg/archive/pg_archive_keep.h"
#include "node/pg/archive/pg_archive_rule.h"
#include "node/pg/server/pg_archive_mark.h"
#include "node/pg/state/hand_state.h"

/* Each segment that is held takes a file descriptor. */
enum { HELD_MAX = 16384 };

static struct carry {
    struct wal_folder from, to;
    const char *listing;
    int n_held, room;
    struct held_segment {
        int fd;
        char name[WAL_NAME_SIZE];
    } *held;
    int n_lost, error;
} carry;

static void begin_carry(struct hand *h, const char *listing)
{
    const struct wal_folder wal = pg_archive_wal_folder(h);

    carry = (struct carry){.from = wal, .to = wal, .listing = listing};
}

static void count_lost(struct carry *c)
{
    c->n_lost++;
    c->error = errno;
}

static void end_carry(void)
{
    char path[FILE_PATH_SIZE];

    if (file_path(path, carry.to.data_dir, "pg_wal/"))
        file_tree_sync_directory(path);
    if (carry.n_lost > 0)
        log_event(LOG_LEVEL_WARNING, "wal_not_returned",
                  "could not keep %d WAL files that the primary lacks in pg_wal: %s", carry.n_lost,
                  strerror(carry.error));
}

/* Only its status shows that a segment is complete. */
static bool is_sought(const struct carry *c, const struct wal_file *f)
{
    return wal_status(&c->from, f->name) == WAL_STATUS_READY &&
           pg_archive_rule_find_need(f->name, true, c->listing) == WAL_NEED_GAP;
}

static void hold_segment(void *arg, const struct wal_file *f)
{
    struct carry *c = arg;
    char path[FILE_PATH_SIZE];
    int fd = -1;

    if (!is_sought(c, f))
        return;

    errno = EMFILE;
    if (!c->held)
        c->held = calloc((size_t)c->room, sizeof *c->held);
    if (c->held && c->n_held < c->room && hand_path(path, c->from.data_dir, "pg_wal/%s", f->name))
        fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    if (fd < 0) {
        count_lost(c);
        return;
    }

    c->held[c->n_held].fd = fd;
    memcpy(c->held[c->n_held++].name, f->name, WAL_NAME_SIZE);
}

void pg_wal_carry_hold(struct hand *h, const char *listing)
{
    begin_carry(h, listing);
    carry.room = (int)MIN(sysconf(_SC_OPEN_MAX) / 4, HELD_MAX);

    hand_files_as_postgres(h, true);
    wal_each(&carry.from, hold_segment, &carry);
    hand_files_as_postgres(h, false);
}

/* The segment gets its name only when it is complete. */
static bool put_back_segment(const struct held_segment *segment)
{
    char path[FILE_PATH_SIZE], partial[FILE_PATH_SIZE];

    if (!hand_path(path, carry.to.data_dir, "pg_wal/%s", segment->name) ||
        !hand_path(partial, carry.to.data_dir, "pg_wal/pgmesh-returning.tmp"))
        return false;
    if (access(path, F_OK) == 0)
        return true;

    int out = open(partial, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0600);
    bool ok = out >= 0 && file_tree_copy_file(segment->fd, out) && fsync(out) == 0;
    file_close(out);

    return ok && rename(partial, path) == 0;
}

void pg_wal_carry_put_back(struct hand *h)
{
    hand_files_as_postgres(h, true);
    for (int i = 0; i < carry.n_held; i++) {
        const struct held_segment *segment = &carry.held[i];

        if (!put_back_segment(segment) || !wal_status_set(&carry.to, segment->name, WAL_STATUS_READY))
            count_lost(&carry);
        close(segment->fd);
    }
    hand_files_as_postgres(h, false);

    free(carry.held);
    end_carry();
}

static void move_segment(void *arg, const struct wal_file *f)
{
    struct carry *c = arg;
    char from[FILE_PATH_SIZE], to[FILE_PATH_SIZE];

    if (!is_sought(c, f))
        return;

    if (!hand_path(from, c->from.data_dir, "pg_wal/%s", f->name) ||
        !hand_path(to, c->to.data_dir, "pg_wal/%s", f->name) || rename(from, to) < 0 ||
        !wal_status_set(&c->to, f->name, WAL_STATUS_READY))
        count_lost(c);
}

void pg_wal_carry_move(struct hand *h, const struct hand_member *primary, const char *fresh)
{
    char *listing = pg_archive_waits(h) ? pg_archive_keep_list_primary(h, primary, true) : NULL;

    if (!listing)
        return;

    begin_carry(h, listing);
    carry.to.data_dir = fresh;
    hand_files_as_postgres(h, true);
    wal_each(&carry.from, move_segment, &carry);
    hand_files_as_postgres(h, false);

    free(listing);
    end_carry();
}
