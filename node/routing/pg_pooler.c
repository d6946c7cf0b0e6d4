#include "node/routing/pg_pooler.h"

#include <limits.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "mesh/io/cluster/listen_check.h"
#include "mesh/io/util/clock.h"
#include "node/connect/pg_link.h"

enum {
    ANSWER_MS = 1000,
    ALONE_MS = 60000, /* between two looks for clients, when there were none */
    BUSY_MS = 5,      /* PAUSE of a database where nothing runs is answered at once */
    COMMAND_SIZE = 2 * POOLER_NAME_SIZE + 16
};

/* ---- names ------------------------------------------------------------------------------------------------------------------ */

static bool names_hold(const struct pooler_names *names, const char *name)
{
    for (int i = 0; i < names->n; i++)
        if (strcmp(names->name[i], name) == 0)
            return true;
    return false;
}

void pooler_names_add(struct pooler_names *names, const char *name)
{
    if (names_hold(names, name))
        return;
    if (names->n == names->room) {
        int room = names->room ? 2 * names->room : 16;
        void *more = realloc(names->name, (size_t)room * sizeof names->name[0]);
        if (!more)
            return; /* its clients are not held back; nothing worse */
        names->name = more;
        names->room = room;
    }
    snprintf(names->name[names->n++], POOLER_NAME_SIZE, "%s", name);
}

void pooler_names_free(struct pooler_names *names)
{
    free(names->name);
    *names = (struct pooler_names){0};
}

/* ---- the console ------------------------------------------------------------------------------------------------------------ */

static struct pg_link_wait within(int ms)
{
    return (struct pg_link_wait){.end = instant_add(clock_now(), span_ms(ms)), .wake = -1};
}

static PGconn *dial(const struct pg_pooler *p, struct problem *err)
{
    const char *keys[] = {"passfile", "application_name", "gssencmode", "sslmode", "dbname", NULL};
    const char *values[] = {p->pass_file, "pgmesh", "disable", "prefer", p->conninfo, NULL};
    char why[200];
    PGconn *c = pg_link_open(keys, values, within(ANSWER_MS), why, sizeof why);
    if (c)
        return c;
    problem_fact(err, "could not connect to PgBouncer's admin console");
    problem_detail(err, "%s", why);
    problem_hint(err,
                 "route_pgbouncer requires dbname=pgbouncer and a user listed in admin_users, with a "
                 "password in pg_pass_file.");
    return NULL;
}

static void close_console(struct pg_pooler *p)
{
    PQfinish(p->console);
    p->console = NULL;
}

static void keep_spare(struct pg_pooler *p, PGconn *c)
{
    for (int i = 0; i < POOLER_SPARES; i++)
        if (!p->spares[i]) {
            p->spares[i] = c;
            return;
        }
    PQfinish(c);
}

static bool take_spare(struct pg_pooler *p)
{
    for (int i = 0; i < POOLER_SPARES && !p->console; i++) {
        p->console = p->spares[i];
        p->spares[i] = NULL;
        if (p->console && !PQconsumeInput(p->console)) /* PgBouncer was started anew */
            close_console(p);
    }
    return p->console != NULL;
}

/* One for each database that may be busy when it is paused. */
static void connect_spares(struct pg_pooler *p)
{
    int wanted = p->databases->n + p->databases->all > 1 ? POOLER_SPARES : 1;
    for (int i = 0; i < wanted; i++) {
        if (p->spares[i] && PQconsumeInput(p->spares[i]))
            continue;
        PQfinish(p->spares[i]);
        if (!(p->spares[i] = dial(p, NULL)))
            return;
    }
}

void pg_pooler_hang_up(struct pg_pooler *p)
{
    while (take_spare(p))
        close_console(p);
    close_console(p);
}

/* Returns false if PgBouncer cannot be reached.  With `may_time_out`, *r is NULL if the command is still running after `ms`.
 * A kept console may have been lost with PgBouncer's restart, so a failure counts only on a fresh one. */
