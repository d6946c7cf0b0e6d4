/* join_server.h: init --start, member add --start: the first host hands each other host its folder, so that nothing is copied by hand.
 *
 * Until all have theirs, `pgmesh init` listens at its own member's address, whose port is free: the member starts afterwards.  Beside a
 * member that runs, `member add` takes the port DOOR_PORT.  A new host connects with the token (mesh/io/join/invite.h), and each side says a line of JSON:
 *
 *   {"proof":HEX, "taker":HEX}                  {"cluster":NAME, "waiting":[{"name":NAME, "addresses":[HOST, ...]}, ...]}
 *   {..., "member":NAME}                        {"member":NAME, "closed":BASE64}: the folder, which the token alone opens
 *   {..., "member":NAME, "done":true}           {"done":true}: it is on the new host's disk, and not here any more
 *                                               {"error":TEXT}
 *
 * One token serves all.  A folder that was given can be asked for again by the same `taker`, a random number, or from the same
 * address, until it is done; anybody else is refused, and that is told. */
#ifndef PGMESH_MESH_CLI_JOIN_JOIN_SERVER_H
#define PGMESH_MESH_CLI_JOIN_JOIN_SERVER_H

#include "mesh/cli/common/output.h"
#include "mesh/io/util/address.h"
#include "mesh/io/join/invite.h"

enum {
    DOOR_REQUEST_MAX = 1024,
    DOOR_ANSWER_MAX = INVITE_BASE64_SIZE + 1024,
    DOOR_FROM_SIZE = 64,
    DOOR_PORT = 7401
};

struct door_guest {
    const char *name, *folder;
    const struct address *addresses;
    int n_addresses;
    bool given, gone;
    uint8_t taker[HASH_SIZE];
    char from[DOOR_FROM_SIZE];
};
struct door {
    int fd;
    const char *cluster;
    struct invite_token token;
    struct door_guest guests[MEMBERS_MAX];
    int n;
};

/* Listens; false: the address is not this host's, or its port is taken. */
bool join_server_open(struct door *d, const struct address *at, struct problem *err);
/* What to type on the other hosts, to whom `at` is open. */
void join_server_tell(struct output *out, const struct door *d, const struct address *at);
/* The answer to one request, for the caller to free; `from`: who asks. */
json_t *join_server_answer(struct door *d, const json_t *request, const char *from, struct output *out);
/* Until every guest is gone (true), or somebody types Ctrl-C. */
bool join_server_serve(struct door *d, struct output *out);
void join_server_close(struct door *d);
/* Both sides send their lines with this. */
bool join_server_send_line(int fd, const json_t *message);

#endif
