/* hba.c: see hba.h. */
#include "mesh/cli/pgconf/hba.h"

#include <dirent.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "mesh/io/cluster/roster_hba.h"
#include "mesh/io/config/hba_rule.h"
#include "mesh/io/config/pgconf.h"
#include "mesh/io/util/text.h"

enum { LONGEST = 8 * 1024 * 1024, DEPTH_MAX = 10 /* as in PostgreSQL */ };
static const char BLANKS[] = " \t\r\n", ENDS[] = " \t\r\n,";

static bool put_file(FILE *out, const char *path, int depth, struct problem *err);
static bool put_names(FILE *out, const char *path, int depth, struct problem *err);

static char *read_whole(const char *path, size_t *n, int depth, struct problem *err)
{
    if (depth <= DEPTH_MAX)
        return file_read(path, FILE_TEXT | FILE_ANYBODYS, LONGEST, n, err);
    problem_fact(err, "could not include \"%s\": maximum nesting depth exceeded", path);
    return NULL;
}

/* Relative to the file that names it; without the quotes around it. */
static bool complete_path(char out[static FILE_PATH_SIZE], const char *file, const char *name, size_t n)
{
    char path[FILE_PATH_SIZE];
    if (n > 1 && name[0] == '"' && name[n - 1] == '"') {
        name++;
        n -= 2;
    }
    return n < sizeof path && snprintf(path, sizeof path, "%.*s", (int)n, name) > 0 &&
           pgconf_complete_path(out, file, path);
}

/* ---- names in files ----------------------------------------------------------------------------------------------------- */

/* Where a word that begins at p ends: quotes may hold blanks. */
static const char *skip_word(const char *p, const char *end)
{
    bool quoted = false;
    for (; p < end && (quoted || strchr(ENDS, *p) == NULL) && (quoted || *p != '#'); p++)
        quoted = quoted != (*p == '"');
    return p;
}

/* Copies a word, or in the place of "@FILE" the names in that file. */
static bool put_word(FILE *out, const char *p, const char *last, const char *path, int depth,
                     struct problem *err)
{
    char named[FILE_PATH_SIZE];
    if (*p != '@' || last - p <= 1) {
        (void)fwrite(p, 1, (size_t)(last - p), out);
        return true;
    }
    if (!complete_path(named, path, p + 1, (size_t)(last - p - 1)))
        return problem_fact(err, "%s: the path of an included file is too long", path);
    return put_names(out, named, depth + 1, err);
}

/* The words of a file, separated by commas. */
static bool put_names(FILE *out, const char *path, int depth, struct problem *err)
{
    size_t n;
    bool first = true, good = true;
    char *text = read_whole(path, &n, depth, err);
    if (text == NULL)
        return false;

    for (const char *p = text, *end = text + n; good && p < end;) {
        p += strspn(p, ENDS);
        if (*p == '#')
            p += strcspn(p, "\n");
        const char *last = skip_word(p, end);
        if (last == p)
            continue;

        (void)fputs(first ? "" : ",", out);
        first = false;
        good = put_word(out, p, last, path, depth, err);
        p = last;
    }

    free(text);
    return good;
}

static bool put_line(FILE *out, const char *p, const char *end, const char *path, int depth,
                     struct problem *err)
{
    while (p < end && *p != '#') {
        const char *last = skip_word(p, end);
        if (!put_word(out, p, last, path, depth, err))
            return false;
        for (p = last; p < end && strchr(ENDS, *p) != NULL; p++)
            (void)fputc(*p, out);
    }

    (void)fwrite(p, 1, (size_t)(end - p), out);
    (void)fputc('\n', out);
    return true;
}

/* ---- included files -------------------------------------------------------------------------------------------------------- */

static int is_included(const struct dirent *d)
{
    size_t n = strlen(d->d_name);
    return d->d_name[0] != '.' && n > 5 && strcmp(d->d_name + n - 5, ".conf") == 0;
}

