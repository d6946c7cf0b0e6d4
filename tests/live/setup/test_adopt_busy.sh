#!/usr/bin/env bash
# Neither a logical consumer that has stalled nor an archive_command that hangs keeps an adopted server down. The server
# still shuts down cleanly, and loses neither its slot nor a file for the archive.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../lib/follow.sh"
live_begin adopt_busy
member db1 database fra
member db2 database ams
member wit1 witness lux
live_network
live_init --bootstrap adopt --primary db1
install -d -o postgres "$work/archive"
touch "$work/hold"
must 'a server runs' source_create db1 'wal_level = logical' 'archive_mode = on' 'wal_sender_timeout = 0' \
    "archive_command = 'while [ -e $work/hold ]; do sleep 0.2; done; cp %p $work/archive/%f'"
sql db1 'CREATE UNLOGGED TABLE cart AS SELECT 1; CREATE PUBLICATION changes FOR ALL TABLES' app
sql db1 "SELECT pg_create_logical_replication_slot('consumer', 'pgoutput')" app >/dev/null

(cd / && on_host db1 setpriv --reuid=postgres "$PG_BIN/pg_recvlogical" -h "$work/db1" -U postgres -d app -S consumer --start \
    -o proto_version=1 -o publication_names=changes -f /dev/null) &
consumer=$!
disown
streams() { [ "$(sql db1 "SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming'")" = 1 ]; }
must 'a consumer streams' await 20 streams
kill -STOP "$consumer"
add_rows db1 10
segment=$(sql db1 'SELECT pg_walfile_name(pg_switch_wal())')

start_all
must 'the adoption begins' await 60 grep -q ' adopt ' "$work/log/db1.log"
must 'it waits for neither of them' await 20 grep -q ' adopted ' "$work/log/db1.log"
say "$(grep -o 'unavailable for.*' "$work/log/db1.log")"
expect 'the shutdown was clean, so an unlogged table has its row' [ "$(sql db1 'SELECT count(*) FROM cart' app)" = 1 ]
expect 'every row is there' has_rows db1 10
expect 'the slot is kept' [ "$(sql db1 "SELECT count(*) FROM pg_replication_slots WHERE slot_name = 'consumer'")" = 1 ]
rm "$work/hold"
expect 'the segment that waited is archived' await 30 test -s "$work/archive/$segment"
