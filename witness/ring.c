/* ring.c: see ring.h. */
#include "witness/ring.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mesh/io/crypto/keys.h"
#include "mesh/io/system/log.h"
#include "mesh/io/util/file_tree.h"

static bool fail(struct ring *ring, const char *action)
{
    if (ring->error[0] == '\0')
        snprintf(ring->error, sizeof ring->error, "could not %s: %s", action, strerror(errno));
    return false;
}

static bool fail_as_replaced(struct ring *ring)
{
    snprintf(ring->error, sizeof ring->error, "the log's file was changed or removed by another program");
    return false;
}

/* `offset` is the first that may be sound again. */
static void note_damage(struct ring *ring, uint64_t offset)
{
    struct ring_header *h = &ring->file.header;

    if (h->damaged_to <= h->head && offset > h->head)
        log_event(LOG_LEVEL_ERROR, "wal_log_damaged", "the witness log \"%s\" is damaged", ring->setup.path);
    if (offset > h->damaged_to)
        h->damaged_to = offset;
}

struct wal_log_state ring_get_state(const struct ring *ring)
{
    const struct ring_header *h = &ring->file.header;

    return (struct wal_log_state){.id = h->id,
                                  .begin = h->begin,
                                  .end = h->end,
                                  .complete = h->complete,
                                  .used_bytes = h->tail - h->head,
                                  .size_bytes = h->capacity,
                                  .is_damaged = h->damaged_to > h->head};
}

/* A piece can also use up the rest of its block. */
bool ring_is_full(const struct ring *ring)
{
    const struct ring_header *h = &ring->file.header;

    return h->tail - h->head + 2ULL * RING_ENTRY_MAX > h->capacity;
}

/* ---- writing ---- */

static void mark_safe(struct ring_header *h)
{
    h->safe_tail = h->tail;
    h->safe_end = h->end;
    h->unsafe_sum = 0;
}

static bool flush_header(struct ring *ring)
{
    struct ring_header *h = &ring->file.header;
    uint8_t found[RING_HEADER_SIZE];

    if (ring->error[0] != '\0')
        return false;

    /* Writing over an older copy that somebody has put back would hide the rollback. */
    if (!ring_file_read(ring->file.fd, found, sizeof found, 0))
        return fail(ring, "read the log");
    if (memcmp(found, ring->sector, sizeof found) != 0)
        return fail_as_replaced(ring);

    ring_file_pack_header(ring->sector, h);
    if (!ring_file_write(ring->file.fd, ring->sector, sizeof ring->sector, 0) ||
        fdatasync(ring->file.fd) != 0)
        return fail(ring, "write the log");
    ring_file_evict(&ring->file, h->safe_tail, h->tail);
    mark_safe(h);

    return stamp_write(&ring->stamp, h->id, h->complete) || fail(ring, "write to the state directory");
}

bool ring_flush(struct ring *ring)
{
    if (ring->file.header.safe_tail == ring->file.header.tail)
        return ring->error[0] == '\0';
    return flush_header(ring);
}

enum wal_failure ring_append(struct ring *ring, const uint8_t *packed, size_t size)
{
    struct ring_header *h = &ring->file.header;
    struct wal_log_state state = ring_get_state(ring);
    struct wal_piece piece;

    if (size < WAL_PIECE_HEAD || wal_parse_piece(&piece, packed) != size)
        return WAL_FAILURE_REFUSED;
    if (!witness_log_is_continued_by(&state, piece.from))
        return WAL_FAILURE_GAP;
    if (ring->lacks_keys)
        return WAL_FAILURE_DAMAGED;
    if (ring_is_full(ring))
        return WAL_FAILURE_FULL;
    if (ring->error[0] != '\0' || !ring_file_write_entry(&ring->file, packed, size)) {
        fail(ring, "write the log");
        return WAL_FAILURE_DISK;
    }

    struct wal_position complete = {piece.from.term, piece.from.timeline, piece.record_end};
    h->end = wal_piece_get_end(&piece);
    if (piece.record_end != 0 && wal_position_cmp(complete, h->complete) > 0)
        h->complete = complete;
    return WAL_FAILURE_NONE;
}

bool ring_reset(struct ring *ring, struct wal_position position)
{
    struct ring_header *h = &ring->file.header;

    h->head = h->tail;
    h->begin = h->end = position;
    h->damaged_to = 0;
    mark_safe(h);
    return flush_header(ring);
}

