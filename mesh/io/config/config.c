/* config.c: node.conf read by the option table (config_table.c). */
#include "mesh/io/config/config.h"

#include "mesh/io/config/config_line.h"
#include "mesh/io/config/config_table.h"
#include "mesh/io/util/timestamp.h"
#include "mesh/io/util/name.h"
#include "mesh/io/util/units.h"
#include "mesh/io/util/text.h"

#include <assert.h>
#include <ctype.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Where in which file we are, for messages. */
struct place {
    const char *path;
    int line; /* 0: a default, or the file as a whole */
    struct problem *err;
};

static bool hint_values(struct problem *err, const struct config_option *o)
{
    char min[24], max[24];

    switch (o->type) {
    case CONFIG_NAME:
        return problem_hint(err, "Use a name that starts with a lower-case letter, followed by letters, digits, "
                                 "- and _.");
    case CONFIG_TEXT: return problem_hint(err, "Use fewer than %zu characters.", o->size);
    case CONFIG_PATH: return problem_hint(err, "Use a path of fewer than %d characters.", FILE_PATH_SIZE);
    case CONFIG_INTEGER:
        return problem_hint(err, "Use a number from %lld to %lld.", (long long)o->min, (long long)o->max);
    case CONFIG_SIZE:
        return problem_hint(err, "Use a whole number of %.2s, from %lld to %lld%.2s%s.", o->choices,
                            (long long)o->min, (long long)o->max, o->choices,
                            config_takes_any(o) ? ", or any" : "");
    case CONFIG_TIME:
        return problem_hint(err, "Use a time with a unit (ms, s, min, h, d) from %s to %s.",
                            config_print_time(min, o->min), config_print_time(max, o->max));
    case CONFIG_BOOL: return problem_hint(err, "Use on or off.");
    case CONFIG_CHOICE: return problem_hint(err, "Use one of: %s.", o->choices);
    case CONFIG_ADDRESSES:
        return problem_hint(err, "Use up to %d numeric ADDRESS:PORT values, separated by commas.", ADDRESSES_MAX);
    case CONFIG_HBA:
        return problem_hint(
            err, "At most %d lines are allowed, each shorter than %d characters. For more, use pg_hba_file.",
            CONFIG_HBA_MAX, CONFIG_HBA_SIZE);
    case CONFIG_PARAMETERS:
        return problem_hint(err,
                            "At most %d parameters are allowed, each shorter than %d characters. Put a longer "
                            "command in a script.",
                            CONFIG_PARAMETERS_MAX, CONFIG_PARAMETER_SIZE);
    }
    return false;
}

static bool refuse(const struct place *at, const struct config_option *o, const char *name, const char *value)
{
    problem_fact_at(at->err, at->path, at->line, "\"%s\" cannot be \"%.100s\"", name, value);
    problem_detail(at->err, "%s: %s", name, o->help);
    return hint_values(at->err, o);
}

/* ---- one value of each type ---------------------------------------------------------------------------------- */

static bool in_range(const struct config_option *o, int64_t value)
{
    return value >= o->min && value <= o->max;
}

static bool read_integer(const struct config_option *o, const char *text, int64_t *value)
{
    return text_read_decimal(text, value) && in_range(o, *value);
}

/* A size is kept in the option's unit: a part of one cannot be.  "any", where it may stand, is more than any size. */
static bool read_size(const struct config_option *o, const char *text, int64_t *value)
{
    long long unit = strncmp(o->choices, "kB", 2) == 0 ? 1LL << 10 : 1LL << 20;
    if (config_takes_any(o) && strcasecmp(text, "any") == 0) {
        *value = MAX_LOSS_ANY;
        return true;
    }
    long long bytes = units_bytes(text, unit);
    *value = bytes / unit;
    return bytes % unit == 0 && in_range(o, *value);
}

