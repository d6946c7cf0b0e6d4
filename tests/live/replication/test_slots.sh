#!/usr/bin/env bash
# Replication slots when the primary moves and comes back. On PostgreSQL 15 a logical slot of a former primary would be read with
# catalogs that have changed meanwhile, which ends that server: it is dropped, and told. A physical one that node.conf names is everywhere, and
# its reader finds all WAL on the next primary; any other stays where it was made, and doctor tells.
# LIMIT: 300
. "$(dirname "$0")/../lib.sh"
live_begin slots
member db1 database fra "pg_hba='local replication postgres peer'"
member db2 database ams "pg_hba='local replication postgres peer'"
member wit1 witness lux
live_cluster --set pg.wal_level=logical --set slots=barman --set pg.wal_keep_size=0
begin_with_db1 1
slots() { sql "$1" "SELECT string_agg(slot_name, ' ' ORDER BY slot_name) FROM pg_replication_slots WHERE slot_name NOT LIKE 'pgmesh%'"; }
switch() { pgmesh_as wit1 switchover --to "$1" >"$work/log/switchover.txt" 2>&1 && await 60 settled 1; }
doctor() { # name; its exit status says that there are warnings
    "$LIVE_BIN/pgmesh" doctor --config "$work/mesh/$1/node.conf" --output json >"$work/log/doctor.json" || :
    jq -r '.checks[] | select(.area == "postgres") | .fact' "$work/log/doctor.json"
}

# A reader of WAL, as a backup tool has one.
mkdir "$work/received" && chown postgres: "$work/received"
receive() { # from whom: all that there is
    local end
    end=$(sql "$1" 'SELECT pg_current_wal_lsn()')
    (cd / && timeout 60 setpriv --reuid=postgres --regid=postgres --init-groups "$PG_BIN/pg_receivewal" -h "$work/$1" -U postgres \
        -D "$work/received" --slot barman --endpos "$end" --no-loop) >>"$work/log/receive.txt" 2>&1
}
new_segments() { for _ in 1 2 3; do sql "$1" "SELECT txid_current() IS NULL; SELECT pg_switch_wal()" >/dev/null; done; }
no_gap() { # the numbers of the segments that were received, of whatever timeline
    local segment last=
    for segment in $(find "$work/received" -regex '.*/[0-9A-F]*\(.partial\)?' -printf '%f\n' | cut -c17-24 | sort -u); do
        [ -z "$last" ] || [ $((16#$segment)) -eq $((last + 1)) ] || return 1
        last=$((16#$segment))
    done
    [ -n "$last" ]
}
must 'the named slot is on both' await 30 eval '[ "$(slots db1)|$(slots db2)" = "barman|barman" ]'
new_segments db1
must 'its reader has all WAL' receive db1
position() { sql "$1" "SELECT restart_lsn FROM pg_replication_slots WHERE slot_name = 'barman'"; }
first=$(position db2)
moved_on() { # the standby's slot, behind the primary's
    sql db1 CHECKPOINT && sql db2 CHECKPOINT
    [ "$(sql db2 "SELECT '$(position db2)'::pg_lsn BETWEEN '$first'::pg_lsn + 1 AND '$(position db1)'")" = t ]
}
new_segments db1
must 'its reader goes on' receive db1
expect 'the slot of the standby is kept in step' await 40 moved_on

sql db1 "SELECT pg_create_logical_replication_slot('cdc', 'test_decoding'), pg_create_logical_replication_slot('2nd', 'test_decoding')" app >/dev/null
sql db1 "SELECT pg_create_physical_replication_slot('mine', true)" >/dev/null
sql db1 "CREATE TABLE t (id int, a text); INSERT INTO t VALUES (1, 'x')" app
expect 'doctor says what would not go along' eval 'doctor db1 | grep -q "\"cdc\" does not survive"'
counted() { [ "$(grep -c . <(sql db1 "SELECT 1 FROM pg_replication_slots WHERE slot_type = 'logical'"))" = 2 ]; }
must 'both are there' counted
foretold() { status wit1 | jq -e '.members[] | select(.name == "db1") | .preflight | index("slots")' >/dev/null; }
must 'every member knows that some would stay behind' await 40 foretold
must 'db2 takes over' switch db2
expect 'who orders it is told before' grep -q 'db1 has logical replication slots that will not move to the new primary' "$work/log/switchover.txt"
expect 'who ordered it hears what was left' grep -q '^ *2 logical replication slots of db1 did not move to the new primary' "$work/log/switchover.txt"
expect 'the physical slots stay on the former primary, the logical ones go' [ "$(slots db1)" = 'barman mine' ]
expect 'its log names them' eval '[ "$(grep -c "logical_slot_dropped.*\"\(cdc\|2nd\)\"" "$work/log/db1.log")" = 2 ]'
expect 'it was restarted at most once to drop them' [ "$(grep -c 'logical_slot_left.*"cdc"' "$work/log/db1.log")" -le 1 ]
expect 'doctor tells of the one that nobody reads there' eval 'doctor db1 | grep -q "\"mine\" is retaining .* on this standby"'
expect 'and not of the named one' eval 'doctor db1 | grep -q . && ! doctor db1 | grep -q barman'
new_segments db2
expect 'the reader of WAL goes on at the new primary' receive db2
expect 'it misses no segment' no_gap

sql db2 'ALTER TABLE t RENAME a TO b; DROP TABLE t; CREATE TABLE t (n int); INSERT INTO t VALUES (9)' app
for catalog in pg_class pg_attribute pg_type; do sql db2 "VACUUM FULL pg_catalog.$catalog" app; done
must 'db1 takes over again' switch db1
expect 'there is no slot to be read by mistake' not sql db1 "SELECT * FROM pg_logical_slot_get_changes('cdc', NULL, NULL)" app 2>/dev/null

# A primary that crashed and serves again without another one in between has kept what its slots need.
sql db1 "SELECT pg_create_logical_replication_slot('cdc', 'test_decoding')" app >/dev/null
sql db1 'INSERT INTO t VALUES (10)' app
crash db1 db2
start db1
must 'the same server serves again, alone' await 60 eval '[ "$(sql db1 "SELECT pg_is_in_recovery()" 2>/dev/null)" = f ]'
expect 'its slot goes on where it was' eval 'sql db1 "SELECT data FROM pg_logical_slot_get_changes('"'cdc'"', NULL, NULL)" app | grep -q "n\[integer\]:10"'
exit "$failed"
