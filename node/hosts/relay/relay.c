/* relay.c: see relay.h.  A turn: wait; take all that has come, a bounded number of each kind; then judge what is due. */
#include "node/hosts/relay/relay.h"

#include "mesh/io/util/clock.h"
#include "mesh/io/cluster/folder.h"
#include "mesh/io/system/log.h"
#include "mesh/io/cluster/listen_check.h"
#include "mesh/io/system/process.h"
#include "mesh/io/system/lookup.h"
#include "node/hosts/relay/conn_limit.h"
#include "node/hosts/relay/auth.h"
#include "node/hosts/common/signals.h"
#include "node/hosts/relay/cluster.h"

#include <errno.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <unistd.h>

enum {
    MESSAGES_PER_TURN = 256,
    PUSHES_PER_TURN = 64,
    READY_PER_TURN = 64,
    DRIVE_MS = 100,     /* the longest sleep, and so the precision of the relay's timers */
    GATHER_MS = 20,     /* With 2,000 hosts, gathering PINGs for this long saves a third of the CPU time. */
    REFUSED_MS = 60000, /* between two warnings about unknown keys, which hosts keep trying */
    NICE = 5
};

struct serve {
    const char *const *files;
    int n, n_files;
    struct served *of;
    struct config first; /* of the first member: where to listen, how many hosts */
    char advertised[ADDRESS_TEXT_SIZE];
    uint8_t public[KEY_SIZE], secret[KEY_SIZE];
    zsock_t *router;
    struct conn_limit count;
    struct gate gate;
    struct relay *relay;
    int epoll;
    instant refused_told;
    uint64_t refused;
    uint8_t out[HOSTS_MESSAGE_MAX];
};

/* ---- to hosts ---------------------------------------------------------------------------------------------------------- */

/* Without a reader the message is dropped: the host sees by the next PONG that it lacks something. */
static void send_to(struct serve *s, uint64_t connection, size_t n)
{
    void *socket = zsock_resolve(s->router);
    uint8_t id[5];
    for (int i = 0; i < 5; i++)
        id[i] = (uint8_t)(connection >> (32 - 8 * i));
    if (zmq_send(socket, id, sizeof id, ZMQ_SNDMORE | ZMQ_DONTWAIT) >= 0)
        zmq_send(socket, s->out, n, ZMQ_DONTWAIT);
}

static void refuse_host(struct serve *s, uint64_t connection, enum hosts_refusal why)
{
    send_to(s, connection, wire_put_hosts_refused(s->out, &(struct hosts_refused){.why = why}));
}

static void send_news(struct serve *s, uint64_t connection, const struct served *of, struct ballot above)
{
    static struct hosts_news news;
    served_fill(of, above, &news);
    news.service = *relay_service(s->relay, of->index);
    send_to(s, connection, wire_put_hosts_news(s->out, &news));
}

static void send_members(struct serve *s, uint64_t connection, const struct served *of)
{
    if (!of->cluster_file || !of->roster_text)
        return;
    const struct hosts_members m = {.cluster = of->id,
                                    .roster = of->roster,
                                    .cluster_file = (const uint8_t *)of->cluster_file,
                                    .cluster_file_len = strlen(of->cluster_file),
                                    .roster_text = (const uint8_t *)of->roster_text,
                                    .roster_text_len = strlen(of->roster_text)};
    send_to(s, connection, wire_put_hosts_members(s->out, &m));
}

/* The newest alone goes to all who follow; further changes of voters are asked for by those who lack them. */
static bool push_news(struct serve *s)
{
    struct relay_push p;
    for (int i = 0; i < PUSHES_PER_TURN; i++) {
        if (!relay_next(s->relay, &p))
            return false;
        const struct served *of = &s->of[p.cluster];
        struct ballot above = of->n_steps > 1 ? of->steps[of->n_steps - 2].ballot : (struct ballot){0};
        send_news(s, p.connection, of, above);
    }
    return true;
}

/* ---- from hosts -------------------------------------------------------------------------------------------------------- */

/* By the key of its connection, or by a proof that it has another one. */
static bool is_let_in(const struct serve *s, const struct gate_site_key *site_keys, int n,
                      const struct hosts_known *known)
{
    static const uint8_t none[HOSTS_PROOF_SIZE];
    int cluster = relay_cluster_find(s->relay, &known->cluster);
    bool in = false;
    for (int i = 0; i < n; i++)
        in = in || site_keys[i].cluster == cluster;
    if (in || cluster == RELAY_NONE || memcmp(known->proof, none, sizeof none) == 0)
        return in;
    const struct served *of = &s->of[cluster];
    for (int i = 0; i < of->n_site_keys; i++)
        in = in || keys_equal(of->site_keys[i].proof, known->proof, sizeof none);
    return in;
}

