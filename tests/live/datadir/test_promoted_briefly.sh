#!/usr/bin/env bash
# A server that crashes right after a promotion has the very end of its WAL in its control file. That is no sign of damage.
# If the primary is lost, only an operator can make such a server the primary.
. "$(dirname "$0")/../lib.sh"
live_begin promoted_briefly
member db1 database fra
member db2 database ams
member wit1 witness lux
live_cluster
begin_with_db1 1

has_logged() { grep -q "$1" "$work/log/db2.log"; }
is_in_production() { [[ $(LC_ALL=C "$PG_BIN/pg_controldata" "$work/db2/data") == *'in production'* ]]; }

# Any of these processes could write another record.
clones=$(copies db2)
mapfile -t writers < <(sql db2 "SELECT pid FROM pg_stat_activity WHERE backend_type IN ('checkpointer', 'background writer')")
kill -STOP "$(agent_of db2)" "${writers[@]}"
sql db2 'SELECT pg_promote(false)' >/dev/null
must 'the standby is promoted by hand' await 10 is_in_production
crash db2

start db2
must 'it is repaired' await 60 eval 'has_logged " rewound " || copied_since db2 "$clones"'
expect '... without a clone' [ "$(copies db2)" = "$clones" ]
expect '... and its WAL is not called damaged' not has_logged diverged_not_kept
must 'it follows again' await 60 whole 1

# An administrator who has lost the primary promotes the only standby.
sql db1 "INSERT INTO ledger SELECT n, 'db1', '' FROM generate_series(1, 100) n" app
must 'failover is paused' pgmesh_as db1 pause
crash db1
sql db2 'SELECT pg_promote(false)' >/dev/null
must 'it is a standby again, on its own timeline' await 30 eval '[ "$(sql db2 "SELECT pg_is_in_recovery() AND min_recovery_end_timeline > 1 FROM pg_control_recovery()" 2>/dev/null)" = t ]'
force() { # name
    pgmesh_as "$1" failover --to "$1" --allow-data-loss --cluster live --term "$(field "$1" .term)" >>"$work/log/failover.txt" 2>&1
    primary_is "$1"
}
must 'a forced failover promotes it' await 30 force db2
expect '... with every row' [ "$(sql db2 'SELECT count(*) FROM ledger' app)" = 100 ]
start db1
must 'the former primary follows it' await 60 whole 1

# This time no agent sees the promotion, and the server takes a write.
must 'all have settled' await 30 settled 1
must 'failover is paused again' pgmesh_as db2 pause
kill -STOP "$(agent_of db1)"
crash db2
sql db1 'SELECT pg_promote()' >/dev/null
sql db1 "SET synchronous_commit = local; INSERT INTO ledger VALUES (101, 'db1', '')" app
crash db1
start db1
must 'a standby that was promoted without its agent can be forced too' await 40 force db1
expect '... and keeps what it wrote' [ "$(sql db1 'SELECT count(*) FROM ledger' app)" = 101 ]
