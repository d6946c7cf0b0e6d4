#include "node/pg/server/pg_conn.h"

#include <linux/capability.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "mesh/io/system/pg_install.h"
#include "mesh/io/system/port_owner.h"
#include "mesh/io/system/postmaster_pid.h"
#include "mesh/io/system/log.h"
#include "mesh/io/util/file_tree.h"
#include "mesh/io/util/lsn.h"
#include "node/pg/server/pg_lock_wait.h"
#include "node/pg/state/hand_state.h"
#include "node/preload/commit_library.h"
#include "node/connect/pg_prepared.h"
#include "node/connect/pg_sqlstate.h"
#include "node/connect/pg_tls.h"
#include "node/pg/state/pg_network.h"

enum { PARAMETERS = 20, YOUNG_MS = 1000, OPTIONS_SIZE = 1024, FIRST_WITH_LOGIN_TRIGGERS = 17 };
enum { LOCK_LOOK_MS = 10, LOCK_LOOKS = 10 };

static const char LOCK_NOT_AVAILABLE[] = "55P03", LOCKED[] = "a system catalog is locked";

struct conninfo {
    int n;
    const char *keys[PARAMETERS + 1], *values[PARAMETERS + 1];
    char options[OPTIONS_SIZE];
};

static void add(struct conninfo *i, const char *key, const char *value)
{
    i->keys[i->n] = key;
    i->values[i->n++] = value;
}

/* PostgreSQL's peer authentication asks the kernel who called connect(), and that is the thread, not the process: root
 * need not start a program as `user` to be let in as that one.  The thread keeps its capabilities: without CAP_IPC_LOCK no
 * memory is to be had in a process that locks all of it. */
static void become(const struct hand *h, bool user)
{
    struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
    struct __user_cap_data_struct caps[_LINUX_CAPABILITY_U32S_3];
    if (!h->drop)
        return;
    bool known = syscall(SYS_capget, &header, caps) == 0;
    syscall(SYS_setresuid, -1, user ? (long)h->uid : 0L, -1);
    if (user && known)
        syscall(SYS_capset, &header, caps);
}

/* Is somebody else's server behind the socket? */
static bool is_stranger(const struct hand *h, const PGconn *c)
{
    pid_t who = port_owner_behind(PQsocket(c)), ours = h->postmaster;
    return who != 0 && who != ours;
}

/* Another role has the last of these in its own settings (node/pg/bootstrap/pg_roles.c), for only a superuser may choose them. */
static void add_options(const struct hand *h, struct conninfo *i, enum pg_conn_kind kind)
{
    static const char superuser[] =
        " -c session_preload_libraries= -c log_statement=none -c log_min_duration_statement=-1 -c log_duration=off"
        " -c log_min_error_statement=panic -c log_min_duration_sample=-1 -c log_transaction_sample_rate=0"
        " -c " COMMIT_LIBRARY_ALWAYS_WAIT "=off";
    bool local = kind != PG_CONN_REWIND && kind != PG_CONN_UPSTREAM;
    bool super = kind == PG_CONN_SUPERUSER || kind == PG_CONN_SPARE;
    /* another member's server may be of another version than our data, and its roles have these settings */
    bool later = local && pg_install_version_of(h->config->data_dir) >= FIRST_WITH_LOGIN_TRIGGERS;
    /* A statement that gives up on a lock keeps its session, and no other could be opened meanwhile. */
    bool impatient = kind == PG_CONN_LOCAL || kind == PG_CONN_DUTY || kind == PG_CONN_PROBE;
    snprintf(i->options, sizeof i->options, "%s%s%s%s%s%s%s",
             kind == PG_CONN_PROBE ? PG_LINK_READ_OPTIONS : PG_LINK_OPTIONS,
             kind == PG_CONN_SENDER ? " -c wal_sender_timeout=0" : "",
             impatient ? " -c lock_timeout=100" : "",
             local && kind != PG_CONN_PROBE ? " -c synchronous_commit=local" : "", super ? superuser : "",
             later ? " -c transaction_timeout=0" : "", later && super ? " -c event_triggers=off" : "");
    add(i, "options", i->options);
}

