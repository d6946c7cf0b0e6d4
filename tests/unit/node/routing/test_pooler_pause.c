/* A switchover as a real PgBouncer sees it while something on the application's host is broken: nobody stays paused, and
 * its databases lead to the new primary as soon as they can. */
// LINK: node/routing/route_pgbouncer.c node/connect/port_test.c
// LINK: node/routing/pg_pooler.c
// LINK: node/routing/pooler_databases.c
// LINK: node/connect/pg_link.c
#define _GNU_SOURCE
#include "mesh/io/crypto/keys.h"
#include "mesh/io/system/log.h"
#include "node/routing/route_pgbouncer.h"
#include "tests/unit/support/scratch.h"
#include "tests/unit/support/suite.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <grp.h>
#include <libpq-fe.h>
#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>

enum { NOBODY = 65534, DB1 = 1, DB2 };

/* Servers that take connections and never say a word. */
static struct hand_member members[] = {{.id = DB1, .name = "db1", .app = {"127.0.0.1", 0}},
                                       {.id = DB2, .name = "db2", .app = {"127.0.0.2", 0}}};
static int servers[ROWS(members)];
static const uint8_t n_members = ROWS(members);
static struct config config;
static pid_t bouncer;
static const char *watched; /* a database of PgBouncer's */

static void open_servers(void)
{
    for (size_t i = 0; i < ROWS(members); i++) {
        struct sockaddr_in a = {.sin_family = AF_INET, .sin_port = htons(members[0].app.port)};
        socklen_t size = sizeof a;
        ck_assert_int_eq(inet_pton(AF_INET, members[i].app.host, &a.sin_addr), 1);
        servers[i] = socket(AF_INET, SOCK_STREAM, 0);
        ck_assert_int_eq(bind(servers[i], (struct sockaddr *)&a, sizeof a), 0);
        ck_assert_int_eq(listen(servers[i], 8), 0);
        ck_assert_int_eq(getsockname(servers[i], (struct sockaddr *)&a, &size), 0);
        members[i].app.port = ntohs(a.sin_port);
    }
}

/* pgbouncer.ini, with a line `before` what includes the routes or one `behind` it. */
static void write_ini(const char *before, const char *behind)
{
    char text[2048];
    snprintf(text, sizeof text,
             "[pgbouncer]\nlisten_addr =\nlisten_port = 6432\nunix_socket_dir = %s\nlogfile = %s/log\n"
             "auth_type = trust\nauth_file = %s/users\nadmin_users = pgmesh_route\npool_mode = transaction\n"
             "%s\n%%include %s/routes.ini\n%s\n",
             scratch, scratch, scratch, before, scratch, behind);
    scratch_text("pgbouncer.ini", text);
}

/* PgBouncer refuses to run as root. */
static void run_bouncer(void)
{
    int failure[2];
    char byte;
    ck_assert_int_eq(pipe2(failure, O_CLOEXEC), 0);
    bouncer = fork();
    ck_assert_int_ge(bouncer, 0);
    if (bouncer == 0) {
        if (geteuid() != 0 || (setgroups(0, NULL) == 0 && setgid(NOBODY) == 0 && setuid(NOBODY) == 0)) {
            prctl(PR_SET_PDEATHSIG, SIGKILL);
            execlp("pgbouncer", "pgbouncer", "-q", scratch_path("pgbouncer.ini"), (char *)NULL);
        }
        _exit(write(failure[1], "!", 1) == 1 ? 127 : 126);
    }
    close(failure[1]);
    ck_assert_msg(read(failure[0], &byte, 1) == 0, "could not start pgbouncer; is it in PATH?");
    close(failure[0]);
}

static void end_bouncer(void)
{
    kill(bouncer, SIGKILL);
    waitpid(bouncer, NULL, 0);
}

/* A client of a database that only * knows: it waits for a server, and as long as it does PgBouncer shows that database. */
static PGconn *connect_guest(const char *name)
{
    const char *const keys[] = {"host", "port", "user", "password", "dbname", NULL};
    const char *const values[] = {scratch, "6432", "guest", "x", name, NULL};
    PGconn *c = PQconnectStartParams(keys, values, 0);
    PostgresPollingStatusType next = PGRES_POLLING_WRITING;
    while (next == PGRES_POLLING_WRITING) /* until the name is sent */
        next = PQconnectPoll(c);
    ck_assert_int_eq(next, PGRES_POLLING_READING);
    return c;
}

