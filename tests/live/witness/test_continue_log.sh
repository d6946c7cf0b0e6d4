#!/usr/bin/env bash
# The witness stands in at once after each change: for the successor of a successor, whose WAL has two forks in one segment; for a
# standby that is cloned; and for a standby that has taken over from the log, which it continues.
# LIMIT: 240
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../witness.sh"
. "$(dirname "$0")/../archive.sh"
live_begin continue_log

store=$work/store archive=$work/store/archive
install -d -o postgres "$store" "$archive"
keeping_members 64MB
live_cluster --durability strict --set 'pg_hba=local replication postgres peer' --set initdb_options=--wal-segsize=4 \
    --set archive_within=0ms --set pg.archive_mode=on \
    --set "pg.archive_command=cmp -s %p $archive/%f || { cp %p $archive/part\$\$ && ln $archive/part\$\$ $archive/%f && rm $archive/part\$\$; }"
has_backup() { [ "$(field "$standby" .witness_log.has_backup)" = true ]; }
must 'the witness is listed' await 60 is_protected
must 'a backup is scheduled' logged backup.txt pgmesh_as "$leader" backup schedule full --every 7d --now \
    --command "$PG_BIN/pg_basebackup -c fast -N -D $store/backup"
must 'the standby knows that it is good' await 60 has_backup
writer_start app --every-ms 20

# ---- two forks in one segment, after segments that are not archived

chmod a-w "$archive"
segment "$leader" >/dev/null
must 'a switchover works' logged switchover.txt pgmesh_as "$leader" switchover --to "$standby"
must 'the cluster is whole again' await 60 is_protected
must 'the new standby knows the archive' await 30 has_backup
crash "$leader"
must 'it takes over, and commits through the witness' writes_go_on
expect '... although its promotion has renamed a segment of the second timeline' \
    logged partial.txt compgen -G "$work/$standby/data/pg_wal/00000002*.partial"
start "$leader"
must 'the former primary rejoins' await 90 is_protected

# ---- a clone

# The log has been trimmed to the standby, and the archive still ends before the switchover.
log_begins() { field wit1 '.witness_log.from.lsn // empty'; }
is_before() { [ -n "$1" ] && [ "$(sql "$(primary)" "SELECT '$1'::pg_lsn < '$2'")" = t ]; } # positions
segment "$leader" >/dev/null
unarchived=$(sql "$leader" 'SELECT pg_current_wal_lsn()')
segment "$leader" >/dev/null
must 'the log has none of that' await 20 not eval 'is_before "$(log_begins)" "$unarchived"'
must 'the standby is to be cloned' logged reinit.txt pgmesh_as "$leader" reinit "$standby"
expect 'the witness has the unarchived WAL by then' is_before "$(log_begins)" "$unarchived"
expect '... and acknowledges commits' sender_counts "$leader"
chmod u+w "$archive"
must 'the clone ends' await 90 is_protected
must 'the archive catches up' await 70 test -e "$archive/$(segment "$leader")"
must 'the standby knows the archive' await 30 has_backup

# ---- a takeover from the log

crash "$standby"
must 'the witness stands in' await 20 witness_is_alone "$leader"
segment "$leader" >/dev/null
must 'the archive reaches the log' await 20 test -e "$archive/$(segment "$leader")"
began=$(log_begins)
sleep 4 # The primary looks at its archive every second, and no status shows what the witness has heard of it.
crash "$leader"
chmod a-w "$archive"
# A power failure can take what the standby knew of the archive, and right after a rewind it knows nothing.
rm "$work/mesh/$standby/state/hand.archived"
start "$standby"
must 'the standby takes over from the log, and commits' writes_go_on 60
expect 'it has not begun the log again' not is_before "$(log_begins)" "$began"
must 'it has every acknowledged row' has_every_row "$standby"
exit "$failed"
