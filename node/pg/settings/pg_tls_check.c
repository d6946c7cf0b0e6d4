#include "node/pg/settings/pg_tls_check.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "mesh/io/system/log.h"
#include "node/pg/state/hand_state.h"
#include "node/pg/server/pg_conn.h"
#include "node/pg/settings/pg_requirements.h"
#include "node/pg/server/pg_run.h"
#include "node/connect/pg_tls.h"
#include "node/connect/pg_tls_cert.h"

enum {
    PEER_MS = 2000,
    NAMES_SIZE = 300,
    CONNINFO_MAX = 1023 /* PostgreSQL silently truncates a longer primary_conninfo */
};

/* The certificate files that PostgreSQL would use. */
struct files {
    char cert[FILE_PATH_SIZE], ca[FILE_PATH_SIZE]; /* "" if unset */
};

static bool ask_setting(struct hand *h, const char *folder, const char *parameter, struct pg_run *r,
                        struct problem *err)
{
    if (pg_requirements_ask(h, folder, parameter, r))
        return true;
    problem_fact(err, "could not check the certificates, because \"postgres -C %s\" failed or took too long",
                 parameter);
    return problem_hint(err, "Check the host's load and free memory, and try again.");
}

static bool ask_path(char out[static FILE_PATH_SIZE], struct hand *h, const char *folder,
                     const char *parameter, struct pg_run *r, struct problem *err)
{
    if (!ask_setting(h, folder, parameter, r, err))
        return false;
    if (pg_run_ends_empty(r) || !file_path(out, folder, pg_run_last_line(r)))
        out[0] = '\0';
    return true;
}

/* Adds a HINT with the pg_tls_names setting that would match the certificate's own name. */
static void propose_name(const char *member, const char *names, struct problem *err)
{
    size_t own = strlen(member), first = strcspn(names, " ");
    if (strncmp(names, member, own) == 0 && names[own] == '.')
        problem_hint(
            err,
            "If the certificates of all servers are named after their member in the same domain, set "
            "pg_tls_names = %%m%.*s on all of them.",
            (int)(first - own), names + own);
    else
        problem_hint(
            err,
            "Set pg_tls_names = %s:%.*s on all database servers, and add a MEMBER:NAME entry for each "
            "other server.",
            member, (int)first, names);
}

/* Checks that the certificate is valid for the name under which others connect to `host`. */
static bool check_name(struct hand *h, const char *cert, const char *host, struct problem *err)
{
    const char *member = h->config->member;
    char name[ADDRESS_HOST_SIZE], names[NAMES_SIZE];
    pg_tls_name(name, h->config, member, host);
    if (pg_tls_cert_is_for(cert, name, names, sizeof names))
        return true;
    problem_fact(err, "certificate \"%s\" is not valid for %s, which the other database servers connect to",
                 cert, name);
    if (names[0]) {
        problem_detail(err, "It was issued for %s.", names);
        propose_name(member, names, err);
    }
    return false;
}

bool pg_tls_check_server(struct hand *h, const char *cert, struct problem *err)
{
    const struct hand_member *self = hand_member(h, h->setup.self);
    if (!pg_tls_cert_verify(cert, h->config->pg_tls_ca, PG_TLS_SERVER, err))
        return err->hint[0] == '\0'
                   ? problem_hint(
                         err,
                         "This is PostgreSQL's server certificate (pg.ssl_cert_file), so no standby could "
                         "replicate from this server.")
                   : false;
    for (unsigned way = 0; self && way < PG_ADDRESSES_MAX && hand_member_at(self, way)->host[0]; way++)
        if (!check_name(h, cert, hand_member_at(self, way)->host, err))
            return false;
    return true;
}

bool pg_tls_check_applications(struct hand *h, const char *cert, struct problem *err)
{
    const struct hand_member *self = hand_member(h, h->setup.self);
    char name[ADDRESS_HOST_SIZE], names[NAMES_SIZE];
    if (!self || !self->app.host[0])
        return true;
    pg_tls_name(name, h->config, h->config->member, self->app.host);
    if (pg_tls_cert_is_for(cert, name, names, sizeof names))
        return true;
    problem_fact(err, "certificate \"%s\" is not valid for %s, which applications connect to", cert, name);
    if (names[0])
        problem_detail(err, "It was issued for %s.", names);
    return problem_hint(
        err, "Applications with sslmode=verify-full cannot connect. Reissue the certificate with that "
             "address added.");
}

/* Tells whether libpq and PostgreSQL would refuse the key file because of its permissions. */
static bool is_open_to_others(const char *key)
{
    struct stat s;
    return stat(key, &s) == 0 &&
           (s.st_mode & (s.st_uid == 0 ? S_IWGRP | S_IXGRP | S_IRWXO : S_IRWXG | S_IRWXO));
}

bool pg_tls_check_server_key(const struct hand *h, const char *key)
{
    struct stat s;
    return stat(key, &s) == 0 && (s.st_uid == h->uid || s.st_uid == 0) && !is_open_to_others(key);
}