static int by_name(const struct dirent **a, const struct dirent **b)
{
    return strcmp((*a)->d_name, (*b)->d_name);
}

static bool put_folder(FILE *out, const char *folder, int depth, struct problem *err)
{
    struct dirent **found;
    char path[FILE_PATH_SIZE];
    int n = scandir(folder, &found, is_included, by_name);
    bool good = n >= 0 || problem_fact(err, "could not open \"%s\": %s", folder, strerror(errno));
    for (int i = 0; i < n; i++) {
        good = good && file_path(path, folder, found[i]->d_name) && put_file(out, path, depth, err);
        free(found[i]);
    }
    if (n >= 0)
        free(found);
    return good;
}

/* *taken: the line is one that includes. */
static bool read_include(FILE *out, const char *p, const char *end, const char *path, int depth, bool *taken,
                         struct problem *err)
{
    static const char *const words[] = {"include", "include_if_exists", "include_dir"};
    char named[FILE_PATH_SIZE];
    const char *last = skip_word(p, end), *name = last;
    int which = 0;
    while (which < 3 &&
           (strlen(words[which]) != (size_t)(last - p) || memcmp(words[which], p, (size_t)(last - p)) != 0))
        which++;
    while (name < end && strchr(BLANKS, *name) != NULL)
        name++;
    *taken = which < 3 && name < end;
    if (!*taken)
        return true;

    if (!complete_path(named, path, name, (size_t)(skip_word(name, end) - name)))
        return problem_fact(err, "%s: the path of an included file is too long", path);
    if (which == 2)
        return put_folder(out, named, depth + 1, err);
    return (which == 1 && access(named, F_OK) != 0) || put_file(out, named, depth + 1, err);
}

static bool put_file(FILE *out, const char *path, int depth, struct problem *err)
{
    size_t n;
    bool taken, good = true;
    char *text = read_whole(path, &n, depth, err);
    if (text == NULL)
        return false;
    struct text_lines lines = {.next = text, .end = text + n};
    while (good && text_lines_next(&lines)) {
        const char *p = lines.line;
        while (p < lines.line_end && strchr(BLANKS, *p) != NULL)
            p++;
        good = read_include(out, p, lines.line_end, path, depth, &taken, err) &&
               (taken || put_line(out, p, lines.line_end, path, depth, err));
    }
    free(text);
    return good;
}

char *hba_read(const char *path, size_t *n, struct problem *err)
{
    char *whole = NULL;
    FILE *out = open_memstream(&whole, n);
    bool good = out != NULL && put_file(out, path, 0, err);
    if (out == NULL || fclose(out) != 0)
        good = problem_fact(err, "out of memory");
    if (good)
        return whole;
    free(whole);
    return NULL;
}

int hba_find_line(const char *lines, const char *line)
{
    size_t n = strcspn(line, "\n");
    struct text_lines each = {.next = lines, .end = lines + strlen(lines)};
    while (text_lines_next(&each))
        if ((size_t)(each.line_end - each.line) == n && memcmp(each.line, line, n) == 0)
            return each.number;
    return 0;
}

bool hba_is_closed(const char *lines)
{
    char rule[HBA_RULE_SIZE];
    struct text_lines each = {.next = lines, .end = lines + strlen(lines)};
    bool rejects_local = false, rejects_host = false;

    while (hba_rule_next(&each, rule)) {
        rejects_local |= strcmp(rule, ADOPT_HBA_REJECT_LOCAL) == 0;
        rejects_host |= strcmp(rule, ADOPT_HBA_REJECT_HOST) == 0;
    }
    return rejects_local && rejects_host;
}

int hba_refuse_too_many(struct output *out)
{
    return output_fail(
        out, EXIT_REFUSED, "there are too many cluster-wide rules",
        text("The cluster can store %d rules in %d kB.", HBA_LIST_RULES_MAX, HBA_LIST_SIZE / 1024),
        "Put the remaining rules into each server's pg_hba_file.");
}
