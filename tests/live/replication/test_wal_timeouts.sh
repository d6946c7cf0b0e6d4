#!/usr/bin/env bash
# The short timeouts of WAL sender and receiver hold between a standby and its primary, and not for logical replication.
# shellcheck disable=SC2016 # What is in single quotes is expanded by eval.
. "$(dirname "$0")/../lib.sh"
. "$LIVE_ROOT/tests/live/lib/faults.sh"
live_begin wal_timeouts
member db1 database fra
member db2 database ams
member wit1 witness lux
live_cluster --set pg.wal_level=logical
begin_with_db1 1
timeouts() { sql "$1" "SELECT current_setting('wal_sender_timeout') || ' ' || current_setting('wal_receiver_timeout')"; }
expect "the primary has PostgreSQL's defaults" [ "$(timeouts db1)" = '1min 1min' ]
expect 'the standby gives its primary 5 s' [ "$(timeouts db2)" = '1min 5s' ]

# The cluster subscribes to itself, so that it is on both sides.
sql db1 'CREATE DATABASE copy'
sql db1 'CREATE TABLE t (n int PRIMARY KEY); CREATE PUBLICATION everything FOR TABLE t' app
sql db1 'CREATE TABLE t (n int PRIMARY KEY)' copy
sql db1 "SELECT pg_create_logical_replication_slot('cdc', 'pgoutput')" app >/dev/null
sql db1 "CREATE SUBSCRIPTION cdc CONNECTION 'host=$work/db1 dbname=app user=postgres' PUBLICATION everything
    WITH (create_slot = false, copy_data = false)" copy
arrives() { sql db1 "INSERT INTO t VALUES ($1)" app && await 20 eval "[ \"\$(sql db1 'SELECT max(n) FROM t' copy)\" = $1 ]"; }
sender_of() { sql db1 "SELECT active_pid FROM pg_replication_slots WHERE slot_name = '$1'"; }
worker() { sql db1 'SELECT pid FROM pg_stat_subscription'; }
must 'a row arrives' arrives 1
sender=$(sender_of cdc) subscriber=$(worker)

kill -STOP "$subscriber"
signal_pg STOP db2 walreceiver
expect 'a silent standby is cut off' await 15 eval '[ -z "$(sender_of pgmesh_2)" ]'
expect 'a subscriber that was silent for longer is not' never 2 eval '[ "$(sender_of cdc)" != "$sender" ]'
kill -CONT "$subscriber"
is_streaming() { [ "$(field db1 '.members[] | select(.name == "db2") | .streaming | tostring')" = "$1" ]; } # true or false
expect 'a suspended receiver is not said to stream' await 30 is_streaming false
signal_pg CONT db2 walreceiver
expect 'until it goes on' await 30 is_streaming true
expect 'and goes on' arrives 2

kill -STOP "$sender"
expect 'a subscription waits for a silent publisher' never 7 eval '[ "$(worker)" != "$subscriber" ]'
kill -CONT "$sender"
expect 'and goes on too' arrives 3
sql db1 'DROP SUBSCRIPTION cdc' copy 2>/dev/null

must 'the timeouts can be set' logged set.txt pgmesh_as db1 set wal_sender_timeout=2min wal_receiver_timeout=3min
expect 'which leaves the standby its 5 s' await 20 eval '[ "$(timeouts db1), $(timeouts db2)" = "2min 3min, 2min 5s" ]'
await 30 settled 1
must 'db2 takes over' logged switchover.txt pgmesh_as db1 switchover --to db2
expect 'the timeouts go with the role' await 30 eval '[ "$(timeouts db2), $(timeouts db1 2>&1)" = "2min 3min, 2min 5s" ]'
