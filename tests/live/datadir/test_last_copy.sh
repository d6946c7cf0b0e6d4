#!/usr/bin/env bash
# LIMIT: 240
# A volume that is mounted late is waited for, on a standby and on a primary. A standby whose clone is interrupted by the loss of the
# primary can be promoted with its old directory.
. "$(dirname "$0")/../lib.sh"
live_begin last_copy
member db1 database fra
member db2 database ams
member wit1 witness lux
for name in db1 db2; do
    mkdir -p "$work/$name/data" "$work/$name-volume"
    mount -t tmpfs -o size=600m,mode=755 none "$work/$name-volume"
    mount --bind "$work/$name-volume" "$work/$name/data"
done
live_cluster
begin_with_db1 1
sql db1 "INSERT INTO ledger SELECT generate_series(1, 100), 'db1', ''" app

has_rows() { [ "$(sql "$1" 'SELECT count(*) FROM ledger' app)" = 100 ]; } # name
boot_without_volume() { # name
    crash "$1" && umount "$work/$1/data" && start "$1" && await 20 grep -q volume_missing "$work/log/$1.log"
}
mount_volume() { mount --bind "$work/$1-volume" "$work/$1/data"; } # name

before=$(copies db2)
must 'a standby misses its volume' boot_without_volume db2
expect '... and writes nothing below the mount point' never 4 eval '[ -n "$(ls -A "$work/db2/data")" ]'
mount_volume db2
must 'it streams once the volume is there' await 45 whole 1
expect '... without a clone' [ "$(copies db2)" = "$before" ]

alone=$(grep -c '+sync-empty' "$work/log/db1.log" || :)
crash db2
must 'the primary goes on alone' await 30 eval '[ "$(grep -c +sync-empty "$work/log/db1.log")" -gt "$alone" ]'
must 'it misses its volume' boot_without_volume db1
mount_volume db1
must 'it serves once the volume is there' await 45 primary_is db1

echo 'copy_rate = 1' >>"$work/mesh/db2/node.conf"
start db2
begin_with_db1 1
must 'a clone is ordered' logged reinit.txt pgmesh_as db1 reinit db2
must 'it is under way' await 60 test -e "$work/db2/data/pgsql_tmp.pgmesh.new/backup_label"
crash db1 db2
start db2
must 'the old directory does not take over by itself' await 60 grep -q '+operator-needed' "$work/log/db2.log"
must 'an operator promotes it' logged failover.txt pgmesh_as db2 failover --to db2 --allow-data-loss --cluster live \
    --term "$(field db2 .term)"
expect '... with its rows' has_rows db2