static bool ask(struct pg_pooler *p, const char *command, int ms, bool may_time_out, PGresult **r, struct problem *err)
{
    for (bool fresh = false; !fresh;) {
        fresh = !p->console && !take_spare(p);
        if (fresh && !(p->console = dial(p, err)))
            return false;
        *r = pg_link_query(p->console, command, within(ms));
        if ((*r || may_time_out) && PQstatus(p->console) == CONNECTION_OK)
            return true;
        PQclear(*r);
        if (PQstatus(p->console) == CONNECTION_OK) /* its time was up, and so it would be with the spares */
            pg_pooler_hang_up(p);
        close_console(p);
    }
    return problem_fact(err, "PgBouncer did not respond to %s", command);
}

/* Answers for a database that is gone meanwhile, or has a name that no command of PgBouncer's can hold. */
static bool is_nowhere(const char *answer)
{
    return strstr(answer, "no such database") != NULL || strstr(answer, "bad arguments") != NULL;
}

/* Answers to RESUME that leave nobody paused. */
static bool is_open(const char *answer)
{
    return strstr(answer, "not paused") != NULL || is_nowhere(answer);
}

static bool refuse(const PGresult *r, const char *command, struct problem *err)
{
    const char *why = PQresultErrorMessage(r);
    problem_fact(err, "PgBouncer refused %s", command);
    return problem_detail(err, "%.*s", (int)strcspn(why, "\n"), why);
}

static bool command(struct pg_pooler *p, const char *text, bool (*forgive)(const char *), struct problem *err)
{
    PGresult *r;
    if (!ask(p, text, ANSWER_MS, false, &r, err))
        return false;
    bool good = PQresultStatus(r) == PGRES_COMMAND_OK || (forgive && forgive(PQresultErrorMessage(r))) ||
                refuse(r, text, err);
    PQclear(r);
    return good;
}

/* VERB "NAME", as the console reads it. */
static const char *compose(char out[static COMMAND_SIZE], const char *verb, const char *name)
{
    int n = snprintf(out, COMMAND_SIZE, "%s \"", verb);
    for (; *name; name++) {
        if (*name == '"')
            out[n++] = '"';
        out[n++] = *name;
    }
    memcpy(out + n, "\"", 2);
    return out;
}

static bool each(struct pg_pooler *p, const char *verb, const struct pooler_names *names,
                 bool (*forgive)(const char *), struct problem *err)
{
    char text[COMMAND_SIZE];
    bool good = true;
    for (int i = 0; i < names->n; i++)
        good = command(p, compose(text, verb, names->name[i]), forgive, err) && good;
    return good;
}

bool pg_pooler_reload(struct pg_pooler *p, struct problem *err)
{
    return command(p, "RELOAD", NULL, err);
}

bool pg_pooler_resume(struct pg_pooler *p, const struct pooler_names *names, struct problem *err)
{
    return each(p, "RESUME", names, is_open, err);
}

bool pg_pooler_kill(struct pg_pooler *p, const struct pooler_names *names, struct problem *err)
{
    return each(p, "KILL", names, NULL, err);
}

/* ---- pausing ------------------------------------------------------------------------------------------------------------------ */

/* PAUSING: it counts, but some transaction still runs; the console has no answer yet. */
static enum pg_pooler_pausing pause_one(struct pg_pooler *p, const char *name, struct problem *err)
{
    char text[COMMAND_SIZE];
    PGresult *r;
    if (!ask(p, compose(text, "PAUSE", name), BUSY_MS, true, &r, err))
        return POOLER_UNREACHED;
    enum pg_pooler_pausing how = r ? POOLER_PAUSED : POOLER_PAUSING;
    if (r && PQresultStatus(r) != PGRES_COMMAND_OK && !is_nowhere(PQresultErrorMessage(r))) {
        refuse(r, text, err);
        how = POOLER_UNREACHED;
    }
    PQclear(r);
    return how;
}

