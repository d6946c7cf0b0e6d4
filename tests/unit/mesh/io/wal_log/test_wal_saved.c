/* A saved log has the WAL of one history, and a damaged header or a wrong length is always noticed. */
#include <fcntl.h>

#include "mesh/io/wal_log/wal_saved.h"
#include "tests/unit/support/scratch.h"
#include "tests/unit/support/suite.h"

static struct wal_saved saved;
static int fd;

static void add(uint32_t timeline, lsn_t from, const char *bytes, lsn_t record_end)
{
    const struct wal_piece piece = {.from = {timeline, timeline, from},
                                    .to = from + strlen(bytes),
                                    .record_end = record_end,
                                    .bytes = (const uint8_t *)bytes};

    ck_assert(wal_saved_add(fd, &saved, &piece, NULL));
}

static void make_file(void)
{
    scratch_open();
    fd = open(scratch_path("saved"), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    add(1, 100, "aaaaaa", 106);
    add(2, 106, "bbbb", 110);
    add(4, 104, "cc", 0);
    add(4, 106, "ccc", 107);
    add(5, 107, "d", 0);
    ck_assert(!wal_saved_read_header(fd, &(struct wal_saved){0}, NULL));
    ck_assert(wal_saved_finish(fd, &saved, NULL));
}

START_TEST(abandoned_wal_and_incomplete_records_are_left_out)
{
    char bytes[16] = "";

    ck_assert(wal_saved_read_header(fd, &saved, NULL));
    ck_assert(wal_saved_read(fd, &saved, saved.begins[0], saved.end, (uint8_t *)bytes, NULL));
    ck_assert_str_eq(bytes, "aaaaccc");
    ck_assert_uint_eq(saved.n, 2);
    ck_assert_uint_eq(wal_saved_find_timeline(&saved, 104), 1);
    ck_assert_uint_eq(wal_saved_find_timeline(&saved, 105), 4);
}
END_TEST

START_TEST(damage_is_noticed)
{
    struct wal_saved found;

    for (size_t i = 0; i < sizeof saved; i++) {
        found = saved;
        ((uint8_t *)&found)[i] ^= 1;
        ck_assert(pwrite(fd, &found, sizeof found, 0) == sizeof found &&
                  !wal_saved_read_header(fd, &found, NULL));
    }

    ck_assert(pwrite(fd, &saved, sizeof saved, 0) == sizeof saved && wal_saved_read_header(fd, &found, NULL));
    ck_assert(ftruncate(fd, sizeof saved + 6) == 0 && !wal_saved_read_header(fd, &found, NULL));
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("wal_saved");
    TCase *files = suite_case(suite, "files");

    tcase_add_checked_fixture(files, make_file, scratch_close);
    tcase_add_test(files, abandoned_wal_and_incomplete_records_are_left_out);
    tcase_add_test(files, damage_is_noticed);
    return suite_run(suite);
}
