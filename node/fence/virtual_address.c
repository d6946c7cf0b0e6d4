#include "node/fence/virtual_address.h"

#include <arpa/inet.h>
#include <errno.h>
#include <linux/capability.h>
#include <net/if_arp.h>
#include <netpacket/packet.h>
#include <linux/inet_diag.h>
#include <linux/rtnetlink.h>
#include <linux/sock_diag.h>
#include <net/ethernet.h>
#include <net/if.h>
#include <netinet/icmp6.h>
#include <netinet/if_ether.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <unistd.h>

enum { ANSWER_S = 2, DUMP_SIZE = 16384, FOUND_MAX = 8 };

static unsigned size_of(int family)
{
    return family == AF_INET ? 4 : 16;
}

/* ---- as typed ---------------------------------------------------------------------------------------------------------- */

static const char *read_one(struct virtual_address *a, const char *text, size_t n)
{
    char copy[VIRTUAL_TEXT_SIZE], *end = NULL;
    if (n == 0 || n >= sizeof copy)
        return "an address is missing";
    memcpy(copy, text, n);
    copy[n] = '\0';
    char *bits = strchr(copy, '/');
    if (bits)
        *bits++ = '\0';

    a->family = strchr(copy, ':') ? AF_INET6 : AF_INET;
    if (inet_pton(a->family, copy, a->ip) != 1)
        return "a numeric address is required, such as 10.0.1.100 or fd00::100";

    /* A prefix length is checked but not kept, because the address is always added as a /32 or /128. */
    long most = 8 * (long)size_of(a->family), given = bits ? strtol(bits, &end, 10) : most;
    if (bits && (end == bits || *end || given < 1 || given > most))
        return "\"/\" must be followed by a valid prefix length";

    static const uint8_t none[16];
    bool multicast = a->family == AF_INET ? a->ip[0] >= 224 : a->ip[0] == 0xff;
    if (multicast || memcmp(a->ip, none, size_of(a->family)) == 0)
        return "the address cannot be assigned to a host";
    return NULL;
}

const char *virtual_address_read(struct virtual_addresses *v, const char *text, const char *device)
{
    *v = (struct virtual_addresses){0};
    if (strlen(device) >= sizeof v->device)
        return "the device name is too long";
    strcpy(v->device, device);

    for (const char *p = text;; p++) {
        p += strspn(p, " ");
        size_t n = strcspn(p, ","), bare = n;
        while (bare > 0 && p[bare - 1] == ' ')
            bare--;

        if (v->n == VIRTUAL_ADDRESSES_MAX)
            return "at most four addresses are allowed";
        const char *wrong = read_one(&v->of[v->n++], p, bare);
        if (wrong)
            return wrong;
        p += n;
        if (!*p)
            return NULL;
    }
}

const char *virtual_address_print(char out[static VIRTUAL_TEXT_SIZE], const struct virtual_address *a)
{
    return inet_ntop(a->family, a->ip, out, VIRTUAL_TEXT_SIZE) ? out : "?";
}

/* ---- what it takes ----------------------------------------------------------------------------------------------------- */

static bool has_capability(int capability)
{
    struct __user_cap_header_struct head = {.version = _LINUX_CAPABILITY_VERSION_3};
    struct __user_cap_data_struct data[_LINUX_CAPABILITY_U32S_3] = {{0}};
    return syscall(SYS_capget, &head, data) == 0 &&
           (data[CAP_TO_INDEX(capability)].effective & CAP_TO_MASK(capability));
}

const char *virtual_address_lacks(const struct virtual_addresses *v, char out[static VIRTUAL_TEXT_SIZE])
{
    bool arp = false;
    for (unsigned i = 0; i < v->n; i++)
        arp |= v->of[i].family == AF_INET;
    int fd = arp ? socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC, 0) : -1;
    bool closed = arp && fd < 0 && errno == EAFNOSUPPORT; /* systemd's RestrictAddressFamilies */
    if (fd >= 0)
        close(fd);
    snprintf(out, VIRTUAL_TEXT_SIZE, "%s%s%s", has_capability(CAP_NET_ADMIN) ? "" : " CAP_NET_ADMIN",
             has_capability(CAP_NET_RAW) ? "" : " CAP_NET_RAW", closed ? " AF_PACKET" : "");
    return out[0] ? out + 1 : out;
}

