#!/usr/bin/env bash
# A member whose state disk hangs is named, and does not hold up the cluster. The only server left recovers from a full disk.
# test_sick_table.sh has all other cases.
# LIMIT: 300
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../disks.sh"
. "$(dirname "$0")/../lib/sickness.sh"
live_begin sick_member
SLACK=3
run_cells '(standby|witness)/state/hung|alone/wal/full'

# Usually the log is on the state disk, so the primary can neither serve a standby that returns nor go on without it.
must 'db1 becomes the primary' await 30 switch_over db1
must 'all have settled' await 60 settled 2
await 30 has_stopped_voting db1
count_failures() { grep -ac primary-failing "$work/log/db1.log" || :; }
failures=$(count_failures)
stall_disks db1-state db1-log
expect 'a stall that blocks no commit costs no session' never 8 eval '[ "$(count_failures)" != "$failures" ]'
for name in db2 db3; do in_net db1 iptables -A INPUT -s "${ADDRESS[$name]}" -p tcp --dport 5432 -j DROP; done
check_step 'once commits wait, another server accepts them' writes_resume 10
explains_failover() { pgmesh_as wit2 why >"$work/log/why.txt" 2>&1 && grep -q 'disk does not answer' "$work/log/why.txt"; }
expect 'why names the disk' in_time 5 explains_failover
expect 'and so does status' in_time 5 is_named db1 'state disk'
mend_disks db1-state db1-log
heal db1
must 'the former primary rejoins' await 90 whole 2
prove
