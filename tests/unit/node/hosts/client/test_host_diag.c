/* What the kernel tells of connections, of those that this test makes on the loopback device. */
// LINK: node/hosts/client/sock_diag.c
#include "node/hosts/client/sock_diag.h"
#include "tests/unit/support/emulation.h"
#include "tests/unit/support/suite.h"

#include <arpa/inet.h>
#include <string.h>
#include <sys/socket.h>

static struct diag_place place_of(int listener)
{
    struct diag_place p = {.contact = CONTACT_STALLED};
    struct sockaddr_in at = {0};
    socklen_t n = sizeof at;
    ck_assert_int_eq(getsockname(listener, (struct sockaddr *)&at, &n), 0);
    inet_pton(AF_INET6, "::ffff:127.0.0.1", &p.ip);
    p.port = ntohs(at.sin_port);
    return p;
}

static int listen_here(void)
{
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    ck_assert(bind(fd, (struct sockaddr *)&at, sizeof at) == 0 && listen(fd, 0) == 0);
    return fd;
}

/* `family`: programs that speak IPv6 reach IPv4 by an address of both. */
static int connect_to(const struct diag_place *p, int family, int flags)
{
    struct sockaddr_in four = {
        .sin_family = AF_INET, .sin_port = htons(p->port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    struct sockaddr_in6 six = {.sin6_family = AF_INET6, .sin6_port = htons(p->port), .sin6_addr = p->ip};
    int fd = socket(family, SOCK_STREAM | flags, 0);
    int rc = connect(fd, family == AF_INET ? (void *)&four : (void *)&six,
                     family == AF_INET ? sizeof four : sizeof six);
    ck_assert(rc == 0 || flags);
    return fd;
}

START_TEST(connections_are_seen_whatever_the_family)
{
    struct diag_place p[2] = {place_of(listen_here()), place_of(listen_here())};
    ck_assert(sock_diag_look(p, 2));
    ck_assert(p[0].contact == CONTACT_NONE && p[1].contact == CONTACT_NONE);
    connect_to(&p[0], _i ? AF_INET6 : AF_INET, 0);
    ck_assert(sock_diag_look(p, 2));
    ck_assert(p[0].contact == CONTACT_CONNECTED && p[1].contact == CONTACT_NONE);
}
END_TEST

/* Nobody accepts, so once there are as many as may wait the next ones get no answer. */
START_TEST(attempts_are_seen)
{
    struct diag_place p = place_of(listen_here());
    int fd[4];
    for (int i = 0; i < 4; i++)
        fd[i] = connect_to(&p, AF_INET, SOCK_NONBLOCK);
    ck_assert(sock_diag_look(&p, 1) && p.contact == CONTACT_CONNECTED);
    for (int i = 0; i < 4; i++) {
        struct sockaddr_in to;
        socklen_t n = sizeof to;
        if (getpeername(fd[i], (struct sockaddr *)&to, &n) == 0)
            shutdown(fd[i], SHUT_RDWR);
    }
    ck_assert(sock_diag_look(&p, 1) && p.contact == CONTACT_CONNECTING);
}
END_TEST

START_TEST(the_worst_of_open_connections_counts)
{
    static const struct {
        const char *name;
        enum host_contact a, b, sum;
    } rows[] = {
        {"nothing, and nothing", CONTACT_NONE, CONTACT_NONE, CONTACT_NONE},
        {"an attempt alone", CONTACT_NONE, CONTACT_CONNECTING, CONTACT_CONNECTING},
        {"an attempt beside an open one", CONTACT_CONNECTING, CONTACT_CONNECTED, CONTACT_CONNECTED},
        {"a stalled one among good ones", CONTACT_CONNECTED, CONTACT_STALLED, CONTACT_STALLED},
    };
    for (int i = 0; i < ROWS(rows); i++) {
        EXPECT_INT(contact_sum(rows[i].a, rows[i].b), rows[i].sum, &rows[i]);
        EXPECT_INT(contact_sum(rows[i].b, rows[i].a), rows[i].sum, &rows[i]);
    }
}
END_TEST

int main(void)
{
    Suite *s = suite_create("host_diag");
    TCase *t = suite_case(s, "host_diag");
    if (!skip_if_emulated("real connections", "QEMU does not pass NETLINK_SOCK_DIAG on to the kernel")) {
        tcase_add_loop_test(t, connections_are_seen_whatever_the_family, 0, 2);
        tcase_add_test(t, attempts_are_seen);
    }
    tcase_add_test(t, the_worst_of_open_connections_counts);
    return suite_run(s);
}
