/* local_port_servers.h: the addresses at which a local port reaches each database server.  No function blocks. */
#ifndef PGMESH_NODE_ROUTING_LOCAL_PORT_SERVERS_H
#define PGMESH_NODE_ROUTING_LOCAL_PORT_SERVERS_H

#include "mesh/io/cluster/address_book.h"
#include "mesh/io/cluster/folder.h"
#include "node/port/protocol.h"

struct known_server {
    struct address app;
    bool numeric;
    char stated[ADDRESS_IP_SIZE]; /* what the member itself announces for that name */
    struct ip_list found;
    union port_address member; /* as in struct port_confirmation */
    struct lookup *lookup;     /* NULL: none is running */
    long long lookup_at;
    struct port_server server;
};

struct port_servers {
    int n;
    struct known_server of[MEMBERS_MAX];
};

bool port_servers_make_address(union port_address *out, const char *ip, uint16_t port);
struct known_server *port_servers_find(struct port_servers *all, member_id id);
/* Takes the servers from the cluster file and the roster.  Returns true if there is a new name to resolve. */
bool port_servers_update(struct port_servers *all, const struct folder *f);
/* Returns true if a lookup has succeeded.  Call it again at *next_at, by clock_ms(), unless that is 0. */
bool port_servers_resolve(struct port_servers *all, long long *next_at);
void port_servers_close(struct port_servers *all);

#endif