static void add_identity(const struct hand *h, struct conninfo *i, enum pg_conn_kind kind, const char *database)
{
    switch (kind) {
    case PG_CONN_LOCAL:
    case PG_CONN_PROBE:
    case PG_CONN_DUTY: add(i, "user", "pgmesh"); break;
    case PG_CONN_SUPERUSER:
    case PG_CONN_SPARE: add(i, "user", h->config->user); break;
    case PG_CONN_REWIND: add(i, "user", "pgmesh_rewind"); break;
    case PG_CONN_WALSENDER:
    case PG_CONN_SENDER:
    case PG_CONN_UPSTREAM:
        add(i, "user", "pgmesh_replication");
        add(i, "replication", "true");
        database = "replication";
        break;
    }
    if (kind == PG_CONN_SPARE)
        add(i, "replication", "database");
    add(i, "dbname", database);
    add_options(h, i, kind);
}

/* `to`: whose server it is; `at`: the address to connect to, or the folder of its socket. */
static PGconn *dial(struct hand *h, enum pg_conn_kind kind, const struct hand_member *to, const char *at,
                    uint16_t port, const char *database)
{
    struct conninfo i = {0};
    struct pg_tls tls;
    bool super = kind == PG_CONN_SUPERUSER || kind == PG_CONN_SPARE;
    char number[8];
    snprintf(number, sizeof number, "%u", port);
    const char *named = to && strcmp(to->pg_other.host, at) != 0 ? to->pg.host : at;
    pg_tls_to(&tls, h->config, to ? to->name : h->config->member, named, to ? hand_member_dial(to, at) : at);
    for (int k = 0; k < tls.n; k++)
        add(&i, tls.keys[k], tls.values[k]);
    add(&i, "port", number);
    add(&i, "passfile", h->config->pg_pass_file);
    add(&i, "application_name", kind == PG_CONN_SENDER ? h->sender_name : "pgmesh");
    add(&i, "client_encoding", "UTF8");
    add_identity(h, &i, kind, database);
    if (at[0] != '/') {
        add(&i, "keepalives_idle", "1");
        add(&i, "tcp_user_timeout", "3000");
    }
    add(&i, "fallback_application_name", "pgmesh");
    add(&i, "gssencmode", "disable");
    if (super)
        become(h, true);
    PGconn *c = pg_link_begin(i.keys, i.values, false);
    if (super)
        become(h, false);
    if (c)
        PQsetErrorVerbosity(c, PQERRORS_VERBOSE); /* with the SQLSTATE: texts may be translated */
    return c;
}

/* An address at which our own server listens; names are left out, for they would have to be looked up. */
static void own_address(const struct hand *h, char out[static ADDRESS_HOST_SIZE])
{
    static const struct {
        const char *listens, *asked;
    } all[] = {{"*", "127.0.0.1"}, {"0.0.0.0", "127.0.0.1"}, {"localhost", "127.0.0.1"}, {"::", "::1"}};
    const char *first = h->config->pg_listen + strspn(h->config->pg_listen, ", ");
    snprintf(out, ADDRESS_HOST_SIZE, "%.*s", (int)strcspn(first, ", "), first);
    for (size_t i = 0; i < sizeof all / sizeof *all; i++)
        if (strcmp(out, all[i].listens) == 0)
            snprintf(out, ADDRESS_HOST_SIZE, "%s", all[i].asked);
}

/* The socket's file is gone, or is another server's by now; ours may live all the same, and then answers over TCP.  A server
 * that has just been started has no socket yet. */
