/* config.c: pgmesh config check FILE..., config show FILE, config sample; config adopt is in init/adopt_host.c. */
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "mesh/cli/common/node_check.h"
#include "mesh/cli/init/adopt.h"
#include "mesh/cli/pgconf/lint.h"
#include "mesh/cli/pgconf/server_check.h"
#include "mesh/cli/pgconf/extra_files.h"
#include "mesh/io/cluster/service_user.h"
#include "mesh/io/config/pgconf.h"
#include "mesh/io/cluster/cluster.h"
#include "mesh/io/config/config_line.h"
#include "mesh/io/cluster/folder.h"
#include "mesh/io/cluster/listen_check.h"
#include "mesh/io/system/json_fields.h"
#include "mesh/io/util/text.h"

/* ---- check -------------------------------------------------------------------------------------------------------- */

/* Parameters of PostgreSQL in a good file that have something to be said about. */
static json_t *parameter_notices(const struct config *c)
{
    json_t *list = json_array();
    for (int i = 0; i < c->n_parameters; i++) {
        const struct lint *l = lint_find(c->parameters[i].name);
        if (l != NULL)
            json_array_append_new(
                list, json_pack("{s:o,s:s,s:o,s:s,s:b}", "line", json_null(), "name", c->parameters[i].name,
                                "message",
                                json_sprintf("\"pg.%s\" is a setting of %s", c->parameters[i].name, l->where),
                                "hint", l->instead, "fatal", l->fatal));
    }
    return list;
}

/* Of node.conf a # ends any value, so a path with one in it is cut: told, for the daemons read it so, and some rest on it. */
static void notice_cuts(json_t *list, const char *file)
{
    struct config_line cut, whole;
    size_t n;
    char *text_of = file_read(file, FILE_TEXT | FILE_ANYBODYS, FILE_TEXT_MAX, &n, NULL);
    if (text_of == NULL)
        return;
    struct text_lines lines = {.next = text_of, .end = text_of + n};
    while (text_lines_next(&lines))
        if (config_line_read(&cut, lines.line, lines.line_end, CONFIG_LINE_NODE) == CONFIG_LINE_SET &&
            config_line_read(&whole, lines.line, lines.line_end, CONFIG_LINE_OPERATOR) == CONFIG_LINE_SET &&
            strcmp(cut.value, whole.value) != 0)
            json_array_append_new(
                list,
                json_pack(
                    "{s:i,s:s,s:o,s:s,s:b}", "line", lines.number, "name", cut.name, "message",
                    json_sprintf("\"%s\" is read as \"%.200s\": a # starts a comment", cut.name, cut.value),
                    "hint", "If the # is part of the value, put the value in single quotes.", "fatal", 0));
    free(text_of);
}

static void notice_passwords(json_t *list, const struct config *c)
{
    struct problem p = {0};
    if (extra_files_is_pass_misread(c->pg_pass_file, &p))
        json_array_append_new(list, json_pack("{s:o,s:s,s:o,s:s,s:b}", "line", json_null(), "name", "pg_pass_file",
                                              "message", output_string(p.fact), "hint", p.hint, "fatal", 0));
}

static bool any_has(const json_t *notices, const char *flag, bool value)
{
    for (size_t i = 0; i < json_array_size(notices); i++)
        if (json_flag(json_array_get(notices, i), flag) == value)
            return true;
    return false;
}

static bool any_fatal(const json_t *notices)
{
    return any_has(notices, KEY(fatal), true);
}

static void tell_notices(struct inspect *x, const char *file, const json_t *notices)
{
    size_t i;
    json_t *one;
    json_array_foreach((json_t *)notices, i, one)
    {
        long long line = FIELD_NUMBER(one, line, 0);
        const char *included = FIELD_TEXT(one, file), *in = included[0] != '\0' ? included : file;
        const char *place = line > 0 ? text("%s:%lld", in, line) : in;
        output_notice(&x->out, text("%s: %s", place, FIELD_TEXT(one, message)), FIELD_TEXT(one, hint));
    }
}

