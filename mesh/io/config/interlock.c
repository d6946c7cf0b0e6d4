/* interlock.c: see interlock.h. */
#include "mesh/io/config/interlock.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mesh/io/config/config_quote.h"
#include "mesh/io/util/text.h"

/* PostgreSQL prints this path when it fails, so it is the only message that the administrator gets. */
#define REFUSAL \
    "/pgmesh manages this data directory: start pgmesh-node instead, or in a copy remove the " \
    "lines with " PGCONF_INTERLOCK " from postgresql.conf"
#define SETTING "hba_file = '" REFUSAL "'\n"
#define HEADING "# Only pgmesh may start a member's server. These lines have no effect elsewhere.\n"

enum { LINES_SIZE = 5 * FILE_PATH_SIZE, CONF_MAX = 16 << 20 };

/* ---- files ---- */

static bool has_contents(const char *path, const char *wanted)
{
    char *text = file_read_regular(path, FILE_ANYBODYS, CONF_MAX, NULL);
    bool is_same = text != NULL && strcmp(text, wanted) == 0;

    free(text);
    return is_same;
}

static bool provide_file(const char *path, const char *text, struct problem *err)
{
    return has_contents(path, text) || file_replace(path, text, strlen(text), 0644, err);
}

static bool remove_file(const char *path, struct problem *err)
{
    if (access(path, F_OK) != 0 && errno == ENOENT)
        return true;
    return unlink(path) == 0 || problem_fact(err, "could not remove \"%s\": %s", path, strerror(errno));
}

/* Finds the file next to the data directory, and its path as seen from inside.  PostgreSQL resolves ".." without
 * following links. */
static bool find_neighbor(char path[static FILE_PATH_SIZE], char relative[static FILE_PATH_SIZE],
                          const char *data_dir)
{
    int end = (int)strlen(data_dir);
    while (end > 0 && data_dir[end - 1] == '/')
        end--;

    int start = end;
    while (start > 0 && data_dir[start - 1] != '/')
        start--;

    snprintf(relative, FILE_PATH_SIZE, "../.%.*s." PGCONF_INTERLOCK, end - start, data_dir + start);
    return snprintf(path, FILE_PATH_SIZE, "%.*s%s", start, data_dir, relative + strlen("../")) <
           FILE_PATH_SIZE;
}

/* ---- postgresql.conf ---- */

static bool leads_to_refusal(const char *conf)
{
    struct pgconf settings = {.reads_interlock = true};

    pgconf_survey(&settings, conf, NULL, NULL, NULL);
    bool leads = strcmp(pgconf_value(&settings, "hba_file", ""), REFUSAL) == 0;
    pgconf_close(&settings);
    return leads;
}

/* Appends, because the file is the owner's and may be a link.  Half a line would make it invalid, so that is undone. */
static bool append_lines(const char *conf, const char *text, size_t n, const char *lines, struct problem *err)
{
    int fd = open(conf, O_WRONLY | O_APPEND | O_CLOEXEC);
    off_t before = fd >= 0 ? lseek(fd, 0, SEEK_END) : -1;
    bool ends_line = n == 0 || text[n - 1] == '\n';
    bool good = before >= 0 && (ends_line || file_write_all(fd, "\n", 1)) &&
                file_write_all(fd, lines, strlen(lines)) && fsync(fd) == 0;

    if (!good)
        problem_fact(err, "could not write \"%s\": %s", conf, strerror(errno));
    if (!good && before >= 0 && ftruncate(fd, before) != 0)
        problem_hint(err, "Check the last line of that file.");
    file_close(fd);
    return good;
}

/* Adds the lines if they are missing.  With `must_lead`, it also repeats them after a later setting of hba_file. */
static bool provide_lines(const char *conf, const char *inner, const char *neighbor, bool must_lead,
                          struct problem *err)
{
    char lines[LINES_SIZE];
    struct text t = {lines, sizeof lines, 0};

    text_put(&t, HEADING);
    config_quote_put(&t, QUOTE_POSTGRESQL, "include_if_exists", inner);
    if (neighbor != NULL)
        config_quote_put(&t, QUOTE_POSTGRESQL, "include_if_exists", neighbor);

    size_t n = 0;
    char *text = file_read_regular(conf, FILE_ANYBODYS, CONF_MAX, &n);
    if (text == NULL)
        return problem_fact(err, "could not read \"%s\"", conf);

    bool is_last = n >= t.used && strcmp(text + n - t.used, lines) == 0;
    bool is_enough = is_last || (strstr(text, lines) != NULL && (!must_lead || leads_to_refusal(conf)));
    bool good = is_enough || append_lines(conf, text, n, lines, err);
    free(text);
    return good;
}

