/* adopt_host.c: pgmesh config adopt: fits a member directory to the server that its host already has.
 *
 * "pgmesh init" sees only one server.  On the others, each server's own settings replace those that were copied from that one,
 * but not those that the operator has typed or edited.  Every remaining difference is printed. */

#include <errno.h>
#include <grp.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mesh/cli/init/adopt_patroni.h"
#include "mesh/cli/init/adopt.h"
#include "mesh/cli/pgconf/hba.h"
#include "mesh/io/cluster/folder.h"
#include "mesh/io/config/config_line.h"
#include "mesh/io/config/config_quote.h"
#include "mesh/io/config/interlock.h"
#include "mesh/io/storage/foreign_data.h"

#define HTTP_CERT "http.crt"
#define HTTP_KEY  "http.key"

struct host {
    struct folder folder;
    char *node_conf;
    char *patroni, *http_cert,
        *http_key; /* Patroni's configuration, and the files of its REST API; or NULL */
    bool has_own_settings;
    struct plan given, plan; /* the member directory as it came, and as it will be */
    int n_unchanged;         /* So many options at the beginning of `plan` keep their lines in node.conf. */
    bool has_own_rules[BESIDE_COUNT];
    struct adoption adoption;
    struct reading reading;
};

/* ---- reading the member directory ---- */

static const struct plan_value *find_value(const struct plan *p, const char *name)
{
    return plan_find_value(p->common, p->n_common, name);
}

static bool add_value(struct plan *p, const char *name, const char *value, struct problem *err)
{
    return plan_append_value(p->common, &p->n_common, PLAN_COMMON_MAX, name, value) ||
           problem_fact(err, "node.conf has more than %d options", PLAN_COMMON_MAX);
}

static bool read_plan(struct plan *p, const struct host *h, struct problem *err)
{
    struct text_lines lines = {.next = h->node_conf, .end = h->node_conf + strlen(h->node_conf)};
    struct config_line l;

    /* Of the other database servers, only the number matters. */
    for (p->n_members = 0; p->n_members < h->folder.cluster.first.n_databases; p->n_members++)
        p->members[p->n_members].role = ROLE_DATABASE;
    memcpy(p->members[0].name, h->folder.config.member, NAME_SIZE);

    while (text_lines_next(&lines))
        if (config_line_read(&l, lines.line, lines.line_end, CONFIG_LINE_NODE) == CONFIG_LINE_SET &&
            !add_value(p, l.name, l.value, err))
            return false;

    for (enum beside_kind kind = 0; kind < BESIDE_COUNT; kind++) {
        const struct beside_row *row = &beside_rows[kind];
        const struct plan_value *v = find_value(p, row->option);
        const char *path = text("%s/%s", h->folder.config.folder, row->file);
        bool is_used = row->option == NULL || (v != NULL && strcmp(v->value, row->file) == 0);
        if (is_used && access(path, F_OK) == 0 && !extra_files_read(&p->beside, kind, path, err))
            return false;
    }
    return true;
}

/* Tells whether the option and its file are still as "pgmesh init" copied them from the primary. */
static bool is_copied(const struct host *h, const char *option)
{
    const struct plan_value *v = find_value(&h->given, option);
    return v != NULL && strstr(h->node_conf, adopt_mark_option(&h->given, v)) != NULL;
}

/* ---- keeping the server's own settings ---- */

/* A standby with only the stock certificate and rules needs the primary's, to admit its clients after a failover.  Every
 * server gets the parameters that only the primary sets. */
static bool gives_way(const struct host *h, const char *option)
{
    const struct pgconf *before = &h->reading.before;
    enum beside_kind kind = extra_files_find(option);

    if (!h->has_own_settings || !is_copied(h, option) || kind == BESIDE_CONF)
        return false;
    if (kind == BESIDE_HBA || kind == BESIDE_IDENT)
        return h->has_own_rules[kind];
    return kind == BESIDE_COUNT || (pgconf_is_same_value(pgconf_value(before, "ssl", "off"), "on") &&
                                    !extra_files_is_everywhere(pgconf_value(before, "ssl_cert_file", "")));
}

static void drop_copied_options(struct host *h)
{
    for (enum beside_kind kind = BESIDE_HBA; kind <= BESIDE_IDENT; kind++)
        h->has_own_rules[kind] = h->has_own_settings && is_copied(h, beside_rows[kind].option) &&
                                 adopt_has_own_rules(&h->reading, kind);

    for (int i = 0; i < h->given.n_common; i++) {
        const struct plan_value *v = &h->given.common[i];
        enum beside_kind kind = extra_files_find(v->name);
        if (!gives_way(h, v->name))
            h->plan.common[h->n_unchanged++] = *v;
        else if (kind != BESIDE_COUNT)
            extra_files_set(&h->plan.beside, kind, NULL, 0);
    }
    h->plan.n_common = h->n_unchanged;
}

