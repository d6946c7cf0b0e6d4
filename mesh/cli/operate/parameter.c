/* parameter.c: pgmesh set, pgmesh unset. */
#include "mesh/cli/operate/parameter.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "mesh/cli/common/node_check.h"
#include "mesh/cli/operate/hba_rules.h"
#include "mesh/cli/operate/parameter_submit.h"
#include "mesh/cli/pgconf/parameter_word.h"
#include "mesh/io/config/config_quote.h"
#include "mesh/io/system/pg_install.h"
#include "mesh/io/cluster/roster_hba.h"
#include "mesh/io/system/run.h"
#include "mesh/io/system/json_fields.h"

enum { KNOWN_SIZE = 256 * 1024, KNOWN_MAX = 1024 };
/* Listable parameters get this many bytes of the roster.  The rest is for rules, schedules and approvals. */
enum { ROSTER_SHARE = 4 * 1024, LINE_OVERHEAD = 2 * SIGNATURE_SIZE + 20 };

static struct order order;
static struct parameter_change change, lines; /* as it was asked for, and as lines of the roster */
static struct parameters now;
static char list[HBA_LIST_SIZE];

/* ---- in the roster, or beside it ---------------------------------------------------------------------------- */

/* Reads all stored parameters into `now`.  Returns false if the member lacks their list. */
static bool read_stored(struct order *o)
{
    uint8_t hash[HASH_SIZE];
    parameters_of_roster(&now, &o->roster);
    const struct config_parameter *named = parameters_find(&now, PARAMETER_LIST);
    bool whole =
        named == NULL || (roster_list_read_hash(hash, named->value) && parameter_fetch_list(list, o, hash));
    parameters_add_text(&now, named != NULL && whole ? list : "", true);
    return whole;
}

/* Writes the list as it is after the change, and returns its number of parameters.  A parameter that has a line in the roster
 * stays there.  If it moved, an interrupted change could remove the line and fail to replace the list. */
static unsigned write_list(struct text *t, const struct roster *r)
{
    unsigned n = 0;
    lines.wanted.n = 0;
    for (unsigned i = 0; i < now.n; i++)
        if (!parameters_find(&change.wanted, now.of[i].name) && !parameter_line_find(r, now.of[i].name)) {
            config_quote_put(t, QUOTE_PGMESH, now.of[i].name, now.of[i].value);
            n++;
        }
    for (unsigned i = 0; i < change.wanted.n; i++) {
        const struct config_parameter *p = &change.wanted.of[i];
        if (!parameter_is_listable(p->name) || parameter_line_find(r, p->name)) {
            parameter_change_add(&lines, p->name, change.unset[i] ? NULL : p->value);
        } else if (!change.unset[i]) {
            config_quote_put(t, QUOTE_PGMESH, p->name, p->value);
            n++;
        }
    }
    return n;
}

/* Counts the ordinary parameters that have lines in the roster. */
static unsigned count_staying(void)
{
    unsigned n = 0;
    for (unsigned i = 0; i < now.n; i++)
        n += parameter_is_listable(now.of[i].name) && parameter_line_find(&order.roster, now.of[i].name);
    return n;
}

static bool adds_parameter(void)
{
    for (unsigned i = 0; i < change.wanted.n; i++)
        if (!change.unset[i] && parameters_find(&now, change.wanted.of[i].name) == NULL)
            return true;
    return false;
}

static size_t measure_listable(const struct parameters *p, const struct parameters *except)
{
    size_t bytes = 0;
    for (unsigned i = 0; i < p->n; i++)
        if (parameter_is_listable(p->of[i].name) && !parameters_find(except, p->of[i].name))
            bytes += LINE_OVERHEAD + strlen(p->of[i].name) + strlen(p->of[i].value);
    return bytes;
}

static const char *find_older_member(const struct view *v)
{
    for (const struct view_member *m = v->members; m < v->members + v->n; m++)
        if (!FIELD_FLAG(m->json, supports_parameter_list))
            return m->name;
    return NULL;
}

