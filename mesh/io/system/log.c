#include "mesh/io/system/log.h"

#include "mesh/io/system/workers.h"
#include "mesh/io/util/clock.h"
#include "mesh/io/config/config_line.h"
#include "mesh/io/util/text.h"

#include <errno.h>
#include <fcntl.h>
#include <jansson.h>
#include <poll.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

/* A write of at most PIPE_BUF (4096) bytes to a pipe that polls writable neither blocks nor is torn. */
enum { LINE_SIZE = 4096, MESSAGE_SIZE = 1024 };

static struct {
    const char *program;
    enum log_level least;
    bool json, journal, socket;
    atomic_ulong lost;
} settings = {.program = "pgmesh", .least = LOG_LEVEL_INFO};

static _Thread_local char whose_cluster[NAME_SIZE], whose_member[NAME_SIZE];

void log_open(const char *program, enum config_log_level least, enum config_log_format format)
{
    struct stat st;
    settings.program = program;
    settings.least = (enum log_level)least;
    settings.json = format == CONFIG_LOG_JSON;
    settings.journal = getenv("JOURNAL_STREAM") != NULL;
    settings.socket = fstat(STDERR_FILENO, &st) == 0 && S_ISSOCK(st.st_mode);
}

void log_as(const char *cluster, const char *member)
{
    snprintf(whose_cluster, sizeof whose_cluster, "%s", cluster ? cluster : "");
    snprintf(whose_member, sizeof whose_member, "%s", member ? member : "");
}

static const struct {
    const char *name;
    int syslog_priority;
} levels[] = {[LOG_LEVEL_DEBUG] = {"debug", 7},
              [LOG_LEVEL_INFO] = {"info", 6},
              [LOG_LEVEL_WARNING] = {"warning", 4},
              [LOG_LEVEL_ERROR] = {"error", 3}};

/* ---- a line under construction --------------------------------------------------------------------------------- */

struct line {
    size_t n;
    char text[LINE_SIZE];
};

/* Room for the closing bracket and newline is kept. */
static void put_raw(struct line *l, const char *text, size_t n)
{
    size_t room = sizeof l->text - 4 - l->n;
    if (n > room)
        n = room;
    memcpy(l->text + l->n, text, n);
    l->n += n;
}

static void put(struct line *l, const char *text)
{
    put_raw(l, text, strlen(text));
}

/* The bytes of the letter that begins here; 0: that is no UTF-8 (RFC 3629), and JSON must not have it. */
static size_t letter(const char *text)
{
    const unsigned char *p = (const unsigned char *)text;
    size_t n = p[0] < 0x80 ? 1 : p[0] < 0xc2 ? 0 : p[0] < 0xe0 ? 2 : p[0] < 0xf0 ? 3 : p[0] < 0xf5 ? 4 : 0;
    for (size_t i = 1; i < n; i++)
        if ((p[i] & 0xc0) != 0x80)
            return 0;
    bool other_form = (p[0] == 0xe0 && p[1] < 0xa0) || (p[0] == 0xf0 && p[1] < 0x90),
         surrogate = p[0] == 0xed && p[1] > 0x9f, beyond = p[0] == 0xf4 && p[1] > 0x8f;
    return n > 1 && (other_form || surrogate || beyond) ? 0 : n;
}

/* Control characters and what JSON wants escaped; whole letters and escapes or none. */
static void put_escaped(struct line *l, const char *text, bool json)
{
    for (const char *p = text; *p && l->n < sizeof l->text - 16; p++) {
        unsigned char c = (unsigned char)*p;
        char escape[8];
        size_t n = json ? letter(p) : 1;
        if (n != 1) {
            put_raw(l, n > 0 ? p : "\\ufffd", n > 0 ? n : 6);
            p += n > 0 ? n - 1 : 0;
        } else if (json && (c == '"' || c == '\\'))
            put_raw(l, (char[]){'\\', *p}, 2);
        else if (c >= ' ' && c != 127)
            put_raw(l, p, 1);
        else
            put_raw(l, escape, (size_t)snprintf(escape, sizeof escape, json ? "\\u%04x" : "\\x%02x", c));
    }
}

static void put_field(struct line *l, const char *name, const char *value)
{
    if (value[0] == '\0')
        return;
    put(l, l->n > 1 ? ",\"" : "\"");
    put(l, name);
    put(l, "\":\"");
    put_escaped(l, value, true);
    put(l, "\"");
}

/* ---- a log that is a file --------------------------------------------------------------------------------------- */

