/* output.c: see output.h. */
#include "mesh/cli/common/output.h"

#include <assert.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "mesh/io/crypto/keys.h"
#include "mesh/io/crypto/tty_secret.h"
#include "mesh/io/util/text.h"

enum {
    WIDTH_DEFAULT = 100,
    WIDTH_MIN = 20,
    WIDTH_MAX = 400,
    COLUMNS_MAX = 40,
    GAP = 2,
    INDENT = 2
};

/* ---- the terminal ------------------------------------------------------------------------------------------- */

static bool locale_is_utf8(void)
{
    static const char *const names[] = {"LC_ALL", "LC_CTYPE", "LANG"};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        const char *v = getenv(names[i]);
        if (v != NULL && *v != '\0')
            return strcasestr(v, "utf-8") != NULL || strcasestr(v, "utf8") != NULL;
    }
    return false;
}

static int requested_width(void)
{
    const char *columns = getenv("COLUMNS");
    return columns != NULL ? atoi(columns) : 0;
}

static int terminal_width(FILE *to)
{
    int width = requested_width();
    struct winsize size;
    if (width <= 0 && isatty(fileno(to)) && ioctl(fileno(to), TIOCGWINSZ, &size) == 0)
        width = size.ws_col;
    if (width <= 0)
        width = WIDTH_DEFAULT;
    return width < WIDTH_MIN ? WIDTH_MIN : width > WIDTH_MAX ? WIDTH_MAX : width;
}

void output_begin(struct output *o, FILE *to, FILE *errors)
{
    const char *no_color = getenv("NO_COLOR"), *term = getenv("TERM");
    *o = (struct output){.to = to, .errors = errors};
    o->width = terminal_width(to);
    o->whole = !isatty(fileno(to));
    o->all_columns = o->whole && requested_width() <= 0;
    o->utf8 = locale_is_utf8();
    o->colour = isatty(fileno(to)) && (no_color == NULL || *no_color == '\0') &&
                (term == NULL || strcmp(term, "dumb") != 0);
}

/* ---- text --------------------------------------------------------------------------------------------------- */

int text_cells(const char *s)
{
    int cells = 0;
    for (; *s != '\0'; s++)
        cells += ((unsigned char)*s & 0xC0) != 0x80;
    return cells;
}

const char *text_hex(const void *bytes, size_t n)
{
    char hex[TEXT_ROOM];
    assert(2 * n < sizeof hex);
    hex_put(hex, bytes, n);
    return text("%s", hex);
}

/* The signs that this program writes itself, and how a terminal without UTF-8 gets them. */
static const struct sign {
    const char *utf8, *ascii;
} signs[] = {{"·", "|"}, {"–", "-"}, {"→", ">"}, {"…", "~"}, {"✗", "x"}, {"✓", "v"}, {"←", "<"}};

/* Copies one character to `to`, made harmless; returns the bytes read.  A byte that is no UTF-8 becomes '?'. */
static size_t harmless(const struct output *o, const char *s, char to[static 8])
{
    unsigned char c = (unsigned char)s[0];
    size_t n = c < 0x80                ? 1
               : c >= 0xC2 && c < 0xE0 ? 2
               : c >= 0xE0 && c < 0xF0 ? 3
               : c >= 0xF0 && c < 0xF5 ? 4
                                       : 0;
    for (size_t i = 1; i < n; i++)
        if (((unsigned char)s[i] & 0xC0) != 0x80)
            n = 0;
    bool c1_control = n == 2 && c == 0xC2 && (unsigned char)s[1] < 0xA0;
    if (n == 0 || c1_control || (n == 1 && (c < 0x20 || c == 0x7F))) {
        strcpy(to, "?");
        return n == 0 ? 1 : n;
    }
    memcpy(to, s, n);
    to[n] = '\0';
    if (n > 1 && !o->utf8) {
        const char *ascii = "?";
        for (size_t i = 0; i < sizeof signs / sizeof *signs; i++)
            if (strcmp(signs[i].utf8, to) == 0)
                ascii = signs[i].ascii;
        strcpy(to, ascii);
    }
    return n;
}

static const char *const tone_codes[] = {[TONE_STRONG] = "\033[1m", [TONE_FAINT] = "\033[2m", [TONE_GOOD] = "\033[32m",
                                         [TONE_WARN] = "\033[33m", [TONE_BAD] = "\033[31m"};

