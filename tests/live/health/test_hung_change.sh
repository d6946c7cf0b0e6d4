#!/usr/bin/env bash
# A sick disk neither keeps the synchronous standbys changing, nor turns an unfinished change into an obstacle to a failover.
# An agent that waits for such a disk refuses a reload, and one on a disk that is only slow does not.
# DEEP
# LIMIT: 300
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../disks.sh"
live_begin hung_change
disks_possible || { echo "ok $live_name # SKIP $SKIP"; exit 0; }
member db1 database fra "wal_dir=$work/db1-wal/wal"
member db2 database fra
member db3 database ams
member app client -
live_network
unset 'MEMBERS[3]' # The application's host runs no member.
must 'there are disks' make_disks db1 db1-wal db3-state

# New sessions may hang with the disk, and the primary must not be replaced for that before the test has seen enough.
live_init --primary db1 --sites 2 --set lease=2s
echo 'answer_timeout = 40s' >>"$work/mesh/db1/node.conf"
cp -a "$work/mesh/db3/state" "$work/db3-state/state"
mount --bind "$work/db3-state/state" "$work/mesh/db3/state"
start_all
must 'a cluster comes up from nothing' await 90 settled 2
must 'the application makes its table' make_ledger db1
writer_start app --every-ms 50 --connect-ms 3000 --answer-ms 5000

LIVE_POLL=0.3
shows() { [ "$(field db2 "$1")" = true ]; } # jq expression
reload_primary() { timeout 20 "$LIVE_BIN/pgmesh-guard" --reload "$(guard_of db1)"; }

slow_flushes 4000 db3-state
expect 'the only remote standby, whose flushes take 4 s, stops being synchronous' await 40 shows '.joint == null and .sync.members == ["db2"]'
expect '... and does not return between two of them' never 10 shows '.joint != null or .sync.members != ["db2"]'
mend_disks db3-state
must '... but after the repair' await 30 settled 2

agent=$(agent_of db1)
slow_flushes 300 db1
expect 'a slow disk prevents no reload' logged reload.txt reload_primary
must '... which starts another agent' await 20 has_other_agent db1 "$agent"
mend_disks db1
must 'the cluster recovers' await 30 logged ready.txt pgmesh_as db2 ready

# On a stalled disk, whether a new file must wait depends on what the journal is writing. With this attribute it always must.
agent=$(agent_of db1)
must 'changes of the data directory wait for the disk' chattr +D "$work/db1/data"
stall_disks db1
(pgmesh_as db2 member maintenance db3 on &>"$work/log/maintenance.txt" &)
must 'a change of the synchronous standbys hangs' await 20 grep -aq reload_void "$work/log/db1.log"
expect '... and is not taken for drift' never 3 shows '.sync.members == []'

expect 'a reload is refused' refuses 'waiting for a disk' reload_primary
expect '... and the agent stays' not has_other_agent db1 "$agent"

unplug db1
expect 'a standby takes over' await 20 shows '.primary == "db2"'
mend_disks db1
plug db1
must 'the maintenance ends' await 30 logged maintenance.txt pgmesh_as db2 member maintenance db3 off
must 'the former primary rejoins' await 90 whole 2
prove
