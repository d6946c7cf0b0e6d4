#!/usr/bin/env bash
# The standby is away, so the lease depends on the witness, when the disk of its log hangs. The witness goes on voting, also
# across a reload and a restart. The commands describe each state, and the failover at the end.
# DEEP
# LIMIT: 360
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../disks.sh"
. "$(dirname "$0")/../witness.sh"
live_begin hung_log
disks_possible || { echo "ok $live_name # SKIP $SKIP"; exit 0; }

says() { # member, command, words
    COLUMNS=400 pgmesh_as "$1" "$2" >"$work/log/said-$1-$2.txt" 2>&1 || :
    grep -q "$3" "$work/log/said-$1-$2.txt"
}
has_started_since() { # microseconds
    local uptime_ms
    uptime_ms=$(field wit1 .uptime_ms)
    [ -n "$uptime_ms" ] && [ $((uptime_ms * 1000)) -lt $(($(clock) - $1)) ]
}
has_no_lease() { [ "$(field "$leader" .lease_left_ms)" = 0 ]; }

keeping_members 64MB
must 'the log gets a disk of its own' make_disks wit1
live_cluster
must 'the witness is listed' await 90 is_at_rest
writer_start app --every-ms 20
expect 'the status names the log' await 10 says app status 'wit1 keeps up to 64'
expect 'the cluster is ready' await 20 says "$leader" ready "^ready.*$standby takes over"
expect '"doctor" tests the port from the standby' grep -q 'this host reaches the log of wit1' \
    <(on_host "$standby" "$LIVE_BIN/pgmesh" doctor --config "$work/mesh/$standby/node.conf")

crash "$standby"
must 'the witness stands in' await 20 witness_is_alone "$leader"
expect 'the status says how long its log will last' await 20 says wit1 status "second copy.*will be full in.*failover to $standby could use it"
expect '"ready" says what a failover needs' await 10 says app ready "$standby must return first"

stall_disks wit1
expect 'a hung log does not cost the lease' never 5 has_no_lease
expect 'the status names the disk' await 20 says "$leader" status 'wit1 cannot stand in.*disks'
must 'the primary goes on alone' writes_go_on

since=$(clock)
kill -HUP "$(guard_of wit1)"
must 'the witness reloads while the disk hangs' await 5 has_started_since "$since"
must 'and grants the lease' writes_go_on
kill -TERM "$(guard_of wit1)"
must 'it stops while the disk hangs' await 5 test ! -e "/proc/$(guard_of wit1)/exe"
start wit1
must 'it starts while the disk hangs' await 5 has_started_since "$last_start_us"
must 'and grants the lease again' writes_go_on
expect 'the disk has hung all that time' witness_has_left "$leader"

mend_disks wit1
must 'the repaired log stands in again' await 60 witness_is_alone "$leader"
expect 'it was never lost' not grep -q wal_log_lost "$work/log/wit1.log"
rm "$work"/wit1/wal/*.wal
must 'a deleted log is noticed' await 10 grep -q wal_log_lost "$work/log/wit1.log"
must 'and filled again' await 60 says "$leader" status "stands in.*failover to $standby could use it"

start "$standby"
must 'the standby returns' await 90 is_protected
crash "$leader"
must 'it takes over' await 30 primary_is "$standby"
expect '"why" shows the seal of the witness' await 10 says app why 'wit1 sealed its witness log.*no acknowledged commit is missing'
must 'no acknowledged row is lost' has_every_row "$standby"
