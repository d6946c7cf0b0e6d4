#include "node/pg/upgrade/pg_upgrade_logs.h"

#include <fcntl.h>
#include <glob.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mesh/io/util/file_tree.h"
#include "node/pg/datadir/pg_dir.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/state/hand_state.h"

/* The logs must not fill the disk on which this member saves its votes.  Beyond TOTAL_BYTES, only short tails are
 * kept. */
enum { TAIL_BYTES = 256 << 10, SHORT_TAIL_BYTES = 4 << 10, TOTAL_BYTES = 8 << 20, REASON_SIZE = 256 };
#define OUTPUT_DIR "pg_upgrade_output.d"

static int open_log(const char *path)
{
    return open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
}

/* ---- saving the logs ----------------------------------------------------------------------------------- */

/* Copies at most the last `most` bytes of the file `from` into `folder`.  Returns the number of bytes copied. */
static size_t keep_tail(struct hand *h, const char *from, const char *folder, size_t most)
{
    char path[FILE_PATH_SIZE], *text = malloc(most);
    hand_files_as_postgres(h, true);
    int fd = open_log(from);
    hand_files_as_postgres(h, false);
    off_t length = fd >= 0 && text ? lseek(fd, 0, SEEK_END) : 0;
    off_t offset = length > (off_t)most ? length - (off_t)most : 0;
    ssize_t n = length > 0 ? pread(fd, text, most, offset) : 0;
    if (n > 0 && file_path(path, folder, strrchr(from, '/') + 1))
        file_replace_at_once(path, text, (size_t)n, 0600, NULL);
    close(fd);
    free(text);
    return n > 0 ? (size_t)n : 0;
}

void pg_upgrade_logs_keep(struct hand *h, const char *fresh, const char *work, const char *output)
{
    const char *const places[][2] = {
        {work, "*.log"}, {work, "*.sql"}, {fresh, OUTPUT_DIR "/*/*.txt"}, {fresh, OUTPUT_DIR "/*/log/*.log"}};
    char folder[FILE_PATH_SIZE], path[PG_DIR_PATH + 64];
    size_t total = 0;

    bool room = hand_path(folder, h->config->state_dir, PG_UPGRADE_LOGS) && pg_process_remove_tree(folder) &&
                mkdir(folder, 0700) == 0;
    if (room && file_path(path, folder, "output.log"))
        file_replace_at_once(path, output, strlen(output), 0600, NULL);

    for (size_t i = 0; room && i < sizeof places / sizeof *places; i++) {
        glob_t found = {0};
        snprintf(path, sizeof path, "%s/%s", places[i][0], places[i][1]);
        glob(path, 0, NULL, &found);
        for (size_t k = 0; k < found.gl_pathc; k++)
            total +=
                keep_tail(h, found.gl_pathv[k], folder, total < TOTAL_BYTES ? TAIL_BYTES : SHORT_TAIL_BYTES);
        globfree(&found);
    }

    snprintf(path, sizeof path, "%s/" OUTPUT_DIR, fresh);
    hand_files_as_postgres(h, true);
    pg_process_remove_tree(path);
    hand_files_as_postgres(h, false);
}

/* ---- explaining a failure ------------------------------------------------------------------------------ */

void pg_upgrade_logs_clean(char *text)
{
    json_t *valid = json_string(text);
    char *to = text;
    for (const unsigned char *p = (unsigned char *)text; *p; p++) {
        if (*p > ' ')
            *to++ = (char)(*p < 0x80 || valid ? *p : '?');
        else if (to > text && to[-1] != ' ')
            *to++ = ' ';
    }
    to[to > text && to[-1] == ' ' ? -1 : 0] = '\0';
    json_decref(valid);
}

/* Returns the text after "ERROR:" or a similar prefix in a log line, or NULL if the line reports no error. */
static const char *find_message(const char *line)
{
    static const char *const marks[] = {"ERROR:  ", "FATAL:  ", "PANIC:  ", ": error: "};
    for (size_t i = 0; i < sizeof marks / sizeof *marks; i++)
        if (strstr(line, marks[i]))
            return strstr(line, marks[i]) + strlen(marks[i]);
    return NULL;
}

