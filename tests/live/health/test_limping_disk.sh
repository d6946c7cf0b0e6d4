#!/usr/bin/env bash
# A load is too much for slow disks. The primary stays while the standby's disk is as slow as its own, and is replaced when only
# its own is slow.
# DEEP
# LIMIT: 400
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../disks.sh"
live_begin limping_disk
disks_possible || { echo "ok $live_name # SKIP $SKIP"; exit 0; }
member db1 database fra
member db2 database ams
member wit1 witness lux
member app client -
live_network
unset 'MEMBERS[3]' # The application's host runs no member.
must 'each server gets a disk' make_disks db1 db2
live_init --set lease=2s
start_all
must 'a cluster comes up from nothing' await 90 whole 1
must 'the application makes its table' make_ledger "$(primary)"
writer_start app --every-ms 50 --connect-ms 10000 --answer-ms 120000
begin_with_db1 1

sql db1 'SET ROLE app; CREATE TABLE event (body text)' app
echo "INSERT INTO event SELECT repeat('x', 1000) FROM generate_series(1, 100)" >"$work/insert.sql"
on_host app "$PG_BIN/pgbench" -n -c 20 -R 40 -L 1000 -T 300 -f "$work/insert.sql" -h "${ADDRESS[db1]}" -U app app \
    >"$work/log/pgbench.txt" 2>&1 &
disown
has_given_up() { grep -q primary-failing "$work/log/db1.log"; }

throttle_disks 3 db1 db2
must 'the primary stays while both disks are slow' never 70 has_given_up
mend_disks db1 db2
must 'the standby catches up' await 60 whole 1

began=$SECONDS
throttle_disks 3 db1
expect 'the primary gives up when only its disk is slow' within 60 has_given_up
say "that took $((SECONDS - began)) s"
expect 'the standby takes over' await 10 primary_is db2
mend_disks db1
must 'the former primary rejoins' await 120 whole 1
prove
