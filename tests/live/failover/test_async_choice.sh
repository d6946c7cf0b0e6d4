#!/usr/bin/env bash
# In async mode, a stale standby is not promoted while a reachable server has more, but nothing is waited for without end.
# LIMIT: 240
. "$(dirname "$0")/../lib.sh"
live_begin async_choice
member db1 database fra
member db2 database ams candidate=off
member db3 database lux
live_cluster --durability async --set lease=2s

has_row() { [ "$(sql "$1" "SELECT count(*) FROM ledger WHERE id = $2" app 2>/dev/null)" = 1 ]; } # name, id
add_row() { sql "$1" "INSERT INTO ledger VALUES ($2)" app; }                                     # name, id
stop_wal() { in_net "$1" iptables -A INPUT -s "${ADDRESS[$2]}" -p tcp --sport 5432 -j DROP; }    # standby, source
is_kept_up() { [ "$(field db1 ".members[] | select(.name == \"db3\") | .kept_up == $1")" = true ]; } # true or false
# A standby falls behind only while the primary writes.
falls_behind() { sql db1 "SELECT pg_logical_emit_message(true, 'test', '')" >/dev/null && is_kept_up false; }

must 'db1 is the primary' primary_is db1
must 'the only candidate keeps up' await 30 is_kept_up true
stop_wal db2 db1
stop_wal db3 db1
add_row db1 1
must 'it falls behind' await 30 falls_behind
must '... and lacks the commit' not has_row db3 1
kill_postmaster db1
expect 'a crashed primary restarts in place' await 30 grep -q '+restart' "$work/log/db1.log"
must '... with its row' await 30 eval 'primary_is db1 && has_row db1 1'

stop db1
expect 'a failover waits for a primary that was shut down' await 20 grep -q '+primary-awaited' "$work/log/db3.log"
start db1
must 'a restart of its service loses nothing either' await 60 eval 'primary_is db1 && has_row db1 1'
in_net db2 iptables -D INPUT -s "${ADDRESS[db1]}" -p tcp --sport 5432 -j DROP

add_row db1 2
must 'the other standby has the next row' await 30 has_row db2 2
crash db1
must 'the candidate takes over' await 30 primary_is db3
expect '... with the WAL of the other' has_row db3 2

start db1
add_row db3 3
must 'the former primary follows' await 60 has_row db1 3
stop_wal db1 db3
stop_wal db1 db2
add_row db3 4
must 'the other standby is ahead again' await 30 has_row db2 4
crash db3
expect 'WAL that cannot be copied only delays the failover' await 40 primary_is db1
exit "$failed"
