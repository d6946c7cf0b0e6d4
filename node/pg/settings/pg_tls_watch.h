/* pg_tls_watch.h: reloads a running server's certificate when it is renewed, and warns weeks before one
 * expires. */
#ifndef PGMESH_NODE_PG_SETTINGS_PG_TLS_WATCH_H
#define PGMESH_NODE_PG_SETTINGS_PG_TLS_WATCH_H

#include <stdbool.h>
#include <stdint.h>

#include "mesh/io/util/file.h"

struct hand;

struct pg_tls_watch {
    uint64_t seen;             /* a checksum of the files that PostgreSQL has read, or 0 at first */
    uint64_t first;            /* likewise, of the files at the first call */
    uint64_t refused;          /* likewise, of files whose refusal has been logged */
    int64_t until;             /* when the first of the certificates expires */
    char file[FILE_PATH_SIZE]; /* the file of that certificate */
    int64_t told_until;        /* the expiry time for which a warning has been logged */
    bool lacks_app;            /* the certificate is not valid for the address that applications use */
};

/* Keeps the previous agent's refusal of a certificate in force until pg_tls_watch() has checked the files.  Call this
 * before anything can rewrite pgmesh.conf. */
void pg_tls_watch_resume(struct hand *h);
/* Has PostgreSQL reload renewed certificates, and warns of expiring ones.  Call this every few seconds with
 * the running server's ssl_cert_file ("" if ssl is off), ssl_key_file and ssl_ca_file.  Returns the earliest
 * expiry in Unix time, or 0 if there is no certificate to watch. */
int64_t pg_tls_watch(struct hand *h, struct pg_tls_watch *w, const char *cert, const char *key,
                     const char *client_ca);
/* Returns the findings for a certificate that expires at this time. */
uint64_t pg_tls_judge_expiry(const struct hand *h, int64_t until);

#endif
