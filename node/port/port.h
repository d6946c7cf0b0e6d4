/* port.h: the state of the forwarder, and what its files call in each other.  README.md has the design. */
#ifndef PGMESH_NODE_PORT_PORT_H
#define PGMESH_NODE_PORT_PORT_H

#include "node/port/packet.h"
#include "node/port/protocol.h"

#include <sys/queue.h>

/* Times are milliseconds of CLOCK_MONOTONIC; 0 means "not set". */
typedef int64_t port_time;

enum watch_kind {
    WATCH_CLIENT,
    WATCH_SERVER,
    WATCH_LISTENER,
    WATCH_PROBE,
    WATCH_CONTROL,
    WATCH_AGENT,
    WATCH_CONFIRM,
    WATCH_BATCH
};

/* What an epoll event points to.  It is the first member of the struct that its kind stands for. */
struct watch {
    enum watch_kind kind;
    int fd; /* -1: closed */
};

/* One socket of a connection.  Events are edge-triggered, so the flags remember what they announced. */
struct endpoint {
    struct watch watch;
    bool readable, writable;
    bool hung_up;        /* the peer has closed; data may still be unread */
    bool broken;         /* nothing can be sent to it any more */
    bool finished;       /* nothing more will be read from it */
    bool bulk;           /* the last read filled its buffer */
    bool batching;       /* arriving bytes raise no event until the batch timer expires */
    bool window_decided; /* batch_limit_window() has been called */
    bool is_unix;
    uint16_t unsent_at, unsent_end;
    uint8_t *unsent;   /* read from this socket and not yet accepted by the other one */
    uint64_t streamed; /* bytes since the other side last sent any */
};

struct server {
    struct watch probe;
    struct port_server is; /* id 0: the slot is free */
    bool listed;           /* by the current route */
    port_time unlisted_at, probe_at;
    port_time probe_connected_at;
    uint32_t rank; /* differs from host to host, so that hosts spread over standbys that are equally good */
    uint32_t connections;
    unsigned address;  /* which of its addresses is in use */
    int error;         /* of the last attempt to connect; 0: it succeeded */
    unsigned timeouts; /* since the last TCP handshake that ended in time */
    bool is_slow;      /* the last TCP handshake took long, or all addresses have timed out */
    bool may_be_dying; /* it has broken off an encrypted session, and has not passed a ping since */
    port_time retry_at;
};
/* In place of an errno: PostgreSQL answered "the database system is starting up", or the like. */
enum { SERVER_NOT_ACCEPTING = -1 };

enum phase {
    PHASE_READING, /* the client's startup packet, or its request for encryption, is incomplete */
    PHASE_WAITING, /* for a server to send that packet to */
    PHASE_DIALING,
    PHASE_SENT, /* the server has the packet and has not answered */
    PHASE_OPEN, /* bytes are forwarded, and nothing is ever sent twice */
    PHASE_CLOSED
};

enum ping { PING_NONE, PING_SENT, PING_PASSED };

enum refusal { REFUSAL_NONE, REFUSAL_UNAVAILABLE, REFUSAL_UNCONFIRMED, REFUSAL_FULL };

struct connection {
    struct endpoint client, upstream;
    TAILQ_ENTRY(connection) link;
    struct server *server;
    enum phase phase;
    enum ping ping;
    enum refusal refusal; /* the error that the client gets as soon as it can understand one */
    bool for_replicas;
    bool is_remote;        /* the client is not on this host's loopback interface or Unix socket */
    bool encrypted;        /* transaction boundaries cannot be seen */
    bool replication;      /* never idle, so a drain does not wait for it */
    bool idle;             /* between transactions; if encrypted, the server spoke last */
    bool awaits_answer;    /* the client spoke last, or the server has not finished */
    bool is_watched;       /* it has moved bytes since silence.c last ruled out that it waits */
    bool is_probed;        /* its server gets a keepalive every second */
    bool is_detour;        /* a reader that passed over a nearer standby, in case it is a cancel request */
    bool draining;         /* a switchover waits for its transaction */
    uint8_t rejections;    /* how often in a row a server has closed the connection instead of answering */
    enum packet_kind kind; /* of the last complete packet */
    uint16_t packet_size;
    uint8_t *packet;
    struct packet_records records; /* from the server, if encrypted */
    port_time since; /* the start of its wait for a server; once open, of its last transaction */
    port_time dialed_at;
    unsigned address;                 /* which of the server's addresses was dialed */
    port_time active_at, answered_at; /* of the last bytes in either direction, and from the server */
    port_time paused_until;           /* during a drain, the next request stays unread until then */
    struct in6_addr origin;           /* the address of a remote client; zero for all others */
    uint64_t question; /* the first one that was sent after the server had accepted the connection */
};
TAILQ_HEAD(connection_list, connection);