bool ring_trim(struct ring *ring, struct wal_position position)
{
    struct ring_header *h = &ring->file.header;
    uint64_t offset;

    if (!ring_flush(ring))
        return false;
    if (wal_position_cmp(position, h->begin) <= 0)
        return true;
    if (wal_position_cmp(position, h->end) >= 0)
        return ring_reset(ring, position);

    /* The new head is on disk before its space can be used again. */
    if (ring_seek(ring, position, &offset) == WAL_FAILURE_NONE)
        h->head = offset;
    h->begin = position;
    return flush_header(ring);
}

static uint64_t locate_keys(uint64_t slot)
{
    return RING_KEYS_START + slot * WAL_PAYLOAD_MAX;
}

bool ring_write_keys(struct ring *ring, const uint8_t *keys, size_t size)
{
    struct ring_header *h = &ring->file.header;
    uint64_t slot = 1 - h->keys_slot;

    if (!ring_flush(ring))
        return false;
    if (!ring_file_write(ring->file.fd, keys, size, locate_keys(slot)) || fdatasync(ring->file.fd) != 0)
        return fail(ring, "write the log");

    ring->lacks_keys = false;
    h->keys_slot = slot;
    h->keys_size = size;
    h->keys_checksum = wal_compute_checksum(keys, size);
    return flush_header(ring);
}

/* ---- reading ---- */

size_t ring_read_keys(struct ring *ring, uint8_t keys[static WAL_PAYLOAD_MAX])
{
    const struct ring_header *h = &ring->file.header;

    ring->lacks_keys = !ring_file_read(ring->file.fd, keys, h->keys_size, locate_keys(h->keys_slot)) ||
                       wal_compute_checksum(keys, h->keys_size) != h->keys_checksum;
    if (!ring->lacks_keys)
        return h->keys_size;

    note_damage(ring, h->tail);
    return 0;
}

enum wal_failure ring_seek(struct ring *ring, struct wal_position position, uint64_t *offset)
{
    const struct ring_header *h = &ring->file.header;

    if (wal_position_cmp(position, h->begin) < 0)
        position = h->begin;
    if (ring_file_find_entry(&ring->file, position, offset))
        return WAL_FAILURE_NONE;

    note_damage(ring, *offset);
    return WAL_FAILURE_DAMAGED;
}

enum wal_failure ring_read(struct ring *ring, uint64_t *offset, uint8_t out[static WAL_PAYLOAD_MAX],
                           size_t *size)
{
    struct ring_entry entry;

    *size = 0;
    if (*offset < ring->file.header.head)
        return WAL_FAILURE_GAP;

    while (*offset < ring->file.header.tail && *size + WAL_PACKED_MAX <= WAL_PAYLOAD_MAX) {
        if (!ring_file_read_entry(&ring->file, *offset, &entry)) {
            /* The pieces before the damage are still delivered. */
            note_damage(ring, *offset + 1);
            return *size > 0 ? WAL_FAILURE_NONE : WAL_FAILURE_DAMAGED;
        }
        memcpy(out + *size, entry.bytes + RING_ENTRY_HEAD, entry.size);
        *size += entry.size;
        ring_file_evict(&ring->file, *offset, entry.next);
        *offset = entry.next;
    }
    return WAL_FAILURE_NONE;
}

/* ---- maintenance ---- */

uint64_t ring_scrub(struct ring *ring, uint64_t offset, uint64_t n)
{
    const struct ring_header *h = &ring->file.header;
    uint8_t bytes[WAL_PAYLOAD_MAX];
    size_t size;

    if (offset <= h->head) {
        offset = h->head;
        ring_read_keys(ring, bytes);
    }

    for (uint64_t stop = offset + n; offset < stop && offset < h->tail;)
        if (ring_read(ring, &offset, bytes, &size) != WAL_FAILURE_NONE)
            offset = ring_file_skip_block(offset);
    return offset < h->tail ? offset : 0;
}

static bool resize(struct ring *ring)
{
    struct ring_header *h = &ring->file.header;

    if (!ring_file_allocate(ring->file.fd, ring->setup.capacity)) {
        log_event(LOG_LEVEL_WARNING, "wal_log_failed", "could not enlarge the witness log \"%s\": %s",
                  ring->setup.path, strerror(errno));
        ring->setup.capacity = h->capacity;
    }

    h->capacity = ring->setup.capacity;
    if (!flush_header(ring))
        return false;
    return ftruncate(ring->file.fd, (off_t)(RING_START + h->capacity)) == 0 || fail(ring, "shrink the log");
}

