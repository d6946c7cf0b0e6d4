/* pg_probe_sql.h: the statements of the status probe.  Only pg_probe.c includes this file. */
#ifndef PGMESH_NODE_PG_HEALTH_PG_PROBE_SQL_H
#define PGMESH_NODE_PG_HEALTH_PG_PROBE_SQL_H

#include "node/pg/failover/pg_seal_view.h"
#include "node/pg/health/pg_defaults.h"
#include "node/pg/server/pg_lock_wait.h"
#include "node/pg/server/pg_sessions.h"
#include "node/pg/state/pg_config.h"
#include "node/pg/state/pg_drift.h"

/* Without this right the columns of these views are NULL, as if no standby streamed. */
#define MAY_SEE "pg_has_role('pg_read_all_stats', 'USAGE') AS may"

/* These two read no table, so a lock on a catalog does not hold them up; pg_stat_replication would join pg_authid. */
#define AS_PRIMARY \
    "w.pid, w.state, sync_priority, flush_lsn, replay_lsn, pg_current_wal_flush_lsn() AS flushed, " MAY_SEE \
    ", " PG_DRIFT_COLUMNS " FROM (SELECT 1) one LEFT JOIN pg_stat_get_wal_senders() w ON true"

#define AS_STANDBY \
    "r.status, coalesce(substring(r.conninfo FROM 'hostaddr=''?([^ '',]+)'), r.sender_host) AS sender_host, r.sender_port," \
    " r.received_tli, r.last_msg_receipt_time::text AS heard, pg_last_wal_receive_lsn() AS received," \
    " pg_last_wal_replay_lsn() AS replayed, pg_is_in_recovery() AS recovery," \
    " least(greatest(extract(epoch FROM now() - pg_last_xact_replay_timestamp()), 0) * 1000, 4e9)::int8 AS replay_age," \
    " CASE WHEN pg_is_in_recovery() THEN pg_get_wal_replay_pause_state() <> 'not paused' END AS paused, " MAY_SEE \
    ", " PG_DRIFT_COLUMNS " FROM (SELECT 1) one LEFT JOIN pg_stat_wal_receiver r ON true"

/* The sessions that have a long transaction or wait for a standby.  A session with track_activities = off shows no
 * transaction, so $1 asks for the wait events of all sessions, which is expensive. */
#define NOTABLE_SESSIONS PG_SESSIONS_WHERE(IS_NOTABLE)
#define IS_NOTABLE \
    "CASE WHEN pg_stat_get_backend_xact_start(id) < now() - interval '1 s' THEN true" \
    " WHEN $1 OR pg_stat_get_backend_xact_start(id) IS NOT NULL" \
    " THEN pg_stat_get_backend_wait_event(id) = 'SyncRep' END"

/* Identifies the commit of an application that has waited longest.  The identity has several parts, because a procedure
 * commits several times in one statement, and COMMIT PREPARED has no transaction ID. */
#define OLDEST_COMMIT \
    "SELECT pid || concat('/', backend_xid, '/', extract(epoch FROM query_start)) FROM notable" \
    " WHERE wait_event = 'SyncRep' ORDER BY query_start, pid LIMIT 1"

/* Describes the two oldest transactions that have run for more than a second, and counts the others.  The text is
 * printable ASCII and fits in TEXT_SIZE. */
#define LONG_TRANSACTIONS \
    "SELECT string_agg('pid ' || pid || ' (' || regexp_replace(left(usename::text, 12), '[^ -~]', '?', 'g')" \
    " || ', ' || floor(extract(epoch FROM now() - xact_start)) || ' s)', ', ' ORDER BY xact_start)" \
    " || coalesce(' and ' || nullif(max(n) - count(*), 0) || ' more', '')" \
    " FROM (SELECT pid, usename, xact_start, count(*) OVER () AS n FROM notable WHERE backend_type = 'client backend'" \
    " AND xact_start < now() - interval '1 s' ORDER BY xact_start LIMIT 2) oldest"

