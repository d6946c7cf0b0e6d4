#include "mesh/io/config/config_line.h"

#include "mesh/io/util/file.h"
#include "mesh/io/util/text.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

/* Nothing follows but a comment. */
static bool is_line_end(const char *p, const char *end)
{
    p = text_skip_spaces(p, end);
    return p == end || *p == '#';
}

static const char *copy_value(char out[static CONFIG_LINE_VALUE_SIZE], const char *p, const char *end)
{
    if (end - p >= CONFIG_LINE_VALUE_SIZE)
        return "the value is too long";
    memcpy(out, p, (size_t)(end - p));
    out[end - p] = '\0';
    return NULL;
}

/* `p` is behind the first quote. */
static const char *read_single(char out[static CONFIG_LINE_VALUE_SIZE], const char *p, const char *end)
{
    size_t n = 0;
    for (; p < end; p++) {
        if (*p == '\'' && (p + 1 == end || p[1] != '\''))
            break;
        p += *p == '\'';
        if (n == CONFIG_LINE_VALUE_SIZE - 1)
            return "the value is too long";
        out[n++] = *p;
    }
    out[n] = '\0';
    if (p == end)
        return "the closing quote is missing";
    return is_line_end(p + 1, end) ? NULL : "unexpected text after the closing quote";
}

static const char *read_plain(char out[static CONFIG_LINE_VALUE_SIZE], const char *p, const char *end,
                              enum config_line_rule rule)
{
    const char *last = p;
    while (last < end && (*last != '#' ||
                          (rule == CONFIG_LINE_OPERATOR && last > p && last[-1] != ' ' && last[-1] != '\t')))
        last++;
    while (last > p && isspace((unsigned char)last[-1]))
        last--;
    return copy_value(out, p, last);
}

/* Without quotes, or in those of a word processor. */
static const char *read_typeset(struct config_line *l, const char *p, const char *end,
                                enum config_line_rule rule)
{
    const char *why = read_plain(l->value, p, end, rule), *inner = l->value;
    size_t n = strlen(l->value);
    if (why || !text_typeset_quotes(&inner, &n))
        return why;
    strcpy(l->former, l->value);
    memmove(l->value, l->value + (inner - l->value), n);
    l->value[n] = '\0';
    return NULL;
}

static const char *read_value(struct config_line *l, const char *p, const char *end,
                              enum config_line_rule rule)
{
    if (p < end && *p == '\'')
        return read_single(l->value, p + 1, end);
    const char *close = p < end && *p == '"' ? memchr(p + 1, '"', (size_t)(end - p - 1)) : NULL;
    if (close == NULL || !is_line_end(close + 1, end))
        return read_typeset(l, p, end, rule);
    const char *why = copy_value(l->value, p + 1, close);
    return why ? why : read_plain(l->former, p, end, rule);
}

enum config_line_kind config_line_read(struct config_line *l, const char *p, const char *end,
                                       enum config_line_rule rule)
{
    l->name[0] = l->value[0] = l->former[0] = '\0';
    l->why = NULL;
    p = text_skip_spaces(p, end);
    if (p == end || *p == '#')
        return CONFIG_LINE_EMPTY;

    const char *word = p;
    while (p < end && !isspace((unsigned char)*p) && *p != '=')
        p++;
    size_t n = (size_t)(p - word), kept = n < sizeof l->name ? n : sizeof l->name - 1;
    p = text_skip_spaces(p, end);
    if (p == end || *p != '=' || n == 0)
        return CONFIG_LINE_OTHER;

    memcpy(l->name, word, kept);
    l->name[kept] = '\0';
    l->why = kept < n ? "the name is too long" : read_value(l, text_skip_spaces(p + 1, end), end, rule);
    return l->why ? CONFIG_LINE_WRONG : CONFIG_LINE_SET;
}

/* ---- odd paths ------------------------------------------------------------------------------------------------------ */

static bool file_is_present(const char *folder, const char *name, size_t n, const char *suffix)
{
    char path[2 * FILE_PATH_SIZE];
    struct stat st;
    snprintf(path, sizeof path, "%s%s%.*s%s", *name == '/' ? "" : folder, *name == '/' ? "" : "/", (int)n,
             name, suffix);
    return lstat(path, &st) == 0;
}

/* The first n bytes of the path.  While a data directory is being copied anew, only what lies beside it tells that it is in use. */
static bool in_use(const char *folder, const char *path, size_t n)
{
    static const char *const beside[] = {"", ".pass", ".old", ".new"};
    bool found = false;
    for (size_t i = 0; i < (path[n] ? 1 : sizeof beside / sizeof beside[0]); i++)
        found = found || file_is_present(folder, path, n, beside[i]);
    return found;
}

const char *config_path_beginning(const char *path)
{
    static const struct {
        const char *begins, *name;
    } odd[] = {{"\"", "a double quote"}, {"~", "~"}, {"$", "$"}};
    const char *quoted = path;
    int bytes;
    size_t n = strlen(path);
    for (size_t i = 0; i < sizeof odd / sizeof odd[0]; i++)
        if (strncmp(path, odd[i].begins, strlen(odd[i].begins)) == 0)
            return odd[i].name;

    const char *unseen = text_unseen(path, &bytes);
    if (unseen)
        return unseen;
    return text_typeset_quotes(&quoted, &n) ? "a typographic quote" : NULL;
}

const char *config_path_odd(const char *folder, const char *path)
{
    const char *odd = config_path_beginning(path);
    return odd && !in_use(folder, path, strcspn(path, "/")) ? odd : NULL;
}

const char *config_path_unseen(const char *folder, const char *path)
{
    const char *unseen = NULL;
    size_t n = 0; /* to the end of the last part that holds one: a file may be new in a folder that is not */
    for (const char *s = path; *s; s++) {
        const char *found = text_unseen(s, &(int){0});
        if (found) {
            unseen = found;
            n = (size_t)(s - path) + strcspn(s, "/");
        }
    }
    return unseen && !in_use(folder, path, n) ? unseen : NULL;
}

bool config_line_next_entry(const char **at, char *out, size_t size)
{
    static const char separators[] = ", \t";
    *at += strspn(*at, separators);
    size_t n = strcspn(*at, separators);
    snprintf(out, size, "%.*s", (int)n, *at);
    *at += n;
    return n > 0;
}
