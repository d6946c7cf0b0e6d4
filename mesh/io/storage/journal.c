#include "mesh/io/storage/journal.h"

#include "mesh/io/system/event_fields.h"
#include "mesh/io/system/json.h"
#include "mesh/io/util/clock.h"
#include "mesh/io/crypto/keys.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <libgen.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

enum { TEXT_LINE_SIZE = 1024, CERTIFICATE_MAX = 32 * 1024, WHEN_SIZE = 27 };
static const char notes_word[] = " fields ";

static bool path_of(char out[static FILE_PATH_SIZE], const struct journal *j, const char *suffix)
{
    return snprintf(out, FILE_PATH_SIZE, "%s%s", j->path, suffix) < FILE_PATH_SIZE;
}

static bool open_file(struct journal *j)
{
    struct stat st;
    j->fd = open(j->path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (j->fd < 0)
        return false;
    j->size = fstat(j->fd, &st) == 0 ? (uint64_t)st.st_size : 0;
    return true;
}

bool journal_open(struct journal *j, const char *state_dir, struct problem *err)
{
    *j = (struct journal){.fd = -1, .recent_since_us = clock_wall_us()};
    if (!file_path(j->path, state_dir, "journal"))
        return problem_fact(err, "the path of state directory \"%.100s...\" is too long", state_dir);
    if (!open_file(j))
        return problem_fact(err, "could not open \"%s\": %s", j->path, strerror(errno));
    char leaving[FILE_PATH_SIZE];
    j->leaving = path_of(leaving, j, ".2") && access(leaving, F_OK) == 0;
    /* A torn last line must not swallow the next one. */
    if (j->size > 0 && write(j->fd, "\n", 1) == 1)
        j->size++;
    return true;
}

void journal_close(struct journal *j)
{
    file_close(j->fd);
    j->fd = -1;
}

void journal_drop(struct journal *j)
{
    char leaving[FILE_PATH_SIZE];
    if (path_of(leaving, j, ".2"))
        unlink(leaving);
    j->leaving = false;
}

static void rotate(struct journal *j)
{
    char previous[FILE_PATH_SIZE], leaving[FILE_PATH_SIZE];
    if (!path_of(previous, j, ".1") || !path_of(leaving, j, ".2"))
        return;
    fdatasync(j->fd); /* journal_flush() knows only the current file */
    if (rename(previous, leaving) == 0)
        j->leaving = true;
    if (rename(j->path, previous) != 0)
        return;
    close(j->fd);
    open_file(j);
}

static void write_parts(struct journal *j, const struct iovec *parts, int n, size_t size)
{
    if (j->fd < 0)
        open_file(j);
    if (j->fd >= 0 && j->size + size > JOURNAL_SIZE_MAX)
        rotate(j);
    ssize_t done = j->fd >= 0 ? writev(j->fd, parts, n) : -1;
    if (done > 0)
        j->size += (uint64_t)done;
}

static void append(struct journal *j, const struct iovec *parts, int n)
{
    struct journal_batch *b = &j->waiting;
    size_t size = 0;
    for (int i = 0; i < n; i++)
        size += parts[i].iov_len;
    if (!j->writes_later) {
        write_parts(j, parts, n, size);
        return;
    }
    char *grown = b->size + size <= JOURNAL_BATCH_MAX ? realloc(b->text, b->size + size) : NULL;
    if (grown == NULL)
        return;
    b->text = grown;
    for (int i = 0; i < n; b->size += parts[i++].iov_len)
        memcpy(b->text + b->size, parts[i].iov_base, parts[i].iov_len);
}

struct journal_batch journal_take_batch(struct journal *j)
{
    struct journal_batch batch = j->waiting;
    j->waiting = (struct journal_batch){0};
    return batch;
}

void journal_write_batch(struct journal *j, struct journal_batch *batch)
{
    if (batch->size > 0)
        write_parts(j, &(struct iovec){batch->text, batch->size}, 1, batch->size);
    free(batch->text);
    *batch = (struct journal_batch){0};
}

/* Returns the file's inode number, or 0 on failure. */
static uint64_t flush_path(const char *path)
{
    struct stat st;
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return 0;
    bool is_flushed = fdatasync(fd) == 0 && fstat(fd, &st) == 0;
    close(fd);
    return is_flushed ? st.st_ino : 0;
}

/* The directory is flushed only for a new file, because the votes of a failover would wait behind it. */
void journal_flush(struct journal *j)
{
    char dir[FILE_PATH_SIZE];
    uint64_t inode = flush_path(j->path);
    memcpy(dir, j->path, sizeof dir);
    if (inode != j->flushed_inode && flush_path(dirname(dir)) != 0)
        j->flushed_inode = inode;
}

/* One line: `head`, then the bytes in hex. */
static void append_hex(struct journal *j, char *head, int length, const uint8_t *bytes, size_t n)
{
    char *hex = n <= CERTIFICATE_MAX ? malloc(2 * n + 2) : NULL;
    if (hex == NULL)
        return;
    char *end = hex_put(hex, bytes, n);
    *end++ = '\n';
    append(j, (struct iovec[]){{head, (size_t)length}, {hex, (size_t)(end - hex)}}, 2);
    free(hex);
}

void journal_decided(struct journal *j, uint64_t term, uint64_t version, const uint8_t *certificate, size_t n)
{
    char head[128], when[CLOCK_TEXT_SIZE];
    int length = snprintf(head, sizeof head, "%s decided %" PRIu64 " %" PRIu64 " ",
                          clock_print(when, clock_wall_us()), term, version);
    append_hex(j, head, length, certificate, n);
}

void journal_order(struct journal *j, uint64_t term, const uint8_t *command, size_t n)
{
    char head[128], when[CLOCK_TEXT_SIZE];
    int length =
        snprintf(head, sizeof head, "%s order %" PRIu64 " ", clock_print(when, clock_wall_us()), term);
    append_hex(j, head, length, command, n);
}

static void remember(struct journal *j, int64_t at_us, uint64_t term, const char *name, const char *text,
                     const char *notes)
{
    struct journal_recent *r = &j->recent[j->n_recent % JOURNAL_RECENT];
    if (j->n_recent++ >= JOURNAL_RECENT)
        j->recent_since_us = r->at_us > j->recent_since_us ? r->at_us : j->recent_since_us;
    r->at_us = at_us;
    r->term = term;
    snprintf(r->name, sizeof r->name, "%s", name);
    snprintf(r->text, sizeof r->text, "%s", text);
    if (snprintf(r->notes, sizeof r->notes, "%s", notes) >= (int)sizeof r->notes)
        j->recent_since_us = at_us; /* only the file has all of it */
}

/* Both lines are written at once, so that no rotation separates them. */
static void write_event(struct journal *j, uint64_t term, const char *name, const char *text, char *notes)
{
    char line[TEXT_LINE_SIZE], when[CLOCK_TEXT_SIZE];
    int64_t at_us = clock_wall_us();
    int n = snprintf(line, sizeof line - 1, "%s event %" PRIu64 " %s %s", clock_print(when, at_us), term,
                     name, text);
    remember(j, at_us, term, name, text, notes ? notes : "");
    if (n > (int)sizeof line - 2)
        n = (int)sizeof line - 2;
    for (int i = 0; i < n; i++)
        if ((unsigned char)line[i] < ' ' || line[i] == 127)
            line[i] = '?';
    line[n++] = '\n';
    struct iovec parts[] = {{when, strlen(when)},
                            {(char *)notes_word, strlen(notes_word)},
                            {notes, notes ? strlen(notes) : 0},
                            {(char *)"\n", 1},
                            {line, (size_t)n}};
    append(j, notes ? parts : parts + 4, notes ? 5 : 1);
}

void journal_event(struct journal *j, uint64_t term, const char *name, const char *text)
{
    write_event(j, term, name, text, NULL);
}

void journal_event_with_fields(struct journal *j, uint64_t term, const char *name, const char *text,
                               const char *message, json_t *fields)
{
    json_auto_t *notes = json_pack("{s:O*}", "fields", json_object_size(fields) > 0 ? fields : NULL);
    if (strcmp(message, text) != 0)
        json_object_set_new(notes, "message", json_string(message));
    char *dumped = json_object_size(notes) > 0 ? json_dumps(notes, JSON_COMPACT) : NULL;
    write_event(j, term, name, text, dumped);
    free(dumped);
}

json_t *journal_line_notes(const struct journal_line *line)
{
    json_t *notes = line->notes_len > 0 ? json_loadb(line->notes, line->notes_len, 0, NULL) : NULL;
    if (json_is_object(notes))
        return notes;
    json_decref(notes);
    return json_pack("{s:o*}", "fields", event_fields(line->name, line->text, line->text_len));
}

json_t *journal_line_fields(const struct journal_line *line)
{
    json_auto_t *notes = journal_line_notes(line);
    return json_incref(json_object_get(notes, "fields"));
}

bool journal_visit_recent(const struct journal *j, int64_t since_us, journal_visit *visit, void *arg)
{
    uint64_t first = j->n_recent > JOURNAL_RECENT ? j->n_recent - JOURNAL_RECENT : 0;
    if (since_us < j->recent_since_us)
        return false;
    for (uint64_t i = first; i < j->n_recent; i++) {
        const struct journal_recent *r = &j->recent[i % JOURNAL_RECENT];
        struct journal_line line = {.kind = JOURNAL_EVENT,
                                    .at_us = r->at_us,
                                    .term = r->term,
                                    .text = r->text,
                                    .text_len = strlen(r->text),
                                    .notes = r->notes,
                                    .notes_len = strlen(r->notes)};
        memcpy(line.name, r->name, sizeof line.name);
        if (r->at_us > since_us && !visit(arg, &line))
            break;
    }
    return true;
}

/* ---- reading back ----------------------------------------------------------------------------------------------- */

static bool number(const char **p, const char *end, uint64_t *value)
{
    const char *first = *p;
    *value = 0;
    while (*p < end && isdigit((unsigned char)**p) && *p - first < 20)
        *value = *value * 10 + (uint64_t)(*(*p)++ - '0');
    return *p > first && *p < end && *(*p)++ == ' ';
}

static bool word(const char **p, const char *end, const char *expected)
{
    size_t n = strlen(expected);
    if ((size_t)(end - *p) < n || memcmp(*p, expected, n) != 0)
        return false;
    *p += n;
    return true;
}

static bool digits(struct journal_line *line, const char *p, const char *end)
{
    line->hex = p;
    line->hex_len = (size_t)(end - p);
    return line->hex_len > 0 && line->hex_len % 2 == 0;
}

bool journal_parse(struct journal_line *line, const char *text, size_t n)
{
    char when[CLOCK_TEXT_SIZE];
    const char *p = text + WHEN_SIZE, *end = text + n;
    *line = (struct journal_line){0};
    if (n <= WHEN_SIZE)
        return false;
    memcpy(when, text, WHEN_SIZE);
    when[WHEN_SIZE] = '\0';
    line->at_us = clock_parse(when);
    if (line->at_us < 0)
        return false;
    if (word(&p, end, " decided ")) {
        line->kind = JOURNAL_DECIDED;
        return number(&p, end, &line->term) && number(&p, end, &line->version) && digits(line, p, end);
    }
    if (word(&p, end, " order ")) {
        line->kind = JOURNAL_ORDER;
        return number(&p, end, &line->term) && digits(line, p, end);
    }
    if (!word(&p, end, " event ") || !number(&p, end, &line->term))
        return false;
    line->kind = JOURNAL_EVENT;
    const char *space = memchr(p, ' ', (size_t)(end - p));
    size_t name = (size_t)((space ? space : end) - p);
    if (name == 0 || name >= sizeof line->name)
        return false;
    for (size_t i = 0; i < name; i++)
        if (!isgraph((unsigned char)p[i]))
            return false;
    memcpy(line->name, p, name);
    line->text = space ? space + 1 : end;
    line->text_len = (size_t)(end - line->text);
    return true;
}

/* What kind a line is, without reading it: a certificate may be 50 kB long and not be wanted. */
static bool wanted(const char *line, size_t n, int kinds)
{
    if (n <= WHEN_SIZE + 2)
        return false;
    return ((kinds & JOURNAL_DECIDED) && line[WHEN_SIZE + 1] == 'd') ||
           ((kinds & JOURNAL_EVENT) && line[WHEN_SIZE + 1] == 'e') ||
           ((kinds & JOURNAL_ORDER) && line[WHEN_SIZE + 1] == 'o');
}

enum { NOTES_AT = WHEN_SIZE + sizeof notes_word - 1 };

static bool is_notes(const char *line, size_t n)
{
    return n > NOTES_AT && memcmp(line + WHEN_SIZE, notes_word, strlen(notes_word)) == 0;
}

static bool read_lines(const char *text, size_t n, int kinds, journal_visit *visit, void *arg)
{
    struct journal_line line;
    const char *end = text + n;
    for (const char *p = text, *before = text, *newline; p < end && (newline = memchr(p, '\n', (size_t)(end - p)));
         before = p, p = newline + 1) {
        size_t length = (size_t)(newline - p);
        if (!wanted(p, length, kinds) || !journal_parse(&line, p, length))
            continue;
        if (is_notes(before, (size_t)(p - before)) && memcmp(before, p, WHEN_SIZE) == 0) {
            line.notes = before + NOTES_AT;
            line.notes_len = (size_t)(p - 1 - line.notes);
        }
        if (!visit(arg, &line))
            return false;
    }
    return true;
}

/* A piece must not end between an event's fields and the event. */
static size_t without_last_notes(const char *piece, size_t n)
{
    const char *newline = n > 1 ? memrchr(piece, '\n', n - 1) : NULL;
    size_t last = newline ? (size_t)(newline - piece) + 1 : 0;
    return last > 0 && is_notes(piece + last, n - last) ? last : n;
}

static uint64_t open_reading(struct journal_reading *r, int i, const char *path)
{
    struct stat st;
    r->fd[i] = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    bool good =
        r->fd[i] >= 0 && fstat(r->fd[i], &st) == 0 && S_ISREG(st.st_mode) && st.st_size <= JOURNAL_ALL;
    r->at[i] = 0;
    r->end[i] = good ? (uint64_t)st.st_size : 0;
    return r->end[i];
}

void journal_reading_open(struct journal_reading *r, const char *state_dir, size_t most)
{
    static const char *const names[JOURNAL_FILES] = {"journal.2", "journal.1", "journal"};
    char path[FILE_PATH_SIZE];
    *r = (struct journal_reading){.fd = {-1, -1, -1}, .piece = malloc(JOURNAL_PIECE)};
    for (int i = JOURNAL_FILES - 1; i >= 0 && most > 0 && r->piece != NULL; i--) {
        if (!file_path(path, state_dir, names[i]))
            return;
        uint64_t size = open_reading(r, i, path);
        r->at[i] = size > most ? size - most : 0;
        most -= size > most ? most : (size_t)size;
    }
}

/* The first file of which something is left; JOURNAL_FILES: none. */
static int file_of(const struct journal_reading *r)
{
    int i = 0;
    while (i < JOURNAL_FILES && r->at[i] >= r->end[i])
        i++;
    return i;
}

bool journal_reading_leaving(const struct journal_reading *r)
{
    return file_of(r) == 0;
}

bool journal_reading_go(struct journal_reading *r, int kinds, journal_visit *visit, void *arg)
{
    int i = file_of(r);
    if (r->piece == NULL || i == JOURNAL_FILES)
        return false;
    uint64_t left = r->end[i] - r->at[i];
    ssize_t n =
        pread(r->fd[i], r->piece, left < JOURNAL_PIECE ? (size_t)left : JOURNAL_PIECE, (off_t)r->at[i]);
    if (n <= 0) { /* it has become shorter */
        r->at[i] = r->end[i];
        return file_of(r) < JOURNAL_FILES;
    }
    const char *newline = memrchr(r->piece, '\n', (size_t)n);
    size_t lines =
        newline ? (size_t)(newline - r->piece) + 1 : (size_t)n; /* no line is so long, but a torn one */
    lines = without_last_notes(r->piece, lines);
    r->at[i] += lines;
    return read_lines(r->piece, lines, kinds, visit, arg) && file_of(r) < JOURNAL_FILES;
}

void journal_reading_close(struct journal_reading *r)
{
    for (int i = 0; i < JOURNAL_FILES; i++)
        file_close(r->fd[i]);
    free(r->piece);
    *r = (struct journal_reading){.fd = {-1, -1, -1}};
}