struct listener {
    struct watch watch;
    bool for_replicas;
};

/* What applications have been waiting for since the primary last sent anything. */
struct outage {
    port_time asked_at, dialed_at; /* the first request, and the first attempt to connect */
    port_time wanted_at;           /* when a client last waited, or there was no primary to connect to */
    port_time began_at, ready_at;  /* of the change of primary that is being measured */
    bool measuring, reported;
};

/* The questions to the primary's member, by their numbers. */
struct confirm {
    struct watch watch;
    int family;
    struct port_confirmation is;
    uint64_t asked, answered, confirmed; /* the last one that was sent, answered, and answered with yes */
    port_time asked_at, counted_at;
    port_time denied_until; /* the member has said no, which outweighs the agent's word */
    bool has_answered;      /* since this server became the primary */
    unsigned silent_rounds; /* questions before that, not counting those in quick succession */
};

/* Keepalives keep firewalls open, and draw a reset from a host that has rebooted.  They give up only after ten minutes,
 * the most that Linux allows at this rate, because a network fault alone is no reason to end an idle connection. */
enum { IDLE_PROBE_S = 5, PROBES_MAX = 127 };

enum { SERVER_SLOTS = 2 * PORT_SERVERS_MAX, BATCHED_MAX = 16 };

struct port {
    int epoll;
    port_time (*read_clock)(void);
    port_time now;
    port_time due; /* when the timers need attention; 0: never */
    struct port_setup setup;
    uint32_t fd_limit;
    int n_listeners;
    struct listener listeners[PORT_LISTENERS_MAX];
    port_time accept_at; /* accept() failed for lack of resources; try again then */

    struct connection_list starting, open, closed;
    uint32_t n_connections, n_draining;
    port_time sweep_at; /* when to look for remote clients that have vanished */
    port_time check_at; /* when to look at the sessions that wait for a server */

    struct watch batch_timer;
    struct endpoint *batched[BATCHED_MAX];
    int n_batched;
    int nearby_window; /* the receive buffer for a stream from a nearby sender, in bytes; -1: no limit */

    struct server servers[SERVER_SLOTS];
    struct server *primary; /* NULL: none is known */
    bool promoting, doubted;
    bool switching;       /* the agent says that a switchover is under way */
    port_time hold_until; /* 0: no drain is in progress */
    port_time delay_until;
    port_time fresh_until; /* until then, the standbys of the route are known to keep up */
    bool upgrading;
    port_time upgraded_at; /* when `upgrading` was last cleared */
    struct outage outage;
    struct confirm confirm;

    struct watch control, agent;
    struct watch control_file; /* an O_PATH descriptor of STATE/port.sock; not polled */
    port_time agent_left_at, reported_at;
    bool agent_stopped, quit;
    struct port_report report, reported;
};

static inline void port_schedule(struct port *p, port_time at)
{
    if (p->due == 0 || at < p->due)
        p->due = at;
}

