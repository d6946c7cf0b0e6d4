#!/usr/bin/env bash
# A pgBackRest backup is disproved if it is gone or its WAL is damaged, but not if the repository cannot be read.
# DEEP
# LIMIT: 420
. "$(dirname "$0")/../lib.sh"
live_begin backup_damaged
. "$(dirname "$0")/../pgbackrest.sh"
member db1 database fra
member db2 database ams
member wit1 witness lux
pgbackrest_configure db1 db2
sed -i 's/^start-fast=y$/&\ncompress-type=lz4\nrepo1-bundle=y/' "$work"/db[12]/pgbackrest.conf
pgbackrest_blind db1 1
live_cluster --set lease=2s --set initdb_options=--wal-segsize=1 "${with_pgbackrest[@]}"
begin_with_db1 1

backups=$work/repository/backup/orders report=$work/mesh/db2/state/restore_test.log label=''
# The command works only once, so that no new backup replaces a disproved one.
schedule() {
    logged schedule.txt pgmesh_as db1 backup schedule "$label" --cron '0 2 29 2 *' \
        --command "mkdir $work/repository/$label && pgbackrest --stanza=orders --type=full backup" "$@"
}
has_logged() { grep -qE "$2.*\"$label\"" "$work/log/$1.log"; } # server, event
back_up() { # name of the schedule
    [ -z "$label" ] || logged schedule.txt pgmesh_as db1 backup unschedule "$label"
    label=$1
    must 'a backup is taken' eval 'schedule --now && await 60 has_logged db1 backup_succeeded'
}
test_exits_with() { # status
    schedule --test-every 7d --test-rate 500MB && await 120 has_logged db2 'restore_test_(failed|succeeded)' || return
    sed -n 's/^error/# &/p' "$report"
    [ "$(cat "${report%log}status")" = "$1" ]
}
switch_wal() { sql db1 'INSERT INTO ledger VALUES (1); SELECT pg_walfile_name(pg_switch_wal())' app; }

must 'the stanza is created' backrest stanza-create
back_up closed
chmod 0 "$backups"
expect 'an unreadable repository only fails the test' test_exits_with 1
chmod 750 "$backups"

back_up wal
damaged=$(switch_wal)
switch_wal >/dev/null
must 'later WAL is archived' backrest check
truncate -s 100 "$work"/repository/archive/orders/*/*/"$damaged"-*
expect 'a damaged segment disproves the backup' test_exits_with 3

back_up expired
must 'it expires' backrest expire --set="$(readlink "$backups/latest")"
sql db1 'SELECT pg_sleep(2)' >/dev/null # Backups are told apart by their times, with this much slack.
must 'a later one is taken' backrest --type=full backup
expect 'no other backup stands in for it' eval 'test_exits_with 3 && grep -q "no longer in the repository" "$report"'

back_up removed
rm -r "${backups:?}/$(readlink "$backups/latest")"
expect 'a backup whose files are gone is disproved' test_exits_with 3

back_up history
must 'a new timeline begins' logged moved.txt pgmesh_as db1 switchover --to db2
begin_with_db1 1
switch_wal >/dev/null
must 'its WAL is archived' await 60 backrest check
must 'the primary will not archive the history again' await 60 test -e "$work/db1/data/pg_wal/archive_status/00000002.history.done"
rm "$work"/repository/archive/orders/*/00000002.history
expect 'a missing history file disproves the backup' eval 'test_exits_with 3 && grep -q "could not fetch 00000002.history" "$report"'
exit "$failed"
