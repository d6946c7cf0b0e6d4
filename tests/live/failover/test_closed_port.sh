#!/usr/bin/env bash
# A standby to which others cannot connect is reported, and is refused as the target of a switchover. It still takes over
# in a failover. "why" and "history" ask another member if the first has lost its journal.
# LIMIT: 240
. "$(dirname "$0")/../lib.sh"
live_begin closed_port
member db1 database fra
member db2 database ams
member wit1 witness lux
member app observer -
live_cluster --set lease=2s
begin_with_db1 1

firewall() { in_net "$1" iptables "$2" INPUT -s "${ADDRESS[$3]}" -p tcp --syn --dport 5432 -j "$4"; } # host, -A or -D, source, action
switch_to() { logged said.txt pgmesh_as wit1 switchover --to "$1"; }
stay_on_db1() { primary_is db1 || { await 60 settled 1 && switch_to db1 && await 60 settled 1; }; }

firewall db2 -A db1 REJECT
expect 'a port that was closed a moment ago prevents a switchover' not switch_to db2
expect 'the refusal has the cause' said 'db1 cannot connect to PostgreSQL on db2: connection refused'
expect 'the command is not repeated' [ "$(grep -c -- '-switchover .*cannot connect' "$work/log/db1.log")" = 1 ]
expect 'so has ready' await 10 says 'db1 cannot connect to PostgreSQL on db2' pgmesh_as wit1 ready
expect 'the cluster is degraded' await 10 says DEGRADED pgmesh_as wit1 status
firewall db2 -D db1 REJECT
stay_on_db1

firewall db2 -A app DROP
expect 'a port that is closed only to applications is found' await 40 says 'app cannot connect to PostgreSQL on db2: connection timed out' pgmesh_as wit1 status
expect 'the primary hears of it' await 20 says 'app cannot connect to PostgreSQL on db2' pgmesh_as db1 status
expect 'and prevents a switchover' not switch_to db2
expect 'unless it is forced' logged said.txt pgmesh_as wit1 switchover --to db2 --force
firewall db2 -D app DROP
stay_on_db1
expect 'the warning ends' await 20 answers_without wit1 'cannot connect' status

sed -i '1i host replication all all reject' "$work/db2/data/pgmesh_hba.conf"
sql db2 'SELECT pg_reload_conf()' >/dev/null
expect 'so does a login that fails' not switch_to db2
expect 'which is logged with its reason' grep -q 'login_test_failed.*pg_hba.conf rejects' "$work/log/db1.log"
sed -i '/^host replication all all reject$/d' "$work/db2/data/pgmesh_hba.conf"
sql db2 'SELECT pg_reload_conf()' >/dev/null
stay_on_db1

# ---- what must remain possible ----

must 'a switchover works right after the repair' switch_to db2
must 'the former primary follows' await 60 settled 1
firewall db1 -A db2 REJECT
expect 'the closed port is found at rest' await 20 says 'db2 cannot connect to PostgreSQL on db1' pgmesh_as wit1 ready
crash db2
must 'the only standby takes over nevertheless' await 30 primary_is db1
firewall db1 -D db2 REJECT

# ---- a member without a journal is asked first ----

failover=$(term)
stop app
rm "$work"/mesh/app/state/journal*
start app
await 20 logged said.txt pgmesh_as app history
for way in control control_command; do
    conf=$work/mesh/operator/$way.conf runner=
    [ "$way" = control ] || runner="$LIVE_BIN/pgmesh control --control "
    for name in app db2 wit1; do echo "$way = $runner$work/mesh/$name/state/control.sock"; done >"$conf"
    logged said.txt "$LIVE_BIN/pgmesh" why --config "$conf" || :
    expect "why finds the failover through $way" said "db2's lease expired"
    logged said.txt "$LIVE_BIN/pgmesh" history --config "$conf" --output json
    expect 'and history every term' logged jq.txt jq -e "[.history[].term] == [range(1; $failover + 1)] and .history[-1].kind == \"failover\"" "$work/log/said.txt"
done
expect 'a member that is named is the only one asked' not logged said.txt pgmesh_as app why 2

start db2
must 'the crashed primary returns' await 60 whole 1
logged said.txt pgmesh_as db2 why "$failover" || :
expect 'it does not date the failover by its return' not grep -E 'expired at [0-9]' "$work/log/said.txt"
knows_failover() { # member
    pgmesh_as "$1" history --output json | jq -e "[.history[].term] == [range(1; $failover + 1)] and
        (.history[-1] | .kind == \"failover\" and .from == \"db2\" and .reason != null and .missed != true)" >/dev/null
}
expect 'its history has the failover from the members that saw it' await 10 knows_failover db2
expect 'as has that of the member without a journal' await 10 knows_failover app

unplug db2
logged said.txt pgmesh_as db2 history
expect 'cut off from them, it admits that it missed it' said "db2 did not see how term $failover began"