/* PgBouncer answers when nothing runs in any paused database, so the last console without an answer stands for all. */
enum pg_pooler_pausing pg_pooler_pause(struct pg_pooler *p, const struct pooler_names *names, int first,
                                       instant until, struct problem *err)
{
    PGconn *waits = NULL;
    enum pg_pooler_pausing how = POOLER_PAUSED;
    if (names->n - first > 1)
        connect_spares(p); /* nobody waits yet */
    for (int i = first; i < names->n && how != POOLER_UNREACHED; i++) {
        how = pause_one(p, names->name[i], err);
        if (how == POOLER_PAUSING) {
            PQfinish(waits);
            waits = p->console;
            p->console = NULL;
        }
    }
    if (!waits || how == POOLER_UNREACHED) {
        PQfinish(waits);
        return how;
    }
    PGresult *r = pg_link_answer(waits, (struct pg_link_wait){.end = until, .wake = p->wake});
    if (r)
        keep_spare(p, waits);
    else
        PQfinish(waits);
    PQclear(r);
    return r ? POOLER_PAUSED : POOLER_PAUSING;
}

/* ---- looking ------------------------------------------------------------------------------------------------------------------ */

static const char *field(const PGresult *r, int row, const char *column)
{
    int i = PQfnumber(r, column);
    return i < 0 ? "" : PQgetvalue(r, row, i);
}

/* A table of the console's; NULL: it cannot be had. */
static PGresult *show(struct pg_pooler *p, const char *what, struct problem *err)
{
    PGresult *r;
    if (!ask(p, what, ANSWER_MS, false, &r, err))
        return NULL;
    if (PQresultStatus(r) == PGRES_TUPLES_OK)
        return r;
    refuse(r, what, err);
    PQclear(r);
    return NULL;
}

/* From 1.23 on a PgBouncer that gets SIGTERM waits until its last client has left, and our consoles are clients. */
static bool is_alone(struct pg_pooler *p)
{
    PGresult *r = show(p, "SHOW LISTS", NULL);
    int clients = INT_MAX, ours = 1;
    for (int i = 0; i < POOLER_SPARES; i++)
        ours += p->spares[i] != NULL;
    for (int row = 0; row < PQntuples(r); row++)
        if (strcmp(field(r, row, "list"), "used_clients") == 0)
            clients = atoi(field(r, row, "items"));
    PQclear(r);
    return !r || clients <= ours;
}

void pg_pooler_prepare(struct pg_pooler *p)
{
    instant now = clock_now();
    if (!p->console && !instant_is_never(p->left) &&
        instant_elapsed_least(now, p->left).ns < span_ms(ALONE_MS).ns)
        return;
    if (is_alone(p)) {
        pg_pooler_hang_up(p);
        p->left = now;
        return;
    }
    connect_spares(p);
}

/* An address without a host stands for this machine, which pgbouncer.ini can name in several ways. */
static bool leads_to(const PGresult *r, int row, const struct address *to)
{
    const char *host = field(r, row, "host");

    if (atoi(field(r, row, "port")) != to->port)
        return false;
    if (to->host[0] != '\0')
        return strcmp(host, to->host) == 0;
    return host[0] == '\0' || host[0] == '/' || strcmp(host, "localhost") == 0 || listen_check_address(host, "host", NULL);
}

bool pg_pooler_check_port(struct pg_pooler *p, const struct address *port, uint16_t read_port, struct problem *err)
{
    PGresult *r = show(p, "SHOW DATABASES", err);
    bool has_database = false, has_port = false;

    /* The databases of * are listed only while they are in use. */
    for (int row = 0; row < PQntuples(r) && !has_port; row++) {
        if (strcmp(field(r, row, "name"), "pgbouncer") == 0 || leads_to(r, row, &(struct address){.port = read_port}))
            continue;
        has_database = true;
        has_port = leads_to(r, row, port);
    }
    PQclear(r);
    if (r == NULL || has_port || !has_database)
        return r != NULL;

    problem_fact(err, "no database of PgBouncer leads to the local port %u", port->port);
    problem_detail(err, "Without route_pgbouncer_file, PgBouncer follows the primary only through that port.");
    return problem_hint(err, "Correct the section [databases] of pgbouncer.ini, and remove any %%include of pgmesh's routes.");
}