/* ---- the kernel's addresses -------------------------------------------------------------------------------------------- */

static int open_netlink(int subject)
{
    int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, subject);
    struct timeval limit = {.tv_sec = ANSWER_S};
    if (fd >= 0)
        setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
    return fd;
}

struct request {
    struct nlmsghdr head;
    struct ifaddrmsg address;
    char more[128];
};

/* Copied, byte by byte: through a pointer of another type the compiler may leave the stores out. */
static void put_attribute(struct request *r, unsigned short type, const void *data, size_t n)
{
    struct rtattr a = {.rta_type = type, .rta_len = (unsigned short)RTA_LENGTH(n)};
    char *at = (char *)r + NLMSG_ALIGN(r->head.nlmsg_len);
    memcpy(at, &a, sizeof a);
    memcpy(at + RTA_LENGTH(0), data, n);
    r->head.nlmsg_len = NLMSG_ALIGN(r->head.nlmsg_len) + (unsigned)RTA_ALIGN(a.rta_len);
}

/* The kernel's verdict: true, or errno. */
static bool send_request(struct request *r)
{
    struct {
        struct nlmsghdr head;
        struct nlmsgerr error;
        char more[512];
    } answer;
    int fd = open_netlink(NETLINK_ROUTE);
    if (fd < 0)
        return false;
    r->head.nlmsg_flags |= NLM_F_REQUEST | NLM_F_ACK;
    ssize_t n = send(fd, r, r->head.nlmsg_len, 0);
    if (n >= 0)
        n = recv(fd, &answer, sizeof answer, 0);

    int error = EIO;
    if (n < 0)
        error = errno;
    else if (n >= (ssize_t)NLMSG_LENGTH(sizeof answer.error))
        error = -answer.error.error;

    close(fd);
    errno = error;
    return error == 0;
}

struct own {
    int device;
    uint8_t bits, flags;
    struct virtual_address a;
};

static bool read_own(struct own *o, const struct nlmsghdr *head)
{
    const struct ifaddrmsg *m = NLMSG_DATA(head);
    const void *ip = NULL;
    size_t left = IFA_PAYLOAD(head);
    if (m->ifa_family != AF_INET && m->ifa_family != AF_INET6)
        return false;
    *o = (struct own){.device = (int)m->ifa_index,
                      .bits = m->ifa_prefixlen,
                      .flags = m->ifa_flags,
                      .a.family = m->ifa_family};
    for (const struct rtattr *a = IFA_RTA(m); RTA_OK(a, left); a = RTA_NEXT(a, left))
        if (a->rta_type == IFA_LOCAL || (a->rta_type == IFA_ADDRESS && !ip)) /* the other end, with both */
            ip = RTA_DATA(a);
    if (ip)
        memcpy(o->a.ip, ip, size_of(o->a.family));
    return ip != NULL;
}

/* Calls `each` for every address of this host. */
static bool list_addresses(void (*each)(void *arg, const struct own *o), void *arg)
{
    struct request r = {.head = {.nlmsg_len = NLMSG_LENGTH(sizeof r.address),
                                 .nlmsg_type = RTM_GETADDR,
                                 .nlmsg_flags = NLM_F_REQUEST | NLM_F_DUMP}};
    alignas(struct nlmsghdr) char text[DUMP_SIZE];

    int fd = open_netlink(NETLINK_ROUTE);
    bool going = fd >= 0 && send(fd, &r, r.head.nlmsg_len, 0) >= 0, whole = false;
    while (going) {
        ssize_t n = recv(fd, text, sizeof text, 0);
        going = n > 0;
        for (struct nlmsghdr *m = (struct nlmsghdr *)text; going && NLMSG_OK(m, (size_t)n);
             m = NLMSG_NEXT(m, n)) {
            struct own o;
            if (m->nlmsg_type == NLMSG_DONE || m->nlmsg_type == NLMSG_ERROR) {
                whole = m->nlmsg_type == NLMSG_DONE;
                going = false;
            } else if (m->nlmsg_type == RTM_NEWADDR && read_own(&o, m)) {
                each(arg, &o);
            }
        }
    }

    if (fd >= 0)
        close(fd);
    return whole;
}

