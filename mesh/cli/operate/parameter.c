/* parameter.c: pgmesh set, pgmesh unset. */
#include "mesh/cli/operate/parameter.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "mesh/cli/common/node_check.h"
#include "mesh/cli/operate/hba_rules.h"
#include "mesh/cli/operate/parameter_submit.h"
#include "mesh/cli/pgconf/lint.h"
#include "mesh/io/config/config_quote.h"
#include "mesh/io/system/pg_install.h"
#include "mesh/io/cluster/roster_hba.h"
#include "mesh/io/system/run.h"
#include "mesh/wire/wire_text.h"
#include "mesh/io/system/json_fields.h"

enum { KNOWN_SIZE = 256 * 1024, KNOWN_MAX = 1024 };

static struct order order;
static struct parameter_change change;

/* ---- as typed ------------------------------------------------------------------------------------------------------------ */

static int check_name(struct inspect *x, const char *name)
{
    const char *why = parameter_barred(name);
    const struct lint *known = lint_find(name);
    if (strcasecmp(name, HBA_RESULT_NAME) == 0 || roster_hba_is_part(name))
        return output_fail(&x->out, EXIT_REFUSED, text("\"%s\" is not a parameter", name), NULL,
                           "Use \"pgmesh hba\" to change the pg_hba rules of the whole cluster.");
    if (why != NULL)
        return output_fail(&x->out, EXIT_REFUSED, text("\"%s\" cannot be set for the whole cluster", name),
                           text("%c%s.", why[0] - 32, why + 1),
                           known != NULL ? known->instead
                                         : "\"pgmesh config sample\" shows the options of pgmesh.");
    if (known != NULL && known->fatal)
        return output_fail(&x->out, EXIT_REFUSED, text("\"%s\" is a setting of %s", name, known->where), NULL,
                           known->instead);
    if (parameters_find(&change.wanted, name) != NULL)
        return usage(x, text("\"%s\" is specified twice", name), NULL);
    return change.wanted.n == PARAMETERS_MAX ? usage(x, "too many parameters in one command", NULL) : EXIT_OK;
}

/* "max_connections=300"; blanks around the sign do not count. */
static int read_word(struct inspect *x, const char *word, bool set)
{
    char name[CONFIG_PARAMETER_NAME_SIZE];
    const char *sign = strchr(word, '='), *value = sign ? sign + 1 + strspn(sign + 1, " ") : "";
    size_t n = sign ? (size_t)(sign - word) : strlen(word), length = strlen(value);
    if (set != (sign != NULL))
        return usage(
            x, set ? text("\"%s\" has no value", word) : text("\"%s\" must be given without a value", word),
            set ? "Use NAME=VALUE, for example: pgmesh set max_connections=300" : "Use pgmesh unset NAME.");
    if (strncmp(word, "pg.", 3) == 0) { /* as in node.conf */
        word += 3;
        n -= 3;
    }
    while (n > 0 && word[n - 1] == ' ')
        n--;
    snprintf(name, sizeof name, "%.*s", n < sizeof name ? (int)n : 0, word);
    int code = check_name(x, name);
    if (code != EXIT_OK)
        return code;
    if (length >= CONFIG_PARAMETER_SIZE || !wire_text_valid(value, length))
        return output_fail(
            &x->out, EXIT_REFUSED, text("invalid value for \"%s\"", name),
            text("A value must be a single line of at most %d bytes.", CONFIG_PARAMETER_SIZE - 1), NULL);
    parameter_change_add(&change, name, set ? value : NULL);
    parameter_unquote(change.wanted.of[change.wanted.n - 1].value);
    return EXIT_OK;
}

/* ---- PostgreSQL's opinion --------------------------------------------------------------------------------------------------- */

static char programs[FILE_PATH_SIZE]; /* the folder of those that are asked */

/* Each version has parameters of its own.  false: theirs is not installed here, but others are. */
static bool find_programs(int major)
{
    if (major > 0 && pg_install_newest() > 0)
        return pg_install_of(programs, "auto", major);
    pg_install_programs(programs, "auto", "");
    return true;
}

/* The parameter that was meant, by the list that the server itself has; NULL: none is near. */
static const char *suggest_parameter(const char *name)
{
    char program[FILE_PATH_SIZE + 16], *list = malloc(KNOWN_SIZE);
    static const char *known[KNOWN_MAX];
    static const char *const args[] = {"--describe-config", NULL};
    size_t n = 0;
    const char *found = NULL;
    if (list != NULL) {
        snprintf(program, sizeof program, "%s/postgres", programs);
        struct run r = {.program = program,
                        .args = args,
                        .timeout_ms = 10000,
                        .output = {.at = list, .size = KNOWN_SIZE}};
        char *rest = run_program(&r) ? list : NULL, *line;
        while (n < KNOWN_MAX && (line = strsep(&rest, "\n")) != NULL) {
            line[strcspn(line, "\t")] = '\0';
            known[n++] = line;
        }
        found = n ? text_nearest(name, known, n) : NULL;
    }
    found = found ? text("Perhaps \"%s\" was meant.", found) : NULL;
    free(list);
    return found;
}

