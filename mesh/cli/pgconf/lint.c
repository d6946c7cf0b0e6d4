/* lint.c: see lint.h. */
#include "mesh/cli/pgconf/lint.h"

#include "mesh/cli/common/output.h"
#include "mesh/io/config/pgconf.h"
#include "mesh/io/config/config.h"
#include "mesh/io/util/text.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

// clang-format off
static const struct lint lints[] = {
    /* PostgreSQL: removed or renamed */
    {"wal_keep_segments", "PostgreSQL 12 and earlier", "PostgreSQL 13 replaced it with wal_keep_size, in megabytes (16 per segment). pgmesh also uses replication slots.", true},
    {"checkpoint_segments", "PostgreSQL 9.4 and earlier", "PostgreSQL 9.5 replaced it with max_wal_size.", true},
    {"standby_mode", "recovery.conf in PostgreSQL 11 and earlier", "recovery.conf no longer exists. A standby has the file standby.signal, which pgmesh creates and removes.", true},
    {"trigger_file", "recovery.conf in PostgreSQL 11 and earlier", "Only pgmesh may promote a standby. A trigger file would bypass the election.", true},
    {"promote_trigger_file", "PostgreSQL 12 to 15", "Only pgmesh may promote a standby. Remove the setting.", true},
    {"recovery_target_timeline", "PostgreSQL, but pgmesh controls it", "pgmesh follows the cluster's current timeline. Remove the setting (it defaults to latest).", true},
    {"recovery.conf", "PostgreSQL 11 and earlier", "PostgreSQL 12 and later does not start if recovery.conf exists. Move its settings to postgresql.conf; pgmesh manages those for a standby.", true},
    {"vacuum_defer_cleanup_age", "PostgreSQL 15 and earlier", "This parameter was removed in PostgreSQL 16. Use hot_standby_feedback = on instead.", false},
    {"old_snapshot_threshold", "PostgreSQL 16 and earlier", "This parameter was removed in PostgreSQL 17.", false},
    {"max_wal_senders_per_standby", "no known program", "There is no such setting. Perhaps max_wal_senders was meant.", true},
    /* PostgreSQL: pgmesh sets these itself */
    {"primary_conninfo", "PostgreSQL, but pgmesh controls it", "Remove the setting. pgmesh points each standby at the current primary.", true},
    {"primary_slot_name", "PostgreSQL, but pgmesh controls it", "Remove the setting. pgmesh creates and assigns the replication slots.", true},
    {"synchronous_standby_names", "PostgreSQL, but pgmesh controls it", "Remove the setting. Use \"pgmesh durability\" and the option sync_standbys instead.", true},
    {"recovery_min_apply_delay", "PostgreSQL, but pgmesh controls it", "Use delay = 1h for a delayed standby, which is never promoted.", true},
    /* pg_auto_failover, Patroni, repmgr, keepalived and home-made managers */
    {"pgaf.", "no known program", "No such setting exists; PostgreSQL accepts and ignores any name that contains a dot. See \"pgmesh config sample\" for pgmesh's options.", false},
    {"pg_auto_failover.", "pg_auto_failover", "pgmesh has no monitor node. Use the option lease to set how quickly a failed primary is detected.", false},
    {"pgautofailover.", "pg_auto_failover", "pgmesh has no monitor node. Use the option lease to set how quickly a failed primary is detected.", false},
    {"ttl", "Patroni", "Use the option lease instead (default: 600ms). It can be much shorter than Patroni's ttl.", false},
    {"loop_wait", "Patroni", "Remove the setting. The heartbeat interval is derived from the lease.", false},
    {"retry_timeout", "Patroni", "Remove the setting. pgmesh uses no external store such as etcd. To limit the wait for PostgreSQL, use answer_timeout.", false},
    {"maximum_lag_on_failover", "Patroni", "In async mode, use the option max_loss (in kB, not bytes). No limit is needed in sync and strict mode.", false},
    {"maximum_lag_on_syncnode", "Patroni", "Use standby_timeout. A standby that stalls for that long "
                                           "stops being synchronous.", false},
    {"master_start_timeout", "Patroni", "Use the option start_timeout.", false},
    {"primary_start_timeout", "Patroni", "Use the option start_timeout.", false},
    {"synchronous_mode", "Patroni", "Set the cluster's durability: pgmesh init --durability sync.", false},
    {"synchronous_mode_strict", "Patroni", "Set the cluster's durability: pgmesh init --durability strict.", false},
    {"synchronous_node_count", "Patroni", "Use the option sync_standbys.", false},
    {"nofailover", "Patroni", "Set candidate = off in node.conf.", false},
    {"failover_priority", "Patroni", "Use the option priority in node.conf.", false},
    {"noloadbalance", "Patroni", "Set readers = off in node.conf.", false},
    {"nosync", "Patroni", "Set confirms = off in node.conf.", false},
    {"use_pg_rewind", "Patroni", "Remove the setting. An old primary is rewound if possible, and otherwise re-cloned.", false},
    {"waldir", "Patroni", "Use the option wal_dir in node.conf.", false},
    {"create_replica_methods", "Patroni", "To create standbys from a backup, use the option copy_command.", false},
    {"pre_promote", "Patroni", "Use promote_program, which vetoes the promotion with a nonzero exit status.", false},
    {"vip", "custom failover scripts", "Set virtual_address = ADDRESS in node.conf. The address moves to each new primary.", false},
    {"virtual_ip", "custom failover scripts", "Set virtual_address = ADDRESS in node.conf. The address moves to each new primary.", false},
    {"virtual_ipaddress", "keepalived", "Set virtual_address = ADDRESS in node.conf. The address moves to each new primary.", false},
    {"node_id", "repmgr", "Use member = NAME. The member ID comes from the cluster file.", false},
    {"node_name", "repmgr", "Use member = NAME.", false},
    {"conninfo", "repmgr", "Remove the setting. Addresses are in the cluster file, and passwords are in pg.pass.", false},
    {"promote_command", "repmgr", "Remove the setting. pgmesh promotes a standby automatically.", false},
    {"follow_command", "repmgr", "Remove the setting. Standbys follow the new primary automatically.", false},
    {"failover", "repmgr and custom failover scripts", "Failover is automatic. With observe_only = on, pgmesh only logs what it would do.", false},
    {"auto_failover", "custom failover scripts", "Failover is automatic. With observe_only = on, pgmesh only logs what it would do.", false},
    {"monitoring_history", "repmgr", "The history is kept in state/journal, and shown by \"pgmesh history\".", false},
    {"reconnect_attempts", "repmgr", "Use the option lease. A primary that is unreachable for that long "
                                     "is replaced.", false},
    {"reconnect_interval", "repmgr", "Use the option lease. A primary that is unreachable for that long "
                                     "is replaced.", false},
    {"check_interval", "custom failover scripts", "Use the option lease. The primary sends six heartbeats per lease.", false},
    {"max_lag", "custom failover scripts", "Remove the setting. Lag does not disqualify a standby. \"pgmesh ready\" and the "
                           "metrics report lag.", false},
    {"etcd", "Patroni", "pgmesh needs no external consensus store; it uses witnesses instead.", false},
    {"zookeeper", "Patroni", "pgmesh needs no external consensus store; it uses witnesses instead.", false},
    {"consul", "Patroni", "pgmesh needs no external consensus store; it uses witnesses instead.", false},
};
// clang-format on