/* One field of what SHOW DATABASES says of the row's database; "" when there is no answer. */
static const char *shown(const char *column)
{
    static char out[128];
    PGconn *c = PQsetdbLogin(NULL, NULL, NULL, NULL, config.route_pgbouncer, NULL, "x");
    PGresult *r = PQexec(c, "SHOW DATABASES");
    out[0] = '\0';
    for (int row = 0; row < PQntuples(r); row++)
        if (strcmp(PQgetvalue(r, row, PQfnumber(r, "name")), watched) == 0)
            snprintf(out, sizeof out, "%s", PQgetvalue(r, row, PQfnumber(r, column)));
    PQclear(r);
    PQfinish(c);
    return out;
}

/* Until it comes true; check's own time limit ends what never does. */
static void await_shown(const char *column, const char *wanted)
{
    while (strcmp(shown(column), wanted) != 0)
        poll(NULL, 0, 20);
}

static void nothing(void)
{
}
static void no_file_can_be_written(void)
{
    ck_assert_int_eq(unlink(scratch_path("routes.ini")), 0);
    ck_assert_int_eq(mkdir(scratch_path("routes.ini"), 0755), 0);
}
static void a_file_can_be_written(void)
{
    ck_assert_int_eq(rmdir(scratch_path("routes.ini")), 0);
}
static void an_unknown_line_before(void)
{
    write_ini("no_such_parameter = 1", "");
}
static void an_unknown_line_behind(void)
{
    write_ini("", "[no_such_section]");
}
static void no_unknown_line(void)
{
    write_ini("", "");
}
static void a_restart(void)
{
    end_bouncer();
    unlink(scratch_path(".s.PGSQL.6432"));
    run_bouncer();
}
static void an_end(void)
{
    end_bouncer();
    unlink(scratch_path(".s.PGSQL.6432"));
}

static const struct row {
    const char *name;
    const char *list, *database; /* the option; whom we look at */
    void (*broken)(void), (*mended)(void);
    const char *meanwhile; /* where its clients are led while it is broken; NULL: it may be starting */
} rows[] = {
    {"nothing is wrong", "orders", "orders", nothing, nothing, "127.0.0.2"},
    {"the last of several, one with a dash", "a,b,c,d,e,f,g,h,i,my-app", "my-app", nothing, nothing,
     "127.0.0.2"},
    {"a database of *", "*,orders", "we \"ird\" \xc3\xa4", nothing, nothing, "127.0.0.2"},
    {"the routes cannot be written", "orders", "orders", no_file_can_be_written, a_file_can_be_written,
     "127.0.0.1"},
    {"a line before the routes is wrong", "orders", "orders", an_unknown_line_before, no_unknown_line,
     "127.0.0.1"},
    {"the same for a database of *", "*", "app", an_unknown_line_before, no_unknown_line, "127.0.0.1"},
    {"a line behind the routes is wrong", "orders", "orders", an_unknown_line_behind, no_unknown_line,
     "127.0.0.2"},
    {"PgBouncer is started anew", "orders", "orders", a_restart, nothing, NULL},
    {"PgBouncer comes back after the switchover", "orders", "orders", an_end, run_bouncer, ""},
};

static enum pooler_state last; /* that was told, on the route's own thread */

static void told(void *arg, enum pooler_state s)
{
    (void)arg;
    __atomic_store_n(&last, s, __ATOMIC_RELEASE);
}

static void await_told(enum pooler_state s)
{
    while (__atomic_load_n(&last, __ATOMIC_ACQUIRE) != s)
        poll(NULL, 0, 20);
}

static void configure(const char *list)
{
    keys_begin();
    config_default(&config);
    log_open("test", config.log_level, config.log_format);
    snprintf(config.route_pgbouncer, sizeof config.route_pgbouncer,
             "host=%s port=6432 user=pgmesh_route dbname=pgbouncer", scratch);
    snprintf(config.route_pgbouncer_file, sizeof config.route_pgbouncer_file, "%s/routes.ini", scratch);
    snprintf(config.route_pgbouncer_databases, sizeof config.route_pgbouncer_databases, "%s", list);
    snprintf(config.state_dir, sizeof config.state_dir, "%s", scratch);
    snprintf(config.pg_pass_file, sizeof config.pg_pass_file, "%s/pass", scratch);
}

/* PgBouncer is started once its routes are there. */
static struct route_pgbouncer *open_route(const struct route_pgbouncer_setup *setup, const char *list,
                                          const char *line, struct problem *why)
{
    scratch_open();
    ck_assert_int_eq(chmod(scratch, 0777), 0);
    configure(list);
    watched = "pgbouncer";
    scratch_text("users", "\"pgmesh_route\" \"x\"\n\"guest\" \"x\"\n");
    open_servers();
    write_ini(line, "");
    struct route_pgbouncer *p;
    if (!route_pgbouncer_open(&p, setup, why))
        return NULL;
    route_pgbouncer_route(p, &(struct routing){.term = 1, .primary = DB1});
    while (access(scratch_path("routes.ini"), F_OK) != 0)
        poll(NULL, 0, 20);
    run_bouncer();
    return p;
}