/* A host learns nothing of a cluster for which it has no site key. */
static void on_hello(struct serve *s, uint64_t connection, const struct gate_site_key *site_keys,
                     int n_site_keys, const uint8_t *bytes, size_t n, instant now)
{
    static struct hosts_hello h;

    if (!wire_get_hosts_hello(&h, bytes, n)) {
        refuse_host(s, connection, HOSTS_REFUSAL_MALFORMED);
        return;
    }

    /* A cluster is blanked rather than removed, because a PING refers to clusters by their position. */
    for (int i = 0; i < h.n; i++)
        if (!is_let_in(s, site_keys, n_site_keys, &h.known[i]))
            memset(&h.known[i].cluster, 0, sizeof h.known[i].cluster);

    enum hosts_refusal why = relay_hello(s->relay, connection, site_keys->site, &h, now);
    if (why != HOSTS_REFUSAL_NONE) {
        refuse_host(s, connection, why);
        return;
    }

    for (int i = 0; i < h.n; i++) {
        struct relay_lack lacks = relay_lacks(s->relay, &h.known[i]);
        if (lacks.cluster == RELAY_NONE)
            continue;
        if (lacks.members)
            send_members(s, connection, &s->of[lacks.cluster]);
        if (lacks.news)
            send_news(s, connection, &s->of[lacks.cluster], h.known[i].ballot);
    }
}

static void on_ping(struct serve *s, uint64_t connection, const uint8_t *bytes, size_t n, instant now)
{
    static struct hosts_ping p;
    struct hosts_pong answer;
    bool valid = wire_get_hosts_ping(&p, bytes, n);
    if (valid && p.leaving) {
        relay_host_gone(s->relay, connection);
        return;
    }
    enum hosts_refusal why =
        valid ? relay_ping(s->relay, connection, &p, &answer, now) : HOSTS_REFUSAL_MALFORMED;
    if (why == HOSTS_REFUSAL_NONE)
        send_to(s, connection, wire_put_hosts_pong(s->out, &answer));
    else
        refuse_host(s, connection, why);
}

static void on_closed(void *arg, uint64_t connection)
{
    const struct serve *s = arg;
    relay_host_lost(s->relay, connection, clock_now());
}

/* The end of a connection is announced before its descriptor is used again, so that announcement is read first. */
static void note_connection(struct serve *s, uint64_t connection, const zmq_msg_t *message)
{
    int fd = zmq_msg_get(message, ZMQ_SRCFD);
    if (conn_limit_knows(&s->count, fd, connection))
        return;
    conn_limit_serve(&s->count, on_closed, s);
    conn_limit_note(&s->count, fd, connection);
}

static void on_message(struct serve *s, uint64_t connection, zmq_msg_t *message, instant now)
{
    const uint8_t *bytes = zmq_msg_data(message);
    size_t n = zmq_msg_size(message);
    int n_site_keys;
    const struct gate_site_key *site_keys =
        relay_auth_find(&s->gate, zmq_msg_gets(message, "User-Id"), &n_site_keys);
    if (!site_keys) { /* its key was taken back: it hears no more, and gives us up */
        relay_host_lost(s->relay, connection, now);
        return;
    }

    if (!relay_admits(s->relay, connection, now))
        return;

    switch (hosts_kind(bytes, n)) {
    case HOSTS_HELLO:
        note_connection(s, connection, message);
        on_hello(s, connection, site_keys, n_site_keys, bytes, n, now);
        break;
    case HOSTS_PING: on_ping(s, connection, bytes, n, now); break;
    default: refuse_host(s, connection, HOSTS_REFUSAL_MALFORMED);
    }
}

