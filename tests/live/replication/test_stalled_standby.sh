#!/usr/bin/env bash
# A standby that cannot go on says why, and is repaired: by a restart after a damaged record, by a copy if its WAL is nowhere.
# LIMIT: 180
# shellcheck disable=SC2016 # What is in single quotes is expanded by eval.
. "$(dirname "$0")/../lib.sh"
live_begin stalled_standby
three_databases
install -d -o postgres "$work/archive"
live_cluster --set "pg.restore_command=cp $work/archive/%f %p" --set pg.max_slot_wal_keep_size=8MB --set pg.wal_keep_size=0 \
    --set pg.log_min_messages=panic # The diagnosis must not depend on what the owner has PostgreSQL log.
begin_with_db1 2
has_table() { [ "$(sql db2 "SELECT to_regclass('$1') IS NOT NULL" app 2>/dev/null)" = t ]; }
passed() { [ "$(sql "$1" "SELECT pg_last_wal_receive_lsn() >= '$2'")" = t ]; } # name, position

stop db3
needed=$(sql db1 'SELECT pg_walfile_name(pg_current_wal_lsn())')
outrun() {
    sql db1 "SELECT pg_logical_emit_message(true, 'x', 'y'), pg_switch_wal()" >/dev/null
    sql db1 CHECKPOINT
    [ ! -e "$work/db1/data/pg_wal/$needed" ]
}
must 'the primary removes WAL that db3 lacks' await 60 outrun
start db3

damage_wal() { # table: db2 receives it while replay is paused, and its WAL is then damaged
    local file offset
    sql db2 'SELECT pg_wal_replay_pause()' >/dev/null
    await 10 eval '[ "$(sql db2 "SELECT pg_get_wal_replay_pause_state()")" = paused ]'
    read -r file offset < <(sql db1 "SELECT file_name || ' ' || file_offset FROM pg_walfile_name_offset(pg_current_wal_flush_lsn() + 100000)")
    sql db1 "CREATE TABLE $1 AS SELECT generate_series(1, 20000)" app
    await 10 passed db2 "$(sql db1 'SELECT pg_current_wal_flush_lsn()')"
    printf 'damaged!' | dd of="$work/db2/data/pg_wal/$file" bs=1 seek="$offset" conv=notrunc status=none
}
damage_wal filler
expect 'replay that is paused is left alone' never 6 grep -q replay_stalled "$work/log/db2.log"
await 10 sql db2 'SELECT pg_wal_replay_resume()' >/dev/null

expect 'status names the damaged record' await 20 says 'db2: replay is stuck at [0-9A-F/]*: [a-z].* at ' pgmesh_as wit1 status
expect 'db2 fetches it again' await 30 has_table filler
expect 'after one restart, and without a copy' [ "$(grep -c replay_restarted "$work/log/db2.log") $(copies db2)" = '1 1' ]
expect "the log is the owner's again" await 20 eval '[ "$(sql db2 "SHOW log_min_messages")" = panic ]'
expect 'the override was logged' grep -q log_overridden "$work/log/db2.log"

sql db2 'ALTER SYSTEM SET log_error_verbosity = verbose' && sql db2 'SELECT pg_reload_conf()' >/dev/null
damage_wal second_filler
await 10 sql db2 'SELECT pg_wal_replay_resume()' >/dev/null
expect 'a log that ALTER SYSTEM keeps unreadable is named' await 30 grep -q 'replay_stalled .* ALTER SYSTEM' "$work/log/db2.log"
expect 'the restart does not need it' await 30 has_table second_filler

expect 'db3 has said that its WAL is nowhere' await 20 grep -q 'neither its primary nor the archive has that WAL' "$work/log/db3.log"
expect 'it is copied' await 90 copied_since db3 1
expect 'the cluster is whole' await 30 whole 2
expect 'and nothing is left to report' await 10 not says 'replay is stuck' pgmesh_as wit1 status
