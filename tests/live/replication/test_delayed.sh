#!/usr/bin/env bash
# A delayed standby: it becomes one by a reload, neither a switchover nor a failover waits for it, and after both it is as late as before,
# though it had received WAL that the cluster went on without.
# LONG
# LIMIT: 300
# shellcheck source=tests/live/lib.sh
. "$(dirname "$0")/../lib.sh"
live_begin delayed
three_databases
live_network
live_init --set pg.wal_keep_size=0 --set pg.min_wal_size=64MB
# db1 must stay synchronous under db2 while the test holds its WAL receiver, or nobody could take over.
echo 'standby_timeout = 1min' >>"$work/mesh/db2/node.conf"
start_all
must 'a cluster comes up from nothing' await 90 whole 2
must 'the application makes its table' make_ledger "$(primary)"

add() { sql "$1" "${3:-} INSERT INTO marks VALUES ($2, clock_timestamp())" app; } # server, number, [setting;]
has() { [ "$(sql "$1" "SELECT count(*) FROM marks WHERE n = $2" app 2>/dev/null)" = 1 ]; }
delay_is() { [ "$(sql db3 'SHOW recovery_min_apply_delay' 2>/dev/null)" = "$1" ]; }
in_set() { field app '.sync.members[]' | grep -qx "$1"; }
receives_from() { [ "$(field app '.members[] | select(.name == "db3") | .upstream')" = "$1" ]; }
has_received_all() { # from whom
    [ "$(sql db3 "SELECT pg_last_wal_receive_lsn() >= '$(sql "$1" 'SELECT pg_current_wal_lsn()')'")" = t ]
}
rebuilt() { grep -cE ' (cloned|rewound) ' "$work/log/db3.log" || :; }
serves() { [ "$(primary)" = "$1" ] && [ "$(sql "$1" 'SELECT pg_is_in_recovery()' 2>/dev/null)" = f ]; }
# The row comes to db3, and no sooner than it may. Both clocks are this machine's.
comes_late() { # number
    await 60 has db3 "$1" && [ "$(sql db3 "SELECT clock_timestamp() - at >= '12 s' FROM marks WHERE n = $1" app)" = t ]
}
# Its segments have been used before, as those of every server that has run for a while: behind what is received stands older WAL.
use_segments_again() {
    local i last
    sql db1 'CREATE TABLE filler (t text)' app
    for i in 1 2 3 4 5; do
        sql db1 "INSERT INTO filler SELECT repeat(md5(g::text), 8) FROM generate_series(1, 60000) g; CHECKPOINT" app
        await 20 replayed_all && sql db3 CHECKPOINT
    done
    last=$(sql db1 'SELECT pg_walfile_name(pg_current_wal_lsn())')
    [[ $(find "$work/db3/data/pg_wal" -maxdepth 1 -name '0000000?????????????????' -printf '%f\n' | sort | tail -n 1) > $last ]] &&
        sql db1 "INSERT INTO filler SELECT repeat(md5(g::text), 8) FROM generate_series(1, 60000) g" app
}
replayed_all() { [ "$(sql db3 "SELECT pg_last_wal_replay_lsn() >= '$(sql db1 'SELECT pg_current_wal_flush_lsn()')'")" = t ]; }
set_delay() { # VALUE
    sed -i '/^delay = /d' "$work/mesh/db3/node.conf"
    echo "delay = $1" >>"$work/mesh/db3/node.conf"
    "$LIVE_BIN/pgmesh-guard" --reload "$(guard_of db3)" >"$work/answer" 2>&1 || { cat "$work/answer"; return 1; }
}

begin_with_db1 2
sql db1 'CREATE TABLE marks (n int, at timestamptz)' app
must 'db3 follows' await 20 has_received_all db1
must 'its WAL segments are used again' use_segments_again
copies=$(rebuilt) server=$(postmaster_of db3)
expect 'a delay is taken by a reload' set_delay 12s
must 'PostgreSQL has it' await 20 delay_is 12s
expect 'without a restart' [ "$(postmaster_of db3)" = "$server" ]
must 'no commit waits for db3 any more' await 20 not in_set db3
writer_start app --every-ms 20 # else replay has no commit to wait for, and goes on
add db1 1
expect 'what is written comes to it late' comes_late 1

add db1 2
must 'a switchover' logged switchover.txt pgmesh_as app switchover --to db2
expect 'does not wait for it' not has db3 2
add db2 3
expect 'what the old primary wrote comes late' comes_late 2
expect 'and what the new one writes' comes_late 3
must 'it receives from the new primary' await 30 receives_from db2
expect 'which went on from what it had: it was not restarted' [ "$(postmaster_of db3)" = "$server" ]

must 'db1 is in the sync set' await 20 in_set db1
receiver=$(sql db1 'SELECT pid FROM pg_stat_wal_receiver')
kill -STOP "$receiver"
add db2 4 'SET synchronous_commit = local;'
must 'it has received a row that db1 has not' await 20 has_received_all db2
crash db2
must 'db1 takes over' await 60 serves db1
expect 'without that row' not has db1 4
add db1 5
must 'db3 drops what was not replayed and the cluster has not' await 30 grep -q ' unreplayed_dropped ' "$work/log/db3.log"
expect 'it is not brought up to now' not has db3 5
expect 'the new primary keeps WAL for it, though it does not stream yet' await 15 eval \
    '[ "$(sql db1 "SELECT restart_lsn IS NOT NULL FROM pg_replication_slots WHERE slot_name = '"'pgmesh_3'"'")" = t ]'
expect 'what the new primary writes comes late' comes_late 5
expect 'and never what was lost' not has db3 4
expect 'nothing was copied or rewound' [ "$(rebuilt)" = "$copies" ]
expect 'what was dropped is kept aside' eval 'ls "$work"/db3/data.diverged/*/summary.txt >/dev/null'

start db2
must 'db2 follows again' await 60 is_standby db2
expect 'without the delay it is a standby like any other' set_delay 0s
must 'commits count on it again' await 60 in_set db3
add db1 6
expect 'and it is up to now' await 10 has db3 6
prove