/* A file always polls writable, even if its disk has stalled.  The lines of one thread therefore go through a pipe to
 * a thread that copies them. */
enum { COPY_WAIT_MS = 2 };
static struct {
    int pipe[2], caught_up;
    atomic_long behind; /* bytes */
} copier;
static _Thread_local bool writes_later;

static void *copy_lines(void *arg)
{
    char text[LINE_SIZE];
    (void)arg;
    for (;;) {
        ssize_t n = read(copier.pipe[0], text, sizeof text);
        if (n < 0 && errno == EINTR)
            continue;
        if (n <= 0)
            return NULL;
        if (!file_write_all(STDERR_FILENO, text, (size_t)n))
            atomic_fetch_add(&settings.lost, 1);
        if (atomic_fetch_sub(&copier.behind, n) == n)
            eventfd_write(copier.caught_up, 1);
    }
}

void log_write_later(void)
{
    struct stat st;
    if (copier.caught_up > 0 || fstat(STDERR_FILENO, &st) != 0 || !S_ISREG(st.st_mode))
        return;
    copier.caught_up = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    /* O_DIRECT makes each read return one line, so that no line of another thread lands inside it. */
    writes_later = copier.caught_up >= 0 && pipe2(copier.pipe, O_CLOEXEC | O_DIRECT) == 0 &&
                   fcntl(copier.pipe[1], F_SETFL, O_NONBLOCK | O_DIRECT) == 0 &&
                   workers_start_thread(copy_lines, NULL, true);
    if (writes_later)
        fcntl(copier.pipe[1], F_SETPIPE_SZ, 256 * LINE_SIZE);
}

static void log_drain(int ms)
{
    eventfd_t count = 0;
    if (!writes_later)
        return;
    eventfd_read(copier.caught_up, &count);
    if (atomic_load(&copier.behind) > 0)
        poll(&(struct pollfd){.fd = copier.caught_up, .events = POLLIN}, 1, ms);
}

void log_write_directly(int ms)
{
    log_drain(ms);
    if (atomic_load(&copier.behind) == 0) /* Otherwise the disk has stalled, and a direct write would hang. */
        writes_later = false;
}

/* While the copier keeps up, the caller waits a moment for it, so that a crash does not take the last line away. */
static bool emit_later(const char *text, size_t n)
{
    bool keeps_up = atomic_fetch_add(&copier.behind, (long)n) == 0;
    if (write(copier.pipe[1], text, n) != (ssize_t)n) {
        atomic_fetch_sub(&copier.behind, (long)n);
        return false;
    }
    if (keeps_up)
        log_drain(COPY_WAIT_MS);
    return true;
}

/* ---- writing a line --------------------------------------------------------------------------------------------- */

/* Whether the other end took it; never waits for it. */
static bool emit(const char *text, size_t n)
{
    struct pollfd fd = {.fd = STDERR_FILENO, .events = POLLOUT};
    if (writes_later)
        return emit_later(text, n);
    if (settings.socket)
        return send(STDERR_FILENO, text, n, MSG_DONTWAIT | MSG_NOSIGNAL) == (ssize_t)n;
    return poll(&fd, 1, 0) == 1 && (fd.revents & POLLOUT) && write(STDERR_FILENO, text, n) == (ssize_t)n;
}

static void finish(struct line *l)
{
    unsigned long lost = atomic_load(&settings.lost);
    char note[96];
    int n =
        settings.json
            ? snprintf(note, sizeof note,
                       "{\"log.level\":\"warning\",\"message\":\"%lu lines of the log were lost\"}\n", lost)
            : snprintf(note, sizeof note, "%s: %lu lines of the log were lost\n", settings.program, lost);
    if (lost > 0 && emit(note, (size_t)n))
        atomic_fetch_sub(&settings.lost, lost);
    l->text[l->n++] = '\n';
    if (!emit(l->text, l->n))
        atomic_fetch_add(&settings.lost, 1);
}

static void put_event_fields(struct line *l, const json_t *fields)
{
    char *text = json_object_size(fields) > 0 ? json_dumps(fields, JSON_COMPACT) : NULL;
    if (text && l->n + strlen(text) < sizeof l->text / 2) {
        put(l, ",\"pgmesh\":");
        put(l, text);
    }
    free(text);
}

