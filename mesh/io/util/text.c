#include "mesh/io/util/text.h"

#include <ctype.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

void text_put(struct text *t, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    int n = vsnprintf(t->at + t->used, t->size - t->used, format, args);
    va_end(args);
    t->used = n < 0 || (size_t)n >= t->size - t->used ? t->size : t->used + (size_t)n;
}

size_t text_length(const struct text *t)
{
    return t->used < t->size ? t->used : 0;
}

bool text_lines_next(struct text_lines *l)
{
    if (l->next >= l->end)
        return false;
    const char *newline = memchr(l->next, '\n', (size_t)(l->end - l->next));
    l->line = l->next;
    l->line_end = newline ? newline : l->end;
    l->next = newline ? newline + 1 : l->end;
    l->number++;
    return true;
}

bool text_take_line(char *out, size_t size, const char **from)
{
    const char *line = *from;
    size_t n = strcspn(line, "\n");
    if (*line == '\0')
        return false;
    *from = line + n + (line[n] == '\n');
    snprintf(out, size, "%.*s", (int)(n < size ? n : size - 1), line);
    return true;
}

int text_split(char *line, const char *separators, char **words, int max)
{
    char *rest = NULL;
    int n = 0;
    for (char *word = strtok_r(line, separators, &rest); word; word = strtok_r(NULL, separators, &rest)) {
        if (n == max)
            return max + 1;
        words[n++] = word;
    }
    return n;
}

const char *text_skip_spaces(const char *p, const char *end)
{
    while (p < end && isspace((unsigned char)*p))
        p++;
    return p;
}

bool text_read_decimal(const char *text, int64_t *value)
{
    char *end;
    if (!isdigit((unsigned char)text[0]) || strlen(text) > 12)
        return false;
    *value = strtoll(text, &end, 10);
    return *end == '\0';
}

uint32_t text_hash(uint32_t hash, const char *text)
{
    for (; *text != '\0'; text++)
        hash = (hash ^ (uint8_t)*text) * 16777619u;
    return hash;
}

int text_find(const char *word, const char *const *words, size_t n)
{
    for (size_t i = 0; i < n; i++)
        if (strcmp(words[i], word) == 0)
            return (int)i;
    return -1;
}

bool text_is_listed(const char *word, const char *const *list)
{
    for (; *list != NULL; list++)
        if (strcasecmp(*list, word) == 0)
            return true;
    return false;
}

static bool is_blank(char c)
{
    return c == ' ' || c == '\t' || c == '\r';
}

/* How much of a line is left without a comment, which begins with # behind a blank, and without the blanks at its end. */
static size_t text_without_comment(const char *line, size_t n)
{
    size_t end = 0;
    while (end < n && !(line[end] == '#' && (end == 0 || is_blank(line[end - 1]))))
        end++;
    while (end > 0 && is_blank(line[end - 1]))
        end--;
    return end;
}

/* A letter of two or three bytes, as all are that matter here; 0: another one. */
static unsigned code_point(const char *s, int *bytes)
{
    const unsigned char *u = (const unsigned char *)s;
    *bytes = (u[0] & 0xe0) == 0xc0 ? 2 : (u[0] & 0xf0) == 0xe0 ? 3 : 0;
    if (*bytes == 0 || (u[1] & 0xc0) != 0x80 || (*bytes == 3 && (u[2] & 0xc0) != 0x80))
        return 0;
    return *bytes == 2 ? (u[0] & 0x1fu) << 6 | (u[1] & 0x3fu)
                       : (u[0] & 0x0fu) << 12 | (u[1] & 0x3fu) << 6 | (u[2] & 0x3fu);
}

/* Without U+200C and U+200D: Persian words and emoji are joined by them. */
static const struct {
    unsigned first, last;
    const char *name;
} unseen[] = {
    {0x00a0, 0x00a0, "a no-break space"},        {0x00ad, 0x00ad, "a soft hyphen"},
    {0x2000, 0x200a, "a typographic space"},    {0x200b, 0x200b, "a zero-width space"},
    {0x200e, 0x200f, "an invisible character"},  {0x2028, 0x202e, "an invisible character"},
    {0x202f, 0x202f, "a narrow no-break space"}, {0x205f, 0x205f, "a typographic space"},
    {0x2060, 0x2064, "an invisible character"},  {0x3000, 0x3000, "an ideographic space"},
    {0xfeff, 0xfeff, "a byte-order mark"}};

