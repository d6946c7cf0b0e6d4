/* Reading /proc/PID, also of a process whose name looks like the fields that follow it. */
#include "mesh/io/system/procfs.h"
#include "tests/unit/support/suite.h"

#include <limits.h>
#include <sys/prctl.h>
#include <unistd.h>

START_TEST(a_running_process_is_read)
{
    struct procfs_stat self, parent;
    struct stat here, proc;
    char text[8];
    ck_assert_int_eq(prctl(PR_SET_NAME, "a) Z 1 (b"), 0);
    ck_assert(procfs_read_stat(getpid(), &self) && procfs_read_stat(getppid(), &parent));
    ck_assert(self.state == 'R' && self.parent == getppid());
    ck_assert(parent.start_ticks > 0 && self.start_ticks >= parent.start_ticks);
    ck_assert_uint_eq(procfs_read(getpid(), "comm", text, sizeof text), sizeof text - 1);
    ck_assert_str_eq(text, "a) Z 1 ");
    ck_assert(!procfs_read_link(getpid(), "exe", text, sizeof text));
    ck_assert(stat(".", &here) == 0 && stat("/proc", &proc) == 0);
    ck_assert(procfs_works_in(getpid(), &here) && !procfs_works_in(getpid(), &proc));
}
END_TEST

START_TEST(a_process_that_is_gone_gives_nothing)
{
    struct procfs_stat gone;
    char text[64] = "stale";
    ck_assert(!procfs_read_stat(INT_MAX, &gone));
    ck_assert(procfs_read(INT_MAX, "comm", text, sizeof text) == 0 && text[0] == '\0');
    ck_assert(!procfs_read_link(INT_MAX, "exe", text, sizeof text));
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("procfs");
    TCase *tcase = suite_case(suite, "read");
    tcase_add_test(tcase, a_running_process_is_read);
    tcase_add_test(tcase, a_process_that_is_gone_gives_nothing);
    return suite_run(suite);
}
