#!/usr/bin/env bash
# A trial restore writes its timeline into the cluster's archive. No standby follows it, and no promotion takes its number.
# LIMIT: 260
# shellcheck disable=SC2016 # What is in single quotes is expanded by eval.
. "$(dirname "$0")/../lib.sh"
live_begin foreign_timeline
member db1 database fra
member db2 database ams
member wit1 witness lux
archive=$work/archive trial=$work/trial
install -d -o postgres "$archive" "$trial"
live_cluster --set pg.archive_mode=on --set "pg.restore_command=pwd >>$archive/asked-%f; test ! -e $archive/unreadable && cp $archive/%f %p" \
    --set "pg.archive_command=cmp -s %p $archive/%f || { test ! -f $archive/%f && cp %p $archive/%f; }"
begin_with_db1 1
writer_start wit1

as_postgres "$PG_BIN/pg_basebackup" -h "$work/db1" -U pgmesh_replication -c fast -N -D "$trial/data"
as_postgres touch "$trial/data/recovery.signal"
(on_host wit1 setpriv --reuid=postgres --regid=postgres --init-groups "$PG_BIN/postgres" -D "$trial/data" \
    -c config_file="$trial/data/pgmesh.conf" -c data_directory="$trial/data" -k "$trial" -c listen_addresses= \
    -c synchronous_standby_names= </dev/null >"$work/log/trial.log" 2>&1) &
disown
must 'the trial has put its timeline into the archive' await 30 test -f "$archive/00000002.history"
as_postgres "$PG_BIN/pg_ctl" -D "$trial/data" stop -m fast >/dev/null

sql db1 CHECKPOINT
await 10 writes_flow
stop db2
start db2
expect 'a standby that is restarted streams again' await 20 is_standby db2
expect 'it has not fetched that history' [ ! -e "$work/db2/data/pg_wal/00000002.history" ]
expect 'ready reports the timeline' await 40 says 'archive contains a timeline that is not in' pgmesh_as wit1 ready

# An earlier version has fetched the file already.
stop db2
cp -p "$archive/00000002.history" "$work/db2/data/pg_wal/"
start db2
expect 'a standby that has the history file recovers' await 30 is_standby db2
expect 'by setting it aside, without a copy' eval '[ -e "$work/db2/data/pg_wal/00000002.history.foreign" ] && [ "$(copies db2)" = 1 ]'

# Only the probe of the archive can know that the number is taken.
stop db2
start db2
await 30 settled 1
must 'db2 takes over' logged switchover.txt pgmesh_as db1 switchover --to db2
expect 'on the next timeline that is free' [ "$(field db2 .timeline)" = 3 ]
expect 'db1 follows' await 30 whole 1
expect 'the archive goes on' await 20 test -f "$archive/00000003.history"
stop db1
start db1
expect 'also after a restart' await 30 whole 1
expect 'the warning has ended' not says 'archive contains a timeline that is not in' pgmesh_as db2 ready
is_placeholder() { grep -qs 'never used' "$archive/$1.history"; } # timeline
expect 'the foreign history file is still in the archive' not is_placeholder 00000002
expect '... and did not make the archiver fail' [ "$(sql db2 'SELECT failed_count FROM pg_stat_archiver')" = 0 ]

# A foreign timeline is removed, as the manual advises, but its number is skipped all the same. A restore would stop at that gap.
cp -p "$archive/00000002.history" "$archive/00000004.history"
must 'db1 finds another foreign timeline' await 40 grep -qs "$work/db1" "$archive/asked-00000005.history"
rm "$archive/00000004.history"
await 30 settled 1
touch "$archive/unreadable"
must 'db1 takes over' logged switchover.txt pgmesh_as db2 switchover --to db1
must '... and skips that number' [ "$(field db1 .timeline)" = 5 ]
lacks_history() { [[ $(field db1 '.members[] | select(.name == "db1") | .preflight | tostring') == *archive_history* ]]; }
expect 'an archive that cannot be asked is reported' await 40 lacks_history
expect '... and gets no placeholder' [ ! -e "$archive/00000004.history" ]
rm "$archive/unreadable"
expect 'a placeholder fills the gap in the archive' await 30 is_placeholder 00000004
expect '... and the warning ends' await 10 not lacks_history
expect 'db2 follows' await 30 whole 1

# A restore skips such a number too.
as_postgres "$PG_BIN/pg_basebackup" -h "$work/db1" -U pgmesh_replication -c fast -N -D "$trial/backup"
cp -p "$archive/00000002.history" "$archive/00000006.history"
must 'db1 finds a third foreign timeline' await 40 grep -qs "$work/db1" "$archive/asked-00000007.history"
rm "$archive/00000006.history"
must 'the cluster is restored' logged restore.txt pgmesh_as db1 restore --node "$work/mesh/db1/node.conf" \
    --root-key "$work/mesh/root.key" --confirm live --to latest --from "$trial/backup"
expect '... and the number that it skips gets a placeholder' await 30 is_placeholder 00000006
expect 'db2 follows the restored data' await 60 whole 1
prove
