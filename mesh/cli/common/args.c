/* args.c: reads the arguments by the command's option table, and prints help from the same table. */
#include "mesh/cli/common/inspect.h"

#include <assert.h>
#include <string.h>

#include "mesh/io/util/clock.h"
#include "mesh/io/util/timestamp.h"

const struct option_row options_none[] = {{NULL, NULL, NULL}};

const struct option_row options_common[] = {
    {"control", "PATH", "control socket of the member to connect to"},
    {"config", "FILE",
     "configuration file (pgmesh.conf or node.conf) that specifies the member to connect to"},
    {"from", "FILE",
     "read output saved with --output json instead of querying a member (- for standard "
     "input)"},
    {"output", "text|json", "output format (default: text)"},
    {"key", "FILE",
     "operator key, for commands that change something (default: $PGMESH_OPERATOR_KEY, pgmesh.conf, "
     "~/.config/pgmesh/operator.key)"},
    {"key-passphrase-file", "FILE", "file (mode 0600) or fd:N with the key's passphrase (default: prompt)"},
    {"timeout", "SECONDS",
     "how long to wait for a reply (default: 5, or 60 for commands that change "
     "something)"},
    {"help", NULL, "show this help"},
    {NULL, NULL, NULL},
};

int usage(struct inspect *x, const char *fact, const char *detail)
{
    const char *hint =
        x->command == NULL ? "See \"pgmesh --help\"." : text("See \"pgmesh %s --help\".", x->command->name);
    return output_fail(&x->out, EXIT_USAGE, fact, detail, hint);
}

static const struct option_row *row_find(const struct option_row *rows, const char *name, size_t n)
{
    for (; rows->name != NULL; rows++)
        if (strlen(rows->name) == n && memcmp(rows->name, name, n) == 0)
            return rows;
    return NULL;
}

/* Leaves out the options that `overriding`, if not NULL, gives another meaning. */
static void help_options(struct output *o, const char *title, const struct option_row *rows,
                         const struct option_row *overriding)
{
    output_text(o, 0, "%s", title);
    for (; rows->name != NULL; rows++) {
        if (overriding != NULL && row_find(overriding, rows->name, strlen(rows->name)) != NULL)
            continue;
        const char *head = text("  --%s %s", rows->name, rows->value == NULL ? "" : rows->value);
        output_text(o, 30, "%s%*s %s", head, text_cells(head) < 29 ? 29 - text_cells(head) : 0, "",
                    rows->help);
    }
}

/* Lines of one paragraph flow together; an empty line parts them, an indented one stands as it is. */
static void help_paragraphs(struct output *o, const char *line)
{
    char paragraph[2048] = "";
    while (*line != '\0') {
        size_t n = strcspn(line, "\n"), used = strlen(paragraph);
        bool flows = n > 0 && line[0] != ' ';
        if (flows)
            snprintf(paragraph + used, sizeof paragraph - used, "%s%.*s", used == 0 ? "" : " ", (int)n, line);
        else
            fprintf(o->to, "%.*s\n", (int)n, line);
        line += n + (line[n] == '\n');
        if (flows && strchr("\n ", *line) != NULL) { /* or the end of the text */
            output_text(o, 0, "%s", paragraph);
            paragraph[0] = '\0';
        }
    }
}

static void help_command(struct inspect *x, const struct command_row *command)
{
    struct output o = x->out;
    o.json = false;
    output_text(&o, 15, "usage: pgmesh %s%s%s [OPTIONS]", command->name,
                *command->synopsis == '\0' ? "" : " ", command->synopsis);
    output_blank(&o);
    help_paragraphs(&o, command->help);
    output_blank(&o);
    if (command->options[0].name != NULL)
        help_options(&o, "Options:", command->options, NULL);
    help_options(&o, "Common options:", options_common, command->options);
}

static int unknown_option(struct inspect *x, const char *name, size_t n)
{
    const char *names[64];
    size_t known = 0;
    const struct option_row *tables[] = {x->command == NULL ? options_none : x->command->options,
                                         options_common};
    for (size_t t = 0; t < 2; t++)
        for (const struct option_row *r = tables[t]; r->name != NULL && known < 64; r++)
            names[known++] = r->name;
    const char *word = text("%.*s", (int)n, name), *near = text_nearest(word, names, known);
    return usage(x, text("unknown option \"--%s\"", word),
                 near == NULL ? NULL : text("Perhaps \"--%s\" was meant.", near));
}

/* Takes a common option; false: *code says how to end. */
static bool common(struct inspect *x, const struct option_row *row, const char *value, int *code)
{
    if (strcmp(row->name, "control") == 0) {
        x->control = value;
    } else if (strcmp(row->name, "config") == 0) {
        x->config = value;
    } else if (strcmp(row->name, "from") == 0) {
        x->from = value;
    } else if (strcmp(row->name, "key") == 0) {
        x->key = value;
    } else if (strcmp(row->name, "key-passphrase-file") == 0) {
        x->key_passphrase = value;
    } else if (strcmp(row->name, "output") == 0) {
        int form = text_choice("text|json", value);
        x->out.json = form == 1;
        if (form < 0) {
            *code = usage(x, text("invalid output format \"%s\"", value), "Valid formats are text and json.");
            return false;
        }
    } else if (strcmp(row->name, "timeout") == 0) {
        long long ms = units_ms(value, QUANTITY_S);
        if (ms <= 0 || ms > QUANTITY_D) {
            *code = usage(
                x, text("invalid timeout \"%s\"", value),
                "Specify seconds, such as 5 or 0.5, or a time with a unit, such as 2min. The maximum is "
                "one day.");
            return false;
        }
        x->timeout_ms = (unsigned)ms + 1;
    } else {
        if (x->command != NULL)
            help_command(x, x->command);
        *code = EXIT_OK;
        return x->command == NULL; /* main prints the table of commands itself */
    }
    return true;
}

