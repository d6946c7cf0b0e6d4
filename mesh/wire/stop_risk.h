/* stop_risk.h: the one check of whether a server that a command stops would come back as it was.  The members make it when
 * they execute a command, and the command line makes it before it asks the operator anything. */
#ifndef PGMESH_MESH_WIRE_STOP_RISK_H
#define PGMESH_MESH_WIRE_STOP_RISK_H

#include <stdint.h>

/* The `why` of a command with which the operator accepts the risk. */
#define STOP_RISK_ACCEPTED_WHY "with --force"

enum stop_purpose {
    STOP_TO_RESUME, /* After a restart, an upgrade or a restore, the server is to go on as before. */
    STOP_TO_REPLACE /* A switchover or a clone may be the remedy for a server that is in trouble. */
};

struct stop_subject {
    uint64_t findings, primary_findings;
    bool runs;
    bool works; /* It accepts writes, or streams. */
};

struct stop_risk {
    uint64_t finding;
    const char *text, *hint; /* The text follows the name of the server. */
};

/* Returns why the server must not be stopped, or NULL. */
const struct stop_risk *stop_risk_find(const struct stop_subject *server, enum stop_purpose purpose);

#endif
