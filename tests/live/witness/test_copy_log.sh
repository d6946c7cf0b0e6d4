#!/usr/bin/env bash
# The standby is away while the primary is elected again, and loses power while it copies that log. It still takes over with every
# commit, and goes on with the backup as the base. A former primary with diverged WAL cannot use the log, and is not promoted.
# DEEP
# LIMIT: 400
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../disks.sh"
. "$(dirname "$0")/../witness.sh"
live_begin copy_log
disks_possible || { echo "ok $live_name # SKIP $SKIP"; exit 0; }

store=$work/store
install -d -o postgres "$store"
keeping_members 64MB
live_network
must 'each voter gets a disk' make_disks db1 db2 wit1
live_init --durability strict --set 'pg_hba=local replication postgres peer' --set initdb_options=--wal-segsize=1 \
    --set pg.archive_mode=on --set "pg.archive_command=cmp -s %p $store/%f || { cp %p $store/\$\$ && ln $store/\$\$ $store/%f; }"
move_votes_to_disks db1 db2 wit1
start_all
must 'a whole cluster lists the witness' await 90 is_protected
must 'the application makes its table' make_ledger "$leader"
must 'a backup is scheduled' logged backup.txt pgmesh_as "$leader" backup schedule full --every 7d --now \
    --command "$PG_BIN/pg_basebackup -c fast -N -D $store/backup.\$\$"
must 'it is good' await 60 eval '[ -n "$(field "$standby" .backup.last_success.finished_at)" ]'
writer_start

# These files reach the disk later than the status, and without them a new backup would be needed.
has_stored() { # state directory
    [ "$(awk 'NR == 1 { print $7 }' "$1/backups")" = 5 ] && sync "$1"/{hand.archived,backups,.} # 5 is BACKUP_SUCCEEDED.
}
must 'the standby stores what it knows of the backup and the archive' await 20 has_stored "$work/$standby/state"

must 'the standby loses power' cut_power "$standby"
must 'the witness stands in' await 20 witness_is_alone "$leader"
mv "$work/$leader/data/pg_notify" "$work/$leader"
kill_postmaster "$leader"
must 'a primary that cannot start gives up its term' await 40 grep -aq '+release' "$work/log/$leader.log"
mv "$work/$leader/pg_notify" "$work/$leader/data"
must 'it commits again' writes_go_on 40
history=$work/$leader/data/pg_wal/00000002.history
must '... on a new timeline' test -e "$history"
sql "$leader" "SELECT pg_logical_emit_message(true, 'test', repeat('x', 1000000)) FROM generate_series(1, 20)" >/dev/null

# The witness does not get the primary's last WAL, so that diverges.
in_net wit1 iptables -I INPUT -p tcp --dport 17400 -j DROP
sql "$leader" 'SET synchronous_commit = local; CREATE TABLE diverged ()'
must 'the primary and the witness lose power' cut_power "$leader" wit1
in_net wit1 iptables -D INPUT -p tcp --dport 17400 -j DROP

slow_flushes 30 "$standby"
start wit1 "$standby"
must 'the standby copies past the fork' await 60 test -e "${history/$leader/$standby}"
must 'it loses power' cut_power "$standby"
expect '... before the end of the copy' not grep -aq wal_copied "$work/log/$standby.log"
start "$standby"
must 'it takes over' await 60 primary_is "$standby"
must 'it has every acknowledged row' has_every_row "$standby"
expect 'its history file is as PostgreSQL wrote it' cmp "$history" "${history/$leader/$standby}"
must 'it commits, with the backup as the base' writes_go_on 20
expect '... and needs no new one' not grep -aq backup_started "$work/log/$standby.log"

must 'it loses power before the rejoin' cut_power "$standby"
start "$leader"
calls_for_restore() { [[ $(pgmesh_as "$leader" status 2>&1 | tr -s '\n ' ' ') == *'no automatic failover'*restore* ]]; }
expect 'the former primary calls for a restore' await 20 calls_for_restore
expect '... and is not promoted' never 5 primary_is "$leader"
start "$standby"
must 'with its successor back, the cluster becomes whole' await 90 is_protected
prove
