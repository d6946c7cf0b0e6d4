/* connect_test.h: the results of one member's test connections to the standbys.
 *
 * A standby streams over a connection that it opens itself, which does not show that others could connect to
 * it as their primary. */
#ifndef PGMESH_MESH_WIRE_CONNECT_TEST_H
#define PGMESH_MESH_WIRE_CONNECT_TEST_H

#include "policy/base.h"
#include "policy/instant.h"

/* The numbers are sent in heartbeats. */
enum connect_result {
    CONNECT_UNKNOWN, /* The test is not finished, or this host could not make it. */
    CONNECT_OK,
    CONNECT_REFUSED,
    CONNECT_TIMED_OUT,
    CONNECT_NO_ROUTE,
    CONNECT_NO_LOGIN
};

struct connect_failure {
    member_id to;
    uint8_t result;
    int64_t began_ns; /* Every test since this boot_ns has failed.  This is not sent. */
};

struct connect_failures {
    uint8_t n;
    struct connect_failure of[DATABASES_MAX];
};

/* Returns the failure for that server, or NULL. */
const struct connect_failure *connect_test_find(const struct connect_failures *list, member_id to);

/* Replaces the entry for that server.  A result that is no failure removes it. */
void connect_test_record(struct connect_failures *list, member_id to, enum connect_result result,
                         instant began);

const char *connect_test_describe(unsigned result);

#endif
