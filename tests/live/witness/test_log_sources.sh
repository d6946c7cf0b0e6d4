#!/usr/bin/env bash
# A standby returns through the witness log. A log that would fill is trimmed to what the archive lacks, but only for a
# standby that has read the archive, which then takes over with both.
# LIMIT: 300
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../witness.sh"
live_begin log_sources
archive=$work/archive
install -d -o postgres "$archive" "$work/dropped" "$work/store"
keeping_members 8MB
live_cluster --durability strict --set lease=2s --set initdb_options=--wal-segsize=1 --set pg.archive_mode=on \
    --set pg.max_slot_wal_keep_size=4MB --set pg.wal_keep_size=2MB --set pg.max_wal_size=16MB --set pg.min_wal_size=4MB \
    --set 'pg_hba=local replication postgres peer' --set switchover_timeout=5s \
    --set "pg.restore_command=test -e $work/readable && test -e standby.signal -o ! -e $work/only-standbys && cp $archive/%f %p" \
    --set "pg.archive_command=test -e $work/drops && cp %p $work/dropped/%f || cmp -s %p $archive/%f || { cp %p $archive/\$\$ && mv $archive/\$\$ $archive/%f; }"
must 'a whole cluster lists the witness' await 90 is_protected
writer_start app --every-ms 50
before=$(copies "$standby")
write_megabytes() { # how many
    for _ in $(seq "$1"); do
        sql "$leader" "SET synchronous_commit = local; SELECT pg_logical_emit_message(true, 'test', repeat('x', 1000000))" >/dev/null
        await 20 not compgen -G "$work/$leader/data/pg_wal/archive_status/*.ready" >/dev/null
    done
}
outrun() {
    sql "$leader" "SET synchronous_commit = local; SELECT pg_logical_emit_message(true, 'x', 'y'), pg_switch_wal()" >/dev/null
    sql "$leader" CHECKPOINT
    [ ! -e "$work/$leader/data/pg_wal/$needed" ]
}
has_logged() { grep -aq " $1 " "$work/log/$standby.log"; } # event
is_full() { says 'log is full' pgmesh_as "$leader" status; }
has_backup() { [ "$(field "$1" .witness_log.has_backup)" = true ]; } # server

crash "$standby"
needed=$(sql "$leader" 'SELECT pg_walfile_name(pg_current_wal_lsn())')
must 'the witness stands in' await 20 witness_is_alone "$leader"
must 'the primary removes WAL that the standby lacks' await 60 outrun
start "$standby"
must 'the standby returns' await 60 is_protected
expect '... through the log' has_logged wal_copied
expect '... without a clone' [ "$(copies "$standby")" = "$before" ]
expect '... and without the archive' not has_logged archive_reading

crash "$standby"
must 'the witness stands in again' await 20 witness_is_alone "$leader"
write_megabytes 10
expect 'for a standby that cannot read the archive, the log fills' await 20 is_full
expect '... and is not trimmed' never 2 not is_full
touch "$work/readable"
start "$standby"
must 'the standby returns again' await 90 is_protected
write_megabytes 2
must 'it shows that it can read the archive' await 30 has_logged archive_readable
must 'a backup is scheduled' logged backup.txt pgmesh_as "$leader" backup schedule full --every 7d --now \
    --command "while test -e $work/held; do sleep 0.2; done; $PG_BIN/pg_basebackup -c fast -N -D $work/store/\$\$"
must 'the standby knows that it is good' await 60 has_backup "$standby"
must 'the witness is relieved' await 30 is_at_rest
expect 'the primary shows it too, for the day when it is the one that leaves' await 30 grep -aq archive_readable "$work/log/$leader.log"

stop "$standby"
must 'the witness stands in a third time' await 20 witness_is_alone "$leader"
touch "$work/drops" "$work/held" # A new backup would replace the standby as the base of the full log.
write_megabytes 2
rm "$work/drops"
write_megabytes 8
expect 'WAL that archive_command has dropped stays in the log' eval 'await 20 is_full && never 2 not is_full'
must '... and withdraws the backup' await 30 not has_backup "$leader"
mv "$work"/dropped/* "$archive"
must 'once the archive has it, writes go on' writes_go_on 30
rm "$work/held"
must 'the backup is repeated' await 60 has_backup "$leader"
replace_agent() {
    local agent
    agent=$(agent_of "$leader")
    kill -HUP "$(guard_of "$leader")"
    must "the primary's agent is replaced" await 20 has_other_agent "$leader" "$agent"
}
stop wit1
replace_agent
start wit1
must 'writes go on after both have restarted' writes_go_on 30
write_tenfold() {
    for _ in $(seq 10); do
        write_megabytes 7
        sql "$leader" CHECKPOINT
        writes_go_on || return 1
    done
}
must 'writes go on through ten times the size of the log' write_tenfold
expect 'the forecast says that it now depends on the archive' await 20 says 'unless WAL that it needs has expired' pgmesh_as wit1 status

# A new agent checks the archive at once.
mkdir "$work/expired"
find "$archive" -name '????????????????????????' | sort | head -n -20 | xargs mv -t "$work/expired"
replace_agent
expect 'WAL that has expired is noticed' await 30 says "WAL that $standby needs has expired" pgmesh_as wit1 status
expect '... and no takeover is promised' answers_without wit1 'must return first' status
expect '... but writes go on' writes_go_on
mv "$work"/expired/* "$archive"
replace_agent
must 'with that WAL, the promise is back' await 30 says 'must return first' pgmesh_as wit1 status

crash "$leader"
rm "$work/readable"
start "$standby"
reason="$standby must first replay.*restore_command or the archive"
expect 'while the archive is down, the status names it' await 40 says "$reason" pgmesh_as wit1 status
expect '... and so does a failover' await 30 refuses "$reason" pgmesh_as "$standby" failover --to "$standby"
touch "$work/only-standbys" "$work/readable"
must 'the standby then takes over by itself' await 60 primary_is "$standby"
expect '... and commits without fetching that WAL again' writes_go_on
expect '... through the archive and the log' grep -aq 'archive_reading.*witness log begins' "$work/log/$standby.log"
expect '... with every acknowledged row' has_every_row "$standby"
expect '... and was never cloned' [ "$(copies "$standby")" = "$before" ]
