/* pg_tls_check.h: checks that TLS between the database servers would work with a new configuration.  It checks the
 * files, that the other servers would accept our certificate, and that we would accept their certificates. */
#ifndef PGMESH_NODE_PG_SETTINGS_PG_TLS_CHECK_H
#define PGMESH_NODE_PG_SETTINGS_PG_TLS_CHECK_H

struct hand;
struct pg_run;
struct problem;

/* Runs all the checks.  `folder` is a dry run's directory (node/pg/settings/pg_dry_run.h), with the files
 * that PostgreSQL would get. */
bool pg_tls_check(struct hand *h, const char *folder, struct pg_run *r, struct problem *err);
/* Checks that the other database servers would accept `cert` as our server's certificate. */
bool pg_tls_check_server(struct hand *h, const char *cert, struct problem *err);
/* Tells whether PostgreSQL would accept the owner and the mode of its key file. */
bool pg_tls_check_server_key(const struct hand *h, const char *key);
/* Checks that `cert` is valid for the address at which applications connect to our server. */
bool pg_tls_check_applications(struct hand *h, const char *cert, struct problem *err);

#endif
