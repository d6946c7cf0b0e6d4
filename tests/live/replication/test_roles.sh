#!/usr/bin/env bash
# A server for reports, which neither confirms commits nor serves readers of the cluster: it hangs while the primary's host dies, and the
# failover does not wait for it.
# LIMIT: 200
# shellcheck source=tests/live/lib.sh
. "$(dirname "$0")/../lib.sh"
live_begin roles
three_databases
for name in db1 db2 db3; do EXTRA[$name]="http_listen=${ADDRESS[$name]}:8008"; done
EXTRA[db3]+=,confirms=off,readers=off
live_network
live_init
start_all

answers() { # name, path, HTTP status
    [ "$(in_net "$1" curl -s -m 5 -o "$work/log/answer" -w '%{http_code}' "http://${ADDRESS[$1]}:8008$2")" = "$3" ]
}
set_is() { [ "$(field app '.sync.members | join(" ")')" = "$1" ] && [ "$(field app '.joint')" = '' ]; }
replicas() { "$LIVE_BIN/pgmesh" where --role replica --format host --control "$work/mesh/app/state/control.sock" 2>/dev/null; }
streams() { field app '.members[] | select(.streaming) | .name' | grep -x "$1" >/dev/null; }
shows() { "$LIVE_BIN/pgmesh" status --control "$work/mesh/app/state/control.sock" | grep "$1" | grep -F "$2" >/dev/null; }
serves() { [ "$(primary)" = "$1" ] && [ "$(sql "$1" 'SELECT pg_is_in_recovery()' 2>/dev/null)" = f ]; }

must 'db1 serves' await 90 serves db1
must 'db3 streams' await 60 streams db3
must 'db2 alone confirms commits' await 30 set_is db2
must 'db2 is a replica for readers' await 30 eval '[[ $(replicas) == *"${ADDRESS[db2]}"* ]]'
expect 'db3 is none' eval '[[ $(replicas) != *"${ADDRESS[db3]}"* ]]'
expect 'status says what db3 is not for' shows db3 'standby · confirms=off · no readers'
for name in db2 db3; do http_start "$name"; done
must 'load balancers are sent to db2' await 20 answers db2 /replica 200
# Until pgmesh-http has heard from its member, it answers every check with 503.
must 'db3 is a standby in order too' await 20 answers db3 /readiness 200
must 'but they are not sent to db3' await 20 answers db3 /replica 503
expect 'nor by any other question for readers' eval 'answers db3 /read-only 503 && answers db3 /async 503'
expect 'Patroni has a tag for it' eval 'answers db3 /patroni 200 && jq -e ".tags.noloadbalance and .tags.nosync" "$work/log/answer" >/dev/null'

must 'the application makes its table' make_ledger db1
writer_start
must 'members that were started a moment ago take part in takeovers' await 20 eval '[ $(($(clock) - last_start_us)) -gt 3500000 ]'
hanging=$(pids_of db3)
# shellcheck disable=SC2086
kill -STOP $hanging
since=$(clock)
crash db1
must 'db2 takes over while db3 hangs' await 60 serves db2
must 'and takes writes' await 20 writes_flow
expect 'the failover has not waited for db3' outage_below 5000 "$since"
# shellcheck disable=SC2086
kill -CONT $hanging
must 'db3 follows when it is back' await 60 streams db3
start db1
must 'db1 confirms commits' await 60 set_is db1
confirmers() { sql db2 "SELECT string_agg(split_part(application_name, '_', 2) || ' ' || (sync_state <> 'async'), ', ' ORDER BY application_name) FROM pg_stat_replication"; }
expect 'db3 streams, and PostgreSQL waits for db1 alone' await 10 eval '[[ $(confirmers) == "db1 true, db3 false" ]]'

# In strict mode, such a server leaves too few synchronous standbys. The forecasts must say so.
predicts_wait() { pgmesh_as app ready --output json | grep -q "\"commits_wait\": $1"; } # true or false
expect 'in sync mode, commits would continue after a failover' await 10 predicts_wait false
must 'durability becomes strict' await 30 logged durability.txt pgmesh_as app durability strict
expect 'in strict mode, they would wait' await 10 predicts_wait true
echo 'confirms = off' >>"$work/mesh/db2/node.conf"
must 'db2 is no longer to be a synchronous standby' "$LIVE_BIN/pgmesh-guard" --reload "$(guard_of db2)"
must '... which the others know' await 20 eval '[ "$(field app ".members[] | select(.name == \"db2\") | .confirms | tostring")" = false ]'
must 'the primary moves to db1' await 30 logged switchover.txt pgmesh_as app switchover --to db1 --yes
expect '... with a warning' grep -q 'commits will be blocked once db1 is the primary' "$work/log/switchover.txt"
must 'db2 follows' await 60 streams db2
expect 'commits are blocked' never 3 writes_flow
must 'durability becomes sync' await 30 logged durability.txt pgmesh_as app durability sync
must '... and they continue' await 20 writes_flow
prove
