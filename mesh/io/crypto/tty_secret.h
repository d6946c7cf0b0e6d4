/* tty_secret.h: secrets typed at the terminal.
 *
 * From the first question on nothing that is typed is shown, until tty_show() or the end of the process.  Opening a key takes
 * half a second, and a person who types the next passphrase meanwhile would see it on the screen. */
#ifndef PGMESH_MESH_IO_CRYPTO_TTY_SECRET_H
#define PGMESH_MESH_IO_CRYPTO_TTY_SECRET_H

#include <stddef.h>
#include <sys/types.h>

/* One line with its end, at most `size` bytes, as read() returns it. */
ssize_t tty_ask_secret(int fd, const char *prompt, char *line, size_t size);
/* Before a question whose answer may be seen. */
void tty_show(void);

#endif