static PGconn *dial_around(struct hand *h, enum pg_conn_kind kind, const char *database)
{
    char host[ADDRESS_HOST_SIZE];
    hand_edit(h);
    bool young = h->sample.phase == PG_STARTING && hand_ms_since(h->phase_since) < YOUNG_MS;
    pthread_mutex_unlock(&h->lock);
    own_address(h, host);
    if (young || kind == PG_CONN_SUPERUSER || kind == PG_CONN_SPARE || !h->postmaster ||
        !port_owner_is(h->postmaster, host, h->config->pg_port))
        return NULL;
    if (!atomic_exchange(&h->socket_gone, true))
        log_event(LOG_LEVEL_WARNING, "socket_gone",
                  "PostgreSQL's socket in \"%s\" is missing; the agent connects to %s instead",
                  h->config->socket_dir, host);
    return dial(h, kind, hand_member(h, h->setup.self), host, h->config->pg_port, database);
}

static PGconn *start(struct hand *h, enum pg_conn_kind kind, const struct hand_member *to,
                     const char *database)
{
    if (to) {
        const struct address *there = pg_network_address(h, to);
        return dial(h, kind, to, there->host, there->port, database);
    }
    PGconn *c = dial(h, kind, NULL, h->config->socket_dir, h->config->pg_port, database);
    if (c && PQstatus(c) != CONNECTION_BAD && !is_stranger(h, c)) {
        atomic_store(&h->socket_gone, false);
        PQconnectPoll(c); /* a socket in the file system is connected at once: this sends who we are */
        return c;
    }
    PGconn *around = c ? dial_around(h, kind, database) : NULL;
    if (around)
        PQfinish(c);
    return around ? around : c;
}

bool pg_conn_is_disk_stalled(struct hand *h)
{
    const struct pg_sample s = hand_sample(h);
    return (s.phase == PG_PRIMARY || s.phase == PG_RECOVERY) && s.disk_test_ms > h->config->core.answer_timeout_ms;
}

/* For the worker only.  Each attempt would leave a backend behind while a catalog is locked or a standby's disk is stalled.
 * Periodic upkeep can wait for the end of that, which an election cannot. */
static bool postpones_upkeep(struct hand *h)
{
    if (!h->reached || h->goal.kind == GOAL_SEAL)
        return false;
    return hand_has_finding(h, PREFLIGHT_CATALOG_LOCK) || (h->goal.kind == GOAL_FOLLOW && pg_conn_is_disk_stalled(h));
}

PGconn *pg_conn_begin(struct hand *h, enum pg_conn_kind kind, const struct hand_member *to)
{
    if (!to && postpones_upkeep(h))
        return NULL;
    return start(h, kind, to, "postgres");
}

/* An answer is late: can it come at all?  The core learns by samples alone how long the silence has lasted, and no answer brings one now. */
static void look_for_halt(struct hand *h)
{
    hand_edit(h);
    bool due = h->sample.phase == PG_PRIMARY && pg_sigstop_due(&h->halt, fence_now());
    pthread_mutex_unlock(&h->lock);
    if (!due)
        return;
    bool halted = pg_sigstop_look(&h->setup.fence);
    hand_edit(h);
    bool before = h->sample.halted;
    h->sample.halted = pg_sigstop_note(&h->halt, halted && h->sample.phase == PG_PRIMARY);
    hand_post_if(h, h->sample.halted != before || !h->writer_ok);
}

/* In short turns, so that the end of the hand is noticed; the worker's also ends with a new goal. */
static bool rest(void *hand, int fd, short events, int ms)
{
    struct pollfd p = {.fd = fd, .events = events};
    if (poll(&p, 1, ms > PG_HALT_EVERY_MS ? PG_HALT_EVERY_MS : ms) == 0)
        look_for_halt(hand);
    return !atomic_load(&((struct hand *)hand)->closing);
}

static bool rest_worker(void *hand, int fd, short events, int ms)
{
    struct hand *h = hand;
    return !atomic_load(&h->closing) && hand_wait(h, fd, events, ms > 200 ? 200 : ms);
}

