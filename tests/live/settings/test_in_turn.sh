#!/usr/bin/env bash
# A parameter waits for a restart: all databases are restarted in turn while an application writes; the primary alone, where it is; a
# switchover at a given time; and one member in maintenance, whose host is then lost.
# LIMIT: 300
. "$(dirname "$0")/../lib.sh"
live_begin in_turn
three_databases
live_cluster
await 30 settled 2
writer_start app --every-ms 20
pending() { status "$1" | jq -e '[.members[] | select(.pending_restart)] | length == 3' >/dev/null; }
none_pending() { status wit1 | jq -e '[.members[] | select(.pending_restart)] | length == 0' >/dev/null; }
told() { "$LIVE_BIN/pgmesh" status --control "$work/mesh/$1/state/control.sock" 2>&1 | grep -q "$2"; }
before=$(term)
was=$(primary)

sql db3 'ALTER SYSTEM SET max_locks_per_transaction = 128' >/dev/null
sql db3 'SELECT pg_reload_conf()' >/dev/null
for name in db1 db2; do
    echo 'pg.max_locks_per_transaction = 128' >>"$work/mesh/$name/node.conf"
    must "$name is reloaded" "$LIVE_BIN/pgmesh-guard" --reload "$(guard_of "$name")"
    expect '... and then knows that a restart is pending' [ "$(field "$name" .server.pending_restart)" = true ]
    must '... and all is whole' await 60 whole 2
done
must 'the witness tells that a restart is pending everywhere' await 30 pending wit1
must 'the primary and the observer know it too' await 30 eval 'pending "$was" && pending app'
expect 'and for what' told wit1 'restarted to apply the new value of max_locks_per_transaction'
since=$(clock)
must 'all are restarted in turn' logged restart.txt pgmesh_as app restart --pending --yes
expect 'that costs the application less than 10 s at a time' outage_below 10000 "$since"
expect 'nothing is pending any more' await 30 none_pending
expect 'the command told of each' [ "$(grep -c 'restarting PostgreSQL' "$work/log/restart.txt")" -eq 3 ]
has_new() { [ "$(sql "$1" 'SHOW max_locks_per_transaction')" = 128 ]; }
for db in db1 db2 db3; do expect "$db runs with the new value" has_new "$db"; done
must 'all is whole' await 60 whole 2
expect 'it took one switchover' [ "$(term)" -eq $((before + 1)) ]
was=$(primary) before=$(term)

started() { sql "$1" 'SELECT pg_postmaster_start_time()'; }
at=$(started "$was") since=$(clock)
must 'the primary alone is restarted where it is' pgmesh_as app restart "$was" --yes
expect 'that costs it less than 15 s' outage_below 15000 "$since"
expect 'by a new postmaster, in the same term' eval '[ "$(started "$was")" != "$at" ] && [ "$(term)" -eq "$before" ]'

to=$(other_than "$was")
await 60 settled 2
must 'a switchover is planned' pgmesh_as app switchover --to "$to" --at "$(date -u -d '+1 day' '+%Y-%m-%d %H:%MZ')"
expect 'status tells it, with its time zone' await 10 told wit1 'scheduled for .* UTC: switchover to'
must 'it is called off' pgmesh_as app switchover --cancel
# The cluster must be healthy again by that time, or the switchover is skipped.
must 'one is planned for soon' pgmesh_as app switchover --to "$to" --at "$(date -u -d '+15 sec' '+%Y-%m-%d %H:%M:%SZ')"
kill_agent "$was"
since=$(clock)
must 'it is carried out, though the agent was started anew' await 120 primary_is "$to"
expect 'that costs it less than 10 s' outage_below 10000 "$since"
unplanned() { status wit1 | jq -e '.planned == null' >/dev/null; }
expect 'and is not planned any more' await 10 unplanned
must 'all follow' await 60 whole 2

must 'a standby is put into maintenance' pgmesh_as app member maintenance "$was" on
left() { status "$to" | jq -e --arg n "$was" '.joint == null and (.sync.members | index($n) | not)' >/dev/null; }
must 'no commit waits for it' await 30 left
since=$(clock)
crash "$was"
expect 'the loss of a host in maintenance moves no primary' never 3 primary_is_not "$to"
expect 'and holds up no commit' outage_below 1000 "$since"
healthy() { [ "$(field wit1 .healthy)" = true ]; }
expect 'nobody is alarmed' await 10 healthy
start "$was"
must 'the maintenance ends' await 20 pgmesh_as app member maintenance "$was" off
must 'it confirms commits again' await 60 whole 2
prove