/* Is this row a database that we lead to the primary?  Those of * are known by where they lead. */
static bool is_led(const struct pg_pooler *p, const PGresult *r, int row, const struct address *primary)
{
    const struct pooler_databases *d = p->databases;
    const char *name = field(r, row, "name");
    char readers[POOLER_NAME_SIZE + sizeof POOLER_READERS];
    bool is_readers = false;
    for (int i = 0; i < d->n; i++) {
        if (strcmp(name, d->entries[i].name) == 0)
            return true;
        snprintf(readers, sizeof readers, "%s" POOLER_READERS, d->entries[i].name);
        is_readers = is_readers || strcmp(name, readers) == 0;
    }
    return d->all && !is_readers && strcmp(name, POOLER_LAST) != 0 && leads_to(r, row, primary);
}

/* Returns -1 if no row has that value. */
static int find_row(const PGresult *r, const char *column, const char *value)
{
    for (int row = 0; row < PQntuples(r); row++)
        if (strcmp(field(r, row, column), value) == 0)
            return row;
    return -1;
}

static const char *find_setting(const PGresult *config, const char *name)
{
    int row = find_row(config, "key", name);
    return row < 0 ? "" : field(config, row, "value");
}

bool pg_pooler_visit_settings(struct pg_pooler *p, const struct address *port,
                              void (*visit)(const struct pooler_setting *, void *), void *arg, struct problem *err)
{
    static const char *const overrides[] = {"pool_mode", "min_pool_size", NULL};
    PGresult *config = show(p, "SHOW CONFIG", err);
    PGresult *databases = config ? show(p, "SHOW DATABASES", err) : NULL;

    for (int row = 0; row < PQntuples(config); row++)
        visit(&(struct pooler_setting){field(config, row, "key"), field(config, row, "value"), NULL}, arg);

    for (int row = 0; row < PQntuples(databases); row++) {
        if (!is_led(p, databases, row, port))
            continue;
        for (const char *const *name = overrides; *name; name++) {
            struct pooler_setting own = {*name, field(databases, row, *name), field(databases, row, "name")};
            if (*own.value != '\0' && strcmp(own.value, find_setting(config, *name)) != 0)
                visit(&own, arg);
        }
    }

    PQclear(config);
    PQclear(databases);
    return databases != NULL;
}

static bool resolve_host(char ip[static NI_MAXHOST], const char *host)
{
    struct addrinfo *found;

    if (getaddrinfo(host, NULL, NULL, &found) != 0)
        return false;

    int error = getnameinfo(found->ai_addr, found->ai_addrlen, ip, NI_MAXHOST, NULL, 0, NI_NUMERICHOST);
    freeaddrinfo(found);
    return error == 0;
}

/* libpq verifies the certificate as PgBouncer would.  It has no error codes, and the login itself is meant to fail. */
static bool check_certificate(const PGresult *config, const char *host, const struct address *server,
                              struct problem *untested, struct problem *err)
{
    const char *mode = find_setting(config, "server_tls_sslmode"), *ca = find_setting(config, "server_tls_ca_file");
    char ip[NI_MAXHOST], port[8];
    bool verifies = strncmp(mode, "verify", strlen("verify")) == 0;
    const char *keys[] = {"host", "hostaddr", "port", "sslmode", "sslrootcert", "gssencmode", "user", NULL};
    const char *values[] = {host, ip, port, mode, verifies ? ca : "", "disable", "pgmesh_doctor", NULL};
    char why[300] = "";

