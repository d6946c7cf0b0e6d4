/* pg_tls.h: what a connection string of ours says of its server: where it is, by which name its certificate is checked, and who we
 * are.  Every session between databases is opened with it, whoever opens it.
 *
 *   pg_tls = prefer        as libpq does it by itself: TLS where the server offers it, and nobody's certificate is checked
 *   pg_tls = verify-full   TLS alone, with a certificate that an authority of pg_tls_ca signed for that very server */
#ifndef PGMESH_NODE_CONNECT_PG_TLS_H
#define PGMESH_NODE_CONNECT_PG_TLS_H

#include "mesh/io/config/config.h"
#include "mesh/io/util/text.h"

enum { PG_TLS_WORDS = 6, PG_TLS_LINE = 3 * FILE_PATH_SIZE };

/* The words of a connection string, as PQconnectStartParams() takes them.  They point into themselves and into the configuration. */
struct pg_tls {
    int n;
    const char *keys[PG_TLS_WORDS], *values[PG_TLS_WORDS];
    char name[ADDRESS_HOST_SIZE], at[ADDRESS_HOST_SIZE];
};

/* `host`: the server's address in the cluster file, for which its certificate is made unless pg_tls_names has a name; `at`: where to
 * connect, mostly the same. */
void pg_tls_to(struct pg_tls *out, const struct config *c, const char *member, const char *host,
               const char *at);
/* By which name the certificate of a member is checked. */
void pg_tls_name(char out[static ADDRESS_HOST_SIZE], const struct config *c, const char *member,
                 const char *host);

/* The same words as text: " host='...' sslmode='...'". */
void pg_tls_put(struct text *t, const struct pg_tls *s);
/* One more of them. */
void pg_tls_put_word(struct text *t, const char *key, const char *value);

/* A comment that tells which setting was in force when a file was written. */
void pg_tls_line(char out[static PG_TLS_LINE], const struct config *c);

/* Do our own roles log in by certificate? */
static inline bool pg_tls_by_certificate(const struct config *c)
{
    return c->pg_tls == CONFIG_TLS_VERIFY && c->pg_tls_cert[0];
}

#endif
