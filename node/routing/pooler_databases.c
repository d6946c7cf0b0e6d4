#include "node/routing/pooler_databases.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/io/util/text.h"

/* What PgBouncer's file takes as a name of a database. */
static const char LETTERS[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-.";

/* ---- the option ------------------------------------------------------------------------------------------------------------- */

/* PgBouncer stops reading its file at a word that it does not know, and its clients would stay at a former primary.  Host and port
 * are ours; the file can be read by everybody, so it holds no password. */
static const char *const SETTINGS[] = {"application_name",   "auth_dbname",
                                       "auth_query",         "auth_user",
                                       "client_encoding",    "connect_query",
                                       "datestyle",          "dbname",
                                       "load_balance_hosts", "max_db_client_connections",
                                       "max_db_connections", "min_pool_size",
                                       "pool_mode",          "pool_size",
                                       "query_wait_timeout", "reserve_pool",
                                       "reserve_pool_size",  "server_lifetime",
                                       "timezone",           "user"};

static bool is_word(const char *text, size_t n, const char *word)
{
    return strlen(word) == n && memcmp(text, word, n) == 0;
}

static bool is_setting(const char *text, size_t n)
{
    for (size_t i = 0; i < sizeof SETTINGS / sizeof SETTINGS[0]; i++)
        if (is_word(text, n, SETTINGS[i]))
            return true;
    return false;
}

static bool refuse_setting(const char *text, size_t n, struct problem *err)
{
    problem_fact(err, "route_pgbouncer_databases: invalid database setting \"%.*s\"", (int)n, text);
    if (is_word(text, n, "password"))
        return problem_hint(err, "PgBouncer reads the password from its auth_file.");
    if (is_word(text, n, "host") || is_word(text, n, "port"))
        return problem_hint(err, "pgmesh sets host and port itself.");
    return problem_hint(err, "Use NAME KEY=VALUE, with a key of PgBouncer's [databases] section, such as: "
                             "orders pool_size=50. Separate names with commas.");
}

static const char *skip_blanks(const char *at)
{
    return at + strspn(at, " \t");
}

/* Behind a value, in single quotes or without; NULL: there is none, or its quotes do not end. */
static const char *skip_value(const char *at)
{
    if (*at != '\'') {
        size_t n = strcspn(at, " \t,'");
        return n > 0 ? at + n : NULL;
    }
    const char *begun = ++at;
    while (*at && (*at != '\'' || at[1] == '\''))
        at += *at == '\'' ? 2 : 1;
    return *at && at > begun ? at + 1 : NULL;
}

/* KEY=VALUE KEY='VALUE' ... up to a comma; NULL: that is something else. */
static const char *read_settings(struct pooler_entry *e, const char *at, struct problem *err)
{
    at = skip_blanks(at);
    const char *end = at;
    e->settings = at;
    while (*at && *at != ',') {
        size_t n = strcspn(at, " \t=,'");
        if (!is_setting(at, n) || at[n] != '=') {
            refuse_setting(at, n, err);
            return NULL;
        }

        end = skip_value(at + n + 1);
        if (!end) {
            problem_fact(err, "route_pgbouncer_databases: \"%.*s\" has no value", (int)n, at);
            problem_hint(err, "Use KEY=VALUE without spaces around =, or KEY='VALUE'.");
            return NULL;
        }
        at = skip_blanks(end);
    }
    e->settings_n = (int)(end - e->settings);
    return at;
}

/* NAME, "NAME" or *; its length, and what comes behind it in `after`. */
static size_t read_name(const char **name, const char *at, const char **after)
{
    bool quoted = *at == '"';
    *name = at + quoted;
    size_t n = **name == '*' ? 1 : strspn(*name, LETTERS);
    *after = *name + n + quoted;
    return !quoted || (*name)[n] == '"' ? n : 0;
}

static bool refuse_name(const char *at, struct problem *err)
{
    problem_fact(err, "route_pgbouncer_databases: invalid database name \"%.100s\"", at);
    return problem_hint(err,
                        "Use a comma-separated list of names, each with at most %zu letters, digits, _, - "
                        "and . characters. Use * to match any database.",
                        POOLER_NAME_SIZE - sizeof POOLER_READERS);
}

bool pooler_databases_read(struct pooler_databases *d, const char *list, struct problem *err)
{
    memset(d, 0, sizeof *d);
    for (const char *at = skip_blanks(list), *name, *after;; at = skip_blanks(at + 1)) {
        size_t n = read_name(&name, at, &after);
        if (n == 0 || n + sizeof POOLER_READERS > POOLER_NAME_SIZE || !strchr(" \t,", *after) ||
            is_word(name, n, "pgbouncer"))
            return refuse_name(at, err);

        struct pooler_entry *e = *name == '*' ? &d->other : &d->entries[d->n];
        if (*name == '*')
            d->all = true;
        else if (d->n++ == POOLER_ENTRIES_MAX)
            return refuse_name(at, err);
        snprintf(e->name, sizeof e->name, "%.*s", (int)n, name);

        at = read_settings(e, after, err);
        if (!at)
            return false;
        if (!*at)
            return true;
    }
}

/* ---- the file --------------------------------------------------------------------------------------------------------------- */

static const char FIRST[] = "; pgmesh: term ";

static void put_entry(struct text *t, const struct pooler_entry *e, const struct routing *r,
                      const struct hand_member *primary, const struct hand_member *members, int n)
{
    const char *blank = e->settings_n ? " " : "";
    int used = 0;
    text_put(t, "%s = host=%s port=%u dbname=%s%s%.*s\n%s" POOLER_READERS " = host=", e->name,
             primary->app.host, primary->app.port, e->name, blank, e->settings_n, e->settings, e->name);
    for (int k = 0; k < r->n_replicas; k++) {
        const struct hand_member *m = hand_member_find(members, n, r->replicas[k]);
        if (m && m != primary && m->app.port == primary->app.port)
            text_put(t, "%s%s", used++ ? "," : "", m->app.host);
    }
    text_put(t, "%s port=%u dbname=%s%s%.*s\n", used ? "" : primary->app.host, primary->app.port, e->name,
             blank, e->settings_n, e->settings);
}

size_t pooler_databases_write(char out[static POOLER_DATABASES_SIZE], const struct pooler_databases *d,
                              const struct routing *r, const struct hand_member *members, int n)
{
    const struct hand_member *primary = hand_member_find(members, n, r->primary);
    struct text t = {out, POOLER_DATABASES_SIZE, 0};
    if (!primary)
        return 0;

    text_put(&t,
             "%s%" PRIu64
             ", primary %s\n; Written by pgmesh with every change of route; do not edit.\n[databases]\n",
             FIRST, r->term, primary->name);
    for (int i = 0; i < d->n; i++)
        put_entry(&t, &d->entries[i], r, primary, members, n);

    if (d->all)
        text_put(&t,
                 "* = host=%s port=%u%s%.*s\n"
                 "; Shows pgmesh whether PgBouncer has read this far; nobody can connect to it.\n" POOLER_LAST
                 " = host=%s port=%u dbname=" POOLER_LAST "\n",
                 primary->app.host, primary->app.port, d->other.settings_n ? " " : "", d->other.settings_n,
                 d->other.settings, primary->app.host, primary->app.port);
    return text_length(&t);
}

uint64_t pooler_databases_term(const char *text)
{
    return strncmp(text, FIRST, sizeof FIRST - 1) == 0 ? strtoull(text + sizeof FIRST - 1, NULL, 10) : 0;
}