/* Finds the last error in a log file.  Earlier ones may be harmless, like that from pg_upgrade's initial test for a
 * running server.  We read the whole file and not just its tail, because the failed statement follows its error and can
 * be megabytes long. */
bool pg_upgrade_logs_find_error(const char *path, char *out, size_t size)
{
    char line[1024], object[128] = "";
    int fd = open_log(path);
    FILE *f = fd >= 0 ? fdopen(fd, "r") : NULL;
    bool begins = true, in_statement = false;
    out[0] = '\0';

    while (f && fgets(line, sizeof line, f)) {
        int skip = 0;
        /* The text of a failed statement can itself look like an error, and so can the rest of a long line. */
        in_statement = in_statement || (begins && strncmp(line, "Command was:", strlen("Command was:")) == 0);
        const char *message = begins && !in_statement ? find_message(line) : NULL;
        if (begins && sscanf(line, "pg_restore: from TOC entry %*s %*s %*s %n", &skip) == 0 && skip > 0) {
            snprintf(object, sizeof object, " (%.*s)", (int)strcspn(line + skip, "\n"), line + skip);
            in_statement = false;
        } else if (message) {
            snprintf(out, size, "%s%s", message, object);
        }
        begins = strchr(line, '\n') != NULL;
    }

    if (f)
        fclose(f);
    pg_upgrade_logs_clean(out);
    return out[0] != '\0';
}

/* Tells whether a line of pg_upgrade's output names a step.  Such a line ends in padding or in the step's result. */
static bool is_step(const char *line, size_t n)
{
    static const char *const endings[] = {"  ", " ok", " fatal", "---", "*failure*"};
    for (size_t i = 0; i < sizeof endings / sizeof *endings; i++) {
        size_t length = strlen(endings[i]);
        if (n >= length && memcmp(line + n - length, endings[i], length) == 0)
            return true;
    }
    return false;
}

/* Returns the part of pg_upgrade's output that follows the last step it began.  This truncates `output`. */
static char *find_reason(char *output)
{
    static const char checks[] = "checks failed: "; /* printed by version 17 and later */
    char *reason = output, *end = strstr(output, "Failure, exiting");
    if (end)
        *end = '\0';
    if (strstr(output, checks))
        return strstr(output, checks) + strlen(checks);
    for (char *line = output; *line;) {
        size_t n = strcspn(line, "\n");
        bool step = is_step(line, n);
        line += n + (line[n] != '\0');
        if (step && line[strspn(line, "\n ")] != '\0')
            reason = line;
    }
    return reason + strspn(reason, "\n ");
}

/* Copies to `out` the first path below pg_upgrade_output.d that `reason` mentions, or "" if there is none. */
static void find_file(const char *reason, char out[static PG_DIR_PATH])
{
    const char *at = strstr(reason, "/" OUTPUT_DIR "/"), *from = at;
    out[0] = '\0';
    if (!at)
        return;
    while (from > reason && from[-1] != '"' && from[-1] != '\n')
        from--;
    from += strcspn(from, "/");
    snprintf(out, PG_DIR_PATH, "%.*s", (int)(at + strcspn(at, "\"\r\n") - from), from);
}

void pg_upgrade_logs_explain(char *output, struct problem *err)
{
    char words[REASON_SIZE], file[PG_DIR_PATH], list[REASON_SIZE];
    const char *consult = strstr(output, "Consult the last few lines of");
    find_file(consult ? consult : "", file);
    if (pg_upgrade_logs_find_error(file, words, sizeof words)) {
        problem_fact(err, "pg_upgrade failed: %s", words);
        return;
    }
    char *reason = find_reason(output);
    find_file(reason, file);
    pg_upgrade_logs_clean(reason);
    const char *stop = strstr(reason, ". ");
    snprintf(words, sizeof words, "%.*s", (int)(stop ? (size_t)(stop - reason) : strlen(reason)), reason);
    pg_upgrade_logs_clean(words);
    problem_fact(err, "pg_upgrade reports a problem: %s", words[0] ? words : "no reason was given");
    file_tree_read_start_at(AT_FDCWD, file, list, sizeof list);
    pg_upgrade_logs_clean(list);
    if (list[0] || stop)
        problem_detail(err, "%s", list[0] ? list : stop + 2);
}
