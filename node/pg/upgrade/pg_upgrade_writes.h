/* pg_upgrade_writes.h: finds the relations that the temporary servers of an upgrade have changed, by reading their WAL.
 *
 * No standby receives that WAL, so a standby must not keep its own files of such a relation.  Hint bits do not count,
 * because they may differ between servers anyway. */
#ifndef PGMESH_NODE_PG_UPGRADE_PG_UPGRADE_WRITES_H
#define PGMESH_NODE_PG_UPGRADE_PG_UPGRADE_WRITES_H

#include "mesh/io/util/problem.h"
#include "policy/base.h"

struct hand;

enum { PG_UPGRADE_WRITES_MAX = 4096 };

struct pg_upgrade_writes {
    size_t n;
    uint64_t keys[PG_UPGRADE_WRITES_MAX]; /* as from pg_bundle_parse_relation() */
    struct problem doubt;                 /* If this is set, other relations may have been changed too. */
};

/* Adds the relations that the stopped server in `data_dir` has changed since the WAL record at `since`.  If that is 0,
 * it reads all WAL since pg_resetwal last ran there. */
void pg_upgrade_writes_read(struct hand *h, struct pg_upgrade_writes *w, const char *data_dir, lsn_t since);

#endif
