/* status.h: what a member knows, as JSON for the inspector (docs/reference/json.md). */
#ifndef PGMESH_MESH_IO_STATUS_STATUS_H
#define PGMESH_MESH_IO_STATUS_STATUS_H

#include "mesh/io/cluster/cluster.h"
#include "mesh/io/transport/transport.h"

struct journal;
struct json_t; /* jansson; every function returns a new reference */

struct status_view {
    const struct cluster *cluster;
    const struct core *core;
    const struct transport *transport; /* may be NULL */
    const struct journal *journal;     /* may be NULL: then all is read from the file */
    const char *state_dir;             /* of the journal */
    instant now;
    uint64_t loop_late_us, store_us;
};

struct json_t *status_json(const struct status_view *v); /* {"command":"status"} */
void status_add_versions(struct json_t *status, const struct status_view *v); /* to its members */
/* Adds nothing unless a witness keeps WAL. */
void status_add_witness_log(struct json_t *status, const struct status_view *v);
/* The fields of an emitted event, for the journal and the log. */
struct json_t *event_json_fields(const struct emitted_event *e);
/* {"command":"persons"}: who may order what, and the orders that wait for a second person. */
struct json_t *status_persons(const struct status_view *v);
/* {"command":"parameters"}: those of PostgreSQL that are set for the whole cluster. */
struct roster;
struct json_t *status_parameters(const struct status_view *v, const struct roster *r, const char *state_dir);
/* Adds to that answer the name of the file that this member's server reads, and returns it. */
struct json_t *status_hba_with_file(struct json_t *answer, const char *data_dir);
/* {"command":"status"}, hosts: application hosts by site, as members with a relay tell. */
struct json_t *status_hosts(const struct status_view *v);
struct json_t *status_relays(const struct status_view *v);
/* What the journal holds, which may be 8 MB of it; NULL: out of memory.
 *     {"command":"history"}     with the counts of the terms that have left the journal (takeover_counts.h)
 *     {"command":"why","term":T}          0, or none: the last failover
 *     {"command":"events","since":US,"names":[...]}     after that wall-clock time (microseconds), the newest 500; of those names, if
 *                                                       there are any, else from the newest 128 KB */
struct json_t *status_past(const struct status_view *v, const struct json_t *request);
/* The history alone.  If `leaving` is not NULL and a term goes with journal.2, it gets the newest one. */
struct json_t *status_history(const struct status_view *v, uint64_t *leaving);
/* Counts the terms of journal.2 (takeover_counts.h), and then removes that file. */
void journal_rollup_count(const struct status_view *v, struct journal *journal);

#endif
