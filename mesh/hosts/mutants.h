/* mutants.h: the rules that keep a host from harm, each of which the simulator of hosts (tests/herd) can leave out, to see that it is
 * missed.  In every other build all are in force. */
#ifndef PGMESH_MESH_HOSTS_MUTANTS_H
#define PGMESH_MESH_HOSTS_MUTANTS_H

#define HOST_RULE_LIST(X) \
    X(NEVER_BACK, "an older record is refused") \
    X(QUORUMS, "a record is believed if quorums have accepted it") \
    X(OWN_TERM, "what a relay says of a primary counts for the believed term alone") \
    X(TWO_SITES, "the two relays of a host are in two sites") \
    X(SILENCE, "a silent relay is given up") \
    X(FLOODS, "a relay that floods is given up")
enum host_rule {
    RULE_NONE,
#define X(name, sentence) RULE_##name,
    HOST_RULE_LIST(X)
#undef X
        RULE_COUNT
};

#ifdef PGMESH_MUTANTS
extern enum host_rule rule_left_out; /* set by the simulator */
#define LEFT_OUT(name) (rule_left_out == RULE_##name)
#else
#define LEFT_OUT(name) 0
#endif

#endif
