#!/usr/bin/env bash
# A server that crashes right after a promotion has the very end of its WAL in its control file. That is no sign of damage.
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
