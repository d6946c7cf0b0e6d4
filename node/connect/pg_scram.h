/* pg_scram.h: compares a password with the verifier that PostgreSQL stores for it. */
#ifndef PGMESH_NODE_CONNECT_PG_SCRAM_H
#define PGMESH_NODE_CONNECT_PG_SCRAM_H

/* An empty password matches only an empty verifier.  A verifier of another kind than SCRAM-SHA-256 matches nothing. */
bool pg_scram_matches(const char *verifier, const char *password);

#endif
