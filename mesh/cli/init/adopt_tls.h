/* adopt_tls.h: for which of the other servers the certificate of an adopted server is not valid. */
#ifndef PGMESH_MESH_CLI_INIT_ADOPT_TLS_H
#define PGMESH_MESH_CLI_INIT_ADOPT_TLS_H

#include "mesh/cli/spec/plan.h"

/* Returns a note for the adoption's report, or NULL.  `ssl` and `cert` are the values of ssl and ssl_cert_file, or
 * NULL where they are not set. */
const char *adopt_tls_note(const struct plan *p, const struct plan_member *primary, const char *data_dir,
                           const char *ssl, const char *cert);

#endif
