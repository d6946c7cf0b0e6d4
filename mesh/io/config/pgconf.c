/* pgconf.c: see pgconf.h. */
#include "mesh/io/config/pgconf.h"

#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mesh/io/config/config_quote.h"
#include "mesh/io/util/text.h"

enum { DEPTH_MAX = 10 /* as in PostgreSQL */, FLAT_FILE_MAX = 16 << 20 };

/* A strict reading ends at the first error, and a tolerant one goes on.  Each of the three outputs may be NULL. */
struct reading {
    struct pgconf *settings;
    FILE *flat, *files;
    bool tolerant;
    struct problem *err;
};

static bool read_file(const struct reading *r, const char *file, int depth);

const struct pgconf_setting *pgconf_find(const struct pgconf *c, const char *name)
{
    for (int i = 0; i < c->n; i++)
        if (strcasecmp(c->settings[i].name, name) == 0)
            return &c->settings[i];
    return NULL;
}

const char *pgconf_value(const struct pgconf *c, const char *name, const char *otherwise)
{
    const struct pgconf_setting *s = pgconf_find(c, name);
    return s != NULL ? s->value : otherwise;
}

bool pgconf_is_same_value(const char *a, const char *b)
{
    bool a_is_on, b_is_on;

    if (text_on_off(&a_is_on, a) && text_on_off(&b_is_on, b))
        return a_is_on == b_is_on;
    return strcasecmp(a, b) == 0;
}

void pgconf_write(FILE *out, const struct pgconf_setting *s)
{
    config_quote_write(out, QUOTE_POSTGRESQL, s->name, s->value);
}

void pgconf_close(struct pgconf *c)
{
    for (int i = 0; i < c->n; i++)
        free(c->settings[i].value);
    free(c->settings);
    *c = (struct pgconf){0};
}

/* ---- one line ----------------------------------------------------------------------------------------------------- */

/* \b, \f, \n, \r, \t and up to three octal digits; any other character behind a backslash is itself. */
static int read_escape(const char **p, const char *end)
{
    static const char letters[] = "bfnrt", meant[] = "\b\f\n\r\t";
    int octal = 0, digits = 0;
    for (; digits < 3 && *p + digits < end && (*p)[digits] >= '0' && (*p)[digits] <= '7'; digits++)
        octal = 8 * octal + (*p)[digits] - '0';
    if (digits > 0) {
        *p += digits - 1;
        return octal;
    }
    const char *letter = strchr(letters, **p);
    return **p != '\0' && letter != NULL ? meant[letter - letters] : **p;
}

const char *pgconf_read_quoted(char out[static PGCONF_VALUE_SIZE], const char *p, const char *end)
{
    size_t n = 0;
    for (; p < end && n + 1 < PGCONF_VALUE_SIZE; p++) {
        if (*p == '\'' && (p + 1 == end || p[1] != '\'')) {
            out[n] = '\0';
            return p + 1;
        }
        bool escaped = *p == '\\' && p + 1 < end;
        p += escaped || *p == '\'';
        out[n++] = (char)(escaped ? read_escape(&p, end) : *p);
    }
    return NULL;
}

static const char *read_value(char out[static PGCONF_VALUE_SIZE], const char *p, const char *end)
{
    if (p < end && *p == '\'')
        return pgconf_read_quoted(out, p + 1, end);
    const char *last = p;
    while (last < end && !isspace((unsigned char)*last) && strchr("#'=", *last) == NULL)
        last++;
    size_t n = (size_t)(last - p);
    if (n == 0 || n >= PGCONF_VALUE_SIZE)
        return NULL;
    memcpy(out, p, n);
    out[n] = '\0';
    return last;
}