/* An option that is not ours, but known from elsewhere: the guess gives way to the explanation.  If the folder of a member was
 * named, its node.conf is meant. */
static void explain(const char *file, struct problem *p)
{
    char path[FILE_PATH_SIZE];
    const struct lint *l = p->unknown_name[0] == '\0' ? NULL : lint_find(p->unknown_name);
    if (l != NULL) {
        problem_detail(p, "This is a setting of %s.", l->where);
        problem_hint(p, "%s", l->instead);
    }
    if (file_path(path, file, "node.conf") && access(path, F_OK) == 0)
        problem_hint(p, "This is a directory. Specify the file: %s", path);
}

static json_t *result_json(const char *file, const struct folder *f, const struct problem *p, json_t *notices)
{
    if (f != NULL)
        return json_pack("{s:o,s:b,s:s,s:s,s:s,s:o}", "file", output_string(file), "ok", !any_fatal(notices),
                         "cluster", f->cluster.name, "member", f->self->member.name, "role",
                         cluster_role_name(f->self->member.role), "notices", notices);
    return json_pack("{s:o,s:b,s:o,s:o,s:o}", "file", output_string(file), "ok", 0, "message",
                     output_string(p->fact), "detail", output_string(p->detail[0] == '\0' ? NULL : p->detail),
                     "hint", output_string(p->hint[0] == '\0' ? NULL : p->hint));
}

static bool check_foreign(struct inspect *x, const char *file, json_t *results)
{
    struct problem problem = {0};
    json_auto_t *notices = server_check_is_hba(file) ? json_array() : lint_file(file, &problem);
    bool good = !any_has(notices, KEY(overruled), false); /* no line should be changed */
    enum node_answer answer = notices == NULL ? NODE_BAD : NODE_GOOD;
    if (notices != NULL && good)
        answer = server_check_file(file, &problem);
    if (answer == NODE_UNKNOWN)
        output_notice(&x->out, text("%s: not validated by PostgreSQL: %s", file, problem.fact), NULL);
    if (answer == NODE_BAD) {
        json_array_append_new(results, result_json(file, NULL, &problem, NULL));
        if (!x->out.json)
            output_problem(&x->out, EXIT_REFUSED, &problem);
        return false;
    }
    tell_notices(x, file, notices);
    if (good)
        output_text(&x->out, 2, "%s: no problems found", file);
    json_array_append_new(
        results, json_pack("{s:o,s:b,s:O}", "file", output_string(file), "ok", good, "notices", notices));
    return good;
}

/* Could we start it: are we root, or the user that it runs as? */
static bool may_start(const struct config *c)
{
    const struct passwd *user = getpwnam(c->user);
    return geteuid() == 0 || (user != NULL && user->pw_uid == geteuid());
}

static bool sets_itself(const struct config *c, const char *name)
{
    for (int i = 0; i < c->n_parameters; i++)
        if (strcasecmp(c->parameters[i].name, name) == 0)
            return true;
    return false;
}

/* Of a folder that goes to another host: its postgresql.conf, which PostgreSQL reads there. */
static bool check_conf_file(const struct folder *f, struct problem *p)
{
    struct pgconf all = {.is_copy = true};
    const struct config *c = &f->config;
    const char *hint, *why = NULL;
    unsigned databases = 0;
    for (int i = 0; i < f->cluster.n; i++)
        databases += f->cluster.members[i].member.role == ROLE_DATABASE;
    if (c->pg_conf_file[0] == '\0' || access(c->pg_conf_file, R_OK) != 0)
        return true;
    bool good = pgconf_read(&all, c->pg_conf_file, p);
    for (int i = 0; good && i < all.n; i++) {
        const struct pgconf_setting *s = &all.settings[i];
        why = sets_itself(c, s->name) ? NULL : lint_value(s->name, s->value, c->slots, databases, &hint);
        if (why == NULL)
            continue;
        problem_fact_at(p, s->file, s->line, "%s", why);
        good = problem_hint(p, "%s", hint);
    }
    pgconf_close(&all);
    return good;
}

