#!/usr/bin/env bash
# docs/runbooks/restore.md, tried: somebody dropped a table; the whole cluster goes back to the moment before it.
# The first primary of a new mesh restores a base backup and the archive, the others copy it.
# LIMIT: 240
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../archive.sh"
live_begin restore
archive=$work/archive
with_archive="--set='pg_hba=local replication postgres peer' --set=pg.archive_mode=on --set=pg.archive_command='cmp -s %p $archive/%f || { test ! -e $archive/%f && cp %p $archive/%f.part && sync $archive/%f.part && mv $archive/%f.part $archive/%f; }'"
member db1 database fra
member db2 database ams
member db3 database ams
member wit1 witness lux
member wit2 witness lux
member app observer -
mkdir -p "$archive"
chown postgres: "$archive"
archived() { [ "$(sql "$(primary)" "SELECT last_archived_wal >= '$1' FROM pg_stat_archiver")" = t ]; }

# ---- the cluster as it was: an archive on every database, a base backup, work, and a mistake
eval "live_cluster $with_archive"
expect 'the archive is written' await 30 eval '[ -n "$(ls -A "$archive")" ]'
must 'a base backup is made' as_postgres "$PG_BIN/pg_basebackup" -h "$work/db1" -U postgres -D "$work/db1/backup" -c fast -X stream
backed_up=$EPOCHSECONDS
insert() { sql "$(primary)" "INSERT INTO ledger SELECT g, 'before', '' FROM generate_series($1, $2) g" app; }
insert 1 1000
moved() { primary_is "$1" || pgmesh_as app switchover --to "$1"; } # a disk that stalls may undo one
must 'the primary moves after the backup' await 30 moved db2
insert 1001 2000
# A backup tells its time in whole seconds.
is_later() { [ "$EPOCHSECONDS" -gt "$backed_up" ]; }
await 5 is_later
moment=$(sql db2 'SELECT clock_timestamp()')
sql db2 'DROP TABLE ledger' app
sql db2 'CREATE TABLE ledger (id bigint); INSERT INTO ledger VALUES (-1)' app
last=$(sql db2 'SELECT pg_walfile_name(pg_switch_wal())')
must 'all of it is archived' await 30 archived "$last"

# ---- 1. stop the mesh: standbys, then the primary, then the witnesses
must 'everything is stopped' stop db1 db3 db2 wit1 wit2 app

# ---- 2. a new mesh: its first primary restores the backup and replays the archive, the others copy it
mv "$work/mesh" "$work/mesh.before"
eval "must 'a new mesh is made' live_init --bootstrap restore --from '$work/db1/backup' --to '$moment' --primary db1 $with_archive --set='pg.restore_command=cp $archive/%f %p'"
mv "$work/db2/data" "$work/db2/data.before"
start_all
must 'it serves, and both others follow' await 120 whole 2
expect 'db1 is the primary' primary_is db1
for name in db1 db2 db3; do
    expect "$name has what was there, and nothing else" [ "$(sql "$name" 'SELECT count(*), min(id), max(id) FROM ledger' app)" = '2000|1|2000' ]
done
for name in db1 db3; do
    expect "$name keeps what it had before" [ -s "$work/$name/data.old/PG_VERSION" ]
done

# ---- 3. the same archive goes on: a file of each timeline, and no file twice
archives_on() { await 30 archived "$(segment "$1")"; }
expect 'the archive is written on' archives_on db1
must 'it can be moved' await 30 settled 2
must 'a switchover is done' await 30 moved db3
expect 'the archive is written on by the next primary' archives_on db3
sql db3 CHECKPOINT
expect 'no timeline is missing in it' await 30 histories
expect 'nothing waits for it in vain' await 60 eval '[ "$(sql db3 "SELECT failed_count FROM pg_stat_archiver")" = 0 ]'
exit "$failed"
