/* right.h: who may order what: the least role that each kind of order takes, and which take two persons.
 *
 *   viewer      orders nothing
 *   operator    what can be taken back: switchover, failover without loss, pause, resume, a standby's fresh copy
 *   admin       all: who votes, who belongs to it, durability, the loss of data
 *
 * Orders that destroy (data that may be lost, a member taken out, commits that no standby confirms any more) take the
 * signatures of two persons of sufficient role over the same bytes, once the rule is on (mesh/core/state/core_types.h, two_persons).  Until the
 * second one they wait in the memory of the members, PENDING_MS at most, and only as long as the record that they were signed on
 * is in force. */
#ifndef PGMESH_MESH_CORE_STATE_RIGHT_H
#define PGMESH_MESH_CORE_STATE_RIGHT_H

#include "mesh/core/state/core_state.h"

/* ROLE_OPERATOR or ROLE_ADMIN. */
enum role right_role(const struct command *m);
bool right_reaches(enum role has, enum role least);
bool right_destroys(const struct command *m);
/* "switchover", "member remove": as it is typed, with any option that makes it another command. */
const char *right_deed_of(const struct command *m);
bool right_is_permanent_pause(const struct command *m);
/* "an admin" and the like, for sentences. */
const char *right_role_name(enum role r);

enum right {
    RIGHT_GIVEN,
    RIGHT_FORGED, /* a signature does not hold, or is nobody's that gives orders */
    RIGHT_REVOKED,
    RIGHT_EXPIRED,
    RIGHT_ROLE,  /* the role does not reach */
    RIGHT_SECOND /* a second person has to sign */
};
enum right right_judge(const struct core *c, const struct command *m);
/* Do orders that destroy take a second person now? */
bool right_two_persons(const struct core *c);
/* "anna (an admin) orders: member remove db3; approved by bert" */
void right_describe(const struct core *c, const struct command *m, char *out, size_t size);
/* Emits EV_ORDER or EV_PENDING for the command. */
void right_emit(struct core *c, const struct command *m, enum event_code code);
/* The same where no core is.  Exported orders are held against this sentence: one of an earlier release must stay readable. */
struct right_names {
    const char *who, *target, *approver; /* target, approver: looked at where the order has one */
    enum role role;
};
void right_put_sentence(char *out, size_t size, const struct command *m, const struct right_names *names);

#endif
