#include "node/pg/server/pg_log.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mesh/io/system/log.h"
#include "mesh/io/util/file_tree.h"
#include "node/pg/state/hand_state.h"

/* A log that links to /var/log is rotated by the system, so we truncate it only at a much larger size. */
enum { LOG_MAX_BYTES = 16 << 20, LINKED_MAX_BYTES = 256 << 20 };

/* ---- the file ---- */

/* Reads the target of state/postgresql.log, which may be a symbolic link into /var/log/postgresql.  Returns false if
 * it is not an absolute link, or if the agent runs as root, because the postgres user can replace the files there. */
static bool read_link(const struct hand *h, char target[static FILE_PATH_SIZE])
{
    ssize_t n =
        h->drop ? -1 : readlink(hand_state_file(h, "postgresql.log").path, target, FILE_PATH_SIZE - 1);
    target[n > 0 ? n : 0] = '\0';
    return target[0] == '/';
}

static bool find_log(const struct hand *h, char path[static FILE_PATH_SIZE])
{
    return read_link(h, path) || hand_path(path, h->config->state_dir, "postgresql.log");
}

int pg_log_open(struct hand *h)
{
    char path[FILE_PATH_SIZE], old[FILE_PATH_SIZE + 4];
    int fd =
        read_link(h, path) ? open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC | O_NOFOLLOW, 0640) : -1;
    if (fd >= 0) {
        h->log_from = lseek(fd, 0, SEEK_END);
        return fd;
    }

    if (!hand_path(path, h->config->state_dir, "postgresql.log"))
        return -1;
    struct stat st;
    /* If the link is unusable, log to the state directory instead. */
    if (lstat(path, &st) == 0 && S_ISLNK(st.st_mode))
        unlink(path);

    snprintf(old, sizeof old, "%s.1", path);
    if (stat(path, &st) == 0 && st.st_size > LOG_MAX_BYTES)
        (void)rename(path, old); /* If this fails, the log just keeps growing. */

    fd = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC | O_NOFOLLOW, 0600);
    h->log_from = fd >= 0 ? lseek(fd, 0, SEEK_END) : 0;
    return fd;
}

/* Truncates the log if it is too large.  A standby without a primary, for example, logs without end, and could fill the
 * disk that holds pgmesh's own state.  Lines written between our copy and the truncation are lost.  The server writes
 * with O_APPEND, so it continues at the new end. */
void pg_log_trim(struct hand *h)
{
    char path[FILE_PATH_SIZE];
    struct stat st;
    off_t max = read_link(h, path) ? LINKED_MAX_BYTES : LOG_MAX_BYTES;
    if (!find_log(h, path) || stat(path, &st) < 0 || st.st_size <= max)
        return;
    int from = open(path, O_RDWR | O_CLOEXEC | O_NOFOLLOW);
    int to = open(hand_state_file(h, "postgresql.log.1").path,
                  O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0600);
    off_t at = st.st_size - LOG_MAX_BYTES; /* Only the newest part is kept. */
    while (from >= 0 && to >= 0 && sendfile(to, from, &at, LOG_MAX_BYTES) > 0)
        continue;
    if (from >= 0 && ftruncate(from, 0) == 0) /* Truncate even if there was no space for the copy. */
        log_event(LOG_LEVEL_INFO, "log_trimmed", "rotated state/postgresql.log at %lld MB",
                  (long long)st.st_size >> 20);
    file_close(from);
    file_close(to);
}

/* ---- why a start failed ---- */

/* Messages are classified by how they begin, with lc_messages = C. */
static bool begins_with(const char *message, const char *const *beginnings)
{
    for (; *beginnings; beginnings++)
        if (strncmp(message, *beginnings, strlen(*beginnings)) == 0)
            return true;
    return false;
}

bool pg_log_is_routine(const char *message)
{
    static const char *const beginnings[] = {"starting PostgreSQL", "listening on ", "redirecting log output",
                                             "skipping missing configuration file", "database system ",
                                             "startup process (PID", "shutting down", "terminating any other",
                                             /* These report an unused pg_hba rule, which is no error. */
                                             "hostssl record cannot match", "hostgssenc record cannot match",
                                             NULL};
    return begins_with(message, beginnings);
}

/* Tells whether a FATAL message ends only one session or a standby's stream, and not the server. */
static bool ends_only_session(const char *message)
{
    static const char *const beginnings[] = {"the database system is ",
                                             "connection to client lost",
                                             "terminating ",
                                             "could not connect to the primary",
                                             "could not start WAL streaming",
                                             "could not receive data from WAL stream",
                                             "could not send data to WAL stream",
                                             "no pg_hba.conf entry",
                                             "sorry, too many clients",
                                             NULL};
    return begins_with(message, beginnings);
}

bool pg_log_is_summary(const char *message)
{
    static const char *const beginnings[] = {"could not load pg_hba.conf", "could not load /",
                                             "could not create any ", NULL};
    const char *errors = strstr(message, "contains errors");
    return begins_with(message, beginnings) || (errors && errors < strchrnul(message, '\n'));
}

/* Returns the message of a log line, whatever log_line_prefix precedes it, or NULL if the line has another
 * severity. */
static const char *message_of(const char *line, const char *severity)
{
    const char *at = strstr(line, severity);
    return at && at < strchrnul(line, '\n') ? at + strlen(severity) : NULL;
}

