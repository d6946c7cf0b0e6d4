/* A witness log: the input is parsed as a header, a piece and a keyring, and then serves as damage to a real log. */
// LINK: witness/ring.c witness/ring_file.c witness/stamp.c
#include "witness/ring.h"

#include <string.h>
#include <unistd.h>

#include "mesh/io/system/log.h"
#include "mesh/io/wal_log/wal_keyring.h"
#include "tests/fuzz/support/temporary.h"

enum {
    N_PIECES = 20,
    PIECE = 100,
    PACKED = WAL_PIECE_OVERHEAD + PIECE,
    STORED = N_PIECES * (RING_ENTRY_HEAD + PACKED)
};

static struct ring ring;
static struct ring_setup setup = {.capacity = RING_BLOCK_SIZE};
static uint8_t pieces[N_PIECES][PACKED], bytes[WAL_PAYLOAD_MAX];

int fsync(int fd)
{
    return fd >= 0 ? 0 : -1;
}

int fdatasync(int fd)
{
    return fsync(fd);
}

static void parse_as_client(const uint8_t *data, size_t n)
{
    static struct wal_keyring keyring;
    static struct wal_access access = {.n_signers = 1};
    struct wal_piece piece;

    wal_keyring_load(&keyring, &access, data, n);
    assert(!wal_keyring_is_current(&keyring, &access));

    size_t size = n >= WAL_PIECE_HEAD ? wal_parse_piece(&piece, data) : 0;
    keyring.n = 1;
    keyring.keys[0].is_open = true;
    if (size > 0 && size <= n)
        assert(wal_keyring_decrypt(&keyring, data, size, bytes) == WAL_FAILURE_DAMAGED);
}

static void create_log(void)
{
    assert(file_path(setup.path, temporary_open(), "log") && file_path(setup.stamp_path, temporary, "stamp"));
    assert(ring_open(&ring, &setup) && ring_reset(&ring, (struct wal_position){1, 1, 0}));
    assert(ring_write_keys(&ring, (const uint8_t *)"keys", 4));

    for (lsn_t i = 0; i < N_PIECES; i++) {
        uint8_t *out = wal_put_position(pieces[i], ring.file.header.end);
        wal_put_number(wal_put_number(out, (i + 1) * PIECE), (i + 1) * PIECE);
        assert(ring_append(&ring, pieces[i], PACKED) == WAL_FAILURE_NONE &&
               (i % 4 != 3 || ring_flush(&ring)));
    }
}

/* A fuzzer cannot guess a checksum, so it is supplied. */
static void read_with_header(const uint8_t *data, size_t n)
{
    struct ring other = ring;
    uint64_t offset;
    size_t size;

    for (size_t i = 0; i + 2 <= n; i += 2)
        other.sector[data[i]] = data[i + 1];
    wal_put_number(other.sector,
                   wal_compute_checksum(other.sector + WAL_NUMBER_SIZE, RING_HEADER_SIZE - WAL_NUMBER_SIZE));
    if (ring_file_parse_header(&other.file.header, other.sector) != RING_HEADER_GOOD ||
        other.file.header.capacity > 1024ULL * RING_BLOCK_SIZE)
        return;

    ring_scrub(&other, 0, RING_BLOCK_SIZE);
    if (ring_seek(&other, other.file.header.begin, &offset) == WAL_FAILURE_NONE)
        ring_read(&other, &offset, bytes, &size);
}

static void read_with_damage(const uint8_t *data, size_t n)
{
    struct wal_log_state before = ring_get_state(&ring);
    uint64_t offset = 0;
    size_t size;

    for (size_t i = 0; i + 3 <= n && i < 300; i += 3) {
        uint64_t at = (uint64_t)(data[i] << 8 | data[i + 1]) % (STORED + RING_HEADER_SIZE);
        assert(ring_file_write(ring.file.fd, &data[i + 2], 1, at < STORED ? RING_START + at : at - STORED));
    }
    ring_close(&ring);
    assert(ring_open(&ring, &setup));
    ring_read(&ring, &offset, bytes, &size);

    struct wal_log_state after = ring_get_state(&ring);
    assert(after.id != before.id || after.complete.lsn == before.complete.lsn);
    assert(size <= sizeof pieces && memcmp(bytes, pieces, size) == 0);
    assert(after.is_damaged || size / PACKED * PIECE == after.end.lsn);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
    keys_begin();
    // NOLINTNEXTLINE(*.EnumCastOutOfRange): Nothing is logged at that level.
    log_open("fuzz_ring", CONFIG_LOG_ERROR + 1, CONFIG_LOG_TEXT);
    parse_as_client(data, n);

    create_log();
    read_with_header(data, n);
    read_with_damage(data, n);
    ring_close(&ring);
    unlink(setup.path);
    return 0;
}
