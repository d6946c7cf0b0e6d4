#!/usr/bin/env bash
# An upgrade leaves no backlog unarchived. A rollback tests the present settings, keeps them, and survives a failed first start.
# DEEP
# LIMIT: 360
. "$(dirname "$0")/../lib.sh"
live_begin upgrade_settings
if ! side_by_side 18; then
    printf 'ok upgrade_settings # SKIP %s\n' "$SKIP"
    exit 0
fi
member db1 database fra
member db2 database ams
member wit1 witness lux
install -d -o postgres "$work/archive"
live_cluster --primary db1 --set lease=3s --set initdb_options=--wal-segsize=1 --set pg.archive_mode=on \
    --set "pg.archive_command=test ! -e $work/slow || sleep 5; cp %p $work/archive/%f"
begin_with_db1 1

upgrade() { pgmesh_as db1 upgrade --node "$work/mesh/db1/node.conf" --root-key "$work/mesh/root.key" "$@"; }
runs() { [ "$(cat "$work/db1/data/PG_VERSION")" = "$1" ] && whole 1; } # version

touch "$work/slow"
for _ in {1..30}; do last=$(sql db1 'INSERT INTO ledger VALUES (1); SELECT pg_walfile_name(pg_switch_wal())' app); done
logged upgrade.txt upgrade --to "$PG_NEW" &
upgrading=$!
expect 'the upgrade waits for the archive' await 60 grep -qs 'WAL files to be archived' "$work/log/upgrade.txt"
rm "$work/slow"
must '... and then succeeds' wait "$upgrading"
expect '... with the backlog archived' test -e "$work/archive/$last"
must 'the standby follows' await 60 runs "$PG_NEW"

for name in db1 db2; do
    sql "$name" 'ALTER SYSTEM SET autovacuum_worker_slots = 20'
    expect "a rollback is refused for a new parameter on $name" refuses autovacuum_worker_slots upgrade --back --confirm live
    sql "$name" 'ALTER SYSTEM RESET autovacuum_worker_slots'
done
expect 'a wrong confirmation leaves no job' eval 'refuses "does not match" upgrade --back --confirm other && has_no_job db1'

sql db1 "ALTER SYSTEM SET work_mem = '44MB'"
echo 'host all former 10.0.0.0/8 trust' >>"$work/db1/data.old/pg_hba.conf"
as_postgres truncate -s 2M "$work/db1/data.old/dump"

# The server cannot start while a directory has the place of this file.
as_postgres sh -c 'rm -f "$1" && mkdir "$1"' sh "$work/db1/data.old/postmaster.opts"
logged back.txt upgrade --back --confirm live &
upgrading=$!
must 'the first start after the rollback fails' await 60 says 'db1 is giving up its lease' pgmesh_as db1 status
rmdir "$work/db1/data/postmaster.opts"
must 'the repaired server starts' await 90 runs "$PG_OLD"
expect 'the rollback succeeds' wait "$upgrading"
expect '... with the present settings' [ "$(sql db1 'SHOW work_mem')" = 44MB ]
expect '... without a rule that was removed' not grep -q former "$work/db1/data/pg_hba.conf"
expect '... and without losing a file' test -e "$work"/db1/data.saved/*/files/dump
exit "$failed"