void pg_log_find_cause(const char *text, char *out, size_t size)
{
    const char *first = NULL, *fatal = NULL, *killed = NULL;

    for (const char *line = text; *line && !fatal; line = strchrnul(line, '\n'), line += *line == '\n') {
        const char *log = message_of(line, "LOG:  "), *stop = message_of(line, "FATAL:  ");
        log = log ? log : message_of(line, "WARNING:  ");
        stop = stop ? stop : message_of(line, "PANIC:  ");
        if (stop && !ends_only_session(stop))
            fatal = stop;
        else if (log && !first && !pg_log_is_routine(log))
            first = log;
        const char *signal = log ? strstr(log, "was terminated by signal") : NULL;
        if (signal && signal < strchrnul(log, '\n') && !killed)
            killed = log;
    }

    out[0] = '\0';
    fatal = fatal ? fatal : killed;
    if (!fatal)
        return;

    /* A message that only sums up is of little use without the first complaint that led to it. */
    int n = (int)strcspn(fatal, "\n");
    if (first && pg_log_is_summary(fatal))
        snprintf(out, size, "%.*s (%.*s)", (int)strcspn(first, "\n"), first, n, fatal);
    else
        snprintf(out, size, "%.*s", n, fatal);
}

/* Recovery has hundreds of messages for bad data, so the few other reasons for its failure are listed instead. */
bool pg_log_shows_bad_data(const char *text)
{
    static const char *const other_reasons[] = {"No space left",
                                                "quota exceeded",
                                                "Permission denied",
                                                "Read-only file system",
                                                "memory",
                                                "Input/output error",
                                                "Too many open",
                                                "insufficient parameter settings",
                                                "recovery target",
                                                "from archive",
                                                "not registered",
                                                "\" does not exist",
                                                "by signal 9",
                                                "by signal 15",
                                                NULL};
    char cause[512];

    pg_log_find_cause(text, cause, sizeof cause);
    if (!cause[0] || !strstr(text, "LOG:  startup process (PID"))
        return false;

    for (const char *const *reason = other_reasons; *reason; reason++)
        if (strstr(cause, *reason))
            return false;
    return true;
}

/* Reads the end of a file, but nothing before the offset `from`. `text` is "" if there is nothing. */
static void read_end(const char *path, off_t from, char text[static PG_LOG_NEWEST])
{
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    off_t end = fd >= 0 ? lseek(fd, 0, SEEK_END) : -1;
    from = from > end ? 0 : from; /* The file has been truncated since. */
    from = end - from >= PG_LOG_NEWEST ? end - PG_LOG_NEWEST + 1 : from;
    ssize_t n = end >= 0 ? pread(fd, text, PG_LOG_NEWEST - 1, from) : 0;
    text[n < 0 ? 0 : n] = '\0';
    /* A power loss can leave zeros in the file, which would hide everything that was written since. */
    while (n-- > 0)
        if (text[n] == '\0')
            text[n] = '\n';
    file_close(fd);
}

/* Finds the logging collector's file in current_logfiles, which has lines like "stderr
 * log/postgresql-Wed.log". */
static bool find_collected(const struct hand *h, char path[static FILE_PATH_SIZE])
{
    static const char kind[] = "stderr ";
    char line[FILE_PATH_SIZE];
    bool found = false;
    FILE *f = hand_path(path, h->config->data_dir, "current_logfiles") ? fopen(path, "re") : NULL;
    while (f && !found && fgets(line, sizeof line, f))
        found = strncmp(line, kind, strlen(kind)) == 0;
    if (f)
        fclose(f);
    if (!found)
        return false;
    line[strcspn(line, "\n")] = '\0';
    return file_path(path, h->config->data_dir, line + strlen(kind));
}

void pg_log_read_newest(struct hand *h, bool collected, char text[static PG_LOG_NEWEST])
{
    char path[FILE_PATH_SIZE];
    text[0] = '\0';
    if (collected)
        hand_files_as_postgres(h, true); /* PostgreSQL's user chooses the path, so do not open it as root. */
    if (collected ? find_collected(h, path) : find_log(h, path))
        read_end(path, 0, text);
    if (collected)
        hand_files_as_postgres(h, false);
}

/* Reads what the most recently started server has written to the collector's file. */
static void read_collected(struct hand *h, char text[static PG_LOG_NEWEST])
{
    static const char banner[] = "LOG:  starting PostgreSQL";

    pg_log_read_newest(h, true, text);
    const char *start = text;
    for (const char *at = strstr(text, banner); at; at = strstr(at + 1, banner))
        start = at;
    memmove(text, start, strlen(start) + 1);
}

/* Returns the output of the most recently started server, from the file that explains its end. */
static const char *read_last_start(struct hand *h)
{
    static char text[PG_LOG_NEWEST]; /* used only by the worker */
    char path[FILE_PATH_SIZE], cause[2];
    text[0] = '\0';
    if (find_log(h, path))
        read_end(path, h->log_from, text);

    pg_log_find_cause(text, cause, sizeof cause);
    if (!cause[0] && strstr(text, "LOG:  redirecting log output to logging collector"))
        read_collected(h, text);
    return text;
}

void pg_log_read_cause(struct hand *h, char *out, size_t size)
{
    pg_log_find_cause(read_last_start(h), out, size);
}

bool pg_log_blames_data(struct hand *h)
{
    return pg_log_shows_bad_data(read_last_start(h));
}
