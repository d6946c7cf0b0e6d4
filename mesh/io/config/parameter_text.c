/* parameter_text.c: see parameter_text.h. */
#include "mesh/io/config/parameter_text.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "mesh/io/config/config_line.h"
#include "mesh/io/config/config_quote.h"
#include "mesh/io/util/text.h"

static bool is_command(const char *name)
{
    const char *suffix = strrchr(name, '_');
    return suffix != NULL && strcasecmp(suffix, "_command") == 0;
}

/* Tells whether only blanks, the semicolon of an SQL statement, and a comment are left. */
static bool is_line_end(const char *rest)
{
    rest = text_skip_blanks(rest);
    rest = text_skip_blanks(rest + (*rest == ';'));
    return *rest == '\0' || *rest == '#';
}

static size_t measure_word(const char *text)
{
    size_t n = 0;
    while (text[n] != '\0' && text[n] != ';' && text_blank(text + n) == 0)
        n++;
    return n;
}

static bool has_typeset_quotes(const char *text)
{
    for (size_t n = strlen(text); n > 0; n--)
        if (is_line_end(text + n) && text_typeset_quotes(&text, &n))
            return true;
    return false;
}

static bool is_boolean(const char *word)
{
    bool unused;
    return text_on_off(&unused, word);
}

static bool begins_as_number(const char *word)
{
    return strspn(word, "-0123456789") > 0;
}

static bool is_quantity(const char *word)
{
    char *unit;

    (void)strtod(word, &unit);
    return unit > word && strspn(word, "+-.0123456789") > 0 &&
           (*unit == '\0' || text_choice("B|kB|MB|GB|TB|us|ms|s|min|h|d", unit) >= 0);
}

/* Tells whether a value of this parameter could contain the # or end with the semicolon.  The others take keywords,
 * numbers and the names of such things as time zones and libraries. */
static bool may_contain(const char *name, char sign)
{
    static const char modules[] =
        "auto_explain|pg_stat_statements|pg_prewarm|pg_trgm|plpgsql|pgaudit|passwordcheck";
    static const char labels[] = "application_name|bonjour_name|cluster_name|event_source|log_line_prefix|"
                                 "recovery_target_name|syslog_ident";
    static const char places[] =
        "command|directory|directories|file|filename|keyfile|dir|path|group|tablespace|tablespaces";

    if (strncmp(name, "pg.", 3) == 0)
        name += 3;
    const char *dot = strchr(name, '.'), *last = strrchr(name, '_');
    if (dot != NULL) {
        char module[PGCONF_VALUE_SIZE];
        snprintf(module, sizeof module, "%.*s", (int)(dot - name), name);
        return text_choice(modules, module) < 0;
    }
    return text_choice(labels, name) >= 0 ||
           (sign == '#' && last != NULL && text_choice(places, last + 1) >= 0);
}

/* `value` is the first word of `line`.  If a # or semicolon adjoins a free text, some scripts mean it as part of the
 * value and others do not. */
static const char *check_cut(const char *name, const char *value, const char *line)
{
    static char why[2 * PGCONF_VALUE_SIZE];
    struct text t = {why, sizeof why, 0};
    char next = line[strlen(value)];

    if ((next != '#' && next != ';') || is_boolean(value) || is_quantity(value) || !may_contain(name, next))
        return NULL;

    text_put(&t, "The \"%c\" could end the value, or be part of it. ", next);
    config_quote_put(&t, QUOTE_POSTGRESQL, "Write either NAME", line);
    config_quote_put(&t, QUOTE_POSTGRESQL, "or NAME", value);
    for (char *end = why; (end = strchr(end, '\n')) != NULL;)
        *end = end[1] != '\0' ? ' ' : '.';
    return why;
}

/* Removes the quotes if they enclose the whole value, and leaves its backslashes alone. */
static void remove_quotes(char *value)
{
    size_t n = strlen(value), used = 0;
    if (n < 2 || value[n - 1] != '\'')
        return;

    for (size_t i = 1; i + 1 < n; i++)
        if (value[i] == '\'' && (++i + 1 == n || value[i] != '\''))
            return;

    for (size_t i = 1; i + 1 < n; i++) {
        i += value[i] == '\'';
        value[used++] = value[i];
    }
    value[used] = '\0';
}