    if (strcmp(mode, "require") != 0 && !(verifies && *ca == '/'))
        return true;

    snprintf(port, sizeof port, "%u", server->port);
    if (resolve_host(ip, server->host))
        PQfinish(pg_link_open(keys, values, within(ANSWER_MS), why, sizeof why));
    else
        snprintf(why, sizeof why, "The host name could not be resolved");

    if (!strstr(why, "certificate verify failed") && !strstr(why, "does not match host name") && !strstr(why, "does not support SSL")) {
        /* Only a login, a request for a password or a server's error ("FATAL:  ", in any language) follows the handshake. */
        if (why[0] == '\0' || strstr(why, "fe_sendauth") || strstr(why, ":  "))
            return true;
        problem_fact(untested, "could not test whether PgBouncer accepts the certificate of %s", server->host);
        problem_detail(untested, "%s.", why);
        return true;
    }

    problem_fact(err, "PgBouncer cannot open new connections to %s with server_tls_sslmode = %s", server->host, mode);
    problem_detail(err, "%s.", why);
    return problem_hint(err, "Correct the servers' certificates, or PgBouncer's TLS settings.");
}

bool pg_pooler_check_tls(struct pg_pooler *p, const struct address *port, const struct address *server,
                         struct problem *untested, struct problem *err)
{
    PGresult *config = show(p, "SHOW CONFIG", err);
    PGresult *databases = config ? show(p, "SHOW DATABASES", err) : NULL;
    bool is_good = databases != NULL;
    int row = 0;

    while (row < PQntuples(databases) && !is_led(p, databases, row, port))
        row++;

    /* Through the local port, every server must have the name by which PgBouncer knows that port. */
    if (row < PQntuples(databases)) {
        const char *name = leads_to(databases, row, port) ? field(databases, row, "host") : server->host;
        is_good = *name == '/' || *name == '\0' || check_certificate(config, name, server, untested, err);
    }

    PQclear(config);
    PQclear(databases);
    return is_good;
}

static bool can_be_paused(const PGresult *r, int row)
{
    return strcmp(field(r, row, "paused"), "0") == 0 && strcmp(field(r, row, "pool_mode"), "session") != 0;
}

/* PgBouncer takes a database of * for unused if it looks while the only client is logging in, and hides it until the next
 * login, or a command that names it.  ENABLE changes nothing else, because a disabled database would have refused that client. */
static PGresult *show_used_databases(struct pg_pooler *p, struct problem *err)
{
    struct pooler_names hidden = {0};
    PGresult *pools = show(p, "SHOW POOLS", err);
    PGresult *databases = pools ? show(p, "SHOW DATABASES", err) : NULL;

    for (int row = 0; databases && row < PQntuples(pools); row++) {
        const char *name = field(pools, row, "database");
        bool has_clients = atoi(field(pools, row, "cl_active")) > 0 || atoi(field(pools, row, "cl_waiting")) > 0;
        if (has_clients && find_row(databases, "name", name) < 0)
            pooler_names_add(&hidden, name);
    }

    if (hidden.n > 0) {
        each(p, "ENABLE", &hidden, NULL, NULL);
        PQclear(databases);
        databases = show(p, "SHOW DATABASES", err);
    }

    PQclear(pools);
    pooler_names_free(&hidden);
    return databases;
}

static bool find_led(struct pg_pooler *p, const struct address *primary, bool open, struct pooler_names *to,
                     struct problem *err)
{
    PGresult *r = show_used_databases(p, err);
    for (int row = 0; row < PQntuples(r); row++)
        if (is_led(p, r, row, primary) && (!open || can_be_paused(r, row)))
            pooler_names_add(to, field(r, row, "name"));
    PQclear(r);
    return r != NULL;
}

bool pg_pooler_find_open(struct pg_pooler *p, const struct address *primary, struct pooler_names *to,
                         struct problem *err)
{
    return find_led(p, primary, true, to, err);
}