static bool is_same(const struct virtual_address *a, const struct virtual_address *b)
{
    return a->family == b->family && memcmp(a->ip, b->ip, size_of(a->family)) == 0;
}

/* ---- its device -------------------------------------------------------------------------------------------------------- */

struct search {
    const struct virtual_address *a;
    int device, bits;
};

static void look_at_network(void *arg, const struct own *o)
{
    struct search *s = arg;
    unsigned whole = o->bits / 8, rest = o->bits % 8;
    if (o->a.family != s->a->family || o->bits >= 8 * size_of(o->a.family) || o->bits <= s->bits ||
        memcmp(o->a.ip, s->a->ip, whole) != 0 ||
        (rest && (o->a.ip[whole] ^ s->a->ip[whole]) >> (8 - rest) != 0))
        return;
    s->device = o->device;
    s->bits = o->bits;
}

int virtual_address_device(const struct virtual_addresses *v, const struct virtual_address *a)
{
    struct search s = {.a = a};
    if (v->device[0])
        return (int)if_nametoindex(v->device);
    return list_addresses(look_at_network, &s) ? s.device : 0;
}

bool virtual_address_has_link(const struct virtual_addresses *v, const struct virtual_address *a)
{
    struct ifreq r = {0};
    int device = virtual_address_device(v, a);
    if (device == 0 || !if_indextoname((unsigned)device, r.ifr_name))
        return false;

    int fd = open_netlink(NETLINK_ROUTE);
    bool has_link = fd >= 0 && ioctl(fd, SIOCGIFFLAGS, &r) == 0 && (r.ifr_flags & IFF_RUNNING);
    if (fd >= 0)
        close(fd);
    return has_link;
}

/* ---- added and taken away ---------------------------------------------------------------------------------------------- */

static struct request build_request(const struct virtual_address *a, unsigned short type, int device,
                                    uint8_t bits)
{
    struct request r = {
        .head = {.nlmsg_len = NLMSG_LENGTH(sizeof r.address), .nlmsg_type = type},
        .address = {.ifa_family = (uint8_t)a->family, .ifa_prefixlen = bits, .ifa_index = (unsigned)device}};
    put_attribute(&r, IFA_LOCAL, a->ip, size_of(a->family));
    put_attribute(&r, IFA_ADDRESS, a->ip, size_of(a->family));
    return r;
}

/* Not preferred: no connection of this host begins from it.  Without IPv6's second of looking for a double: the former holder may
 * have it for as long. */
bool virtual_address_add(const struct virtual_address *a, int device)
{
    struct request r = build_request(a, RTM_NEWADDR, device, (uint8_t)(8 * size_of(a->family)));
    struct ifa_cacheinfo life = {.ifa_valid = VIRTUAL_ADDRESS_LIFE_S};
    uint32_t flags = a->family == AF_INET6 ? IFA_F_NODAD : 0;
    r.head.nlmsg_flags = NLM_F_CREATE | NLM_F_REPLACE;
    put_attribute(&r, IFA_CACHEINFO, &life, sizeof life);
    put_attribute(&r, IFA_FLAGS, &flags, sizeof flags);
    return send_request(&r);
}

struct found {
    const struct virtual_address *a;
    unsigned n;
    struct own of[FOUND_MAX];
};

