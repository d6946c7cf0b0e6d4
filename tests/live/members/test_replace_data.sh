#!/usr/bin/env bash
# A standby's system disk is lost, but its data disk is not. Its replacement starts on that data, and must have the cluster's
# parameters from its first start, because some of them take effect only then.
. "$(dirname "$0")/../lib.sh"
live_begin replace_data
member db1 database fra
member db2 database ams
member wit1 witness lux
live_cluster --primary db2 --parameter archive_mode=on --parameter archive_command=true
sql db2 'CREATE TABLE kept ()'

# Its control file still has the former timeline, so the new member will first start it to find the end of its WAL.
must 'db2 becomes the standby' logged switchover.txt pgmesh_as wit1 switchover --to db1
must 'and streams' await 30 settled 1
crash db2
must 'it is lost' await 20 eval '[ "$(field db1 ".members[] | select(.name == \"db2\") | .heard_ms > 4000")" = true ]'
replace() {
    pgmesh_as db1 member replace db2 --root-key "$work/mesh/root.key" --like "$work/mesh/db1" --out "$work/new" \
        --set "data_dir=$work/db2/data" --set "socket_dir=$work/db2" --timeout "$1"
}
logged replace.txt replace 2 || :
must 'a replacement is begun' test -s "$work/new/member.key"
rm -r "$work/mesh/db2"
cp -a "$work/new" "$work/mesh/db2"
chown -R --reference="$work/mesh/db1" "$work/mesh/db2"
start db2

must 'the new member streams' await 60 eval '[ "$(sql db1 "SELECT count(*) FROM pg_stat_replication")" = 1 ]'
must 'and has the data' await 20 logged kept.txt sql db2 'TABLE kept'
expect 'and has the parameter' [ "$(sql db2 'SHOW archive_mode')" = on ]
exit "$failed"
