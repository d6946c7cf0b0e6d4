/* wire_hosts.h: the messages between an application host and a relay, in msgpack, to and from plain structs
 * (docs/internals/membership.md, "Application hosts").
 *
 * A message is one byte, its kind, and then one msgpack array.  The connection is encrypted and says who speaks (CURVE), so
 * nothing is signed here but what the members have signed themselves: the steps in a NEWS.  Reading is strict and never
 * allocates (wire.h); a newer program may append to each message, and an older one skips that.
 *
 *   HELLO    host -> relay   who it is, which clusters it follows, and how much it knows of each
 *   NEWS     relay -> host   decided records that it lacks, oldest first, and how the present primary does
 *   PING     host -> relay   each second, and at once when its evidence changes
 *   PONG     relay -> host   the answer: a digest of what the relay knows of the same clusters
 *   MEMBERS  relay -> host   cluster file and roster, as text
 *   REFUSED  relay -> host   why a HELLO or a PING was not taken
 *
 * Nothing is queued or repeated.  A host that has missed something has another digest than the PONG, and says HELLO again. */
#ifndef PGMESH_MESH_WIRE_WIRE_HOSTS_H
#define PGMESH_MESH_WIRE_WIRE_HOSTS_H

#include "mesh/wire/wire.h"

enum {
    HOSTS_VERSION = 2,       /* of these messages: the newest that this program reads */
    HOSTS_VERSION_NAMES = 2, /* the first whose roster may have host names, replaced members and a snapshot */
    HOST_NAME_SIZE = 64,     /* of an application host, with its NUL */
    HOST_CLUSTERS_MAX = 512, /* that one host follows, or one relay serves */
    HOSTS_PROOF_SIZE = 16,
    NEWS_STEPS_MAX = 8,         /* in one message; who lacks more asks again */
    HOSTS_TEXT_MAX = 48 * 1024, /* the cluster file, or the roster */
    HOSTS_ADDRESSES_SIZE = 256,
    HOSTS_MESSAGE_MAX = 100 * 1024
};

enum hosts_kind {
    HOSTS_HELLO = 1,
    HOSTS_NEWS,
    HOSTS_PING,
    HOSTS_PONG,
    HOSTS_MEMBERS,
    HOSTS_REFUSED,
    HOSTS_KIND_END
};

/* What a host knows of one cluster over one link. */
struct hosts_known {
    struct cluster_id cluster;
    struct ballot ballot; /* of the newest decided record that it believes; zero: the first one alone */
    uint64_t roster;      /* digest of its roster; 0: it has none */
    uint64_t counter;     /* of the service that this relay told it last over this link; 0: none */
    bool first;           /* this relay is the one that it wants to hear from first, and that counts it */
    uint8_t proof
        [HOSTS_PROOF_SIZE]; /* that the host has a key of that cluster: the connection shows the key of one alone (roster_site_keys.h) */
};
struct hosts_hello {
    uint8_t reads; /* HOSTS_VERSION of the sender */
    char name[HOST_NAME_SIZE];
    char site[NAME_SIZE]; /* a relay believes the site of the site key instead, where it knows that */
    uint16_t n;
    struct hosts_known known[HOST_CLUSTERS_MAX];
};

/* How the decided primary does, as the relay's member sees it.  Unsigned: it can say "ready" too soon, or never, and can name no
 * other primary than the record does. */
struct hosts_service {
    uint64_t counter; /* the relay's own: higher with each change of what follows */
    uint64_t term;    /* that all this is about */
    bool ready;       /* its primary serves */
    uint8_t n_replicas;
    member_id replicas[DATABASES_MAX]; /* standbys for readers */
    uint8_t stale;     /* 1: the relay has not heard its member for a while, and others may know more */
    uint8_t upgrading; /* 1: as in struct routing */
};
struct hosts_news {
    struct cluster_id cluster;
    bool more; /* there are more steps than these: say HELLO again */
    struct hosts_service service;
    uint8_t n_steps;
    struct step steps[NEWS_STEPS_MAX]; /* oldest first */
    /* What the database servers announce about their host names, as in heartbeats.  From a relay it is only a hint. */
    char addresses[HOSTS_ADDRESSES_SIZE];
};

