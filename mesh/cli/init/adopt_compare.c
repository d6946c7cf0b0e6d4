/* adopt_compare.c: compares what a server has in effect with what it will have as a member.
 *
 * The second half follows the order of the files that the agent writes (node/pg/state/pg_config.h).  The live test
 * adopt_compared checks it against what PostgreSQL reports. */
#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "mesh/cli/init/adopt.h"
#include "mesh/cli/pgconf/hba.h"
#include "mesh/io/client/view.h"
#include "mesh/io/config/hba_rule.h"
#include "mesh/io/system/pg_install.h"
#include "mesh/io/util/units.h"

#define CHOSEN  "(chosen by pgmesh)"
#define DEFAULT "(default)"

enum { FIRST_WITH_RESERVED = 16, FIRST_WITH_FAILOVER_SLOTS = 17, FEW_CONNECTIONS = 20, RULES_SHOWN = 8 };

/* An option of node.conf can replace some of these values. */
static const struct config_given managed[] = {
    {"listen_addresses", "*", "localhost"},
    {"port", "5432", "5432"},
    {"unix_socket_directories", "/var/run/postgresql", "/var/run/postgresql"},
    {"synchronous_standby_names", CHOSEN, ""},
    {"primary_conninfo", CHOSEN, ""},
    {"primary_slot_name", CHOSEN, ""},
    {"promote_trigger_file", "", ""},
    {"wal_retrieve_retry_interval", CHOSEN, "5s"},
    {"wal_receiver_timeout", "5s on a standby", "1min"},
    {NULL, NULL, NULL}};

struct forecast {
    const struct reading *r;
    const char *directory;
    struct pgconf after;
    struct problem *err;
    bool has_failed;
};

static const char *find_option(const struct forecast *f, const char *name, const char *otherwise)
{
    const char *value = name != NULL ? plan_value(f->r->p, f->r->self, name) : NULL;
    return value != NULL ? value : otherwise;
}

static const char *get_option(const struct forecast *f, const char *name)
{
    return plan_value_or_default(f->r->p, f->r->self, name);
}

/* Returns the text that the plan has for one of the member's files.  Otherwise `path` names the file, or is empty. */
static const char *find_file(const struct forecast *f, enum beside_kind kind,
                             char path[static FILE_PATH_SIZE])
{
    const char *named = find_option(f, beside_rows[kind].option, "");

    if (named[0] == '\0' || !file_path(path, f->directory, named) || access(path, F_OK) != 0)
        path[0] = '\0';
    return plan_has_beside(f->r->p, f->r->self, kind) ? f->r->p->beside.files[kind].bytes : NULL;
}

/* ---- the settings as a member ---- */

static void set_value(struct forecast *f, const char *name, const char *value)
{
    f->has_failed |= !pgconf_set(&f->after, name, value, "node.conf", 0, f->err);
}

static void set_default(struct forecast *f, const char *name, const char *value)
{
    if (pgconf_find(&f->after, name) == NULL)
        set_value(f, name, value);
}

static void add_files(struct forecast *f)
{
    char path[FILE_PATH_SIZE];

    if (file_path(path, f->r->a->from.data, "postgresql.conf") && access(path, F_OK) == 0)
        f->has_failed |= !pgconf_read(&f->after, path, f->err);

    const char *lines = find_file(f, BESIDE_CONF, path);
    if (lines != NULL || path[0] != '\0')
        f->has_failed |= !pgconf_survey(&f->after, path, lines, NULL, f->err);
}

static void add_node_conf(struct forecast *f, const struct plan_value *values, int n)
{
    for (const struct plan_value *v = values; v < values + n; v++) {
        char name[sizeof v->name] = "", path[FILE_PATH_SIZE] = "";
        enum beside_kind kind = extra_files_find(v->name);
        if (strncmp(v->name, "pg.", 3) != 0)
            continue;

        for (int i = 3; v->name[i] != '\0'; i++)
            name[i - 3] = (char)tolower((unsigned char)v->name[i]);
        if (kind != BESIDE_COUNT && v->value[0] != '/')
            find_file(f, kind, path);
        set_value(f, name, path[0] != '\0' ? text("%s beside node.conf", v->value) : v->value);
    }
}

static void add_altered(struct forecast *f)
{
    for (int i = 0; i < f->r->automatic.n; i++) {
        const struct pgconf_setting *s = &f->r->automatic.settings[i];
        if (!config_owns(s->name) && strcmp(s->name, "restore_command") != 0)
            set_value(f, s->name, s->value);
    }
}