/* A bare number only when it is 0: the options differ too much for one unit. */
static bool read_time(const struct config_option *o, const char *text, int64_t *ms)
{
    *ms = units_ms(text, 0);
    return *ms >= 0 && in_range(o, *ms);
}

static void put_integer(void *field, size_t size, int64_t value)
{
    switch (size) {
    case 1: *(uint8_t *)field = (uint8_t)value; break;
    case 2: *(uint16_t *)field = (uint16_t)value; break;
    case 4: *(uint32_t *)field = (uint32_t)value; break;
    }
}

static bool add_hba(struct config *c, const char *text)
{
    if (c->n_hba == CONFIG_HBA_MAX || text[0] == '\0' || strlen(text) >= CONFIG_HBA_SIZE)
        return false;
    strcpy(c->hba[c->n_hba++], text);
    return true;
}

static bool add_parameter(struct config *c, const char *name, const char *value)
{
    if (c->n_parameters == CONFIG_PARAMETERS_MAX || strlen(value) >= CONFIG_PARAMETER_SIZE)
        return false;
    if (name[0] == '\0' || strlen(name) >= CONFIG_PARAMETER_NAME_SIZE)
        return false;
    for (const char *p = name; *p; p++)
        if (!isalnum((unsigned char)*p) && *p != '_' && *p != '.')
            return false;
    struct config_parameter *p = &c->parameters[c->n_parameters++];
    strcpy(p->name, name);
    strcpy(p->value, value);
    return true;
}

static bool has_parameter(const struct config *c, const char *name)
{
    for (int i = 0; i < c->n_parameters; i++)
        if (strcasecmp(c->parameters[i].name, name) == 0)
            return true;
    return false;
}

/* A path is completed by the folder; "" and the words of "cgroup" stay as they are. */
static bool put_path(const struct config *c, const struct config_option *o, char *field, const char *value)
{
    bool word =
        value[0] == '\0' || (o->choices && (strcmp(value, "auto") == 0 || strcmp(value, "none") == 0));
    if (!word)
        return file_path(field, c->folder, value);
    strcpy(field, value);
    return true;
}

static bool put(struct config *c, const struct config_option *o, const char *name, const char *value)
{
    void *field = (char *)c + o->offset;
    int64_t number;
    int choice;
    switch (o->type) {
    case CONFIG_NAME:
        if (!cluster_name_valid(value))
            return false;
        strcpy(field, value);
        return true;
    case CONFIG_TEXT:
        if (strlen(value) >= o->size)
            return false;
        strcpy(field, value);
        return true;
    case CONFIG_PATH: return put_path(c, o, field, value);
    case CONFIG_INTEGER:
    case CONFIG_SIZE:
    case CONFIG_TIME:
        if (!(o->type == CONFIG_TIME   ? read_time
              : o->type == CONFIG_SIZE ? read_size
                                       : read_integer)(o, value, &number))
            return false;
        put_integer(field, o->size, number);
        return true;
    case CONFIG_BOOL: return text_on_off(field, value);
    case CONFIG_CHOICE:
        /* All of them, as they stand in the manual, have always meant the first. */
        choice = strcasecmp(value, o->choices) == 0 ? 0 : text_choice(o->choices, value);
        if (choice < 0)
            return false;
        memcpy(field, &choice, sizeof choice);
        return true;
    case CONFIG_ADDRESSES: {
        int n = value[0] ? address_parse_list(field, ADDRESSES_MAX, value, strlen(value), true) : 0;
        *config_addresses_count(c, field) = (uint8_t)(n < 0 ? 0 : n);
        return n >= 0;
    }
    case CONFIG_HBA: return add_hba(c, value);
    case CONFIG_PARAMETERS: return add_parameter(c, name + strlen(o->name), value);
    }
    return false;
}

/* ---- lines ---------------------------------------------------------------------------------------------------- */

