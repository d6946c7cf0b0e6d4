/* secret.h: keys that people hold: found, and opened with a passphrase.
 *
 * A passphrase comes from a file (mode 0600; fd:N: an open descriptor), else from the terminal; never from an argument or the
 * environment, which others can see. */
#ifndef PGMESH_MESH_CLI_COMMON_SECRET_H
#define PGMESH_MESH_CLI_COMMON_SECRET_H

#include "mesh/cli/common/inspect.h"
#include "mesh/io/crypto/keys_sealed.h"

/* Opens an operator key or the root key, sealed or plain.  A passphrase that was given before to this process is tried first, and
 * then the one in `passphrase_file`; NULL: it is asked for on the terminal.  *sealed as in keys_sealed_read(). */
bool secret_key(const char *path, const char *passphrase_file, bool is_root, struct key *k, bool *sealed,
                struct problem *err);
/* A new key's passphrase: asked for twice on a terminal.  One that can hardly be typed again is taken with a notice. */
bool secret_new(struct inspect *x, const char *path, const char *passphrase_file, struct passphrase *p,
                struct problem *err);
/* Writes a key file, under a passphrase from secret_new() unless it is to be plain. */
bool secret_write_key(struct inspect *x, const char *path, const struct key *k, bool plain,
                      const char *passphrase_file, bool replaces, struct problem *err);
/* Another secret of one line: from the file, or asked for on the terminal. */
bool secret_line(const char *prompt, const char *file, struct passphrase *p, struct problem *err);
/* Is there a terminal to ask at? */
bool secret_has_terminal(void);
/* Whose key it is that gives orders: --key, $PGMESH_OPERATOR_KEY, `configured` ("" none), ~/.config/pgmesh/operator.key if it is
 * there; NULL: none is at hand. */
const char *secret_path(const struct inspect *x, const char *configured);

#endif
