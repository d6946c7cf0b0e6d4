#!/usr/bin/env bash
# The scrub finds a damaged page that no query reads. The cluster is degraded until the remedy that status names, and
# a damaged standby still takes over if it is the only one.
# LIMIT: 180
. "$(dirname "$0")/../lib.sh"
live_begin scrub
member db1 database fra
member db2 database ams
member wit1 witness lux
live_cluster --set scrub_every=1s --set scrub_rate=200
begin_with_db1 1
http_start db2
sql db1 'CREATE TABLE cold WITH (autovacuum_enabled = off) AS SELECT g FROM generate_series(1, 5000) g'
sql db1 'VACUUM (FREEZE) cold'
file=$(sql db1 "SELECT pg_relation_filepath('cold')")

has_replayed() { [ "$(sql db2 "SELECT pg_last_wal_replay_lsn() >= '$1'")" = t ]; }
checkpoint() {
    sql db1 CHECKPOINT
    must 'db2 replays the checkpoint' await 20 has_replayed "$(sql db1 'SELECT pg_current_wal_lsn()')"
    sql db2 CHECKPOINT
}
damage() { printf 'DAMAGED!' | dd of="$work/$1/data/$file" bs=1 seek=$((5 * 8192 + 4000)) conv=notrunc status=none; }
is_healthy() { [ "$(field wit1 .healthy)" = true ]; }
has_metric() { in_net db2 curl -s http://127.0.0.1:8008/metrics | grep -q '^pgmesh_scrub_completed_seconds{.*} [1-9]'; }

expect 'a metric has the time of a complete scrub' await 60 has_metric
expect 'intact pages are not reported' not grep -q page_damaged "$work/log/db1.log" "$work/log/db2.log"
checkpoint
cp "$work/db1/data/$file" "$work/intact"

damage db1
must 'status names the remedy for the primary' await 60 says 'switch over to db2, and then run "pgmesh reinit db1"' pgmesh_as wit1 status
expect 'the cluster is not healthy' not is_healthy
dd if="$work/intact" of="$work/db1/data/$file" conv=notrunc status=none
damage db2
must 'status names the remedy for the standby, once the primary is clean' await 60 says 'pages: run "pgmesh reinit db2"' pgmesh_as wit1 status
expect 'the log names the page' grep -q "page_damaged.*block 5 of file \"$file\"" "$work/log/db2.log"
expect 'a damaged standby is not healthy either' not is_healthy
expect 'a switchover to it must be confirmed' not pgmesh_as wit1 switchover --to db2 </dev/null
expect 'db1 is still the primary' primary_is db1

crash db1
must 'the only standby takes over despite the damage' await 60 primary_is db2
start db1
must 'db1 follows' await 90 says 'sync ANY 1 (db1)' pgmesh_as wit1 status
must 'the switchover back succeeds' await 30 pgmesh_as wit1 switchover --to db1
must 'db2 follows' await 60 says 'sync ANY 1 (db2)' pgmesh_as wit1 status
expect 'the damage outlasts the changes of role' await 10 says 'pages: run "pgmesh reinit db2"' pgmesh_as wit1 status
before=$(copies db2)
pgmesh_as wit1 reinit db2 >/dev/null
must 'db2 is cloned' await 60 copied_since db2 "$before"
expect 'the remedy makes the cluster healthy' await 20 is_healthy

crash db2
sed -i 's/^scrub_every = .*/scrub_every = 0ms/' "$work/mesh/db2/node.conf"
printf x | dd of="$work/mesh/db2/state/hand.scrub" bs=1 seek=192 conv=notrunc status=none
start db2
expect 'a damaged hand.scrub is not believed' await 30 eval '[ "$(field db2 .server.scrub)" = off ] && is_healthy'
exit "$failed"
