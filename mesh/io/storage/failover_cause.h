/* failover_cause.h: what a former primary reported about the end of its term, for `why`, `history` and the dashboard.
 *
 * A cause is a JSON object with these keys, each absent if no such event was journaled:
 *
 *   failing               why the primary began to give up, which it reports even if its disk is stalled
 *   released              the reason in its RELEASE
 *   paused_ms, lease_ms   how long its agent did not run, and the lease that would have outlasted that */
#ifndef PGMESH_MESH_IO_STORAGE_FAILOVER_CAUSE_H
#define PGMESH_MESH_IO_STORAGE_FAILOVER_CAUSE_H

#include <jansson.h>

/* Tells whether events of that name bear on a cause. */
bool failover_cause_takes(const char *event);
/* Adds the fields of an event to `causes`, an object that holds the causes of all terms. */
void failover_cause_collect(json_t *causes, const char *event, const json_t *fields);
/* Sets "cause" in the object of a failover, if anything was reported about the term before its "term". */
void failover_cause_attach(json_t *failover, const json_t *causes);
/* Does the same for a row of the history, and replaces its "reason". */
void failover_cause_explain(json_t *row, const json_t *causes);

/* Tells whether a pause explains the election.  It does not if the primary was already giving up. */
bool failover_cause_is_pause(const json_t *cause);
/* Returns the primary's own reason for giving up, or NULL if it gave none or if a pause came first. */
const char *failover_cause_get_reason(const json_t *cause);

#endif
