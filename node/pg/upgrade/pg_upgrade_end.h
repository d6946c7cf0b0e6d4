/* pg_upgrade_end.h: records where the old WAL ended at a major upgrade, and checks that a host's old data reach it.
 *
 * The old data of a lagging standby lack the last commits, so a rollback must not use them.  The end position is a
 * comment in the history file of the new data's first timeline.  PostgreSQL copies that file's text into every later
 * history file, so each standby has it too.  A restore records the position in pgmesh.restores instead
 * (node/pg/state/pg_restores.h). */
#ifndef PGMESH_NODE_PG_UPGRADE_PG_UPGRADE_END_H
#define PGMESH_NODE_PG_UPGRADE_PG_UPGRADE_END_H

#include "mesh/io/util/problem.h"
#include "policy/base.h"

struct hand;
struct pg_control;

/* The shutdown checkpoint of the old primary.  `lsn` is 0 if the upgrade did not record it. */
struct pg_upgrade_end {
    uint32_t timeline;
    lsn_t lsn;
};

enum { PG_UPGRADE_END_SIZE = 96 };
const char *pg_upgrade_end_format(char out[static PG_UPGRADE_END_SIZE], const struct pg_control *old);
/* Reads the end position of the old data with `system_id`, as recorded in the current data directory.  Fails if the
 * position may be in a file that cannot be read. */
bool pg_upgrade_end_read(const struct hand *h, uint64_t system_id, struct pg_upgrade_end *end,
                         struct problem *err);
/* Checks that the old data in `kept` have all WAL up to the end position, and returns false with `err` if not.
 * *verified is set to false if that cannot be determined.  `deed` is "upgrade" or "restore", for the messages. */
bool pg_upgrade_end_check(struct hand *h, const char *kept, const char *deed, bool *verified,
                          struct problem *err);

#endif
