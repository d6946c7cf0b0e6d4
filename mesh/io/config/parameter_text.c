/* parameter_text.c: see parameter_text.h. */
#include "mesh/io/config/parameter_text.h"

#include <string.h>
#include <strings.h>

#include "mesh/io/config/config_line.h"
#include "mesh/io/util/text.h"

static const char AMBIGUOUS[] = "A # or a final semicolon could end the value, or be part of it.";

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

/* Edits the unquoted value of NAME=VALUE.  It stays as it is, unless it is one word and the end of a line. */
static const char *read_typed(char *value, const char *name)
{
    /* A prefix usually ends in a blank, and a command has comments and semicolons of its own. */
    if (is_command(name) || strcasecmp(name, "log_line_prefix") == 0)
        return NULL;

    size_t word = measure_word(value);
    if (word == 0 || memchr(value, '\'', word) != NULL || !is_line_end(value + word))
        return NULL;

    bool unused, has_more = *text_skip_blanks(value + word) != '\0';
    value[word] = '\0';
    bool is_text = strchr("-0123456789", value[0]) == NULL && !text_on_off(&unused, value);
    return has_more && is_text ? AMBIGUOUS : NULL;
}

/* Edits the unquoted value of NAME = VALUE.  PostgreSQL allows only one word there, but we take several if that is clear. */
static const char *read_pasted(char *value, const char *name)
{
    size_t word = measure_word(value);
    if (strcspn(value, "#") < word)
        word = strcspn(value, "#");
    if (word > 0 && strcspn(value, "%'\"") >= word && is_line_end(value + word)) {
        value[word] = '\0';
        return NULL;
    }

    const char *semicolon = strrchr(value, ';');
    if (strchr(value, '#') != NULL || (!is_command(name) && semicolon != NULL && is_line_end(semicolon)))
        return AMBIGUOUS;
    if (text_unseen_in(value, strlen(value)) != NULL)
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

    if (line[0] == '\'') {
        const char *rest = pgconf_read_quoted(value, line + 1, line + n);
        if (rest == NULL)
            return "The closing quote is missing.";
        if (is_line_end(rest) && start == text && memchr(line, '\\', (size_t)(rest - line)) != NULL)
            return "A backslash could be an escape, or be part of the value. It is an escape if a blank follows the equal sign.";
        if (is_line_end(rest))
            return NULL;

        /* A typed command may begin with the quoted path of its program. */
        if (!is_command(name) || start != text)
            return "There is text after the closing quote.";
    }

    if (has_typeset_quotes(line))
        return "The value is enclosed in typographic quotes.";

    memcpy(value, line, n + 1);
    return start == text ? read_typed(value, name) : read_pasted(value, name);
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