static void put_line(FILE *f, const struct config_parameter *p)
{
    fputs("pg.", f);
    config_quote_write(f, QUOTE_PGMESH, p->name, p->value);
}

/* Checks a node.conf with all that will be set then. */
static enum node_answer check_with(const char *path, const struct parameters *now,
                                   const struct parameters *new, struct problem *p)
{
    FILE *f = fopen(path, "we");
    if (f != NULL) {
        fprintf(f, "member = any\nbin_dir = %s\n", programs);
        for (unsigned i = 0; i < now->n; i++)
            if (parameters_find(new, now->of[i].name) == NULL)
                put_line(f, &now->of[i]);
        for (unsigned i = 0; i < new->n; i++)
            put_line(f, &new->of[i]);
    }
    if (f != NULL && fclose(f) == 0)
        return node_check_config(path, false, "the command line", p);
    problem_fact(p, "could not write \"%s\"", path);
    return NODE_UNKNOWN;
}

static int report_problem(struct inspect *x, const struct problem *p)
{
    static const char unknown[] = "unrecognized configuration parameter \"";
    char name[CONFIG_PARAMETER_NAME_SIZE];
    const char *at = strstr(p->fact, unknown), *hint = p->hint[0] == '\0' ? NULL : p->hint;
    if (at != NULL) {
        at += strlen(unknown);
        snprintf(name, sizeof name, "%.*s", (int)strcspn(at, "\""), at);
        return output_fail(&x->out, EXIT_REFUSED, text("PostgreSQL has no parameter \"%s\"", name), NULL,
                           suggest_parameter(name));
    }
    return output_fail(&x->out, EXIT_REFUSED, text("PostgreSQL rejects the setting: %s", p->fact), NULL,
                       hint);
}

/* A bad value that is stored already must not block other changes: if the stored values fail by themselves, the new ones are
 * checked alone. */
static enum node_answer ask_postgres(const char *path, struct problem *p)
{
    static const struct parameters none;
    static struct parameters now;
    struct problem unused;
    parameters_of_roster(&now, &order.roster);
    enum node_answer is = check_with(path, &now, &change.wanted, p);
    if (is == NODE_BAD && now.n > 0 && check_with(path, &now, &none, &unused) == NODE_BAD)
        is = check_with(path, &none, &change.wanted, p);
    return is;
}

/* Where this host has PostgreSQL, it is asked before anything is signed; each host asks its own in any case. */
static int check_values(struct inspect *x)
{
    char folder[] = "/tmp/pgmesh-set.XXXXXX", path[sizeof folder + 16];
    struct problem p = {0};
    int major = parameter_server_version(order.status);
    enum node_answer is = NODE_UNKNOWN;
    if (mkdtemp(folder) == NULL)
        return output_fail(&x->out, EXIT_REFUSED, "could not create a directory in /tmp", NULL, NULL);
    snprintf(path, sizeof path, "%s/node.conf", folder);
    if (!find_programs(major))
        problem_fact(&p, "PostgreSQL %d, which the database servers run, is not installed", major);
    else
        is = ask_postgres(path, &p);
    unlink(path);
    rmdir(folder);
    if (is == NODE_BAD)
        return report_problem(x, &p);
    if (is == NODE_UNKNOWN)
        output_notice(&x->out, text("could not validate the setting on this host: %s", p.fact),
                      "Each server validates the value itself, and keeps the previous value if PostgreSQL "
                      "refuses the new one.");
    return EXIT_OK;
}

/* ---- signed, and told ---------------------------------------------------------------------------------------------------- */

static void tell_waiting(struct inspect *x, const json_t *answer)
{
    const json_t *waiting = FIELD(answer, waiting);
    for (unsigned i = 0; i < change.wanted.n; i++) {
        const json_t *one = parameter_named(waiting, change.wanted.of[i].name);
        if (one != NULL)
            output_refuse(&x->out, EXIT_WAITS, "second_person",
                          text("cannot %s %s yet: the command needs approval by a second admin",
                               change.unset[i] ? "unset" : "set", FIELD_TEXT(one, name)),
                          FIELD_FLAG(one, runs_program)
                              ? "This parameter can make PostgreSQL run a program."
                              : "This parameter can cause acknowledged commits to be lost.",
                          text("Another admin must run: pgmesh approve %s", FIELD_TEXT(one, number)));
    }
}

/* "pgmesh init --set pg.NAME" writes the same line for every server.  A script sees this, too. */
static void warn_if_overridden(struct inspect *x, const json_t *parameter)
{
    const json_t *hosts = FIELD(parameter, hosts);
    const char *name = FIELD_TEXT(parameter, name);
    for (size_t i = 0; i < json_array_size(hosts); i++) {
        const json_t *host = json_array_get(hosts, i);
        if (x->out.json && FIELD_IS(host, state, WORD(parameter, own)))
            output_notice(&x->out, text("%s overrides %s in its node.conf", FIELD_TEXT(host, name), name),
                          text("On that host, run: pgmesh-member unset %s %s", FIELD_TEXT(host, name), name));
    }
}