/* pgmesh removes a restore_command from postgresql.auto.conf, and has an option of its own for the delay. */
static bool keep_recovery_settings(struct host *h, struct problem *err)
{
    struct reading *r = &h->reading;
    const char *command = pgconf_value(&r->automatic, "restore_command", NULL);
    const char *delay = pgconf_value(&r->before, "recovery_min_apply_delay", "0");

    if (command != NULL && !pgconf_set(&r->conf, "restore_command", command, "ALTER SYSTEM", 0, err))
        return false;
    if (units_ms(delay, 1) <= 0 || find_value(&h->plan, "delay") != NULL)
        return true;
    return add_value(&h->plan, "delay", units_ms(delay, 0) > 0 ? delay : text("%sms", delay), err);
}

/* An option that the member directory already has takes precedence. */
static bool keep_option(struct host *h, const char *name, const char *value, struct problem *err)
{
    return find_value(&h->plan, name) != NULL || add_value(&h->plan, name, value, err);
}

static bool keep_patroni_tags(struct host *h, struct problem *err)
{
    const char *yaml = h->patroni;
    if (yaml == NULL)
        return true;

    const struct {
        const char *option;
        bool is_off;
    } roles[] = {{"candidate", adopt_patroni_bars(yaml, "nofailover", "failover_priority")},
                 {"confirms", adopt_patroni_bars(yaml, "nosync", "sync_priority")},
                 {"readers", adopt_patroni_is_on(yaml, "noloadbalance")}};

    for (size_t i = 0; i < sizeof roles / sizeof *roles; i++)
        if (roles[i].is_off && !keep_option(h, roles[i].option, "off", err))
            return false;
    return true;
}

static char *read_patroni_file(const struct host *h, const char *key, struct problem *err)
{
    return file_read(adopt_patroni_find_in(h->patroni, "restapi", key), FILE_TEXT | FILE_ANYBODYS,
                     FILE_TEXT_MAX, NULL, err);
}

/* pgmesh-http accepts only a key that belongs to root, so it gets copies of Patroni's files. */
static bool keep_patroni_tls(struct host *h, struct problem *err)
{
    struct problem why = {0};
    if (*adopt_patroni_find_in(h->patroni, "restapi", "certfile") == '\0' ||
        find_value(&h->plan, "http_tls_cert") != NULL)
        return true;

    bool has_keyfile = *adopt_patroni_find_in(h->patroni, "restapi", "keyfile") != '\0';
    h->http_cert = read_patroni_file(h, "certfile", &why);
    if (h->http_cert != NULL)
        h->http_key = read_patroni_file(h, has_keyfile ? "keyfile" : "certfile", &why);
    if (h->http_key == NULL)
        adopt_add_note(&h->adoption,
                       "Copy the certificate and key of Patroni's REST API to " HTTP_CERT " and " HTTP_KEY
                       " in the member directory (%s).",
                       why.fact);
    else
        adopt_add_note(&h->adoption, "The certificate and key of Patroni's REST API are copied to " HTTP_CERT
                                     " and " HTTP_KEY " in the member directory. Renew them there.");

    /* Patroni showed nothing to a client without a certificate, so pgmesh-http shows it only the health checks. */
    bool is_closed = strcmp(adopt_patroni_find_in(h->patroni, "restapi", "verify_client"), "required") == 0;
    return keep_option(h, "http_tls_cert", HTTP_CERT, err) && keep_option(h, "http_tls_key", HTTP_KEY, err) &&
           (!is_closed || keep_option(h, "http_read", "token", err));
}

/* Load balancers go on checking the address of Patroni's REST API. */
static bool keep_patroni_address(struct host *h, struct problem *err)
{
    char address[ADOPT_PATRONI_ADDRESS_SIZE];
    if (h->patroni == NULL)
        return true;

    if (!adopt_patroni_find_address(h->patroni, address))
        adopt_add_note(
            &h->adoption,
            "The address of Patroni's REST API was not found. Set http_listen in node.conf to it.");
    else if (keep_option(h, "http_listen", address, err))
        adopt_add_note(&h->adoption,
                       "Patroni's REST API listens on %s. pgmesh-http will listen on %s (http_listen).",
                       address, find_value(&h->plan, "http_listen")->value);
    else
        return false;
    return keep_patroni_tls(h, err);
}

