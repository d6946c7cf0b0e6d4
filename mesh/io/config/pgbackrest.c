#include "mesh/io/config/pgbackrest.h"

#include <ctype.h>
#include <glob.h>
#include <stdlib.h>
#include <string.h>

enum { OPTIONS_MAX = 64, OPTION_SIZE = 32, SCRIPT_MAX = 64 * 1024 };

/* From the lowest precedence to the highest. */
enum source { GLOBAL, GLOBAL_COMMAND, STANZA, STANZA_COMMAND, ENVIRONMENT, ASSIGNMENT, COMMAND_LINE };

struct options {
    bool is_restore; /* They are those of restore, and not of archive-push. */
    int n;
    struct option {
        char name[OPTION_SIZE], value[FILE_PATH_SIZE];
        enum source source;
    } of[OPTIONS_MAX];
};

static const char *get_option(const struct options *o, const char *name, const char *otherwise)
{
    for (int i = 0; i < o->n; i++)
        if (strcmp(o->of[i].name, name) == 0)
            return o->of[i].value;
    return otherwise;
}

static bool is_queue_limit(const char *name)
{
    return text_choice("archive-push-queue-max|archive-queue-max", name) >= 0;
}

/* Other options are not kept: some of them are secrets. */
static bool is_wanted(const char *name)
{
    const char *last = strrchr(name, '-');
    return last != NULL ? text_choice("-path|-host|-type", last) >= 0 || is_queue_limit(name)
                        : text_choice("stanza|config", name) >= 0;
}

/* Takes "NAME=VALUE".  The names "repo-path", "pg-path" and "db-path" are older forms of those with index 1. */
static void put_option(struct options *o, const char *setting, size_t n, enum source source)
{
    struct option new = {.source = source};
    const char *sign = memchr(setting, '=', n), *end = setting + n;
    size_t used = 0;
    if (sign == NULL || sign - setting >= OPTION_SIZE - 1)
        return;

    /* The name is normalized, because the environment writes it in upper case and with underscores. */
    for (const char *c = setting; c < sign && !isspace((unsigned char)*c); c++) {
        bool dash = *c == '_' || *c == '-';
        if (used == 2 && strcmp(new.name, "db") == 0)
            memcpy(new.name, "pg", 3);
        if (dash && text_choice("repo|pg", new.name) >= 0)
            new.name[used++] = '1';
        new.name[used++] = (char)(dash ? '-' : tolower((unsigned char)*c));
    }

    const char *value = sign + 1;
    while (value < end && isspace((unsigned char)*value))
        value++;
    while (end > value && (isspace((unsigned char)end[-1]) || (end[-1] == '/' && end > value + 1)))
        end--;
    snprintf(new.value, sizeof new.value, "%.*s", (int)(end - value), value);

    int at = 0;
    while (at < o->n && strcmp(o->of[at].name, new.name) != 0)
        at++;
    bool is_link = o->is_restore && text_choice("link-all|link-map", new.name) >= 0;
    if (!(is_wanted(new.name) || is_link) || at == OPTIONS_MAX || (at < o->n && o->of[at].source > source))
        return;
    o->of[at] = new;
    o->n += at == o->n;
}

static void put_variable(struct options *o, const char *entry, enum source source)
{
    static const char prefix[] = "PGBACKREST_";
    if (strncmp(entry, prefix, strlen(prefix)) == 0)
        put_option(o, entry + strlen(prefix), strlen(entry) - strlen(prefix), source);
}

/* Copies the next word of a shell command without its quotes.  Returns false at the end of the line. */
static bool read_word(const char **at, char word[static FILE_PATH_SIZE])
{
    const char *c = *at + strspn(*at, " \t");
    size_t n = 0;
    char quote = '\0';
    if (*c == '\0' || *c == '\n' || *c == '#')
        return false;
    for (; *c != '\0' && *c != '\n' && (quote != '\0' || !isblank((unsigned char)*c)); c++)
        if (*c == quote)
            quote = '\0';
        else if (quote == '\0' && (*c == '"' || *c == '\''))
            quote = *c;
        else if (n + 1 < FILE_PATH_SIZE)
            word[n++] = *c;
    word[n] = '\0';
    *at = c;
    return true;
}

/* Tells whether a word before the program's name loads variables, or sets an option of a repository that may be a secret. */
static bool hides_configuration(const char *word)
{
    if (strncmp(word, "PGBACKREST_REPO", strlen("PGBACKREST_REPO")) == 0)
        return !strstr(word, "_PATH=") && !strstr(word, "_HOST=") && !strstr(word, "_TYPE=");

    return text_choice(".|source|envdir|eval", basename(word)) >= 0 || strncmp(word, "$(", 2) == 0;
}

/* Keeps an option if it selects the configuration or the repository. */
static void add_argument(struct pgbackrest *out, const char *setting)
{
    if (strncmp(setting, "config", 6) != 0 && strncmp(setting, "repo", 4) != 0 &&
        strncmp(setting, "no-repo", 7) != 0 && strcmp(setting, "no-config") != 0)
        return;

    if (out->n_arguments == PGBACKREST_ARGUMENTS_MAX || strpbrk(setting, "$`"))
        out->is_obscure = true;
    else
        snprintf(out->arguments[out->n_arguments++], FILE_PATH_SIZE, "--%.*s", FILE_PATH_SIZE - 3, setting);
}

