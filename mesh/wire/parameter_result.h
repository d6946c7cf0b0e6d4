/* parameter_result.h: what has become of the cluster-wide parameters on one host.
 *
 * A heartbeat carries the state of every parameter (struct parameter_states).  The differing values and the reasons for
 * refusals travel in one string, which has room for only a few, and whose format released members parse:
 *
 *   own work_mem=64MB; refused shared_buffers: out of memory */
#ifndef PGMESH_MESH_WIRE_PARAMETER_RESULT_H
#define PGMESH_MESH_WIRE_PARAMETER_RESULT_H

#include <stddef.h>
#include <stdint.h>

enum { PARAMETER_RESULTS_MAX = 32, PARAMETER_RESULT_NAME_SIZE = 64, PARAMETER_RESULT_TEXT_SIZE = 121 };

/* These numbers are sent, so new states go just before PARAMETER_OTHER. */
enum parameter_state {
    PARAMETER_IN_FORCE,
    PARAMETER_OWN,      /* node.conf sets it */
    PARAMETER_ALTERED,  /* ALTER SYSTEM sets it */
    PARAMETER_PRIMARY,  /* a standby keeps its primary's higher value */
    PARAMETER_REFUSED,  /* PostgreSQL rejects the value */
    PARAMETER_MANAGED,  /* pgmesh needs another value on this server */
    PARAMETER_RESTART,  /* PostgreSQL must be restarted first */
    PARAMETER_UNLOADED, /* its extension is not loaded, so nothing has checked or used the value */
    PARAMETER_UNKNOWN,  /* PostgreSQL has not confirmed the value */
    PARAMETER_OTHER     /* a state that only a newer member knows */
};

/* Four bits for each parameter, in the order of their names. */
enum { PARAMETER_GROUP_STATES = 16, PARAMETER_GROUPS_MAX = 36 };
struct parameter_group {
    uint64_t states;
};
struct parameter_states {
    uint8_t n;
    struct parameter_group of[PARAMETER_GROUPS_MAX];
};

struct parameter_result {
    enum parameter_state state;
    char name[PARAMETER_RESULT_NAME_SIZE];
    char text[PARAMETER_RESULT_TEXT_SIZE]; /* the value in force, or the reason for a refusal */
};
struct parameter_results {
    unsigned n;
    struct parameter_result of[PARAMETER_RESULTS_MAX];
};

/* The word on the wire and in JSON. */
const char *parameter_state_name(enum parameter_state state);

/* The caller sets every position once, starting from a zeroed struct. */
void parameter_states_set(struct parameter_states *states, unsigned position, enum parameter_state state);
/* Returns PARAMETER_UNKNOWN for a position beyond the last group. */
enum parameter_state parameter_states_get(const struct parameter_states *states, unsigned position);

/* Does nothing if the list is full. */
void parameter_results_add(struct parameter_results *list, enum parameter_state state, const char *name,
                           const char *text);
const struct parameter_result *parameter_results_find(const struct parameter_results *list,
                                                      enum parameter_state state, const char *name);

/* A result that does not fit is left out whole. */
void parameter_results_encode(char *out, size_t size, const struct parameter_results *list);
/* A malformed result is skipped. */
void parameter_results_decode(struct parameter_results *list, const char *text);

#endif