static void read_patroni(struct host *h)
{
    if (access(text("%s/patroni.dynamic.json", h->adoption.from.data), F_OK) != 0)
        return;

    adopt_note_patroni(&h->adoption);
    h->patroni = adopt_patroni_read_config(h->adoption.from.data);
    if (h->patroni == NULL)
        adopt_add_note(&h->adoption,
                       "Patroni's configuration was not found, so its tags are not kept. If this server has "
                       "any, set its role in node.conf (docs/guides/replication.md#standby-roles). Set "
                       "http_listen there to the address of Patroni's REST API.");
}

/* The mode is in the signed cluster file, so it cannot be kept here. */
static void note_patroni_mode(struct host *h)
{
    if (adopt_patroni_is_strict(h->adoption.from.data) &&
        h->folder.cluster.first.durability != DURABILITY_STRICT)
        adopt_add_note(
            &h->adoption,
            "Patroni has synchronous_mode_strict, but this cluster will acknowledge commits without "
            "a standby. To prevent that, run \"pgmesh durability strict\" once it has started.");
}

static const char *get_file(const struct plan *p, enum beside_kind kind)
{
    return p->beside.files[kind].bytes != NULL ? p->beside.files[kind].bytes : "";
}

/* Makes the file what it was, followed by those of the `own` lines that it lacked. */
static bool extend_file(struct host *h, enum beside_kind kind, const char *own, struct problem *err)
{
    const char *given = get_file(&h->given, kind);
    struct text_lines each = {.next = own, .end = own + strlen(own)};
    char list[400] = "";
    struct text names = {list, sizeof list, 0};
    size_t size = strlen(given) + strlen(own) + 3;
    struct text t = {calloc(1, size), size, 0};
    if (t.at == NULL)
        return problem_fact(err, "out of memory");

    text_put(&t, "%s", given);
    while (text_lines_next(&each)) {
        int n = (int)(each.line_end - each.line);
        const char *name = text("%.*s", (int)strcspn(each.line, " =\n"), each.line);
        if (hba_find_line(given, each.line) != 0)
            continue;

        text_put(&t, "%s%.*s\n", t.used > 0 && t.at[t.used - 1] != '\n' ? "\n" : "", n, each.line);
        if (find_value(&h->plan, text("pg.%s", name)) == NULL)
            text_put(&names, "%s%s", names.used > 0 ? ", " : "", name);
    }
    if (kind != BESIDE_WRITABLE && names.used > 0)
        adopt_add_note(&h->adoption, "This server keeps its own values in the member's %s: %s.",
                       beside_rows[kind].file, list);
    extra_files_set(&h->plan.beside, kind, t.at, t.used);
    return true;
}

static bool merge_file(struct host *h, enum beside_kind kind, struct problem *err)
{
    const struct beside_row *row = &beside_rows[kind];
    const char *own = get_file(&h->plan, kind);
    bool is_rules = kind == BESIDE_HBA || kind == BESIDE_IDENT;
    bool may_change = is_rules ? h->has_own_rules[kind] : is_copied(h, row->option);

    if (find_value(&h->given, row->option) != NULL && !may_change)
        return extend_file(h, kind, "", err);
    if (!is_rules)
        return extend_file(h, kind, own, err);

    if (h->has_own_rules[kind])
        adopt_add_note(&h->adoption, "This server keeps its own %s, in the %s directory.", row->file,
                       own[0] != '\0' ? "member" : "data");
    return true;
}

/* The other members know the port from the signed cluster file, so it cannot be kept here. */
static bool check_port(const struct host *h, struct problem *err)
{
    const char *port = pgconf_value(&h->reading.before, "port", "5432");
    if (find_value(&h->given, "pg_port") != NULL || strcmp(port, "5432") == 0)
        return true;

    problem_fact(err, "PostgreSQL would move from port %s to 5432", port);
    return problem_hint(
        err,
        "To keep the port, run \"pgmesh init\" again with pg_port=%s in the --member option of %s. "
        "To accept the change, add \"pg_port = 5432\" to its node.conf.",
        port, h->folder.config.member);
}

