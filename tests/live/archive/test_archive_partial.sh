#!/usr/bin/env bash
# A standby whose primary is lost does not ask the archive, whose copy of the current segment may be shorter than its own.
# It does ask if the primary runs, but has no connection left with which to tell that it lacks the WAL.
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
count_readings() { grep -ac archive_reading "$work/log/db2.log" || :; }

must 'the standby is stopped' stop db2
is_gone() { sql db1 'SELECT txid_current(), pg_switch_wal(); CHECKPOINT' >/dev/null && [ ! -e "$work/db1/data/pg_wal/$first" ]; }
first=$(sql db1 'SELECT pg_walfile_name(pg_switch_wal()) FROM txid_current()')
must 'the primary drops the WAL that it needs' await 60 is_gone
sql db1 'ALTER ROLE pgmesh_rewind CONNECTION LIMIT 0'
start db2
expect 'the standby reads the archive without an answer of the primary' await 60 eval '[ "$(count_readings)" -gt 0 ]'
sql db1 'ALTER ROLE pgmesh_rewind CONNECTION LIMIT -1'
must 'it streams again' await 60 settled 1
expect 'it then leaves the archive, although the primary is idle' within 5 is_archive_shut

# Barman delivers a segment that it has received in part.
must 'failover is paused' logged pause.txt pgmesh_as db1 pause
sql db1 'SELECT txid_current(), pg_switch_wal()' >/dev/null
writer_start wit1
must 'the archive is shut' await 30 is_archive_shut
as_postgres cp "$work/db1/data/pg_wal/$(sql db1 'SELECT pg_walfile_name(pg_current_wal_lsn())')" "$work/archive/"
must 'more rows are acknowledged' await 10 acks_after "${WRITER_LOGS[0]}" "$(clock)"

# The receiver is held up, so that replay has stood for long when the stream ends.
readings=$(count_readings)
receiver=$(sql db2 'SELECT pid FROM pg_stat_wal_receiver')
unplug db1
crash db1
kill -STOP "$receiver"
must 'the standby waits' never 10 eval '[ "$(count_readings)" != "$readings" ]'
kill -CONT "$receiver"
expect 'the standby leaves the archive alone' never 8 eval '[ "$(count_readings)" != "$readings" ]'
must 'failover is resumed' logged resume.txt pgmesh_as db2 resume
must 'the standby takes over' await 30 primary_is db2
prove