/* false: nothing is left. */
static bool take_messages(struct serve *s)
{
    void *socket = zsock_resolve(s->router);
    for (int i = 0; i < MESSAGES_PER_TURN; i++) {
        uint8_t id[8];
        zmq_msg_t message;
        uint64_t connection = 0;

        /* A ROUTER socket puts the connection's id, five bytes, before each message. */
        int n = zmq_recv(socket, id, sizeof id, ZMQ_DONTWAIT);
        if (n < 0)
            return false;
        for (int k = 0; k < n && k < 5; k++)
            connection = connection << 8 | id[k];

        /* Hosts send messages of one part. Any other is read to its end and dropped. */
        zmq_msg_init(&message);
        bool good = n == 5 && zsock_rcvmore(s->router) && zmq_msg_recv(&message, socket, 0) >= 0;
        if (good && !zmq_msg_more(&message))
            on_message(s, connection, &message, clock_now());
        zmq_msg_close(&message);
        while (zsock_rcvmore(s->router) && zmq_recv(socket, id, sizeof id, 0) >= 0) {
        }
    }
    return true;
}

/* ---- members ----------------------------------------------------------------------------------------------------------- */

static void on_member(struct serve *s, struct served *of, instant now)
{
    of->asked_wake = now; /* or it was a question */
    enum served_news news = served_read(of, now);
    if (news == SERVED_SITE_KEYS) {
        for (int i = 0; i < of->n_site_keys; i++)
            site_key_proof(of->site_keys[i].proof, &of->id, s->secret, of->site_keys[i].key);
        relay_auth_set(&s->gate, (uint16_t)of->index, of->site_keys, of->n_site_keys);
        relay_cluster_close(s->relay, of->index, now);
    }
    if (news != SERVED_NOTHING)
        relay_tell(s->relay, of->index, served_ballot(of), of->roster, &of->service);
    if (of->addresses_changed)
        relay_tell_again(s->relay, of->index);
    of->addresses_changed = false;
}

static void take_members(struct serve *s)
{
    struct epoll_event ready[READY_PER_TURN];
    int n = epoll_wait(s->epoll, ready, READY_PER_TURN, 0);
    for (int i = 0; i < n; i++)
        on_member(s, ready[i].data.ptr, clock_now());
}

/* Where we are: once after each start of the member. */
static void announce_relay(struct serve *s, struct served *of, instant now)
{
    if (!instant_is_never(of->introduce_at) && !instant_due_any(now, of->introduce_at))
        return;
    char key[2 * KEY_SIZE + 1];
    hex_put(key, s->public, KEY_SIZE);
    of->introducing = control_client_ask(
        &of->word, of->control,
        json_pack("{s:s, s:s, s:s}", "command", "relay", "listen", s->advertised, "key", key), s->epoll, of);
}

static void drive_members(struct serve *s, instant now)
{
    bool complete = true;
    for (int i = 0; i < s->n; i++) {
        struct served *of = &s->of[i];
        served_drive(of, s->epoll, now);
        complete = complete && of->roster_text;
        if (served_judge(of, now))
            relay_tell(s->relay, of->index, served_ballot(of), of->roster, &of->service);
        if (of->asked && !instant_is_never(of->asked_wake) && instant_due_any(now, of->asked_wake))
            of->asked_wake = control_serve(of->asked, now);

        if (!of->answers || of->word.asked)
            continue;
        if (!of->listens)
            announce_relay(s, of, now);
        else
            report_hosts(of, s->epoll, now);
    }
    s->gate.complete = complete;
}

static void tell_refused(struct serve *s, instant now)
{
    uint64_t refused = s->gate.refused;
    if (refused == s->refused || (!instant_is_never(s->refused_told) &&
                                  instant_elapsed_least(now, s->refused_told).ns < span_ms(REFUSED_MS).ns))
        return;
    log_event(LOG_LEVEL_WARNING, "refused-key",
              "refused %llu connections from application hosts with an "
              "unknown key (door.key); those hosts must run \"pgmesh hosts join\" with a current token",
              (unsigned long long)(refused - s->refused));
    s->refused = refused;
    s->refused_told = now;
}

/* ---- life ---------------------------------------------------------------------------------------------------------------- */

static bool read_member(const char *path, struct config *c, struct served *of, struct cluster *cluster,
                        struct problem *err)
{
    static struct roster roster;
    if (!config_load(path, c, err) || !cluster_load(c->cluster_file, cluster, err) ||
        !roster_load(&roster, cluster, c->state_dir, err) || !config_check_cluster(c, cluster, err))
        return false;

    const struct cluster_member *self = cluster_find(cluster, c->member);
    if (!relay_is_allowed(self)) {
        problem_fact(err, "member \"%s\" is a %s and cannot run a relay for application hosts", c->member,
                     cluster_role_name(self->member.role));
        return problem_hint(
            err,
            "Run the relay on a witness, an observer, or a database server whose address is a host name.");
    }

