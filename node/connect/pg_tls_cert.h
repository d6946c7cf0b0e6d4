/* pg_tls_cert.h: looks into certificates as libpq and PostgreSQL do, so that a mistake is told before anybody is refused for it.  The
 * only file that names OpenSSL, which libpq brings along. */
#ifndef PGMESH_NODE_CONNECT_PG_TLS_CERT_H
#define PGMESH_NODE_CONNECT_PG_TLS_CERT_H

#include <stdint.h>

#include "mesh/io/util/address.h"
#include "mesh/io/util/problem.h"

struct pg_tls_cert {
    char name[ADDRESS_HOST_SIZE]; /* its common name, "": none, or too long */
    int64_t until;                /* when it ends, seconds since 1970 */
};

enum pg_tls_use { PG_TLS_SERVER, PG_TLS_CLIENT };

/* The first certificate of a PEM file; false: there is none. */
bool pg_tls_cert_read(struct pg_tls_cert *out, const char *path, struct problem *err);
/* When the certificate stops being valid, in seconds since 1970: at its own end, or at that of an issuer which follows it
 * in its file or is in the file `ca` ("": none).  0 if it cannot be read. */
int64_t pg_tls_cert_find_end(const char *path, const char *ca);
/* When the last of the authorities in that file ends; 0 if it cannot be read. */
int64_t pg_tls_cert_find_last_end(const char *ca);
/* Would it be taken now, by whoever trusts the authorities in the file `ca`? */
bool pg_tls_cert_verify(const char *path, const char *ca, enum pg_tls_use use, struct problem *err);
/* Is it made for `host`, a name or an address in figures?  `names` gets the host names that it has instead, separated by blanks. */
bool pg_tls_cert_is_for(const char *path, const char *host, char *names, unsigned names_size);
/* Is `key` a key without a passphrase, and the certificate's own? */
bool pg_tls_cert_fits(const char *path, const char *key, struct problem *err);

/* Makes a new key and a self-signed certificate for that name, both in one text. */
enum { PG_TLS_PEM_SIZE = 2048 };
bool pg_tls_cert_generate(char pem[static PG_TLS_PEM_SIZE], const char *name, struct problem *err);

#endif
