/* pg_defaults.h: checks the settings on which the durability of commits depends: the defaults that sessions get from
 * the server, their role or their database, and the settings of logical replication.  What a session sets for itself
 * cannot be seen. */
#ifndef PGMESH_NODE_PG_HEALTH_PG_DEFAULTS_H
#define PGMESH_NODE_PG_HEALTH_PG_DEFAULTS_H

#include <libpq-fe.h>
#include <stdint.h>

#include "node/pg/server/pg_sessions.h"
#include "node/preload/commit_library.h"

struct hand;

/* Reads the settings for pg_defaults_read().  A synchronous_commit that does not wait for a standby's flush is called
 * "weak".  Some columns need an explanation.
 *
 * commit_library: a parameter whose library is not loaded is a placeholder, which PostgreSQL flags NO_SHOW_ALL.
 * logical_ahead: logical replication could get ahead of the standbys.  The expression must also work before version 17,
 * which lacks failover slots.
 * hidden: a setting of our own role or database hides the server's synchronous_commit from this session.
 * log_override: the prefixes are compared first, because the regular expression is slow.
 * read_only: false if any role or database sets default_transaction_read_only, because the administrator has then
 * chosen who may write.
 * weak_session: a session began between the times $1 and $2, in seconds, when a weak default was in force. */
#define PG_DEFAULTS_SQL \
    "SELECT current_setting('synchronous_commit') AS commits, current_setting('log_destination') AS log_to," \
    " current_setting('log_min_messages') AS log_level, current_setting('lc_messages') AS log_locale," \
    " 'NO_SHOW_ALL' <> ALL (pg_settings_get_flags('" COMMIT_LIBRARY_GRACE "')) AS commit_library," \
    " EXISTS (SELECT FROM pg_subscription WHERE subenabled AND lower(subsynccommit) NOT IN " PG_DEFAULTS_WAITING \
    ")" \
    " AS weak_subscription, EXISTS (SELECT FROM pg_subscription WHERE subenabled) AS subscribes," \
    " $1 > 0 AND EXISTS (SELECT FROM " PG_DEFAULTS_SESSIONS " s WHERE backend_type = 'client backend'" \
    "  AND application_name !~ '^pgmesh(_|$)') AS weak_session," \
    " (current_setting('synchronous_standby_names') = '' AND EXISTS (SELECT FROM pg_subscription WHERE subenabled))" \
    " OR (current_setting('synchronized_standby_slots', true) = '' AND EXISTS (SELECT FROM pg_replication_slots s" \
    "  WHERE to_jsonb(s) ->> 'failover' = 'true')) AS logical_ahead," \
    " bool_or(c ^@ 'synchronous_commit=' AND (setrole = current_user::regrole OR" \
    "  (setrole = 0 AND setdatabase = (SELECT oid FROM pg_database WHERE datname = current_database())))) AS hidden," \
    " bool_or(c ^@ 'synchronous_commit=' AND lower(split_part(c, '=', 2)) NOT IN " PG_DEFAULTS_WAITING ")" \
    " AS weak_override," \
    " current_setting('default_transaction_read_only')::bool AND bool_or(c ^@ 'default_transaction_read_only=') IS NOT TRUE" \
    "  AND (SELECT source = 'configuration file' FROM pg_settings WHERE name = 'default_transaction_read_only')" \
    " AS read_only," \
    " bool_or((c ^@ 'log_min_messages=' OR c ^@ 'lc_messages=')" \
    "  AND c ~* '^(log_min_messages=(.*[ ,])?(backend:)?(error|log|fatal|panic)|lc_messages=(?!C$|C[.]|POSIX$|en_))')" \
    " AS log_override FROM pg_db_role_setting, unnest(setconfig) c"
#define PG_DEFAULTS_WAITING "('on', 'remote_apply', 'true', 'yes', '1')"
#define PG_DEFAULTS_SESSIONS \
    PG_SESSIONS_WHERE("extract(epoch FROM pg_stat_get_backend_start(id)) BETWEEN $1 AND $2")

struct pg_defaults {
    bool weak_server; /* the server's default synchronous_commit waits for no standby */
    /* The server, a role, a database, a subscription or an open session has a synchronous_commit that is too weak. */
    bool weak_commits;
    bool early_subscription; /* a subscription runs on a primary that is still closed to applications */
    bool cancels_logged;     /* every canceled wait for a standby can be found in the log */
    bool commit_library;     /* pgmesh_commit.so is loaded, so no such wait can be canceled */

    /* A session keeps the synchronous_commit that its role or database had at login, so we track the period in which
     * such a default did not wait for a standby's flush (was "weak").  These are wall-clock times in seconds. */
    int64_t safe_at;    /* when all role and database defaults were last seen to be safe */
    int64_t weak_from;  /* the start of the period, or 0 if no session can have a weak default */
    int64_t weak_until; /* the end of the period, or 0 if a weak default is still in force */
    bool loaded;        /* weak_from has been loaded from the state directory */
    bool is_unsaved;    /* The state file could not be written, so that is tried again. */
};

enum { PG_DEFAULTS_COMMAND_SIZE = 80 };
/* Writes the command that executes PG_DEFAULTS_SQL, which must be prepared as "defaults". */
void pg_defaults_write_command(struct hand *h, struct pg_defaults *defaults,
                               char out[static PG_DEFAULTS_COMMAND_SIZE]);

/* Updates `defaults` from `r`, the result of PG_DEFAULTS_SQL in `session`, and sets or clears the related findings. */
void pg_defaults_read(struct hand *h, const PGconn *session, const PGresult *r, struct pg_defaults *defaults);

#endif