struct pg_link_wait pg_conn_within(struct hand *h, int timeout_ms, bool worker)
{
    return (struct pg_link_wait){.end = instant_add(fence_now(), span_ms(timeout_ms)),
                                 .wake = -1,
                                 .rest = worker ? rest_worker : rest,
                                 .arg = h};
}

/* Judges a message of libpq, and leaves its code and its words. */
static enum pg_conn_trouble judge(struct hand *h, const char *message, char sqlstate[static PG_SQLSTATE_SIZE],
                                  char *why, size_t why_size)
{
    pg_sqlstate_read(message, sqlstate, why, why_size);
    if (strcmp(sqlstate, LOCK_NOT_AVAILABLE) == 0)
        return PG_CONN_LOCKED;
    bool data_there = access(hand_data_file(h, "global/pg_control").path, F_OK) == 0;
    switch (pg_sqlstate_judge(sqlstate, data_there)) {
    case PG_REFUSAL_ANSWER: return PG_CONN_REFUSED;
    case PG_REFUSAL_STARTING: return PG_CONN_STARTING;
    case PG_REFUSAL_NONE:
    case PG_REFUSAL_BROKEN: break;
    }
    return PG_CONN_FAILED;
}

enum pg_conn_trouble pg_conn_result(struct hand *h, const PGresult *r, char *why, size_t why_size)
{
    char sqlstate[PG_SQLSTATE_SIZE];
    ExecStatusType s = PQresultStatus(r);
    if (s == PGRES_COMMAND_OK || s == PGRES_TUPLES_OK)
        return PG_CONN_OK;
    return r ? judge(h, PQresultErrorMessage(r), sqlstate, why, why_size) : PG_CONN_FAILED;
}

/* A connection that is being had, and what became of it. */
struct attempt {
    enum pg_conn_trouble trouble;
    char sqlstate[PG_SQLSTATE_SIZE], why[320];
};

static PGconn *finish(struct hand *h, PGconn *begun, int timeout_ms, bool worker, struct attempt *a)
{
    char text[1024];
    *a = (struct attempt){.trouble = PG_CONN_FAILED};
    if (begun && PQstatus(begun) != CONNECTION_BAD && is_stranger(h, begun)) {
        char name[LISTENER_NAME_SIZE];
        port_owner_name(port_owner_behind(PQsocket(begun)), name);
        snprintf(a->why, sizeof a->why, "port %u is used by %s", h->config->pg_port, name);
        PQfinish(begun);
        return NULL;
    }
    PGconn *c = pg_link_finish(begun, pg_conn_within(h, timeout_ms, worker), text, sizeof text);
    a->trouble = c ? PG_CONN_OK : judge(h, text, a->sqlstate, a->why, sizeof a->why);
    return c;
}

PGconn *pg_conn_finish(struct hand *h, PGconn *begun, int timeout_ms, bool worker,
                       enum pg_conn_trouble *trouble, char *why, size_t why_size)
{
    struct attempt a;
    PGconn *c = finish(h, begun, timeout_ms, worker, &a);
    if (trouble)
        *trouble = a.trouble;
    if (why && !c)
        snprintf(why, why_size, "%s", a.why);
    return c;
}

/* There is no such database, or it takes no connections (ALLOW_CONNECTIONS false). */
static bool wants_another_database(const struct attempt *a)
{
    return strcmp(a->sqlstate, "3D000") == 0 || strcmp(a->sqlstate, "55000") == 0;
}

/* The first question to another member's server, before anything is asked or changed there: is it of our cluster?  Another one
 * may have that address and port by now. */
