#!/usr/bin/env bash
# DEEP
# LIMIT: 240
# pg_resetwal on the primary loses nothing after a clean shutdown. After a crash it discards commits, so the standby takes over.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../lib/wal_damage.sh"
live_begin wal_reset
member db1 database fra
member db2 database ams
member wit1 witness lux
live_cluster
begin_with_db1 1

rows=0
acknowledge() { # primary: 100 more rows
    sql "$1" "INSERT INTO ledger SELECT $rows + n, '$1', '' FROM generate_series(1, 100) n" app
    rows=$((rows + 100))
}
has_all() { [ "$(sql "$1" 'SELECT count(*) FROM ledger' app 2>/dev/null)" = "$rows" ]; } # name
crash_and_reset() { # primary
    sql "$1" CHECKPOINT
    acknowledge "$1"
    crash db1 db2 wit1
    reset_wal "$1"
}

acknowledge db1
must 'failover is paused' pgmesh_as db1 pause
stop db1
reset_wal db1
start db1
must 'a primary that was reset after a clean shutdown resumes' await 90 eval 'primary_is db1 && whole 1'
expect '... with every row' has_all db1
expect '... and is not distrusted' not has_logged db1 wal_distrusted
must 'failover is resumed' pgmesh_as db1 resume

must 'all have settled' await 30 settled 1
crash_and_reset db1
start db1 db2 wit1
must 'after a crash and a reset, the cluster recovers' await 90 whole 1
expect '... on the standby' primary_is db2
expect '... with every acknowledged row' has_all db2

# Whoever resets the WAL wants to see whether the server starts again.
must 'all have settled again' await 30 settled 1
crash_and_reset db2
run_single db2 'CREATE TABLE alone ()'
start db2 wit1
must 'a reset is noticed although the server has run since' await 30 has_logged db2 'wal_distrusted.*pg_resetwal'
start db1
must '... and the standby takes over' await 90 eval 'primary_is db1 && whole 1'
expect '... with every acknowledged row' has_all db1

must 'all have settled once more' await 30 settled 1
crash_and_reset db1
rows=$((rows - 100))
start db1 wit1
must 'the last copy is reset' await 30 eval '[ "$(grep -c "wal_distrusted.*pg_resetwal" "$work/log/db1.log")" = 2 ]'
give_up() {
    pgmesh_as db1 failover --to db1 --allow-data-loss --cluster live --term "$(field db1 .term)" >>"$work/log/failover.txt" 2>&1
    primary_is db1
}
must 'an operator can promote it' await 40 give_up
expect '... with the rows before its last checkpoint' has_all db1

# The usual reason for a reset is damage, for which the directory is already distrusted.
sql db1 CHECKPOINT
read -r segment offset < <(locate_wal db1 '(pg_control_checkpoint()).redo_lsn')
sleep 1 # The agent has to note how far the WAL was flushed.
crash db1
damage_wal db1 "$segment" "$offset"
start db1
must 'a damaged checkpoint is noticed' await 30 has_logged db1 'wal_distrusted.*unreadable'
stop db1
reset_wal db1
start db1
must 'an operator can promote it after a reset' await 40 give_up
expect '... with its rows' has_all db1
