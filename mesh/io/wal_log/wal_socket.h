/* wal_socket.h: the nonblocking TCP sockets of a witness log.  Both functions return -1 with errno on failure. */
#ifndef PGMESH_MESH_IO_WAL_LOG_WAL_SOCKET_H
#define PGMESH_MESH_IO_WAL_LOG_WAL_SOCKET_H

#include "mesh/io/util/address.h"

int wal_socket_listen(const struct address *address);
/* Tries all addresses at once, so that a dead network costs no time.  `cancel_fd` may be -1. */
int wal_socket_connect(const struct address *addresses, int n, int timeout_ms, int cancel_fd);

#endif