static void tone_on(const struct output *o, FILE *to, enum tone tone)
{
    if (o->colour && tone != TONE_PLAIN)
        fputs(tone_codes[tone], to);
}

static void tone_off(const struct output *o, FILE *to, enum tone tone)
{
    if (o->colour && tone != TONE_PLAIN)
        fputs("\033[0m", to);
}

/* Writes at most `cells` characters; a longer text ends in an ellipsis. */
static void put(const struct output *o, FILE *to, enum tone tone, const char *s, int cells)
{
    bool cut = text_cells(s) > cells;
    char c[8];
    tone_on(o, to, tone);
    for (int used = 0; *s != '\0' && used < cells; used++) {
        size_t n = harmless(o, cut && used == cells - 1 ? "…" : s, c);
        fputs(c, to);
        s += cut && used == cells - 1 ? 0 : n;
    }
    tone_off(o, to, tone);
}

/* Wraps at spaces; `at` is the cell where the first word stands.  Spaces at a line's end are left out. */
static void put_wrapped(const struct output *o, FILE *to, enum tone tone, int at, int hang, const char *s)
{
    int column = at, owed = 0;
    if (hang > o->width / 2)
        hang = INDENT;
    tone_on(o, to, tone);
    while (*s != '\0') {
        /* A line that began with "SERVING" would say the opposite. */
        size_t negation = strncmp(s, "NOT ", 4) == 0 ? 4 : 0;
        size_t n = negation + strcspn(s + negation, " "), spaces = strspn(s + n, " ");
        char word[TEXT_ROOM];
        snprintf(word, sizeof word, "%.*s", (int)n, s);
        int cells = text_cells(word);
        if (owed > 0 && column + owed + cells > o->width) {
            tone_off(o, to, tone);
            fprintf(to, "\n%*s", hang, "");
            tone_on(o, to, tone);
            column = hang;
            owed = 0;
        }
        fprintf(to, "%*s", owed, "");
        column += owed;
        put(o, to, TONE_PLAIN, word, !o->whole && o->width > column ? o->width - column : cells);
        column += cells;
        owed = (int)spaces;
        s += n + spaces;
    }
    tone_off(o, to, tone);
    fputc('\n', to);
}

void output_tone(struct output *o, enum tone tone, int hang, const char *format, ...)
{
    char buffer[4 * TEXT_ROOM];
    va_list args;
    if (o->json)
        return;
    va_start(args, format);
    vsnprintf(buffer, sizeof buffer, format, args);
    va_end(args);
    size_t lead = strspn(buffer, " ");
    fprintf(o->to, "%*s", (int)lead, "");
    put_wrapped(o, o->to, tone, (int)lead, hang, buffer + lead);
}

void output_text(struct output *o, int hang, const char *format, ...)
{
    char buffer[4 * TEXT_ROOM];
    va_list args;
    va_start(args, format);
    vsnprintf(buffer, sizeof buffer, format, args);
    va_end(args);
    output_tone(o, TONE_PLAIN, hang, "%s", buffer);
}

void output_field(struct output *o, const char *label, const char *format, ...)
{
    enum { LABEL = 8 };
    char buffer[4 * TEXT_ROOM];
    va_list args;
    if (o->json)
        return;
    va_start(args, format);
    vsnprintf(buffer, sizeof buffer, format, args);
    va_end(args);
    fprintf(o->to, "%*s", INDENT, "");
    put(o, o->to, TONE_STRONG, label, LABEL);
    int cells = text_cells(label);
    fprintf(o->to, "%*s", LABEL - (cells > LABEL ? LABEL : cells) + 1, "");
    put_wrapped(o, o->to, TONE_PLAIN, INDENT + LABEL + 1, INDENT + LABEL + 1, buffer);
}

void output_list(struct output *o, enum tone tone, const json_t *sentences)
{
    for (size_t i = 0; i < json_array_size(sentences); i++)
        output_tone(o, tone, 4, "  %s", json_string_value(json_array_get(sentences, i)));
}

void output_blank(struct output *o)
{
    if (!o->json)
        fputc('\n', o->to);
}