/* An option of the command takes precedence over a common one. */
static const struct option_row *option_find(const struct inspect *x, const char *name, size_t n)
{
    const struct option_row *own = x->command == NULL ? NULL : row_find(x->command->options, name, n);
    return own != NULL ? own : row_find(options_common, name, n);
}

/* Splits "--name=value" or "--name value", and returns an exit code. */
static int option_read(struct inspect *x, const struct option_row **row, const char **value)
{
    const char *arg = x->argv[x->at];
    if (arg[1] != '-')
        return usage(x, text("unknown option \"%s\"", arg), "Options start with two dashes.");
    const char *name = arg + 2;
    size_t n = strcspn(name, "=");
    *row = option_find(x, name, n);
    if (*row == NULL)
        return unknown_option(x, name, n);
    x->at++;
    *value = name[n] == '=' ? name + n + 1 : NULL;
    if ((*row)->value == NULL && *value != NULL)
        return usage(x, text("option \"--%s\" does not take a value", (*row)->name), NULL);
    if ((*row)->value != NULL && *value == NULL) {
        if (x->at >= x->argc)
            return usage(x, text("option \"--%s\" requires a value", (*row)->name),
                         text("Use --%s %s.", (*row)->name, (*row)->value));
        *value = x->argv[x->at++];
    }
    return EXIT_OK;
}

static bool is_option(const char *arg)
{
    return arg[0] == '-' && arg[1] != '\0';
}

/* Word processors and chats make one long dash of two: "–to db2".  Only before an option that there is: a word may begin so. */
static void put_dashes(struct inspect *x)
{
    const char *arg = x->argv[x->at], *name = arg;
    while (strncmp(name, "\u2010", 2) == 0 && (unsigned char)name[2] >= 0x90 && (unsigned char)name[2] <= 0x95)
        name += 3; /* U+2010 to U+2015 */
    if (name > arg && option_find(x, name, strcspn(name, "=")) != NULL)
        x->argv[x->at] = strdup(text("--%s", name));
}

/* -h and -o for --help and --output: the two that fingers type. */
static void spell_out(struct inspect *x)
{
    static char help[] = "--help", output[] = "--output";
    put_dashes(x);
    if (strcmp(x->argv[x->at], "-h") == 0)
        x->argv[x->at] = help;
    if (strcmp(x->argv[x->at], "-o") == 0)
        x->argv[x->at] = output;
}

int args_next(struct inspect *x, const char **value, int *code)
{
    const struct option_row *row = NULL;
    const char *given = NULL;
    while (x->at < x->argc) {
        if (!x->words_only)
            spell_out(x);
        const char *arg = x->argv[x->at];
        if (x->words_only || !is_option(arg)) {
            *value = arg;
            if (x->n_words <= ARGS_WORDS_MAX)
                x->words[x->n_words++] = x->argv[x->at];
            x->at++;
            return ARGS_WORD;
        }
        if (strcmp(arg, "--") == 0) {
            x->words_only = true;
            x->at++;
            continue;
        }
        if ((*code = option_read(x, &row, &given)) != EXIT_OK)
            return ARGS_STOP;
        if (row_find(x->command->options, row->name, strlen(row->name)) == row) {
            int option = (int)(row - x->command->options);
            assert(option < ARGS_OPTIONS_MAX);
            x->given[option] = given != NULL ? given : "";
            *value = given;
            return option;
        }
        if (!common(x, row, given, code))
            return ARGS_STOP;
    }
    return ARGS_END;
}

bool args_collect(struct inspect *x, int max_words, int *code)
{
    const char *value;
    int got = ARGS_WORD;
    assert(max_words <= ARGS_WORDS_MAX);
    while (got != ARGS_END && got != ARGS_STOP && x->n_words <= max_words)
        got = args_next(x, &value, code);
    return got != ARGS_STOP;
}

bool args_read(struct inspect *x, int max_words, const char *detail, int *code)
{
    if (!args_collect(x, max_words, code))
        return false;
    if (x->n_words > max_words)
        *code = usage(x, text("unexpected argument \"%s\"", x->words[max_words]), detail);
    return x->n_words <= max_words;
}

bool args_none(struct inspect *x, int *code)
{
    return args_read(x, 0, text("\"%s\" takes no arguments.", x->command->name), code);
}

bool args_match(const struct inspect *x, const char *verb, int n)
{
    return x->n_words == n && strcmp(x->words[0], verb) == 0;
}

bool args_common(struct inspect *x, int *code)
{
    const struct option_row *row = NULL;
    const char *value = NULL;
    spell_out(x);
    *code = option_read(x, &row, &value);
    return *code == EXIT_OK && common(x, row, value, code);
}

bool args_since(struct inspect *x, const char *since, int64_t *from_us, int *code)
{
    long long ms = units_ms(since, 0);
    *from_us = clock_wall_us() - ms * 1000;
    if (ms > 0 ? *from_us > 0 : timestamp_parse_typed(from_us, since, NULL))
        return true;
    *code =
        usage(x, text("invalid time interval \"%s\"", since),
              "Specify an interval, such as 30min, 12h or 7d, or a timestamp with a time zone, such as "
              "'2026-11-21 18:04+00'.");
    return false;
}
