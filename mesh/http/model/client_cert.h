/* client_cert.h: whose client certificate a TLS connection showed; alone names GnuTLS.
 *
 * A certificate counts when one of the authorities of http_client_ca signed it, it is valid now, and its purposes, where it
 * names any, include the authentication of a client.  Whose it is says its one common name; what that one may do says the
 * file of tokens (token.h).  Looked at for each request that needs somebody: a certificate that expires in the middle of a
 * connection counts no longer. */
#ifndef PGMESH_MESH_HTTP_MODEL_CLIENT_CERT_H
#define PGMESH_MESH_HTTP_MODEL_CLIENT_CERT_H

#include "policy/base.h"

#include <stdbool.h>
#include <stdint.h>

enum client_cert {
    CLIENT_CERT_NONE,    /* none was shown */
    CLIENT_CERT_REFUSED, /* one that does not count */
    CLIENT_CERT_GOOD     /* `name` is whose */
};

/* `session`: libmicrohttpd's handle of the TLS connection.  `why` says what is wrong with one that is refused. */
enum client_cert client_cert_look(void *session, char name[static NAME_SIZE], const char **why);
/* Can a server use them: a chain and the key of its first certificate, as PEM?  NULL, or what is wrong. */
const char *client_cert_pair(const char *chain, const char *key);
/* The earliest expiry in this chain, as PEM, in Unix time; 0 if no certificate can be read. */
int64_t client_cert_find_first_expiry(const char *chain);

#endif