static void report_change(struct order *o, json_t *answer, bool set)
{
    struct inspect *x = o->x;
    bool restart = false;
    for (unsigned i = 0; i < change.wanted.n; i++) {
        const json_t *one = parameter_named(FIELD(answer, parameters), change.wanted.of[i].name), *host;
        size_t k;
        if (!set && one == NULL && !(change.waits && parameter_takes_two(change.wanted.of[i].name)))
            output_tone(&x->out, TONE_GOOD, 2, "%s is no longer set for the whole cluster",
                        change.wanted.of[i].name);
        if (!set || one == NULL)
            continue;
        output_tone(&x->out, TONE_GOOD, 2, "%s = %s", FIELD_TEXT(one, name), FIELD_TEXT(one, value));
        parameter_tell_hosts(x, one);
        warn_if_overridden(x, one);
        json_array_foreach(FIELD(one, hosts), k, host) restart =
            restart || FIELD_IS(host, state, WORD(parameter, restart));
    }
    if (restart)
        output_text(&x->out, 2,
                    "Run \"pgmesh restart --pending\" to restart the servers that require it, "
                    "one at a time.");
}

static int finish_change(struct order *o, json_t *answer, bool set)
{
    const char *reason, *refused = parameter_change_find_refused(&change, answer, &reason);
    if (refused != NULL)
        return parameter_take_back(o, &change,
                                   text("PostgreSQL rejects %s on every host: %s", refused, reason));
    report_change(o, answer, set);
    if (change.waits)
        tell_waiting(o->x, answer);
    else
        output_json(&o->x->out, json_incref(answer));
    return change.waits ? EXIT_WAITS : EXIT_OK;
}

static int change_parameters(struct inspect *x, bool set)
{
    const char *word;
    int code = EXIT_OK, option;
    while ((option = args_next(x, &word, &code)) == ARGS_WORD)
        if ((code = read_word(x, word, set)) != EXIT_OK)
            return code;
    if (option == ARGS_STOP)
        return code;
    if (change.wanted.n == 0)
        return usage(x, "no parameter was specified",
                     set ? "Use pgmesh set NAME=VALUE..." : "Use pgmesh unset NAME...");
    if ((code = order_look(&order, x)) != EXIT_OK)
        return code;
    json_auto_t *answer = NULL;
    if ((!set || (code = check_values(x)) == EXIT_OK) && (code = parameter_unlock(&order)) == EXIT_OK &&
        (code = parameter_submit_change(&order, &change, &answer)) == EXIT_OK)
        code = finish_change(&order, answer, set);
    return code;
}

int command_set(struct inspect *x)
{
    return change_parameters(x, true);
}

int command_unset(struct inspect *x)
{
    return change_parameters(x, false);
}

/* ---- the second person ------------------------------------------------------------------------------------------------------- */

bool parameter_approve_number(struct order *o, const char *number, int *code)
{
    char line[ROSTER_LINE_SIZE], own[PARAMETER_NUMBER_SIZE];
    const struct roster_line *found = NULL;
    struct parameter_line p;
    json_auto_t *answer = NULL;
    for (int i = 0; i < o->roster.n && found == NULL; i++) {
        parameter_number(own, &o->roster.line[i]);
        if (o->roster.line[i].kind == ROSTER_WAITING && strcmp(own, number) == 0)
            found = &o->roster.line[i];
    }
    if (found == NULL || !parameter_line_read(&p, found->text))
        return false;
    struct roster_line waiting = *found; /* reading the roster again can move its lines */
    if ((*code = parameter_unlock(o)) != EXIT_OK)
        return true;
    if (p.who == o->who->member.id) {
        *code = output_fail(
            &o->x->out, EXIT_PERMISSION, "permission denied: you cannot approve your own command",
            "A different admin must approve it.", "\"pgmesh operator list\" shows each operator's role.");
        return true;
    }
    if (roster_hba_is_part(p.is.name)) {
        *code = hba_approve(o, waiting.version);
        return true;
    }
    output_tone(&o->x->out, TONE_FAINT, 2, "%s %s", cluster_member_name(&o->cluster, p.who),
                p.has_value ? text("sets %s = %s", p.is.name, p.is.value) : text("unsets %s", p.is.name));
    parameter_approve(line, &o->cluster, &waiting, o->who->member.id, &o->key);
    parameter_change_add(&change, p.is.name, p.has_value ? p.is.value : NULL);
    parameters_of_roster(&change.before, &o->roster);
    if ((*code = parameter_submit(o, strdup(line), &answer)) == EXIT_OK)
        *code = finish_change(o, answer, p.has_value);
    return true;
}

json_t *parameter_waiting(struct client *c)
{
    json_auto_t *answer = NULL;
    if (client_ask_any(c, json_pack("{s:s}", "command", "parameters"), &answer) != EXIT_OK)
        return json_array();
    return FIELD(answer, waiting) ? json_incref(FIELD(answer, waiting)) : json_array();
}
