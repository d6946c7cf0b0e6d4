/* The files in pg_wal, which a crash or a bad disk can leave in any state.  The input is the history file of
 * timeline 2, a NUL byte, and the beginning of that timeline's first segment.  Reading must end, and must
 * arrive at the same position when it is told to stop there. */
// LINK: node/pg/wal/pg_wal_reader.c
#include "mesh/io/util/file.h"
#include "node/pg/wal/pg_wal_reader.h"

#include <assert.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define HISTORY "pg_wal/00000002.history"
#define SEGMENT "pg_wal/000000020000000000000001"

/* The first record follows the header of the segment's first page. */
enum { SEGMENT_BYTES = 1 << 20, FIRST_RECORD = SEGMENT_BYTES + 40, TIMELINE = 2 };

static char data_dir[] = "/tmp/pgmesh-fuzz-XXXXXX";
static int directory = -1;

static void remove_directory(void)
{
    unlinkat(directory, HISTORY, 0);
    unlinkat(directory, SEGMENT, 0);
    unlinkat(directory, "pg_wal", AT_REMOVEDIR);
    rmdir(data_dir);
}

static void make_directory(void)
{
    assert(mkdtemp(data_dir));
    directory = open(data_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    assert(directory >= 0 && mkdirat(directory, "pg_wal", 0700) == 0);
    atexit(remove_directory);
}

static void write_file(const char *name, const uint8_t *bytes, size_t n, size_t size)
{
    int fd = openat(directory, name, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    assert(fd >= 0 && file_write_all(fd, bytes, n) && ftruncate(fd, (off_t)size) == 0);
    close(fd);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const uint8_t *nul = memchr(data, '\0', size);
    size_t history = nul ? (size_t)(nul - data) : size, skipped = nul ? history + 1 : size;
    if (directory < 0)
        make_directory();
    write_file(HISTORY, data, history, history);
    write_file(SEGMENT, data + skipped, size - skipped, SEGMENT_BYTES);

    struct wal_reader *r = wal_reader_open(data_dir, TIMELINE);
    assert(r && r->segment_bytes == SEGMENT_BYTES && r->page_bytes <= WAL_PAGE_MAX);
    assert(r->n_timelines >= 1 && r->n_timelines <= WAL_TIMELINES_MAX);
    assert(r->timelines[r->n_timelines - 1].begin == wal_reader_find_fork(data_dir, TIMELINE));

    lsn_t end = wal_reader_walk(r, FIRST_RECORD, UINT64_MAX);
    assert(end >= FIRST_RECORD && end <= UINT64_C(2) * SEGMENT_BYTES && end % sizeof(uint64_t) == 0);
    assert(wal_reader_walk(r, FIRST_RECORD, end) == end);
    assert(wal_reader_walk(r, FIRST_RECORD, FIRST_RECORD + 1) <= end);
    assert(!r->failed);
    wal_reader_close(r);
    return 0;
}
