/* adopt.c: see adopt.h. */
#include "mesh/cli/init/adopt.h"

#include <limits.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mesh/cli/pgconf/hba.h"
#include "mesh/io/storage/foreign_data.h"
#include "mesh/io/system/pg_install.h"
#include "mesh/io/util/text.h"
#include "mesh/io/cluster/listen_check.h"
#include "mesh/wire/sign.h"

/* ---- which one ------------------------------------------------------------------------------------------------------ */

static bool is_wanted(const struct adopt_found *f, const char *wanted)
{
    return strcmp(f->name, wanted) == 0 || (wanted[0] == '/' && adopt_is_same_file(f->data, wanted));
}

static const char *list_names(const struct adopt_found *found, int n)
{
    char names[600] = "";
    size_t used = 0;
    for (int i = 0; i < n && used < sizeof names; i++)
        used += (size_t)snprintf(names + used, sizeof names - used, "%s%s%s", i ? ", " : "", found[i].name,
                                 found[i].pid ? "" : " (stopped)");
    return text("%s", names);
}

bool adopt_choose(struct adoption *a, const char *wanted, struct problem *err)
{
    static struct adopt_found found[ADOPT_FOUND_MAX];
    int n = adopt_find(found), chosen = n == 1 && wanted == NULL ? 0 : -1;
    for (int i = 0; wanted != NULL && i < n; i++)
        if (is_wanted(&found[i], wanted))
            chosen = i;
    if (chosen >= 0) {
        *a = (struct adoption){.from = found[chosen]};
        return true;
    }

    if (n == 0) {
        problem_fact(err, "could not find a PostgreSQL server to adopt on this host");
        problem_detail(err, "pgmesh looked for Debian's clusters in /etc/postgresql, for PGDG's in "
                            "/var/lib/pgsql, and for running servers.");
        return problem_hint(err, "Run this as root on the database server's host, or start the server.");
    }
    problem_fact(err,
                 wanted ? "could not find PostgreSQL server \"%s\" on this host"
                        : "there are several PostgreSQL servers on this host%s",
                 wanted ? wanted : "");
    problem_detail(err, "Found: %s.", list_names(found, n));
    return problem_hint(err, "Specify the server to adopt, for example: --adopt %s", found[0].name);
}

static const struct plan_member *find_primary(const struct plan *p)
{
    if (p->primary != NULL)
        return plan_find(p, p->primary);
    for (int i = 0; i < p->n_members; i++)
        if (p->members[i].role == ROLE_DATABASE)
            return &p->members[i];
    return NULL;
}

static bool find_local_server(struct adopt_found *f, const struct plan *p, const struct plan_member *m)
{
    const char *data = m != NULL && m->role == ROLE_DATABASE ? plan_value(p, m, "data_dir") : NULL;
    return data != NULL && listen_check_is_assigned(m->mesh[0].host) && adopt_find_at(f, data);
}

bool adopt_choose_planned(struct adoption *a, const struct plan *p)
{
    struct adopt_found found;
    if (!find_local_server(&found, p, find_primary(p)))
        return false;

    /* Scripts for this layout expect each host to have its own certificate, and the default data directory. */
    *a = (struct adoption){.from = found,
                           .keeps_paths = access(text("%s/postgresql.conf", found.data), F_OK) == 0};
    return true;
}

/* ---- what is refused ------------------------------------------------------------------------------------------------ */

/* The value in force; NULL: nobody has set it. */
static const char *in_force(const struct reading *r, const char *name)
{
    return pgconf_value(&r->before, name, NULL);
}

/* Where the members need more of them than this, node.conf's value is raised. */
static bool is_raised(const char *name)
{
    return strcmp(name, "max_wal_senders") == 0 || strcmp(name, "max_replication_slots") == 0;
}

static bool is_minimal(const char *name, const char *value)
{
    return strcmp(name, "wal_level") == 0 && strcasecmp(value, "minimal") == 0;
}

/* That counts more than all that pgmesh writes. */
static bool check_altered(const struct reading *r, struct problem *err)
{
    for (int i = 0; i < r->automatic.n; i++) {
        const struct pgconf_setting *s = &r->automatic.settings[i];
        if (is_minimal(s->name, s->value))
            problem_fact(err, "ALTER SYSTEM has set wal_level to minimal: standbys would not be able to "
                              "replicate");
        else if (adopt_raise_value(r, s->name, s->value) != NULL)
            problem_fact(err, "ALTER SYSTEM has set %s to %s, but this cluster needs %s", s->name, s->value,
                         adopt_raise_value(r, s->name, s->value));
        else
            continue;
        problem_detail(err, "ALTER SYSTEM overrides every configuration file.");
        return problem_hint(err, "Reset the parameter (no restart is needed): ALTER SYSTEM RESET %s",
                            s->name);
    }
    return true;
}

