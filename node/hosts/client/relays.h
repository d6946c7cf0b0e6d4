/* relays.h: what an application host exchanges with its relays.  Clusters that are served by the same relay share a connection. */
#ifndef PGMESH_NODE_HOSTS_CLIENT_RELAYS_H
#define PGMESH_NODE_HOSTS_CLIENT_RELAYS_H

#include "policy/instant.h"

struct host;

/* Handles the messages that have arrived.  Returns true if more may be waiting. */
bool relays_take_messages(struct host *h);
void relays_leave_silent(struct host *h, instant now);
/* Lets each cluster choose its relays, opens the links that are missing, and closes those that are not needed. */
void relays_choose(struct host *h, instant now);
/* Connects the links that waited for an address, and sends the greetings and pings that are due. */
void relays_drive_sessions(struct host *h, instant now);

/* Starts finding out whether this host's applications reach their primaries. */
void relays_gather_evidence(struct host *h);
/* Tells every session that the evidence for its next ping has changed. */
void relays_report_evidence(struct host *h);

#endif