/* Can the member run with it?  Of one that belongs to another host, PostgreSQL is asked about what is set alone. */
static bool check_start(struct inspect *x, const char *file, const struct folder *f, struct problem *p)
{
    bool here = may_start(&f->config) && listen_check_has_member(f);
    enum role role = f->self->member.role;
    if (role == ROLE_WITNESS)
        return !here || listen_check_mesh(f, p);
    if (!here && role == ROLE_DATABASE && !check_conf_file(f, p))
        return false;
    bool has_settings = f->config.n_parameters + f->config.n_hba > 0 || f->config.follow_from[0];
    if (!here && (role != ROLE_DATABASE || !has_settings))
        return true;
    enum node_answer answer = node_check_config(file, here, NULL, p);
    if (answer == NODE_UNKNOWN)
        output_notice(&x->out, text("%s: not validated by PostgreSQL: %s", file, p->fact), p->hint);
    return answer != NODE_BAD;
}

static bool check_one(struct inspect *x, const char *file, json_t *results)
{
    struct problem problem = {0};
    if (lint_foreign(file) || server_check_is_hba(file))
        return check_foreign(x, file, results);
    struct folder *f =
        service_user_open_folder(file, 1u << ROLE_DATABASE | 1u << ROLE_OBSERVER | 1u << ROLE_WITNESS, &problem);
    json_t *notices = f == NULL ? NULL : parameter_notices(&f->config);
    if (f != NULL)
        notice_cuts(notices, file);
    if (f != NULL && f->self->member.role != ROLE_WITNESS)
        notice_passwords(notices, &f->config);
    if (f != NULL && !any_fatal(notices) && !check_start(x, file, f, &problem)) {
        folder_close(&f);
        json_decrefp(&notices);
    }
    bool good = f != NULL && !any_fatal(notices);
    if (f == NULL)
        explain(file, &problem);
    else
        tell_notices(x, file, notices);
    json_array_append_new(results, result_json(file, f, &problem, notices));
    if (good)
        output_text(&x->out, 2, "%s: good (%s, %s in site %s of cluster %s)", file, f->self->member.name,
                    cluster_role_name(f->self->member.role), f->self->member.site, f->cluster.name);
    else if (f != NULL && !x->out.json)
        output_fail(&x->out, EXIT_REFUSED, text("%s: a database server would not start with this file", file),
                    NULL, NULL);
    else if (!x->out.json)
        output_problem(&x->out, EXIT_REFUSED, &problem);
    folder_close(&f);
    return good;
}

static int configcheck_check(struct inspect *x)
{
    const char *file, **files = calloc((size_t)x->argc, sizeof *files);
    int code = EXIT_OK, n = 0, bad = 0, got = ARGS_END;
    while (files != NULL && (got = args_next(x, &file, &code)) == ARGS_WORD)
        files[n++] = file;
    if (files == NULL || got == ARGS_STOP || n == 0) {
        free(files);
        return got == ARGS_STOP ? code : usage(x, "no file was specified", "Use \"config check FILE...\".");
    }
    json_auto_t *results = json_array();
    keys_begin();
    for (int i = 0; i < n; i++)
        bad += !check_one(x, files[i], results);
    free(files);
    output_json(&x->out, json_pack("{s:b,s:O}", "ok", bad == 0, "files", results));
    return bad == 0 ? EXIT_OK : EXIT_REFUSED;
}

/* ---- show --------------------------------------------------------------------------------------------------------- */

static json_t *option_json(const struct config *c, const struct config *fallback,
                           const struct config_option *o)
{
    char value[CONFIG_SHOWN_SIZE], other[CONFIG_SHOWN_SIZE];
    config_show(c, o, value);
    config_show(fallback, o, other);
    return json_pack("{s:s,s:o,s:b,s:s}", "name", o->name, "value", output_string(value), "set",
                     o->fallback == NULL || strcmp(value, other) != 0, "help", o->help);
}

