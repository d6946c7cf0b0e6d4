#include "node/pg/server/pg_stop.h"

#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "mesh/io/system/log.h"
#include "mesh/io/system/pg_install.h"
#include "mesh/io/system/procfs.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/server/pg_conn.h"
#include "node/pg/server/pg_drain.h"
#include "node/pg/server/pg_conn_cache.h"
#include "node/pg/server/pg_process.h"

enum {
    TICK_MS = 20,
    EXIT_MS = 5, /* a postmaster with little shared memory is gone by then */
    ASK_MS = 1000,
    SENDERS_MAX = 64,
    LOOK_MS = 60,    /* an ordinary stop takes some 20 */
    SENDER_MS = 150, /* a receiver that keeps up is done after some 10 */
    STANDBYS_MS =
        2000,      /* without a successor by name one standby is enough after so long, all of them before */
    REST_MS = 250, /* for the archive, once all that counts is done */
    COMMAND_MS = 3000, /* for one archive_command, from its own beginning: one that takes longer hangs */
    /* In an adoption, standbys cannot be told from other receivers, so all get this much longer. */
    FOREIGN_GRACE_MS = 750,
    KILL_WAIT_MS = 5000,
    CHECKPOINT_MS = 60000,
    CHECKPOINT_FRESH_MS = 5000,
    SLOW_MS = 500, /* a stop after a checkpoint takes some 20 */
    SLOW_AGAIN_MS = 1000,
    FIRST_WITH_LATE_CHECKPOINTER = 18,
    LEFT_MAX = 4096,
    TITLE_SIZE = 128 /* cluster_name comes first, with up to 63 bytes */
};

/* Set while the worker stops a server that pgmesh has not started, whose processes are outside our cgroup. */
static const struct fence *foreign;

/* The processes that were listed last; the worker's alone. */
static pid_t pids[LEFT_MAX];

static const struct fence *find_fence(const struct hand *h)
{
    return foreign ? foreign : &h->setup.fence;
}

/* ---- what it waits for ---------------------------------------------------------------------------------------------- */

struct left {
    pid_t pid; /* 0: nothing */
    char state;
    int rank; /* how likely it is what the others wait for */
    char title[TITLE_SIZE];
};

/* "checkpointer", or "CLUSTER_NAME: checkpointer". */
static bool is_called(const char *title, const char *name)
{
    const char *at = strstr(title, name);
    return at && (at == title || (at - title >= 2 && strncmp(at - 2, ": ", 2) == 0));
}

/* A stopped process, one that the kernel holds, a session, a walsender, and what outlives those. */
static int rank_of(char state, const char *title)
{
    static const char *const last[] = {"checkpointer", "archiver", "background writer", "logger",
                                       "io worker"};
    if (state == 'T' || state == 't')
        return 4;
    if (state == 'D')
        return 3;
    for (size_t i = 0; i < sizeof last / sizeof last[0]; i++)
        if (is_called(title, last[i]))
            return 0;
    return is_called(title, "walsender") ? 1 : 2;
}

static bool look_at(pid_t pid, struct left *out)
{
    static const char prefix[] = "postgres: ";
    char line[TITLE_SIZE + sizeof prefix];
    struct procfs_stat s;
    if (!procfs_read_stat(pid, &s) || s.state == 'Z' || procfs_read(pid, "cmdline", line, sizeof line) == 0)
        return false;
    out->state = s.state;
    bool child = strncmp(line, prefix, sizeof prefix - 1) == 0;
    out->pid = pid;
    snprintf(out->title, sizeof out->title, "%s", child ? line + sizeof prefix - 1 : "the postmaster");
    out->rank = rank_of(out->state, out->title);
    if (!child && out->rank == 2)
        out->rank = -1;
    return true;
}

/* Wakes those that are stopped; the one that the stop waits for most likely. */
static struct left press(struct hand *h)
{
    struct left worst = {.rank = -2}, one;
    int n = fence_list(find_fence(h), pids, LEFT_MAX);
    for (int i = 0; i < n; i++) {
        if (!look_at(pids[i], &one))
            continue;
        if (one.rank > worst.rank)
            worst = one;
        if (find_fence(h)->cgroup[0] && (one.state == 'T' || one.state == 't'))
            kill(pids[i], SIGCONT);
    }
    return worst;
}

