/* pg_revoked.h: the IP addresses of the database servers and observers that have left the roster.
 *
 * Their hosts still know the passwords of pgmesh's roles, so the address is all that tells them from the present members.
 * A process has one such list, which any thread may read. */
#ifndef PGMESH_NODE_PG_STATE_PG_REVOKED_H
#define PGMESH_NODE_PG_STATE_PG_REVOKED_H

#include "mesh/io/util/text.h"

struct address_book;
struct cluster;

/* This is enough for any of the texts below. */
enum { PG_REVOKED_TEXT_SIZE = 32 * 1024 };

/* Follows a change of the roster, or of the address of a host name.  Returns true if that affects whom PostgreSQL admits. */
bool pg_revoked_update(const struct cluster *cluster, const struct address_book *book);
/* Returns a number that grows whenever an address is revoked, and is 0 until then. */
unsigned pg_revoked_count(void);

/* Writes the pg_hba rules that keep these hosts from logging in as pgmesh_observer, which is admitted from anywhere else. */
void pg_revoked_put_rules(struct text *rules);
/* Writes a condition on pg_stat_activity that matches their sessions. */
void pg_revoked_put_condition(struct text *sql);

#endif
