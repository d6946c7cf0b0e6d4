/* CREATE TABLESPACE loses its location and keeps a valid CRC, wherever it lies in a page or a segment. */
// LINK: node/pg/restore/pg_restore_confine.c node/pg/datadir/pg_remove.c
#include "node/pg/restore/pg_restore_confine.h"
#include "tests/unit/support/suite.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "mesh/io/util/file.h"

enum {
    PAGE = 8192,
    SEGMENT = 4 * PAGE,
    RECORD = 24 + 2 + 4 + sizeof "/srv/space",
    HEAP = 10,
    TABLESPACE = 5
};

static uint8_t wal[2 * SEGMENT];
static size_t end;

static void put_word(uint8_t *at, uint32_t word)
{
    memcpy(at, &word, sizeof word);
}

static uint32_t add_crc(uint32_t crc, const uint8_t *bytes, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        crc ^= bytes[i];
        for (int bit = 0; bit < 8; bit++)
            crc = crc >> 1 ^ (crc & 1 ? 0x82F63B78 : 0);
    }
    return crc;
}

static void append_record(uint8_t rmid, uint32_t length, const char *location)
{
    static uint8_t record[SEGMENT];
    memset(record, 0, sizeof record);
    put_word(record, length);
    record[17] = rmid;
    record[24] = 255;
    record[25] = RECORD - 26;
    memcpy(record + 30, location, sizeof "/srv/space");
    put_word(record + 20, ~add_crc(add_crc(~0U, record + 24, length - 24), record, 20));
    for (uint32_t i = 0; i < length; i++) {
        if (end % PAGE == 0) {
            put_word(wal + end + 16, i ? length - i : 0);
            end += end % SEGMENT ? 24 : 40;
        }
        wal[end++] = record[i];
    }
    end = (end + 7) / 8 * 8;
}

/* The record between two others that merely look like it begins at `start`. */
static void write_wal(size_t start, const char *location)
{
    memset(wal, 0, sizeof wal);
    for (size_t at = 0; at < sizeof wal; at += SEGMENT) {
        put_word(wal + at + 32, SEGMENT);
        put_word(wal + at + 36, PAGE);
    }
    end = 0;
    append_record(HEAP, (uint32_t)(start - 40 - (start - 1) / PAGE * 24), "/srv/space");
    ck_assert_uint_eq(end, start);
    append_record(TABLESPACE, RECORD, location);
    append_record(HEAP, RECORD, "/srv/space");
}

static bool confine(const uint8_t *from, uint8_t *to)
{
    char path[] = "/tmp/pgmesh-confine.XXXXXX";
    size_t n;
    int fd = mkstemp(path);
    ck_assert(file_write_all(fd, from, SEGMENT));
    bool ok = pg_restore_confine(path, true, false, NULL);
    ck_assert(pread(fd, to, SEGMENT, 0) == SEGMENT &&
              memcmp(to, from, SEGMENT) == 0); /* as a link would see it */
    char *bytes = file_read(path, FILE_ANYBODYS, SEGMENT, &n, NULL);
    memcpy(to, bytes, SEGMENT);
    free(bytes);
    close(fd);
    unlink(path);
    return ok;
}

START_TEST(the_location_is_removed)
{
    static uint8_t made[sizeof wal];
    size_t start = (_i < 8 ? PAGE : SEGMENT) - (size_t)(_i % 8) * 8;
    write_wal(start, "/srv/space");
    bool ok = confine(wal, made) && confine(wal + SEGMENT, made + SEGMENT);
    write_wal(start, "\0srv/space");
    ck_assert(ok == (start != SEGMENT - 24));
    ck_assert(!ok || memcmp(made, wal, sizeof wal) == 0);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("pg_restore_confine");
    tcase_add_loop_test(suite_case(suite, "pg_restore_confine"), the_location_is_removed, 0, 16);
    return suite_run(suite);
}
