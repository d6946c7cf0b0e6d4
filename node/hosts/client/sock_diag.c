/* sock_diag.c: see sock_diag.h.  One question, whatever the number of places: the kernel leaves out what goes to other
 * ports, and we what goes to other addresses. */
#include "node/hosts/client/sock_diag.h"

#include <errno.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/tcp.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

enum { STATE_ESTABLISHED = 1, STATE_SYN_SENT = 2, STALLED_US = 1000000, ANSWER_SIZE = 32 * 1024, WAIT_S = 1 };

/* Two steps of the kernel's small language: the port is at least `from`, and at most `to`. */
struct filter {
    struct inet_diag_bc_op from, from_port, to, to_port;
};
struct question {
    struct nlmsghdr head;
    struct inet_diag_req request;
    struct nlattr about;
    struct filter filter;
};

/* The kernel walks its whole table of connections for each question, which is most of what a host costs.  The older form of the question gets
 * IPv4 and IPv6 by one walk (net/ipv4/inet_diag.c, inet_diag_dump_compat). */
static void fill_request(struct question *q, uint16_t from, uint16_t to)
{
    const uint8_t step = 2 * sizeof(struct inet_diag_bc_op);
    *q = (struct question){
        .head = {.nlmsg_len = sizeof *q,
                 .nlmsg_type = TCPDIAG_GETSOCK,
                 .nlmsg_flags = NLM_F_REQUEST | NLM_F_DUMP},
        .request = {.idiag_ext = 1 << (INET_DIAG_INFO - 1),
                    .idiag_states = 1 << STATE_ESTABLISHED | 1 << STATE_SYN_SENT},
        .about = {.nla_len = sizeof q->about + sizeof q->filter, .nla_type = INET_DIAG_REQ_BYTECODE},
        /* `no` leads four bytes past the end: not wanted */
        .filter = {.from = {.code = INET_DIAG_BC_D_GE, .yes = step, .no = 2 * step + 4},
                   .from_port = {.no = from},
                   .to = {.code = INET_DIAG_BC_D_LE, .yes = step, .no = step + 4},
                   .to_port = {.no = to}}};
}

/* For how long has the first byte waited that the other end has not acknowledged?  After n attempts in vain the kernel waits 2^n times as
 * long as at first, so those before took that time less one share of it. */
static bool is_stalled(const struct tcp_info *t)
{
    unsigned n = t->tcpi_retransmits < 16 ? t->tcpi_retransmits : 16;
    return n > 0 && t->tcpi_unacked > 0 && t->tcpi_rto - (t->tcpi_rto >> n) >= STALLED_US;
}

static enum host_contact contact_of(const struct nlmsghdr *h)
{
    const struct inet_diag_msg *m = NLMSG_DATA(h);
    const struct tcp_info *info = NULL;
    int left = (int)h->nlmsg_len - (int)NLMSG_LENGTH(sizeof *m);
    if (m->idiag_state != STATE_ESTABLISHED)
        return CONTACT_CONNECTING;
    for (const struct nlattr *a = (const void *)(m + 1);
         left >= (int)sizeof *a && a->nla_len >= sizeof *a && a->nla_len <= left;) {
        if (a->nla_type == INET_DIAG_INFO &&
            a->nla_len >= sizeof *a + offsetof(struct tcp_info, tcpi_last_data_sent))
            info = (const void *)(a + 1);
        left -= (int)NLMSG_ALIGN(a->nla_len);
        a = (const void *)((const char *)a + NLMSG_ALIGN(a->nla_len));
    }
    return info && is_stalled(info) ? CONTACT_STALLED : CONTACT_CONNECTED;
}

enum host_contact contact_sum(enum host_contact a, enum host_contact b)
{
    static const int weight[CONTACT_END] = {
        [CONTACT_NONE] = 0, [CONTACT_CONNECTING] = 1, [CONTACT_CONNECTED] = 2, [CONTACT_STALLED] = 3};
    return weight[b] > weight[a] ? b : a;
}

static void take_socket(struct diag_place *places, int n, const struct nlmsghdr *h)
{
    const struct inet_diag_msg *m = NLMSG_DATA(h);
    struct in6_addr to;
    if (h->nlmsg_len < NLMSG_LENGTH(sizeof *m))
        return;
    memcpy(&to, m->id.idiag_dst, sizeof to);
    if (m->idiag_family == AF_INET) {
        memset(&to, 0, sizeof to);
        to.s6_addr[10] = to.s6_addr[11] = 0xff;
        memcpy(&to.s6_addr[12], m->id.idiag_dst, 4);
    }
    for (int i = 0; i < n; i++)
        if (places[i].port == ntohs(m->id.idiag_dport) && memcmp(&places[i].ip, &to, sizeof to) == 0)
            places[i].contact = contact_sum(places[i].contact, contact_of(h));
}

/* Until the kernel says that this was all. */
static bool read_answer(int fd, struct diag_place *places, int n)
{
    alignas(struct nlmsghdr) char answer[ANSWER_SIZE];
    for (;;) {
        ssize_t got = recv(fd, answer, sizeof answer, 0);
        if (got < 0 && errno == EINTR)
            continue;
        if (got <= 0)
            return false;
        int left = (int)got;
        for (const struct nlmsghdr *h = (const void *)answer; NLMSG_OK(h, left); h = NLMSG_NEXT(h, left)) {
            if (h->nlmsg_type == NLMSG_DONE)
                return true;
            if (h->nlmsg_type != TCPDIAG_GETSOCK)
                return false;
            take_socket(places, n, h);
        }
    }
}

bool sock_diag_look(struct diag_place *places, int n)
{
    struct timeval wait = {.tv_sec = WAIT_S};
    struct question q;
    uint16_t from = UINT16_MAX, to = 0;

    /* The kernel filters by one range of ports, which must cover all places. */
    for (int i = 0; i < n; i++) {
        places[i].contact = CONTACT_NONE;
        from = places[i].port < from ? places[i].port : from;
        to = places[i].port > to ? places[i].port : to;
    }
    if (n == 0)
        return true;

    int fd = socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG);
    fill_request(&q, from, to);
    bool good = fd >= 0 && setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &wait, sizeof wait) == 0 &&
                send(fd, &q, sizeof q, 0) == (ssize_t)sizeof q && read_answer(fd, places, n);
    if (fd >= 0)
        close(fd);

    /* A partial answer may lack the one connection that is stalled, so it counts for nothing. */
    for (int i = 0; !good && i < n; i++)
        places[i].contact = CONTACT_NONE;
    return good;
}
