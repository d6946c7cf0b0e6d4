/* A clone's check for free space, on a disk that cannot be measured. */
// LINK: node/pg/*.c node/pg/*/*.c node/connect/*.c node/fence/fence.c node/fence/fence_page.c
#include <errno.h>
#include <sys/statvfs.h>

#include "node/pg/clone/pg_clone_check.h"
#include "tests/unit/support/suite.h"

static int disk_error;

int statvfs(const char *file, struct statvfs *buf)
{
    (void)file;
    *buf = (struct statvfs){.f_frsize = 4096, .f_bavail = 1 << 20};
    errno = disk_error;
    return disk_error == 0 ? 0 : -1;
}

static const struct row {
    const char *name;
    int error;
    bool fits;
} rows[] = {{"enough room", 0, true}, {"a failing disk", EIO, false}, {"one that never tells", ENOSYS, true}};

START_TEST(a_failed_measurement_is_no_room)
{
    static const struct pg_source source = {.bytes = 1 << 20};
    static const struct pg_dir_copy copy = {.root = "/", .fresh = "/"};
    const struct row *row = &rows[_i];
    char why[PG_SOURCE_WHY];

    disk_error = row->error;
    EXPECT_INT(pg_clone_check_fits(&source, &copy, why, sizeof why), row->fits, row);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("pg_clone_check");

    tcase_add_loop_test(suite_case(suite, "all"), a_failed_measurement_is_no_room, 0, ROWS(rows));
    return suite_run(suite);
}