static bool is_own_line(const char *line, size_t n)
{
    static const char ending[] = PGCONF_INTERLOCK "'\n";

    if (n == strlen(HEADING) && memcmp(line, HEADING, n) == 0)
        return true;
    return n > strlen(ending) && memcmp(line + n - strlen(ending), ending, strlen(ending)) == 0;
}

static bool remove_lines(const char *conf, struct problem *err)
{
    char real[PATH_MAX];
    struct stat st;
    size_t n = 0, kept = 0;
    char *text = realpath(conf, real) != NULL && stat(real, &st) == 0
                     ? file_read_regular(real, FILE_ANYBODYS, CONF_MAX, &n)
                     : NULL;

    for (size_t at = 0, length; text != NULL && at < n; at += length) {
        const char *end = memchr(text + at, '\n', n - at);

        length = end != NULL ? (size_t)(end + 1 - text) - at : n - at;
        if (is_own_line(text + at, length))
            continue;
        memmove(text + kept, text + at, length);
        kept += length;
    }

    bool good = text == NULL || kept == n || file_replace(real, text, kept, st.st_mode & 0777, err);
    free(text);
    return good;
}

/* ---- the interlock ---- */

bool interlock_write_setting(const char *state_dir, struct problem *err)
{
    char path[FILE_PATH_SIZE];

    return file_state_path(path, state_dir, PGCONF_INTERLOCK, err) && provide_file(path, SETTING, err);
}

/* PostgreSQL skips a file that it may not read, as in the state directory of an agent that runs as root.  The setting
 * itself then takes the place of the reference. */
static void refer_to_setting(struct text *t, const char *state_dir)
{
    char path[FILE_PATH_SIZE], real[PATH_MAX];

    if (file_path(path, state_dir, PGCONF_INTERLOCK) && realpath(path, real) != NULL &&
        has_contents(real, SETTING))
        config_quote_put(t, QUOTE_POSTGRESQL, "include_if_exists", real);
    else
        text_put(t, SETTING);
}

bool interlock_set(const char *data_dir, const char *state_dir, bool is_stopped, struct problem *err)
{
    char conf[FILE_PATH_SIZE], inner[FILE_PATH_SIZE], neighbor[FILE_PATH_SIZE], relative[FILE_PATH_SIZE];
    char reference[LINES_SIZE];

    if (!file_path(conf, data_dir, "postgresql.conf") || !file_path(inner, data_dir, INTERLOCK_IN_DATA) ||
        !find_neighbor(neighbor, relative, data_dir))
        return problem_fact(err, "the path of the data directory is too long");

    refer_to_setting(&(struct text){reference, sizeof reference, 0}, state_dir);
    if (!provide_file(inner, reference, err))
        return false;

    /* This file changes at every start and stop, which must not wait for the disk.  Its directory may be read-only. */
    const char *wanted = is_stopped ? reference : "";
    if (!has_contents(neighbor, wanted))
        (void)file_replace_at_once(neighbor, wanted, strlen(wanted), 0644, NULL);

    /* A directory without the file cannot be started by accident. */
    if (access(conf, F_OK) != 0 && errno == ENOENT)
        return true;
    return provide_lines(conf, INTERLOCK_IN_DATA, access(neighbor, F_OK) == 0 ? relative : NULL, true, err);
}

bool interlock_include(const char *conf, const char *data_dir, struct problem *err)
{
    char inner[FILE_PATH_SIZE], neighbor[FILE_PATH_SIZE], relative[FILE_PATH_SIZE];

    if (!file_path(inner, data_dir, INTERLOCK_IN_DATA) || !find_neighbor(neighbor, relative, data_dir))
        return problem_fact(err, "the path of the data directory is too long");
    return provide_lines(conf, inner, neighbor, false, err);
}

bool interlock_remove(const char *data_dir, struct problem *err)
{
    char conf[FILE_PATH_SIZE], inner[FILE_PATH_SIZE], neighbor[FILE_PATH_SIZE], relative[FILE_PATH_SIZE];

    if (!file_path(conf, data_dir, "postgresql.conf") || !file_path(inner, data_dir, INTERLOCK_IN_DATA) ||
        !find_neighbor(neighbor, relative, data_dir))
        return problem_fact(err, "the path of the data directory is too long");
    if (!remove_file(inner, err) || !remove_file(neighbor, err))
        return false;

    /* Lines that cannot be removed only make PostgreSQL log that it has skipped them. */
    (void)remove_lines(conf, NULL);
    return true;
}

bool interlock_is_set(const char *data_dir)
{
    char conf[FILE_PATH_SIZE];

    if (!file_path(conf, data_dir, "postgresql.conf"))
        return false;
    return (access(conf, F_OK) != 0 && errno == ENOENT) || leads_to_refusal(conf);
}
