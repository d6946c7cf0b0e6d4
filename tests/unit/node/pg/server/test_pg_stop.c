/* For which archive_command a planned stop waits while everybody still writes. */
// LINK: node/pg/server/pg_stop.c node/fence/fence_page.c
#define _GNU_SOURCE /* syscall */
#include "node/pg/server/pg_drain.h"
#include "node/pg/server/pg_stop.h"

#include "node/pg/state/hand_state.h"
#include "node/pg/server/pg_conn.h"
#include "node/pg/server/pg_conn_cache.h"
#include "node/pg/server/pg_process.h"
#include "tests/unit/support/suite.h"

#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

static struct hand hand;
static pid_t archiver;
static int waits;

/* It, and the command that it has begun. */
int fence_list(const struct fence *f, pid_t *pids, int max)
{
    char path[64];
    int command = 0;
    (void)f, (void)max;
    snprintf(path, sizeof path, "/proc/%d/task/%d/children", (int)archiver, (int)archiver);
    FILE *children = fopen(path, "re");
    bool runs = children && fscanf(children, "%d", &command) == 1;
    if (children)
        fclose(children);
    pids[0] = archiver;
    pids[1] = command;
    return 1 + runs;
}
void pg_drain_transactions(struct hand *h)
{
    (void)h;
}
bool hand_wait(struct hand *h, int fd, short events, int timeout_ms)
{
    struct pollfd p = {.fd = fd, .events = events};
    (void)h;
    waits++;
    return poll(&p, 1, timeout_ms) >= 0;
}
int64_t hand_ms_since(instant t)
{
    return span_to_ms(instant_elapsed_most(fence_now(), t));
}

static pid_t begin(const char *title, const char *command)
{
    pid_t pid = fork();
    if (pid == 0) {
        setpgid(0, 0);
        execl("/bin/sh", title, "-c", command, NULL);
        _exit(127);
    }
    setpgid(pid, pid);
    return pid;
}

static void end(pid_t pid)
{
    kill(-pid, SIGKILL);
    waitpid(pid, NULL, 0);
}

static const struct await_row {
    const char *name, *title, *command;
    bool crashed, waits;
} await_rows[] = {
    {"one that ends", "postgres: archiver archiving 000000010000000000000007", "sleep 0.3; exec sleep 60",
     false, true},
    {"behind a cluster_name", "postgres: 15/main: archiver ", "sleep 0.3; exec sleep 60", false, true},
    {"another process's", "postgres: logger ", "sleep 60; :", false, false},
    {"one whose server has crashed", "postgres: archiver ", "sleep 60; :", true, false},
};

START_TEST(a_command_is_waited_for_as_long_as_its_server_lives)
{
    const struct await_row *r = &await_rows[_i];
    pid_t pids[2], server = begin("postgres", "exec sleep 60");
    archiver = begin(r->title, r->command);
    while (fence_list(NULL, pids, 2) < 2)
        poll(NULL, 0, 1);
    hand.postmaster_fd = (int)syscall(SYS_pidfd_open, server, 0);
    ck_assert_int_ge(hand.postmaster_fd, 0);
    if (r->crashed)
        end(server);
    pg_stop_await_archive(&hand);
    EXPECT((waits > 0) == r->waits, r);
    EXPECT(!r->waits || fence_list(NULL, pids, 2) == 1, r);
    end(archiver);
    if (!r->crashed)
        end(server);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("stop");
    tcase_add_loop_test(suite_case(suite, "archive"), a_command_is_waited_for_as_long_as_its_server_lives, 0,
                        ROWS(await_rows));
    return suite_run(suite);
}

/* ---- not called here ------------------------------------------------------------------------------------------------------ */

#define NEVER(declaration) \
    declaration \
    { \
        abort(); \
    }
// clang-format off
#pragma GCC diagnostic ignored "-Wunused-parameter"
NEVER(bool fence_has(const struct fence *f, pid_t pid))
NEVER(void fence_attach(struct fence *f, const char *cgroup, const char *data_dir))
NEVER(bool fence_kill(const struct fence *f, int wait_ms))
NEVER(void hand_phase(struct hand *h, enum pg_phase phase))
NEVER(enum pg_phase hand_phase_now(struct hand *h))
NEVER(void hand_progress(struct hand *h, enum pg_progress progress, const char *fmt, ...))
NEVER(bool pg_config_parse_application(const char *text, char member[static NAME_SIZE], dir_id *dir))
NEVER(bool pg_conn_bool(const PGresult *r, int row, const char *column))
NEVER(bool pg_conn_command(struct hand *h, PGconn *c, const char *sql, int timeout_ms, bool worker))
NEVER(lsn_t pg_conn_lsn(const PGresult *r, int row, const char *column))
NEVER(uint64_t pg_conn_number(const PGresult *r, int row, const char *column))
NEVER(PGconn *pg_conn_open_former(struct hand *h, pid_t server, int timeout_ms, struct problem *err))
NEVER(PGresult *pg_conn_query(struct hand *h, PGconn *c, const char *sql, int timeout_ms, bool worker))
NEVER(const char *pg_conn_text(const PGresult *r, int row, const char *column))
NEVER(void *pg_conn_cache_control(struct hand *h))
NEVER(void pg_conn_cache_forget(struct hand *h))
NEVER(bool pg_process_control(struct hand *h, struct pg_control *out, struct problem *err))
NEVER(bool pg_process_kill(struct hand *h, int wait_ms))
NEVER(void pg_process_look(struct hand *h))
NEVER(pid_t pg_process_server(struct hand *h))