/* "name = value", "name value"; *name "": the line is empty.  False: PostgreSQL would not take it either. */
static bool read_line(const char *p, const char *end, char name[static PGCONF_NAME_SIZE],
                      char value[static PGCONF_VALUE_SIZE])
{
    size_t n = 0;
    name[0] = '\0';
    p = text_skip_spaces(p, end);
    if (p == end || *p == '#')
        return true;

    for (; p < end && (isalnum((unsigned char)*p) || strchr("_.", *p) != NULL); p++) {
        if (n + 1 == PGCONF_NAME_SIZE)
            return false;
        name[n++] = (char)tolower((unsigned char)*p);
    }
    name[n] = '\0';

    const char *behind = p;
    p = text_skip_spaces(p, end);
    if (p < end && *p == '=')
        p = text_skip_spaces(p + 1, end);
    else if (p == behind && !(p < end && *p == '\''))
        return false;

    p = n > 0 ? read_value(value, p, end) : NULL;
    p = p != NULL ? text_skip_spaces(p, end) : NULL;
    return p != NULL && (p == end || *p == '#');
}

/* ---- files -------------------------------------------------------------------------------------------------------- */

bool pgconf_set(struct pgconf *c, const char *name, const char *value, const char *file, int line,
                struct problem *err)
{
    struct pgconf_setting *s = (struct pgconf_setting *)pgconf_find(c, name);
    if (c->settings == NULL)
        c->settings = calloc(PGCONF_MAX, sizeof *c->settings);
    if (s == NULL && (c->settings == NULL || c->n == PGCONF_MAX))
        return problem_fact_at(err, file, line, "more than %d parameters are set", PGCONF_MAX);
    if (s == NULL)
        s = &c->settings[c->n++];
    free(s->value);
    s->value = strdup(value);
    snprintf(s->name, sizeof s->name, "%s", name);
    snprintf(s->file, sizeof s->file, "%s", file);
    s->line = line;
    return s->value != NULL || problem_fact(err, "out of memory");
}

bool pgconf_complete_path(char out[static FILE_PATH_SIZE], const char *file, const char *path)
{
    char folder[FILE_PATH_SIZE];
    snprintf(folder, sizeof folder, "%s", file);
    char *slash = strrchr(folder, '/');
    if (slash != NULL)
        *slash = '\0';
    return file_path(out, slash != NULL ? folder : ".", path);
}

static int is_included(const struct dirent *d)
{
    size_t n = strlen(d->d_name);
    return d->d_name[0] != '.' && n > 5 && strcmp(d->d_name + n - 5, ".conf") == 0;
}

/* In the order of their bytes, whatever the locale. */
static int by_name(const struct dirent **a, const struct dirent **b)
{
    return strcmp((*a)->d_name, (*b)->d_name);
}

static bool read_folder(const struct reading *r, const char *folder, int depth)
{
    struct dirent **found;
    char path[FILE_PATH_SIZE];
    int n = scandir(folder, &found, is_included, by_name);
    bool good = n >= 0 || problem_fact(r->err, "could not open \"%s\": %s", folder, strerror(errno));
    for (int i = 0; i < n; i++) {
        if (good || r->tolerant)
            good &= file_path(path, folder, found[i]->d_name)
                        ? read_file(r, path, depth)
                        : problem_fact(r->err, "\"%s\": the path is too long", folder);
        free(found[i]);
    }
    if (n >= 0)
        free(found);
    return r->flat != NULL ? n >= 0 : good;
}

static bool is_include(const char *name)
{
    return text_choice("include|include_dir|include_if_exists", name) >= 0;
}

static void list_file(const struct reading *r, const char *file)
{
    char whole[PATH_MAX];
    if (r->files != NULL && file[0] != '\0')
        fprintf(r->files, "%s\n", realpath(file, whole) != NULL ? whole : file);
}

static bool is_skipped(const struct reading *r, const char *path)
{
    size_t n = strlen(path), ending = strlen(PGCONF_INTERLOCK);
    bool is_interlock = n >= ending && strcmp(path + n - ending, PGCONF_INTERLOCK) == 0;
    return is_interlock && (r->settings == NULL || !r->settings->reads_interlock);
}

static bool read_include(const struct reading *r, const char *name, const char *value, const char *file,
                         int depth)
{
    char path[FILE_PATH_SIZE];
    bool optional = strcmp(name, "include_if_exists") == 0 || (!r->tolerant && r->settings->is_copy);
    if (is_skipped(r, value))
        return true;
    if (!pgconf_complete_path(path, file, value))
        return problem_fact(r->err, "\"%s\": the path is too long", value);
    if (optional && access(path, F_OK) != 0) {
        list_file(r, path);
        return true;
    }
    return strcmp(name, "include_dir") == 0 ? read_folder(r, path, depth + 1) : read_file(r, path, depth + 1);
}

