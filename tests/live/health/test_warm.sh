#!/usr/bin/env bash
# A standby reads what the primary has in its buffers, and nothing else.
# Neither a cold cache nor warming on a slow disk keeps a standby from taking over.
# LIMIT: 300
. "$(dirname "$0")/../lib.sh"
. "$LIVE_ROOT/tests/live/disks.sh"
. "$LIVE_ROOT/tests/live/cache.sh"
live_begin warm
disks_possible || { echo "ok $live_name # SKIP $SKIP"; exit 0; }
member db1 database fra
member db2 database ams http_listen=127.0.0.1:8008
member wit1 witness lux
must 'the standby has a disk of its own' make_disks db2
live_cluster --set lease=2s --set pg.shared_buffers=16MB --set pg.autovacuum=off --set scrub_every=0
begin_with_db1 1
http_start db2

# Each table has one row in a page. Those that are filled later push "unread" out of the primary's buffers.
sql db1 'ALTER ROLE postgres SET allow_in_place_tablespaces = on'
sql db1 "CREATE TABLESPACE other LOCATION ''"
fill() { sql db1 "CREATE TABLE $1 (t char(900)) WITH (fillfactor = 10) ${3:-}; INSERT INTO $1 SELECT generate_series(1, $2)" app; } # table, pages, [clause]
fill unread 200
fill filler 8000
fill hot 450
fill elsewhere 450 'TABLESPACE other'
for _ in 1 2 3; do sql db1 'SELECT count(*) FROM hot; SELECT count(*) FROM elsewhere' app >/dev/null; done
must 'the standby has written the tables' write_out db1 db2
hot=$(table_file db2 hot) elsewhere=$(table_file db2 elsewhere) unread=$(table_file db2 unread) filler=$(table_file db2 filler)

is_cached() { [ "$(cached_percent "$1")" = 100 ]; } # file
is_warm() { [ "$(warm_field db2 warm_percent)" = 100 ]; }
is_cold_and_reading() { [ "$(warm_field db2 warm)" = reading ] && [ "$(warm_field db2 warm_percent)" -lt 70 ]; }
is_paused() { [ "$(warm_field db2 warm)" = paused ]; }
evict "$hot" "$elsewhere"
expect 'the standby caches a table that the primary reads' await 60 is_cached "$hot"
expect 'also in another tablespace' await 60 is_cached "$elsewhere"
expect 'the other members learn that it is warm' await 30 is_warm
expect 'the forecast says so' await 30 says 'Its cache is 100% warm' pgmesh_as wit1 status
expect 'and so does the metric' await 30 says 'pgmesh_cache_warm_ratio[^ ]* 1' in_net db2 curl -s http://127.0.0.1:8008/metrics
expect 'nothing was installed in the database' [ "$(sql db1 "SELECT count(*) FROM pg_proc WHERE probin ~ 'buffercache'")" = 0 ]

# A restarted agent uses the list at once. At 1 MB/s, of which it takes a twentieth, the pass needs minutes.
evict "$hot" "$elsewhere" "$filler" "$unread"
set_disk_limits '0 500 1 0' db2
kill_agent db2
expect 'a lost cache is noticed, and read again' await 60 is_cold_and_reading
is_successor() { [ "$(field wit1 .if_primary_died.takes_over)" = db2 ]; }
must 'the standby is the successor' await 30 eval 'whole 1 && is_successor'
expect 'and stays so while it reads from a slow disk' never 8 not is_successor
expect 'a table that nobody reads stays out of the cache' [ "$(cached_percent "$unread")" = 0 ]

slow_flushes 300 db2
expect 'slow flushes pause the reading' await 30 is_paused
throttle_disks 25 db2
must 'it goes on with the slowest disk of the ladder' await 30 eval '! is_paused'
expect 'and the standby stays the successor' never 3 not is_successor

expect 'an invalid time is refused' says 'invalid time "soon"' pgmesh_as wit1 switchover --to db2 --warm soon
expect 'a switchover does not insist on a warm cache' logged switchover.txt pgmesh_as wit1 switchover --to db2 --warm 2s
mend_disks db2
expect 'the new primary completes the pass' await 60 eval 'is_cached "$hot" && is_cached "$elsewhere"'
exit "$failed"