/* Reads the value of NAME=VALUE.  It stays as it is, unless it is a quoted string or one word, and the end of a line. */
static const char *read_typed(char value[static PGCONF_VALUE_SIZE], const char *name, const char *line)
{
    size_t n = strlen(line), word = measure_word(line);

    if (line[0] == '\'') {
        const char *rest = pgconf_read_quoted(value, line + 1, line + n);
        if (rest == NULL || !is_line_end(rest) || memchr(line, '\\', (size_t)(rest - line)) != NULL) {
            memcpy(value, line, n + 1);
            if (rest == NULL || is_line_end(rest) || !is_command(name))
                remove_quotes(value);
        }
        return NULL;
    }

    /* A prefix usually ends in a blank, and a command has comments and semicolons of its own. */
    memcpy(value, line, n + 1);
    if (is_command(name) || strcasecmp(name, "log_line_prefix") == 0 || word == 0 ||
        memchr(line, '\'', word) != NULL || !is_line_end(line + word))
        return NULL;

    value[word] = '\0';
    if (*text_skip_blanks(line + word) == '\0' || begins_as_number(value) || is_boolean(value))
        return check_cut(name, value, line);

    value[word] = line[word];
    return NULL;
}

/* Reads the value of NAME = VALUE.  PostgreSQL allows only one unquoted word there, but we take several if that is clear. */
static const char *read_pasted(char value[static PGCONF_VALUE_SIZE], const char *name, const char *line)
{
    size_t n = strlen(line), word = measure_word(line);

    if (line[0] == '\'') {
        const char *rest = pgconf_read_quoted(value, line + 1, line + n);
        if (rest == NULL)
            return "The closing quote is missing.";
        return is_line_end(rest) ? NULL : "There is text after the closing quote.";
    }
    if (has_typeset_quotes(line))
        return "The value is enclosed in typographic quotes.";

    memcpy(value, line, n + 1);
    if (strcspn(line, "#") < word)
        word = strcspn(line, "#");
    if (word > 0 && strcspn(line, "%'\"") >= word && is_line_end(line + word)) {
        value[word] = '\0';
        return check_cut(name, value, line);
    }

    const char *semicolon = strrchr(line, ';');
    if (strchr(line, '#') != NULL || (!is_command(name) && semicolon != NULL && is_line_end(semicolon)))
        return "A # or a final semicolon could end the value, or be part of it.";
    if (text_unseen_in(line, n) != NULL)
        return "The value contains an invisible character, such as a no-break space.";
    return NULL;
}

static const char *read_value(char value[static PGCONF_VALUE_SIZE], const char *name, const char *text)
{
    char line[PGCONF_VALUE_SIZE];
    const char *start = text_skip_blanks(text);
    size_t n = strcspn(start, "\r\n");
    if (start[n + strspn(start + n, " \t\r\n")] != '\0')
        return "The argument has more than one line.";
    if (n >= sizeof line)
        return "The line is too long.";
    memcpy(line, start, n);
    line[n] = '\0';

    return start == text ? read_typed(value, name, line) : read_pasted(value, name, line);
}

const char *parameter_text_read(char value[static PGCONF_VALUE_SIZE], const char *name, const char *argument)
{
    const char *sign = strchr(argument, '=');
    if (sign == NULL)
        return "The equal sign is missing.";

    /* A line that begins with "pg." comes from node.conf, where a backslash between quotes is an ordinary character. */
    struct config_line line;
    if (strncmp(text_skip_blanks(argument), "pg.", 3) == 0 && *text_skip_blanks(sign + 1) == '\'' &&
        strchr(sign, '\n') == NULL &&
        config_line_read(&line, argument, sign + strlen(sign), CONFIG_LINE_NODE) == CONFIG_LINE_SET) {
        snprintf(value, PGCONF_VALUE_SIZE, "%s", line.value);
        return NULL;
    }

    return read_value(value, name, sign + 1);
}