static bool unknown(const struct place *at, const char *name)
{
    const char *near = config_nearest(name), *option = config_instead(name);
    problem_fact_at(at->err, at->path, at->line, "unknown option \"%s\"", name);
    if (at->err)
        snprintf(at->err->unknown_name, sizeof at->err->unknown_name, "%s", name);
    if (option)
        return problem_hint(at->err, "This is a PostgreSQL parameter. Use the option \"%s\" instead.",
                            option);
    if (config_is_common(name))
        return problem_hint(at->err, "This is a PostgreSQL parameter. Write it as \"pg.%s\".", name);
    if (near)
        return problem_hint(at->err, "Did you mean \"%s\"?", near);
    return problem_hint(at->err, "\"--help\" lists the options.");
}

/* Double quotes are quotes, but where they were taken for a part of the value and something rests on that: a path that is in use
 * stays where it is, and in PostgreSQL's lists of names they belong to a name. */
static const char *value_in_force(const struct config *c, const struct config_option *o,
                                  const struct config_line *l)
{
    static const char *const lists[] = {"pg.search_path", "pg.temp_tablespaces", "pg.local_preload_libraries",
                                        "pg.session_preload_libraries", "pg.shared_preload_libraries"};
    bool former = o->type == CONFIG_PATH && l->former[0] && config_path_odd(c->folder, l->former) == NULL;
    for (size_t i = 0; l->former[0] && i < sizeof lists / sizeof lists[0]; i++)
        former = former || strcasecmp(l->name, lists[i]) == 0;
    return former ? l->former : l->value;
}

/* Many a page has them behind each / of a long path, or at its end. */
static bool refuse_unseen(const struct place *at, const char *name, const char *unseen)
{
    problem_fact_at(at->err, at->path, at->line, "the value of \"%s\" contains %s", name, unseen);
    return problem_detail(at->err, "That character would become part of the file name.");
}

static bool refuse_path(const struct place *at, const struct config *c, const char *name, const char *odd)
{
    problem_fact_at(at->err, at->path, at->line, "\"%s\" cannot begin with %s", name, odd);
    problem_detail(at->err,
                   "The value is not expanded by a shell, so it would be taken literally, as a file name "
                   "in directory \"%s\".",
                   c->folder);
    return problem_hint(at->err, "Use an absolute path.");
}

static bool read_line(struct config *c, struct place *at, const char *p, const char *end, int *seen)
{
    struct config_line l;
    switch (config_line_read(&l, p, end, CONFIG_LINE_NODE)) {
    case CONFIG_LINE_EMPTY: return true;
    case CONFIG_LINE_SET: break;
    case CONFIG_LINE_WRONG: return problem_fact_at(at->err, at->path, at->line, "\"%s\": %s", l.name, l.why);
    case CONFIG_LINE_OTHER:
        problem_fact_at(at->err, at->path, at->line, "syntax error");
        problem_detail(at->err,
                       "The line is not shown, because it could contain a key or a password.");
        return problem_hint(at->err, "Each line must be \"key = value\" or start with #.");
    }
    const struct config_option *o = config_find_option(l.name);
    if (o == NULL)
        return unknown(at, l.name);
    /* Version 0.5 did not let a new server inherit the options for a failover, so scripts append them. */
    bool repeats = o->type == CONFIG_HBA || o->type == CONFIG_PARAMETERS || o->heir == CONFIG_HEIR_DATABASE;
    if (seen[o - config_options] && !repeats) {
        problem_fact_at(at->err, at->path, at->line, "\"%s\" is set twice", l.name);
        return problem_detail(at->err, "It is already set on line %d.", seen[o - config_options]);
    }
    if (o->type == CONFIG_PARAMETERS && has_parameter(c, l.name + strlen(o->name)))
        return problem_fact_at(at->err, at->path, at->line, "\"%s\" is set twice", l.name);
    seen[o - config_options] = at->line;
    const char *value = value_in_force(c, o, &l);
    const char *odd = o->type == CONFIG_PATH ? config_path_odd(c->folder, value) : NULL;
    if (odd)
        return refuse_path(at, c, l.name, odd);
    const char *unseen = o->type == CONFIG_PATH ? config_path_unseen(c->folder, value) : NULL;
    if (unseen)
        return refuse_unseen(at, l.name, unseen);
    return put(c, o, l.name, value) || refuse(at, o, l.name, value);
}