START_TEST(nobody_stays_paused)
{
    const struct row *row = &rows[_i];
    struct problem why = {0};
    struct route_pgbouncer_setup setup = {
        .config = &config, .n_members = &n_members, .members = members, .told = told};
    struct route_pgbouncer *p = open_route(&setup, row->list, "", &why);
    ck_assert_msg(p != NULL, "%s", why.fact);
    struct routing r = {.term = 1, .primary = DB1};
    await_shown("name", "pgbouncer");
    watched = row->database;
    PGconn *guest = strchr(row->list, '*') ? connect_guest(watched) : NULL;
    await_shown("host", "127.0.0.1");

    r.successor = DB2;
    r.hold_ms = 1;
    route_pgbouncer_route(p, &r);
    await_shown("paused", "1");
    row->broken();
    r = (struct routing){.term = 2, .primary = DB2};
    route_pgbouncer_route(p, &r);
    if (row->meanwhile && row->meanwhile[0])
        await_shown("paused", "0");
    if (row->meanwhile)
        EXPECT_TEXT(shown("host"), row->meanwhile, row);
    row->mended();
    await_shown("host", "127.0.0.2");
    EXPECT_TEXT(shown("paused"), "0", row);

    route_pgbouncer_close(&p);
    PQfinish(guest);
    end_bouncer();
    scratch_close();
}
END_TEST

/* From 1.23 on PgBouncer that gets SIGTERM waits for its clients to leave. */
START_TEST(no_console_keeps_a_pgbouncer_that_ends)
{
    struct problem why = {0};
    struct route_pgbouncer_setup setup = {
        .config = &config, .n_members = &n_members, .members = members, .told = told};
    struct route_pgbouncer *p = open_route(&setup, "orders,*", "", &why);
    ck_assert_msg(p != NULL, "%s", why.fact);
    await_shown("name", "pgbouncer");
    PGconn *other = PQconnectdb(config.route_pgbouncer);
    watched = "orders";
    await_shown("host", "127.0.0.1");
    kill(bouncer, SIGTERM);
    PQfinish(other);
    ck_assert_int_eq(waitpid(bouncer, NULL, 0), bouncer);
    route_pgbouncer_close(&p);
    scratch_close();
}
END_TEST

static void write_password(const char *password)
{
    char line[64];
    snprintf(line, sizeof line, "*:*:pgbouncer:pgmesh_route:%s\n", password);
    scratch_text("pass", line);
    ck_assert_int_eq(chmod(scratch_path("pass"), 0600), 0);
}

/* Nobody waits for a pooler whose console refuses us, and it is tried again. */
START_TEST(a_password_can_be_mended)
{
    struct problem why = {0};
    struct route_pgbouncer_setup setup = {
        .config = &config, .n_members = &n_members, .members = members, .told = told};
    struct route_pgbouncer *p = open_route(&setup, "orders", "auth_type = scram-sha-256", &why);
    ck_assert_msg(p != NULL, "%s", why.fact);
    write_password("wrong");
    while (access(scratch_path(".s.PGSQL.6432"), F_OK) != 0)
        poll(NULL, 0, 20);
    told(NULL, POOLER_HELD);
    await_told(POOLER_NONE);
    write_password("x");
    await_told(POOLER_OPEN);
    route_pgbouncer_close(&p);
    end_bouncer();
    scratch_close();
}
END_TEST

static const struct port_row {
    const char *name, *host;
    int port_offset;
    bool is_paused;
} port_rows[] = {
    {"localhost", "localhost", 0, true},
    {"a loopback address", "127.0.0.1", 0, true},
    {"a socket directory", "/run/postgresql", 0, true},
    {"the read port", "localhost", 1, false},
    {"another machine", "192.0.2.1", 0, false},
};

static void write_databases(const struct port_row *row, bool has_right_one)
{
    char databases[256];

    snprintf(databases, sizeof databases, "[databases]\norders = host=%s port=%d\n%s", row->host,
             config.local_port + row->port_offset,
             has_right_one ? "stock = host=localhost port=15432\n" : "");
    scratch_text("routes.ini", databases);
}

static bool is_drain_delayed(const struct route_pgbouncer *p)
{
    struct routing for_port = {.successor = DB2};
    route_pgbouncer_delay_drain(p, &for_port);
    return for_port.successor == MEMBER_NONE;
}

