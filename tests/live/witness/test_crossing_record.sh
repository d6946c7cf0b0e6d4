#!/usr/bin/env bash
# A trimmed witness log begins at the archive's end, within a record. Replay of the archive cannot get that far, and a slow
# restore_command keeps asking for more. The takeover does not wait for it.
# DEEP
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../witness.sh"
live_begin crossing_record
keeping_members 8MB
archive=$work/archive
install -d -o postgres "$archive"
live_cluster --durability strict --set lease=2s --set initdb_options=--wal-segsize=1 --set pg.archive_mode=on \
    --set "pg.archive_command=test ! -e $work/stopped && cp %p $archive/%f.new && mv $archive/%f.new $archive/%f" \
    --set "pg.restore_command=sleep 0.3; cp $archive/%f %p && echo %f >>$archive/fetched"

write_megabytes() { sql "$leader" "SELECT pg_logical_emit_message(true, 'test', repeat('x', 1000000)) FROM generate_series(1, $1)" >/dev/null; }
is_archived() { [ -z "$(find "$work/$leader/data/pg_wal/archive_status" -name '*.ready')" ]; }
log_begins_at() { [ "$(field wit1 .witness_log.from.lsn)" = "$1" ]; }

must 'a whole cluster lists the witness' await 60 is_protected
write_megabytes 2
must 'the standby shows that it can read the archive' await 60 grep -aq archive_readable "$work/log/$standby.log"
must 'the witness is relieved' await 30 is_at_rest
crash "$standby"
must 'the witness stands in' await 20 witness_is_alone "$leader"

write_megabytes 4
must 'that WAL is archived' await 30 is_archived
touch "$work/stopped"
last=$(find "$archive" -name '????????????????????????' -printf '%f\n' | sort | tail -n 1)
must 'and fetched back' await 30 grep -qx "$last" "$archive/fetched"
write_megabytes 2
sql "$leader" "CREATE TABLE last AS SELECT repeat('x', 1000) FROM generate_series(1, 800)"
must "the log is trimmed to the archive's end" await 30 log_begins_at "$(printf '0/%08X' $((0x${last:16} + 1 << 20)))"

crash "$leader"
start "$standby"
must 'the standby takes over' await 40 primary_is "$standby"
expect '... after one turn of the archive' [ "$(grep -ac archive_reading "$work/log/$standby.log")" = 1 ]
expect '... with the last commit' [ "$(sql "$standby" 'SELECT count(*) FROM last')" = 800 ]
exit "$failed"