const struct lint *lint_find(const char *name)
{
    if (strncmp(name, "pg.", 3) == 0)
        name += 3;
    for (size_t i = 0; i < sizeof lints / sizeof *lints; i++) {
        size_t n = strlen(lints[i].name);
        bool prefix = lints[i].name[n - 1] == '.';
        if (prefix ? strncasecmp(name, lints[i].name, n) == 0 : strcasecmp(name, lints[i].name) == 0)
            return &lints[i];
    }
    return NULL;
}

bool lint_foreign(const char *file)
{
    static const char *const names[] = {"postgresql.conf", "postgresql.auto.conf", "recovery.conf",
                                        "repmgr.conf"};
    const char *base = strrchr(file, '/') == NULL ? file : strrchr(file, '/') + 1, *dot = strrchr(base, '.');
    if (text_find(base, names, sizeof names / sizeof *names) >= 0)
        return true;
    bool included = strstr(file, "conf.d/") != NULL || strstr(file, "postgresql/") != NULL;
    if (included && dot != NULL && strcmp(dot, ".conf") == 0 && strcmp(base, "node.conf") != 0)
        return true;
    return dot != NULL && (strcmp(dot, ".yml") == 0 || strcmp(dot, ".yaml") == 0);
}

static void add(json_t *list, int line, const char *name, const struct lint *l)
{
    json_array_append_new(list, json_pack("{s:i,s:s,s:o,s:s,s:b}", "line", line, "name", name, "message",
                                          json_sprintf("\"%s\" is a setting of %s", name, l->where), "hint",
                                          l->instead, "fatal", l->fatal));
}

/* The value behind a YAML key; an empty one is null, which Patroni takes for false. */
static bool is_false(const char *at, const char *end)
{
    char word[8];
    size_t n = 0;
    while (at < end && strchr(":= \t'\"", *at) != NULL)
        at++;
    while (at + n < end && n + 1 < sizeof word && isalnum((unsigned char)at[n]))
        n++;
    snprintf(word, sizeof word, "%.*s", (int)n, at);
    return n == 0 || text_choice("false|no|off|0|null", word) >= 0;
}

/* The advice for a switch is about its being on.  Returns that for its being off, or NULL if nothing needs doing. */
static const struct lint *find_lint_for_false(const struct lint *l)
{
    static const struct lint asynchronous = {
        "synchronous_mode", "Patroni",
        "pgmesh replicates synchronously by default. To stay asynchronous, use pgmesh init --durability async.", false};
    if (strcmp(l->name, asynchronous.name) == 0)
        return &asynchronous;
    return text_choice("nofailover|noloadbalance|nosync|synchronous_mode_strict", l->name) >= 0 ? NULL : l;
}