/* What the applications of a host have with the primary of a cluster, as its kernel tells. */
enum host_contact {
    CONTACT_NONE,       /* no connection */
    CONTACT_CONNECTED,  /* one at least, and none of the kinds below */
    CONTACT_CONNECTING, /* none is open, and one is being opened */
    CONTACT_STALLED,    /* data were sent and not acknowledged for a second */
    CONTACT_END
};
/* One byte for each cluster: the contact, and what its pooler does. */
static inline uint8_t host_evidence(enum host_contact contact, enum pooler_state pooler)
{
    return (uint8_t)(contact | (unsigned)pooler << 2);
}
static inline enum host_contact evidence_contact(uint8_t evidence)
{
    return (enum host_contact)(evidence & 3);
}
static inline enum pooler_state evidence_pooler(uint8_t evidence)
{
    return (enum pooler_state)(evidence >> 2 & 3);
}
struct hosts_ping {
    uint16_t n; /* as many as in its last HELLO over this link, in that order */
    uint8_t evidence[HOST_CLUSTERS_MAX];
    /* The outage that the local port of one of these clusters measured; they take turns. */
    uint16_t outage_cluster; /* its position in the HELLO */
    uint64_t outage_term;    /* the term that ended it; 0: there is none to report */
    uint32_t outage_ms;
    uint8_t leaving; /* 1: the host closes this link on purpose, and expects no answer */
};
struct hosts_pong {
    uint64_t digest; /* hosts_digest() of what the relay knows of the same clusters, added up */
};

/* Texts are in the memory of whoever wrote the struct, or in the message that was read.  They prove themselves against the
 * root's key, which the host has from the line that it joined with. */
struct hosts_members {
    struct cluster_id cluster;
    uint64_t roster; /* its digest */
    const uint8_t *cluster_file;
    size_t cluster_file_len; /* at most HOSTS_TEXT_MAX */
    const uint8_t *roster_text;
    size_t roster_text_len;
};

/* Why a relay does not take a message; named in logs and metrics. */
#define HOSTS_REFUSAL_LIST(X) \
    X(NONE, "none") \
    X(MALFORMED, "malformed") \
    X(VERSION, "version") \
    X(UNKNOWN, \
      "say_hello") /* a PING before a HELLO, or of other clusters: the relay has been started anew */ \
    X(CLUSTER, "unknown_cluster") /* it serves none of these */ \
    X(FULL, "full") \
    X(FLOOD, "too_many_messages")
enum hosts_refusal {
#define X(name, text) HOSTS_REFUSAL_##name,
    HOSTS_REFUSAL_LIST(X)
#undef X
        HOSTS_REFUSAL_COUNT
};
const char *hosts_refusal_name(enum hosts_refusal r);
struct hosts_refused {
    uint8_t why; /* a newer relay may have more reasons */
};

/* The kind of a message; 0: it is empty, or of no kind that is known here. */
enum hosts_kind hosts_kind(const uint8_t *bytes, size_t n);

/* Each writer packs kind and body into out (HOSTS_MESSAGE_MAX bytes) and returns the length; each reader answers whether the
 * bytes are exactly one well-formed message of that kind; if not, *x is all zero. */
#define WIRE_HOSTS_LIST(X) \
    X(hello, HELLO) \
    X(news, NEWS) \
    X(ping, PING) \
    X(pong, PONG) \
    X(members, MEMBERS) \
    X(refused, REFUSED)
#define X(name, kind) \
    size_t wire_put_hosts_##name(uint8_t *out, const struct hosts_##name *x); \
    bool wire_get_hosts_##name(struct hosts_##name *x, const uint8_t *bytes, size_t n);
WIRE_HOSTS_LIST(X)
#undef X

/* What is known of one cluster, as a number; those of several are added up, in any order.  `first` is not part of it. */
uint64_t hosts_digest(const struct hosts_known *known);

#endif
