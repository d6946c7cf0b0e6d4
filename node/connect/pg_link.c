#include "node/connect/pg_link.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mesh/io/util/clock.h"
#include "mesh/io/util/file.h"

bool pg_link_await(int fd, short events, const struct pg_link_wait *w)
{
    struct pollfd p[2] = {{.fd = fd, .events = events}, {.fd = w->wake, .events = POLLIN}};
    for (;;) {
        int64_t left = span_to_ms(instant_elapsed_least(w->end, clock_now()));
        if (left < 0)
            return false;
        int ms = w->step_ms > 0 && w->step_ms <= left ? w->step_ms : (int)left + 1;
        if (!w->rest)
            return poll(p, 2, ms) > 0 && p[0].revents && !p[1].revents;
        if (!w->rest(w->arg, p[0].fd, events, (int)left + 1))
            return false;
        if (poll(p, 1, 0) > 0)
            return true;
    }
}

static void say_nothing(void *arg, const char *message)
{
    (void)arg;
    (void)message;
}

PGconn *pg_link_finish(PGconn *c, struct pg_link_wait wait, char *why, size_t why_size)
{
    PostgresPollingStatusType next = PGRES_POLLING_WRITING;
    bool in_time = true;
    if (c) /* libpq would write notices to standard error, which is our log */
        PQsetNoticeProcessor(c, say_nothing, NULL);
    while (c && PQstatus(c) != CONNECTION_BAD && next != PGRES_POLLING_OK && next != PGRES_POLLING_FAILED &&
           (in_time = pg_link_await(PQsocket(c), next == PGRES_POLLING_READING ? POLLIN : POLLOUT, &wait)))
        next = PQconnectPoll(c);
    if (c && next == PGRES_POLLING_OK)
        return c;
    if (why_size)
        snprintf(why, why_size, "%s",
                 !in_time ? "timed out waiting for a response"
                 : c      ? PQerrorMessage(c)
                          : "out of memory");
    PQfinish(c);
    return NULL;
}

/* libpq takes a byte-order mark for the beginning of a host's name.  Such a passfile without it, in this process's memory; -1: `file` has
 * none, or cannot be read. */
static int open_unmarked(const char *file)
{
    enum { PASSFILE_MAX = 65536 };
    size_t n = 0;
    char *text = file ? file_read(file, FILE_SECRET | FILE_TEXT | FILE_MARKED, PASSFILE_MAX, &n, NULL) : NULL;
    size_t mark = text ? file_mark(text, n) : 0;
    int fd = mark ? memfd_create("passfile", MFD_CLOEXEC) : -1;
    if (fd >= 0 && (fchmod(fd, 0600) < 0 || !file_write_all(fd, text + mark, n - mark))) {
        close(fd);
        fd = -1;
    }
    if (text)
        explicit_bzero(text, n);
    free(text);
    return fd;
}

PGconn *pg_link_begin(const char *const *keys, const char *const *values, bool expand_dbname)
{
    enum { MOST = 64 };
    const char *own[MOST + 1] = {NULL};
    char path[32];
    int n = 0, passfile = -1;
    for (; keys[n] && n < MOST; n++) {
        own[n] = values[n];
        if (strcmp(keys[n], "passfile") == 0)
            passfile = n;
    }
    int fd = passfile >= 0 && !keys[n] ? open_unmarked(values[passfile]) : -1;
    if (fd < 0)
        return PQconnectStartParams(keys, values, expand_dbname);
    snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
    own[passfile] = path;
    PGconn *c = PQconnectStartParams(keys, own, expand_dbname); /* has read it */
    close(fd);
    return c;
}

PGconn *pg_link_open(const char *const *keys, const char *const *values, struct pg_link_wait wait, char *why,
                     size_t why_size)
{
    PGconn *c = pg_link_finish(pg_link_begin(keys, values, true), wait, why, why_size);
    if (!c && why_size)
        why[strcspn(why, "\n")] = '\0';
    return c;
}

/* Waits for more input, and takes it in. */
static bool receive(PGconn *c, const struct pg_link_wait *wait)
{
    return pg_link_await(PQsocket(c), POLLIN, wait) && PQconsumeInput(c);
}

PGresult *pg_link_next_result(PGconn *c, struct pg_link_wait wait)
{
    while (PQisBusy(c))
        if (!receive(c, &wait))
            return NULL;
    return PQgetResult(c);
}

int pg_link_read_copy(PGconn *c, char **data, struct pg_link_wait wait)
{
    int n;
    while ((n = PQgetCopyData(c, data, true)) == 0)
        if (!receive(c, &wait))
            return -2;
    return n;
}

PGresult *pg_link_answer(PGconn *c, struct pg_link_wait wait)
{
    PGresult *last = NULL;
    for (;;) {
        while (PQisBusy(c))
            if (!receive(c, &wait)) {
                PQclear(last);
                return NULL;
            }
        PGresult *r = PQgetResult(c);
        if (!r)
            return last;
        PQclear(last);
        last = r;
    }
}

PGresult *pg_link_query(PGconn *c, const char *sql, struct pg_link_wait wait)
{
    bool sent = c && PQstatus(c) == CONNECTION_OK && PQsendQuery(c, sql);
    return sent ? pg_link_answer(c, wait) : NULL;
}

PGresult *pg_link_query_bytes(PGconn *c, const char *sql, struct pg_link_wait wait)
{
    bool sent = c && PQstatus(c) == CONNECTION_OK && PQsendQueryParams(c, sql, 0, NULL, NULL, NULL, NULL, 1);
    return sent ? pg_link_answer(c, wait) : NULL;
}
