/* lint.h: settings that do not exist here, no longer, or under another name, and what to write instead. */
#ifndef PGMESH_MESH_CLI_PGCONF_LINT_H
#define PGMESH_MESH_CLI_PGCONF_LINT_H

#include "mesh/io/util/problem.h"

#include <jansson.h>
#include <stdbool.h>

struct lint {
    const char *name;    /* "wal_keep_segments"; one that ends in '.' stands for all that begin so */
    const char *where;   /* whose setting it is or was */
    const char *instead; /* sentences */
    bool
        fatal; /* a database would not start with it as pg.NAME: PostgreSQL knows it no more, or pgmesh owns it */
};
/* NULL: nothing is known about that name.  A prefix "pg." is not part of it. */
const struct lint *lint_find(const char *name);

/* Could a cluster of so many databases, with that option `slots`, not work with this value?  Why, and in *hint what to do; else NULL. */
const char *lint_value(const char *name, const char *value, const char *slots, unsigned databases,
                       const char **hint);

/* Is it, by its name, the configuration of another program: postgresql.conf, recovery.conf, repmgr.conf, a .yml of Patroni's? */
bool lint_foreign(const char *file);
/* Its settings that have something to be said about, as {"line", "name", "message", "hint", "fatal"}, with "file" where that is one that it
 * includes, and "overruled" where the line does no harm, for pgmesh sets another value.  NULL and a problem: not readable. */
json_t *lint_file(const char *file, struct problem *err);

#endif
