/* base64.h: the standard encoding with padding, as Kubernetes wants it for Secrets. */
#ifndef PGMESH_MESH_IO_CRYPTO_BASE64_H
#define PGMESH_MESH_IO_CRYPTO_BASE64_H

#include <stddef.h>

/* A string that the caller frees; NULL when memory is short. */
char *base64_encode(const void *bytes, size_t n);

#endif
