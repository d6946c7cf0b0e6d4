/* pg_tls_watch.h: reloads a running server's certificate when it is renewed, and warns weeks before one
 * expires. */
#ifndef PGMESH_NODE_PG_SETTINGS_PG_TLS_WATCH_H
#define PGMESH_NODE_PG_SETTINGS_PG_TLS_WATCH_H

#include <stdint.h>

#include "mesh/io/util/file.h"

struct hand;

struct pg_tls_files {
    char cert[FILE_PATH_SIZE], key[FILE_PATH_SIZE], client_ca[FILE_PATH_SIZE];
};

struct pg_tls_watch {
    bool is_known;             /* A server has named its files. */
    struct pg_tls_files files; /* `cert` is "" if there is nothing to watch */
    uint64_t seen;             /* a checksum of the files that PostgreSQL has read, or 0 at first */
    uint64_t first;            /* likewise, of the files at the first call */
    uint64_t refused;          /* likewise, of files whose refusal has been logged */
    int64_t until;             /* when the first of the certificates expires, or 0 */
    char file[FILE_PATH_SIZE]; /* the file of that certificate */
    int64_t told_until;        /* the expiry time for which a warning has been logged */
    bool lacks_app;            /* the certificate is not valid for the address that applications use */
};

/* Keeps the previous agent's refusal of a certificate in force until pg_tls_watch() has checked the files.  Call this
 * before anything can rewrite pgmesh.conf. */
void pg_tls_watch_resume(struct hand *h);
/* Notes the running server's ssl_cert_file ("" if ssl is off), ssl_key_file and ssl_ca_file. */
void pg_tls_watch_name_files(const struct hand *h, struct pg_tls_watch *w, const char *cert, const char *key,
                             const char *client_ca);
/* Has PostgreSQL reload renewed certificates, and returns the findings about them.  Call this every few seconds once the
 * files are known, also while the server is stopped. */
uint64_t pg_tls_watch(struct hand *h, struct pg_tls_watch *w);

#endif
