#!/usr/bin/env bash
# WAL that was never acknowledged does not get a standby promoted that has a closed port. Such a standby
# still acknowledges commits, and takes over, when no other can.
# LIMIT: 240
. "$(dirname "$0")/../lib.sh"
live_begin passed_over
member db1 database fra
member db2 database fra switchover_on_stop=on
member db3 database ams
member wit1 witness lux
member wit2 witness lux
live_cluster --set lease=2s --set standby_timeout=3s
begin_with_db1 2

lists() { [ "$(field wit1 'select(.joint == null) | .sync.members | join(" ")')" = "$1" ]; } # names
has_row() { [ "$(sql "$1" "SELECT count(*) FROM ledger WHERE id = $2" app)" = 1 ]; } # name, id
lose_with_db3_ahead() { # primary, the other standby, id
    sql "$1" "INSERT INTO ledger VALUES ($3)" app
    in_net "$2" iptables -A INPUT -p tcp --sport 5432 -j DROP
    sql "$1" "SET synchronous_commit = local; INSERT INTO ledger VALUES (-$3)" app
    await 10 has_row db3 "-$3" || return 1
    crash "$1"
    await 30 primary_is_not "$1"
    in_net "$2" iptables -D INPUT -p tcp --sport 5432 -j DROP
}

in_net db3 iptables -A INPUT ! -i lo -p tcp --syn --dport 5432 -j REJECT
expect 'a standby with a closed port stops being synchronous' await 30 lists db2
must 'the primary is lost while it is ahead' lose_with_db3_ahead db1 db2 2
must 'the other one takes over' primary_is db2
expect '... with the acknowledged row' has_row db2 2

must 'as the last standby, db3 is synchronous' await 90 lists db3
must '... although its port is known to be closed' await 30 says 'db2 cannot connect to PostgreSQL on db3' pgmesh_as wit1 status
http_start db2
expect '... so no pod could be spared' await 20 says 'unable to connect to db3' in_net db2 curl -s 'http://127.0.0.1:8008/readiness?whole'
kill_postmaster db2
expect 'a crash of PostgreSQL is then no reason to promote it' await 30 grep -q +restart "$work/log/db2.log"
must '... so the primary stays' await 60 eval 'sql db2 "SELECT 1" >/dev/null 2>&1 && primary_is db2 && lists db3'
sql db2 'INSERT INTO ledger VALUES (3)' app
# The primary discards its earlier tests when it hears that the standby streams again.
must 'the standby streams again' await 30 eval '[ "$(field db2 ".members[] | select(.name == \"db3\") | .streaming")" = true ]'
for name in db2 db3; do
    must "the port is found closed again, says $name" await 40 says 'db2 cannot connect to PostgreSQL on db3' pgmesh_as "$name" ready
done
kill -TERM "$(guard_of db2)"
expect 'a primary that was shut down is waited for' await 20 grep -q '+primary-awaited' "$work/log/db3.log"
expect '... unless an operator names the standby' logged said.txt pgmesh_as db3 failover --to db3
expect '... which takes over' await 30 primary_is db3
expect '... with the last commit' has_row db3 3
expect 'the status does not claim that writes work' await 10 says 'Applications may be unable to connect to db3' pgmesh_as wit1 status
exit "$failed"
