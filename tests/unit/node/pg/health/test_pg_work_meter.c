/* An NFS mount is measured by its own requests. */
// LINK: node/pg/health/pg_work_meter.c
#define _GNU_SOURCE
#include "node/pg/health/pg_work_meter.h"

#include <sys/sysmacros.h>

#include "tests/unit/support/scratch.h"
#include "tests/unit/support/suite.h"

START_TEST(only_the_requests_of_that_mount_count)
{
    scratch_text("mountinfo", "21 1 0:5 / /tank rw - zfs tank rw\n"
                              "22 1 0:50 / /pg rw - autofs systemd-1 rw\n"
                              "23 22 0:51 / /pg rw shared:7 - nfs4 filer:/pg rw\n"
                              "24 1 0:52 / /pg2 rw - nfs filer:/backup rw\n");
    scratch_text("mountstats", "device systemd-1 mounted on /pg with fstype autofs\n"
                               "device filer:/pg mounted on /pg with fstype nfs4 statvers=1.1\n"
                               "\tper-op statistics\n"
                               "\t        READ: 1 1 0 10 200 7 7 7 0\n"
                               "\t       WRITE: 20 20 0 3000 40 7 7 7 0\n"
                               "\t      COMMIT: 300 300 0 1 2 7 7 7 0\n"
                               "\tLAYOUTCOMMIT: 9 9 0 9 9 7 7 7 0\n"
                               "\n"
                               "device filer:/backup mounted on /pg2 with fstype nfs statvers=1.1\n"
                               "\t       WRITE: 9 9 0 9 9 7 7 7 0\n");

    struct pg_work_disk disk = {0};
    ck_assert(!pg_work_meter_read_nfs(&disk, makedev(0, 5), scratch));
    ck_assert(pg_work_meter_read_nfs(&disk, makedev(0, 51), scratch));
    ck_assert_uint_eq(disk.operations, 321);
    ck_assert_uint_eq(disk.writes, 320);
    ck_assert_uint_eq(disk.bytes, 3253);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("pg_work_meter");
    TCase *tcase = suite_case(suite, "NFS");
    tcase_add_checked_fixture(tcase, scratch_open, scratch_close);
    tcase_add_test(tcase, only_the_requests_of_that_mount_count);
    return suite_run(suite);
}