static bool read_command(struct options *o, const char *at, struct pgbackrest *out)
{
    char word[FILE_PATH_SIZE] = "", value[FILE_PATH_SIZE] = "", setting[2 * FILE_PATH_SIZE] = "",
         *program = out->program;
    bool archives = false;
    out->n_arguments = 0;
    out->is_obscure = false;
    program[0] = '\0';

    /* The words before the program can set its environment.  Behind ssh, sudo or a container, its
     * configuration need not be the one that we can read. */
    while (program[0] == '\0' && read_word(&at, word)) {
        if (text_choice("ssh|sudo|docker|podman", basename(word)) >= 0)
            return false;
        if (word[0] != '\0' && word[strlen(word) - 1] == ';')
            word[strlen(word) - 1] = '\0';
        put_variable(o, word, ASSIGNMENT);
        out->is_obscure = out->is_obscure || hides_configuration(word);
        if (strcmp(basename(word), "pgbackrest") == 0 && strchr(word, '=') == NULL)
            memcpy(program, word, sizeof word);
    }

    while (program[0] != '\0' && read_word(&at, word) && strchr(";&|", word[0]) == NULL) {
        archives = archives || strcmp(word, "archive-push") == 0;
        if (strncmp(word, "--", 2) != 0)
            continue;
        bool separate = strchr(word, '=') == NULL && is_wanted(word + 2) && read_word(&at, value);
        snprintf(setting, sizeof setting, "%s%s%s", word + 2, separate ? "=" : "", separate ? value : "");
        put_option(o, setting, strlen(setting), COMMAND_LINE);
        add_argument(out, setting);
    }

    /* Our own calls of the program lack those assignments, so they get them as options. */
    for (int i = 0; i < o->n; i++)
        if (o->of[i].source == ASSIGNMENT) {
            snprintf(setting, sizeof setting, "%s=%s", o->of[i].name, o->of[i].value);
            add_argument(out, setting);
        }
    return archives;
}

static bool read_script(struct options *o, const char *command, struct pgbackrest *out)
{
    char path[FILE_PATH_SIZE];
    size_t n = 0;
    char *script = read_word(&command, path) && path[0] == '/'
                       ? file_read_regular(path, FILE_ANYBODYS, SCRIPT_MAX, &n)
                       : NULL;
    bool found = false;
    if (script == NULL)
        return false;
    struct text_lines lines = {.next = script, .end = script + n};
    while (!found && strncmp(script, "#!", 2) == 0 && text_lines_next(&lines))
        found = read_command(o, lines.line, out);
    free(script);
    return found;
}

/* Returns false for a section that does not apply to this stanza and command.  `ending` is like ":restore]". */
static bool rank_section(const char *line, const char *stanza, const char *ending, enum source *source)
{
    size_t n = strcspn(line + 1, ":]\n");
    bool global = n == 6 && strncmp(line + 1, "global", n) == 0, plain = line[1 + n] == ']';
    if (global)
        *source = plain ? GLOBAL : GLOBAL_COMMAND;
    else
        *source = plain ? STANZA : STANZA_COMMAND;
    return (global || (n == strlen(stanza) && strncmp(line + 1, stanza, n) == 0)) &&
           (plain || strncmp(line + 1 + n, ending, strlen(ending)) == 0);
}

static bool read_config(struct options *o, const char *path, const char *stanza)
{
    size_t n = 0;
    char *text = file_read_regular(path, FILE_ANYBODYS, FILE_TEXT_MAX, &n);
    enum source source = GLOBAL;
    bool applies = false;
    if (text == NULL)
        return false;
    struct text_lines lines = {.next = text, .end = text + n};
    while (text_lines_next(&lines)) {
        const char *line = lines.line + strspn(lines.line, " \t");
        if (*line == '[')
            applies = rank_section(line, stanza, o->is_restore ? ":restore]" : ":archive-push]", &source);
        else if (applies && *line != '#')
            put_option(o, line, (size_t)(lines.line_end - line), source);
    }
    free(text);
    return true;
}

static void read_configs(struct options *o, struct pgbackrest *out)
{
    char pattern[FILE_PATH_SIZE];
    glob_t found;
    const char *named = get_option(o, "config", NULL), *base = get_option(o, "config-path", NULL),
               *include = get_option(o, "config-include-path", NULL);

    const char *directory = base ? base : "/etc/pgbackrest";
    file_path(out->config, directory, named ? named : "pgbackrest.conf");
    out->configured = read_config(o, out->config, out->stanza);
    if (!out->configured && named == NULL && base == NULL) {
        snprintf(out->config, sizeof out->config, "/etc/pgbackrest.conf");
        out->configured = read_config(o, out->config, out->stanza);
    }

    if (named != NULL && base == NULL && include == NULL)
        return;
    bool fits =
        include ? file_path(pattern, include, "*.conf") : file_path(pattern, directory, "conf.d/*.conf");
    if (!fits)
        return;

    if (glob(pattern, 0, NULL, &found) == 0)
        for (size_t i = 0; i < found.gl_pathc; i++)
            out->configured = read_config(o, found.gl_pathv[i], out->stanza) || out->configured;
    globfree(&found);
}

