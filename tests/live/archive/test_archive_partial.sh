#!/usr/bin/env bash
# A standby that has caught up leaves the archive, whose copy of the current segment may be shorter than its own.
# DEEP
. "$(dirname "$0")/../lib.sh"
live_begin archive_partial
member db1 database fra
member db2 database ams
member wit1 witness lux
install -d -o postgres "$work/archive"
live_cluster --primary db1 --set lease=2s --set initdb_options=--wal-segsize=1 --set pg.wal_keep_size=0 --set pg.max_slot_wal_keep_size=1MB \
    --set pg.archive_mode=on --set "pg.archive_command=cp %p $work/archive/%f" --set "pg.restore_command=cp $work/archive/%f %p"
begin_with_db1 1
is_archive_shut() { [[ $(sql db2 'SHOW restore_command') = 'case %f in *) exit 1 ;;'* ]]; }

must 'the standby is stopped' stop db2
is_gone() { sql db1 'SELECT txid_current(), pg_switch_wal(); CHECKPOINT' >/dev/null && [ ! -e "$work/db1/data/pg_wal/$first" ]; }
first=$(sql db1 'SELECT pg_walfile_name(pg_switch_wal()) FROM txid_current()')
must 'the primary drops the WAL that it needs' await 60 is_gone
start db2
must 'the standby reads the archive' await 60 grep -qa archive_reading "$work/log/db2.log"
must 'it streams again' await 60 settled 1
expect 'it then leaves the archive, although the primary is idle' within 3 is_archive_shut

# Barman delivers a segment that it has received in part.
must 'failover is paused' logged pause.txt pgmesh_as db1 pause
sql db1 'SELECT txid_current(), pg_switch_wal()' >/dev/null
writer_start wit1
as_postgres cp "$work/db1/data/pg_wal/$(sql db1 'SELECT pg_walfile_name(pg_current_wal_lsn())')" "$work/archive/"
must 'more rows are acknowledged' await 10 acks_after "${WRITER_LOGS[0]}" "$(clock)"
crash db1
must 'the standby is not promoted during the pause' never 3 primary_is db2
must 'failover is resumed' logged resume.txt pgmesh_as db2 resume
must 'the standby takes over' await 30 primary_is db2
prove
