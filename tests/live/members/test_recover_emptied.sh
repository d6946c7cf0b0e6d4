#!/usr/bin/env bash
# LONG
# LIMIT: 300
# The primary and the witness restart without their vote files. The only intact voter lacks their last commits, and its cluster state
# says otherwise. "pgmesh recover" keeps those commits, also if they followed a failover that this voter missed.
. "$(dirname "$0")/../lib.sh"
live_begin recover_emptied
member db1 database fra
member db2 database ams
member wit1 witness lux
live_cluster
begin_with_db1 1

recover() { logged recover.txt pgmesh_as "$1" recover --confirm live --fenced '' --root-key "$work/mesh/root.key" "${@:2}"; } # name, options
names_most() { # asked member, expected server
    pgmesh_as "$1" recover --dry-run --output json 2>/dev/null |
        jq -e --arg n "$2" '.most_wal == $n and all(.members[]; .heard and (.lsn_unknown | not))' >/dev/null
}
restart_emptied() { # server
    crash "$1" wit1
    rm "$work/mesh/$1/state/store" "$work/mesh/wit1/state/store"
    start db1 db2 wit1
}
has_rows() { [ "$(sql "$1" 'SELECT count(*) FROM ledger' app)" = "$2" ]; } # name, count

crash db2
sql db1 'INSERT INTO ledger SELECT generate_series(1, 100)' app
restart_emptied db1
must 'the stopped primary is found to have the most WAL' await 30 names_most db2 db1
must 'the quorum is recovered' recover db2
expect 'that server is the primary, with its commits' has_rows db1 100
must 'the cluster is whole' await 90 settled 1

crash db1
must 'db2 takes over' await 30 primary_is db2
sql db2 'INSERT INTO ledger SELECT generate_series(101, 200)' app
restart_emptied db2
must 'the server on the later timeline is found to have the most WAL' await 30 names_most db1 db2
expect 'nothing is proven then' not recover db1
must 'the quorum is recovered again' recover db1 --allow-data-loss
expect 'that server is the primary, with its commits' has_rows db2 200
expect 'the other follows it' await 90 settled 1