/* How long the command has run that this process has begun; -1: there is none. */
static int64_t command_ms(struct hand *h, pid_t parent)
{
    int n = fence_list(find_fence(h), pids, LEFT_MAX);
    int64_t now_ms = fence_now().boot_ns / 1000000;
    for (int i = 0; i < n; i++) {
        struct procfs_stat s;
        if (procfs_read_stat(pids[i], &s) && s.parent == parent)
            return now_ms - (int64_t)(s.start_ticks * 1000 / (uint64_t)sysconf(_SC_CLK_TCK));
    }
    return -1;
}

static const char *state_words(char state)
{
    return state == 'T' || state == 't' ? ", stopped" : state == 'D' ? ", blocked in the kernel" : "";
}

static void slow(struct hand *h, int64_t ms)
{
    struct left l = press(h);
    if (!l.pid)
        return;
    hand_progress(h, PG_GOAL_RUNNING, "is waiting for process %d (%s)%s", (int)l.pid, l.title,
                  state_words(l.state));
    if (instant_is_never(h->stop_slow))
        log_event(LOG_LEVEL_WARNING, "stop_slow",
                  "PostgreSQL has not stopped within %d ms and is waiting for process %d (%s)%s",
                  (int)ms, (int)l.pid, l.title, state_words(l.state));
    h->stop_slow = fence_now();
}

int pg_stop_commands(struct hand *h, pid_t parent)
{
    int killed = 0, n = fence_list(find_fence(h), pids, LEFT_MAX);
    for (int i = 0; i < n && parent > 1; i++) {
        struct procfs_stat s;
        if (procfs_read_stat(pids[i], &s) && s.parent == parent)
            killed += kill(pids[i], SIGKILL) == 0;
    }
    return killed;
}

/* ---- who is sent WAL ------------------------------------------------------------------------------------------------ */

struct sender {
    pid_t pid;
    member_id to; /* MEMBER_NONE: a subscriber, a backup tool */
};

/* Of the stop under way; the worker's alone. */
static struct {
    int n;
    struct sender senders[SENDERS_MAX];
    bool is_complete;          /* The list has all senders. */
    bool cascades;             /* the successor gets its WAL through another standby */
    bool sent_away, cut_short; /* told */
    bool is_taken_over;        /* Somebody else has requested it. */
    instant done_at;           /* when pg_control was seen to say "shut down"; never: not yet */
    instant archived_at;       /* when the archiver was last seen after that */
} stop;

static member_id receiver_of(const struct hand *h, const char *application)
{
    char name[NAME_SIZE];
    dir_id dir;
    if (pg_config_parse_application(application, name, &dir))
        for (unsigned i = h->setup.n_members; i-- > 0;) /* A replaced member comes before its successor. */
            if (strcmp(h->setup.members[i].name, name) == 0)
                return h->setup.members[i].id;
    return MEMBER_NONE;
}

static void forget_stop(struct hand *h)
{
    stop.n = 0;
    stop.sent_away = stop.cut_short = stop.is_taken_over = false;
    stop.done_at = stop.archived_at = h->stop_slow = instant_never();
}

/* Finds the senders of a server that may not admit us.  Their titles tell a member's from others, but not whose it is.  A server
 * that is adopted has none that is needed, because it starts again with all its WAL. */
static void note_senders_by_title(struct hand *h)
{
    struct left one;
    int n = fence_list(find_fence(h), pids, LEFT_MAX);

    stop.n = 0;
    stop.is_complete = true;
    for (int i = 0; i < n && stop.n < SENDERS_MAX; i++)
        if (look_at(pids[i], &one) && is_called(one.title, "walsender"))
            stop.senders[stop.n++] = (struct sender){
                .pid = one.pid,
                .to = !foreign && is_called(one.title, "walsender pgmesh_replication ") ? h->setup.self : MEMBER_NONE};
}

static void note_senders(struct hand *h)
{
    PGresult *r = pg_conn_query(h, pg_conn_cache_control(h),
                                "SELECT pid, application_name FROM pg_stat_replication", ASK_MS, true);
    for (int i = 0; r && i < PQntuples(r) && stop.n < SENDERS_MAX; i++)
        stop.senders[stop.n++] =
            (struct sender){.pid = (pid_t)pg_conn_number(r, i, "pid"),
                            .to = receiver_of(h, pg_conn_text(r, i, "application_name"))};
    stop.is_complete = PQresultStatus(r) == PGRES_TUPLES_OK && stop.n == PQntuples(r);
    PQclear(r);
    stop.cascades = hand_phase_now(h) == PG_PRIMARY;
    for (int i = 0; i < stop.n; i++)
        stop.cascades = stop.cascades && stop.senders[i].to != h->goal.upstream;
}

