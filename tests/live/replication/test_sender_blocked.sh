#!/usr/bin/env bash
# A standby's connection is cut while much WAL is written, so its WAL sender has no room in its socket for a last message.
. "$(dirname "$0")/../lib.sh"
live_begin sender_blocked
member db1 database fra
member db2 database ams
member db3 database lux
live_cluster --durability strict
begin_with_db1 2

find_sender() { sql db1 "SELECT pid FROM pg_stat_replication WHERE application_name LIKE 'pgmesh\_$1\_%'"; } # standby
count_failures() { grep -c 'sync_failed.*WAL sender' "$work/log/db1.log" || :; }
has_one_in_sync() { [ "$(field db1 '.joint == null and (.sync.members | length) == 1')" = true ]; }
fill_socket() {
    in_net db3 iptables -A INPUT -p tcp --sport 5432 -j DROP
    sql db1 "SELECT pg_logical_emit_message(true, 'test', repeat('x', 8000000))" >/dev/null
}

sound=$(find_sender db2) blocked=$(find_sender db3) failures=$(count_failures)
must 'both standbys have a WAL sender' kill -0 "$sound" "$blocked"
must 'commits continue' fill_socket
must 'the blocked WAL sender exits' await 30 test ! -d "/proc/$blocked"
must 'its standby leaves the sync set' await 30 has_one_in_sync
expect '... at the first attempt' [ "$(count_failures)" = "$failures" ]
expect 'the other standby keeps its WAL sender' [ "$(find_sender db2)" = "$sound" ]

heal db3
must 'the standby returns to the set' await 60 whole 2

# During a shutdown the sync set does not change, so nothing signals the sender again.
must 'its connection is cut again' fill_socket
sql db1 "SELECT pg_terminate_backend(pid) FROM pg_stat_replication WHERE application_name LIKE 'pgmesh\_db3\_%'" >/dev/null
must 'a sender that was terminated by hand does not prevent a shutdown' stop db1
expect '... which is clean' grep -q 'shut down$' <(LC_ALL=C "$PG_BIN/pg_controldata" "$work/db1/data")
