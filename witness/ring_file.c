/* ring_file.c: see ring_file.h. */
#include "witness/ring_file.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

/* The log leaves SPARE_BYTES free, because the vote file may be on the same disk. */
enum { FORMAT = 1, SPARE_BYTES = 32 * 1024 * 1024, ZEROS_SIZE = 8192 };

/* ---- the header ---- */

static uint64_t sum_header(const uint8_t sector[static RING_HEADER_SIZE])
{
    return wal_compute_checksum(sector + WAL_NUMBER_SIZE, RING_HEADER_SIZE - WAL_NUMBER_SIZE);
}

void ring_file_pack_header(uint8_t sector[static RING_HEADER_SIZE], const struct ring_header *h)
{
    memset(sector, 0, RING_HEADER_SIZE);

    uint8_t *out = wal_put_number(sector + WAL_NUMBER_SIZE, FORMAT);
    out = wal_put_number(out, h->id);
    out = wal_put_number(out, h->capacity);
    out = wal_put_number(out, h->head);
    out = wal_put_number(out, h->tail);
    out = wal_put_position(out, h->begin);
    out = wal_put_position(out, h->end);
    out = wal_put_position(out, h->complete);

    out = wal_put_number(out, h->safe_tail);
    out = wal_put_position(out, h->safe_end);
    out = wal_put_number(out, h->unsafe_sum);
    out = wal_put_number(out, h->damaged_to);

    out = wal_put_number(out, h->keys_slot);
    out = wal_put_number(out, h->keys_size);
    out = wal_put_number(out, h->keys_checksum);

    out = wal_put_number(out, h->base.term);
    out = wal_put_number(out, h->base.member);
    out = wal_put_number(out, h->base.dir);
    out = wal_put_position(out, h->base.at);
    out = wal_put_number(out, h->archive_reader);
    wal_put_number(out, h->base_end);

    wal_put_number(sector, sum_header(sector));
}

static bool is_plausible(const struct ring_header *h)
{
    return h->id != 0 && h->capacity > 0 && h->capacity % RING_BLOCK_SIZE == 0 &&
           h->capacity < INT64_MAX / 2 && h->head <= h->safe_tail && h->safe_tail <= h->tail &&
           h->tail < INT64_MAX && h->tail - h->head <= h->capacity && h->keys_slot <= 1 &&
           h->keys_size <= WAL_PAYLOAD_MAX;
}

enum ring_header_kind ring_file_parse_header(struct ring_header *h,
                                             const uint8_t sector[static RING_HEADER_SIZE])
{
    const uint8_t *in = sector;

    if (wal_get_number(&in) != sum_header(sector))
        return RING_HEADER_INVALID;
    if (wal_get_number(&in) != FORMAT)
        return RING_HEADER_NEWER;

    h->id = wal_get_number(&in);
    h->capacity = wal_get_number(&in);
    h->head = wal_get_number(&in);
    h->tail = wal_get_number(&in);
    h->begin = wal_get_position(&in);
    h->end = wal_get_position(&in);
    h->complete = wal_get_position(&in);

    h->safe_tail = wal_get_number(&in);
    h->safe_end = wal_get_position(&in);
    h->unsafe_sum = wal_get_number(&in);
    h->damaged_to = wal_get_number(&in);

    h->keys_slot = wal_get_number(&in);
    h->keys_size = wal_get_number(&in);
    h->keys_checksum = wal_get_number(&in);

    h->base.term = wal_get_number(&in);
    h->base.member = (member_id)wal_get_number(&in);
    h->base.dir = wal_get_number(&in);
    h->base.at = wal_get_position(&in);
    h->archive_reader = wal_get_number(&in);
    h->base_end = wal_get_number(&in);

    return is_plausible(h) ? RING_HEADER_GOOD : RING_HEADER_INVALID;
}

/* ---- bytes ---- */

bool ring_file_write(int fd, const void *bytes, size_t n, uint64_t at)
{
    for (size_t done = 0; done < n;) {
        ssize_t written = pwrite(fd, (const uint8_t *)bytes + done, n - done, (off_t)(at + done));
        if (written == 0)
            errno = ENOSPC;
        if (written <= 0)
            return false;
        done += (size_t)written;
    }
    return true;
}

bool ring_file_read(int fd, void *bytes, size_t n, uint64_t at)
{
    size_t done = 0;

    for (ssize_t got = 1; done < n && got > 0; done += (size_t)got) {
        got = pread(fd, (uint8_t *)bytes + done, n - done, (off_t)(at + done));
        if (got < 0)
            return false;
    }
    memset((uint8_t *)bytes + done, 0, n - done);
    return true;
}

bool ring_file_allocate(int fd, uint64_t capacity)
{
    struct stat file;
    struct statvfs disk;

    if (fstat(fd, &file) != 0 || fstatvfs(fd, &disk) != 0)
        return false;

    off_t missing = (off_t)(RING_START + capacity) - file.st_size;
    if (missing <= 0)
        return true;
    if ((uint64_t)disk.f_bavail * disk.f_frsize < (uint64_t)missing + SPARE_BYTES) {
        errno = ENOSPC;
        return false;
    }

    /* An allocation that fails keeps what it has taken so far. */
    int error = posix_fallocate(fd, file.st_size, missing);
    if (error != 0 && ftruncate(fd, file.st_size) == 0)
        errno = error;
    return error == 0;
}

