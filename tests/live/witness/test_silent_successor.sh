#!/usr/bin/env bash
# After a switchover, the new primary is lost before it has told the former one how far it has archived. The former primary still
# knows what it had archived itself, so its backup stays good and the witness stands in.
# Then a successor is lost while it fills the log. No command advises a restore, because the former primary has every commit.
# LIMIT: 240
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

# ---- the log ends before the fork

start "$leader"
must 'the cluster is whole again' await 90 is_protected
must 'the standby knows the backup' await 30 eval '[ "$(field "$standby" .witness_log.has_backup)" = true ]'
chmod a-w "$store"
sql "$leader" "SELECT pg_logical_emit_message(true, 'test', repeat('x', 12000000))" >/dev/null
must 'writes go on without the archive' writes_go_on
must 'the link to the witness is narrowed' narrow_link_to wit1 4mbit
crash "$leader"
must 'the successor is filling the log' await 30 grep -aq witness_catching_up "$work/log/$standby.log"
crash "$standby"
writers_stop
must 'the link is widened' narrow_link_to wit1 10gbit
start "$leader"

expect 'the status warns of a restore' await 30 says 'a restore from it would lose some.*pgmesh failover' pgmesh_as "$leader" status
expect '... and does not point to its runbook' not said restore-witness
expect 'so does the command that saves the log' says 'has not received all earlier commits' \
    in_net app "$LIVE_BIN/pgmesh" restore --save-wal "$work/short.wal" --node "$work/mesh/$leader/node.conf"
force_failover() {
    logged failover.txt pgmesh_as "$leader" failover --to "$leader" --allow-data-loss --cluster live --term "$(term)" ||
        [ "$(field wit1 .primary)" = "$leader" ]
}
must 'the former primary can be promoted' await 40 force_failover
expect 'it has every acknowledged row' await 20 has_every_row "$leader"
exit "$failed"
