/* port_test.h: tests whether a database server's port accepts TCP connections, without logging in. */
#ifndef PGMESH_NODE_CONNECT_PORT_TEST_H
#define PGMESH_NODE_CONNECT_PORT_TEST_H

#include "node/connect/databases.h"

struct port_test {
    bool is_pending; /* `fd` is open, and becomes writable when the result is known. */
    int fd;
    instant began;
    enum connect_result result;
};

/* Begins to connect.  No name is looked up, so the result is unknown for a name without a known address. */
void port_test_begin(struct port_test *test, const struct hand_member *to, const struct address *at);

/* Waits at most `wait_ms`, and returns true if the test is over.  It times out after about two seconds. */
bool port_test_poll(struct port_test *test, int wait_ms);
void port_test_cancel(struct port_test *test);

/* Tells a lost host from an unfit one: true if none of its addresses accepts or refuses a connection, each within about a
 * second.  False as well if that cannot be found out, or as soon as the descriptor `wake` becomes readable. */
bool port_test_is_unreachable(const struct address *at, int wake);

/* The repeated tests of one server. */
struct port_test_series {
    instant due;
    instant failed; /* when the previous test began, if it failed */
};

/* Schedules the next test, and updates `list`.  Only the second failure in a row is listed. */
void port_test_record(struct port_test_series *series, struct connect_failures *list, member_id to,
                      enum connect_result result, instant began);

#endif
