/* pg_dry_run.h: asks PostgreSQL itself whether it would start with a configuration, before anything is
 * stopped or replaced.
 *
 * A dry run starts a server in a temporary directory below /tmp.  It reads the same files that pgmesh would
 * write, with all that they include, loads libraries and certificates, parses pg_hba and pg_ident, and then
 * exits because the directory has no WAL.  The real data directory is only read, so a running server is
 * unaffected. */
#ifndef PGMESH_NODE_PG_SETTINGS_PG_DRY_RUN_H
#define PGMESH_NODE_PG_SETTINGS_PG_DRY_RUN_H

#include "node/pg/state/pg_config.h"

/* pg_dry_run() returns true if PostgreSQL would start, with the WAL senders, slots and wal_level that the cluster
 * needs.  Otherwise `err` has PostgreSQL's message.  A dry run takes a few tenths of a second, or longer if libraries are slow to
 * load.  If the agent is shutting down (hand_ends()), the run is cut short and its result is meaningless. */
enum { PG_TRIAL_MS = 60000 /* the time limit for each program in a dry run */ };
enum pg_trial_place {
    TRIAL_HERE,
    TRIAL_RUNNING,     /* for a running server; skips the TLS checks, which pg_tls_watch.h makes */
    TRIAL_RUNNING_TLS, /* for a running server whose TLS settings are to change */
    TRIAL_ELSEWHERE    /* for another host, so libraries, certificates and locales are skipped */
};
bool pg_dry_run(struct hand *h, const struct pg_config_state *s, enum pg_trial_place where,
                struct problem *err);

/* Like pg_dry_run(), but tells a refusal from a dry run that could not be prepared, as when /tmp is full.  If it passes,
 * `warnings` is replaced with PostgreSQL's warnings, one on each line. */
enum pg_trial_result { TRIAL_PASSED, TRIAL_REFUSED, TRIAL_IMPOSSIBLE };
enum { PG_TRIAL_WARNINGS_SIZE = 8192 };
enum pg_trial_result pg_dry_run_with_warnings(struct hand *h, const struct pg_config_state *s,
                                              enum pg_trial_place where,
                                              char warnings[static PG_TRIAL_WARNINGS_SIZE],
                                              struct problem *err);
/* Copies the first of those warnings that rejects the parameter.  Returns false if there is none. */
bool pg_dry_run_find_warning(char *out, size_t size, const char *warnings, const char *name);

/* Checks everything that a start needs: the version, directories, addresses and ports
 * (node/pg/settings/pg_host_check.h), and then the configuration. */
bool pg_dry_run_start(struct hand *h, const struct pg_config_state *s, struct problem *err);

/* Tells from the `output` of a dry run in `folder` whether PostgreSQL accepted the configuration.  If not, `err` has
 * the message, and quotes the offending line of the configuration file. */
bool pg_dry_run_judge(const struct config *c, const char *folder, const char *output, struct problem *err);

#endif
