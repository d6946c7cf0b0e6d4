/* session.h: a host's connection to one relay: when to say HELLO and PING, and whether the relay behaves.
 *
 * One for each connection, whichever clusters use it.  The caller sends what is due, and tells what came. */
#ifndef PGMESH_MESH_HOSTS_SESSION_H
#define PGMESH_MESH_HOSTS_SESSION_H

#include "mesh/wire/wire_hosts.h"
#include "policy/instant.h"

enum {
    SESSION_PING_MS = 1000,
    SESSION_EVIDENCE_MS = 100, /* a PING with new evidence follows the one before no sooner */
    SESSION_HELLO_MS = 200,    /* nor does a HELLO for missing steps */
    SESSION_HELLO_MAX_MS =
        64000, /* between two HELLOs to a relay that knows other things than we do, and has told us all */
    SESSION_MESSAGES_MAX = 2000, /* within a second: more is a flood */
    SESSION_REFUSED_MAX =
        600 /* of these, refused ones: one of each cluster may be, while our roster is old */
};

struct session {
    instant opened, heard;   /* heard: the last message; never: none yet */
    instant pinged, greeted; /* the last PING and HELLO; never: none yet */
    bool greet;              /* a HELLO is wanted as soon as may be */
    uint32_t patience_ms;    /* between two HELLOs that only a differing digest asks for */
    uint64_t digest, own;    /* at the last PONG: the relay's, and ours */
    bool evident;            /* the evidence has changed since the last PING */
    instant counted;         /* the second in which these came: */
    uint32_t messages, refused;
};

void session_start(struct session *s, instant now);
/* What to send now: HELLO first.  Each marks itself as sent. */
bool session_hello_due(struct session *s, instant now);
bool session_ping_due(struct session *s, instant now);
instant session_deadline(const struct session *s);

/* Steps or the roster are missing (follow_outcome.behind), the clusters wanted of this relay have changed, or it refused us as unknown. */
void session_greet(struct session *s);
void session_evidence_changed(struct session *s);
/* A PONG; `own`: the digest of what we know by now. */
void session_pong(struct session *s, uint64_t relays, uint64_t own, instant now);
/* Has nothing come for as long as a relay may be silent (relay_choice.h)?  The connection is dead then, or leads to nobody. */
bool session_is_silent(const struct session *s, instant now);
/* Any message; `refused`: it was malformed, or its news was refused.  The answer: does the relay behave?  If not, give it up. */
bool session_message(struct session *s, bool refused, instant now);

#endif
