#!/usr/bin/env bash
# A standby asks the archive only for WAL that its primary lacks. So an archive that hangs delays no failover, is named
# where it is needed, and causes no clone.
# LIMIT: 180
. "$(dirname "$0")/../lib.sh"
live_begin wal_sources
member db1 database fra "copy_command=$work/fetch-backup"
member db2 database ams
member db3 database lux
archive=$work/archive
install -d -o postgres "$archive" "$work/backup"
printf '#!/bin/sh\ncp -a %s/. "$PGMESH_COPY_DATA"\n' "$work/backup" >"$work/fetch-backup"
chmod 755 "$work/fetch-backup"
live_cluster --durability strict --set lease=2s --set initdb_options=--wal-segsize=1 --set pg.archive_mode=on \
    --set pg.max_slot_wal_keep_size=4MB --set pg.wal_keep_size=0 --set 'pg_hba=local replication postgres peer' \
    --set "pg.restore_command=while test -e $work/hangs; do sleep 0.2; done; test -e $work/down && exit 255; cp $archive/%f %p" \
    --set "pg.archive_command=cmp -s %p $archive/%f || { cp %p $archive/\$\$ && mv $archive/\$\$ $archive/%f; }"
begin_with_db1 2
outrun() {
    sql "$leader" "SELECT pg_logical_emit_message(true, 'x', 'y'), pg_switch_wal()" >/dev/null
    sql "$leader" CHECKPOINT
    [ ! -e "$work/$leader/data/pg_wal/$needed" ]
}
is_filtered() { [[ $(sql "$1" 'SHOW restore_command') == 'case %f in *) exit 1 '* ]]; }
must 'the application writes' writer_start db3

touch "$work/hangs"
crash db1
must 'a standby is promoted' await 30 primary_is_not db1
expect 'commits resume while the archive hangs' await 20 acks_after "${WRITER_LOGS[0]}" "$(clock)"
start db1
must 'the former primary streams too' await 60 whole 2
leader=$(primary)
writers_stop

must 'a backup without WAL is taken' logged backup.txt as_postgres "$PG_BIN/pg_basebackup" -h "$work/$leader" -D "$work/backup" -c fast -X none -N
before=$(copies db1)
stop db1
needed=$(sql "$leader" 'SELECT pg_walfile_name(pg_current_wal_lsn())')
must 'the primary removes WAL that db1 lacks' await 60 outrun
start db1
expect 'status names the command that hangs' await 30 says 'db1: replay is stuck at [0-9A-F/]*: restore_command hangs' pgmesh_as "$leader" status
postmaster=$(postmaster_of db1)
mv "$work/hangs" "$work/down"
expect 'a command that fails as ssh does is no crash' never 2 not kill -0 "$postmaster"
rm "$work/down"
must 'db1 returns once the archive answers' await 30 whole 2
expect '... without a clone' [ "$(copies db1)" = "$before" ]
expect '... and leaves the archive again' await 10 is_filtered db1
expect 'no command that was needed has been ended' not grep -q restore_ended "$work/log/db1.log"

# A command that is set in this way bypasses the filter, so it runs although the primary has the WAL.
sql db1 "ALTER SYSTEM SET restore_command = 'sleep 600'"
sql db1 'SELECT pg_reload_conf()' >/dev/null
await 10 eval '[ "$(sql db1 "SHOW restore_command")" = "sleep 600" ]'
sql "$leader" "SELECT pg_terminate_backend(pid) FROM pg_stat_replication WHERE application_name LIKE 'pgmesh_db1_%'" >/dev/null
expect 'a command that hangs needlessly is ended' await 30 grep -q restore_ended "$work/log/db1.log"
must 'db1 streams again' await 30 whole 2

stop db1
needed=$(sql "$leader" 'SELECT pg_walfile_name(pg_current_wal_lsn())')
must 'the primary removes WAL that db1 lacks again' await 60 outrun
sql "$leader" 'REVOKE EXECUTE ON FUNCTION pg_ls_dir(text, boolean, boolean) FROM pgmesh_rewind'
start db1
expect 'db1 returns although the primary does not say which WAL it has' await 60 whole 2
sql "$leader" 'GRANT EXECUTE ON FUNCTION pg_ls_dir(text, boolean, boolean) TO pgmesh_rewind'
readings=$(grep -c archive_reading "$work/log/db1.log")

before=$(copies db1)
must 'db1 is cloned from the old backup' logged reinit.txt pgmesh_as "$leader" reinit db1
must '... and follows' await 60 eval 'copied_since db1 "$before" && whole 2'
expect '... with WAL from the archive' [ "$(grep -c archive_reading "$work/log/db1.log")" -gt "$readings" ]
expect 'every database holds the same rows' await 30 same_everywhere