json_t *output_string(const char *s)
{
    static const struct output whole = {.utf8 = true};
    json_t *string = s == NULL ? json_null() : json_string(s);
    if (string != NULL)
        return string;
    char *clean = malloc(strlen(s) + 8), *to = clean;
    assert(clean != NULL);
    while (*s != '\0') {
        s += harmless(&whole, s, to);
        to += strlen(to);
    }
    string = json_string(clean);
    free(clean);
    return string == NULL ? json_string("?") : string; /* what is not shortest form, or a surrogate */
}

void output_json(struct output *o, json_t *document)
{
    if (o->json) {
        json_dumpf(document, o->to, JSON_INDENT(2) | JSON_ENSURE_ASCII);
        fputc('\n', o->to);
    }
    json_decref(document);
}

/* ---- complaints --------------------------------------------------------------------------------------------- */

static const char *exit_code_name(enum exit_code code)
{
    switch (code) {
    case EXIT_OK: return "ok";
    case EXIT_REFUSED: return "refused";
    case EXIT_USAGE: return "usage";
    case EXIT_NO_CONTACT: return "no_contact";
    case EXIT_NO_PRIMARY: return "no_primary";
    case EXIT_PERMISSION: return "permission";
    case EXIT_UNKNOWN: return "unknown_name";
    case EXIT_OTHER_CLUSTER: return "other_cluster";
    case EXIT_STALE: return "stale";
    case EXIT_WAITS: return "waits";
    }
    return "?";
}

/* A complaint is never wrapped: scripts and people grep for it. */
static void put_complaint(struct output *o, const char *label, const char *s)
{
    struct output plain = *o;
    char seen[4 * TEXT_ROOM];
    plain.colour = false;
    if (s == NULL)
        return;
    fputs(label, o->errors);
    text_reveal(seen, sizeof seen, s);
    put(&plain, o->errors, TONE_PLAIN, seen, sizeof seen);
    fputc('\n', o->errors);
}

int output_refuse(struct output *o, enum exit_code code, const char *reason, const char *fact,
                  const char *detail, const char *hint)
{
    if (o->quiet)
        return code;
    fflush(o->to);
    put_complaint(o, "pgmesh: ", fact);
    put_complaint(o, "DETAIL: ", detail);
    put_complaint(o, "HINT: ", hint);
    output_json(o, json_pack("{s:{s:s,s:i,s:s*,s:o,s:o,s:o}}", "error", "code", exit_code_name(code), "exit",
                             code, "reason", reason, "message", output_string(fact), "detail",
                             output_string(detail), "hint", output_string(hint)));
    return code;
}

int output_fail(struct output *o, enum exit_code code, const char *fact, const char *detail, const char *hint)
{
    return output_refuse(o, code, NULL, fact, detail, hint);
}

int output_problem(struct output *o, enum exit_code code, const struct problem *p)
{
    return output_fail(o, code, p->fact, p->detail[0] == '\0' ? NULL : p->detail,
                       p->hint[0] == '\0' ? NULL : p->hint);
}

void output_notice(struct output *o, const char *fact, const char *hint)
{
    put_complaint(o, "NOTICE: ", fact);
    put_complaint(o, "HINT: ", hint);
}

bool output_can_ask(const struct output *o)
{
    return isatty(STDIN_FILENO) && !o->json;
}

bool output_ask(const struct output *o, const char *question)
{
    char typed[16] = "";
    if (!output_can_ask(o))
        return false;
    tty_show();
    fprintf(stderr, "%s [y/N] ", question);
    if (fgets(typed, sizeof typed, stdin) == NULL)
        typed[0] = '\0';
    typed[strcspn(typed, "\r\n")] = '\0';
    return text_choice("y|yes", typed) >= 0;
}

/* ---- tables ------------------------------------------------------------------------------------------------- */

struct table table_open(const struct column *columns, int n_columns)
{
    assert(n_columns > 0 && n_columns <= COLUMNS_MAX);
    return (struct table){.columns = columns, .n_columns = n_columns};
}

void table_cell(struct table *t, enum tone tone, const char *format, ...)
{
    va_list args;
    if (t->n_cells == t->room) {
        t->room = t->room == 0 ? 64 : 2 * t->room;
        t->cells = realloc(t->cells, (size_t)t->room * sizeof *t->cells);
        assert(t->cells != NULL);
    }
    struct cell *cell = &t->cells[t->n_cells++];
    cell->tone = tone;
    va_start(args, format);
    int n = vasprintf(&cell->text, format, args);
    va_end(args);
    assert(n >= 0);
}

