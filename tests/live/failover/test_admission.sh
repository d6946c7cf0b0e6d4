#!/usr/bin/env bash
# A commit waits for a standby that is out of reach, and PostgreSQL crashes. No application sees that commit before the standby has it.
# LIMIT: 240
. "$(dirname "$0")/../lib.sh"
live_begin "admission${1:+_$1}"
member db1 database fra
member db2 database ams
member wit1 witness lux
live_cluster --durability strict --set pg.logging_collector=on --set pg.log_destination=csvlog
begin_with_db1 1
sql db1 'SET ROLE app; CREATE TABLE payment (id int PRIMARY KEY)' app

client() { # statement
    in_net wit1 timeout 60 "$PG_BIN/psql" -XAtq -v ON_ERROR_STOP=1 -c "$1" "host=${ADDRESS[db1]} user=app dbname=app"
}
is_refused() { { client 'SELECT 1' 2>&1 || :; } | grep 'pg_hba.conf rejects' >/dev/null; }
has_logged() { grep -q "$1" "$work/log/db1.log"; }
waiting="FROM pg_stat_activity WHERE wait_event = 'SyncRep' AND usename = 'app'"
sleeping="FROM pg_stat_activity WHERE wait_event = 'PgSleep' AND usename = 'app'"
waits() { [ "$(sql db1 "SELECT count(*) $waiting")" = 1 ]; }

sql db1 'ALTER ROLE app SET synchronous_commit = remote_write'
expect "a role's weaker synchronous_commit is reported" await 5 has_logged 'setting_drift.*synchronous_commit'
expect 'by the standby, too' await 5 grep -q 'setting_drift.*synchronous_commit' "$work/log/db2.log"
in_net wit1 "$PG_BIN/psql" -Xc 'SELECT pg_sleep(600)' "host=${ADDRESS[db1]} user=app dbname=app" >/dev/null 2>&1 &
must 'a session begins with that default' await 10 eval '[ "$(sql db1 "SELECT count(*) $sleeping")" = 1 ]'
sql db1 'ALTER ROLE app RESET synchronous_commit'
expect 'it is reported after the default is gone' await 5 has_logged 'open sessions may have kept it'
kill_agent db1
expect 'also by the next agent' await 20 eval '[ "$(grep -c "open sessions may have kept it" "$work/log/db1.log")" = 2 ]'
expect 'and the risk lasts' not has_logged 'setting_restored.*synchronous_commit'
sql db1 "SELECT pg_terminate_backend(pid) $sleeping" >/dev/null
expect 'until the session ends' await 5 has_logged 'setting_restored.*synchronous_commit'
must 'by the standby, too' await 5 grep -q 'setting_restored.*synchronous_commit' "$work/log/db2.log"
sql db2 'ALTER SYSTEM SET synchronous_commit = local'
sql db2 'SELECT pg_reload_conf()' >/dev/null
reported_twice() { [ "$(grep -c 'setting_drift.*synchronous_commit' "$work/log/db2.log")" = 2 ]; }
expect "so is the server's" await 5 reported_twice

unplug db2
client 'INSERT INTO payment VALUES (1)' >/dev/null 2>&1 &
must 'a commit waits' await 10 waits
sql db1 "SELECT pg_cancel_backend(pid) $waiting" >/dev/null
expect 'a cancelled wait is counted' await 5 has_logged 'commit_wait_cancelled.*: 1 '

client 'INSERT INTO payment VALUES (2)' >/dev/null 2>&1 &
must 'another commit waits' await 10 waits
# A primary that still counts on its standby gives up its term when it crashes.
must 'db1 has lost sight of db2' await 10 eval '[ "$(field db1 ".members[] | select(.name == \"db2\") | .heard_ms > 2000")" = true ]'
kill_postmaster db1
must 'PostgreSQL is started again' await 30 eval 'has_logged +restart && sql db1 "SELECT 1" >/dev/null 2>&1'
expect 'it has the unconfirmed row' [ "$(sql db1 'SELECT count(*) FROM payment WHERE id = 2' app)" = 1 ]
expect 'applications are refused' never 2 not is_refused
agent=$(agent_of db1)
kill_agent db1
must 'the agent is started anew' await 20 has_other_agent db1 "$agent"
expect 'they are not admitted by the next agent either' never 3 client 'SELECT 1' 2>/dev/null

# The term changes, and the primary stays the same.
is_promoted() { [ "$(sql db1 'SELECT timeline_id > 1 FROM pg_control_checkpoint(), pg_current_wal_lsn()' 2>/dev/null)" = t ]; }
if [ "${1:-}" = silent ]; then
    halt_postgres db1
    expect 'the only copy is not killed for a short silence' never 10 has_logged '+primary-failing'
    must 'after a minute, it gives up its term' await 80 has_logged '+release'
    must 'and is elected again' await 60 eval 'sql db1 CHECKPOINT 2>/dev/null && is_promoted'
    expect 'applications are refused after the promotion as well' never 2 not is_refused
fi

plug db2
must 'the primary is ready once the standby is back' await 60 primary_is db1
expect 'applications are admitted by then' client 'INSERT INTO payment VALUES (2) ON CONFLICT DO NOTHING'
crash db1
must 'db2 takes over' await 60 eval '[ "$(sql db2 "SELECT pg_is_in_recovery()" 2>/dev/null)" = f ]'
expect 'it has the row that the application was shown' [ "$(sql db2 'SELECT count(*) FROM payment WHERE id = 2' app)" = 1 ]