/* Turns the change into `lines`, and uploads the list if it needs one. */
static int place_change(struct order *o, bool set)
{
    struct problem unused = {0};
    char value[CONFIG_PARAMETER_SIZE];

    bool whole = read_stored(o), has_list = parameter_line_find(&o->roster, PARAMETER_LIST) != NULL;
    size_t bytes = measure_listable(&change.wanted, NULL);
    const char *older = has_list ? NULL : find_older_member(&o->view);
    bool is_few = !has_list && (!set || bytes + measure_listable(&now, &change.wanted) <= ROSTER_SHARE);

    /* Every version reads lines of the roster. They may exceed their share while a member could not read a
     * list. */
    lines = change;
    if (bytes == 0 || is_few || parameters_find(&change.wanted, PARAMETER_LIST) ||
        (older && parameter_change_fits(o, &lines, &unused)))
        return EXIT_OK;

    if (older != NULL)
        return output_fail(
            &o->x->out, EXIT_REFUSED, "too many cluster-wide parameters",
            text("Only about 50 fit, because %s is unreachable or runs pgmesh 0.3 or older.", older),
            "Start, upgrade or revoke that member, and run the command again.");
    if (!whole)
        return output_fail(
            &o->x->out, EXIT_REFUSED, "this member lacks the list of cluster-wide parameters", NULL,
            "Run the command on another member. If none has the list, run \"pgmesh unset " PARAMETER_LIST
            "\", and set the parameters again.");

    struct text t = {list, sizeof list, 0};
    list[0] = '\0';
    unsigned n = write_list(&t, &o->roster);
    unsigned total = adds_parameter() ? n + count_staying() : n;
    if (total > PARAMETER_LIST_MAX || t.used > PARAMETER_LIST_SIZE)
        return output_fail(
            &o->x->out, EXIT_REFUSED, "too many cluster-wide parameters",
            text("The change needs %u parameters in %zu bytes, but the limit is %d in %d bytes.", total,
                 t.used, PARAMETER_LIST_MAX, PARAMETER_LIST_SIZE),
            "Unset some, or put them into the file that pg_conf_file names.");

    roster_list_name(value, list);
    parameter_change_add(&lines, PARAMETER_LIST, n > 0 ? value : NULL);
    return parameter_upload_list(o, list);
}

/* A later command may have replaced our list already, and the members fetch only the latest one. */
static int confirm_list(struct order *o)
{
    uint8_t hash[HASH_SIZE];
    if (parameters_find(&lines.wanted, PARAMETER_LIST) == NULL)
        return EXIT_OK;

    int code = client_roster(&o->client, &o->roster, &o->cluster);
    const struct roster_line *line = parameter_line_find(&o->roster, PARAMETER_LIST);
    bool has_list = code == EXIT_OK && line != NULL && roster_hba_names_list(hash, line);
    return has_list ? parameter_await_copy(o, hash, "parameters") : code;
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
    char program[FILE_PATH_SIZE + 16];
    static char described[KNOWN_SIZE];
    static const char *known[KNOWN_MAX];
    static const char *const args[] = {"--describe-config", NULL};
    size_t n = 0;

    snprintf(program, sizeof program, "%s/postgres", programs);
    struct run r = {.program = program,
                    .args = args,
                    .timeout_ms = 10000,
                    .output = {.at = described, .size = KNOWN_SIZE}};

    char *rest = run_program(&r) ? described : NULL;
    while (n < KNOWN_MAX && rest != NULL) {
        char *line = strsep(&rest, "\n");
        line[strcspn(line, "\t")] = '\0';
        known[n++] = line;
    }
    return text_suggest(name, known, n);
}

static void put_lines(FILE *f, const struct parameters *p, const struct parameters *except)
{
    for (unsigned i = 0; p != NULL && i < p->n; i++)
        if (parameters_find(except, p->of[i].name) == NULL)
            config_quote_write(f, QUOTE_PGMESH, text("pg.%s", p->of[i].name), p->of[i].value);
}