static json_t *options_json(const struct config *c)
{
    static struct config fallback;
    static const char least[] = "member = any\n";
    struct problem ignored;
    json_t *list = json_array();
    if (!config_parse(least, sizeof least - 1, c->file, &fallback, &ignored))
        config_default(&fallback);
    for (const struct config_option *o = config_options; o < config_options + config_options_n; o++)
        if (o->type != CONFIG_HBA && o->type != CONFIG_PARAMETERS)
            json_array_append_new(list, option_json(c, &fallback, o));
    for (int i = 0; i < c->n_hba; i++)
        json_array_append_new(list,
                              json_pack("{s:s,s:o,s:b,s:s}", "name", "pg_hba", "value",
                                        output_string(c->hba[i]), "set", 1, "help", "a line of pg_hba.conf"));
    for (int i = 0; i < c->n_parameters; i++)
        json_array_append_new(list, json_pack("{s:o,s:o,s:b,s:s}", "name",
                                              json_sprintf("pg.%s", c->parameters[i].name), "value",
                                              output_string(c->parameters[i].value), "set", 1, "help",
                                              "a PostgreSQL parameter"));
    return list;
}

static void options_print(struct inspect *x, const json_t *options)
{
    static const struct column columns[] = {
        {"OPTION", 0, false}, {"VALUE", 0, false}, {"", 1, false}, {"", 2, false}};
    size_t i;
    json_t *one;
    struct table t = table_open(columns, 4);
    json_array_foreach((json_t *)options, i, one)
    {
        bool set = FIELD_FLAG(one, set);
        table_cell(&t, set ? TONE_STRONG : TONE_PLAIN, "%s", FIELD_TEXT(one, name));
        table_cell(&t, TONE_PLAIN, "%s", *FIELD_TEXT(one, value) == '\0' ? "–" : FIELD_TEXT(one, value));
        table_cell(&t, TONE_FAINT, "%s", set ? "set" : "default");
        table_cell(&t, TONE_FAINT, "%s", FIELD_TEXT(one, help));
    }
    table_print(&x->out, &t);
}

static int configcheck_show(struct inspect *x)
{
    static struct config config;
    struct problem problem = {0};
    int code = EXIT_OK;
    if (!args_collect(x, 2, &code))
        return code;
    const char *file = x->n_words > 1 ? x->words[1] : x->config;
    if (file == NULL || x->n_words > 2)
        return usage(x, file == NULL ? "no file was specified" : "\"config show\" takes exactly one file",
                     "Use \"config show FILE\".");
    if (!config_load(file, &config, &problem)) {
        explain(file, &problem);
        return output_problem(&x->out, EXIT_REFUSED, &problem);
    }
    json_auto_t *options = options_json(&config);
    output_json(&x->out, json_pack("{s:o,s:O}", "file", output_string(file), "options", options));
    options_print(x, options);
    return EXIT_OK;
}

/* ---- the command -------------------------------------------------------------------------------------------------- */

static int configcheck_sample(struct inspect *x)
{
    int code = EXIT_OK;
    if (args_read(x, 1, "\"config sample\" takes no arguments.", &code))
        config_print_sample(x->out.to, NULL, 0);
    return code;
}

int command_config(struct inspect *x)
{
    static const char *const verbs[] = {"check", "show", "sample"};
    const char *verb;
    int code = EXIT_OK, got = args_next(x, &verb, &code);
    if (got == ARGS_STOP)
        return code;
    if (got == ARGS_END)
        return usage(x, "a subcommand is required",
                     "Use \"config check FILE...\", \"config show FILE\" or \"config sample\".");
    if (strcmp(verb, "check") == 0)
        return configcheck_check(x);
    if (strcmp(verb, "show") == 0)
        return configcheck_show(x);
    if (strcmp(verb, "sample") == 0)
        return configcheck_sample(x);
    if (strcmp(verb, "adopt") == 0)
        return adopt_host(x);
    return usage(x, text("unknown subcommand \"%s\"", verb), text_suggest(verb, verbs, 3));
}
