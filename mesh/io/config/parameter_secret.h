/* parameter_secret.h: guesses whether a custom parameter holds a secret, such as an application's key for JSON Web
 * Tokens.  A doubtful case counts as a secret. */
#ifndef PGMESH_MESH_IO_CONFIG_PARAMETER_SECRET_H
#define PGMESH_MESH_IO_CONFIG_PARAMETER_SECRET_H

bool parameter_secret_is_likely(const char *name, const char *value);

#endif
