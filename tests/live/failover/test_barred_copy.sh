#!/usr/bin/env bash
# A standby that may not be promoted confirms commits while the other one is down, and then the primary is lost. The
# other standby copies that WAL, which is long and spans three timelines, and takes over with every commit.
. "$(dirname "$0")/../lib.sh"
live_begin barred_copy
member db1 database fra
member db2 database ams
member db3 database lux
live_network
live_init --durability strict
start_all
confirms() { [[ $(field db1 'select(.joint == null) | .sync.members | join(",")') == *"$1"* ]]; } # name
must 'db1 is the primary' await 90 primary_is db1
must 'db2 confirms commits' await 30 confirms db2
must 'db3 streams' await 30 is_standby db3
must 'the application makes its table' make_ledger db1
crash db2
must 'db3 confirms commits instead of db2' await 30 confirms db3
sql db1 "SELECT pg_logical_emit_message(true, '', repeat('x', 1000000)) FROM generate_series(1, 80)" >/dev/null
for target in db3 db1; do
    must "a switchover to $target begins a timeline" await 30 eval 'primary_is "$target" || logged switchover.txt pgmesh_as db3 switchover --to "$target"'
done
must 'db3 confirms commits again' await 30 eval 'confirms db3 && is_standby db3'
echo 'candidate = off' >>"$work/mesh/db3/node.conf"
former=$(agent_of db3)
kill -HUP "$(guard_of db3)"
must 'it may no longer be promoted' await 20 has_other_agent db3 "$former"
sql db1 "INSERT INTO ledger SELECT generate_series(1, 100), 'db1', ''" app
rows=$(digest db1)
crash db1
start db2
must 'db2 takes over' await 60 primary_is db2
expect '... with every row' [ "$(digest db2)" = "$rows" ]
expect '... and the history file that db1 wrote' cmp "$work"/db{1,2}/data/pg_wal/00000003.history