/* Checks a node.conf with all that will be set then.  Either set may be NULL. */
static enum node_answer check_with(const char *path, const struct parameters *old,
                                   const struct parameters *new, struct problem *p)
{
    FILE *f = fopen(path, "we");
    if (f != NULL) {
        fprintf(f, "member = any\nbin_dir = %s\n", programs);
        put_lines(f, old, new);
        put_lines(f, new, NULL);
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
    struct problem unused;
    read_stored(&order);
    if (now.n + change.wanted.n > CONFIG_PARAMETERS_MAX)
        return NODE_GOOD; /* A node.conf cannot hold so many, so the servers decide. */
    enum node_answer is = check_with(path, &now, &change.wanted, p);
    if (is == NODE_BAD && now.n > 0 && check_with(path, &now, NULL, &unused) == NODE_BAD)
        is = check_with(path, NULL, &change.wanted, p);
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
                          text("Remove it from the Helm values, or on a host run: pgmesh-member unset %s %s",
                               FIELD_TEXT(host, name), name));
    }
}

static void report_change(struct order *o, json_t *answer, bool set)
{
    struct inspect *x = o->x;
    bool restart = false;

    for (unsigned i = 0; i < change.wanted.n; i++) {
        const json_t *one = parameter_named(FIELD(answer, parameters), change.wanted.of[i].name), *host;
        size_t k;
        if (!set && one == NULL && !(lines.waits && parameter_takes_two(change.wanted.of[i].name))) {
            output_tone(&x->out, TONE_GOOD, 2, "%s is no longer set for the whole cluster",
                        change.wanted.of[i].name);
            restart = parameter_tell_kept(x, answer, change.wanted.of[i].name) || restart;
        }
        if (!set || one == NULL)
            continue;

        output_tone(&x->out, TONE_GOOD, 2, "%s = %s", FIELD_TEXT(one, name), FIELD_TEXT(one, value));
        parameter_tell_hosts(x, one);
        warn_if_overridden(x, one);
        json_array_foreach(FIELD(one, hosts), k, host)
            restart = restart || FIELD_IS(host, state, WORD(parameter, restart));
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
        return parameter_take_back(o, &lines,
                                   text("PostgreSQL rejects %s on every host: %s", refused, reason));
    int code = confirm_list(o);
    if (code != EXIT_OK)
        return code;
    report_change(o, answer, set);
    if (lines.waits)
        tell_waiting(o->x, answer);
    else
        output_json(&o->x->out, json_incref(answer));
    return lines.waits ? EXIT_WAITS : EXIT_OK;
}

static int change_parameters(struct inspect *x, bool set)
{
    const char *word;
    int code = EXIT_OK, option;

    while ((option = args_next(x, &word, &code)) == ARGS_WORD) {
        code = parameter_word_read(x, &change, word, set);
        if (code != EXIT_OK)
            return code;
    }
    if (option == ARGS_STOP)
        return code;
    if (change.wanted.n == 0)
        return usage(x, "no parameter was specified",
                     set ? "Use pgmesh set NAME=VALUE..." : "Use pgmesh unset NAME...");

    json_auto_t *answer = NULL;
    code = order_look(&order, x);
    if (code == EXIT_OK && set)
        code = check_values(x);
    if (code == EXIT_OK)
        code = parameter_unlock(&order);
    if (code == EXIT_OK)
        code = place_change(&order, set);
    if (code == EXIT_OK)
        code = parameter_submit_change(&order, &lines, &answer);
    if (code == EXIT_OK)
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
    *code = parameter_unlock(o);
    if (*code != EXIT_OK)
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
    lines = change;
    parameters_of_roster(&lines.before, &o->roster);
    *code = parameter_submit(o, strdup(line), &answer);
    if (*code == EXIT_OK)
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