static bool keep_own_settings(struct host *h, struct problem *err)
{
    static const enum beside_kind merged[] = {BESIDE_HBA, BESIDE_IDENT, BESIDE_CONF, BESIDE_ENVIRONMENT,
                                              BESIDE_WRITABLE};
    bool is_standby = access(text("%s/standby.signal", h->adoption.from.data), F_OK) == 0;

    if ((is_standby && (!keep_recovery_settings(h, err) || !keep_patroni_tags(h, err))) ||
        !adopt_take_settings(&h->reading, err))
        return false;

    for (int i = h->n_unchanged; i < h->plan.n_common; i++) {
        const struct plan_value *v = &h->plan.common[i], *given = find_value(&h->given, v->name);
        bool is_merged = text_choice("pg_conf_file|pg_hba_file|pg_ident_file", v->name) >= 0;
        if (!is_merged && (given == NULL || strcmp(given->value, v->value) != 0))
            adopt_add_note(&h->adoption, "This server keeps its own %s = %s, in node.conf.", v->name,
                           v->value);
    }
    for (size_t i = 0; i < sizeof merged / sizeof *merged; i++)
        if (!merge_file(h, merged[i], err))
            return false;
    return true;
}

/* ---- writing the member directory ---- */

static bool is_named_by_unchanged_option(const struct host *h, const char *file)
{
    for (int i = 0; i < h->n_unchanged; i++)
        if (strcmp(h->plan.common[i].value, file) == 0)
            return true;
    return false;
}

/* A copy that is no longer used must go: it may be the primary's private key, and would hide a file of the data directory. */
static bool write_file(const struct host *h, enum beside_kind kind, struct problem *err)
{
    const struct config *c = &h->folder.config;
    const char *path = text("%s/%s", c->folder, beside_rows[kind].file);

    if (plan_has_beside(&h->plan, h->reading.self, kind)) {
        bool is_missing = beside_rows[kind].option != NULL && access(path, F_OK) != 0;
        bool differs = strcmp(get_file(&h->plan, kind), get_file(&h->given, kind)) != 0;
        bool is_taken = find_value(&h->given, beside_rows[kind].option) == NULL;
        return !(differs || (is_missing && is_taken)) ||
               extra_files_write(&h->plan.beside, kind, c->folder, c->user, err);
    }
    if (h->given.beside.files[kind].bytes == NULL || is_named_by_unchanged_option(h, beside_rows[kind].file))
        return true;
    return unlink(path) == 0 || problem_fact(err, "could not remove \"%s\": %s", path, strerror(errno));
}

static bool write_node_conf(const struct host *h, struct problem *err)
{
    struct text_lines lines = {.next = h->node_conf, .end = h->node_conf + strlen(h->node_conf)};
    struct config_line l;
    struct stat st;
    const char *path = h->folder.config.file;
    size_t size = strlen(h->node_conf) + 2 * sizeof h->plan.common;
    struct text t = {malloc(size), size, 0};
    if (t.at == NULL)
        return problem_fact(err, "out of memory");

    while (text_lines_next(&lines))
        if (config_line_read(&l, lines.line, lines.line_end, CONFIG_LINE_NODE) != CONFIG_LINE_SET ||
            !gives_way(h, l.name))
            text_put(&t, "%.*s\n", (int)(lines.line_end - lines.line), lines.line);

    if (h->plan.n_common > h->n_unchanged)
        text_put(&t, "\n# From the server that was adopted on this host\n");
    for (int i = h->n_unchanged; i < h->plan.n_common; i++)
        config_quote_put(&t, QUOTE_PGMESH, h->plan.common[i].name, h->plan.common[i].value);

    bool is_written = stat(path, &st) == 0 && file_replace(path, t.at, t.used, st.st_mode & 0777, NULL) &&
                      chown(path, st.st_uid, st.st_gid) == 0;
    if (!is_written)
        problem_fact(err, "could not write \"%s\": %s", path, strerror(errno));
    free(t.at);
    return is_written;
}

/* Patroni allows the key in the certificate's file, so both copies are secret. */
static bool write_secret(const struct host *h, const char *name, const char *pem, struct problem *err)
{
    return file_replace(text("%s/%s", h->folder.config.folder, name), pem, strlen(pem), 0600, err);
}

static bool write_directory(const struct host *h, struct problem *err)
{
    for (enum beside_kind kind = 0; h->has_own_settings && kind < BESIDE_COUNT; kind++)
        if (!write_file(h, kind, err))
            return false;

    if (h->http_key != NULL &&
        (!write_secret(h, HTTP_CERT, h->http_cert, err) || !write_secret(h, HTTP_KEY, h->http_key, err)))
        return false;

    bool is_unchanged = !h->has_own_settings && h->plan.n_common == h->n_unchanged;
    return is_unchanged || write_node_conf(h, err);
}

