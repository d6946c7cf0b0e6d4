#!/usr/bin/env bash
# Under sync a slow standby holds commits for about twice standby_timeout, and stays out until it keeps up. A standby that is only
# behind, or agents that are restarted, cost nobody their place in the sync set.
# shellcheck disable=SC2016 # What is in single quotes is expanded by eval.
. "$(dirname "$0")/../lib.sh"
. "$LIVE_ROOT/tests/live/lib/faults.sh"
live_begin slow_standby
member db1 database fra
member db2 database ams
member wit1 witness lux
member app observer -
live_cluster
begin_with_db1 1
count() { grep -c -e "$1" "$work/log/db1.log" || :; }
walsender() { sql db1 'SELECT pid FROM pg_stat_replication WHERE application_name ~ '"'^pgmesh_db2'"; }
commit() { sql db1 'CREATE TABLE confirmed ()'; }
emptied=$(count sync-empty) sender=$(walsender)

# No commit waits, so the standby may fall behind. Nothing slow runs meanwhile, or the WAL sender would time out by itself.
orders=$(count 'target state: primary') receiver=$(pg_pids db2 walreceiver) agent=$(agent_of db1)
kill -STOP "$receiver"
kill -KILL "$agent"
sleep 2.2
kill -CONT "$receiver"
must "the primary's agent is started again" await 10 eval '[ "$(count "target state: primary")" -gt "$orders" ]'
must 'a commit returns' commit
expect 'the new agent has not ended the walsender that was late' [ "$(walsender)" = "$sender" ]
expect 'nor emptied the set' [ "$(count sync-empty)" = "$emptied" ]

# The receiver gets a moment every three seconds: it makes progress, and is never silent for long enough to count as stalled.
crawl() { # pid
    while kill -STOP "$1"; do
        sleep 3
        kill -CONT "$1"
        sleep 0.05
    done
}
await 30 settled 1
writer_start app --answer-ms 20000
in_background crawl crawl "$receiver"
expect 'a slow standby leaves the set' await 10 eval '[ "$(count standby-slow)" -gt 0 ] && writes_flow'
waited=$(sed -n 's/.*has delayed a commit for \([0-9]*\) ms.*/\1/p' "$work/log/db1.log" | head -n 1)
say "the commit had been seen waiting for $waited ms"
expect 'after about twice standby_timeout' eval '[ "$waited" -gt 2000 ] && [ "$waited" -lt 3000 ]'
await 10 eval '[ "$(field db1 ".sync.members | length")" = 0 ]'
expect 'it stays out while it is slow' never 7 eval '[ -n "$(sql db1 "SHOW synchronous_standby_names")" ]'
until_over crawl
kill -CONT "$receiver" || :
expect 'and is back when it keeps up' await 30 whole 1
prove