/* ---- what is taken over ------------------------------------------------------------------------------------------------ */

static bool put_value(struct plan_value *values, int *n, int max, const char *name, const char *value,
                      struct problem *err)
{
    if (plan_find_value(values, *n, name) != NULL)
        return true; /* what was typed counts more */
    if (*n < max && strlen(value) >= sizeof values->value)
        return problem_fact(err, "--adopt: the value of %s is too long", name);
    return plan_append_value(values, n, max, name, value) ||
           problem_fact(err, "--adopt: more than %d options of node.conf are set", max);
}

static bool put_common(struct reading *r, const char *name, const char *value, struct problem *err)
{
    return put_value(r->p->common, &r->p->n_common, PLAN_COMMON_MAX, name, value, err);
}

static bool put_own(struct plan_member *m, const char *name, const char *value, struct problem *err)
{
    return put_value(m->values, &m->n_values, PLAN_VALUES_MAX, name, value, err);
}

/* A certificate or key outside of the data directory: the others get a copy, this host goes on with the file that is renewed here. */
static bool take_certificate(struct reading *r, enum beside_kind kind, const char *path, struct problem *err)
{
    const char *option = beside_rows[kind].option;
    if (r->a->keeps_paths || path[0] != '/' || extra_files_is_everywhere(path) || access(path, F_OK) != 0)
        return put_common(r, option, path, err);
    if (!extra_files_read(&r->p->beside, kind, path, err))
        return false;
    adopt_add_note(r->a,
                   "%s is copied to the other database servers. When you renew it, also update "
                   "/etc/pgmesh/MEMBER/%s on those servers.",
                   path, beside_rows[kind].file);
    return put_own(r->self, option, path, err) && put_common(r, option, beside_rows[kind].file, err);
}

static bool is_left_out(const char *name)
{
    return text_choice("external_pid_file|data_directory|config_file|hba_file|ident_file", name) >= 0 ||
           config_owns(name);
}

/* What is in the data directory is read there, and goes to the others with the data; a link does not. */
static bool goes_with_data(const struct reading *r, const char *path)
{
    char file[PATH_MAX], data[PATH_MAX];
    size_t n = realpath(r->a->from.data, data) != NULL ? strlen(data) : 0;
    return n > 0 && realpath(path, file) != NULL && strncmp(file, data, n) == 0 && file[n] == '/';
}

static bool take_parameter(struct reading *r, const struct pgconf_setting *s, struct problem *err)
{
    const char *option = text("pg.%s", s->name);
    enum beside_kind kind = extra_files_find(option);
    bool names_file = kind != BESIDE_COUNT && s->value[0] != '\0', minimal = is_minimal(s->name, s->value);
    char primarys[PGCONF_VALUE_SIZE];
    bool changes =
        adopt_raise_value(r, s->name, s->value) != NULL ||
        (names_file && s->value[0] == '/' && !r->a->keeps_paths) ||
        pgconf_find_in_text(primarys, sizeof primarys, r->p->beside.files[BESIDE_CONF].bytes, s->name);
    if (is_left_out(s->name) || (goes_with_data(r, s->file) && !changes))
        return true;
    if (minimal) { /* behind the data directory's own postgresql.conf */
        // NOLINTNEXTLINE(*.Stream): The caller has checked it.
        fputs("wal_level = 'replica'\n", r->lines);
        return true;
    }

    r->a->n_parameters++;
    if (names_file)
        return take_certificate(r, kind, s->value, err);
    if (is_raised(s->name))
        return put_common(r, option, s->value, err);
    pgconf_write(r->lines, s);
    return true;
}

/* Into a file that "pgmesh set" counts more than, as it would not count more than node.conf. */
static bool take_parameters(struct reading *r, struct problem *err)
{
    char *lines = NULL;
    size_t n = 0;
    r->lines = open_memstream(&lines, &n);
    bool good = r->lines != NULL || problem_fact(err, "out of memory");
    for (int i = 0; good && i < r->conf.n; i++)
        good = take_parameter(r, &r->conf.settings[i], err);
    if (r->lines != NULL)
        fclose(r->lines);

    if (!good || n == 0) {
        free(lines);
        return good;
    }
    extra_files_set(&r->p->beside, BESIDE_CONF, lines, n);
    return put_common(r, beside_rows[BESIDE_CONF].option, beside_rows[BESIDE_CONF].file, err);
}