/* ---- the whole ------------------------------------------------------------------------------------------------ */

void config_default(struct config *c)
{
    memset(c, 0, sizeof *c);
    strcpy(c->folder, ".");
    for (size_t i = 0; i < config_options_n; i++) {
        const struct config_option *o = &config_options[i];
        if (o->fallback && o->type != CONFIG_HBA && o->type != CONFIG_PARAMETERS)
            put(c, o, o->name, o->fallback);
    }
}

static bool name_files(struct config *c, const char *path)
{
    const char *slash = strrchr(path, '/');
    int n = snprintf(c->file, sizeof c->file, "%s", path);
    snprintf(c->folder, sizeof c->folder, "%.*s", slash ? (int)(slash - path) : 1, slash ? path : ".");
    if (slash == path)
        strcpy(c->folder, "/");
    return n < (int)sizeof c->file;
}

/* A line of the file counts more than its profile, wherever the two stand. */
static void apply_profile(struct config *c, const int *seen)
{
    for (size_t i = 0; i < config_choices_n; i++) {
        const struct config_choice *choice = &config_choices[i];
        const struct config_option *o = config_find_option(choice->name);
        bool good = choice->profile != c->profile || seen[o - config_options] ||
                    put(c, o, choice->name, choice->value);
        assert(good);
    }
}

/* A password here would be copied to every member, and be visible in the arguments of pg_basebackup. */
static bool check_follow(const struct config *c, struct problem *err)
{
    const char *from = c->follow_from, *authority = strstr(from, "://");
    size_t user = authority ? strcspn(authority + 3, "@/") : 0;
    bool has_password = authority && authority[3 + user] == '@' && memchr(authority + 3, ':', user);
    for (const char *at = from; (at = strstr(at, "password")) != NULL; at++)
        has_password = has_password || at[strlen("password") + strspn(at + strlen("password"), " ")] == '=';
    if (has_password) {
        problem_fact_at(err, c->file, 0, "\"follow_from\" must not contain a password");
        return problem_hint(err, "Put the password in the .pgpass file of PostgreSQL's user, or add passfile=FILE.");
    }
    if (from[0] || c->restore_from[0])
        return true;
    problem_fact_at(err, c->file, 0, "\"bootstrap = follow\" requires \"follow_from\" or \"restore_from\"");
    return problem_hint(err, "Set follow_from to a connection string for the server to replicate from, or set "
                             "restore_from to a base backup and also set pg.restore_command.");
}

static bool check_restore(const struct config *c, struct problem *err)
{
    struct problem why = {0};
    int64_t moment;
    if (c->bootstrap == CONFIG_BOOTSTRAP_FOLLOW)
        return check_follow(c, err);
    if (c->bootstrap != CONFIG_BOOTSTRAP_RESTORE)
        return true;
    if (!c->restore_from[0] || !c->restore_to[0]) {
        problem_fact_at(err, c->file, 0, "\"bootstrap = restore\" requires \"%s\"",
                        c->restore_from[0] ? "restore_to" : "restore_from");
        return problem_hint(err, c->restore_from[0]
                                     ? "Specify the recovery target: a time with a time zone, or latest."
                                     : "Specify the directory of a base backup, or a command that fetches "
                                       "one.");
    }
    if (text_choice("latest", c->restore_to) == 0 || timestamp_parse(&moment, c->restore_to, &why))
        return true;
    problem_fact_at(err, c->file, 0, "restore_to: %s", why.fact);
    return problem_hint(err, "%s", why.hint);
}

