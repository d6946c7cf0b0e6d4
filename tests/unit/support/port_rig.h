/* port_rig.h: a forwarder with real sockets and a clock that the test moves.  The test plays the agent, the clients
 * and the servers.  Define _GNU_SOURCE before including it. */
#ifndef PGMESH_TESTS_UNIT_SUPPORT_PORT_RIG_H
#define PGMESH_TESTS_UNIT_SUPPORT_PORT_RIG_H

#include "node/port/port.h"

#include <check.h>
#include <errno.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/timerfd.h>
#include <sys/un.h>
#include <unistd.h>

enum { DB1 = 1, DB2, DB3, WAIT_MS = 10000, TURNS_MAX = 5000 };

#define BYTES(text) text, sizeof(text) - 1
#define STARTUP     "\0\0\0\x10\0\3\0\0user\0a\0\0"
#define SSL_REQUEST "\0\0\0\x08\x04\xd2\x16\x2f"
#define CANCEL \
    "\0\0\0\x10\x04\xd2\x16\x2e" \
    "pid!key!"
#define HELLO     "\x16\3\1\0\x08\1\0\0\4body"
#define IDLE      "Z\0\0\0\5I"
#define IN_BLOCK  "Z\0\0\0\5T"
#define TERMINATE "X\0\0\0\4"

static struct port port;
static port_time fake_now;
static uint32_t max_staleness_ms; /* Set it before start_port(). */
static int agent, servers[DB3 + 1];
static union port_address server_at[DB3 + 1], port_at[2];

static inline port_time read_fake_clock(void)
{
    return fake_now;
}

static inline void run_turns(void)
{
    for (int i = 0; i < 8; i++)
        port_run_turn(&port, false);
}

static inline void advance_clock(port_time ms)
{
    run_turns();
    fake_now += ms;
    run_turns();
}

static inline bool await_readable(int fd, int turns)
{
    struct pollfd p = {.fd = fd, .events = POLLIN};
    for (int i = 0; i < turns; i++) {
        run_turns();
        if (poll(&p, 1, 1) > 0)
            return true;
    }
    return false;
}

static inline bool stays_silent(int fd)
{
    return !await_readable(fd, 5);
}

static inline int bind_loopback(union port_address *at)
{
    socklen_t size = sizeof *at;
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
    *at = (union port_address){.v4 = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}}};
    ck_assert(bind(fd, &at->any, size) == 0 && getsockname(fd, &at->any, &size) == 0);
    return fd;
}

static inline void start_port(uint32_t max_connections)
{
    struct sockaddr_un at = {.sun_family = AF_UNIX};
    socklen_t size = sizeof at;
    int control = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK, 0);
    ck_assert(bind(control, (struct sockaddr *)&at, sizeof at.sun_family) == 0 && listen(control, 1) == 0);
    ck_assert(getsockname(control, (struct sockaddr *)&at, &size) == 0);
    agent = socket(AF_UNIX, SOCK_SEQPACKET, 0);
    ck_assert(connect(agent, (struct sockaddr *)&at, size) == 0);
    fake_now = 1000;
    ck_assert(port_init(&port, control, 1024, read_fake_clock));
    struct port_setup setup = {PORT_SETUP, WAIT_MS, max_connections, {0, 1}, {1}, "orders", max_staleness_ms};
    struct port_fds fds = {2, {bind_loopback(&port_at[0]), bind_loopback(&port_at[1])}};
    ck_assert(listen(fds.fd[0], 16) == 0 && listen(fds.fd[1], 16) == 0);
    ck_assert(port_send(agent, &setup, sizeof setup, &fds));
    for (int id = DB1; id <= DB3; id++) {
        servers[id] = bind_loopback(&server_at[id]);
        ck_assert(listen(servers[id], 16) == 0);
    }
}

static inline void add_server(struct port_route *r, int id, bool is_local)
{
    struct port_server *s = &r->servers[r->n_servers];
    *s = (struct port_server){
        .id = (uint32_t)id, .is_primary = r->n_servers == 0, .is_local = is_local, .n_addresses = 1};
    snprintf(s->name, sizeof s->name, "db%d", id);
    s->addresses[0] = server_at[id];
    r->n_servers++;
}