static void look_at_address(void *arg, const struct own *o)
{
    struct found *f = arg;
    if (is_same(&o->a, f->a) && f->n < FOUND_MAX)
        f->of[f->n++] = *o;
}

bool virtual_address_is_held(const struct virtual_address *a)
{
    struct found f = {.a = a};
    list_addresses(look_at_address, &f);
    return f.n > 0;
}

/* One for good, and the first of its network: others may depend on it.  What we or a hook added is another's second, ends by itself, or
 * is alone. */
static bool is_own(const struct own *o)
{
    bool second = o->a.family == AF_INET && (o->flags & IFA_F_SECONDARY);
    return (o->flags & IFA_F_PERMANENT) && !second && o->bits < 8 * size_of(o->a.family);
}

bool virtual_address_is_own(const struct virtual_address *a)
{
    struct found f = {.a = a};
    list_addresses(look_at_address, &f);
    for (unsigned i = 0; i < f.n; i++)
        if (is_own(&f.of[i]))
            return true;
    return false;
}

bool virtual_address_drop(const struct virtual_address *a)
{
    struct found f = {.a = a};
    int error = list_addresses(look_at_address, &f) ? 0 : EIO;
    for (unsigned i = 0; i < f.n; i++) {
        struct request r = build_request(a, RTM_DELADDR, f.of[i].device, f.of[i].bits);
        if (is_own(&f.of[i]))
            error = EADDRINUSE;
        else if (!send_request(&r) && errno != EADDRNOTAVAIL) /* the kernel was quicker */
            error = errno;
    }
    errno = error;
    return error == 0;
}

/* ---- its connections --------------------------------------------------------------------------------------------------- */

struct socket_request {
    struct nlmsghdr head;
    struct inet_diag_req_v2 about;
};

/* The kernel sends a reset, whatever the process that has the socket does: it may be frozen. */
static void destroy_socket(int fd, const struct inet_diag_msg *m)
{
    struct socket_request r = {
        .head = {.nlmsg_len = sizeof r, .nlmsg_type = SOCK_DESTROY, .nlmsg_flags = NLM_F_REQUEST},
        .about = {.sdiag_family = m->idiag_family, .sdiag_protocol = IPPROTO_TCP, .id = m->id}};
    send(fd, &r, sizeof r, 0);
}

void virtual_address_disconnect(const struct virtual_address *a)
{
    struct socket_request r = {
        .head = {.nlmsg_len = sizeof r,
                 .nlmsg_type = SOCK_DIAG_BY_FAMILY,
                 .nlmsg_flags = NLM_F_REQUEST | NLM_F_DUMP},
        .about = {.sdiag_family = (uint8_t)a->family,
                  .sdiag_protocol = IPPROTO_TCP,
                  .idiag_states = 1 << TCP_ESTABLISHED | 1 << TCP_SYN_RECV | 1 << TCP_CLOSE_WAIT}};
    alignas(struct nlmsghdr) char text[DUMP_SIZE];

    /* Connections are destroyed through a second socket, so that errors do not mix with the listing. */
    int fd = open_netlink(NETLINK_SOCK_DIAG), ends = open_netlink(NETLINK_SOCK_DIAG);
    bool going = fd >= 0 && ends >= 0 && send(fd, &r, sizeof r, 0) >= 0;
    while (going) {
        ssize_t n = recv(fd, text, sizeof text, 0);
        going = n > 0;
        for (struct nlmsghdr *m = (struct nlmsghdr *)text; going && NLMSG_OK(m, (size_t)n);
             m = NLMSG_NEXT(m, n)) {
            const struct inet_diag_msg *one = NLMSG_DATA(m);
            if (m->nlmsg_type != SOCK_DIAG_BY_FAMILY)
                going = false;
            else if (memcmp(one->id.idiag_src, a->ip, size_of(a->family)) == 0)
                destroy_socket(ends, one);
        }
    }

    if (fd >= 0)
        close(fd);
    if (ends >= 0)
        close(ends);
}

