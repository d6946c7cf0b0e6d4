#!/usr/bin/env bash
# A test restore withdraws the backups that contain or need what it found damaged, and no others. It reads one repository alone.
# DEEP
# LIMIT: 480
. "$(dirname "$0")/../lib.sh"
live_begin backup_affected
. "$(dirname "$0")/../pgbackrest.sh"
member db1 database fra
member db2 database ams
member wit1 witness lux
mkdir "$work/db2" && mount -t tmpfs -o size=1g,mode=755 none "$work/db2" # A test restore crawls on a busy disk.
pgbackrest_configure db1 db2
install -d -o postgres "$work/offsite" "$work/by-hand"
repository_options="compress-type=lz4\njob-retry=0\nrepo1-bundle=y\nrepo1-bundle-limit=128KiB\nrepo1-retention-full=1\nrepo2-path=$work/offsite\nrepo2-bundle=y"
sed -i "s|^start-fast=y\$|&\n$repository_options|" "$work"/db[12]/pgbackrest.conf
pgbackrest_blind db1 2
live_cluster "${with_pgbackrest[@]}" --primary db1 --set lease=2s --set initdb_options=--wal-segsize=1
begin_with_db1 1
must 'the stanza is created' backrest stanza-create
sql db1 'SELECT pg_reload_conf()' >/dev/null # This wakes the archiver.

declare -A arguments=([full]=--type=full [diff]=--type=diff [offsite]='--repo=2 --type=full')
schedule() { logged schedule.txt pgmesh_as db1 backup schedule "$1" --cron '0 2 29 2 *' --command "pgbackrest --stanza=orders ${arguments[$1]} backup" "${@:2}"; }
count() { cat "$work"/log/db?.log | grep -acE "$1" || :; }
has_counted() { [ "$(count "$1")" = "$2" ]; } # pattern, number
withdrawals() { for name in full diff offsite; do count "\"$name\" no longer counts"; done | xargs; }
all_are_good() { [ "$(field db1 '[.backup.schedules[] | select(.last_success and .last_run.state == "succeeded")] | length')" = 3 ]; }
make_table() { # name: prints its file
    sql db1 "CREATE TABLE $1 WITH (autovacuum_enabled = off) AS SELECT generate_series(1, 20000)" app
    sql db1 "VACUUM (FREEZE) $1" app && sql db1 CHECKPOINT
    sql db1 "SELECT pg_relation_filepath('$1') FROM pg_sleep(2)" app # pgBackRest copies a file again if it changed in the second of a backup.
}
damage() { for file; do printf 'DAMAGED!DAMAGED!' | dd of="$file" bs=1 seek=5000 conv=notrunc status=none; done; }
fail_test() { # schedule, failures so far
    schedule "$1" --test-every 2s --test-rate 500MB && await 120 has_counted restore_test_failed "$2" && schedule "$1"
}

early=$(make_table early)
must 'a full backup is taken' eval 'schedule full --now && await 90 has_counted backup_succeeded 1'
first=$(readlink "$work/repository/backup/orders/latest")
late=$(make_table late)
must 'a differential one' eval 'schedule diff --now && await 90 has_counted backup_succeeded 2'
must 'and one off site' eval 'schedule offsite --now && await 90 has_counted backup_succeeded 3'

segments=()
for _ in 1 2 3 4; do segments+=("$(sql db1 'INSERT INTO ledger VALUES (1); SELECT pg_walfile_name(pg_switch_wal())' app)"); done
must 'later WAL is archived' backrest check
find "$work/offsite" -name "${segments[1]}-*" -delete
must 'the first repository does not make up for WAL that is missing off site' fail_test offsite 1
expect '... which costs only that backup' eval 'await 90 has_counted backup_succeeded 4 && [ "$(withdrawals)" = "0 0 1" ]'

damage "$work"/repository/backup/orders/*D/pg_data/"$late".lz4
must 'a test finds damage in the differential backup' fail_test diff 2
expect '... which leaves the full one good' eval 'await 90 has_counted backup_succeeded 5 && [ "$(withdrawals)" = "0 1 1" ]'
expect '... and is replaced by another differential one' eval '[[ $(readlink "$work/repository/backup/orders/latest") = "$first"_*D ]]'
must 'which is proven' eval 'schedule diff --test-every 2s --test-rate 500MB && await 120 not has_counted restore_test_succeeded 0 && schedule diff'

damage "$work/repository/backup/orders/$first/pg_data/$early.lz4"
must 'a test of it finds damage in the full backup' fail_test diff 3
expect '... which costs both' await 20 eval '[ "$(withdrawals)" = "1 2 1" ]'
must 'both are replaced' eval 'await 120 has_counted backup_succeeded 7 && await 20 all_are_good'
expect '... by backups that can be restored' backrest --repo=1 --pg1-path="$work/by-hand" restore
expect '... and that expire nothing' test -d "$work/repository/backup/orders/$first"
exit "$failed"
