#!/usr/bin/env bash
# LIMIT: 240
# A standby that ran alone does not win an election by being ahead.
. "$(dirname "$0")/../lib.sh"
live_begin ran_alone
member db1 database fra
member db2 database ams
member db3 database par
member wit1 witness lux
member wit2 witness ber
live_cluster --durability strict
begin_with_db1 2

has_rows() { [ "$(sql "$1" 'SELECT count(*) FROM ledger' app 2>/dev/null)" = "$2" ]; } # name, number
is_writable() { [ "$(sql "$1" 'SELECT pg_is_in_recovery()' 2>/dev/null)" = f ]; }      # name
# PostgreSQL's setting changes before the cluster state does, and a failover in between would need the seal of db3.
is_alone_in_set() { [ "$(field db2 '.joint == null and .sync.members == ["db2"]')" = true ]; }

stop db3
rm "$work/db3/data/standby.signal"
must 'db3 is run as a primary by hand' logged alone.txt as_postgres "$PG_BIN/postgres" --single -D "$work/db3/data" \
    -c synchronous_commit=local app <<<'CREATE TABLE alone AS SELECT generate_series(1, 300000)'
must 'it leaves the sync set' await 30 is_alone_in_set
sql db1 "INSERT INTO ledger SELECT generate_series(1, 20), 'db1', ''" app
crash db1
start db3
must 'the synchronous standby takes over, although db3 is ahead' await 60 is_writable db2
expect '... with every acknowledged row' has_rows db2 20
must 'db3 is cloned' await 90 has_rows db3 20
expect '... and what it wrote is kept' test -d "$work/db3/data.old"
