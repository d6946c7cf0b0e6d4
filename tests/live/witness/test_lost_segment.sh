#!/usr/bin/env bash
# A segment that the primary cannot fetch back withdraws the backup, but only if the archive has later ones. The repeated backup
# is a base again, without an operator.
# DEEP
# LIMIT: 300
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../witness.sh"
live_begin lost_segment
archive=$work/archive
install -d -o postgres "$archive" "$work/store"
keeping_members 16MB
live_cluster --durability strict --set lease=3s --set initdb_options=--wal-segsize=1 --set pg.archive_mode=on \
    --set 'pg_hba=local replication postgres peer' --set "pg.restore_command=test ! -e $work/down && cp $archive/%f %p" \
    --set "pg.archive_command=test -e $work/drops || { cp %p $archive/\$\$ && mv $archive/\$\$ $archive/%f; }"
must 'a whole cluster lists the witness' await 90 is_protected
writer_start app --every-ms 50

write_megabytes() { # how many
    sql "$leader" "SET synchronous_commit = local; SELECT pg_logical_emit_message(true, 'test', repeat('x', $1 << 20))" >/dev/null
    await 20 not compgen -G "$work/$leader/data/pg_wal/archive_status/*.ready" >/dev/null
}
drop_segment() { touch "$work/drops" && write_megabytes 1 && rm "$work/drops"; }
has_logged() { [ "$(grep -ac "$1" "$work/log/$leader.log")" -ge "$2" ]; } # pattern, times
has_backup() { [ "$(field "$leader" .witness_log.has_backup)" = true ]; }

must 'a backup is scheduled' logged backup.txt pgmesh_as "$leader" backup schedule full --every 7d --now \
    --command "$PG_BIN/pg_basebackup -c fast -N -D $work/store/\$\$"
must 'it is a base' await 60 has_backup
stop "$standby"
must 'the witness stands in' await 20 witness_is_alone "$leader"

touch "$work/down"
write_megabytes 3
must 'the primary cannot fetch WAL back' await 30 has_logged 'could not fetch segment' 1
expect 'an archive that is down costs no backup' never 12 has_logged 'no longer counts' 1
rm "$work/down"
expect '... nor does its return' never 12 has_logged 'no longer counts' 1

# The standby returns before the archive has a later segment, and the log then forgets the dropped one.
drop_segment
must 'a dropped segment cannot be fetched' await 30 has_logged 'could not fetch segment' 2
touch "$work/down"
start "$standby"
must 'the standby returns' await 90 is_at_rest
rm "$work/down"
write_megabytes 2
must 'the backup is withdrawn all the same' await 40 has_logged 'no longer counts' 1
must '... and repeated' await 60 eval 'has_logged backup_succeeded 2 && has_backup'

stop "$standby"
must 'the witness stands in again' await 20 witness_is_alone "$leader"
drop_segment
write_megabytes 2
must 'another loss withdraws the new backup' await 40 has_logged 'no longer counts' 2
expect '... while writes go on' writes_go_on
must '... and it is repeated' await 60 eval 'has_logged backup_succeeded 3 && has_backup'
for _ in $(seq 8); do write_megabytes 2; done
expect 'that backup leads the full log past the loss' writes_go_on 40

drop_segment
write_megabytes 2
must 'a loss withdraws a backup that is the base' await 60 has_logged 'no longer counts' 3
must '... and the next one takes its place' await 60 eval 'has_logged backup_succeeded 4 && has_backup'
expect '... so that writes go on' writes_go_on 40
expect '... with every acknowledged row' has_every_row "$leader"
exit "$failed"