/* A pg_hba.conf in the data directory is read behind these lines, and was not in force before: it must let nobody in. */
static char *end_hba(char *lines, size_t *n)
{
    static const char end[] = ADOPT_HBA_END ADOPT_HBA_REJECTS;
    char *whole = realloc(lines, *n + sizeof end);
    if (whole == NULL)
        return lines;
    memcpy(whole + *n, end, sizeof end);
    *n += sizeof end - 1;
    return whole;
}

/* pg_hba.conf or pg_ident.conf, by the parameter that names it; else beside postgresql.conf.  One in the data directory stays there. */
static bool take_access(struct reading *r, enum beside_kind kind, struct problem *err)
{
    char path[FILE_PATH_SIZE], own[FILE_PATH_SIZE];
    size_t n;
    if (!adopt_find_rules(path, r, kind, err))
        return false;
    if (!file_path(own, r->a->from.data, beside_rows[kind].file))
        return problem_fact(err, "the path of %s is too long", beside_rows[kind].file);

    const char *base = strrchr(path, '/');
    bool is_own = base != NULL && strcmp(base + 1, beside_rows[kind].file) == 0 &&
                  is_wanted(&r->a->from, text("%.*s", (int)(base - path), path));
    if (is_own || access(path, F_OK) != 0)
        return true;

    char *lines = hba_read(path, &n, err);
    if (lines == NULL)
        return false;
    if (kind == BESIDE_HBA && access(own, F_OK) == 0)
        lines = end_hba(lines, &n);
    extra_files_set(&r->p->beside, kind, lines, n);

    if (kind == BESIDE_HBA)
        adopt_add_note(
            r->a,
            "%s is no longer read once pgmesh manages the server. Edit /etc/pgmesh/MEMBER/%s on each "
            "database server instead, and reload "
            "the service.",
            path, beside_rows[kind].file);
    return put_common(r, beside_rows[kind].option, beside_rows[kind].file, err);
}

/* ---- where it is ------------------------------------------------------------------------------------------------------- */

static bool take_data(struct reading *r, struct problem *err)
{
    const struct adopt_found *f = &r->a->from;
    const char *data = plan_value(r->p, r->self, "data_dir");
    int version = pg_install_version_of(f->data);
    char signal[FILE_PATH_SIZE];

    if (data != NULL && !is_wanted(f, data)) {
        problem_fact(err, "%s: data_dir %s is not the data directory of the server to adopt", r->self->where,
                     data);
        return problem_detail(err, "The data directory of %s is %s. Set data_dir to that path, or omit it.",
                              f->name, f->data);
    }

    if (version == 0)
        return problem_fact(err, "\"%s\" is not a data directory, or cannot be read", f->data);
    if (version < INSTALLED_OLDEST) {
        problem_fact(err, "cannot adopt %s: it runs PostgreSQL %d", f->name, version);
        return problem_hint(err,
                            "pgmesh requires version %d or later. Upgrade the server with pg_upgrade "
                            "first.",
                            INSTALLED_OLDEST);
    }
    const char *untested = plan_value_or_default(r->p, r->self, "pg_allow_untested");
    bool allowed = false;
    if (!(text_on_off(&allowed, untested) && allowed) &&
        !pg_install_check_tested(version, "add --set pg_allow_untested=on", err))
        return false;

    if (file_path(signal, f->data, "standby.signal") && access(signal, F_OK) == 0) {
        problem_fact(err, "cannot adopt %s: it is a standby", f->name);
        return problem_hint(err, "Run this command on the primary's host.");
    }

    if (!r->a->keeps_paths && !put_own(r->self, "data_dir", f->data, err))
        return false;
    r->p->adopted_id = foreign_data_read_id(f->data);

    bool shared = false;
    for (int i = 0; r->p->cluster != NULL && !r->a->keeps_paths && i < r->p->n_members; i++) {
        struct plan_member *m = &r->p->members[i];
        if (m->role != ROLE_DATABASE || plan_value(r->p, m, "data_dir") != NULL)
            continue;
        /* Backup tools and scripts expect one path on all hosts.  On this host it is taken. */
        bool here = listen_check_is_assigned(m->mesh[0].host);
        char beside[FILE_PATH_SIZE];
        pg_install_data_dir(beside, version, r->p->cluster);
        if (!put_own(m, "data_dir", here ? beside : f->data, err))
            return false;
        shared = shared || !here;
    }

    if (shared)
        adopt_add_note(
            r->a,
            "The other database servers also use the directory %s. It must be empty or absent on their hosts%s.",
            f->data,
            f->debian ? ": if Debian has created a cluster there, remove it with pg_dropcluster" : "");
    return true;
}

