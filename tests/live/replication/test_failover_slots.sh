#!/usr/bin/env bash
# From PostgreSQL 17 on a subscription goes on over a switchover, its way back, a failover and a return, and a dead standby does not hold it up.
# LIMIT: 300
. "$(dirname "$0")/../lib.sh"
if [ "$(major_of "$PG_BIN")" -lt 17 ] && ! PG_BIN=$("$LIVE_ROOT/tests/postgresql.sh" 18); then
    echo "ok failover_slots # SKIP failover slots need PostgreSQL 17 or later; $PG_BIN"
    exit 0
fi
live_begin failover_slots
three_databases
# A switchover waits half of its timeout for the copy. A former primary may need three of PostgreSQL's tries, 10 s apart.
live_cluster --set pg.wal_level=logical --set switchover_timeout=70s
begin_with_db1 2

# The subscriber: a server of its own on the application's host.
subscriber=$work/app/subscriber
(cd / && setpriv --reuid=postgres --regid=postgres --init-groups "$PG_BIN/initdb" -N -A trust -D "$subscriber") >"$work/log/initdb.txt"
(on_host app setpriv --reuid=postgres --regid=postgres --init-groups "$PG_BIN/postgres" -D "$subscriber" -k "$work/app" </dev/null >"$work/log/subscriber.log" 2>&1) &
disown
must 'a subscriber runs' await 20 eval 'sql app "SELECT 1" >/dev/null 2>&1'
sql app 'CREATE TABLE t (n int PRIMARY KEY)'
sql db1 'ALTER ROLE app REPLICATION'
sql db1 'CREATE TABLE t (n int PRIMARY KEY); ALTER TABLE t OWNER TO app; CREATE PUBLICATION everything FOR TABLE t' app
# As docs/guides/logical-replication.md has it.
sql app "CREATE SUBSCRIPTION cdc CONNECTION 'host=${ADDRESS[db1]},${ADDRESS[db2]},${ADDRESS[db3]} dbname=app user=app
    target_session_attrs=read-write connect_timeout=2 tcp_user_timeout=2000' PUBLICATION everything WITH (failover = true)" 2>"$work/log/subscription.txt"

rows=0
write() { rows=$((rows + 1)) && sql "$(primary)" "INSERT INTO t VALUES ($rows)" app; }
has_all() { [ "$(sql app 'SELECT count(*) || $$ $$ || max(n) FROM t')" = "$rows $rows" ]; }
goes_on() { write && await 30 has_all; }
switch() { pgmesh_as app switchover --to "$1" >"$work/log/switchover-$1.txt" && await 60 settled 2; }
has_copy() { # standby; a copy is good once its reader has passed where it began, and a switchover can invalidate it
    write && [ "$(sql "$1" "SELECT synced AND NOT temporary AND invalidation_reason IS NULL
        FROM pg_replication_slots WHERE slot_name = 'cdc'")" = t ]
}

must 'rows arrive' goes_on
must 'db2 takes over' switch db2
expect 'the switchover has waited for a copy of the slot' not grep 'did not move to the new primary' "$work/log/switchover-db2.txt"
must 'rows arrive from db2' goes_on
must 'the way back' switch db1
expect 'it has waited, too' not grep 'did not move to the new primary' "$work/log/switchover-db1.txt"
must 'rows arrive from db1' goes_on

for name in db2 db3; do must "$name has a copy of the slot" await 90 has_copy "$name"; done
crash db1
must 'another one takes over' await 60 primary_is_not db1
must 'rows arrive from there, with one standby dead' goes_on
start db1
must 'db1 is back' await 60 settled 2
must 'its own slot has made room for a copy' await 90 has_copy db1
must 'db1 takes over' switch db1
must 'rows arrive from db1 again' goes_on

# A slot that nobody reads usually gets no copy. It does if the standby still has everything that the slot needs.
sql db1 "SELECT pg_create_logical_replication_slot('late', 'test_decoding', false, false, true)" app >/dev/null
must 'db2 takes over once more' switch db2
if [ "$(sql db2 "SELECT count(*) FROM pg_replication_slots WHERE slot_name = 'late' AND NOT temporary")" = 1 ]; then
    expect 'a slot that has moved is not reported' not grep 'did not move to the new primary' "$work/log/switchover-db2.txt"
else
    expect 'who ordered it hears what was left' grep -q '1 logical replication slot of db1 did not move to the new primary' "$work/log/switchover-db2.txt"
    expect 'the log of db1 names it' grep -q 'slots_not_copied.*db2 has no copy of logical replication slot "late"' "$work/log/db1.log"
fi
expect 'rows arrive all the same' goes_on
exit "$failed"
