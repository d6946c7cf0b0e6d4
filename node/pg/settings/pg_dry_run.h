/* pg_dry_run.h: asks PostgreSQL itself whether it would start with its configuration, before anything is stopped or replaced.
 *
 * A trial is a start in a folder of its own, below /tmp.  The server reads the very files that pgmesh would write, with all that
 * they include, loads libraries and certificates, reads the lines of pg_hba and pg_ident, and then ends, because the folder holds no WAL.
 * The data directory is only read: a server that runs on it notices nothing. */
#ifndef PGMESH_NODE_PG_SETTINGS_PG_DRY_RUN_H
#define PGMESH_NODE_PG_SETTINGS_PG_DRY_RUN_H

#include "node/pg/state/pg_config.h"

/* True: it would start with them, and has the senders, slots and WAL that the cluster needs.  False: what is wrong, in
 * PostgreSQL's words.  Takes half a second, or as long as the libraries that are loaded like: once hand_ends() it is cut
 * short, and its answer means nothing. */
enum { PG_TRIAL_MS = 60000 /* the most that one program of it gets */ };
enum pg_trial_place {
    TRIAL_HERE,
    TRIAL_RUNNING, /* of a server that runs: its certificates are looked after anyway (node/pg/settings/pg_tls_watch.h) */
    TRIAL_RUNNING_TLS, /* the same, but it is to get other certificates, or none */
    TRIAL_ELSEWHERE    /* the settings alone: libraries, certificates and locales are another host's */
};
bool pg_dry_run(struct hand *h, const struct pg_config_state *s, enum pg_trial_place where,
                struct problem *err);

/* All that a start needs: the same, after a look at versions, folders, addresses and ports (node/pg/settings/pg_host_check.h). */
bool pg_dry_run_start(struct hand *h, const struct pg_config_state *s, struct problem *err);

/* The part that only judges: `output` is what the server said in `folder`.  Lines at fault are quoted from the files. */
bool pg_dry_run_judge(const struct config *c, const char *folder, const char *output, struct problem *err);

#endif