lsn_t pg_stop_find_confirmed(struct hand *h)
{
    static const char sql[] = "SELECT application_name, flush_lsn, flush_lsn >= pg_current_wal_flush_lsn() AS level"
                              " FROM pg_stat_replication";
    PGresult *r = pg_conn_query(h, pg_conn_cache_control(h), sql, ASK_MS, true);
    lsn_t confirmed = 0;

    for (int i = 0; i < PQntuples(r); i++)
        if (receiver_of(h, pg_conn_text(r, i, "application_name")) == h->goal.successor)
            confirmed = pg_conn_bool(r, i, "level") ? UINT64_MAX : pg_conn_lsn(r, i, "flush_lsn");
    PQclear(r);
    return confirmed;
}

/* MEMBER_NONE: all standbys.  Any of them may be the feeder of a successor that has no walsender here. */
static member_id find_awaited(const struct hand *h)
{
    return stop.cascades || stop.is_taken_over ? MEMBER_NONE : h->goal.upstream;
}

static bool is_there(const struct hand *h, const struct sender *s)
{
    return s->pid > 1 && fence_has(find_fence(h), s->pid);
}

/* The successor must have everything; without one whichever standby may take over. */
static bool is_needed(const struct hand *h, const struct sender *s)
{
    return s->to != MEMBER_NONE && (find_awaited(h) == MEMBER_NONE || s->to == find_awaited(h));
}

/* PostgreSQL writes its last checkpoint only when every subscriber has confirmed all WAL, and every walsender has noticed the
 * stop.  The others will go on with the new primary.  Ended by SIGTERM they do no harm; a SIGKILL would make a crash of the
 * stop. */
static void send_away(struct hand *h)
{
    int n = 0;
    for (int i = 0; i < stop.n; i++)
        if (!is_needed(h, &stop.senders[i]) && is_there(h, &stop.senders[i]))
            n += kill(stop.senders[i].pid, SIGTERM) == 0;
    if (n > 0 && !stop.sent_away)
        log_event(LOG_LEVEL_WARNING, "stop_sent_away",
                  "disconnected %d replication clients that delayed the shutdown (subscribers, backup tools, "
                  "or standbys other than the next primary)",
                  n);
    stop.sent_away = stop.sent_away || n > 0;
}

/* A walsender ends when its receiver has confirmed all WAL, the last checkpoint included. */
static bool successor_has_all(const struct hand *h, int64_t ms)
{
    /* The successor's sender may be one that we do not know, so all of them get time to finish. */
    if (!stop.is_complete && hand_ms_since(stop.done_at) < STANDBYS_MS)
        return false;

    int left = 0, done = 0;
    for (int i = 0; i < stop.n; i++)
        if (is_needed(h, &stop.senders[i]))
            *(is_there(h, &stop.senders[i]) ? &left : &done) += 1;
    return left == 0 || (find_awaited(h) == MEMBER_NONE && done > 0 && ms >= STANDBYS_MS);
}

/* ---- the stop ----------------------------------------------------------------------------------------------------------- */

/* Returns the server's process with that title, or 0. */
static pid_t find_process(struct hand *h, const char *name)
{
    struct left one;
    int n = fence_list(find_fence(h), pids, LEFT_MAX);
    for (int i = 0; i < n; i++)
        if (look_at(pids[i], &one) && is_called(one.title, name))
            return one.pid;
    return 0;
}

static int64_t archive_command_ms(struct hand *h)
{
    pid_t archiver = find_process(h, "archiver");
    return archiver ? command_ms(h, archiver) : -1;
}

static int64_t await_archive(struct hand *h, int server_fd)
{
    instant began = fence_now();
    int64_t ms, before = 0; /* the next command has run for less */
    /* Its command outlives a server that crashed. */
    struct pollfd server = {.fd = server_fd, .events = POLLIN};
    while (!atomic_load(&h->interrupt) && poll(&server, 1, 0) == 0 &&
           (ms = archive_command_ms(h)) >= before && ms < COMMAND_MS) {
        before = ms;
        hand_wait(h, server_fd, POLLIN, TICK_MS);
    }
    return hand_ms_since(began);
}

