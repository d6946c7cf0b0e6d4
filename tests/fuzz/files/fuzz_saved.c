/* WAL that was saved from a witness log: the input describes the log's pieces, and then serves as damage to the file. */
#include "mesh/io/wal_log/wal_saved.h"

#include <assert.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "mesh/io/crypto/keys.h"

enum { INPUT_MAX = 900, FIRST_LSN = 1000, FORKS = 1, ENDS_RECORD = 2 };

/* Every byte of a piece is the number of its timeline. */
static bool save_pieces(int fd, struct wal_saved *saved, const uint8_t *data, size_t n)
{
    uint8_t bytes[UINT8_MAX + 1];
    struct wal_piece piece = {.from = {1, 1, FIRST_LSN}, .bytes = bytes};

    for (size_t i = 0; i + 3 <= n; i += 3) {
        if (data[i] & FORKS && data[i + 1] < piece.from.lsn) {
            piece.from.timeline++;
            piece.from.lsn -= data[i + 1];
        }
        piece.to = piece.from.lsn + 1 + data[i + 2];
        piece.record_end = data[i] & ENDS_RECORD ? piece.to : 0;
        memset(bytes, (uint8_t)piece.from.timeline, sizeof bytes);

        if (!wal_saved_add(fd, saved, &piece, NULL))
            return false;
        piece.from.lsn = piece.to;
    }
    return wal_saved_finish(fd, saved, NULL);
}

/* Whatever a header promises can be read, unless the header is refused. */
static bool read_file(int fd, bool is_intact)
{
    static uint8_t bytes[INPUT_MAX * UINT8_MAX];
    struct wal_saved saved;

    if (!wal_saved_read_header(fd, &saved, NULL))
        return false;
    assert(wal_saved_read(fd, &saved, saved.begins[0], saved.end, bytes, NULL));

    for (lsn_t at = saved.begins[0]; at < saved.end; at++)
        assert((uint8_t)wal_saved_find_timeline(&saved, at + 1) == bytes[at - saved.begins[0]] || !is_intact);
    return true;
}

static void read_with_damage(int fd, const struct wal_saved *saved, const uint8_t *data, size_t n)
{
    struct wal_saved damaged = *saved;

    for (size_t i = 0; i + 3 <= n; i += 3)
        ((uint8_t *)&damaged)[(size_t)(data[i] >> 2 << 8 | data[i + 1]) % sizeof damaged] ^= data[i + 2];
    assert(pwrite(fd, &damaged, sizeof damaged, 0) == sizeof damaged);
    assert(read_file(fd, true) == (memcmp(&damaged, saved, sizeof damaged) == 0));

    /* A fuzzer cannot guess a digest, so it is supplied. */
    keys_sha256(damaged.digest, &damaged, offsetof(struct wal_saved, digest));
    assert(pwrite(fd, &damaged, sizeof damaged, 0) == sizeof damaged);
    read_file(fd, false);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
    struct wal_saved saved = {0};
    int fd = memfd_create("saved", MFD_CLOEXEC);

    assert(fd >= 0);
    keys_begin();

    bool is_saved = n <= INPUT_MAX && save_pieces(fd, &saved, data, n);
    assert(read_file(fd, true) == is_saved);
    if (is_saved)
        read_with_damage(fd, &saved, data, n);
    close(fd);
    return 0;
}