static bool check_client(const struct config *c, const struct files *f, struct problem *err)
{
    if (!pg_tls_by_certificate(c))
        return true;
    if (!pg_tls_cert_fits(c->pg_tls_cert, c->pg_tls_key, err))
        return problem_hint(err, "User \"%s\" must be able to read the files in pg_tls_cert and pg_tls_key.",
                            c->user);
    if (is_open_to_others(c->pg_tls_key)) {
        problem_fact(err, "key file \"%s\" is readable by other users", c->pg_tls_key);
        return problem_hint(err, "Restrict access to the file: chmod 0600 %s", c->pg_tls_key);
    }
    if (!f->ca[0]) {
        problem_fact(err, "ssl_ca_file is empty, but pgmesh's roles log in with a certificate");
        return problem_hint(err, "Remove the pg.ssl_ca_file setting, so that ssl_ca_file defaults to "
                                 "pg_tls_ca.");
    }
    return pg_tls_cert_verify(c->pg_tls_cert, f->ca, PG_TLS_CLIENT, err) ||
           problem_hint(err, "pgmesh's roles use this certificate (pg_tls_cert) to log in to the other "
                             "database servers.");
}

static bool check_length(struct hand *h, struct problem *err)
{
    char room[2 * CONNINFO_MAX];
    for (unsigned i = 0; i < h->setup.n_members; i++) {
        struct pg_config_state s = {.upstream = &h->setup.members[i]};
        struct text t = {room, sizeof room, 0};
        pg_config_conninfo(&t, h->config, &s);
        if (t.used <= CONNINFO_MAX)
            continue;
        problem_fact(err, "primary_conninfo would exceed PostgreSQL's limit of %d characters", CONNINFO_MAX);
        return problem_hint(err, "Use shorter paths for pg_tls_ca, pg_tls_cert and pg_tls_key.");
    }
    return true;
}

/* ---- the other servers --------------------------------------------------------------------------------- */

/* Tells whether the running server's pg_hba was written with the current pg_tls setting. */
static bool is_in_force(const struct hand *h)
{
    enum { TOP = 5 }; /* the setting is within this many lines of the top */
    char path[FILE_PATH_SIZE], wanted[PG_TLS_LINE], line[PG_TLS_LINE];
    FILE *f = hand_path(path, h->config->data_dir, "pgmesh_hba.conf") ? fopen(path, "re") : NULL;
    bool same = false;
    pg_tls_line(wanted, h->config);
    for (int i = 0; f && i < TOP && !same && fgets(line, sizeof line, f); i++) {
        line[strcspn(line, "\n")] = '\0';
        same = strcmp(line, wanted) == 0;
    }
    if (f)
        fclose(f);
    return same;
}

/* Tells whether a connection failed because of TLS.  Other failures are ignored, because the other server may be down,
 * or its pg_hba may not admit us yet. */
static bool is_of_tls(const char *why)
{
    return (strstr(why, "SSL") || strstr(why, "certificate")) && !strstr(why, "pg_hba");
}

/* Checks TLS to every other server before pg_tls = verify-full takes effect, because any of them may become
 * the primary.  Once that setting is in force we skip the check, so that one faulty server cannot block
 * unrelated changes. */
static bool check_peers(struct hand *h, struct problem *err)
{
    PGconn *begun[MEMBERS_MAX] = {0};
    bool good = true;
    unsigned n = is_in_force(h) ? 0 : h->setup.n_members;
    for (unsigned i = 0; i < n; i++)
        if (h->setup.members[i].id != h->setup.self)
            begun[i] = pg_conn_begin(h, PG_CONN_UPSTREAM, &h->setup.members[i]);

    for (unsigned i = 0; i < n; i++) {
        const struct hand_member *m = &h->setup.members[i];
        char why[300] = "";
        PGconn *c = begun[i] ? pg_conn_finish(h, begun[i], PEER_MS, false, NULL, why, sizeof why) : NULL;
        PQfinish(c);
        if (c || !good || !is_of_tls(why))
            continue;
        problem_fact(err, "could not connect to %s with pg_tls = verify-full: %s", m->name, why);
        good = problem_hint(
            err, "First configure certificates (pg.ssl and related settings) on all database servers, and "
                 "reload them. Then set pg_tls on one server at a time.");
    }
    return good;
}

bool pg_tls_check(struct hand *h, const char *folder, struct pg_run *r, struct problem *err)
{
    struct files f;
    if (h->config->pg_tls != CONFIG_TLS_VERIFY)
        return true;

    if (!ask_setting(h, folder, "ssl", r, err))
        return false;
    if (strcmp(pg_run_last_line(r), "on") != 0) {
        problem_fact(err, "ssl is off, but pg_tls = verify-full requires TLS between database servers");
        return problem_hint(err, "Set pg.ssl = on in node.conf. That overrides postgresql.conf.");
    }
    if (!ask_path(f.cert, h, folder, "ssl_cert_file", r, err) ||
        !ask_path(f.ca, h, folder, "ssl_ca_file", r, err))
        return false;

    hand_files_as_postgres(h, true);
    bool ok = (!f.cert[0] || pg_tls_check_server(h, f.cert, err)) && check_client(h->config, &f, err);
    struct problem why = {0};
    /* This is only a warning, because applications decide for themselves whether to verify the name. */
    if (ok && f.cert[0] && !pg_tls_check_applications(h, f.cert, &why))
        log_problem(LOG_LEVEL_WARNING, "certificate_lacks", &why);
    hand_files_as_postgres(h, false);
    return ok && check_length(h, err) && check_peers(h, err);
}
