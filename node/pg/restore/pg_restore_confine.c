#include "node/pg/restore/pg_restore_confine.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mesh/io/util/file.h"
#include "mesh/io/util/file_tree.h"
#include "mesh/io/util/listing.h"
#include "mesh/io/util/lsn.h"
#include "node/pg/datadir/pg_remove.h"

/* These are offsets and values from xlog_internal.h and xlogrecord.h. */
enum { PAGE_HEADER = 24, LONG_EXTRA = 16, ADDRESS = 8, REMAINING = 16, FILE_SIZE = 32, PAGE_SIZE = 36 };
enum { INFO = 16, RMID = 17, CRC = 20, HEADER = 24, RM_TBLSPC = 5, ORIGIN = 253, DATA_LONG = 254 };

/* Positions count the bytes of a segment without its short page headers. */
struct segment {
    uint8_t *bytes;
    size_t usable, end; /* of a page, and of the segment */
    bool is_changed, checks;
    struct problem conflict;
};

/* ---- locations in use ---- */

/* Returns the position at which the backup begins, or 0.  Recovery renames the label once it has read it. */
static lsn_t read_backup_start(void)
{
    char label[128], text[24];
    lsn_t start;

    if (file_tree_read_start("backup_label", label, sizeof label) < 0)
        file_tree_read_start("backup_label.old", label, sizeof label);
    return sscanf(label, "START WAL LOCATION: %23s", text) == 1 && lsn_parse(text, &start) ? start : 0;
}

static bool is_own_location(const char *location)
{
    struct stat wanted, st;
    bool is_own = false;

    if (stat(location, &wanted) < 0)
        return false;

    struct listing links = listing_open(".", "pg_tblspc");
    for (const char *oid; !is_own && (oid = listing_next(&links));)
        is_own =
            fstatat(links.fd, oid, &st, 0) == 0 && st.st_dev == wanted.st_dev && st.st_ino == wanted.st_ino;
    return listing_close(&links) && is_own;
}

static void check_location(lsn_t at, const char *location, struct problem *conflict)
{
    char version[24];
    bool is_used = false;

    /* A record from before the backup is not replayed. */
    if (at < read_backup_start() || is_own_location(location))
        return;

    pg_remove_read_prefix(".", version);
    struct listing entries = listing_open(location, "");
    for (const char *name; !is_used && (name = listing_next(&entries));)
        is_used = strncmp(name, version, strlen(version)) == 0;

    if (!listing_close(&entries) && !pg_used_is_out_of_reach(errno))
        problem_fact(conflict, "the WAL creates a tablespace in %s, which could not be listed: %s", location,
                     strerror(errno));
    else if (is_used)
        problem_fact(
            conflict,
            "the WAL creates a tablespace in %s, which is in use: use a later backup or another host",
            location);
}

/* ---- the records ---- */

static uint8_t *find_byte(const struct segment *s, size_t at)
{
    at = at < s->end ? at : s->end - 1;
    return s->bytes + at + (at / s->usable + 1) * PAGE_HEADER;
}

static uint32_t read_word(const uint8_t *at)
{
    uint32_t word;
    memcpy(&word, at, sizeof word);
    return word;
}

/* A CRC is linear, so it can be corrected without the parts of the record that lie in other segments.  Returns false if
 * the record creates a tablespace whose location begins in the next segment. */
static bool confine_record(struct segment *s, size_t start, size_t length)
{
    size_t at = start + HEADER, end = start + length;
    if (at > s->end || *find_byte(s, start + RMID) != RM_TBLSPC || *find_byte(s, start + INFO) >> 4 != 0)
        return true;
    at += *find_byte(s, at) == ORIGIN ? 3 : 0;
    size_t data = at + (*find_byte(s, at) == DATA_LONG ? 5 : 2), location = data + sizeof(uint32_t);
    if (location >= s->end || location >= end || *find_byte(s, location) != '/' ||
        (data == at + 2 ? *find_byte(s, at + 1) != end - data : end - data > UINT16_MAX))
        return location < s->end;
    uint64_t lsn; /* A recycled file ends in old pages, so the page's own header is asked. */
    memcpy(&lsn, find_byte(s, location - location % s->usable) - PAGE_HEADER + ADDRESS, sizeof lsn);
    lsn += PAGE_HEADER + location % s->usable;

    char path[PATH_MAX] = "";
    for (size_t i = 0; location + i + 1 < end && i + 1 < sizeof path; i++)
        path[i] = (char)*find_byte(s, location + i);
    dprintf(STDOUT_FILENO, "%llu %s\n", (unsigned long long)lsn, path);
    if (s->checks)
        check_location(lsn, path, &s->conflict);

    uint32_t crc = '/';
    for (size_t bit = 0; bit < 8 * (end - location + CRC); bit++)
        crc = crc >> 1 ^ (crc & 1 ? 0x82F63B78 : 0);
    crc ^= read_word(find_byte(s, start + CRC));
    memcpy(find_byte(s, start + CRC), &crc, sizeof crc);
    *find_byte(s, location) = '\0';
    return s->is_changed = true;
}

/* Each page is read on its own, because a crash can leave a record unfinished. */
static bool confine_pages(struct segment *s)
{
    bool ok = true;
    size_t continued = read_word(s->bytes + REMAINING);
    for (size_t before = 8; before <= 16; before += 8) /* The segment may begin within a record's header. */
        ok &= confine_record(s, LONG_EXTRA - before, before + continued);

    for (size_t page = 0; page < s->end; page += s->usable) {
        size_t at = page < LONG_EXTRA ? LONG_EXTRA : page;
        size_t rest = read_word(find_byte(s, page) - PAGE_HEADER + REMAINING);

        at += (rest + 7) / 8 * 8;
        while (at < page + s->usable) {
            size_t length = read_word(find_byte(s, at));
            if (length < HEADER)
                break;
            ok &= confine_record(s, at, length);
            at += (length + 7) / 8 * 8;
        }
    }
    return ok;
}

bool pg_restore_confine(const char *path, bool rewrites, bool checks, struct problem *err)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    size_t size = (size_t)lseek(fd, 0, SEEK_END);
    struct segment s = {.bytes = mmap(NULL, size + 1, PROT_READ | PROT_WRITE, MAP_PRIVATE, fd, 0),
                        .checks = checks};
    if (s.bytes == MAP_FAILED)
        return problem_fact(err, "could not read \"%s\": %s", path, strerror(errno));
    /* PostgreSQL does not replay a file that has no such header. */
    size_t page = size > 1024 && read_word(s.bytes + FILE_SIZE) == size ? read_word(s.bytes + PAGE_SIZE) : 0;
    s.usable = page - PAGE_HEADER;
    s.end = page >= 1024 ? size / page * s.usable : 0;
    bool ok = s.end == 0 || confine_pages(&s) || !rewrites ||
              problem_fact(err, "CREATE TABLESPACE at the end of a WAL segment cannot be replayed in a copy");
    ok = ok && (!s.conflict.fact[0] || problem_fact(err, "%s", s.conflict.fact));
    ok = ok && (!s.is_changed || !rewrites || file_replace_at_once(path, s.bytes, size, 0600, err));
    munmap(s.bytes, size + 1);
    close(fd);
    return ok;
}