/* ---- announced --------------------------------------------------------------------------------------------------------- */

/* Ethernet's; others have no such thing to announce. */
static bool read_hardware(int fd, int device, uint8_t out[static ETH_ALEN])
{
    struct ifreq r = {0};
    if (!if_indextoname((unsigned)device, r.ifr_name) || ioctl(fd, SIOCGIFHWADDR, &r) < 0 ||
        r.ifr_hwaddr.sa_family != ARPHRD_ETHER)
        return false;
    memcpy(out, r.ifr_hwaddr.sa_data, ETH_ALEN);
    return true;
}

/* RFC 5227, 2.3: a request for our own address, to all. */
static bool announce_arp(int fd, const struct virtual_address *a, int device)
{
    struct ether_arp arp = {.ea_hdr = {.ar_hrd = htons(ARPHRD_ETHER),
                                       .ar_pro = htons(ETHERTYPE_IP),
                                       .ar_hln = ETH_ALEN,
                                       .ar_pln = 4,
                                       .ar_op = htons(ARPOP_REQUEST)}};
    struct sockaddr_ll all = {.sll_family = AF_PACKET,
                              .sll_protocol = htons(ETH_P_ARP),
                              .sll_ifindex = device,
                              .sll_halen = ETH_ALEN};
    memset(all.sll_addr, 0xff, ETH_ALEN);
    memcpy(arp.arp_spa, a->ip, 4);
    memcpy(arp.arp_tpa, a->ip, 4);
    return read_hardware(fd, device, arp.arp_sha) &&
           sendto(fd, &arp, sizeof arp, 0, (struct sockaddr *)&all, sizeof all) == (ssize_t)sizeof arp;
}

/* RFC 4861, 7.2.6: an advertisement that nobody asked for, to all, overriding what they know. */
static bool announce_neighbour(int fd, const struct virtual_address *a, int device)
{
    struct {
        struct nd_neighbor_advert advert;
        struct nd_opt_hdr option;
        uint8_t hardware[ETH_ALEN];
    } m = {.advert = {.nd_na_hdr = {.icmp6_type = ND_NEIGHBOR_ADVERT}},
           .option = {.nd_opt_type = ND_OPT_TARGET_LINKADDR, .nd_opt_len = 1}};
    struct sockaddr_in6 from = {.sin6_family = AF_INET6, .sin6_scope_id = (uint32_t)device},
                        all = {.sin6_family = AF_INET6, .sin6_scope_id = (uint32_t)device};
    int far = 255; /* less was forwarded, and is ignored */

    m.advert.nd_na_flags_reserved = ND_NA_FLAG_OVERRIDE;
    memcpy(&m.advert.nd_na_target, a->ip, 16);
    memcpy(&from.sin6_addr, a->ip, 16);
    inet_pton(AF_INET6, "ff02::1", &all.sin6_addr);

    return read_hardware(fd, device, m.hardware) &&
           setsockopt(fd, IPPROTO_IPV6, IPV6_MULTICAST_HOPS, &far, sizeof far) == 0 &&
           setsockopt(fd, IPPROTO_IPV6, IPV6_MULTICAST_IF, &device, sizeof device) == 0 &&
           bind(fd, (struct sockaddr *)&from, sizeof from) == 0 &&
           sendto(fd, &m, sizeof m, 0, (struct sockaddr *)&all, sizeof all) == (ssize_t)sizeof m;
}

bool virtual_address_announce(const struct virtual_address *a, int device)
{
    bool arp = a->family == AF_INET;
    int fd = arp ? socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC, 0)
                 : socket(AF_INET6, SOCK_RAW | SOCK_CLOEXEC, IPPROTO_ICMPV6);
    bool sent = fd >= 0 && (arp ? announce_arp(fd, a, device) : announce_neighbour(fd, a, device));
    if (fd >= 0)
        close(fd);
    return sent;
}