/* ---- the command ---- */

/* "pgmesh init" may have read this very server.  A stopped standby may be a copy that never ran with this host's files. */
static bool has_own_settings(const struct host *h)
{
    const struct cluster *c = &h->folder.cluster;

    if (strcmp(cluster_member_name(c, c->first.primary), h->folder.config.member) == 0)
        return strstr(h->node_conf, FOREIGN_DATA_COMMENT) == NULL;
    return h->adoption.from.pid != 0;
}

/* PostgreSQL's user can make its configuration name any file, so root reads it with that user's permissions. */
static bool run_as_owner(bool (*step)(struct host *, struct problem *), struct host *h, struct problem *err)
{
    const char *name = h->folder.config.user;
    const struct passwd *user = getpwnam(name);
    if (geteuid() != 0)
        return step(h, err);

    if (user == NULL || initgroups(name, user->pw_gid) != 0 || setegid(user->pw_gid) != 0 ||
        seteuid(user->pw_uid) != 0)
        return problem_fact(err, "could not become user \"%s\"", name);

    bool good = step(h, err);
    return (seteuid(0) == 0 && setegid(getgid()) == 0) ? good
                                                       : problem_fact(err, "could not become root again");
}

static bool read_server(struct host *h, struct problem *err)
{
    note_patroni_mode(h);
    read_patroni(h);
    if (!adopt_read_files(&h->reading, err))
        return false;

    h->has_own_settings = has_own_settings(h);
    drop_copied_options(h);
    if (h->has_own_settings && (!check_port(h, err) || !keep_own_settings(h, err)))
        return false;
    return keep_patroni_address(h, err);
}

/* The agent looks after a postgresql.conf in the data directory, and pgmesh-member after Debian's. */
static void prepare_interlock(struct host *h)
{
    const struct adopt_found *f = &h->adoption.from;
    struct problem why = {0};

    if (f->debian || adopt_is_same_file(f->conf, text("%s/postgresql.conf", f->data)))
        return;
    if (!interlock_include(f->conf, h->folder.config.data_dir, &why))
        adopt_add_note(&h->adoption, "Remove %s after the adoption, or it can start a second primary (%s).",
                       f->conf, why.fact);
}

static bool finish_server(struct host *h, struct problem *err)
{
    if (!adopt_compare(&h->reading, h->folder.config.folder, err))
        return false;
    prepare_interlock(h);
    return true;
}

static bool fit_directory(struct host *h, struct problem *err)
{
    h->adoption.keeps_paths = true;
    h->reading = (struct reading){.a = &h->adoption, .p = &h->plan, .self = &h->plan.members[0]};
    h->node_conf = file_read(h->folder.config.file, FILE_TEXT | FILE_ANYBODYS, FILE_TEXT_MAX, NULL, err);
    if (h->node_conf == NULL || !read_plan(&h->given, h, err) || !read_plan(&h->plan, h, err))
        return false;

    adopt_ask_server(&h->reading);
    return run_as_owner(read_server, h, err) && write_directory(h, err) &&
           run_as_owner(finish_server, h, err);
}

int adopt_host(struct inspect *x)
{
    static struct host h;
    struct problem err = {0};
    int code = EXIT_OK;
    if (!args_collect(x, 2, &code))
        return code;
    if (x->n_words != 2)
        return usage(x, "\"config adopt\" takes exactly one file", "Use \"config adopt DIR/node.conf\".");

    keys_begin();
    if (!folder_peek(&h.folder, x->words[1], &err))
        return output_problem(&x->out, EXIT_REFUSED, &err);
    if (h.folder.config.bootstrap != CONFIG_BOOTSTRAP_ADOPT ||
        !adopt_find_at(&h.adoption.from, h.folder.config.data_dir)) {
        output_json(&x->out, json_pack("{s:n}", "adopted"));
        return EXIT_OK;
    }

    if (fit_directory(&h, &err)) {
        output_json(&x->out, json_pack("{s:o}", "adopted", adopt_json(&h.adoption)));
        output_text(&x->out, 2, "%s adopts the server in %s.", h.folder.config.member, h.adoption.from.data);
        adopt_tell_changes(&x->out, &h.adoption);
    } else {
        code = output_problem(&x->out, EXIT_REFUSED, &err);
    }

    adopt_close_reading(&h.reading);
    extra_files_close(&h.given.beside);
    extra_files_close(&h.plan.beside);
    free(h.node_conf);
    free(h.patroni);
    free(h.http_cert);
    free(h.http_key);
    return code;
}