/* The agent copies the bytes as they are, and must never wait for a pipe or a device. */
static char *read_text(const struct reading *r, const char *file, size_t *n)
{
    struct stat st;
    if (!r->tolerant)
        return file_read(file, FILE_TEXT | FILE_ANYBODYS, FILE_TEXT_MAX, n, r->err);
    if (stat(file, &st) == 0 && S_ISREG(st.st_mode))
        return file_read(file, FILE_ANYBODYS, FLAT_FILE_MAX, n, r->err);
    problem_fact(r->err, "\"%s\" is missing, or is not a regular file", file);
    return NULL;
}

static bool read_lines(const struct reading *r, const char *file, const char *text, size_t n, int depth)
{
    char name[PGCONF_NAME_SIZE], value[PGCONF_VALUE_SIZE];
    bool good = true;
    struct text_lines lines = {.next = text, .end = text + n};

    while ((good || r->tolerant) && text_lines_next(&lines)) {
        bool valid = read_line(lines.line, lines.line_end, name, value);
        if (valid && name[0] != '\0' && is_include(name)) {
            bool included = read_include(r, name, value, file, depth);
            /* PostgreSQL refuses a missing include, so the text must differ from that without the include. */
            if (!included && r->flat != NULL)
                fprintf(r->flat, "# could not be included: %s\n", value);
            good &= included;
        } else if (r->flat != NULL)
            fprintf(r->flat, "%.*s\n", (int)(lines.line_end - lines.line), lines.line);
        else if (!valid)
            good = problem_fact_at(r->err, file, lines.number, "PostgreSQL rejects this line");
        else if (name[0] != '\0')
            good &= pgconf_set(r->settings, name, value, file, lines.number, r->err);
    }

    /* A flat copy carries its errors in its text. */
    return good || r->flat != NULL;
}

static bool read_file(const struct reading *r, const char *file, int depth)
{
    size_t n;
    if (depth > DEPTH_MAX)
        return problem_fact(r->err, "could not include \"%s\": maximum nesting depth exceeded", file);
    list_file(r, file);
    char *text = read_text(r, file, &n);
    bool good = text != NULL && read_lines(r, file, text, n, depth);
    free(text);
    return good;
}

bool pgconf_survey(struct pgconf *c, const char *file, const char *text, FILE *files, struct problem *err)
{
    struct reading r = {.settings = c, .files = files, .tolerant = true, .err = err};
    return text != NULL ? read_lines(&r, file, text, strlen(text), 0) : read_file(&r, file, 0);
}

bool pgconf_find_in_text(char *out, size_t size, const char *text, const char *wanted)
{
    char name[PGCONF_NAME_SIZE], value[PGCONF_VALUE_SIZE];
    bool found = false;
    struct text_lines lines = {.next = text, .end = text != NULL ? text + strlen(text) : NULL};
    while (text != NULL && text_lines_next(&lines))
        if (read_line(lines.line, lines.line_end, name, value) && strcasecmp(name, wanted) == 0) {
            snprintf(out, size, "%s", value);
            found = true;
        }
    return found;
}

bool pgconf_line_sets(const char *line, const char *end, const char *wanted)
{
    char name[PGCONF_NAME_SIZE], value[PGCONF_VALUE_SIZE];
    return read_line(line, end, name, value) && strcasecmp(name, wanted) == 0;
}

bool pgconf_read(struct pgconf *c, const char *file, struct problem *err)
{
    return read_file(&(struct reading){.settings = c, .err = err}, file, 0);
}

char *pgconf_flatten(const char *file)
{
    char *text = NULL;
    size_t n;
    FILE *flat = access(file, F_OK) == 0 ? open_memstream(&text, &n) : NULL;
    if (flat == NULL)
        return NULL;
    read_file(&(struct reading){.flat = flat, .tolerant = true}, file, 0);
    fclose(flat);
    return text;
}