    memset(of, 0, sizeof *of);
    of->follow.fd = of->word.fd = -1;
    of->id = cluster->id;
    snprintf(of->name, sizeof of->name, "%s", cluster->name);
    snprintf(of->control, sizeof of->control, "%s", c->control_socket);
    return true;
}

/* Where it listens if node.conf does not say, and where hosts are told that it does: no address of their own reaches "any". */
static bool find_place(struct config *c, const struct cluster *cluster,
                       char advertised[static ADDRESS_TEXT_SIZE], struct problem *err)
{
    const struct cluster_member *self = cluster_find(cluster, c->member);
    struct address at = self->mesh[0];
    if (c->n_relay_listen == 0) {
        c->relay_listen[0] = at;
        c->relay_listen[0].port = RELAY_PORT;
        if (address_is_name(at.host))
            snprintf(c->relay_listen[0].host, sizeof at.host, "%s", lookup_wildcard());
        c->n_relay_listen = 1;
    }
    at.port = c->relay_listen[0].port;
    address_print(advertised, address_is_any(&c->relay_listen[0]) ? &at : &c->relay_listen[0]);
    for (int i = 0; i < c->n_relay_listen; i++)
        if (!address_is_any(&c->relay_listen[i]) &&
            !listen_check_address(c->relay_listen[i].host, "relay_listen", err))
            return false;
    return true;
}

/* Hosts are told of a cluster by one member: they, and all that is kept here, go by the cluster. */
static bool is_new(const struct serve *s, struct problem *err)
{
    for (int i = 0; i < s->n; i++)
        if (memcmp(&s->of[i].id, &s->of[s->n].id, sizeof s->of[i].id) == 0) {
            problem_fact(err, "this relay already serves another member of cluster \"%s\"", s->of[i].name);
            return problem_hint(err, "Specify --config for only one member of each cluster.");
        }
    return true;
}

/* One member that is not right must not cost the hosts of other clusters their relay; a check fails by it. */
static bool read_members(struct serve *s, bool check, struct problem *err)
{
    static struct cluster cluster;
    struct config *c = zmalloc(sizeof *c);
    char good[FILE_PATH_SIZE + 2 * NAME_SIZE + 64];
    bool all = true;

    for (int i = 0; i < s->n_files; i++) {
        signals_alive();
        bool is_good = read_member(s->files[i], c, &s->of[s->n], &cluster, err) && is_new(s, err) &&
                       (s->n > 0 || find_place(c, &cluster, s->advertised, err));
        if (!is_good) {
            all = false;
            log_refusal(program_name, s->files[i], check, err);
            continue;
        }

        if (s->n++ == 0)
            s->first = *c;
        if (check) {
            snprintf(good, sizeof good, "%s: relay for member \"%s\" of cluster \"%s\": ok", s->files[i],
                     c->member, cluster.name);
            log_checked(program_name, s->files[i], good);
        }
    }

    free(c);
    return s->n > 0 && (all || !check);
}

static void close_all(struct serve *s)
{
    for (int i = 0; i < s->n; i++)
        served_close(&s->of[i]);
    conn_limit_close(&s->count);
    zsock_destroy(&s->router);
    relay_auth_close(&s->gate);
    if (s->epoll >= 0)
        close(s->epoll);
    keys_wipe(s->secret, sizeof s->secret);
    free(s->relay);
    free(s->of);
    free(s);
}

static struct serve *new_serve(const char *const *files, int n)
{
    struct serve *s = zmalloc(sizeof *s);
    s->files = files;
    s->n_files = n;
    s->of = zmalloc((size_t)n * sizeof *s->of);
    s->epoll = -1;
    return s;
}

static bool check_files(void *arg, struct problem *err)
{
    const struct serve *running = arg;
    struct serve *s = new_serve(running->files, running->n_files);
    bool good = read_members(s, true, err);
    close_all(s);
    return good;
}

/* The key that hosts know this relay by: made at the first start. */
static bool read_key(struct serve *s, struct problem *err)
{
    char path[FILE_PATH_SIZE];
    struct key k;
    uint8_t seed[32];
    if (!file_state_path(path, s->first.state_dir, "relay.key", err))
        return false;
    if (access(path, F_OK) != 0 && errno == ENOENT) {
        keys_generate(&k, seed);
        bool kept = keys_write(path, seed, err);
        keys_wipe(seed, sizeof seed);
        if (!kept)
            return false;
    }

    bool good = keys_read(path, &k, err) && keys_curve_secret(s->secret, &k.secret) &&
                keys_curve_public(s->public, k.public);
    keys_wipe(&k, sizeof k);
    return good;
}