static inline struct port_route make_route(uint64_t term, int primary)
{
    struct port_route r = {.kind = PORT_ROUTE, .term = term};
    add_server(&r, primary, false);
    return r;
}

static inline void send_route(struct port_route r)
{
    ck_assert(port_send(agent, &r, sizeof r, NULL));
    run_turns();
}

static inline void put_bytes(int fd, const char *bytes, size_t n)
{
    ck_assert_int_eq(send(fd, bytes, n, MSG_NOSIGNAL), (ssize_t)n);
    run_turns();
}

static inline void expect_bytes(int fd, const char *bytes, size_t n)
{
    char got[256];
    ck_assert(await_readable(fd, TURNS_MAX));
    ck_assert_int_eq(recv(fd, got, sizeof got, MSG_DONTWAIT), (ssize_t)n);
    ck_assert_mem_eq(got, bytes, n);
}

static inline void expect_reset(int fd)
{
    char byte;
    ck_assert(await_readable(fd, TURNS_MAX));
    ck_assert(recv(fd, &byte, 1, MSG_DONTWAIT) < 0 && errno == ECONNRESET);
}

static inline void expect_error(int fd, const char *code, const char *words)
{
    char got[1024];
    ck_assert(await_readable(fd, TURNS_MAX));
    ssize_t n = recv(fd, got, sizeof got, MSG_DONTWAIT);
    ck_assert(n > 5 && got[0] == 'E' && ((uint8_t)got[3] << 8 | (uint8_t)got[4]) == n - 1 &&
              got[n - 1] == '\0');
    ck_assert(memmem(got, (size_t)n, code, strlen(code)) && memmem(got, (size_t)n, words, strlen(words)));
}

static inline int connect_client(bool for_replicas, const char *packet, size_t n)
{
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    ck_assert(connect(fd, &port_at[for_replicas].any, sizeof port_at[0]) == 0);
    put_bytes(fd, packet, n);
    return fd;
}

static inline int accept_packet(int server, const char *packet, size_t n)
{
    ck_assert(await_readable(servers[server], TURNS_MAX));
    int fd = accept(servers[server], NULL, NULL);
    expect_bytes(fd, packet, n);
    return fd;
}

struct session {
    int client, backend;
};

static inline struct session open_session(bool for_replicas, int server)
{
    struct session s = {.client = connect_client(for_replicas, BYTES(STARTUP))};
    s.backend = accept_packet(server, BYTES(STARTUP));
    put_bytes(s.backend, BYTES(IDLE));
    expect_bytes(s.client, BYTES(IDLE));
    return s;
}

static inline void run_query(struct session s, const char *answer, size_t n)
{
    put_bytes(s.client, BYTES("query"));
    expect_bytes(s.backend, BYTES("query"));
    put_bytes(s.backend, answer, n);
    expect_bytes(s.client, answer, n);
}

static inline struct session open_tls_session(bool for_replicas, int server)
{
    struct session s = {.client = connect_client(for_replicas, BYTES(SSL_REQUEST))};
    s.backend = accept_packet(server, BYTES(SSL_REQUEST));
    put_bytes(s.backend, BYTES("S"));
    expect_bytes(s.client, BYTES("S"));
    run_query(s, BYTES("secret"));
    return s;
}

static inline void expect_end(int fd)
{
    char byte;
    ck_assert(await_readable(fd, TURNS_MAX) && recv(fd, &byte, 1, 0) == 0);
}

/* Time passes beside a server that closes the port's probes, as PostgreSQL does unless it is frozen. */
static inline void answer_probes(int server, port_time ms)
{
    for (port_time end = fake_now + ms; fake_now < end; advance_clock(500))
        for (int fd; (fd = accept(servers[server], NULL, NULL)) >= 0; close(fd))
            expect_end(fd);
}

static inline void start_with_db1(void)
{
    start_port(100);
    send_route(make_route(5, DB1));
}

#endif
