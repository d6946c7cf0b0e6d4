#!/usr/bin/env bash
# LIMIT: 300
# Servers whose WAL differs within one timeline: a primary that comes back with less, and a standby that ran alone. The server with the
# acknowledged commits wins, and the other one's WAL is kept.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../lib/wal_damage.sh"
live_begin wal_content
member db1 database fra
member db2 database ams
member wit1 witness lux
live_cluster --durability strict
begin_with_db1 1

rows=0
acknowledge() { # primary: 100 more rows
    sql "$1" "INSERT INTO ledger SELECT $rows + n, '$1', repeat('x', 500) FROM generate_series(1, 100) n" app
    rows=$((rows + 100))
}
has_all() { [ "$(sql "$1" 'SELECT count(*) FROM ledger' app 2>/dev/null)" = "$rows" ]; } # name
is_writable() { [ "$(sql "$1" 'SELECT pg_is_in_recovery()' 2>/dev/null)" = f ]; }        # name
has_kept() { compgen -G "$work/$1/data.old*" >/dev/null; }                               # name
find_note() { find "$work" -path "*/$1/*" -name hand.wal; }                                          # name
# The power fails everywhere after some commits. $segment and $offset say where those begin.
commit_and_crash() { # primary, standby
    sql "$1" CHECKPOINT
    read -r segment offset < <(locate_wal "$1" 'pg_current_wal_insert_lsn() + 32')
    acknowledge "$1"
    acknowledge "$1"
    crash db1 db2 wit1
}
takes_over() { # standby, former primary
    must "$1 takes over, and $2 is cloned" await 90 eval "primary_is $1 && whole 1"
    expect '... with every acknowledged row' has_all "$1"
    expect '... which the clone has as well' await 10 has_all "$2"
}

commit_and_crash db1 db2
damage_wal db1 "$segment" "$offset"
start db1 wit1
must 'a primary with damaged WAL notices that by itself' await 30 has_logged db1 'wal_distrusted.*unreadable'
agent=$(agent_of db1)
kill_agent db1
must 'its agent is started anew' await 20 has_other_agent db1 "$agent"
expect 'it does not serve while its standby is away' never 3 is_writable db1
start db2
takes_over db2 db1

# Nothing on this host shows the loss.
commit_and_crash db2 db1
file=$work/db2/data/pg_wal/$segment
size=$(stat -c %s "$file")
truncate -s "$((offset - 32))" "$file"
truncate -s "$size" "$file"
rm "$(find_note db2)"
start db2 wit1
must 'a primary that has lost the end of its WAL restarts' await 30 is_writable db2
sql db2 "SET synchronous_commit = local; CREATE TABLE filler AS SELECT generate_series(1, 50000)" app
start db1
must 'the standby finds other WAL, although the primary has written past it' await 30 has_logged db1 wal_differs
takes_over db1 db2
expect "the WAL that only db2 had is kept" has_kept db2

run_alone() { # name
    stop "$1"
    rm "$work/$1/data/standby.signal"
    run_single "$1" 'CREATE TABLE alone AS SELECT generate_series(1, 200000)'
}
rm -r "$work"/db2/data.old*
must 'the standby is run as a primary by hand' run_alone db2
crash db1
start db2
must 'it notices that without a primary to compare with' await 30 has_logged db2 'wal_distrusted.*outside pgmesh'
expect '... and is not promoted' never 5 is_writable db2
start db1
takes_over db1 db2
expect "what it wrote is kept" has_kept db2

# With damage and no other copy, the decision is the operator's.
commit_and_crash db1 db2
damage_wal db1 "$segment" "$offset"
start db1 wit1
must 'the last copy is damaged' await 30 eval '[ "$(grep -c "wal_distrusted.*unreadable" "$work/log/db1.log")" = 2 ]'
give_up() {
    pgmesh_as db1 failover --to db1 --allow-data-loss --cluster live --term "$(field db1 .term)" >>"$work/log/failover.txt" 2>&1 &
    order=$!
    await 10 is_writable db1
}
must 'an operator can promote it' await 60 give_up
rows=$((rows - 200))
expect '... with the rows before the damage' has_all db1
expect '... but admits no application without a standby' never 2 primary_is db1
start db2
must 'the standby rejoins, without waiting for more WAL' within 90 whole 1
wait "$order" || :
