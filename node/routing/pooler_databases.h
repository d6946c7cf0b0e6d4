/* pooler_databases.h: which databases of PgBouncer lead to the cluster, as route_pgbouncer_databases says, and the lines of
 * [databases] that are written for them.
 *
 *     orders, my-app pool_size=50 auth_user=pgbouncer, *
 *
 * An entry NAME leads to the primary and NAME_ro to the replicas; * leads every other name to the primary.  Behind a name
 * come PgBouncer's own settings of a database, which are copied as they are. */
#ifndef PGMESH_NODE_ROUTING_POOLER_DATABASES_H
#define PGMESH_NODE_ROUTING_POOLER_DATABASES_H

#include "mesh/io/config/config.h"
#include "node/connect/databases.h"

enum {
    POOLER_NAME_SIZE = 64,                     /* PgBouncer's own limit */
    POOLER_ENTRIES_MAX = CONFIG_LIST_SIZE / 2, /* more do not fit the option */
    POOLER_DATABASES_SIZE = 256 * 1024         /* of what is written */
};

struct pooler_entry {
    char name[POOLER_NAME_SIZE];
    const char *settings; /* in the option's text */
    int settings_n;
};
struct pooler_databases {
    int n;
    struct pooler_entry entries[POOLER_ENTRIES_MAX];
    bool all;                  /* with * */
    struct pooler_entry other; /* what * says */
};

/* `list` must outlive it. */
bool pooler_databases_read(struct pooler_databases *d, const char *list, struct problem *err);

#define POOLER_READERS "_ro"
/* PgBouncer does not show where * leads, but it does show the file's last entry behind it: for template0, to which nobody can
 * connect. */
#define POOLER_LAST    "template0"

/* The file for PgBouncer to include.  Its length; 0: the primary has no address, or there is no room for all of it. */
size_t pooler_databases_write(char out[static POOLER_DATABASES_SIZE], const struct pooler_databases *d,
                              const struct routing *r, const struct hand_member *members, int n);
/* The term in the first line of such a file; 0: there is none. */
uint64_t pooler_databases_term(const char *text);

#endif
