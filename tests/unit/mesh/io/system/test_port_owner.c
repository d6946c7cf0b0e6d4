/* Whose server listens: sockets and ports of this very process, and how owners are called. */
#define _GNU_SOURCE
#include "mesh/io/system/port_owner.h"
#include "tests/unit/support/suite.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sched.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

static const struct name_row {
    const char *name, *program, *directory, *arguments, *wanted;
} names[] = {
    {"Debian's, by its directory", "postgres", "/var/lib/postgresql/15/main",
     "/usr/lib/postgresql/15/bin/postgres\n-D\n/var/lib/postgresql/15/main\n", "Debian's cluster 15/main"},
    {"Debian's, working as another user", "postgres", "",
     "/usr/lib/postgresql/16/bin/postgres\n-D\n/var/lib/postgresql/16/orders\n",
     "Debian's cluster 16/orders"},
    {"Debian's, with its data elsewhere", "postgres", "/srv/data",
     "postgres\n-D\n/srv/data\n-c\nconfig_file=/etc/postgresql/17/main/postgresql.conf\n",
     "Debian's cluster 17/main"},
    {"another member", "postgres", "/srv/pg/b",
     "/usr/lib/postgresql/15/bin/postgres\n-D\n/srv/pg/b\n-c\nconfig_file=/srv/pg/b/pgmesh.conf\n",
     "another pgmesh member, in /srv/pg/b"},
    {"another member in Debian's folder", "postgres", "/var/lib/postgresql/15/mesh",
     "postgres\n-D\n/var/lib/postgresql/15/mesh\n-c\nconfig_file=/var/lib/postgresql/15/mesh/pgmesh.conf\n",
     "another pgmesh member, in /var/lib/postgresql/15/mesh"},
    {"any PostgreSQL", "postgres", "/srv/pg", "postgres\n", "another PostgreSQL, in /srv/pg"},
    {"one of which nothing is to be seen", "postgres", "", "", "another PostgreSQL (process 812)"},
    {"no PostgreSQL", "pgbouncer", "/", "pgbouncer\n/etc/pgbouncer.ini\n", "pgbouncer (process 812)"},
    {"no name", "", "", "", "another program (process 812)"},
};

START_TEST(owners_have_names)
{
    const struct name_row *row = &names[_i];
    char out[LISTENER_NAME_SIZE];
    port_owner_describe(812, row->program, row->directory, row->arguments, out);
    EXPECT_TEXT(out, row->wanted, row);
}
END_TEST

START_TEST(a_long_directory_is_cut)
{
    char out[LISTENER_NAME_SIZE], directory[300];
    memset(directory, 'x', sizeof directory - 1);
    directory[0] = '/';
    directory[sizeof directory - 1] = '\0';
    port_owner_describe(812, "postgres", directory, "", out);
    ck_assert_ptr_nonnull(strstr(out, "another PostgreSQL, in /xxx"));
    ck_assert_uint_lt(strlen(out), sizeof out);
}
END_TEST

START_TEST(its_arguments_tell_a_member)
{
    char own[512] = "";
    FILE *f = fopen("/proc/self/cmdline", "re"); /* up to the first zero: the program */
    ck_assert_ptr_nonnull(f);
    ck_assert_uint_gt(fread(own, 1, sizeof own - 1, f), 1);
    fclose(f);
    ck_assert(port_owner_was_given(getpid(), own));
    own[strlen(own) - 1] = '\0';
    ck_assert_msg(!port_owner_was_given(getpid(), own), "a part of a word is none");
    ck_assert(!port_owner_was_given(0, "x") && !port_owner_was_given(getpid(), ""));
}
END_TEST

START_TEST(a_socket_file_tells_its_listener)
{
    struct sockaddr_un at = {.sun_family = AF_UNIX};
    char folder[] = "/tmp/pgmesh-listener.XXXXXX";
    ck_assert_ptr_nonnull(mkdtemp(folder));
    snprintf(at.sun_path, sizeof at.sun_path, "%s/s", folder);
    ck_assert_int_eq(port_owner_at(at.sun_path), 0);
    int fd = socket(AF_UNIX, SOCK_STREAM, 0);
    ck_assert_int_eq(bind(fd, (struct sockaddr *)&at, sizeof at), 0);
    ck_assert_int_eq(port_owner_at(at.sun_path), 0); /* the file of a server that is gone looks the same */
    ck_assert_int_eq(listen(fd, 1), 0);
    ck_assert_int_eq(port_owner_at(at.sun_path), getpid());
    close(fd);
    ck_assert_int_eq(port_owner_at(at.sun_path), 0);
    unlink(at.sun_path);
    rmdir(folder);
}
END_TEST

