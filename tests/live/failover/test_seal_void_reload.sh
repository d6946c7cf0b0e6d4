#!/usr/bin/env bash
# A mistake in db3's postgresql.conf makes its reloads apply nothing.  It must not seal while it can still
# connect to the former primary, whose PostgreSQL resumes here before its guard does, as in a paused machine.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../lib/faults.sh"
live_begin seal_void_reload
! why=$(lacks_watchers_freeze) || { echo "ok $live_name # SKIP $why"; exit 0; }
member db1 database fra
member db2 database ams priority=200
member db3 database ams
member wit1 witness lux
member wit2 witness lux
live_cluster
begin_with_db1 2
echo 'work_memm = 64MB' >>"$work/db3/data/postgresql.conf"

in_net db1 iptables -A INPUT -p tcp --dport 5432 -j REJECT --reject-with tcp-reset
signal_pg TERM db1 walsender
begin_host_stop db1
is_writable() { [ "$(sql "$1" 'SELECT pg_is_in_recovery()' 2>/dev/null)" = f ]; }
has_successor() { is_writable db2 || is_writable db3; }
must 'a standby takes over' await 40 has_successor
expect 'db3 has sealed' grep -q '+sealed' "$work/log/db3.log"
names_db1() { [[ $(sql db3 'SHOW primary_conninfo' 2>/dev/null) == *"${ADDRESS[db1]}"* ]]; }
expect 'db3 does not ask the former primary for WAL' not names_db1

heal db1
mapfile -t processes < <(postmaster_of db1; pg_pids db1 '')
kill -CONT "${processes[@]}"
acknowledges() {
    local said
    said=$(as_postgres timeout -s KILL 3 "$PG_BIN/psql" -XAtq -h "$work/db1" -d app \
        -c "INSERT INTO ledger VALUES (1, 'db1', '')" 2>&1) && [ -z "$said" ]
}
expect 'the former primary acknowledges nothing' not acknowledges
end_host_stop db1