static void add_dir(struct pgbackrest *out, const char *path)
{
    if (path != NULL && path[0] == '/' && out->n_dirs < PGBACKREST_DIRS_MAX)
        snprintf(out->dirs[out->n_dirs++], FILE_PATH_SIZE, "%s", path);
}

static const char *get_repository_option(const struct options *o, int index, const char *name)
{
    char option[OPTION_SIZE];
    snprintf(option, sizeof option, "repo%d-%s", index, name);
    return get_option(o, option, NULL);
}

static void collect_dirs(const struct options *o, struct pgbackrest *out)
{
    for (int i = 1; i <= PGBACKREST_REPOSITORIES_MAX; i++) {
        const char *type = get_repository_option(o, i, "type");
        const char *host = get_repository_option(o, i, "host"), *path = get_repository_option(o, i, "path");

        if (type && text_choice("s3|azure|gcs", type) >= 0)
            out->storage[i] = PGBACKREST_STORE;
        else if (host || (type && text_choice("posix|cifs", type) < 0))
            out->storage[i] = PGBACKREST_HOST;
        else if (type || path)
            out->storage[i] = PGBACKREST_LOCAL;

        if (out->storage[i] == PGBACKREST_LOCAL)
            add_dir(out, path);
    }
    out->n_repositories = out->n_dirs;
    add_dir(out, get_option(o, "spool-path", NULL));
    add_dir(out, get_option(o, "log-path", NULL));
    add_dir(out, get_option(o, "lock-path", NULL));
    if (get_option(o, "pg1-host", NULL) == NULL)
        snprintf(out->pg_path, sizeof out->pg_path, "%s", get_option(o, "pg1-path", ""));
}

static uint64_t find_queue_limit(const struct options *o)
{
    static const char units[] = "bkmgtp";
    const char *value = get_option(o, "archive-push-queue-max", get_option(o, "archive-queue-max", NULL));
    char *end;

    if (value == NULL)
        return UINT64_MAX;

    uint64_t number = strtoull(value, &end, 10);
    const char *unit = *end != '\0' ? strchr(units, tolower((unsigned char)*end)) : NULL;
    return unit != NULL ? number << 10 * (unit - units) : number;
}

bool pgbackrest_inspect(struct pgbackrest *out, const char *command, const char *const *environment)
{
    struct options *o = calloc(1, sizeof *o);
    memset(out, 0, sizeof *out);
    if (o == NULL)
        return false;

    for (; *environment != NULL; environment++)
        put_variable(o, *environment, ENVIRONMENT);
    bool direct = read_command(o, command, out);
    out->in_script = !direct && read_script(o, command, out);

    /* Only a shell could tell what a variable or a substitution stands for. */
    bool found = (direct || out->in_script) && strpbrk(out->program, "$`(") == NULL;
    for (int i = 0; i < o->n; i++)
        found = found && (strpbrk(o->of[i].value, "$`") == NULL || is_queue_limit(o->of[i].name));

    if (found) {
        snprintf(out->stanza, sizeof out->stanza, "%s", get_option(o, "stanza", ""));
        read_configs(o, out);
        collect_dirs(o, out);
        out->queue_max_bytes = find_queue_limit(o);
    }

    free(o);
    return found;
}

bool pgbackrest_restores_links(const char *command, const char *const *environment)
{
    struct {
        struct options options;
        struct pgbackrest tool;
    } *found = calloc(1, sizeof *found);

    if (found == NULL)
        return true;

    struct options *o = &found->options;
    o->is_restore = true;
    for (; *environment != NULL; environment++)
        put_variable(o, *environment, ENVIRONMENT);
    read_command(o, command, &found->tool);
    snprintf(found->tool.stanza, sizeof found->tool.stanza, "%s", get_option(o, "stanza", ""));
    read_configs(o, &found->tool);

    /* The command line overrides both options, also with --no-link-all and --reset-link-map. */
    bool restores = (get_option(o, "link-all", "n")[0] == 'y' && !strstr(command, "-link-all")) ||
                    (get_option(o, "link-map", NULL) && !strstr(command, "-link-map"));
    free(found);
    return restores && strstr(command, "pgbackrest");
}

void pgbackrest_put_word(struct text *t, const char *word)
{
    text_put(t, "'");
    for (const char *p = word; *p; p++)
        text_put(t, *p == '\'' ? "'\\''" : "%c", *p);
    text_put(t, "' ");
}

bool pgbackrest_put_command(struct text *t, const struct pgbackrest *tool)
{
    pgbackrest_put_word(t, tool->program);
    for (int i = 0; i < tool->n_arguments; i++)
        pgbackrest_put_word(t, tool->arguments[i]);
    text_put(t, "--stanza=");
    pgbackrest_put_word(t, tool->stanza);
    return !tool->in_script && !tool->is_obscure && tool->stanza[0] && text_length(t) > 0;
}
