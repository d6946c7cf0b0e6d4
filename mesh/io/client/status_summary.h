/* status_summary.h: a member's answers in the words that people read. "pgmesh status", "pgmesh history" and the page of pgmesh-http all take
 * them from here, so none of them says more than the others.
 *
 * Texts are in the rotating buffers of format.h. */
#ifndef PGMESH_MESH_IO_CLIENT_STATUS_SUMMARY_H
#define PGMESH_MESH_IO_CLIENT_STATUS_SUMMARY_H

#include "mesh/io/util/format.h"
#include "mesh/io/client/view.h"

/* ---- the whole ---- */

enum telling_state {
    TELLING_HEALTHY,
    TELLING_DEGRADED,   /* the primary serves, and something is missing; or nobody would take over */
    TELLING_NOT_SERVING /* as far as the member that was asked sees */
};
enum telling_state summary_state(const struct view *v, const struct view_estimate *e);
const char *summary_state_text(const struct view *v,
                               enum telling_state state); /* "healthy", "DEGRADED", "NOT SERVING" */
enum tone summary_state_tone(enum telling_state state);

/* What somebody should know besides, worst first: a sentence each. */
typedef void summary_line(void *arg, enum tone tone, const char *line);
void summary_lines(const struct view *v, summary_line *line, void *arg);

/* If the primary died now, or while nobody serves: who takes over, or why nobody does. */
const char *view_estimate_text(const struct view *v, const struct view_estimate *e);
/* Returns a sentence, with a space before it, about those that might take over instead, or "". */
const char *view_rivals_text(const struct view *v, const struct view_estimate *e);
/* As every answer has it. */
json_t *view_estimate_json(const struct view *v, const struct view_estimate *e);
/* Why `best` and not `m`, both fit: the policy's deciding step as a clause ("it is 40 B behind db2"). */
const char *view_second(const struct view *v, const struct view_member *m, const struct view_member *best);

/* Who confirms commits: "sync ANY 1 (db2, db3)". */
const char *summary_sync(const struct view *v);
/* "db1, db2"; `empty` for a list that is. */
const char *summary_names(const json_t *list, const char *empty);

/* Application hosts of one site: "3,412 up, 3,398 connected, 9 stalled, 5 connecting". */
const char *summary_hosts(const struct view_hosts *h);
/* Do too many of them not reach the primary? */
enum tone summary_hosts_tone(const struct view_hosts *h);

/* ---- one member ---- */

const char *summary_postgres(const struct view *v, const struct view_member *m);
const char *summary_lag(const struct view_member *m);
const char *summary_vote(const struct view_member *m);
enum tone summary_member_tone(const struct view_member *m);

/* ---- one change of the primary: a row of the answer to "history" ---- */

/* How long nobody served, as an observer saw it; "–": nobody did. */
const char *summary_outage(const json_t *row);
const char *summary_lost(const json_t *row);
/* From the decision until the new primary was ready. */
const char *summary_ready(const json_t *row);

#endif
