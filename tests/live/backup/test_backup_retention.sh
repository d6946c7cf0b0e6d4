#!/usr/bin/env bash
# After a test restore has found a bad page, pgBackRest expires nothing until a backup is proven. WAL that it drops in a burst
# withdraws the backups, although archiving never fails.
# DEEP
# LIMIT: 400
. "$(dirname "$0")/../lib.sh"
live_begin backup_retention
. "$(dirname "$0")/../pgbackrest.sh"
. "$(dirname "$0")/../archive.sh"
member db1 database fra
member db2 database ams
member wit1 witness lux
mkdir "$work/db2" && mount -t tmpfs -o size=1g,mode=755 none "$work/db2" # A test restore crawls on a busy disk.
pgbackrest_configure db1 db2
sed -i 's/^start-fast=y$/&\ncompress-type=lz4\nrepo1-bundle=y\nrepo1-retention-full=2/' "$work"/db[12]/pgbackrest.conf
live_cluster "${with_pgbackrest[@]}" --primary db1 --set lease=3s --set initdb_options=--wal-segsize=1
begin_with_db1 1
must 'the stanza is created' backrest stanza-create
sql db1 'SELECT pg_reload_conf()' >/dev/null # This wakes the archiver.

schedule() { logged schedule.txt pgmesh_as db1 backup schedule "$1" --cron '0 2 29 2 *' --command "pgbackrest --stanza=orders --type=$1 backup" "${@:2}"; }
run() { logged schedule.txt pgmesh_as db1 backup run "$1"; } # schedule
has_logged() { [ "$(cat "$work"/log/db?.log | grep -acE "$1")" -ge "$2" ]; } # pattern, times
has_taken() { await 90 has_logged backup_succeeded "$1"; } # number
is_archived() { await 60 not compgen -G "$work/db1/data/pg_wal/archive_status/*.ready" >/dev/null; }
has_dropped() { grep -qa 'dropped WAL' "$work/mesh/db1/state/postgresql.log"; }
write_megabytes() { sql db1 "SET synchronous_commit = local; SELECT pg_logical_emit_message(true, 'test', repeat('x', $1 << 20))" >/dev/null; }

# ---- a bad page

sql db1 'CREATE TABLE payment WITH (autovacuum_enabled = off) AS SELECT generate_series(1, 20000)' app
must 'a sound backup is taken' eval 'schedule full --now && has_taken 1'
sound=$work/repository/backup/orders/$(readlink "$work/repository/backup/orders/latest")
printf 'DAMAGED!' | dd of="$work/db1/data/$(sql db1 "SELECT pg_relation_filepath('payment')" app)" bs=1 seek=45000 conv=notrunc status=none
must 'the next one has a bad page' eval 'run full && has_taken 2'
must 'a test finds that' eval 'schedule full --test-every 7d --test-rate 500MB && await 120 has_logged "block 5 of the restored file" 1'
must 'the backup is repeated' has_taken 3
must 'a differential backup follows' eval 'schedule diff --now && has_taken 4'
expect '... which leaves the sound one' test -d "$sound"

sql db1 'DROP TABLE payment' app
must 'a backup without that page is taken' eval 'run full && has_taken 5'
must '... and proven' eval 'schedule full --test-every 2s --test-rate 500MB && await 120 has_logged restore_test_succeeded 1'
must 'the primary knows that' await 20 eval '[ -n "$(field db1 ".backup.schedules[1].restore_test.last_success.finished_at")" ]'
must 'the next backup is taken' eval 'run diff && await 90 has_logged "\"diff\" succeeded" 2'
expect '... and expires as usual' not test -d "$sound"

# ---- a burst of WAL

must 'one schedule without tests is left' eval 'schedule full && logged schedule.txt pgmesh_as db1 backup unschedule diff'
withdrawn=$(cat "$work"/log/db?.log | grep -ac 'no longer counts')
sed -i 's/^start-fast=y$/&\narchive-push-queue-max=8MiB/' "$work/db1/pgbackrest.conf"
for _ in 1 2 3 4; do write_megabytes 4 && is_archived; done
must 'short bursts are archived' not has_dropped
expect '... and cost no backup' never 12 has_logged 'no longer counts' $((withdrawn + 1))

write_megabytes 6 && is_archived
write_megabytes 30
must 'a long one is dropped' await 30 has_dropped
must '... which withdraws the backup' await 40 has_logged 'no longer counts: the archive may have a gap' 1
expect '... and repeats it' await 90 eval '[ -n "$(field db1 .backup.last_success.finished_at)" ]'
exit "$failed"