/* Opens the route before PgBouncer runs. */
static struct route_pgbouncer *open_before_port(const struct port_row *row)
{
    static const struct route_pgbouncer_setup setup = {
        .config = &config, .n_members = &n_members, .members = members, .told = told};
    struct route_pgbouncer *p = NULL;

    scratch_open();
    ck_assert_int_eq(chmod(scratch, 0777), 0);
    configure("*");
    config.route_pgbouncer_file[0] = '\0';
    config.local_port = 15432;

    write_databases(row, true);
    scratch_text("users", "\"pgmesh_route\" \"x\"\n");
    write_ini("", "");
    watched = "orders";

    told(NULL, POOLER_HELD);
    ck_assert(route_pgbouncer_open(&p, &setup, NULL));
    route_pgbouncer_route(p, &(struct routing){.term = 1, .primary = DB1});
    return p;
}

START_TEST(before_a_local_port_it_is_paused_first)
{
    const struct port_row *row = &port_rows[_i];
    struct route_pgbouncer *p = open_before_port(row);

    /* The port must not wait for a PgBouncer that does not answer. */
    await_told(POOLER_NONE);
    EXPECT(!is_drain_delayed(p), row);
    run_bouncer();
    await_told(POOLER_OPEN);
    EXPECT(is_drain_delayed(p), row);

    route_pgbouncer_route(p,
                          &(struct routing){.term = 1, .primary = DB1, .successor = DB2, .hold_ms = 60000});
    await_told(POOLER_HELD);
    EXPECT(!is_drain_delayed(p), row);
    EXPECT_TEXT(shown("paused"), row->is_paused ? "1" : "0", row);

    route_pgbouncer_route(p, &(struct routing){.term = 2, .primary = DB2});
    await_told(POOLER_OPEN);
    EXPECT_TEXT(shown("paused"), "0", row);
    EXPECT_TEXT(shown("host"), row->host, row);

    route_pgbouncer_close(&p);
    end_bouncer();
    scratch_close();
}
END_TEST

START_TEST(routes_that_avoid_the_local_port_are_reported)
{
    const struct port_row *elsewhere = &port_rows[ROWS(port_rows) - 1];
    struct route_pgbouncer *p = open_before_port(elsewhere);
    write_databases(elsewhere, false);
    run_bouncer();
    await_shown("name", "orders");

    /* The first of these may still be about a console that did not answer. */
    for (int i = 0; i < 2; i++) {
        told(NULL, POOLER_HELD);
        await_told(POOLER_NONE);
    }

    PGconn *client = PQconnectdb(config.route_pgbouncer);
    write_databases(elsewhere, true);
    PQclear(PQexec(client, "RELOAD"));
    await_told(POOLER_OPEN);

    PQfinish(client);
    route_pgbouncer_close(&p);
    end_bouncer();
    scratch_close();
}
END_TEST

/* PgBouncer takes a database of * for unused if it looks while the only client is still logging in. */
START_TEST(a_database_that_pgbouncer_hides_is_paused)
{
    struct route_pgbouncer_setup setup = {
        .config = &config, .n_members = &n_members, .members = members, .told = told};
    struct route_pgbouncer *p = open_route(&setup, "*", "auth_type = plain", NULL);
    ck_assert(p != NULL);
    write_password("x");
    await_shown("name", "pgbouncer");

    watched = "app";
    PGconn *guest = connect_guest(watched);
    struct pollfd request = {.fd = PQsocket(guest), .events = POLLIN},
                  login = {.fd = servers[0], .events = POLLIN};
    ck_assert_int_eq(poll(&request, 1, -1), 1);
    await_shown("name", "");
    PQconnectPoll(guest); /* This sends the password. */
    ck_assert_int_eq(poll(&login, 1, -1), 1);

    route_pgbouncer_route(p,
                          &(struct routing){.term = 1, .primary = DB1, .successor = DB2, .hold_ms = 60000});
    await_shown("paused", "1");

    route_pgbouncer_close(&p);
    PQfinish(guest);
    end_bouncer();
    scratch_close();
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("pooler_pause");
    TCase *tcase = suite_case(suite, "pause");
    tcase_add_loop_test(tcase, nobody_stays_paused, 0, ROWS(rows));
    tcase_add_test(tcase, no_console_keeps_a_pgbouncer_that_ends);
    tcase_add_test(tcase, a_password_can_be_mended);
    tcase_add_loop_test(tcase, before_a_local_port_it_is_paused_first, 0, ROWS(port_rows));
    tcase_add_test(tcase, routes_that_avoid_the_local_port_are_reported);
    tcase_add_test(tcase, a_database_that_pgbouncer_hides_is_paused);
    return suite_run(suite);
}