static bool is_of_our_cluster(struct hand *h, PGconn *c, enum pg_conn_kind kind, int timeout_ms, bool worker,
                              struct attempt *a)
{
    uint64_t ours = hand_sample(h).system_id;
    PGresult *r = pg_conn_query(h, c,
                                kind == PG_CONN_UPSTREAM ? "IDENTIFY_SYSTEM"
                                                         : "SELECT system_identifier AS systemid FROM pg_control_system()",
                                timeout_ms, worker);
    uint64_t theirs = pg_conn_number(r, 0, "systemid");
    PQclear(r);
    bool copies = worker && h->goal.kind == GOAL_CLONE; /* our own data may be another cluster's, and are replaced */
    if (!ours || theirs == ours || (copies && theirs))
        return true;
    *a = (struct attempt){.trouble = PG_CONN_FAILED};
    snprintf(a->why, sizeof a->why, "%s",
             theirs ? "the server belongs to a different cluster" : "timed out waiting for a response");
    return false;
}

/* The rights are tested in aggregates.  As conditions they could be tested before the names, for thousands of functions,
 * while applications wait to log in to a new primary. */
bool pg_conn_may(struct hand *h, PGconn *c, int timeout_ms, bool worker)
{
    static const char sql[] =
        "SELECT pg_has_role('pg_monitor', 'USAGE') AND pg_has_role('pg_signal_backend', 'USAGE')"
        " AND pg_has_role('pg_checkpoint', 'USAGE')"
        " AND (SELECT bool_and(has_function_privilege(oid, 'EXECUTE')) FROM pg_proc"
        "  WHERE proname IN (" PG_CONN_FUNCTIONS ") AND pronamespace = 'pg_catalog'::regnamespace)"
        " AND (SELECT bool_and(has_table_privilege(oid, 'SELECT')) FROM pg_class"
        "  WHERE relname IN (" PG_CONN_VIEWS ") AND relnamespace = 'pg_catalog'::regnamespace) AS may";
    PGresult *r = pg_conn_repeat(h, c, sql, timeout_ms, worker);
    bool may = pg_conn_bool(r, 0, "may") || pg_conn_result(h, r, NULL, 0) == PG_CONN_LOCKED; /* not known */
    PQclear(r);
    return may;
}

static PGconn *log_in(struct hand *h, enum pg_conn_kind kind, const struct hand_member *to, int timeout_ms,
                      bool worker, struct attempt *a)
{
    PGconn *c = finish(h, start(h, kind, to, "postgres"), timeout_ms, worker, a);
    if (!c && wants_another_database(a))
        c = finish(h, start(h, kind, to, "template1"), timeout_ms, worker, a);
    return c;
}

/* The same at our own server, unless an earlier session still waits there for a lock. */
static PGconn *log_in_here(struct hand *h, enum pg_conn_kind kind, int timeout_ms, bool worker, struct attempt *a)
{
    bool replicates = kind == PG_CONN_WALSENDER || kind == PG_CONN_SENDER;
    enum pg_session_kind session = replicates ? PG_SESSION_REPLICATION : PG_SESSION_SQL;
    if (!pg_lock_wait_holds(h, session)) {
        instant began = fence_now();
        PGconn *c = log_in(h, kind, NULL, timeout_ms, worker, a);
        bool late = !c && a->trouble == PG_CONN_FAILED && hand_ms_since(began) >= timeout_ms;
        if (c || a->sqlstate[0])
            pg_lock_wait_clear(h, session);
        if (!late)
            return c;
        pg_lock_wait_suspect(h, session);
        for (int i = 0; !worker && i < LOCK_LOOKS && !pg_lock_wait_holds(h, session); i++)
            poll(NULL, 0, LOCK_LOOK_MS); /* the probe may have to ask first */
        if (!pg_lock_wait_holds(h, session))
            return NULL;
    }
    *a = (struct attempt){.trouble = PG_CONN_LOCKED};
    snprintf(a->why, sizeof a->why, "%s", LOCKED);
    return NULL;
}