/* The width of each column, 0 for those that must go for the table to fit. */
static void table_fit(const struct output *o, const struct table *t, int width[static COLUMNS_MAX])
{
    int total = INDENT - GAP;
    for (int c = 0; c < t->n_columns; c++)
        width[c] = text_cells(t->columns[c].title);
    for (int i = 0; i < t->n_cells; i++) {
        int cells = text_cells(t->cells[i].text), c = i % t->n_columns;
        width[c] = cells > width[c] ? cells : width[c];
    }
    for (int c = 0; c < t->n_columns; c++)
        total += width[c] + GAP;
    while (!o->all_columns && total > o->width) {
        int worst = 0;
        for (int c = 0; c < t->n_columns; c++)
            if (width[c] > 0 && (width[worst] == 0 || t->columns[c].rank >= t->columns[worst].rank))
                worst = c;
        if (t->columns[worst].rank == 0)
            break;
        total -= width[worst] + GAP;
        width[worst] = 0;
    }
    for (int widest = 0; !o->whole && total > o->width; total--) {
        for (int c = 0; c < t->n_columns; c++)
            widest = width[c] > width[widest] ? c : widest;
        if (width[widest] <= 4)
            break;
        width[widest]--;
    }
}

static void table_row(const struct output *o, const struct table *t, const int *width, const struct cell *row)
{
    int last = 0, owed = INDENT;
    for (int c = 0; c < t->n_columns; c++)
        last = width[c] > 0 ? c : last;
    for (int c = 0; c <= last; c++) {
        if (width[c] == 0)
            continue;
        const char *s = row == NULL ? t->columns[c].title : row[c].text;
        int cells = text_cells(s) > width[c] ? width[c] : text_cells(s), pad = width[c] - cells;
        /* padding is owed until something follows: no line ends in spaces */
        if (cells == 0) {
            owed += width[c] + GAP;
            continue;
        }
        fprintf(o->to, "%*s", owed + (t->columns[c].right ? pad : 0), "");
        put(o, o->to, row == NULL ? TONE_FAINT : row[c].tone, s, width[c]);
        owed = GAP + (t->columns[c].right ? 0 : pad);
    }
    fputc('\n', o->to);
}

void table_print(struct output *o, struct table *t)
{
    int width[COLUMNS_MAX];
    assert(t->n_cells % t->n_columns == 0);
    if (!o->json) {
        table_fit(o, t, width);
        table_row(o, t, width, NULL);
        for (int i = 0; i < t->n_cells; i += t->n_columns)
            table_row(o, t, width, &t->cells[i]);
    }
    for (int i = 0; i < t->n_cells; i++)
        free(t->cells[i].text);
    free(t->cells);
    *t = (struct table){0};
}

/* ---- words ------------------------------------------------------------------------------------------------- */

bool text_lists(const char *list, const char *name)
{
    size_t n = strlen(name);
    for (const char *at = list; (at = strstr(at, name)) != NULL; at += n)
        if ((at == list || strchr(", \t", at[-1]) != NULL) && strchr(", \t", at[n]) != NULL)
            return true;
    return false;
}

const char *text_suggest(const char *word, const char *const *words, size_t n)
{
    const char *near = text_nearest(word, words, n);
    return near == NULL ? NULL : text("Perhaps \"%s\" was meant.", near);
}

const char *text_meant(const char *word, const char *const *words, size_t n)
{
    char list[512] = "";
    size_t used = 0, matches = 0, shown = 0;
    for (size_t i = 0; i < n; i++)
        matches += *word != '\0' && strncmp(words[i], word, strlen(word)) == 0;
    for (size_t i = 0; i < n && matches > 1 && used < sizeof list; i++)
        if (strncmp(words[i], word, strlen(word)) == 0) {
            shown++;
            used += (size_t)snprintf(list + used, sizeof list - used, "%s%s",
                                     shown == 1         ? ""
                                     : shown == matches ? " or "
                                                        : ", ",
                                     words[i]);
        }
    if (matches > 1)
        return text("The name is ambiguous: it could be %s.", list);
    return text_suggest(word, words, n);
}
