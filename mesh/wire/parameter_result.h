/* parameter_result.h: the cluster-wide parameters that have another value on one host, and why.
 *
 * A heartbeat carries them as one string, whose format released members parse:
 *
 *   own work_mem=64MB; refused shared_buffers: out of memory */
#ifndef PGMESH_MESH_WIRE_PARAMETER_RESULT_H
#define PGMESH_MESH_WIRE_PARAMETER_RESULT_H

#include <stddef.h>

enum { PARAMETER_RESULTS_MAX = 32, PARAMETER_RESULT_NAME_SIZE = 64, PARAMETER_RESULT_TEXT_SIZE = 121 };

enum parameter_state {
    PARAMETER_OWN,     /* node.conf sets it */
    PARAMETER_ALTERED, /* ALTER SYSTEM sets it */
    PARAMETER_PRIMARY, /* a standby keeps its primary's higher value */
    PARAMETER_REFUSED, /* PostgreSQL rejects the value */
    PARAMETER_OTHER    /* a state that only a newer member knows */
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