PGconn *pg_conn_open(struct hand *h, enum pg_conn_kind kind, const struct hand_member *to, int timeout_ms,
                     bool worker, enum pg_conn_trouble *trouble, char *why, size_t why_size)
{
    struct attempt a;
    bool duty = kind == PG_CONN_DUTY || kind == PG_CONN_PROBE;
    PGconn *c = to ? log_in(h, kind, to, timeout_ms, worker, &a) : log_in_here(h, kind, timeout_ms, worker, &a);
    if (c && duty && !pg_conn_may(h, c, timeout_ms, worker)) {
        bool answered = PQstatus(c) == CONNECTION_OK && PQtransactionStatus(c) != PQTRANS_ACTIVE;
        a.trouble = answered ? PG_CONN_REFUSED : PG_CONN_FAILED;
        snprintf(a.why, sizeof a.why, "%s",
                 answered ? "role pgmesh lacks required privileges" : "timed out waiting for a response");
        if (answered)
            atomic_store(&h->refused_news, true);
        PQfinish(c);
        c = NULL;
    }
    if (!c && a.trouble == PG_CONN_REFUSED && (duty || kind == PG_CONN_SUPERUSER || kind == PG_CONN_WALSENDER))
        c = pg_conn_open(h, duty ? PG_CONN_SUPERUSER : PG_CONN_SPARE, NULL, timeout_ms, worker, NULL, NULL, 0);
    if (c && to && !is_of_our_cluster(h, c, kind, timeout_ms, worker, &a)) {
        PQfinish(c);
        c = NULL;
    }
    if (trouble)
        *trouble = c ? PG_CONN_OK : a.trouble;
    if (why && !c)
        snprintf(why, why_size, "%s", a.why);
    return c;
}

bool pg_conn_admits_nobody(struct hand *h, int timeout_ms)
{
    struct attempt a;
    PQfinish(log_in_here(h, PG_CONN_LOCAL, timeout_ms, false, &a));
    if (strncmp(a.sqlstate, "58", 2) == 0) /* Class 58 has the errors of the operating system. */
        PQfinish(log_in_here(h, PG_CONN_SUPERUSER, timeout_ms, false, &a));
    return strncmp(a.sqlstate, "58", 2) == 0;
}

PGconn *pg_conn_open_database(struct hand *h, const char *database, int timeout_ms)
{
    struct attempt a;
    if (pg_lock_wait_holds(h, PG_SESSION_SQL) || postpones_upkeep(h))
        return NULL;
    return finish(h, start(h, PG_CONN_SUPERUSER, NULL, database), timeout_ms, true, &a);
}

PGconn *pg_conn_open_former(struct hand *h, pid_t server, int timeout_ms, struct problem *err)
{
    char text[1024], sqlstate[PG_SQLSTATE_SIZE], why[200];
    struct postmaster_pid file;
    bool has_socket = postmaster_pid_read(h->config->data_dir, &file) && file.socket_directory[0] == '/';
    PGconn *c = has_socket ? dial(h, PG_CONN_SUPERUSER, NULL, file.socket_directory, file.port, "postgres") : NULL;
    if (!c || PQstatus(c) == CONNECTION_BAD || port_owner_behind(PQsocket(c)) != server) {
        PQfinish(c);
        return NULL;
    }
    c = pg_link_finish(c, pg_conn_within(h, timeout_ms, true), text, sizeof text);
    if (c)
        return c;
    pg_sqlstate_read(text, sqlstate, why, sizeof why);
    /* A superuser may set all that our sessions set.  Of the rest the place in PostgreSQL's source tells: its words may be translated. */
    if (strcmp(sqlstate, "42501") == 0)
        problem_fact(err, "role \"%s\" is not a superuser", h->config->user);
    else if (strstr(text, "InitializeSessionUserId"))
        problem_fact(err, "%s", why);
    return NULL;
}

/* Whether TLS may be had (SSLRequest) is answered with one byte, by the new process and before it looks at anything else.  Nothing of it gets
 * into PostgreSQL's log. */
