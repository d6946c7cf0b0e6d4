#!/usr/bin/env bash
# PostgreSQL is stopped only when that helps. With default settings, an open transaction survives every stall that a failover
# cannot cure. A primary whose disk alone stalls is replaced.
# LIMIT: 240
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../disks.sh"
. "$(dirname "$0")/../lib/stalls.sh"
live_begin bad_day
disks_possible || { echo "ok $live_name # SKIP $SKIP"; exit 0; }
[ -n "$cgroup" ] || { echo "ok $live_name # SKIP it needs cgroup v2, to pause hosts"; exit 0; }
member db1 database fra
member db2 database ams
member wit1 witness lux
member app client -
live_network
unset 'MEMBERS[3]' # The application's host runs no member.
must 'each host gets a disk' make_disks "${MEMBERS[@]}"
live_init
move_votes_to_disks "${MEMBERS[@]}"
start_all
must 'a cluster comes up from nothing' await 90 whole 1
must 'the application makes its table' make_ledger "$(primary)"
writer_start app --connect-ms 10000 --answer-ms 120000
begin_with_db1 1

writes_resume() { await 60 acks_after "${WRITER_LOGS[0]}" "$(clock)"; }
has_recovered() { if [ -n "${PID[db2]:-}" ]; then whole 1; else primary_is db1; fi; }
session_survives() { # command...
    local before
    before=$(term)
    open_session db1 && "$@" && writes_resume && await 60 has_recovered && commit_session && [ "$(term)" = "$before" ]
}
count_freezes() { grep -c 'is frozen' "$work/log/db1.log" || :; }

# This comes first, because a lapse lengthens the lease.
freezes=$(count_freezes)
expect 'a session survives stalled disks on the standby and the witness' session_survives stall_for 5 db2 wit1
expect 'the primary keeps its lease meanwhile' [ "$(count_freezes)" = "$freezes" ]
expect 'a session survives a blackout of all links' session_survives black_out_for 2
# This outlasts the longest lease.
freezes=$(count_freezes)
expect 'a session survives a pause of the other voters' session_survives pause_for 4 db2 wit1
expect 'the primary is frozen meanwhile' [ "$(count_freezes)" -gt "$freezes" ]
# A command that changes the roster makes every member write, which must not hold up its lease either.
set_during_stall() {
    local command status=0
    stall_disks db1 db2 wit1
    pgmesh_as db1 set work_mem=8MB >"$work/log/set.txt" 2>&1 &
    command=$!
    never 5 grep -q 'primary-failing\|PostgreSQL is killed' "$work/log/db1.log" || status=1
    mend_disks db1 db2 wit1
    wait "$command" && return "$status"
}
freezes=$(count_freezes)
expect 'a session survives a stall of all disks, and a command in it' session_survives set_during_stall
expect 'the primary keeps its lease meanwhile' [ "$(count_freezes)" = "$freezes" ]

must 'db1 is still the primary' primary_is db1
stop db2
must 'db1 goes on alone' writes_resume
expect 'a session survives a stall of the only copy' session_survives stall_for 5 db1
start db2
must 'the standby returns' await 60 settled 1

# The stalled member is not asked, because its control socket lies on that disk.
has_taken_over() { [ "$(sql db2 'SELECT pg_is_in_recovery()' 2>/dev/null)" = f ]; }
explains_failover() { pgmesh_as db2 why >"$work/log/why.txt" 2>&1 && grep -q 'does not answer' "$work/log/why.txt"; }
stall_disks db1
must 'a primary whose disk alone stalls is replaced' await 30 has_taken_over
expect 'writes resume while that disk is still stalled' writes_resume
expect "why gives the former primary's own reason" await 10 explains_failover
expect 'why does not call its host unreachable' not grep -q unreachable "$work/log/why.txt"
mend_disks db1
must 'the former primary rejoins' await 90 whole 1
prove
