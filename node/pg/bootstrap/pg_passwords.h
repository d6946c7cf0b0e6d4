/* pg_passwords.h: reads the passwords of pgmesh's roles from pg.pass, and sets them in PostgreSQL.
 *
 * Every server has its own pg.pass, and passwords are often changed because they have leaked.  A server that has missed
 * a change must therefore not undo it when it becomes the primary.  The comment on each role, which is replicated
 * together with the password, lists digests of the passwords that pgmesh has set.  A password is *outdated* if a newer
 * one follows it in that history. */
#ifndef PGMESH_NODE_PG_BOOTSTRAP_PG_PASSWORDS_H
#define PGMESH_NODE_PG_BOOTSTRAP_PG_PASSWORDS_H

#include <libpq-fe.h>

#include "mesh/io/util/problem.h"
#include "mesh/io/util/text.h"

struct hand;

/* Reads a role's password from pg.pass.  It is empty for a role that logs in with a certificate. */
enum { PG_PASSWORD_SIZE = 256 };
bool pg_passwords_read(struct hand *h, const char *role, char out[static PG_PASSWORD_SIZE],
                       struct problem *err);
/* Tells whether pg.pass has every password that it needs. */
bool pg_passwords_has_all(struct hand *h);
/* Returns a bit for each role whose password differs between two versions of pg.pass. */
unsigned pg_passwords_compare(const char *old_text, const char *new_text);

/* Puts a digest of pg.pass into the sample, for comparison with the other servers', and returns it. */
uint64_t pg_passwords_announce(struct hand *h);

/* Appends the statements that set the passwords.  An outdated one is left out, unless the operator has just put it into
 * this primary's file (hand.roles.edited), or all servers have it (pg_goal.agreed_passwords).  `c` is a session of the superuser. */
bool pg_passwords_put_sql(struct hand *h, PGconn *c, struct text *sql, struct problem *err);
/* Tells whether pg.pass has an outdated password, and logs that once.  If `c` does not answer, the last result stands.
 * It also notes whether a role has lost its history. */
bool pg_passwords_has_outdated(struct hand *h, PGconn *c);

#endif