enum pg_conn_knock pg_conn_knock(struct hand *h, int timeout_ms)
{
    static const unsigned char request[] = {0, 0, 0, 8, 0x04, 0xd2, 0x16, 0x2f};
    struct pg_link_wait wait = pg_conn_within(h, timeout_ms, false);
    enum pg_conn_knock said = PG_KNOCK_UNSURE;
    char byte = 0, path[FILE_PATH_SIZE];
    bool fits = hand_path(path, h->config->socket_dir, ".s.PGSQL.%u", h->config->pg_port);
    int fd = fits ? port_owner_connect(path, SOCK_STREAM) : -1;
    if (fd >= 0 && port_owner_behind(fd) == h->postmaster &&
        send(fd, request, sizeof request, MSG_NOSIGNAL) == sizeof request) {
        if (!pg_link_await(fd, POLLIN, &wait))
            said = PG_KNOCK_SILENT;
        else if (recv(fd, &byte, 1, 0) == 1 && (byte == 'N' || byte == 'S'))
            said = PG_KNOCK_ANSWERED;
    }
    file_close(fd);
    return said;
}

PGresult *pg_conn_query(struct hand *h, PGconn *c, const char *sql, int timeout_ms, bool worker)
{
    return pg_link_query(c, sql, pg_conn_within(h, timeout_ms, worker));
}

PGresult *pg_conn_ask(struct hand *h, enum pg_conn_kind kind, const struct hand_member *to, const char *sql,
                      int timeout_ms, bool worker)
{
    PGconn *c = pg_conn_open(h, kind, to, timeout_ms, worker, NULL, NULL, 0);
    PGresult *r = pg_conn_query(h, c, sql, timeout_ms, worker);
    PQfinish(c);
    return r;
}

PGresult *pg_conn_repeat(struct hand *h, PGconn *c, const char *sql, int timeout_ms, bool worker)
{
    return pg_prepared_query(c, sql, pg_conn_within(h, timeout_ms, worker));
}

PGresult *pg_conn_answer(struct hand *h, PGconn *c, int timeout_ms)
{
    return pg_link_answer(c, pg_conn_within(h, timeout_ms, false));
}

PGresult *pg_conn_query_bytes(struct hand *h, PGconn *c, const char *sql, int timeout_ms, bool worker)
{
    return pg_link_query_bytes(c, sql, pg_conn_within(h, timeout_ms, worker));
}

bool pg_conn_command(struct hand *h, PGconn *c, const char *sql, int timeout_ms, bool worker)
{
    PGresult *r = pg_conn_query(h, c, sql, timeout_ms, worker);
    ExecStatusType s = PQresultStatus(r);
    PQclear(r);
    return s == PGRES_COMMAND_OK || s == PGRES_TUPLES_OK;
}

bool pg_conn_is_true(struct hand *h, PGconn *c, const char *sql, int timeout_ms)
{
    PGresult *r = pg_conn_query(h, c, sql, timeout_ms, true);
    bool is_true = PQntuples(r) > 0 && PQgetvalue(r, 0, 0)[0] == 't';
    PQclear(r);
    return is_true;
}

const char *pg_conn_text(const PGresult *r, int row, const char *column)
{
    int i = PQfnumber(r, column);
    return i < 0 || row >= PQntuples(r) ? "" : PQgetvalue(r, row, i);
}

uint64_t pg_conn_number(const PGresult *r, int row, const char *column)
{
    return strtoull(pg_conn_text(r, row, column), NULL, 10);
}

lsn_t pg_conn_lsn(const PGresult *r, int row, const char *column)
{
    lsn_t lsn;
    return lsn_parse(pg_conn_text(r, row, column), &lsn) ? lsn : 0;
}

bool pg_conn_bool(const PGresult *r, int row, const char *column)
{
    return pg_conn_text(r, row, column)[0] == 't';
}