/* Does this entry of PgBouncer's say what its line in `file` says? */
static bool entry_follows(const PGresult *r, const char *entry, const char *file, struct problem *err)
{
    char line[NI_MAXHOST + 128];
    int row = find_row(r, "name", entry);
    if (row < 0)
        return problem_detail(err, "PgBouncer has no database \"%s\".", entry);
    const char *host = field(r, row, "host"), *port = field(r, row, "port");
    snprintf(line, sizeof line, "\n%s = host=%s port=%s ", entry, host, port);
    return strstr(file, line) != NULL ||
           problem_detail(err, "Database \"%s\" points to %s, port %s.", entry, host, port);
}

bool pg_pooler_follows(struct pg_pooler *p, const char *file, struct problem *err)
{
    char readers[POOLER_NAME_SIZE + sizeof POOLER_READERS];
    const struct pooler_databases *d = p->databases;
    PGresult *r = show(p, "SHOW DATABASES", err);
    if (!r)
        return false;
    problem_fact(err, "PgBouncer's databases do not match route_pgbouncer_file");
    problem_hint(err, "Load that file with %%include on the first line of pgbouncer.ini. PgBouncer ignores "
                      "everything after "
                      "an invalid line; see its log.");
    bool good = !d->all || entry_follows(r, POOLER_LAST, file, err);
    for (int i = 0; good && i < d->n; i++) {
        snprintf(readers, sizeof readers, "%s" POOLER_READERS, d->entries[i].name);
        good = entry_follows(r, d->entries[i].name, file, err) && entry_follows(r, readers, file, err);
    }
    PQclear(r);
    return good;
}

bool pg_pooler_same_host(const char *addr, const char *host)
{
    struct addrinfo hints = {.ai_socktype = SOCK_STREAM}, *found = NULL;
    char text[NI_MAXHOST];
    if (strcmp(addr, host) == 0 || getaddrinfo(host, NULL, &hints, &found) != 0)
        return true;
    bool same = false;
    for (const struct addrinfo *a = found; a && !same; a = a->ai_next)
        same = getnameinfo(a->ai_addr, a->ai_addrlen, text, sizeof text, NULL, 0, NI_NUMERICHOST) == 0 &&
               strcmp(addr, text) == 0;
    freeaddrinfo(found);
    return same;
}

int pg_pooler_find_readers(struct pg_pooler *p, const struct address *server, struct pooler_names *to)
{
    PGresult *r = show(p, "SHOW SERVERS", NULL);
    int n = r ? 0 : -1;
    for (int row = 0; row < PQntuples(r); row++) {
        const char *name = field(r, row, "database");
        size_t length = strlen(name);
        if (length > 3 && strcmp(name + length - 3, "_ro") == 0 && strcmp(field(r, row, "state"), "active") == 0 &&
            atoi(field(r, row, "port")) == server->port && pg_pooler_same_host(field(r, row, "addr"), server->host)) {
            pooler_names_add(to, name);
            n++;
        }
    }
    PQclear(r);
    return n;
}

int pg_pooler_find_hanging(struct pg_pooler *p, const struct address *primary, struct pooler_names *to)
{
    struct pooler_names led = {0};
    PGresult *r = find_led(p, primary, false, &led, NULL) ? show(p, "SHOW SERVERS", NULL) : NULL;
    int n = r ? 0 : -1;
    for (int row = 0; row < PQntuples(r); row++) {
        const char *name = field(r, row, "database");
        if (strcmp(field(r, row, "state"), "active") != 0 || !names_hold(&led, name) ||
            (atoi(field(r, row, "port")) == primary->port &&
             pg_pooler_same_host(field(r, row, "addr"), primary->host)))
            continue;
        pooler_names_add(to, name);
        n++;
    }
    PQclear(r);
    pooler_names_free(&led);
    return n;
}