static bool is_open_at(int fd, const char *path)
{
    struct stat opened, named;

    return fstat(fd, &opened) == 0 && stat(path, &named) == 0 && opened.st_dev == named.st_dev &&
           opened.st_ino == named.st_ino;
}

bool ring_test(struct ring *ring)
{
    const struct ring_header *h = &ring->file.header;

    if (!flush_header(ring))
        return false;
    if (!stamp_flush(&ring->stamp))
        return fail(ring, "write to the state directory");
    if (!is_open_at(ring->file.fd, ring->setup.path) || !is_open_at(ring->stamp.fd, ring->setup.stamp_path))
        return fail_as_replaced(ring);
    return h->head != h->tail || h->capacity == ring->setup.capacity || resize(ring);
}

/* ---- opening ---- */

static bool open_files(struct ring *ring)
{
    char path[FILE_PATH_SIZE];
    const char *directory = dirname(strcpy(path, ring->setup.path));

    if (access(directory, F_OK) != 0 && (mkdir(directory, 0700) != 0 || !file_tree_sync_parent(directory)))
        return fail(ring, "create the log's directory");

    /* The lock waits for a previous process whose last write still hangs. */
    int fd = ring->file.fd = open(ring->setup.path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd < 0 || flock(fd, LOCK_EX) != 0)
        return fail(ring, "open the log");

    /* After a crash or a failed flush, the cache can hold what the disk does not. */
    if (fdatasync(fd) != 0)
        return fail(ring, "write the log");
    posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
    if (!ring_file_read(fd, ring->sector, sizeof ring->sector, 0))
        return fail(ring, "read the log");

    return stamp_open(&ring->stamp, ring->setup.stamp_path) || fail(ring, "write to the state directory");
}

static bool create_log(struct ring *ring)
{
    ring->file.header = (struct ring_header){.id = keys_random_u64(), .capacity = ring->setup.capacity};
    if (!ring_file_allocate(ring->file.fd, ring->setup.capacity) || !file_tree_sync_parent(ring->setup.path))
        return fail(ring, "allocate the log");

    if (ring->stamp.logs[0].id != 0)
        log_event(LOG_LEVEL_WARNING, "wal_log_lost",
                  "the witness log \"%s\" is missing or has a damaged header; starting a new log",
                  ring->setup.path);
    return true;
}

/* A flush that was cut short looks like one that was acknowledged and damaged later.  So its pieces are dropped, for
 * the primary to send again, but the seal stays. */
static bool check_last_flush(struct ring *ring)
{
    struct ring_header *h = &ring->file.header;
    struct ring_entry entry;
    uint64_t offset = h->safe_tail, sum = 0;

    for (; offset < h->tail && ring_file_read_entry(&ring->file, offset, &entry); offset = entry.next)
        sum += entry.checksum;
    if (offset < h->tail && errno != EBADMSG)
        return fail(ring, "read the log");

    if (offset != h->tail || sum != h->unsafe_sum) {
        h->tail = h->safe_tail;
        h->end = h->safe_end;
    }
    mark_safe(h);
    return true;
}

static bool recover_log(struct ring *ring)
{
    struct ring_header *h = &ring->file.header;

    /* The pieces are kept, because a restore may have nothing better. */
    if (!stamp_vouches_for(&ring->stamp, h->id, h->complete)) {
        log_event(LOG_LEVEL_WARNING, "wal_log_lost",
                  "the witness log \"%s\" may have been rolled back; it counts as a new log",
                  ring->setup.path);
        h->id = keys_random_u64();
        h->base = (struct log_base){0};
    }
    return check_last_flush(ring);
}

bool ring_open(struct ring *ring, const struct ring_setup *setup)
{
    *ring = (struct ring){.setup = *setup, .file.fd = -1, .stamp.fd = -1};
    if (!open_files(ring))
        return false;

    switch (ring_file_parse_header(&ring->file.header, ring->sector)) {
    case RING_HEADER_GOOD: return recover_log(ring) && ring_test(ring);
    case RING_HEADER_INVALID: return create_log(ring) && flush_header(ring);
    case RING_HEADER_NEWER: break;
    }
    snprintf(ring->error, sizeof ring->error, "the log was written by a newer version of pgmesh");
    return false;
}

void ring_close(struct ring *ring)
{
    file_close(ring->file.fd);
    file_close(ring->stamp.fd);
    ring->file.fd = ring->stamp.fd = -1;
}
