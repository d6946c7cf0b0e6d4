/* pg_sqlstate.h: what an error of a PostgreSQL says of its health.  A server that answers with an SQLSTATE lives, and a
 * refusal is no reason to move a primary; a few codes say that the server itself is broken. */
#ifndef PGMESH_NODE_CONNECT_PG_SQLSTATE_H
#define PGMESH_NODE_CONNECT_PG_SQLSTATE_H

#include <stddef.h>

enum { PG_SQLSTATE_SIZE = 6 };

enum pg_refusal {
    PG_REFUSAL_NONE,     /* no SQLSTATE: nobody answered */
    PG_REFUSAL_ANSWER,   /* it lives, and will not do this for us */
    PG_REFUSAL_STARTING, /* 57P03: it comes up, or goes down */
    PG_REFUSAL_BROKEN,   /* it cannot read or write its own data */
};
/* `data_there`: is the data directory where it was?  58P01 means a missing file: of the data, or of a library that somebody
 * wanted preloaded. */
enum pg_refusal pg_sqlstate_judge(const char *sqlstate, bool data_there);

/* Takes a message of libpq apart that was made with PQERRORS_VERBOSE: the code ("" when there is none), and the first line
 * that says something, without it. */
void pg_sqlstate_read(const char *message, char sqlstate[static PG_SQLSTATE_SIZE], char *words, size_t size);

#endif
