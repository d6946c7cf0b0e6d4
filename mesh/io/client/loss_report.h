/* loss_report.h: what a failover may have lost, in the one form that `why`, `history` and the dashboard share.
 *
 * It is kept in the JSON object of the failover, under these keys, each absent if nothing is known:
 *
 *   gap_bytes                  WAL that the former primary had reported and the new one lacks; a lower bound
 *   unsafe_settings            settings under which the last commits did not have to reach a standby's disk
 *   cancelled_waits            cancelled waits whose commits no standby was known to have
 *   commits_held               the former primary had the commit library for the whole of its term
 *   lost_bytes, lost_commits   what the former primary found beyond the fork when it came back */
#ifndef PGMESH_MESH_IO_CLIENT_LOSS_REPORT_H
#define PGMESH_MESH_IO_CLIENT_LOSS_REPORT_H

#include <jansson.h>

/* Whether events of that name belong to the report of the failover that their field "term" names. */
bool loss_report_takes(const char *event);
/* Adds the fields of such an event.  A caveat clears the failover's "nothing_lost_proven". */
void loss_report_add(json_t *failover, const char *event, const json_t *fields);
/* Copies what such events have added to one object into another. */
void loss_report_copy(json_t *to, const json_t *from);
/* Whether something is known that keeps the seals from proving that nothing was lost.  A measured commit counts,
 * because WAL does not show whether its session waited for a standby. */
bool loss_report_has_caveat(const json_t *failover);

/* For a failover that is not proven: a few words for a table, and a clause for a sentence. */
const char *loss_report_cell(const json_t *failover);
const char *loss_report_clause(const json_t *failover);

#endif