/* Each statement is planned once in a session, because planning takes twenty times as long as execution. */
static const char PREPARE_SQL[] =
    "SET plan_cache_mode = force_generic_plan; SET jit = off;"
    "PREPARE as_primary AS SELECT " AS_PRIMARY ";"
    "PREPARE as_primary_with_names AS SELECT (SELECT application_name FROM pg_stat_get_activity(coalesce(w.pid, 0)))," AS_PRIMARY
    ";"
    "PREPARE transactions (bool) AS WITH notable AS (SELECT pid, backend_type, backend_xid, xact_start, query_start,"
    " wait_event, pg_get_userbyid(usesysid) AS usename FROM " NOTABLE_SESSIONS " s"
    " WHERE pg_get_userbyid(usesysid) NOT LIKE 'pgmesh%' AND (client_port, application_name) <> (-1, 'pgmesh'))"
    " SELECT (" OLDEST_COMMIT ") AS oldest, (" LONG_TRANSACTIONS ") AS long_transactions,"
    " pg_current_wal_flush_lsn() AS flushed;"
    "PREPARE any_notable (bool) AS SELECT EXISTS (SELECT FROM pg_stat_get_backend_idset() id WHERE " IS_NOTABLE
    ")"
    " AS found, pg_current_wal_flush_lsn() AS flushed;"
    "PREPARE as_standby AS SELECT " AS_STANDBY ";"
    "PREPARE as_standby_and_conflict AS SELECT " PG_SWITCH_HELD_UP " AS held_up, " AS_STANDBY
    " LEFT JOIN " PG_SESSIONS_BACKGROUND " s ON s.backend_type = 'startup';"
    "PREPARE defaults (bigint, bigint) AS " PG_DEFAULTS_SQL ";"
    "PREPARE lock_waits AS " PG_LOCK_WAIT_SQL ";"
    /* Templates sort nothing that anybody reads. */
    "PREPARE versions AS SELECT string_agg(DISTINCT (CASE datlocprovider WHEN 'c' THEN 'libc ' ELSE 'ICU ' END"
    " || pg_database_collation_actual_version(oid)) COLLATE \"C\", ', ') AS collation"
    " FROM pg_database WHERE datlocprovider IN ('c', 'i') AND datallowconn AND NOT datistemplate;"
    "PREPARE preflight AS SELECT " PG_SESSIONS_COUNT " AS clients,"
    " (extract(epoch FROM pg_postmaster_start_time()) * 1000000)::bigint AS started,"
    " (extract(epoch FROM pg_conf_load_time()) * 1000000)::bigint AS loaded,"
    " (extract(epoch FROM pg_last_xact_replay_timestamp()) * 1000000)::bigint AS replayed,"
    " current_setting('max_connections') AS c, current_setting('max_worker_processes') AS w,"
    " current_setting('max_wal_senders') AS s, current_setting('max_prepared_transactions') AS p,"
    " current_setting('max_locks_per_transaction') AS l,"
    " (SELECT (extract(epoch FROM max(checksum_last_failure)) * 1000000)::bigint FROM pg_stat_database) AS failed,"
    " (current_setting('data_checksums'), current_setting('block_size'), current_setting('segment_size'))"
    "  <> ('on', '8192', '1GB') AS lacks_checksums, EXISTS (SELECT FROM pg_stat_get_wal_senders() WHERE state = 'backup'"
    "  UNION ALL SELECT FROM " PG_SESSIONS_LOCAL
    " s WHERE starts_with(application_name, 'pgBackRest')) AS copied,"
    " concat(current_setting('recovery_target'), current_setting('recovery_target_lsn'), current_setting('recovery_target_name'),"
    "  current_setting('recovery_target_time'), current_setting('recovery_target_xid')) <> '' AS target,"
    " CASE WHEN pg_is_in_recovery() THEN pg_get_wal_replay_pause_state() <> 'not paused' END AS paused,"
    " current_setting('recovery_min_apply_delay') <> '0' AS delayed,"
    " current_setting('recovery_end_command') <> '' OR current_setting('restore_command') <> '' AS slow,"
    " current_setting('primary_conninfo') = ''"
    "  AND current_setting('wal_retrieve_retry_interval') <> '" PG_CONFIG_RETRY_UNSEALED "' AS sealed,"
    " current_setting('wal_log_hints') = 'off' AND current_setting('data_checksums') = 'off' AS no_rewind,"
    " (SELECT string_agg(name, ', ' ORDER BY name) FROM pg_settings WHERE pending_restart) AS restart_for,"
    " CASE current_setting('ssl') WHEN 'on' THEN current_setting('ssl_cert_file') END AS cert,"
    " current_setting('ssl_key_file') AS key, current_setting('ssl_ca_file') AS ca,"
    " (SELECT max(greatest(age(datfrozenxid), mxid_age(datminmxid))) FROM pg_database) AS xid_age,"
    " pg_size_bytes(current_setting('shared_buffers')) AS shared_bytes, pg_stat_get_buf_alloc() AS allocations,"
    " EXISTS (SELECT FROM pg_stat_get_wal_senders() w, pg_stat_get_activity(w.pid) a WHERE NOT a.ssl"
    "  AND a.client_addr IS NOT NULL AND starts_with(a.application_name, 'pgmesh_')) AS unencrypted,"
    " slot, kept FROM (SELECT 1) one LEFT JOIN (SELECT slot_name AS slot, pg_wal_lsn_diff(CASE WHEN pg_is_in_recovery()"
    " THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_lsn() END, restart_lsn)::int8 AS kept FROM pg_replication_slots"
    " WHERE restart_lsn IS NOT NULL AND NOT (active AND slot_name LIKE 'pgmesh%') AND slot_name <> 'pgmesh_archive'"
    " ORDER BY kept DESC LIMIT 1) slots ON kept > pg_size_bytes(current_setting('max_wal_size'))";

#endif