/* The service has a /tmp of its own: nobody would find the socket there. */
static bool take_socket(struct reading *r, struct problem *err)
{
    struct adopt_found *f = &r->a->from;
    const char *sockets = in_force(r, "unix_socket_directories");
    if (sockets == NULL || sockets[0] != '/')
        return true;
    const char *first = text("%.*s", (int)strcspn(sockets, ", "), sockets);
    bool hidden =
        strncmp(text("%s/", first), "/tmp/", 5) == 0 || strncmp(text("%s/", first), "/var/tmp/", 9) == 0;
    if (hidden)
        first = "/var/run/postgresql";
    snprintf(f->socket, sizeof f->socket, "%s", first);
    return strcmp(first, "/var/run/postgresql") == 0 || strcmp(first, "/run/postgresql") == 0 ||
           put_common(r, "socket_dir", first, err);
}

/* The same for all databases, but for those whose port was typed. */
static bool take_port(struct plan *p, const char *now, struct problem *err)
{
    for (int i = 0; i < p->n_members; i++) {
        struct plan_member *m = &p->members[i];
        bool typed = plan_value(p, m, "pg_port") != NULL || m->pg[0].port != 0;
        if (m->role == ROLE_DATABASE && !typed && strcmp(now, config_find_option("pg_port")->fallback) != 0 &&
            !put_own(m, "pg_port", now, err))
            return false;
    }
    return true;
}

bool adopt_take_local_port(struct plan *p, struct problem *err)
{
    struct adopt_found found;
    for (int i = 0; i < p->n_members; i++)
        if (p->members[i].pg[0].port == 0 && plan_value(p, &p->members[i], "pg_port") == NULL &&
            find_local_server(&found, p, &p->members[i]) && found.port[0] != '\0' &&
            strcmp(found.port, config_find_option("pg_port")->fallback) != 0) {
            plan_warn(p,
                      text("assuming that the other servers use port %s, like the standby on this host",
                           found.port),
                      "Otherwise add pg_port=PORT to their --member options.");
            return take_port(p, found.port, err);
        }
    return true;
}

/* Programs outside of the packages' places, the owner of the data, and the port. */
static bool take_server(struct reading *r, struct problem *err)
{
    const struct adopt_found *f = &r->a->from;
    char programs[FILE_PATH_SIZE];
    struct stat st;
    const struct passwd *owner = stat(f->data, &st) == 0 ? getpwuid(st.st_uid) : NULL;
    if (owner != NULL && strcmp(owner->pw_name, config_find_option("user")->fallback) != 0 &&
        !put_common(r, "user", owner->pw_name, err))
        return false;
    if (f->pid != 0 && !pg_install_programs(programs, "auto", f->data) &&
        !put_common(r, "bin_dir", f->programs, err))
        return false;
    return take_port(r->p, pgconf_value(&r->before, "port", "5432"), err);
}

/* ---- the whole --------------------------------------------------------------------------------------------------------- */

/* What goes with the data names files that do not: PostgreSQL would not start elsewhere. */
static void note_files(struct reading *r)
{
    const char *before = "";
    for (int i = 0; goes_with_data(r, r->a->from.conf) && i < r->conf.n; i++) {
        const struct pgconf_setting *s = &r->conf.settings[i];
        if (s->line > 0 && strcmp(s->file, before) != 0 && !goes_with_data(r, s->file))
            adopt_add_note(r->a, "%s is included by %s, so it must exist on every database server.", s->file,
                           r->a->from.conf);
        before = s->file;
        if (r->a->keeps_paths && extra_files_find(text("pg.%s", s->name)) != BESIDE_COUNT &&
            s->value[0] == '/' && !extra_files_is_everywhere(s->value))
            adopt_add_note(r->a, "%s is not copied, so a server that is cloned needs a file at that path.",
                           s->value);
    }
    for (int i = 0; i < r->automatic.n; i++) {
        const struct pgconf_setting *s = &r->automatic.settings[i];
        if (extra_files_find(text("pg.%s", s->name)) != BESIDE_COUNT && s->value[0] == '/' &&
            !extra_files_is_everywhere(s->value))
            adopt_add_note(r->a,
                           "ALTER SYSTEM has set %s to %s. That file must exist on every database server.",
                           s->name, s->value);
    }
}