static bool open_router(struct serve *s, struct problem *err)
{
    if (!read_key(s, err))
        return false;

    zcert_t *cert = zcert_new_from(s->public, s->secret);
    zsock_t *r = s->router = zsock_new(ZMQ_ROUTER);
    zcert_apply(cert, r);
    zcert_destroy(&cert);
    zsock_set_curve_server(r, 1);
    zsock_set_zap_domain(r, "pgmesh-hosts");

    zsock_set_ipv6(r, 1);
    zsock_set_linger(r, 0);
    zsock_set_backlog(r, 4096);
    zsock_set_sndhwm(r, 32); /* messages for one host: what it does not take is dropped */
    zsock_set_rcvhwm(r, 16);
    zsock_set_maxmsgsize(r, HOSTS_MESSAGE_MAX);
    zsock_set_handshake_ivl(r, 3000);

    /* TCP ends the connection of a host that is gone without a word.  No ZMQ_HEARTBEAT_IVL: ZeroMQ searches the timers of all
     * connections for each answer. */
    zsock_set_tcp_keepalive(r, 1);
    zsock_set_tcp_keepalive_idle(r, 10);
    zsock_set_tcp_keepalive_intvl(r, 5);
    zsock_set_tcp_maxrt(r, 20000);

    return conn_limit_open(&s->count, r, s->first.relay_listen, s->first.n_relay_listen, s->first.relay_hosts,
                           err);
}

static bool open_all(struct serve *s, struct problem *err)
{
    s->epoll = epoll_create1(EPOLL_CLOEXEC);
    bool has_gate = relay_auth_open(&s->gate);
    /* Connections are bounded (conn_limit.h).  A host that has rebooted is here twice until its former connection has been silent for long enough:
     * where all do at once, none is refused for that. */
    uint32_t hosts = 2 * (uint32_t)s->first.relay_hosts;
    s->relay = calloc(1, relay_size(hosts));
    if (!has_gate || !s->relay || s->epoll < 0)
        return problem_fact(err, "out of memory");

    relay_start(s->relay, hosts);
    for (int i = 0; i < s->n; i++) {
        s->of[i].relay = s->relay;
        s->of[i].index = relay_cluster_add(s->relay, &s->of[i].id);
    }

    if (!open_router(s, err)) /* another relay may run here, and has the sockets for questions */
        return false;
    for (int i = 0; i < s->n; i++)
        served_open_list(&s->of[i], s->epoll);
    return true;
}

static void run_relay(struct serve *s)
{
    zpoller_t *poller =
        zpoller_new(s->router, s->gate.socket, s->count.events, &s->epoll, signals_get_descriptor(), NULL);
    zpoller_t *urgent =
        zpoller_new(s->gate.socket, s->count.events, &s->epoll, signals_get_descriptor(), NULL);
    bool more = false;

    log_event(LOG_LEVEL_INFO, "relay", "application hosts can connect to %s", s->advertised);
    process_notify("READY=1");
    while (!signals_ends(check_files, s)) {
        /* A turn for each PING would cost more than the PINGs: they gather for a moment.  News and newcomers do not wait. */
        if (!more && !zpoller_wait(urgent, GATHER_MS))
            zpoller_wait(poller, DRIVE_MS - GATHER_MS);

        relay_auth_serve(&s->gate);
        conn_limit_serve(&s->count, on_closed, s);
        take_members(s);
        more = take_messages(s);

        instant now = clock_now();
        relay_drive(s->relay, now);
        drive_members(s, now);
        tell_refused(s, now);
        more = push_news(s) || more;
    }

    zpoller_destroy(&urgent);
    zpoller_destroy(&poller);
}

int serve_run(const char *const *paths, int n, bool check)
{
    struct problem problem = {0};
    struct serve *s = new_serve(paths, n);
    bool good = read_members(s, check, &problem);
    if (good && !check) {
        log_open(program_name, s->first.log_level, s->first.log_format);
        process_harden(false);
        setpriority(PRIO_PROCESS, 0, NICE);
        good = open_all(s, &problem);
        if (good)
            run_relay(s);
        else
            log_refusal(program_name, s->first.file, false, &problem);
    }
    close_all(s);
    return good ? 0 : 1;
}