/* Half of it would pass for all of it. */
static bool check_tls(const struct config *c, struct problem *err)
{
    bool checks = c->pg_tls == CONFIG_TLS_VERIFY, cert = c->pg_tls_cert[0], key = c->pg_tls_key[0];
    if (checks && !c->pg_tls_ca[0]) {
        problem_fact_at(err, c->file, 0, "\"pg_tls = verify-full\" requires \"pg_tls_ca\"");
        return problem_hint(err, "Specify a file with the CA certificates that sign the database servers' "
                                 "certificates.");
    }
    if (cert != key) {
        problem_fact_at(err, c->file, 0, "\"%s\" requires \"%s\"", cert ? "pg_tls_cert" : "pg_tls_key",
                        cert ? "pg_tls_key" : "pg_tls_cert");
        return problem_hint(err, "A certificate and its key must be set together.");
    }
    if (checks || !(c->pg_tls_ca[0] || cert || c->pg_tls_names[0]))
        return true;
    problem_fact_at(err, c->file, 0, "\"%s\" requires \"pg_tls = verify-full\"",
                    c->pg_tls_ca[0] ? "pg_tls_ca"
                    : cert          ? "pg_tls_cert"
                                    : "pg_tls_names");
    return problem_hint(err, "Set pg_tls = verify-full, or remove this option. Otherwise no certificate is "
                             "verified.");
}

/* What no single option can say. */
static bool check_together(const struct config *c, struct problem *err)
{
    uint32_t lease = c->core.lease_ms, margin = c->core.fence_ms + lease / 100;
    uint32_t beats = 3 * lease / BEATS_PER_LEASE; /* one of them is lost */
    if (margin + beats >= lease) {
        problem_fact_at(err, c->file, 0, "\"lease\" is too short for the value of \"fence\"");
        problem_detail(
            err,
            "The lease is %u ms. It must cover %u ms for fencing and clock error, plus %u ms for three "
            "heartbeats.",
            lease, margin, beats);
        return problem_hint(err, "Raise lease to %u ms or more, or lower fence.",
                            (margin * 6 / 5 + 10) * 6 / 5);
    }
    return check_restore(c, err) && check_tls(c, err);
}

bool config_parse(const char *text, size_t n, const char *path, struct config *c, struct problem *err)
{
    int seen[CONFIG_OPTIONS_MAX] = {0};
    struct place at = {.path = path, .err = err};
    struct text_lines lines = {.next = text, .end = text + n};

    config_default(c);
    if (!name_files(c, path))
        return problem_fact(err, "\"%.100s...\": the path is too long", path);
    if (memchr(text, '\0', n))
        return problem_fact(err, "\"%s\" contains a NUL byte", path);
    for (size_t i = 0; i < config_options_n; i++) {
        const struct config_option *o = &config_options[i];
        if (o->type == CONFIG_PATH && !put(c, o, o->name, o->fallback))
            return problem_fact(err, "\"%.100s...\": the path is too long", path);
    }
    while (text_lines_next(&lines)) {
        at.line = lines.number;
        if (read_line(c, &at, lines.line, lines.line_end, seen))
            continue;
        const char *unseen = text_unseen_in(lines.line, (size_t)(lines.line_end - lines.line));
        if (unseen)
            problem_hint(err, "The line contains %s, probably pasted from a web page or word processor. "
                              "Retype the line.",
                         unseen);
        return false;
    }
    apply_profile(c, seen);
    c->core.allows_log = c->keep_wal_mb > 0 || !seen[config_find_option("keep_wal") - config_options];
    for (size_t i = 0; i < config_options_n; i++)
        if (config_options[i].fallback == NULL && !seen[i]) {
            problem_fact_at(err, path, 0, "\"%s\" is not set", config_options[i].name);
            return problem_hint(err, "%s = ...   # %s", config_options[i].name, config_options[i].help);
        }
    return check_together(c, err);
}

