#!/usr/bin/env bash
# A slow disk is still named after a clone has begun. But the clone's own load does not count against the member for long.
# DEEP
# LIMIT: 300
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../disks.sh"
live_begin sick_clone
disks_possible || { echo "ok $live_name # SKIP $SKIP"; exit 0; }
member db1 database fra
member db2 database ams
member wit1 witness lux
must 'the standby gets a disk' make_disks db2
live_cluster --set lease=2s --set copy_rate=1
begin_with_db1 1
sql db1 'CREATE TABLE pages WITH (fillfactor = 10) AS SELECT generate_series(1, 8000)::char(900)'

is_named() { grep -q 'db2: .*data disk' <<<"$(pgmesh_as wit1 status)"; }
is_cloning() { [ "$(grep -a 'PostgreSQL: ' "$work/log/db2.log" | tail -n 1 | awk '{ print $NF }')" = busy ]; }
seems_quick() { [ "$(field wit1 '.members[] | select(.name == "db2") | (.disk_ms // 0) < 500')" = true ] && ! is_named; }

slow_flushes 1500 db2
expect 'the slow disk is named' within 30 is_named
must 'a clone is ordered' logged reinit.txt pgmesh_as wit1 reinit db2
must 'it begins' await 60 is_cloning
expect 'the disk is named during the clone' eval 'within 10 is_named && never 11 not is_named'
expect 'later, the member no longer counts as slow' within 30 seems_quick
expect '... although the clone goes on' is_cloning

mend_disks db2
must 'the clone ends' await 150 whole 1
exit "$failed"
