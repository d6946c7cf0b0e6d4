#!/usr/bin/env bash
# Where logical replication is outside the promise about commits, "pgmesh ready" says so and how to fix it. A subscription that
# follows the hint loses no row in a failover.
# LIMIT: 200
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../lib/follow.sh"
if [ "$(major_of "$PG_BIN")" -lt 17 ] && ! PG_BIN=$("$LIVE_ROOT/tests/postgresql.sh" 18); then
    echo "ok logical_warnings # SKIP failover slots need PostgreSQL 17 or later; $PG_BIN"
    exit 0
fi
live_begin logical_warnings
member db1 database fra
member db2 database ams
member wit1 witness lux
follow_network publisher
must 'a publisher runs' source_create publisher 'wal_level = logical' 'wal_sender_timeout = 10s'
live_init --durability async --set pg.wal_level=logical --set lease=2s --set standby_timeout=30s
start_all
must 'a cluster comes up' await 90 eval '[ -n "$(primary)" ] && is_standby "$(other_than "$(primary)")"'
old=$(primary) new=$(other_than "$(primary)")
make_ledger "$old"

ready_says() { { pgmesh_as wit1 ready 2>&1 || :; } | tr -s ' \n' ' ' | grep -E -- "$1" >/dev/null; } # pattern
create_slot() { sql "$old" "SELECT pg_create_logical_replication_slot('$1', 'pgoutput', false, false, $2)" app >/dev/null; } # name, failover
waits_in() { [ "$(sql "$1" "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'SyncRep' AND datname = 'app'")" = 1 ]; } # server
knows_risk() { [[ $(field "$1" ".members[] | select(.name == \"$2\") | .unsafe_settings") == *synchronous_commit* ]]; } # who, whose
create_slot plain false
expect 'a slot without failover is named' await 20 ready_says 'would lose a logical replication slot.*enable failover'
create_slot cdc true
expect 'so is a failover slot that waits for no standby' await 20 ready_says 'does not wait for a standby.*durability sync'
must 'the operator follows the hint' eval 'pgmesh_as wit1 durability sync >/dev/null'
expect 'the warning ends' await 30 not ready_says 'does not wait for a standby'
sql "$old" 'SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE plugin IS NOT NULL' app >/dev/null

sql publisher 'ALTER ROLE app REPLICATION; CREATE PUBLICATION p FOR TABLE ledger' app
sql "$old" "CREATE SUBSCRIPTION s CONNECTION 'host=${ADDRESS[publisher]} dbname=app user=app connect_timeout=2' PUBLICATION p" app 2>/dev/null
expect 'a plain subscription is named' await 20 ready_says 'a subscription confirms rows.*ALTER SUBSCRIPTION'
expect 'it puts commits at risk' await 20 status_says 'an unknown number of bytes at risk'
sql "$old" 'ALTER SUBSCRIPTION s SET (synchronous_commit = on)' app
expect 'the hint ends both' await 30 eval '! ready_says subscription && status_says ", 0 bytes at risk"'

add_rows publisher 10
must 'rows arrive' await 30 has_rows "$new" 10
in_net "$old" iptables -A OUTPUT -p tcp --sport 5432 -j DROP
add_rows publisher 5
must 'the next ones wait for the standby' await 30 waits_in "$old"
crash "$old"
must 'the standby takes over' await 60 primary_is "$new"
expect 'the publisher sends them again' await 60 has_rows "$new" 15

# A restarted primary's subscription confirms rows that were still waiting, which no failover may then call proven.
heal "$old"
start "$old"
must 'the former primary is a standby' await 90 settled 1
must 'commits never go on alone' eval 'pgmesh_as wit1 durability strict >/dev/null'
in_net "$new" iptables -A OUTPUT -p tcp --sport 5432 -j DROP
add_rows publisher 1
must 'a row waits for the standby' await 30 waits_in "$new"
must 'the primary is kept in its place' eval 'pgmesh_as wit1 pause >/dev/null'
kill_postmaster "$new"
must 'it restarts, and the standby learns of the risk' await 60 eval \
    'grep -q "a subscription can confirm rows" "$work/log/$new.log" && knows_risk "$old" "$new"'
must 'failovers are allowed again' eval 'pgmesh_as wit1 resume >/dev/null'
crash "$new"
must 'the standby is promoted' await 60 eval '[ "$(sql "$old" "SELECT pg_is_in_recovery()" 2>/dev/null)" = f ]'
expect 'the failover is not called proven' await 20 eval \
    '[ "$(pgmesh_as "$old" why --output json | jq "[.. | .nothing_lost_proven? | booleans] | first")" = false ]'
exit "$failed"