static void add_tls_defaults(struct forecast *f)
{
    bool verifies = strcmp(get_option(f, "pg_tls"), "verify-full") == 0;

    if (verifies || pgconf_is_same_value(get_option(f, "pg_tls_self_signed"), "on"))
        set_default(f, "ssl", "on");
    if (verifies && get_option(f, "pg_tls_cert")[0] != '\0') {
        set_default(f, "ssl_cert_file", get_option(f, "pg_tls_cert"));
        set_default(f, "ssl_key_file", get_option(f, "pg_tls_key"));
        set_default(f, "ssl_ca_file", get_option(f, "pg_tls_ca"));
    }
}

static void add_defaults(struct forecast *f)
{
    int major = pg_install_version_of(f->r->a->from.data);

    for (const struct config_given *g = config_pg_defaults; g->name != NULL; g++)
        set_default(f, g->name, g->value);
    add_tls_defaults(f);

    if (major >= FIRST_WITH_RESERVED &&
        strtol(pgconf_value(&f->after, "max_connections", "100"), NULL, 10) >= FEW_CONNECTIONS)
        set_default(f, "reserved_connections", "5");
    if (major >= FIRST_WITH_FAILOVER_SLOTS &&
        strcasecmp(pgconf_value(&f->after, "wal_level", ""), "logical") == 0) {
        set_default(f, "hot_standby_feedback", "on");
        set_default(f, "sync_replication_slots", "on");
        set_value(f, "synchronized_standby_slots", CHOSEN);
    }
}

static void add_managed(struct forecast *f)
{
    for (const struct config_given *g = config_pg_fixed; g->name != NULL; g++)
        set_value(f, g->name, find_option(f, config_instead(g->name), g->value));
    for (const struct config_given *g = managed; g->name != NULL; g++)
        set_value(f, g->name, find_option(f, config_instead(g->name), g->value));

    if (f->r->self->pg[0].port != 0)
        set_value(f, "port", find_option(f, "pg_port", text("%u", (unsigned)f->r->self->pg[0].port)));
    if (units_ms(get_option(f, "delay"), 1) > 0)
        set_value(f, "hot_standby_feedback", "off");
    if (pgconf_is_same_value(get_option(f, "hold_commits"), "on"))
        set_value(f, "shared_preload_libraries", "(with pgmesh_commit)");
}

/* ---- differences of settings ---- */

static const char *find_default(const char *name)
{
    const struct config_given *const lists[] = {config_pg_defaults, config_pg_fixed, managed, NULL};

    for (int i = 0; lists[i] != NULL; i++)
        for (const struct config_given *g = lists[i]; g->name != NULL; g++)
            if (strcmp(g->name, name) == 0)
                return g->usual;
    return DEFAULT;
}

static const char *shorten_run(const char *path)
{
    return strncmp(path, "/var/run/", strlen("/var/run/")) == 0 ? path + strlen("/var") : path;
}

static void compare_setting(const struct forecast *f, const char *name)
{
    struct adoption *a = f->r->a;
    const char *now = pgconf_value(&f->r->before, name, find_default(name));
    const char *then = pgconf_value(&f->after, name, find_default(name));
    const char *raised = adopt_raise_value(f->r, name, then);

    /* Of the files, the contents are compared. */
    then = raised != NULL ? raised : then;
    if (text_choice("data_directory|config_file|hba_file|ident_file", name) >= 0 ||
        pgconf_is_same_value(shorten_run(now), shorten_run(then)))
        return;

    /* A connection string may contain a password. */
    if (strcmp(name, "primary_conninfo") == 0 &&
        (strstr(now, "password") != NULL || strchr(now, '@') != NULL))
        now = "(not shown)";

    struct adopt_change *c = &a->changes[a->n_changes++];
    c->chosen = pgconf_find(&f->r->before, name) != NULL;
    snprintf(c->name, sizeof c->name, "%s", name);
    snprintf(c->now, sizeof c->now, "%s", now);
    snprintf(c->then, sizeof c->then, "%s", then);

    if (strcmp(name, "port") == 0)
        adopt_add_note(
            a,
            "Applications will no longer reach this server at port %s. To keep that port, run \"pgmesh init\" again "
            "with pg_port=%s in the --member option of %s.",
            c->now, c->now, f->r->self->name);
}

static void compare_settings(struct forecast *f)
{
    const struct reading *r = f->r;

    add_files(f);
    add_node_conf(f, r->p->common, r->p->n_common);
    add_node_conf(f, r->self->values, r->self->n_values);
    add_altered(f);
    add_defaults(f);
    add_managed(f);

    for (int i = 0; i < r->before.n; i++)
        compare_setting(f, r->before.settings[i].name);
    for (int i = 0; i < f->after.n; i++)
        if (pgconf_find(&r->before, f->after.settings[i].name) == NULL)
            compare_setting(f, f->after.settings[i].name);

    if (pgconf_value(&f->after, "restore_command", "")[0] != '\0')
        adopt_add_note(
            r->a, "restore_command will run only for WAL that no other member has. If a server lacks that "
                  "parameter, set it for all with \"pgmesh set\".");
}

