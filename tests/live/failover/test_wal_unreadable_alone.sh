#!/usr/bin/env bash
# The only standby cannot read its last commits when the primary is lost.  It is not promoted, also after a
# restart has made it forget how much it received, until an operator accepts the loss.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../lib/wal_damage.sh"
live_begin wal_unreadable_alone
member db1 database fra
member db2 database ams
member wit1 witness lux
live_cluster
begin_with_db1 1

sql db1 "INSERT INTO ledger VALUES (1, 'db1', '')" app
has_rows() { [ "$(sql db2 'SELECT count(*) FROM ledger' app 2>/dev/null)" = "$1" ]; }
must 'db2 replays the first row' await 20 has_rows 1
must 'db2 pauses its replay' pause_replay db2
read -r segment offset < <(sql db1 "BEGIN; INSERT INTO ledger VALUES (2, 'db1', '');
    SELECT file_name || ' ' || file_offset FROM pg_walfile_name_offset(pg_current_wal_insert_lsn() + 8); COMMIT" app)
damage_wal db2 "$segment" "$offset"
crash db1

asks() { [ "$(grep -c 'operator-needed.*cannot read' "$work/log/db2.log")" -gt "$1" ]; } # times before
expect 'an operator is asked' await 30 asks 0
expect 'db2 is not elected' [ "$(term)" = 1 ]
names_cause() { [[ $(pgmesh_as wit1 status 2>&1) == *'WAL is unreadable'* ]]; }
expect 'status names the cause' await 10 names_cause

crash db2
before=$(grep -c 'operator-needed.*cannot read' "$work/log/db2.log")
start db2
expect 'after a restart an operator is asked again' await 40 asks "$before"
expect 'db2 is still not elected' [ "$(term)" = 1 ]

must 'an operator accepts the loss' logged failover.txt \
    pgmesh_as db2 failover --to db2 --allow-data-loss --cluster live --term 1
expect 'db2 has what it could read' has_rows 1
pgmesh_as db2 why --output json >"$work/log/why.json" || :
expect 'why does not claim that nothing was lost' test "$(jq .measured.nothing_lost_proven "$work/log/why.json")" = false
start db1
expect 'the former primary is rewound and follows' await 60 whole 1
