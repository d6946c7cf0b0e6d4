#!/usr/bin/env bash
# A primary that has lost pg_buffercache says why no cache is warmed, and stays healthy. No cache is called warm by its last list.
# DEEP
# LIMIT: 240
. "$(dirname "$0")/../lib.sh"
. "$LIVE_ROOT/tests/live/cache.sh"
live_begin warm_unavailable
member db1 database fra
member db2 database ams
member wit1 witness lux

# PostgreSQL finds its libraries relative to its programs, so a copy can lack one.
installation=$(dirname "$PG_BIN")
mkdir -p "$work/copy$installation" "$work/copy/usr"
cp -a "$installation/." "$work/copy$installation"
[ -e "$work/copy/usr/share" ] || ln -s /usr/share "$work/copy/usr/share"
BIN_DIR[db1]=$work/copy$PG_BIN
live_cluster --set lease=2s
begin_with_db1 1

fill() { sql db1 "CREATE TABLE $1 (t char(900)) WITH (fillfactor = 10); INSERT INTO $1 SELECT generate_series(1, 3000)" app; } # table
has_percent() { [ -n "$(warm_field db2 warm_percent)" ]; }
fill yesterday
must 'the standby measures its cache' await 60 has_percent

find "$work/copy" -name pg_buffercache.so -delete
fill today
expect 'without a present list, that is unknown' await 60 not has_percent
doctor_warns() { grep -q 'cannot warm their caches' <<<"$(pgmesh_as wit1 doctor 2>&1)"; }
expect 'the log names the library' await 60 grep -q 'warm_failed.*pg_buffercache' "$work/log/db1.log"
expect 'doctor warns' await 20 doctor_warns
expect 'the cluster is healthy' await 20 whole 1
expect 'the percentage stays unknown' not has_percent

echo 'warm = off' >>"$work/mesh/db2/node.conf"
kill -HUP "$(guard_of db2)"
expect 'a server with warm = off reports no state' await 20 eval '[ -z "$(warm_field db2 warm)" ]'
exit "$failed"
