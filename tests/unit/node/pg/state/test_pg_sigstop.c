/* Was a PostgreSQL that does not answer halted by a signal?  Real processes, listed as a cgroup lists them. */
// LINK: node/pg/state/pg_sigstop.c
// LINK: node/fence/fence.c
// LINK: node/fence/fence_page.c
#include "node/pg/state/pg_sigstop.h"
#include "tests/unit/support/suite.h"

#include <signal.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

enum { PROCESSES = 3 };

/* All wait in pause(); `signals[i]` is what number i then gets, 0: nothing. */
static bool look_at(const int signals[], int n)
{
    struct fence f = {.cgroup = "/tmp/pgmesh-halt-XXXXXX"};
    char list[FENCE_PATH + 16];
    pid_t pids[PROCESSES];
    ck_assert_ptr_nonnull(mkdtemp(f.cgroup));
    snprintf(list, sizeof list, "%s/cgroup.procs", f.cgroup);
    FILE *procs = fopen(list, "w");
    ck_assert_ptr_nonnull(procs);
    for (int i = 0; i < n; i++) {
        siginfo_t seen;
        pids[i] = fork();
        if (pids[i] == 0)
            for (;;)
                pause();
        fprintf(procs, "%d\n", (int)pids[i]);
        if (signals[i] && kill(pids[i], signals[i]) ==
                              0) /* one that was killed stays as it is when nobody has waited for it */
            ck_assert_int_eq(waitid(P_PID, (id_t)pids[i], &seen, WEXITED | WSTOPPED | WNOWAIT), 0);
    }
    fclose(procs);
    bool halted = pg_sigstop_look(&f);
    for (int i = 0; i < n; i++) {
        kill(pids[i], SIGKILL);
        waitpid(pids[i], NULL, 0);
    }
    unlink(list);
    rmdir(f.cgroup);
    return halted;
}

static const struct row {
    const char *name;
    int n, signals[PROCESSES];
    bool halted;
} rows[] = {
    {"all of them", 3, {SIGSTOP, SIGSTOP, SIGSTOP}, true},
    {"one goes on", 3, {SIGSTOP, 0, SIGSTOP}, false},
    {"none", 3, {0}, false},
    {"one was killed, the others are halted", 3, {SIGSTOP, SIGKILL, SIGSTOP}, true},
    {"nobody is there", 0, {0}, false},
};

START_TEST(looks)
{
    const struct row *row = &rows[_i];
    EXPECT_INT(look_at(row->signals, row->n), row->halted, row);
}
END_TEST

START_TEST(without_a_cgroup_nothing_is_said)
{
    struct fence ladder = {0};
    ck_assert(!pg_sigstop_look(&ladder));
}
END_TEST

static instant at(int ms)
{
    return instant_add((instant){1000, 1000}, span_ms(ms));
}

/* Looks at these times, each of which finds all halted. */
static bool told_after(const int ms[], int n)
{
    struct pg_halt halt = {0};
    bool told = false;
    for (int i = 0; i < n; i++)
        told = pg_sigstop_due(&halt, at(ms[i])) && pg_sigstop_note(&halt, true);
    return told;
}

START_TEST(three_in_a_row)
{
    static const int in_a_row[] = {0, 100, 200}, two[] = {0, 100}, many_threads[] = {0, 10, 20, 100, 110};
    static const int long_between[] = {0, 100, 900}, then_on[] = {0, 100, 900, 1000, 1100};
    ck_assert(told_after(in_a_row, 3));
    ck_assert(!told_after(two, 2));
    ck_assert(!told_after(many_threads, 5));
    ck_assert(!told_after(long_between, 3));
    ck_assert(told_after(then_on, 5));
    struct pg_halt halt = {0};
    pg_sigstop_note(&halt, true);
    pg_sigstop_note(&halt, true);
    ck_assert(!pg_sigstop_note(&halt, false));
    ck_assert(!pg_sigstop_note(&halt, true));
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("pg_halt");
    TCase *tcase = suite_case(suite, "halt");
    tcase_add_loop_test(tcase, looks, 0, ROWS(rows));
    tcase_add_test(tcase, without_a_cgroup_nothing_is_said);
    tcase_add_test(tcase, three_in_a_row);
    return suite_run(suite);
}
