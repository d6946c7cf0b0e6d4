#include "node/pg/warm/pg_warm_cache.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "mesh/io/util/listing.h"
#include "node/pg/state/hand_state.h"

enum {
    DEFAULT_TABLESPACE = 1663,
    GLOBAL_TABLESPACE = 1664,
    CHUNK_BYTES = PG_WARM_CHUNK_PAGES * PG_WARM_PAGE_BYTES,
    SEGMENT_CHUNKS = (1 << 30) / CHUNK_BYTES,
    KERNEL_PAGE_MIN = 4096
};

/* A tablespace has a directory for each major version, whose name also includes the catalog version. */
static bool find_in_tablespace(struct hand *h, const struct pg_warm_chunk *chunk,
                               char out[static FILE_PATH_SIZE])
{
    char space[FILE_PATH_SIZE], prefix[24];
    if (!hand_path(space, h->config->data_dir, "pg_tblspc/%u", chunk->tablespace))
        return false;

    struct listing entries = listing_open(space, "");
    bool found = false;
    snprintf(prefix, sizeof prefix, "PG_%u_", hand_sample(h).version / 10000);
    for (const char *name; !found && (name = listing_next(&entries));)
        if (strncmp(name, prefix, strlen(prefix)) == 0)
            found = hand_path(out, space, "%s/%u", name, chunk->database);

    errno = ENOENT;
    return listing_close(&entries) && found;
}

static bool find_directory(struct hand *h, const struct pg_warm_chunk *chunk, char out[static FILE_PATH_SIZE])
{
    if (chunk->tablespace == GLOBAL_TABLESPACE)
        return hand_path(out, h->config->data_dir, "global");
    if (chunk->tablespace == DEFAULT_TABLESPACE)
        return hand_path(out, h->config->data_dir, "base/%u", chunk->database);
    return find_in_tablespace(h, chunk, out);
}

static int open_segment(struct hand *h, const struct pg_warm_chunk *chunk)
{
    char directory[FILE_PATH_SIZE], path[FILE_PATH_SIZE], suffix[16] = "";
    if (chunk->number >= SEGMENT_CHUNKS)
        snprintf(suffix, sizeof suffix, ".%u", chunk->number / SEGMENT_CHUNKS);

    if (!find_directory(h, chunk, directory) || !hand_path(path, directory, "%u%s", chunk->relation, suffix))
        return -1;

    /* mmap() would update the access time while it locks our address space, so a hung disk would stop every thread.  Only
     * the file's owner may prevent that. */
    int flags = O_RDONLY | O_CLOEXEC | O_NONBLOCK;
    int fd = open(path, flags | O_NOATIME);
    return fd < 0 && errno == EPERM ? open(path, flags) : fd;
}

static off_t find_offset(const struct pg_warm_chunk *chunk)
{
    return (off_t)(chunk->number % SEGMENT_CHUNKS) * CHUNK_BYTES;
}

static uint32_t find_uncached(int fd, off_t offset)
{
    unsigned char cached[CHUNK_BYTES / KERNEL_PAGE_MIN] = {0};
    void *map = mmap(NULL, CHUNK_BYTES, PROT_NONE, MAP_SHARED, fd, offset);
    if (map != MAP_FAILED) {
        mincore(map, CHUNK_BYTES, cached);
        munmap(map, CHUNK_BYTES);
    }

    uint32_t pages = 0;
    off_t size = lseek(fd, 0, SEEK_END), kernel_page = sysconf(_SC_PAGESIZE);
    for (off_t at = 0; at < CHUNK_BYTES && offset + at < size; at += KERNEL_PAGE_MIN)
        if (!(cached[at / kernel_page] & 1))
            pages |= 1U << (at / PG_WARM_PAGE_BYTES);
    return pages;
}

uint32_t pg_warm_cache_find_missing(struct hand *h, const struct pg_warm_chunk *chunk)
{
    uint32_t missing = 0;

    /* mincore() tells the truth only to a user who could write the file. */
    hand_files_as_postgres(h, true);
    int fd = open_segment(h, chunk);
    if (fd >= 0) {
        missing = chunk->pages & find_uncached(fd, find_offset(chunk));
        close(fd);
    } else if (errno != ENOENT) {
        missing = chunk->pages;
    }
    hand_files_as_postgres(h, false);
    return missing;
}

int64_t pg_warm_cache_count_bytes(uint32_t pages)
{
    if (pages == 0)
        return 0;
    return (int64_t)(PG_WARM_CHUNK_PAGES - __builtin_clz(pages) - __builtin_ctz(pages)) * PG_WARM_PAGE_BYTES;
}

bool pg_warm_cache_load(struct hand *h, const struct pg_warm_chunk *chunk, uint32_t pages)
{
    static char discarded[CHUNK_BYTES];

    hand_files_as_postgres(h, true);
    int fd = open_segment(h, chunk);
    hand_files_as_postgres(h, false);
    if (fd < 0)
        return false;

    /* A plain read can be timed, and also fills the cache of ZFS.  Readahead would escape the pacing. */
    off_t offset = find_offset(chunk) + (off_t)__builtin_ctz(pages) * PG_WARM_PAGE_BYTES;
    posix_fadvise(fd, 0, 0, POSIX_FADV_RANDOM);
    bool ok = pread(fd, discarded, (size_t)pg_warm_cache_count_bytes(pages), offset) > 0;

    close(fd);
    return ok;
}
