/* pg_tls_check.h: whether TLS between the databases would work with a configuration that is not in force yet: the files, our server's
 * certificate in the eyes of the others, and theirs in ours. */
#ifndef PGMESH_NODE_PG_SETTINGS_PG_TLS_CHECK_H
#define PGMESH_NODE_PG_SETTINGS_PG_TLS_CHECK_H

#include <stdbool.h>

struct hand;
struct pg_run;
struct problem;

/* `folder`: a trial's (node/pg/settings/pg_dry_run.h), with the files that PostgreSQL would get. */
bool pg_tls_check(struct hand *h, const char *folder, struct pg_run *r, struct problem *err);
/* Would the other databases take that certificate for our server's? */
bool pg_tls_check_server(struct hand *h, const char *cert, struct problem *err);
/* Is it made for the address at which applications look for our server? */
bool pg_tls_check_applications(struct hand *h, const char *cert, struct problem *err);

#endif