int64_t pg_stop_await_archive(struct hand *h)
{
    return await_archive(h, h->postmaster_fd);
}

/* From PostgreSQL 18 on, the checkpointer outlives the archiver and the senders, and only its title shows that it is done. */
static bool has_checkpointer_work(struct hand *h)
{
    bool exits_last = pg_install_version_of(h->config->data_dir) >= FIRST_WITH_LATE_CHECKPOINTER;

    return find_process(h, exits_last ? "checkpointer performing" : "checkpointer") != 0;
}

/* The data directory is as it will stay: the checkpointer is the last that writes to it. */
static bool is_shut_down(struct hand *h)
{
    struct pg_control control;
    if (instant_is_never(stop.done_at) && !has_checkpointer_work(h) &&
        pg_process_control(h, &control, NULL) && control.clean)
        stop.done_at = fence_now();
    return !instant_is_never(stop.done_at);
}

/* Between the copy and the note of it a kill would leave a file in the archive that is offered once more, and an archive_command
 * that refuses what it has would refuse it for ever.  After a SIGTERM the archiver ends its file, and begins no other. */
static bool archives_last_file(struct hand *h)
{
    pid_t archiver = find_process(h, "archiver");
    if (!archiver)
        return hand_ms_since(stop.archived_at) < REST_MS; /* the postmaster follows by itself */
    kill(archiver, SIGTERM);
    stop.archived_at = fence_now();
    return hand_ms_since(stop.done_at) < REST_MS + COMMAND_MS && command_ms(h, archiver) < COMMAND_MS;
}

/* What is left then: an archive_command that hangs (the new primary archives what this one has not), receivers that nobody needs. */
static void cut_short(struct hand *h)
{
    struct left l = press(h);
    if (!stop.cut_short)
        log_event(
            LOG_LEVEL_WARNING, "stop_cut_short",
            "PostgreSQL has shut down%s: killing remaining process %d (%s)",
            stop.is_complete && !foreign && !stop.is_taken_over ? " and the next primary has all WAL" : "",
            (int)l.pid, l.title);
    stop.cut_short = true;
    if (foreign)
        fence_kill(foreign, KILL_WAIT_MS);
    else
        pg_process_kill(h, KILL_WAIT_MS);
}

static bool is_postmaster_alone(struct hand *h)
{
    struct left one;
    int others = 0, n = fence_list(find_fence(h), pids, 3);
    for (int i = 0; i < n; i++)
        others += pids[i] != h->postmaster && !(look_at(pids[i], &one) && is_called(one.title, "logger"));
    return n > 0 && others == 0;
}

/* The postmaster's last act is to free the shared memory, which takes longer the larger shared_buffers is.  The successor need not
 * wait for that: the shutdown checkpoint is written, and the postmaster starts no process that could run a query any more. */
static bool report_early(struct hand *h)
{
    struct pollfd server = {.fd = h->postmaster_fd, .events = POLLIN};
    if (h->goal.upstream == MEMBER_NONE || stop.is_taken_over || !is_postmaster_alone(h) ||
        poll(&server, 1, EXIT_MS) != 0 || !is_shut_down(h))
        return false;
    fence_page_disarm(h->setup.page, h->setup.bell); /* The release of the term would make the guard freeze it. */
    pg_process_look(h);
    poll(&server, 1, KILL_WAIT_MS);
    pg_process_kill(h, KILL_WAIT_MS);
    return true;
}

static void request_stop(struct hand *h)
{
    hand_phase(h, PG_STOPPING);
    pg_conn_cache_forget(h);
    kill(h->postmaster, SIGINT);
}

/* Ends whatever holds up a stop that began `ms` ago.  Receivers and the archiver get `grace_ms` more than usual. */
static void hasten_stop(struct hand *h, int64_t ms, int64_t grace_ms)
{
    if (ms < LOOK_MS)
        return;
    bool done = is_shut_down(h);
    if (done && hand_ms_since(stop.done_at) >= REST_MS + grace_ms && successor_has_all(h, ms) &&
        !archives_last_file(h)) {
        cut_short(h);
        return;
    }
    if (!done && ms >= SENDER_MS + grace_ms)
        send_away(h);
    if (ms >= SLOW_MS && hand_ms_since(h->stop_slow) >= SLOW_AGAIN_MS)
        slow(h, ms);
}