static void look_at(json_t *list, int number, const char *line, const char *end)
{
    char name[64];
    size_t n = 0;
    const char *s = line;
    while (s < end && strchr(" \t-", *s) != NULL)
        s++;
    while (s + n < end && n + 1 < sizeof name && (isalnum((unsigned char)s[n]) || s[n] == '_' || s[n] == '.'))
        n++;
    snprintf(name, sizeof name, "%.*s", (int)n, s);
    for (s += n; s < end && (*s == ' ' || *s == '\t');)
        s++;
    bool set = n > 0 && s < end && strchr("=:' \t", *s) != NULL;
    const struct lint *l = set ? lint_find(name) : NULL;
    if (l != NULL && is_false(s, end))
        l = find_lint_for_false(l);
    if (l != NULL)
        add(list, number, name, l);
}

static void add_value(json_t *list, const struct pgconf_setting *s, const char *message, const char *hint,
                      bool fatal)
{
    json_array_append_new(list, json_pack("{s:i,s:s,s:s,s:s,s:b,s:b}", "line", s->line, "name", s->name,
                                          "message", message, "hint", hint, "fatal", fatal, "overruled",
                                          !fatal));
}

const char *lint_value(const char *name, const char *value, const char *slots, unsigned databases,
                       const char **hint)
{
    struct config_pg_needs needs = config_pg_needs(slots, databases);
    unsigned least = strcasecmp(name, "max_wal_senders") == 0         ? needs.senders
                     : strcasecmp(name, "max_replication_slots") == 0 ? needs.slots
                                                                      : 0;
    bool is_number = value[0] != '\0' && value[strspn(value, "0123456789")] == '\0';
    if (strcasecmp(name, "wal_level") == 0 && strcasecmp(value, "minimal") == 0) {
        *hint = "Remove the line to use pgmesh's default, replica. For logical replication, set "
                "wal_level to logical.";
        return "wal_level = minimal does not support standbys";
    }
    if (is_number && strtoul(value, NULL, 10) < least) {
        *hint = "Remove the line to use pgmesh's default, 16.";
        return text("%s is %s, but %u database servers need %u or more", name, value, databases, least);
    }
    if (strcasecmp(name, "db_user_namespace") == 0 && pgconf_is_same_value(value, "on")) {
        *hint = "Remove the line. The parameter was removed in PostgreSQL 17.";
        return "pgmesh's roles cannot log in with db_user_namespace = on";
    }
    return NULL;
}

static void look_at_value(json_t *list, const struct pgconf_setting *s)
{
    const char *hint, *why = lint_value(s->name, s->value, "", 2, &hint);
    if (why != NULL)
        add_value(list, s, why, hint, true);
    for (const struct config_given *g = config_pg_fixed; g->name != NULL; g++)
        if (strcmp(s->name, g->name) == 0 && !pgconf_is_same_value(s->value, g->value))
            add_value(list, s, text("%s = %s will have no effect", s->name, s->value),
                      text("pgmesh always sets this parameter to %s.", g->value[0] != '\0' ? g->value : "''"),
                      false);
}

/* The settings in force, with those that are included, as from Debian's conf.d.  false: PostgreSQL would refuse it. */
static bool look_at_settings(json_t *list, const char *file, struct problem *err)
{
    struct pgconf all = {.is_copy = true};
    bool good = pgconf_read(&all, file, err);
    for (int i = 0; good && i < all.n; i++) {
        const struct pgconf_setting *s = &all.settings[i];
        const struct lint *l = lint_find(s->name);
        bool included = strcmp(s->file, file) != 0;
        size_t n = json_array_size(list);
        if (l == NULL)
            look_at_value(list, s);
        else if (included)
            add(list, s->line, s->name, l);
        if (included && json_array_size(list) > n)
            json_object_set_new(json_array_get(list, n), "file", json_string(s->file));
    }
    pgconf_close(&all);
    return good;
}

json_t *lint_file(const char *file, struct problem *err)
{
    const char *base = strrchr(file, '/') == NULL ? file : strrchr(file, '/') + 1;
    size_t n;
    char *text = file_read(file, FILE_TEXT | FILE_ANYBODYS, FILE_TEXT_MAX, &n, err);
    if (text == NULL)
        return NULL;
    json_t *list = json_array();
    if (strcmp(base, "recovery.conf") == 0)
        add(list, 0, "recovery.conf", lint_find("recovery.conf"));
    struct text_lines lines = {.next = text, .end = text + n};
    while (text_lines_next(&lines))
        look_at(list, lines.number, lines.line, lines.line_end);
    free(text);
    const char *dot = strrchr(base, '.');
    bool is_whole = strcmp(base, "postgresql.conf") == 0;
    struct problem unused; /* in its folder are others, too, such as pg_hba.conf */
    if (dot != NULL && strcmp(dot, ".conf") == 0 && !look_at_settings(list, file, is_whole ? err : &unused) &&
        is_whole) {
        json_decref(list);
        return NULL;
    }
    return list;
}
