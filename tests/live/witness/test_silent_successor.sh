#!/usr/bin/env bash
# After a switchover, the new primary is lost before it has told the former one how far it has archived. The former primary still
# knows what it had archived itself, so its backup stays good and the witness stands in.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../witness.sh"
. "$(dirname "$0")/../archive.sh"
live_begin silent_successor

store=$work/store
install -d -o postgres "$store"
keeping_members 64MB
live_cluster --durability strict --set 'pg_hba=local replication postgres peer' --set pg.archive_mode=on \
    --set "pg.archive_command=cmp -s %p $store/%f || { cp %p $store/part\$\$ && ln $store/part\$\$ $store/%f && rm $store/part\$\$; }"
must 'the witness is listed' await 60 is_protected

# This command works only once, so no new backup can come to the rescue.
must 'a backup is scheduled' logged backup.txt pgmesh_as "$leader" backup schedule full --every 7d --now \
    --command "$PG_BIN/pg_basebackup -c fast -N -D $store/backup"
must 'the standby knows that it is good' await 60 eval '[ "$(field "$standby" .witness_log.has_backup)" = true ]'
writer_start app --every-ms 20

# The question about the archive needs this function. A promotion would restore the grants of pgmesh's own list.
sql "$leader" 'REVOKE EXECUTE ON FUNCTION "right" FROM PUBLIC; GRANT EXECUTE ON FUNCTION "right" TO pgmesh'
must 'a switchover works' logged switchover.txt pgmesh_as "$leader" switchover --to "$standby"
must 'the cluster is whole again' await 60 is_protected
must 'the new standby asks in vain' await 20 grep -aq 'STATEMENT: .*AS archives, left(file, 8)' "$work/mesh/$leader/state/postgresql.log"
crash "$leader"
must 'it takes over, and commits through the witness' writes_go_on
must 'it has every acknowledged row' has_every_row "$standby"
exit "$failed"