/* ---- differences of rules ---- */

static void add_rules(json_t *rules, const char *lines)
{
    char rule[HBA_RULE_SIZE];
    const char *end = strstr(lines, ADOPT_HBA_END);
    struct text_lines each = {.next = lines, .end = end != NULL ? end : lines + strlen(lines)};

    while (hba_rule_next(&each, rule))
        json_array_append_new(rules, json_string_nocheck(rule));
}

static void add_rules_of_file(struct forecast *f, json_t *rules, const char *path)
{
    size_t n;
    if (access(path, F_OK) != 0)
        return;

    char *lines = hba_read(path, &n, f->err);
    if (lines != NULL)
        add_rules(rules, lines);
    f->has_failed |= lines == NULL;
    free(lines);
}

static void add_rules_of_node_conf(json_t *rules, const struct plan_value *values, int n)
{
    for (int i = 0; i < n; i++)
        if (strcmp(values[i].name, "pg_hba") == 0)
            add_rules(rules, values[i].value);
}

static json_t *forecast_rules(struct forecast *f, enum beside_kind kind)
{
    char path[FILE_PATH_SIZE];
    const char *lines = find_file(f, kind, path);
    json_t *rules = json_array();

    if (kind == BESIDE_HBA) {
        add_rules_of_node_conf(rules, f->r->p->common, f->r->p->n_common);
        add_rules_of_node_conf(rules, f->r->self->values, f->r->self->n_values);
    }
    if (lines != NULL)
        add_rules(rules, lines);
    else
        add_rules_of_file(f, rules, path);

    bool is_closed = lines != NULL && hba_is_closed(lines);
    if (!is_closed && file_path(path, f->r->a->from.data, beside_rows[kind].file))
        add_rules_of_file(f, rules, path);
    return rules;
}

/* Reports the `rules` that `others` lacks, and returns their number.  Their options may contain passwords. */
static int note_rules(struct adoption *a, const char *file, const json_t *rules, const json_t *others,
                      const char *fate)
{
    int n = 0;

    for (size_t i = 0; i < json_array_size(rules); i++) {
        const char *rule = json_string_value(json_array_get(rules, i));
        int shown = (int)strcspn(rule, "=");
        if (!view_is_listed(others, rule) && n++ < RULES_SHOWN)
            adopt_add_note(a, "The %s line \"%.*s%s\" %s.", file, shown, rule,
                           rule[shown] != '\0' ? "=..." : "", fate);
    }
    if (n > RULES_SHOWN)
        adopt_add_note(a, "Another %d of the lines of %s %s.", n - RULES_SHOWN, file, fate);
    return n;
}

static void compare_rules(struct forecast *f, enum beside_kind kind)
{
    char path[FILE_PATH_SIZE];
    const char *file = beside_rows[kind].file;
    struct adoption *a = f->r->a;
    if (!adopt_find_rules(path, f->r, kind, f->err)) {
        f->has_failed = true;
        return;
    }

    json_auto_t *before = json_array();
    json_auto_t *after = forecast_rules(f, kind);
    add_rules_of_file(f, before, path);
    int differences = note_rules(a, file, before, after, "will no longer apply");
    differences += note_rules(a, file, after, before, "will be added");
    if (kind != BESIDE_HBA)
        return;

    if (differences == 0 && !json_equal(before, after))
        adopt_add_note(a, "The rules of %s will apply in another order.", path);
    adopt_add_note(a, "The pg_hba rules for pgmesh's own roles will come before yours.");
    adopt_note_logins(a, path, get_option(f, "user"));
}

bool adopt_has_own_rules(const struct reading *r, enum beside_kind kind)
{
    char path[FILE_PATH_SIZE];
    struct problem reported_later = {0};
    struct forecast f = {.r = r, .err = &reported_later};
    json_auto_t *own = json_array();
    json_auto_t *copied = json_array();

    if (adopt_find_rules(path, r, kind, f.err))
        add_rules_of_file(&f, own, path);
    if (r->p->beside.files[kind].bytes != NULL)
        add_rules(copied, r->p->beside.files[kind].bytes);

    for (size_t i = 0; i < json_array_size(own); i++)
        if (!view_is_listed(copied, json_string_value(json_array_get(own, i)))) {
            note_rules(r->a, beside_rows[kind].file, copied, own,
                       "of the primary will not apply here, even after a failover");
            return true;
        }
    return false;
}

bool adopt_compare(const struct reading *r, const char *directory, struct problem *err)
{
    struct forecast f = {.r = r, .directory = directory, .err = err};

    compare_settings(&f);
    compare_rules(&f, BESIDE_HBA);
    compare_rules(&f, BESIDE_IDENT);
    pgconf_close(&f.after);
    return !f.has_failed;
}
