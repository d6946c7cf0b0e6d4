/* pg_tls_watch.h: certificates while the server runs: a renewed one is picked up by itself, one that ends soon is told weeks before. */
#ifndef PGMESH_NODE_PG_SETTINGS_PG_TLS_WATCH_H
#define PGMESH_NODE_PG_SETTINGS_PG_TLS_WATCH_H

#include <stdbool.h>
#include <stdint.h>

struct hand;

struct pg_tls_watch {
    uint64_t seen;      /* the files as PostgreSQL has read them; 0: not looked at yet */
    int64_t told_until; /* which end was told in the log */
    bool lacks_app;     /* applications that check the server's certificate are refused at their address */
};

/* With pg_tls = verify-full, every few seconds.  `cert` and `key`: ssl_cert_file and ssl_key_file of the server that runs.  When the first
 * certificate ends, seconds since 1970; 0: that is not looked after. */
int64_t pg_tls_watch(struct hand *h, struct pg_tls_watch *w, const char *cert, const char *key);
/* Is that soon? */
bool pg_tls_ends_soon(int64_t until);

#endif
