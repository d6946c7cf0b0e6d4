#!/usr/bin/env bash
# LONG
# LIMIT: 400
# What depends on the old data survives an upgrade from 17 to 18: logical slots, subscriptions, statistics, copy_command and older backups.
# The dry run refuses what would fail after writes have stopped.
PG_BIN=/opt/pg17/bin
if [ ! -x "$PG_BIN/postgres" ] && ! PG_BIN=$("$(dirname "$0")/../../postgresql.sh" 17); then
    printf 'ok major_upgrade_extras # SKIP %s\n' "$PG_BIN"
    exit 0
fi
. "$(dirname "$0")/../lib.sh"
live_begin major_upgrade_extras
if ! side_by_side 18; then
    printf 'ok major_upgrade_extras # SKIP %s\n' "$SKIP"
    exit 0
fi
archive=$work/archive backup=$work/archive/base
install -d -o postgres "$archive"
member db1 database fra
member db2 database ams
member wit1 witness lux
live_cluster --durability strict --set pg.wal_level=logical --set pg.autovacuum=off --set pg.max_replication_slots=20 \
    --set 'pg_hba=local replication postgres peer' --set pg.archive_mode=on \
    --set "pg.archive_command=cp %p $archive/%f && true pgbackrest --stanza=orders"
begin_with_db1 1
sql db1 'CREATE TABLE t AS SELECT generate_series(1, 1000) n; ANALYZE t; CREATE PUBLICATION everything FOR TABLE t' app
must 'a base backup is taken' as_postgres "$PG_BIN/pg_basebackup" -h "$work/db1" -U postgres -D "$backup" -c fast -N
echo "copy_command = 'cp -a $backup/. \"\$PGMESH_COPY_DATA\"'" >>"$work/mesh/db2/node.conf"
stop db2 && start db2
begin_with_db1 1
for i in $(seq 11); do
    sql db1 "CREATE SUBSCRIPTION s$i CONNECTION 'host=/nonexistent' PUBLICATION p WITH (connect = false)" 2>/dev/null
done
sql db1 "SELECT pg_replication_origin_advance('pg_' || oid, '1/0') FROM pg_subscription" >/dev/null
sql db1 "SELECT pg_create_logical_replication_slot('cdc', 'pgoutput'), pg_create_physical_replication_slot('tape')" app >/dev/null
sql db1 'CREATE TABLE pages (t char(900)) WITH (fillfactor = 10); INSERT INTO pages SELECT generate_series(1, 2100); DROP TABLE pages'

upgrade() { logged "upgrade-$1.txt" pgmesh_as db1 upgrade --node "$work/mesh/db1/node.conf" --to 18 "${@:2}"; } # log, options
says() { grep -qF -- "$2" "$work/log/upgrade-$1.txt"; }                                                         # log, words
consume() { # prints the number of inserts
    sql db1 "SELECT count(*) FROM pg_logical_slot_get_binary_changes('cdc', NULL, NULL, 'proto_version', '1',
        'publication_names', 'everything') WHERE get_byte(data, 0) = ascii('I')" app
}

sql db1 'INSERT INTO t VALUES (1001)' app
expect 'the dry run refuses a slot with unconsumed changes' not upgrade slot --dry-run
expect '... by name' says slot 'no consumer: cdc'
expect '... and has consumed nothing' [ "$(consume)" = 1 ]

# PostgreSQL 18 has no such column, which pg_upgrade --check does not notice.
sql db1 'CREATE VIEW syncs AS SELECT wal_sync FROM pg_stat_wal'
expect 'the dry run refuses a schema that the new version rejects' not upgrade view --dry-run
expect '... and names the object' says view '(VIEW syncs postgres)'
expect '... and the logs are kept' grep -q wal_sync "$work/mesh/db1/state/upgrade-logs/rehearsal.log"
sql db1 'DROP VIEW syncs'

expect 'cache warming leaves the idle slot nothing to consume' await 60 grep -q 'warm_failed.*no consumer' "$work/log/db1.log"
sql db1 'CREATE TABLE seen AS SELECT 1' app
consume >/dev/null
must 'the cluster is upgraded' upgrade made --root-key "$work/mesh/root.key"
expect "pgBackRest's stanza is named" says made 'pgbackrest --stanza=orders stanza-upgrade'
expect 'so is the physical slot that is lost' says made 'physical replication slots: tape'
expect "pg_upgrade's logs are kept" test -s "$work/mesh/db1/state/upgrade-logs/pg_upgrade_internal.log"
must 'the standby returns in spite of copy_command' await 120 settled 1
sql db1 'INSERT INTO t VALUES (1002)' app
expect 'the slot delivers what is written after the upgrade' [ "$(consume)" = 1 ]
expect 'the subscriptions have their positions' [ "$(sql db1 'SELECT count(*) FROM pg_replication_origin_status')" = 11 ]
expect 'the statistics were analyzed once, not in coarse stages' \
    [ "$(sql db1 "SELECT analyze_count FROM pg_stat_user_tables WHERE relname = 't'" app)" = 1 ]

must 'a switchover archives the history of the upgrade' logged switchover.txt pgmesh_as db1 switchover --to db2
must '... and its own' await 60 eval '[ "$(find "$archive" -maxdepth 1 -name "*.history" | wc -l)" -ge 2 ]'
stop db1 db2 wit1
for moved in mesh db1/data db2/data; do mv "$work/$moved" "$work/$moved.before"; done
must 'a cluster is made from the old backup' live_init --bootstrap restore --from "$backup" --to latest --primary db1 \
    --set pg.wal_level=logical --set pg.max_replication_slots=20 --set "pg.restore_command=cp $archive/%f %p"
start_all
restored() { [ "$(sql db1 'SELECT max(n) FROM t, seen' app 2>/dev/null)" = 1001 ]; }
expect 'it has everything up to the upgrade' await 60 restored
