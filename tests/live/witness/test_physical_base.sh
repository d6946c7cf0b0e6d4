#!/usr/bin/env bash
# A backup is a base for the witness log only if PostgreSQL saw a base backup, on a standby too. A clone is none. Backups that an
# older version has recorded are examined at once. A standby is a base even if it left before keep_wal was turned on, and is not replaced
# while it is the only one.
# LIMIT: 240
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../witness.sh"
live_begin physical_base
store=$work/store
install -d -o postgres "$store"
keeping_members 0
live_cluster --durability strict --set lease=2s --set initdb_options=--wal-segsize=1 --set 'pg_hba=local replication postgres peer' \
    --set pg.archive_mode=on --set "pg.archive_command=cp %p $store/%f"
leader=$(primary)
standby=$(other_than "$leader")
writer_start app --every-ms 50

crash "$standby"
sed -i 's/^keep_wal.*/keep_wal = 64MB/' "$work/mesh/wit1/node.conf"
kill -HUP "$(guard_of wit1)"
must 'a log that is turned on without the standby acknowledges commits' await 30 witness_is_alone "$leader"
must '... and writes go on' writes_go_on

replace_standby() {
    pgmesh_as "$leader" member replace "$standby" --root-key "$work/mesh/root.key" --like "$work/mesh/$leader" --out "$work/successor"
}
is_missed() { [ "$(field "$leader" ".members[] | select(.name == \"$standby\") | .heard_ms > 2500")" = true ]; }
must 'the standby has been away for a while' await 10 is_missed
must 'the last base is not replaced' refuses 'would stop writes' replace_standby

start "$standby"
must 'the witness is listed' await 60 is_protected
expect 'a clone of the last base comes with a notice' says 'stops writes' pgmesh_as "$leader" reinit "$standby" </dev/null
must '... and ends' await 60 eval 'copied_since "$standby" 1 && is_protected'

natures() { field "$leader" '[.backup.schedules[] | select(.last_success) | "\(.name)=\(.physical)"] | join(" ")'; }
has_nature() { [[ " $(natures) " == *" $1 "* ]]; }
back_up() { logged backup.txt pgmesh_as "$leader" backup schedule "$1" --every 7d --now --command "${@:2}"; } # name, command, options
has_base() { [ "$(field "$1" .witness_log.has_backup)" = true ]; }
warns() { { pgmesh_as wit1 status || :; } | tr -s '\n ' ' ' | grep 'not known to be physical' >/dev/null; }

# The second command stands for a clone that happens to run meanwhile.
must 'a dump is scheduled' back_up dump "$PG_BIN/pg_dump -f $store/dump app && $PG_BIN/pg_basebackup -l 'pgmesh clone' -c fast -N -D $store/clone"
expect 'it succeeds, and is not physical' await 60 has_nature dump=false
expect '... so it is no base' never 2 has_base "$leader"
expect '... which is a warning' await 10 eval 'warns && grep -aq backup_not_physical "$work/log/$leader.log"'

must 'a standby is backed up' back_up standby "$PG_BIN/pg_basebackup -c fast -r 20M -N -D $store/standby" --on standby
expect 'that is physical' await 60 has_nature standby=true
expect '... and a base for both servers' await 20 eval 'has_base db1 && has_base db2'
expect '... which ends the warning' await 10 not warns

must 'so is the primary' back_up primary "$PG_BIN/pg_basebackup -c fast -N -D $store/primary"
must 'that is physical too' await 60 has_nature primary=true
knows_all() { cmp -s "$work"/mesh/db[12]/state/backups; }
must 'both servers have stored that' await 10 knows_all

# Version 0.5 stores three lines for each schedule.
must 'the cluster stops' stop db1 db2 wit1
sed -i '10,$d' "$work"/mesh/{db1,db2,wit1}/state/backups 2>/dev/null || :
start db1; start db2; start wit1
must 'it starts with the older ledger' await 90 is_protected
expect 'the backup of which PostgreSQL has a record is a base again' await 20 eval 'has_nature primary=true && has_base "$leader"'
expect 'the others are not, with a warning' await 20 eval 'has_nature dump=null && grep -aq "backup_not_physical.*\"standby\"" "$work/log/$leader.log"'

crash "$standby"
must 'the standby is lost' await 20 eval 'witness_is_alone "$leader" && is_missed'
expect 'with a backup, it can be replaced' says 'replacement of .* is not finished' replace_standby
expect '... and the backup becomes the base' await 20 eval '[ "$(field "$leader" .witness_log.base_is_backup)" = true ]'
expect '... so writes go on' writes_go_on
exit "$failed"
