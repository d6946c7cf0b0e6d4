/* stamp.c: see stamp.h. */
#include "witness/stamp.h"

#include <fcntl.h>
#include <unistd.h>

#include "mesh/io/util/file_tree.h"
#include "witness/ring_file.h"

enum {
    BODY_SIZE = STAMP_LOGS * (WAL_NUMBER_SIZE + WAL_POSITION_SIZE),
    STAMP_SIZE = WAL_NUMBER_SIZE + BODY_SIZE
};

bool stamp_open(struct stamp *stamp, const char *path)
{
    uint8_t bytes[STAMP_SIZE];
    const uint8_t *in = bytes;

    *stamp = (struct stamp){.is_dirty = true, .is_idle = true};
    stamp->fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (stamp->fd < 0 || !ring_file_read(stamp->fd, bytes, sizeof bytes, 0))
        return false;
    if (wal_get_number(&in) != wal_compute_checksum(bytes + WAL_NUMBER_SIZE, BODY_SIZE))
        return file_tree_sync_parent(path);

    for (int i = 0; i < STAMP_LOGS; i++) {
        stamp->logs[i].id = wal_get_number(&in);
        stamp->logs[i].complete = wal_get_position(&in);
    }
    return true;
}

bool stamp_vouches_for(const struct stamp *stamp, dir_id id, struct wal_position complete)
{
    for (int i = 0; i < STAMP_LOGS; i++)
        if (stamp->logs[i].id == id)
            return wal_position_cmp(complete, stamp->logs[i].complete) >= 0;
    return false;
}

bool stamp_write(struct stamp *stamp, dir_id id, struct wal_position complete)
{
    uint8_t bytes[STAMP_SIZE], *out = bytes + WAL_NUMBER_SIZE;
    bool is_new = stamp->logs[0].id != id;

    if (is_new)
        stamp->logs[1] = stamp->logs[0];
    else if (wal_position_cmp(complete, stamp->logs[0].complete) == 0)
        return true;
    stamp->logs[0] = (struct stamp_log){id, complete};

    for (int i = 0; i < STAMP_LOGS; i++)
        out = wal_put_position(wal_put_number(out, stamp->logs[i].id), stamp->logs[i].complete);
    wal_put_number(bytes, wal_compute_checksum(bytes + WAL_NUMBER_SIZE, BODY_SIZE));
    if (!ring_file_write(stamp->fd, bytes, sizeof bytes, 0))
        return false;

    bool must_flush = is_new || stamp->is_idle;
    stamp->is_dirty = true;
    stamp->is_idle = is_new;
    return !must_flush || fdatasync(stamp->fd) == 0;
}

bool stamp_flush(struct stamp *stamp)
{
    stamp->is_idle = !stamp->is_dirty;
    stamp->is_dirty = false;
    return stamp->is_idle || fdatasync(stamp->fd) == 0;
}