/* connection.c */
bool watch_add(struct port *p, struct watch *w, uint32_t events);
void watch_close(struct watch *w);
void watch_set_keepalives(const struct watch *w, int idle_s, int interval_s, int count);
void endpoint_rearm(struct port *p, struct endpoint *e);
struct connection *connection_create(struct port *p, int fd, bool is_unix);
bool server_can_try(const struct port *p, const struct server *s, const struct connection *c);
/* Starts to connect to the server's current address.  Returns the socket, or -1 with errno set. */
int server_connect(const struct server *s);
bool connection_dial(struct port *p, struct connection *c, struct server *s);
void connection_detach(struct connection *c);
void connection_end_drain(struct port *p, struct connection *c);
void connection_close(struct port *p, struct connection *c);
/* Closes both sockets with a TCP reset, which also wakes a client that is only waiting. */
void connection_reset(struct port *p, struct connection *c);
/* Resets the open connections to a server; those it has not answered will go to another one. */
void connections_evict(struct port *p, const struct server *s, bool for_replicas);
void connections_free_closed(struct port *p);

/* silence.c */
struct tcp_info;
/* Records the address of a client on another host, and ends the connection if that host vanishes. */
void silence_watch_client(struct port *p, struct connection *c, const union port_address *peer);
/* Call this whenever the session has moved bytes. */
void silence_watch_server(struct port *p, struct connection *c);
/* Decides for a session that has waited `waited_ms` for its server.  Pass 0 if it is not known to wait. */
bool silence_proves_outage(const struct tcp_info *info, port_time waited_ms);
void silence_run_timers(struct port *p);

/* confirm.c */
void confirm_set(struct port *p, const struct port_confirmation *wanted, bool new_primary);
/* Call this once the server has accepted the connection. */
void confirm_begin(struct port *p, struct connection *c);
bool confirm_admits(const struct port *p, const struct connection *c);
void confirm_repeat(struct port *p, const struct connection *c);
void confirm_read(struct port *p);

/* outage.c */
void outage_note_change(struct port *p);
void outage_note_ready(struct port *p);
void outage_run_timers(struct port *p);
void outage_note_waiting(struct port *p, const struct connection *c);
void outage_note_answer(struct port *p, const struct connection *c);
void outage_note_connected(struct port *p, const struct connection *c);

/* batch.c */
void batch_init(struct port *p);
void batch_limit_window(const struct port *p, struct endpoint *e);
void batch_start(struct port *p, struct endpoint *e);
void batch_end_all(struct port *p);

/* forward.c */
void forward_bytes(struct port *p, struct connection *c);

/* route.c */
void route_apply(struct port *p, const struct port_route *route);
void route_set_upgrading(struct port *p, bool upgrading);
/* Returns how long the connection has waited, for comparison with local_port_wait.  The count begins again after a
 * major upgrade or a restore, unless the connection has waited for ten minutes. */
port_time route_count_wait(const struct port *p, const struct connection *c);
void route_forget(struct port *p);
/* The server for a new connection; NULL: it has to wait. */
struct server *route_choose(struct port *p, struct connection *c);
void route_note_failure(struct port *p, struct server *s, unsigned address, int error);
void route_run_timers(struct port *p);

/* standby.c */
/* Returns true while local_port_max_staleness keeps new readers out. */
bool standby_refuses_readers(const struct port *p);
struct server *standby_choose(struct port *p, struct connection *c);
void standby_advance_probe(struct port *p, struct server *s, uint32_t events);
void standby_run_timers(struct port *p);

/* ping.c */
/* Call this when the server has closed an open connection. */
void ping_note_end(struct connection *c);
/* Returns the packet to send to the connection's server, which is either a ping or the client's own. */
const void *ping_choose_packet(struct connection *c, size_t *size);
/* The server has not refused the ping, so the client's packet follows on a new connection. */
void ping_pass(struct port *p, struct connection *c);

/* refusal.c */
void refusal_send(struct port *p, struct connection *c);

/* startup.c */
void startup_accept(struct port *p, const struct listener *l);
void startup_advance(struct port *p, struct connection *c);
void startup_run_timers(struct port *p);

/* control.c */
void control_accept(struct port *p);
void control_read(struct port *p);
void control_report(struct port *p);
void control_run_timers(struct port *p);

/* loop.c.  `control` is the listening socket that agents connect to. */
bool port_init(struct port *p, int control, uint32_t fd_limit, port_time (*read_clock)(void));
void port_run_turn(struct port *p, bool wait);

#endif
