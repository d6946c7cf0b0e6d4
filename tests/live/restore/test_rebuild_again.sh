#!/usr/bin/env bash
# After a failure, a rebuild with pgBackRest fetches a backup again, although the first fetch has filled a tablespace's location.
# It removes nothing that it has not made. A warning of pgBackRest and an unrelated option do not change its choice.
. "$(dirname "$0")/../lib.sh"
live_begin rebuild_again
. "$(dirname "$0")/../pgbackrest.sh"
member db1 database fra
pgbackrest_configure db1
sed -i 's/^start-fast=y$/&\ncompress-type=lz4\njob-retry=0\nrepo1-bundle=y\nrepo1-bundle-limit=128KiB\nmisspelled=y/' "$work/db1/pgbackrest.conf"
options=("${with_pgbackrest[@]}" --durability async --set lease=3s)
live_cluster "${options[@]}" --set initdb_options=--wal-segsize=1

space=$work/space
switch_wal() { sql db1 'SELECT pg_walfile_name(pg_switch_wal()) FROM txid_current(), pg_reload_conf()'; }
is_archived() { [ -z "$(find "$work/db1/data/pg_wal/archive_status" -name '*.ready')" ]; }
has_rows() { [ "$(sql db1 'SELECT count(*) FROM big' app 2>/dev/null)" = 100001 ]; }
is_cleared() { [ -z "$(ls -A "$space")" ]; }
has_failed() { grep -qa "goal_failed.*$1" "$work/log/db1.log"; } # reason
rebuild() { # target, options of pgBackRest
    crash db1
    rm -rf "$work/mesh" "$work"/db1/data* "$work"/db1/.s.PG*
    : >"$work/log/db1.log"
    live_init --bootstrap restore --to "$1" --from="pgbackrest --stanza=orders --pg1-path=%d $2 restore" "${options[@]}"
    start db1
}

install -d -o postgres "$space"
sql db1 "CREATE TABLESPACE fast LOCATION '$space'"
sql db1 'CREATE TABLE big TABLESPACE fast AS SELECT generate_series(1, 100000); CREATE TABLE item AS SELECT generate_series(1, 20000)' app
file=$(sql db1 "SELECT pg_relation_filepath('item')" app)
must 'two backups are taken' eval 'backrest stanza-create && switch_wal >/dev/null && backrest --type=full backup && backrest --type=full backup'
sql db1 'SELECT pg_sleep(1); INSERT INTO big VALUES (0)' app >/dev/null # pgBackRest compares whole seconds.
moment=$(sql db1 'SELECT clock_timestamp()')
sql db1 'INSERT INTO item VALUES (0)' app
switch_wal >/dev/null
must 'all is archived' await 30 is_archived
printf 'DAMAGED!DAMAGED!' | dd of="$work/repository/backup/orders/latest/pg_data/$file.lz4" bs=1 seek=5000 conv=notrunc status=none

crash db1
files=$(find "$space" | sort)
rebuild latest ''
must 'a location that still has files is refused' await 60 has_failed 'contains files'
expect '... and they all stay' [ "$(find "$space" | sort)" = "$files" ]

crash db1
rm -r "${space:?}"/*
rebuild "$(date -u '+%F %T+00')" '--archive-mode=preserve --type=time "--target=%t"'
must 'the older backup is fetched, and the target is beyond the archive' await 40 has_failed 'does not reach the recovery target'
sed -i "s/^restore_to.*/restore_to = '$moment'/" "$work/mesh/db1/node.conf"
kill -HUP "$(guard_of db1)"
expect 'the corrected target is reached without a cleanup' await 90 has_rows

crash db1
rm -r "${space:?}"/*
rebuild latest '--target-timeline=current'
must 'with a timeline of its own, the command fetches the damaged backup' await 40 has_failed 'exited with status'
expect '... and its tablespace is removed too' await 20 is_cleared
exit "$failed"
