#!/usr/bin/env bash
# The probe reads only the sessions that matter. Among many idle ones, it still counts them all, and finds a long
# transaction, and a waiting commit whose session does not show its activity.
. "$(dirname "$0")/../lib.sh"
. "$LIVE_ROOT/tests/live/drivers.sh"
live_begin many_sessions
member db1 database fra
member db2 database ams
member wit1 witness lux
live_cluster --set lease=2s --set pg.max_connections=200
begin_with_db1 1
dsn="host=${ADDRESS[db1]} user=app dbname=app sslmode=disable"
primary_has() { [ "$(field db1 ".members[] | select(.name == \"db1\") | $1")" = true ]; } # jq condition

printf '%s\n' '\sleep 300 s' >"$work/idle.sql"
run_in_background wit1 idle.txt "$PG_BIN/pgbench" -n -c 100 -t 1 -f "$work/idle.sql" "$dsn"
run_in_background wit1 long.txt "$PG_BIN/psql" -X "$dsn" -c 'SELECT pg_sleep(300)'
expect 'a long transaction is named' await 20 primary_has '.long_transactions | test("^pid [0-9]+ .app, [0-9]+ s.$")'
expect "the sessions are counted, with the agent's own" await 30 primary_has '.connections | . >= 103 and . <= 106'

sql db2 'SELECT pg_wal_replay_pause()' >/dev/null
sql db1 'ALTER ROLE app SET track_activities = off'
must 'replay has paused' await 20 eval '[ "$(sql db2 "SELECT pg_get_wal_replay_pause_state()")" = paused ]'
run_in_background wit1 commit.txt "$PG_BIN/psql" -X "$dsn" -c 'SET synchronous_commit = remote_apply' -c 'INSERT INTO ledger VALUES (1)'
expect 'an untracked commit is found waiting' await 20 grep -q ' commits_wait ' "$work/log/db1.log"
sql db2 'SELECT pg_wal_replay_resume()' >/dev/null
expect 'and so is the end of its wait' await 20 grep -q ' commits_return ' "$work/log/db1.log"

must 'the cluster is healthy' await 30 whole 1
expect 'a switchover ends all sessions' logged switchover.txt pgmesh_as wit1 switchover --to db2
expect 'only the long transaction is interrupted' grep -q 'drain_incomplete.* 0 were rolled back, and 1 will' "$work/log/db1.log"
exit "$failed"
