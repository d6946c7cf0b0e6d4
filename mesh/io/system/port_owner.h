/* port_owner.h: whose server listens at a socket or port of this host, found out before a byte is sent to it. */
#ifndef PGMESH_MESH_IO_SYSTEM_PORT_OWNER_H
#define PGMESH_MESH_IO_SYSTEM_PORT_OWNER_H

#include <stdint.h>
#include <sys/types.h>

enum { LISTENER_NAME_SIZE = 160, LISTENER_HIDDEN = -1 };

/* Connects a nonblocking Unix socket of that type.  Returns -1 with errno on failure, which is EAGAIN if the listener's
 * queue is full. */
int port_owner_connect(const char *path, int type);
/* Who called listen() on the Unix socket that `fd` is connected to.  0: `fd` is not connected to one.  LISTENER_HIDDEN: the
 * process is in a container, where its number says nothing here. */
pid_t port_owner_behind(int fd);
/* The same for a socket file: connects, says nothing, hangs up.  0: nobody listens there. */
pid_t port_owner_at(const char *path);

/* Is a TCP port taken, at one of the addresses of PostgreSQL's listen_addresses?  `who`: by whom, LISTENER_HIDDEN where that
 * cannot be seen. */
bool port_owner_takes(const char *listen_addresses, uint16_t port, pid_t *who);

/* Is it that process which answers at an address of this host? */
bool port_owner_is(pid_t pid, const char *address, uint16_t port);

/* Would another server that is there keep PostgreSQL from starting with this configuration?  `name`: whose it is. */
bool port_owner_bars(const char *socket_dir, const char *listen_addresses, uint16_t port,
                     char name[static LISTENER_NAME_SIZE]);

/* Does that word stand on its command line? */
bool port_owner_was_given(pid_t pid, const char *argument);

/* The owner as people know it: "Debian's cluster 15/main", "PostgreSQL in /srv/pg", "nginx (process 812)". */
void port_owner_name(pid_t pid, char out[static LISTENER_NAME_SIZE]);
/* Its part that only judges: what the process calls itself, the directory it works in ("" when not to be seen), and its
 * arguments, each on a line. */
void port_owner_describe(pid_t pid, const char *program, const char *directory, const char *arguments,
                         char out[static LISTENER_NAME_SIZE]);

#endif
