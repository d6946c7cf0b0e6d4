/* pg_upgrade_survey.h: queries the running server for what an upgrade would lose or break, beyond what
 * pg_upgrade --check reports.
 *
 * Each finding is an entry of the list "notices" in the JSON object `found`, with a message and a hint.  Its
 * field "after" is true if the operator has to act once the upgrade is done. */
#ifndef PGMESH_NODE_PG_UPGRADE_PG_UPGRADE_SURVEY_H
#define PGMESH_NODE_PG_UPGRADE_PG_UPGRADE_SURVEY_H

#include "mesh/io/config/config.h"
#include "mesh/io/util/problem.h"

struct hand;
struct json_t;

struct pg_upgrade_survey {
    unsigned tables; /* the number of tables in all databases; pg_upgrade locks them all */
    bool may_dump;   /* The lock table is large enough for a schema dump while clients are connected. */
};

/* Adds the notices for an upgrade to `found`, and fills *out.  Returns false if the upgrade would fail after
 * writes have stopped, or if the server does not answer. */
bool pg_upgrade_survey_run(struct hand *h, struct pg_upgrade_survey *out, struct json_t *found,
                           struct problem *err);
/* Adds the notices for a rollback to the old data in `kept`.  This ignores failed queries, because a broken
 * server may be the reason for the rollback. */
void pg_upgrade_survey_back(struct hand *h, const char *kept, struct json_t *found);

struct pg_upgrade_archive {
    char command[CONFIG_PARAMETER_SIZE], segment[32];
    uint32_t timeline;
    lsn_t end; /* All earlier commits lie before it.  A record follows it, in `segment` or an earlier one. */
};
/* Adds the notices for a restore, or for the rollback of one if `out` is NULL.  For a restore it also commits
 * a transaction, switches the WAL segment and fills *out, because recovery recognizes its target only by a
 * later commit. */
bool pg_upgrade_survey_restore(struct hand *h, struct pg_upgrade_archive *out, struct json_t *found,
                               struct problem *err);
/* Waits up to a minute for archive->segment to be archived.  Returns early if archiving fails. */
void pg_upgrade_survey_await_archive(struct hand *h, const struct pg_upgrade_archive *archive);

void pg_upgrade_survey_add(struct json_t *found, bool after, const char *hint, const char *format, ...)
    __attribute__((format(printf, 4, 5)));

/* Waits while the archive catches up, and fails if it does not.  An archive_command that fails has its own notice. */
bool pg_upgrade_survey_await_backlog(struct hand *h, struct problem *err);

#endif
