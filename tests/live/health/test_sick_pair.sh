#!/usr/bin/env bash
# Two servers in strict mode have no standby to spare, so a sick disk must stand in the way of as little as possible.
# DEEP
# LIMIT: 400
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../disks.sh"
. "$(dirname "$0")/../lib/stalls.sh"
live_begin sick_pair
disks_possible || { echo "ok $live_name # SKIP $SKIP"; exit 0; }
member db1 database fra
member db2 database ams
member wit1 witness lux
member app client -
live_network
unset 'MEMBERS[3]' # The application's host runs no member.
must 'there are disks' make_disks db1 db2-log db2-space
live_init --set lease=2s --durability strict
printf '%s\n' 'pg.logging_collector = on' "pg.log_directory = '$work/db2-log'" >>"$work/mesh/db2/node.conf"
start_all
must 'a cluster comes up from nothing' await 90 whole 1
must 'the application makes its table' make_ledger "$(primary)"
writer_start app --every-ms 50 --connect-ms 10000 --answer-ms 120000
begin_with_db1 1

LIVE_POLL=0.3
status_says() { logged status.txt pgmesh_as wit1 status || :; grep -q "$1" "$work/log/status.txt"; } # pattern
switch_to() { logged switchover.txt pgmesh_as wit1 switchover --to "$@"; }                            # server, option...
writes_resume() { await 20 acks_after "${WRITER_LOGS[0]}" "$(clock)"; }
fill_disk() { fallocate -l 5G "$work/$1/ballast" || cat /dev/zero >"$work/$1/ballast-rest" || :; } 2>/dev/null
return_to_db1() { await 90 settled 1 && { primary_is db1 || switch_to db1; } && await 60 settled 1; }

stall_disks db2-log
expect 'a hung log_directory is named' await 25 status_says 'db2: its log disk is stalled'
mend_disks db2-log

fill_disk db2-log
expect 'a full log disk is named' await 30 status_says 'db2: its log disk is full'
expect 'but prevents no switchover' switch_to db2
expect 'after which writes go on' writes_resume
rm "$work"/db2-log/ballast*
must 'db1 takes over again' return_to_db1

open_session db1
slow_flushes 4000 db1
expect 'a limping primary stays, because its successor could not commit' never 15 grep -q primary-failing "$work/log/db1.log"
expect 'so commits still return' writes_resume
mend_disks db1
expect 'and sessions survive' commit_session
must 'the cluster recovers' return_to_db1

# The hosts share their paths, so the tablespace is created in place, and then moved.
as_postgres "$PG_BIN/psql" -Xq -h "$work/db1" -U postgres \
    -c 'SET allow_in_place_tablespaces = on' -c "CREATE TABLESPACE cold LOCATION ''"
link=$work/db2/data/pg_tblspc/$(sql db1 "SELECT oid FROM pg_tablespace WHERE spcname = 'cold'")
must 'the standby has the tablespace' await 20 logged found.txt compgen -G "$link/PG_*"
mv "$link" "$work/db2-space/cold"
ln -s "$work/db2-space/cold" "$link"

stall_disks db2-space
expect 'a hung tablespace is named' await 30 status_says 'db2: its data disk'
expect 'the log says which disk it is' grep -q 'disk_sick.*tablespace disk' "$work/log/db2.log"
reload_standby() { logged reload.txt "$LIVE_BIN/pgmesh-guard" --reload "$(guard_of db2)"; }
agent=$(agent_of db2)
expect 'a reload does not wait for the test' reload_standby
expect '... and starts another agent' await 10 has_other_agent db2 "$agent"
expect '... which names the disk again' await 30 eval '[ "$(grep -c "disk_sick.*tablespace disk" "$work/log/db2.log")" = 2 ]'
expect '... to the other members too' await 10 status_says 'db2: its data disk'
expect 'a switchover to it is refused' not switch_to db2
expect 'the refusal names the override' grep -q -- --force "$work/log/switchover.txt"
mend_disks db2-space
expect 'the repair is noticed' await 30 grep -q 'disk_cleared.*tablespace' "$work/log/db2.log"
must 'the cluster is healthy again' return_to_db1

fill_disk db2-space
expect 'a full tablespace is named' await 20 status_says 'db2: its data disk'
stall_disks db1
expect 'a primary that stays hung is replaced all the same' await 75 primary_is db2
mend_disks db1
rm "$work"/db2-space/ballast*
must 'the former primary rejoins' await 120 whole 1
prove
