/* pg_upgrade_bundle.h: prepares, on the stopped primary, what standbys need in order to keep their table files
 * through a major upgrade (node/pg/clone/pg_clone_relink.h).
 *
 * The "bundle" is a file with a snapshot of the new data directory, taken before it is put into service.  Relations
 * that pg_upgrade has carried over unchanged are only listed by name, so the bundle does not grow with the tables. */
#ifndef PGMESH_NODE_PG_UPGRADE_PG_UPGRADE_BUNDLE_H
#define PGMESH_NODE_PG_UPGRADE_PG_UPGRADE_BUNDLE_H

#include "mesh/io/util/problem.h"
#include "policy/base.h"

struct hand;
struct pg_control;
struct pg_run;
struct pg_upgrade_program;

/* Asks the standbys for a restartpoint without waiting, so that they write their buffers while pg_upgrade runs. */
void pg_upgrade_bundle_announce(struct hand *h);
/* Writes the bundle into the upgraded directory `fresh`, and reserves WAL for the standbys that can use it.  `stopped`
 * is the old control file as it was before pg_upgrade ran, because pg_upgrade writes further checkpoints.  With
 * `needs_keeper`, one standby that has all the old data is told to keep them for a rollback.  Without a bundle the
 * standbys are simply cloned, so this returns false only if `fresh` cannot be put into service. */
bool pg_upgrade_bundle_make(struct hand *h, struct pg_upgrade_program *t, const char *fresh,
                            const struct pg_control *stopped, bool needs_keeper, struct pg_run *run,
                            struct problem *err);
/* Creates or removes the marker file from which the primary learns, during an upgrade, whether this standby could keep
 * its old data directory for a rollback. */
void pg_upgrade_bundle_offer_keeping(struct hand *h);
/* Removes the bundle an hour after the upgrade.  A standby that has not fetched it by then is cloned instead. */
void pg_upgrade_bundle_expire(struct hand *h);

/* The relations that the temporary servers of an upgrade have changed.  No standby receives their WAL, so a standby must not
 * keep its own files of such a relation.  Hint bits do not count, because they may differ between servers anyway. */
enum { PG_UPGRADE_WRITES_MAX = 4096 };
struct pg_upgrade_writes {
    size_t n;
    uint64_t keys[PG_UPGRADE_WRITES_MAX]; /* as from pg_bundle_parse_relation() */
    struct problem doubt;                 /* If this is set, other relations may have been changed too. */
};

/* Adds the relations that the stopped server in `data_dir` has changed since the WAL record at `since`.  If that is 0,
 * it reads all WAL since pg_resetwal last ran there. */
void pg_upgrade_bundle_read_writes(struct hand *h, struct pg_upgrade_writes *w, const char *data_dir,
                                   lsn_t since);

#endif