const char *text_unseen(const char *s, int *bytes)
{
    unsigned c = code_point(s, bytes);
    for (size_t i = 0; c && i < sizeof unseen / sizeof *unseen; i++)
        if (c >= unseen[i].first && c <= unseen[i].last)
            return unseen[i].name;
    *bytes = 0;
    return NULL;
}

const char *text_unseen_in(const char *s, size_t n)
{
    const char *name = NULL;
    int bytes;
    for (size_t i = 0; i < n && name == NULL; i++) {
        char letter[4] = ""; /* half a one at the end must not be read on */
        memcpy(letter, s + i, n - i < 3 ? n - i : 3);
        name = text_unseen(letter, &bytes);
    }
    return name;
}

bool text_reveal(char *out, size_t size, const char *s)
{
    struct text t = {.at = out, .size = size};
    bool found = false;
    out[0] = '\0';
    for (int bytes; *s && t.used < size; s += bytes) {
        bool is = text_unseen(s, &bytes) != NULL;
        if (is)
            text_put(&t, "<U+%04X>", code_point(s, &bytes));
        else
            text_put(&t, "%.*s", bytes = 1, s);
        found = found || is;
    }
    return found;
}

void text_plain_blanks(char *s)
{
    char *to = s;
    for (int bytes; *s; s += bytes) {
        bool is = text_unseen(s, &bytes) != NULL;
        bytes += !is;
        *to++ = is ? ' ' : *s;
    }
    *to = '\0';
}

int text_blank(const char *s)
{
    int bytes;
    return *s == ' ' || *s == '\t' ? 1 : text_unseen(s, &bytes) ? bytes : 0;
}

const char *text_skip_blanks(const char *s)
{
    while (text_blank(s))
        s += text_blank(s);
    return s;
}

int text_choice(const char *choices, const char *word)
{
    size_t n = strcspn(word, "|");
    int at = 0;
    for (const char *p = choices; n > 0 && word[n] == '\0' && p != NULL; p = strchr(p, '|') ? strchr(p, '|') + 1 : NULL, at++)
        if (strncasecmp(p, word, n) == 0 && (p[n] == '|' || p[n] == '\0'))
            return at;
    return -1;
}

bool text_on_off(bool *on, const char *word)
{
    int at = text_choice("on|yes|true|1|off|no|false|0", word);
    *on = at >= 0 && at < 4;
    return at >= 0;
}

static const char *const typeset_quotes[] = {"“", "”", "„", "‟", "‘", "’", "‚", "‛", "«", "»", "‹", "›"};

bool text_typeset_quotes(const char **text, size_t *n)
{
    size_t first = 0, last = 0;
    for (size_t i = 0; i < sizeof typeset_quotes / sizeof *typeset_quotes; i++) {
        size_t bytes = strlen(typeset_quotes[i]);
        if (*n >= bytes && memcmp(*text, typeset_quotes[i], bytes) == 0)
            first = bytes;
        if (*n >= bytes && memcmp(*text + *n - bytes, typeset_quotes[i], bytes) == 0)
            last = bytes;
    }
    if (first == 0 || last == 0 || first + last > *n)
        return false;
    *text += first;
    *n -= first + last;
    return true;
}

/* ---- lines of simple files ------------------------------------------------------------------------------------------------ */

bool text_next_line(char *out, size_t size, const char **from)
{
    if (!text_take_line(out, size, from))
        return false;
    text_plain_blanks(out);
    out[text_without_comment(out, strlen(out))] = '\0';
    return true;
}

char *text_bare(char *s)
{
    for (size_t n;;) {
        const char *inner;
        s += strspn(s, " \t\r");
        for (n = strlen(s); n > 0 && strchr(" \t\r,;", s[n - 1]); n--)
            s[n - 1] = '\0';
        inner = s;
        if (n > 1 && (*s == '"' || *s == '\'') && s[n - 1] == *s)
            inner++, n -= 2;
        else if (!text_typeset_quotes(&inner, &n))
            return s;
        s += inner - s;
        s[n] = '\0';
    }
}

int text_fields(char *line, const char **fields, int max)
{
    char ends[] = " \t\r\0"; /* and the separator */
    size_t first = strcspn(line, " \t\r,;");
    int n = 0;
    if (line[first] == ',' || line[first] == ';')
        ends[3] = line[first];
    for (char *at = line + strspn(line, ends), *next; *at; at = next + strspn(next, ends)) {
        next = at + strcspn(at, ends);
        if (n == max)
            return max + 1;
        if (*next)
            *next++ = '\0';
        fields[n++] = text_bare(at);
    }
    return n;
}