static void line_json(struct line *l, enum log_level level, const char *name, const char *message,
                      const struct problem *p, const json_t *fields)
{
    char when[CLOCK_TEXT_SIZE];
    put(l, "{");
    put_field(l, "@timestamp", clock_print(when, clock_wall_us()));
    put_field(l, "ecs.version", "8.11");
    put_field(l, "log.level", levels[level].name);
    put_field(l, "event.action", name);
    put_field(l, "message", message);
    put_event_fields(l, fields);
    if (p) {
        put_field(l, "error.detail", p->detail);
        put_field(l, "error.hint", p->hint);
    }
    put_field(l, "service.type", "pgmesh");
    put_field(l, "service.name", whose_cluster);
    put_field(l, "service.node.name", whose_member);
    put_field(l, "process.name", settings.program);
    put(l, "}");
}

static void line_text(struct line *l, enum log_level level, const char *name, const char *message)
{
    char head[160], when[CLOCK_TEXT_SIZE];
    if (settings.journal)
        snprintf(head, sizeof head, "<%d>", levels[level].syslog_priority);
    else
        snprintf(head, sizeof head, "%s ", clock_print(when, clock_wall_us()));
    put(l, head);
    if (whose_member[0]) {
        snprintf(head, sizeof head, "%s/%s ", whose_cluster, whose_member);
        put(l, head);
    }
    if (level != LOG_LEVEL_INFO) {
        put(l, levels[level].name);
        put(l, ": ");
    }
    put_escaped(l, name, false);
    put(l, "  ");
    put_escaped(l, message, false);
}

void log_event(enum log_level level, const char *name, const char *format, ...)
{
    char message[MESSAGE_SIZE];
    va_list args;
    if (level < settings.least)
        return;
    va_start(args, format);
    vsnprintf(message, sizeof message, format, args);
    va_end(args);
    log_event_with_fields(level, name, message, NULL);
}

void log_event_with_fields(enum log_level level, const char *name, const char *message, const json_t *fields)
{
    struct line line = {.n = 0};
    if (level < settings.least)
        return;
    if (settings.json)
        line_json(&line, level, name, message, NULL, fields);
    else
        line_text(&line, level, name, message);
    finish(&line);
}

void log_problem(enum log_level level, const char *name, const struct problem *p)
{
    char message[sizeof p->fact + sizeof p->detail + sizeof p->hint + 32];
    struct line line = {.n = 0};
    if (level < settings.least)
        return;
    if (settings.json) {
        line_json(&line, level, name, p->fact, p, NULL);
    } else {
        snprintf(message, sizeof message, "%s%s%s%s%s", p->fact, p->detail[0] ? "  DETAIL: " : "", p->detail,
                 p->hint[0] ? "  HINT: " : "", p->hint);
        line_text(&line, level, name, message);
    }
    finish(&line);
}

/* ---- before the log is open ------------------------------------------------------------------------------------- */

static bool in_journal(void)
{
    const char *stream = getenv("JOURNAL_STREAM");
    char ours[64] = "";
    struct stat st;
    if (stream != NULL && fstat(STDERR_FILENO, &st) == 0)
        snprintf(ours, sizeof ours, "%llu:%llu", (unsigned long long)st.st_dev,
                 (unsigned long long)st.st_ino);
    return ours[0] && strcmp(stream, ours) == 0;
}

/* Asked when the file may be refused, for this line or another. */
static bool wants_json(const char *node_conf)
{
    struct config_line l;
    size_t n;
    bool json = false;
    char *text = file_read(node_conf, FILE_TEXT | FILE_ITSELF, FILE_TEXT_MAX, &n, NULL);
    if (text == NULL)
        return false;
    struct text_lines lines = {.next = text, .end = text + n};
    while (text_lines_next(&lines))
        if (config_line_read(&l, lines.line, lines.line_end, CONFIG_LINE_NODE) == CONFIG_LINE_SET &&
            strcmp(l.name, "log_format") == 0)
            json = text_choice("json", l.value) == 0;
    free(text);
    return json;
}

static bool speaks_json(const char *program, const char *node_conf, bool check)
{
    if ((check && !in_journal()) || !wants_json(node_conf))
        return false;
    log_open(program, CONFIG_LOG_INFO, CONFIG_LOG_JSON);
    return true;
}

void log_refusal(const char *program, const char *node_conf, bool check, const struct problem *p)
{
    if (speaks_json(program, node_conf, check))
        log_problem(LOG_LEVEL_ERROR, "cannot-start", p);
    else
        problem_print(stderr, program, p);
}

void log_checked(const char *program, const char *node_conf, const char *good)
{
    if (speaks_json(program, node_conf, true))
        log_event(LOG_LEVEL_INFO, "checked", "%s", good);
    else
        puts(good);
}
