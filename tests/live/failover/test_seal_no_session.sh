#!/usr/bin/env bash
# A failover needs no SQL session: not when the lost primary held a catalog lock, which its standby has replayed
# and will never see released, not when the standby has no connection left, and not when it has never admitted a session.
# LIMIT: 220
. "$(dirname "$0")/../lib.sh"
live_begin seal_no_session
member db1 database fra
member db2 database ams
member wit1 witness lux
member app observer -
live_cluster --set answer_timeout=1min --set pg.max_connections=19 --set pg.max_wal_senders=6
begin_with_db1 1
writer_start

fail_over() { # what is wrong, primary, standby
    crash "$2"
    must "$1: the standby takes over" await 40 primary_is "$3"
    expect "$1: writes flow again" await 20 writes_flow 1000
    start "$2"
    must "$1: the former primary follows" await 60 is_standby "$2"

    # A primary without a free connection is not healthy.
    rm -f "$work/hold"
    must "$1: the cluster is healthy" await 60 settled 1
}
keeps_sessions_out() { # name
    ! PGCONNECT_TIMEOUT=2 sql "$1" 'SELECT 1' >/dev/null 2>&1
}
hold_lock() { # primary, statement; the WAL switch sends the lock to the standby
    sql "$1" "BEGIN; $2; SELECT pg_switch_wal(); SELECT pg_sleep(300)" >/dev/null 2>&1 &
    disown
}

# A standby that starts while a transaction has more than 64 subtransactions waits for that to end.
savepoints=$(printf 'SAVEPOINT s; INSERT INTO batch VALUES (1); %.0s' $(seq 100))
sql db1 'CREATE TABLE batch (n int)'
sql db1 "BEGIN; $savepoints SELECT pg_sleep(300)" >/dev/null 2>&1 &
disown
batch_waits() { [ "$(sql db1 "SELECT count(*) FROM pg_stat_activity WHERE query LIKE 'BEGIN; SAVE%' AND wait_event = 'PgSleep'")" = 1 ]; }
has_replayed() { [ "$(sql db2 "SELECT pg_last_wal_replay_lsn() >= '$1'")" = t ]; } # position
must 'a batch job has set its savepoints' await 20 batch_waits
must 'db2 replays a checkpoint taken since' await 20 has_replayed "$(sql db1 'CHECKPOINT; SELECT pg_current_wal_lsn()')"
sql db2 CHECKPOINT
crash db2
start db2
says_no_sessions() { [[ $(pgmesh_as wit1 ready 2>&1) == *'db2 takes over'*'db2: the standby admits no sessions'* ]]; }
must '"ready" counts on db2, and says that it admits no sessions' await 40 says_no_sessions
must 'which is true' keeps_sessions_out db2
writes_are_called_blocked() { [[ $(pgmesh_as wit1 status 2>&1) == *blocked* ]]; }
expect 'writes flow meanwhile' await 20 writes_flow 1000
expect 'and "status" does not call them blocked' await 20 eval '! writes_are_called_blocked'
fail_over 'a transaction has many savepoints' db1 db2
begin_with_db1 1

hold_lock db1 'LOCK TABLE pg_class, pg_attribute, pg_proc'
must 'db2 replays the lock on pg_class' await 20 keeps_sessions_out db2
kill_agent db2 # Its sessions, which were opened before the lock, go with it.
fail_over 'pg_class is locked' db1 db2
expect 'it was sealed from its files' grep -q seal_from_files "$work/log/db2.log"

hold_lock db2 'LOCK TABLE pg_authid'
must 'db1 replays the lock on pg_authid' await 20 keeps_sessions_out db1
fail_over 'pg_authid is locked' db2 db1

take_all_connections() { # name: ordinary ones, and those for replication
    local database hold="DO \$\$ BEGIN WHILE (pg_stat_file('$work/hold', true)).size = 0 LOOP PERFORM pg_sleep(0.5); END LOOP; END \$\$"
    touch "$work/hold"
    for database in postgres 'dbname=postgres replication=database'; do
        for _ in $(seq 30); do
            sql "$1" 'SELECT 1' "$database" >/dev/null 2>&1 || break
            sql "$1" "$hold" "$database" >/dev/null 2>&1 &
            disown
        done
    done
}
take_all_connections db2
must 'db2 has no connection left' await 20 keeps_sessions_out db2
fail_over 'all connections are taken' db1 db2
prove