const char *config_find_file(const struct config *c, const char *path, char copy[static FILE_PATH_SIZE])
{
    char name[32], original[FILE_PATH_SIZE];
    size_t n = 0;
    bool is_copied = false;

    char *list = path[0] == '/' ? file_read_in(c->folder, CONFIG_COPIES, FILE_TEXT, FILE_TEXT_MAX, &n) : NULL;
    struct text_lines lines = {.next = list, .end = list != NULL ? list + n : NULL};
    while (!is_copied && text_lines_next(&lines))
        is_copied = sscanf(lines.line, "%31s %*s %511[^\n]", name, original) == 2 && strcmp(original, path) == 0 &&
                    file_path(copy, c->folder, name) && access(copy, F_OK) == 0;
    free(list);

    /* A file that exists but cannot be read is an error, because the copy may have rules that were removed from it. */
    return is_copied && access(path, F_OK) != 0 && errno == ENOENT ? copy : path;
}

/* Rules and name maps are looked up whenever they are read instead, so that a reload of PostgreSQL alone finds them. */
static void use_copies(struct config *c)
{
    char copy[FILE_PATH_SIZE];

    if (config_find_file(c, c->pg_conf_file, copy) == copy)
        strcpy(c->pg_conf_file, copy);
    if (config_find_file(c, c->pg_tls_ca, copy) == copy)
        strcpy(c->pg_tls_ca, copy);
    for (struct config_parameter *p = c->parameters; p < c->parameters + c->n_parameters; p++)
        if (config_find_file(c, p->value, copy) == copy)
            strcpy(p->value, strrchr(copy, '/') + 1);
}

static bool load(const char *path, int rules, bool as_written, struct config *c, struct problem *err)
{
    size_t n;
    char *text = file_read(path, FILE_TEXT | rules, FILE_TEXT_MAX, &n, err);
    if (text == NULL)
        return false;
    bool good = config_parse(text, n, path, c, err);
    free(text);
    if (good && !as_written)
        use_copies(c);
    return good;
}

bool config_load(const char *path, struct config *c, struct problem *err)
{
    return load(path, FILE_ITSELF, false, c, err);
}

bool config_load_as_written(const char *path, struct config *c, struct problem *err)
{
    return load(path, FILE_ITSELF, true, c, err);
}

bool config_print_option(const char *path, const char *name, struct problem *err)
{
    static struct config c;
    char value[CONFIG_SHOWN_SIZE];
    const struct config_option *o = config_find_option(name);
    if (o == NULL || o->type == CONFIG_HBA || o->type == CONFIG_PARAMETERS) {
        problem_fact(err, "\"%s\" is not an option with a single value", name);
        return problem_hint(err, "\"--help\" lists the options.");
    }
    if (!load(path, FILE_ANYBODYS, false, &c, err))
        return false;
    puts(config_show(&c, o, value));
    return true;
}

bool config_names_data_rules(const char *data_dir, const char *pg_hba_file)
{
    char own[FILE_PATH_SIZE];
    return file_path(own, data_dir, "pg_hba.conf") && strcmp(own, pg_hba_file) == 0;
}

bool config_reads_data_rules(const struct config *c)
{
    return c->bootstrap != CONFIG_BOOTSTRAP_INITDB || config_names_data_rules(c->data_dir, c->pg_hba_file);
}

const char *config_find_other_rules(const struct config *c)
{
    return config_names_data_rules(c->data_dir, c->pg_hba_file) ? "" : c->pg_hba_file;
}

const char *config_find_adopted_rules(const struct config *c, char path[static FILE_PATH_SIZE])
{
    if (config_reads_data_rules(c))
        file_path(path, c->data_dir, "pg_hba.conf");
    else
        file_path(path, c->folder, CONFIG_ADOPTED_RULES);
    return path;
}
