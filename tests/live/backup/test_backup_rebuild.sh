#!/usr/bin/env bash
# A new cluster finds its way through the timelines that restores have left, and a backup is not good without its WAL.
# DEEP
# LIMIT: 480
. "$(dirname "$0")/../lib.sh"
live_begin backup_rebuild
. "$(dirname "$0")/../pgbackrest.sh"
member db1 database fra
pgbackrest_configure db1
conf=$work/db1/pgbackrest.conf
sed -i 's/^start-fast=y$/&\ncompress-type=lz4\nrepo1-bundle=y/' "$conf"
options=("${with_pgbackrest[@]}" --durability async --set lease=3s)
live_cluster "${options[@]}" --set initdb_options=--wal-segsize=1

pay() { sql db1 "INSERT INTO ledger VALUES ($1)" app && sql db1 'SELECT clock_timestamp()'; } # number: prints the time
has_paid() { [ "$(sql db1 'SELECT id FROM ledger ORDER BY 1' app 2>/dev/null | xargs)" = "$*" ]; }
switch_wal() { sql db1 'SELECT txid_current(), pg_reload_conf(); SELECT pg_switch_wal()' >/dev/null; }
is_archived() { [ -z "$(find "$work/db1/data/pg_wal/archive_status" -name '*.ready')" ]; }
has_logged() { [ "$(grep -ac "$1" "$work/log/db1.log")" -ge "$2" ]; } # pattern, times
restore() { logged restore.txt pgmesh_as db1 restore --node "$work/mesh/db1/node.conf" --root-key "$work/mesh/root.key" --confirm live "$@"; }
rebuild() { # target, options of pgBackRest
    switch_wal
    await 30 is_archived
    crash db1
    rm -rf "$work/mesh" "$work"/db1/data* "$work"/db1/.s.PG*
    live_init --bootstrap restore --to "$1" --from="pgbackrest --stanza=orders --pg1-path=%d ${2:-} restore" "${options[@]}"
    start db1
}
by_time='--type=time "--target=%t"'

must 'a backup is taken' eval 'backrest stanza-create && switch_wal && backrest backup'
sql db1 'SELECT pg_sleep(1)' >/dev/null # pgBackRest compares whole seconds.
first=$(pay 1)
pay 2 >/dev/null
must 'and another, with a mistake' backrest backup
must 'a restore discards that one' restore --to "$first"
third=$(pay 3) fourth=$(pay 4) fifth=$(pay 5)
pay 6 >/dev/null

rebuild "$third" "$by_time"
must 'a rebuild passes over the discarded backup' await 60 eval 'has_paid 1 3 && settled 0'
expect 'a restore reaches what the rebuild has discarded' eval 'restore --to "$fourth" && has_paid 1 3 4'
rebuild "$fifth" "$by_time"
must 'so does another rebuild' await 60 has_paid 1 3 4 5
pay 7 >/dev/null
await 30 settled 0
must 'a backup of other data is undone' eval 'restore --to "$first" && backrest backup && restore --undo'
rebuild latest
must 'a rebuild to the end takes the newest timeline' await 60 eval 'has_paid 1 3 4 5 7 && settled 0'

# ---- an archive_command that succeeds in vain ----

fail_archive() { # segments
    chmod 0 "$work/repository"
    for _ in $(seq "$1"); do switch_wal; done
}
# Like ssh and sudo, the command does not pass the variable on.
must 'a backup is scheduled' logged schedule.txt pgmesh_as db1 backup schedule full --every 7d --now \
    --command 'env -u PGBACKREST_EXPIRE_AUTO pgbackrest --stanza=orders --type=full --repo1-retention-full=1 backup'
must 'and taken' await 60 has_logged backup_succeeded 1
expect 'it expires none from before the rebuild' [ "$(compgen -G "$work/repository/backup/orders/2*F" | wc -l)" -gt 1 ]

sed -i 's/^start-fast=y$/&\narchive-push-queue-max=6MiB/' "$conf"
fail_archive 2
must 'archiving fails' await 20 eval '[ "$(sql db1 "SELECT failed_count FROM pg_stat_archiver")" -ge 3 ]'
chmod 755 "$work/repository"
switch_wal
expect 'WAL that is only late costs no backup' never 12 has_logged 'no longer counts' 1

fail_archive 2
expect 'nor does a repository that is down' never 12 has_logged 'no longer counts' 1
fail_archive 10
must 'pgBackRest drops WAL' await 30 grep -qa 'dropped WAL' "$work/mesh/db1/state/postgresql.log"
must 'which withdraws the backup, before the repository is back' await 60 has_logged 'no longer counts' 1
chmod 755 "$work/repository"
switch_wal
must '... and repeats it' await 120 has_logged backup_succeeded 2

rm -r "$work"/repository/{archive,backup}
must 'the repository is created anew' eval 'backrest stanza-create && switch_wal'
must 'which does the same' await 120 has_logged backup_succeeded 3

sql db1 "ALTER SYSTEM SET archive_command = '/bin/true'"
switch_wal
expect 'no backup is good if archive_command does nothing' await 40 eval '[ "$(field db1 .backup.none_good)" = true ]'
sql db1 'ALTER SYSTEM RESET archive_command'
switch_wal
expect 'until it archives again' await 60 has_logged backup_succeeded 4

must 'an unscheduled backup expires the others' eval 'restore --to latest && backrest --type=full --repo1-retention-full=1 backup'
must 'the restore is undone' restore --undo
expect 'pgmesh takes a new one' await 60 has_logged backup_succeeded 5

# The primary looks at its archive every five seconds.
sql db1 "ALTER SYSTEM SET archive_command = 'true'"
switch_wal
switch_wal
sql db1 'SELECT pg_sleep(6)' >/dev/null
sql db1 'ALTER SYSTEM RESET archive_command'
switch_wal
expect 'as it does after a few seconds without an archive' await 60 has_logged backup_succeeded 6

must 'the server stops' stop db1
rm -r "$work"/repository/{archive,backup}
must 'the repository is created anew meanwhile' backrest --no-online stanza-create
start db1
must 'the server is back' await 60 settled 0
expect 'that is noticed too' await 90 eval 'switch_wal && has_logged backup_succeeded 7'
exit "$failed"