/* ---- pieces ---- */

static uint64_t locate(const struct ring_file *file, uint64_t offset)
{
    return RING_START + offset % file->header.capacity;
}

static uint64_t skip_entry(uint64_t offset, size_t size)
{
    uint64_t next = offset + RING_ENTRY_HEAD + size;
    uint64_t next_block = ring_file_skip_block(offset);

    return next + RING_ENTRY_MAX <= next_block ? next : next_block;
}

static uint64_t sum_entry(const uint8_t *bytes, size_t size)
{
    return wal_compute_checksum(bytes + WAL_NUMBER_SIZE, RING_ENTRY_HEAD - WAL_NUMBER_SIZE + size);
}

/* The first write to allocated space changes the file system's journal.  This pays that once for the block, instead
 * of with each commit. */
static bool zero_block(const struct ring_file *file, uint64_t offset)
{
    static const uint8_t zeros[ZEROS_SIZE];

    for (size_t done = 0; done < RING_BLOCK_SIZE; done += sizeof zeros)
        if (!ring_file_write(file->fd, zeros, sizeof zeros, locate(file, offset + done)))
            return false;
    return true;
}

bool ring_file_write_entry(struct ring_file *file, const uint8_t *packed, size_t size)
{
    struct ring_header *h = &file->header;
    uint8_t bytes[RING_ENTRY_MAX];

    if (h->tail < h->capacity && h->tail % RING_BLOCK_SIZE == 0 && !zero_block(file, h->tail))
        return false;

    memcpy(wal_put_number(bytes + WAL_NUMBER_SIZE, h->tail), packed, size);
    uint64_t checksum = sum_entry(bytes, size);
    wal_put_number(bytes, checksum);
    if (!ring_file_write(file->fd, bytes, RING_ENTRY_HEAD + size, locate(file, h->tail)))
        return false;

    h->tail = skip_entry(h->tail, size);
    h->unsafe_sum += checksum;
    return true;
}

bool ring_file_read_entry(const struct ring_file *file, uint64_t offset, struct ring_entry *entry)
{
    const uint8_t *in = entry->bytes;

    if (!ring_file_read(file->fd, entry->bytes, RING_ENTRY_HEAD + WAL_PIECE_HEAD, locate(file, offset)))
        return false;

    entry->size = wal_parse_piece(&entry->piece, entry->bytes + RING_ENTRY_HEAD);
    if (!ring_file_read(file->fd, entry->bytes, RING_ENTRY_HEAD + entry->size, locate(file, offset)))
        return false;

    entry->checksum = wal_get_number(&in);
    entry->next = skip_entry(offset, entry->size);
    errno = EBADMSG;
    return entry->size > 0 && wal_get_number(&in) == offset &&
           entry->checksum == sum_entry(entry->bytes, entry->size);
}

/* Returns an offset at or before the piece that holds `position`.  An unreadable block only makes it earlier. */
static uint64_t bisect_blocks(const struct ring_file *file, struct wal_position position)
{
    const struct ring_header *h = &file->header;
    uint64_t low = h->head / RING_BLOCK_SIZE, high = (h->tail + RING_BLOCK_SIZE - 1) / RING_BLOCK_SIZE;
    struct ring_entry entry;

    while (low + 1 < high) {
        uint64_t middle = low + (high - low) / 2;
        if (ring_file_read_entry(file, middle * RING_BLOCK_SIZE, &entry) &&
            wal_position_cmp(entry.piece.from, position) <= 0)
            low = middle;
        else
            high = middle;
    }
    return low * RING_BLOCK_SIZE > h->head ? low * RING_BLOCK_SIZE : h->head;
}

bool ring_file_find_entry(const struct ring_file *file, struct wal_position position, uint64_t *offset)
{
    struct ring_entry entry;
    bool follows_damage = false;

    *offset = file->header.tail;
    if (wal_position_cmp(position, file->header.end) >= 0)
        return true;

    for (*offset = bisect_blocks(file, position); *offset < file->header.tail;) {
        if (!ring_file_read_entry(file, *offset, &entry)) {
            follows_damage = true;
            *offset = ring_file_skip_block(*offset);
            continue;
        }
        if (wal_position_cmp(wal_piece_get_end(&entry.piece), position) > 0)
            return !follows_damage || wal_position_cmp(entry.piece.from, position) <= 0;
        follows_damage = false;
        *offset = entry.next;
    }
    return false;
}

void ring_file_evict(const struct ring_file *file, uint64_t from, uint64_t to)
{
    for (uint64_t block = from / RING_BLOCK_SIZE; block < to / RING_BLOCK_SIZE; block++)
        posix_fadvise(file->fd, (off_t)locate(file, block * RING_BLOCK_SIZE), RING_BLOCK_SIZE,
                      POSIX_FADV_DONTNEED);
}
