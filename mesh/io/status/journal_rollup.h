/* journal_rollup.h: the terms of journal.2 are counted (takeover_counts.h) before it is removed. */
#ifndef PGMESH_MESH_IO_STATUS_JOURNAL_ROLLUP_H
#define PGMESH_MESH_IO_STATUS_JOURNAL_ROLLUP_H

#include "mesh/io/storage/journal.h"
#include "mesh/io/status/status.h"

/* Reads one piece of the journal, while journal->leaving.  *past is the reading between two calls, NULL before the first; whoever
 * stops in the midst of it gives it to status_past_end(). */
void journal_rollup_count(struct past **past, const struct status_view *v, struct journal *journal);

#endif