static int listen_at(uint32_t host, uint16_t *port)
{
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(host)};
    socklen_t size = sizeof at;
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    ck_assert_int_eq(bind(fd, (struct sockaddr *)&at, sizeof at), 0);
    ck_assert_int_eq(listen(fd, 1), 0);
    ck_assert_int_eq(getsockname(fd, (struct sockaddr *)&at, &size), 0);
    *port = ntohs(at.sin_port);
    return fd;
}

static const struct port_row {
    const char *name, *addresses;
    bool taken;
} ports[] = {
    {"all addresses", "*", true},
    {"that one", "127.0.0.1", true},
    {"that one by its name", "localhost", true},
    {"that one among others", " ::1 , 127.0.0.1", true},
    {"another one", "127.0.0.2", false},
    {"none", "", false},
    {"a name is left to PostgreSQL", "db1.example", false},
};

START_TEST(a_port_tells_its_listener)
{
    const struct port_row *row = &ports[_i];
    uint16_t port;
    pid_t who = 0;
    int fd = listen_at(INADDR_LOOPBACK, &port);
    EXPECT_INT(port_owner_takes(row->addresses, port, &who), row->taken, row);
    EXPECT_INT(who, row->taken ? getpid() : 0, row);
    EXPECT(port_owner_is(getpid(), "127.0.0.1", port), row);
    EXPECT(!port_owner_is(getppid(), "127.0.0.1", port), row);
    EXPECT(!port_owner_is(getpid(), "127.0.0.2", port), row);
    EXPECT(!port_owner_is(getpid(), "no address", port), row);
    close(fd);
    EXPECT(!port_owner_takes(row->addresses, port, &who), row);
}
END_TEST

/* The next process gets the number after this one, in this namespace. */
static void number_from(int last)
{
    FILE *f = fopen("/proc/sys/kernel/ns_last_pid", "w");
    if (!f || fprintf(f, "%d", last) < 0 || fclose(f) != 0)
        _exit(10);
}

/* A server whose session has a lower number and still has its socket: 0 when the server is named. */
static int serve_with_a_younger_session(void)
{
    uint16_t port;
    pid_t who = 0;
    int fd = listen_at(INADDR_LOOPBACK, &port);
    number_from(10);
    pid_t session = fork();
    if (session == 0)
        for (;;)
            pause();
    bool taken = port_owner_takes("127.0.0.1", port, &who);
    close(fd);
    return session > getpid() ? 11 : taken && who == getpid() ? 0 : 12;
}

START_TEST(a_session_is_not_taken_for_its_server)
{
    int status = 0;
    pid_t outside = fork();
    if (outside == 0) { /* its children have numbers of their own, the first of which ends with all others */
        if (unshare(CLONE_NEWPID | CLONE_NEWNS) < 0 ||
            mount("none", "/", NULL, MS_REC | MS_PRIVATE, NULL) < 0)
            _exit(0); /* not root: nothing to be seen here */
        pid_t first = fork();
        if (first == 0) {
            if (mount("proc", "/proc", "proc", 0, NULL) < 0)
                _exit(0);
            number_from(100);
            pid_t server = fork();
            if (server == 0)
                _exit(serve_with_a_younger_session());
            waitpid(server, &status, 0);
            _exit(WEXITSTATUS(status));
        }
        waitpid(first, &status, 0);
        _exit(WEXITSTATUS(status));
    }
    waitpid(outside, &status, 0);
    ck_assert_int_eq(WEXITSTATUS(status), 0);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("listener");
    TCase *tcase = suite_case(suite, "listener");
    tcase_add_loop_test(tcase, owners_have_names, 0, ROWS(names));
    tcase_add_test(tcase, a_long_directory_is_cut);
    tcase_add_test(tcase, its_arguments_tell_a_member);
    tcase_add_test(tcase, a_socket_file_tells_its_listener);
    tcase_add_loop_test(tcase, a_port_tells_its_listener, 0, ROWS(ports));
    tcase_add_test(tcase, a_session_is_not_taken_for_its_server);
    return suite_run(suite);
}
