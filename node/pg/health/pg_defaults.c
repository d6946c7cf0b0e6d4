#include "node/pg/health/pg_defaults.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <time.h>
#include <unistd.h>

#include "mesh/io/config/pgconf.h"
#include "mesh/io/system/log.h"
#include "node/pg/health/pg_cancel_count.h"
#include "node/pg/health/pg_liveness.h"
#include "node/pg/server/pg_conn.h"
#include "node/pg/server/pg_process.h"
#include "node/pg/state/hand_state.h"

static const char WEAK_FROM_NOTE[] = "weak_from";

static bool is_weak(const char *synchronous_commit)
{
    return !pgconf_is_same_value(synchronous_commit, "on") &&
           strcasecmp(synchronous_commit, "remote_apply") != 0;
}

/* Reads the default of synchronous_commit from the configuration files.  Unreadable files leave *weak
 * unchanged, because PostgreSQL would not load them either. */
static void read_server_default(struct hand *h, bool *weak)
{
    const struct hand_file altered = hand_data_file(h, "postgresql.auto.conf");
    struct pgconf conf = {0};
    struct problem why = {0};
    hand_files_as_postgres(h, true);
    if (pgconf_read(&conf, hand_data_file(h, "pgmesh.conf").path, &why) &&
        (access(altered.path, F_OK) < 0 || pgconf_read(&conf, altered.path, &why)))
        *weak = is_weak(pgconf_value(&conf, "synchronous_commit", "on"));
    hand_files_as_postgres(h, false);
    pgconf_close(&conf);
}

void pg_defaults_write_command(struct hand *h, struct pg_defaults *defaults,
                               char out[static PG_DEFAULTS_COMMAND_SIZE])
{
    char text[32];
    if (!defaults->loaded && pg_process_noted(h, WEAK_FROM_NOTE, text, sizeof text))
        defaults->weak_from = strtoll(text, NULL, 10);
    else if (!defaults->loaded && errno != ENOENT)
        defaults->weak_from = 1; /* The period may have begun at any time. */
    defaults->loaded = true;
    snprintf(out, PG_DEFAULTS_COMMAND_SIZE, "EXECUTE defaults (%" PRId64 ", %" PRId64 ")",
             defaults->weak_from, defaults->weak_until ? defaults->weak_until : INT64_MAX);
}

/* Tells whether a role or database has a "weak" synchronous_commit, which does not wait for a standby's flush, or had
 * one when a session that is still open began.  We save when that period began, because sessions outlive the agent. */
static bool track_weak_override(struct hand *h, const PGresult *r, struct pg_defaults *defaults)
{
    char text[32];
    int64_t now = time(NULL);

    /* The period begins at the last check that found no such setting, because it was made at some time since. */
    if (pg_conn_bool(r, 0, "weak_override")) {
        if (!defaults->weak_from || defaults->is_unsaved) {
            if (!defaults->weak_from)
                defaults->weak_from = defaults->safe_at ? defaults->safe_at : 1;
            snprintf(text, sizeof text, "%" PRId64 "\n", defaults->weak_from);
            defaults->is_unsaved = !pg_process_note(h, WEAK_FROM_NOTE, text);
        }
        defaults->weak_until = 0;
        return true;
    }

    defaults->safe_at = now - 1; /* The query ran slightly before `now`. */
    if (pg_conn_bool(r, 0, "weak_session")) {
        if (!defaults->weak_until) {
            defaults->weak_until = now + 1;
            log_event(LOG_LEVEL_WARNING, "setting_drift",
                      "no role or database has an unsafe synchronous_commit any more, but open sessions may "
                      "have kept it: reconnect the applications");
        }
        return true;
    }

    if (defaults->weak_from || defaults->is_unsaved)
        defaults->is_unsaved = !pg_process_note(h, WEAK_FROM_NOTE, NULL);
    defaults->weak_from = defaults->weak_until = 0;
    return false;
}

void pg_defaults_read(struct hand *h, const PGconn *session, const PGresult *r, struct pg_defaults *defaults)
{
    /* Our session does not show the server's default if it is a superuser session, in which we set synchronous_commit
     * ourselves, or if a role or database setting overrides the default. */
    if (strcmp(PQuser(session), "pgmesh") != 0 || pg_conn_bool(r, 0, "hidden"))
        read_server_default(h, &defaults->weak_server);
    else
        defaults->weak_server = is_weak(pg_conn_text(r, 0, "commits"));

    bool weak_subscription = pg_conn_bool(r, 0, "weak_subscription");
    bool is_primary = hand_phase_now(h) == PG_PRIMARY;
    defaults->weak_commits =
        track_weak_override(h, r, defaults) || defaults->weak_server || weak_subscription;

    /* A logical subscription is a risk while a new primary still rejects applications because its standbys lag
     * (pg_admission.h).  pg_hba cannot keep the apply worker out, and a new worker confirms to its publisher all rows
     * that it finds applied, even those that no standby has. */
    defaults->early_subscription = is_primary && h->closed && pg_conn_bool(r, 0, "subscribes");

    bool logged = pg_cancel_is_logged(pg_conn_text(r, 0, "log_to"), pg_conn_text(r, 0, "log_level"),
                                      pg_conn_text(r, 0, "log_locale"), getenv("LANG"));
    defaults->commit_library = pg_conn_bool(r, 0, "commit_library");
    defaults->cancels_logged = defaults->commit_library || (logged && !pg_conn_bool(r, 0, "log_override"));

    hand_set_finding(h, PREFLIGHT_CANCELS_UNCOUNTED, !defaults->cancels_logged);
    hand_set_finding(h, PREFLIGHT_SUBSCRIPTION, is_primary && weak_subscription);
    hand_set_finding(h, PREFLIGHT_LOGICAL_AHEAD, is_primary && pg_conn_bool(r, 0, "logical_ahead"));
    bool read_only = pg_conn_bool(r, 0, "read_only");
    hand_set_finding(h, PREFLIGHT_READ_ONLY, read_only);
    pg_liveness_observe_default(h, is_primary && read_only);
}