static void go_on(struct hand *h)
{
    /* After a major upgrade nobody can send or archive the old WAL, so subscribers and the archiver get more time. */
    int64_t grace_ms = h->goal.kind == GOAL_UPGRADE ? h->config->core.switchover_timeout_ms / 3 : 0;

    if (!report_early(h))
        hasten_stop(h, hand_ms_since(h->phase_since), grace_ms);
}

enum pg_outcome pg_stop_cleanly(struct hand *h)
{
    if (hand_phase_now(h) != PG_STOPPING) {
        bool fresh = hand_ms_since(h->checkpointed) < CHECKPOINT_FRESH_MS;
        if (hand_phase_now(h) == PG_PRIMARY)
            pg_stop_await_archive(h); /* the stop would wait for the same one, and nobody could write */
        if (hand_phase_now(h) == PG_PRIMARY && !fresh && pg_conn_cache_control(h))
            pg_conn_command(h, h->control, "CHECKPOINT", CHECKPOINT_MS, true);
        if (hand_phase_now(h) == PG_PRIMARY && (fresh || h->goal.upstream != MEMBER_NONE))
            pg_drain_transactions(h);
        if (atomic_load(&h->interrupt))
            return OUTCOME_AGAIN;
        forget_stop(h);
        note_senders(h);
        request_stop(h);
    } else {
        go_on(h);
    }
    if (h->postmaster)
        hand_wait(h, h->postmaster_fd, POLLIN, TICK_MS);
    return OUTCOME_AGAIN;
}

/* ---- a stop that somebody else has requested ---- */

void pg_stop_take_over(struct hand *h)
{
    forget_stop(h);
    stop.is_taken_over = true;
    note_senders_by_title(h);
    request_stop(h);
}

static uint64_t count_bytes(pid_t pid)
{
    char text[256];
    unsigned long long read, written;
    bool is_known =
        procfs_read(pid, "io", text, sizeof text) && sscanf(text, "rchar: %llu wchar: %llu", &read, &written) == 2;
    return is_known ? read + written : 0;
}

bool pg_stop_sees_work(struct hand *h, uint64_t *bytes)
{
    struct left one;
    uint64_t work = 0;
    bool is_busy = false;
    int n = fence_list(find_fence(h), pids, LEFT_MAX);

    for (int i = 0; i < n; i++) {
        if (!look_at(pids[i], &one))
            continue;
        bool writes_data = is_called(one.title, "checkpointer") || is_called(one.title, "startup");
        if (writes_data || is_called(one.title, "walsender"))
            work += count_bytes(one.pid);
        is_busy = is_busy || (writes_data && (one.state == 'R' || one.state == 'D')); /* A flush moves no counter. */
    }

    bool has_advanced = is_busy || work != *bytes;
    *bytes = work;
    return has_advanced;
}

/* ---- a server that is adopted ---- */

static bool stop_foreign(struct hand *h, pid_t pid, int fd)
{
    struct pollfd server = {.fd = fd, .events = POLLIN};

    /* Do what we can of the shutdown's work while the clients still write. */
    PGconn *c = pg_conn_open_former(h, pid, ASK_MS, NULL);
    if (c)
        pg_conn_command(h, c, "CHECKPOINT", CHECKPOINT_MS, true);
    PQfinish(c);
    await_archive(h, fd);
    if (atomic_load(&h->interrupt) || pg_process_server(h) != pid)
        return poll(&server, 1, 0) > 0;

    log_event(LOG_LEVEL_WARNING, "adopt",
              "stopping the PostgreSQL server (process %d) to restart it under the control of pgmesh", (int)pid);
    forget_stop(h);
    h->adopted_at = fence_now();
    kill(pid, SIGINT);

    while (hand_wait(h, fd, POLLIN, LOOK_MS) && poll(&server, 1, 0) <= 0) {
        note_senders_by_title(h);
        hasten_stop(h, hand_ms_since(h->adopted_at), FOREIGN_GRACE_MS);
    }
    return poll(&server, 1, 0) > 0;
}

bool pg_stop_foreign(struct hand *h, pid_t pid)
{
    static struct fence processes; /* the worker's alone */
    int fd = (int)syscall(SYS_pidfd_open, pid, 0);

    if (fd < 0)
        return false;

    fence_attach(&processes, "", h->config->data_dir);
    foreign = &processes;
    bool is_gone = stop_foreign(h, pid, fd);
    foreign = NULL;
    close(fd);
    return is_gone;
}