static void note_host(struct reading *r)
{
    struct adoption *a = r->a;
    const char *collector = in_force(r, "logging_collector"),
               *libraries = in_force(r, "shared_preload_libraries");
    if (collector == NULL || !pgconf_is_same_value(collector, "on"))
        adopt_add_note(a, "PostgreSQL's log will be /var/lib/pgmesh/%s/postgresql.log%s.", r->self->name,
                       a->from.debian ? ", which is a link to its current log in /var/log/postgresql" : "");
    if (libraries != NULL && libraries[0] != '\0')
        adopt_add_note(a, "Every database server needs the packages for shared_preload_libraries: %s.",
                       libraries);
    if (a->from.debian)
        adopt_add_note(
            a,
            "Debian's service will no longer start %s at boot. \"pgmesh-member add\" disables that "
            "automatic start, and shows "
            "how to undo that.",
            a->from.name);
}

bool adopt_take_settings(struct reading *r, struct problem *err)
{
    return check_altered(r, err) && take_socket(r, err) && take_parameters(r, err) &&
           take_access(r, BESIDE_HBA, err) && take_access(r, BESIDE_IDENT, err) &&
           adopt_find_dirs(r->a, r->p, &r->conf, &r->automatic, err);
}

const char *adopt_mark_option(const struct plan *p, const struct plan_value *v)
{
    uint8_t hash[HASH_SIZE];
    enum beside_kind kind = extra_files_find(v->name);

    if (kind != BESIDE_COUNT && p->beside.files[kind].bytes != NULL &&
        strcmp(v->value, beside_rows[kind].file) == 0)
        sign_hash(hash, (const uint8_t *)p->beside.files[kind].bytes, p->beside.files[kind].n);
    else
        sign_hash(hash, (const uint8_t *)v->value, strlen(v->value));
    return text(" %s:%02x%02x%02x", v->name, hash[0], hash[1], hash[2]);
}

static bool take_all(struct reading *r, struct problem *err)
{
    const struct adopt_found *f = &r->a->from;
    struct text marks = {r->p->adopted_options, sizeof r->p->adopted_options, 0};
    adopt_ask_server(r);
    if (!adopt_read_files(r, err) || !take_data(r, err) || !take_server(r, err))
        return false;

    int first_taken = r->p->n_common;
    /* The member directory does not exist yet, so no relative path leads to a file. */
    if (!adopt_take_settings(r, err) || !adopt_compare(r, "/nonexistent", err))
        return false;
    for (int i = first_taken; i < r->p->n_common; i++)
        text_put(&marks, "%s", adopt_mark_option(r->p, &r->p->common[i]));

    note_files(r);
    note_host(r);
    const char *tls =
        adopt_tls_note(r->p, r->self, f->data, in_force(r, "ssl"), in_force(r, "ssl_cert_file"));
    if (tls != NULL)
        adopt_add_note(r->a, "%s", tls);
    return true;
}

bool adopt_take(struct adoption *a, struct plan *p, struct problem *err)
{
    struct reading r = {.a = a, .p = p, .self = (struct plan_member *)find_primary(p)};
    if (r.self == NULL)
        return true; /* the plan is refused for that */
    if (!listen_check_is_assigned(r.self->mesh[0].host)) {
        problem_fact(err, "%s: the address of %s does not belong to this host", r.self->where, r.self->name);
        problem_detail(err, "%s runs on this host and will become the first primary.", a->from.name);
        return problem_hint(
            err, "Specify this host's address for the first database server in --member, or choose "
                 "another member with "
                 "--primary.");
    }

    p->bootstrap = CONFIG_BOOTSTRAP_ADOPT;
    bool good = take_all(&r, err);
    adopt_close_reading(&r);
    if (!good && geteuid() != 0 && err->hint[0] == '\0')
        problem_hint(err, "Run this command as root, so that it can read PostgreSQL's configuration.");
    return good;
}
