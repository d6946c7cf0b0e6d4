#!/usr/bin/env bash
# LIMIT: 240
# A data directory that went back in time counts in no sync set: a standby's, a primary's, and one that is replaced under a running
# server. If it is the last copy, an operator can still promote it.
. "$(dirname "$0")/../lib.sh"
live_begin rolled_back
member db1 database fra
member db2 database ams
member wit1 witness lux
live_cluster
begin_with_db1 1

insert() { sql "$1" "INSERT INTO ledger VALUES ($2, '$1', '')" app; } # name, id
has_rows() { [ "$(sql "$1" 'SELECT count(*) FROM ledger' app)" = "$2" ]; } # name, number
noticed() { [ "$(grep -c '+rolled-back' "$work/log/$1.log")" = "$2" ]; } # name, times
snapshot() { # name: its server stands still meanwhile, so the copy is consistent
    local postmaster status=0
    postmaster=$(postmaster_of "$1")
    halt_postgres "$1"
    cp -a "$work/$1/data" "$work/$1/snapshot" || status=1
    pgrep -P "$postmaster" | xargs kill -CONT "$postmaster"
    return "$status"
}
restore() { mv "$work/$1/data" "$work/$1/lost" && mv "$work/$1/snapshot" "$work/$1/data" && rm -r "$work/$1/lost"; } # name

# The snapshot is only one commit old.
snapshot db2
must 'the standby confirms commits' await 30 whole 1
insert db1 1
crash db1 db2
restore db2
start db2
must "a standby's restored directory is noticed" await 20 noticed db2 1
must 'its takeover lacks seals' await 30 grep -q '+operator-needed' "$work/log/db2.log"
expect '... and it is not promoted' not primary_is db2
start db1
must 'the primary returns' await 60 whole 1
expect 'the commit is there' has_rows "$(primary)" 1
expect "a crash alone does not cost db1's directory its id" noticed db1 0

begin_with_db1 1
snapshot db2
must 'the standby confirms commits again' await 30 whole 1
insert db1 2
old=$(postmaster_of db2)
restore db2
must 'a restore under a running server is noticed' await 20 noticed db2 2
expect '... and ends that server' await 20 not test -d "/proc/$old"
must 'the standby catches up' await 60 eval 'whole 1 && has_rows db2 2 2>/dev/null'

stop db1
cp -a "$work/db1/data" "$work/db1/snapshot"
start db1
begin_with_db1 1
insert db1 3
crash db1 db2
restore db1
start db1
must "a primary's restored directory is noticed" await 20 noticed db1 1
# The witness still shows the state before the crash until the lease has expired, so the server itself is asked.
is_writable() { [ "$(sql "$1" 'SELECT pg_is_in_recovery()' 2>/dev/null)" = f ]; } # name
expect '... and does not serve' never 5 is_writable db1
expect '... nor is it named as the primary' not primary_is db1
start db2
must 'the standby takes over' await 60 eval 'primary_is db2 && whole 1'
expect '... with every commit' has_rows db2 3

must 'all have settled' await 30 settled 1
snapshot db1
must 'db1 confirms commits' await 30 whole 1
insert db2 4
crash db1 db2
restore db1
start db1
must 'the last copy is a restored one' await 20 noticed db1 2
must 'an operator promotes it' await 60 logged failover.txt pgmesh_as db1 failover --to db1 --allow-data-loss --cluster live \
    --term "$(field db1 .term)"
expect '... with the rows of the snapshot' has_rows db1 3
