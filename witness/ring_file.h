/* ring_file.h: the layout of a witness log's file, and access to its parts.
 *
 * The file has a header, two slots for the keyring, and a ring of blocks.  The header fits in one sector, like
 * pg_control.  It has no older copy to fall back on, because that would give a lower seal.
 *
 * An offset counts all bytes that have ever passed through the ring.  Each piece is stored with its offset and a
 * checksum.  Each block begins with a piece, so a position is found by bisection, without an index in memory.
 *
 * A function that returns false sets errno. */
#ifndef PGMESH_WITNESS_RING_FILE_H
#define PGMESH_WITNESS_RING_FILE_H

#include "mesh/io/wal_log/wal_format.h"
#include "mesh/wire/log_news.h"

enum {
    RING_HEADER_SIZE = 512,
    RING_KEYS_START = 64 * 1024,
    RING_START = RING_KEYS_START + 2 * WAL_PAYLOAD_MAX,
    RING_BLOCK_SIZE = 1024 * 1024,
    RING_ENTRY_HEAD = 2 * WAL_NUMBER_SIZE,
    RING_ENTRY_MAX = RING_ENTRY_HEAD + WAL_PACKED_MAX,
};

struct ring_header {
    dir_id id;
    uint64_t capacity;
    uint64_t head, tail; /* the offsets of the first piece and of the next one */
    struct wal_position begin, end, complete;

    /* A power cut can keep the header and lose the pieces that were flushed together with it. */
    uint64_t safe_tail;
    struct wal_position safe_end;
    uint64_t unsafe_sum; /* of the checksums from `safe_tail` on */

    uint64_t damaged_to; /* No damage is known from this offset on. */
    uint64_t keys_slot, keys_size, keys_checksum;
    struct log_base base;
    dir_id archive_reader; /* Version 0.5 writes zeros in these two. */
    lsn_t base_end;
};

struct ring_file {
    int fd;
    struct ring_header header;
};

struct ring_entry {
    struct wal_piece piece;
    size_t size; /* of the packed piece, which begins at bytes + RING_ENTRY_HEAD */
    uint64_t checksum;
    uint64_t next; /* the offset of the following piece */
    uint8_t bytes[RING_ENTRY_MAX];
};

enum ring_header_kind { RING_HEADER_GOOD, RING_HEADER_INVALID, RING_HEADER_NEWER };

void ring_file_pack_header(uint8_t sector[static RING_HEADER_SIZE], const struct ring_header *header);
enum ring_header_kind ring_file_parse_header(struct ring_header *header,
                                             const uint8_t sector[static RING_HEADER_SIZE]);

bool ring_file_write(int fd, const void *bytes, size_t n, uint64_t at);
/* Reads zeros beyond the end of the file. */
bool ring_file_read(int fd, void *bytes, size_t n, uint64_t at);
/* Grows the file for that capacity, unless that would leave too little space for the votes. */
bool ring_file_allocate(int fd, uint64_t capacity);

/* Writes a packed piece at the tail, and advances that. */
bool ring_file_write_entry(struct ring_file *file, const uint8_t *packed, size_t size);
bool ring_file_read_entry(const struct ring_file *file, uint64_t offset, struct ring_entry *entry);
/* Finds the first piece that ends after `position`.  Fails if damage hides it. */
bool ring_file_find_entry(const struct ring_file *file, struct wal_position position, uint64_t *offset);
/* Removes the blocks that end between these offsets from the page cache. */
void ring_file_evict(const struct ring_file *file, uint64_t from, uint64_t to);

static inline uint64_t ring_file_skip_block(uint64_t offset)
{
    return (offset / RING_BLOCK_SIZE + 1) * RING_BLOCK_SIZE;
}

#endif
