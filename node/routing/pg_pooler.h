/* pg_pooler.h: PgBouncer's admin console over libpq: the simple protocol, one command at a time, each with a deadline.
 *
 * What PgBouncer 1.18 to 1.26 answer (tried): PAUSE twice is fine; RESUME of what is not paused is an error, here a success.
 * PAUSE counts at once, and is answered when no transaction of any paused database runs any more, however long that takes.
 * RELOAD does not tell whether the routes are in force: up to 1.24 it succeeds whatever became of the file, from 1.25 on it
 * fails for any line of pgbouncer.ini, when the routes have long been taken over.  pg_pooler_follows() tells.
 * A database that * made leaves SHOW DATABASES when nobody uses it, and stays paused all the same: whoever pauses keeps the
 * names. */
#ifndef PGMESH_NODE_ROUTING_PG_POOLER_H
#define PGMESH_NODE_ROUTING_PG_POOLER_H

#include "mesh/io/util/address.h"
#include "mesh/io/util/problem.h"
#include "node/routing/pooler_databases.h"
#include "node/routing/pooler_settings.h"
#include "policy/instant.h"

enum { POOLER_SPARES = 3 };

struct pg_pooler {                            /* `left` begins as instant_never() */
    const char *conninfo, *pass_file;         /* stay the caller's */
    const struct pooler_databases *databases; /* so does this: those that are led to the primary */
    int wake;                                 /* eventfd that ends a PAUSE early; -1: none */
    void *console;                            /* PGconn, NULL when there is none */
    /* More of them, for one that waits for the end of a PAUSE takes no other command. */
    void *spares[POOLER_SPARES];
    instant left; /* when we closed all, for nobody else was connected; begins as never */
};

/* Names of databases, each once; begins as {0}. */
struct pooler_names {
    int n, room;
    char (*name)[POOLER_NAME_SIZE];
};
void pooler_names_add(struct pooler_names *names, const char *name);
void pooler_names_free(struct pooler_names *names);

bool pg_pooler_reload(struct pg_pooler *p, struct problem *err);
/* Do its databases lead where `file` says, the text that it includes? */
bool pg_pooler_follows(struct pg_pooler *p, const char *file, struct problem *err);
/* Adds the databases that lead to this primary, or without a host to that port of this machine, and are not paused.  Those in
 * session pooling by a setting of their own are left out: PAUSE would wait for their clients to go. */
bool pg_pooler_find_open(struct pg_pooler *p, const struct address *primary, struct pooler_names *to,
                         struct problem *err);
/* Fails if the console does not answer, or if PgBouncer has databases and none leads to that port of this machine.
 * Those that lead to the read port do not count. */
bool pg_pooler_check_port(struct pg_pooler *p, const struct address *port, uint16_t read_port, struct problem *err);
/* Calls `visit` for each global setting in effect, and for the overrides of the databases that are named or lead to `port`. */
bool pg_pooler_visit_settings(struct pg_pooler *p, const struct address *port,
                              void (*visit)(const struct pooler_setting *, void *), void *arg, struct problem *err);
/* Fails if PgBouncer would reject that server's certificate.  Its open connections hide that until a failover.
 * If the server does not answer, this succeeds and fills in `untested`. */
bool pg_pooler_check_tls(struct pg_pooler *p, const struct address *port, const struct address *server,
                         struct problem *untested, struct problem *err);
/* To be called now and then: keeps consoles connected, so that no client waits for that later, as long as there are clients. */
void pg_pooler_prepare(struct pg_pooler *p);
/* The databases from number `first` on: PAUSED when all are, by `until` and before `wake`; PAUSING when some transaction still
 * runs; UNREACHED when the console does not answer, or refused. */
enum pg_pooler_pausing { POOLER_PAUSED, POOLER_PAUSING, POOLER_UNREACHED };
enum pg_pooler_pausing pg_pooler_pause(struct pg_pooler *p, const struct pooler_names *names, int first,
                                       instant until, struct problem *err);
bool pg_pooler_resume(struct pg_pooler *p, const struct pooler_names *names, struct problem *err);
/* Drops every client and server connection of the databases, which are paused then. */
bool pg_pooler_kill(struct pg_pooler *p, const struct pooler_names *names, struct problem *err);
/* Is `addr`, as PgBouncer writes it, an address of `host`, which may be a name?  true as well when that name cannot be
 * resolved: nobody is disconnected on a guess.  May wait for a name server. */
bool pg_pooler_same_host(const char *addr, const char *host);
/* Adds the databases some of whose clients wait for a server at another address than the primary's.  How many clients, -1 when it
 * cannot be told. */
int pg_pooler_find_hanging(struct pg_pooler *p, const struct address *primary, struct pooler_names *to);
/* Adds the databases NAME_ro that have clients on that server.  Returns how many clients, or -1. */
int pg_pooler_find_readers(struct pg_pooler *p, const struct address *server, struct pooler_names *to);
void pg_pooler_hang_up(struct pg_pooler *p);

#endif
