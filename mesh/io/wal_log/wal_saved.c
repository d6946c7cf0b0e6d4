#include "mesh/io/wal_log/wal_saved.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "mesh/io/crypto/keys.h"
#include "mesh/io/util/file.h"

static const char magic[16] = "pgmesh wal 1\n";

static off_t find_offset(const struct wal_saved *saved, lsn_t at)
{
    return (off_t)(sizeof *saved + (at - saved->begins[0]));
}

static bool write_at(int fd, off_t offset, const void *bytes, size_t n)
{
    return lseek(fd, offset, SEEK_SET) >= 0 && file_write_all(fd, bytes, n);
}

static bool fail_writing(struct problem *err)
{
    return problem_fact(err, "could not write the file: %s", strerror(errno));
}

static bool begin_timeline(struct wal_saved *saved, struct wal_position fork, struct problem *err)
{
    /* A timeline that began later is no ancestor of this one. */
    while (saved->n > 0 && saved->begins[saved->n - 1] > fork.lsn)
        saved->n--;
    if (saved->n == WAL_SAVED_TIMELINES_MAX)
        return problem_fact(err, "the log has more than %d timelines", WAL_SAVED_TIMELINES_MAX);

    saved->timelines[saved->n] = fork.timeline;
    saved->begins[saved->n++] = saved->end = fork.lsn;
    return true;
}

bool wal_saved_add(int fd, struct wal_saved *saved, const struct wal_piece *piece, struct problem *err)
{
    bool continues = saved->n > 0 && saved->timelines[saved->n - 1] == piece->from.timeline;

    if (!continues && !begin_timeline(saved, piece->from, err))
        return false;
    if (!continues && ftruncate(fd, find_offset(saved, piece->from.lsn)) != 0)
        return fail_writing(err);
    if (!write_at(fd, find_offset(saved, piece->from.lsn), piece->bytes, piece->to - piece->from.lsn))
        return fail_writing(err);

    if (piece->record_end > saved->end)
        saved->end = piece->record_end;
    return true;
}

bool wal_saved_finish(int fd, struct wal_saved *saved, struct problem *err)
{
    while (saved->n > 0 && saved->begins[saved->n - 1] >= saved->end)
        saved->n--;
    if (saved->n == 0)
        return problem_fact(err, "the log has no complete WAL record");

    memcpy(saved->magic, magic, sizeof magic);
    keys_sha256(saved->digest, saved, offsetof(struct wal_saved, digest));
    return (ftruncate(fd, find_offset(saved, saved->end)) == 0 && fsync(fd) == 0 &&
            write_at(fd, 0, saved, sizeof *saved) && fsync(fd) == 0) ||
           fail_writing(err);
}

bool wal_saved_read_header(int fd, struct wal_saved *saved, struct problem *err)
{
    uint8_t digest[HASH_SIZE];

    if (pread(fd, saved, sizeof *saved, 0) != sizeof *saved || memcmp(saved->magic, magic, sizeof magic) != 0)
        return problem_fact(err, "the file is not the result of \"pgmesh restore --save-wal\"");

    keys_sha256(digest, saved, offsetof(struct wal_saved, digest));
    if (memcmp(digest, saved->digest, sizeof digest) != 0 || saved->n == 0 ||
        saved->n > WAL_SAVED_TIMELINES_MAX || saved->end <= saved->begins[0] ||
        lseek(fd, 0, SEEK_END) != find_offset(saved, saved->end))
        return problem_fact(err, "the file is incomplete or damaged");
    return true;
}

bool wal_saved_read(int fd, const struct wal_saved *saved, lsn_t from, lsn_t to, uint8_t *out,
                    struct problem *err)
{
    errno = EIO;
    return pread(fd, out, to - from, find_offset(saved, from)) == (ssize_t)(to - from) ||
           problem_fact(err, "could not read the file: %s", strerror(errno));
}

uint32_t wal_saved_find_timeline(const struct wal_saved *saved, lsn_t end)
{
    uint32_t i = saved->n - 1;

    while (i > 0 && saved->begins[i] >= end)
        i--;
    return saved->timelines[i];
}
