#!/usr/bin/env bash
# Each server has its votes and its data on one volume, and a table fills both volumes. The statement fails, as it does without
# pgmesh. The members go on voting, so the table can be read and dropped.
. "$(dirname "$0")/../lib.sh"
live_begin disk_full
member db1 database fra
member db2 database ams
member wit1 witness lux
live_network
for name in db1 db2; do
    mkdir -p "$work/$name"
    mount -t tmpfs -o size=400m,mode=755 none "$work/$name"
done
live_init
for name in db1 db2; do
    cp -a "$work/mesh/$name/state" "$work/$name/state"
    mount --bind "$work/$name/state" "$work/mesh/$name/state"
done
start_all
begin_with_db1 1
make_ledger db1

leave_free() { mount -o "remount,size=$(($(df -k --output=used "$work/$1" | tail -n 1) + $2))k" "$work/$1"; } # server, kB
votes_of() { cksum <"$work/mesh/$1/state/store"; }
has_saved_since() { [ "$(votes_of "$1")" != "$2" ]; } # server, earlier votes

# A new WAL segment has room for the whole statement, so only the table lacks space.
sql db1 'CREATE TABLE big (t text)' app
sql db1 'SELECT pg_switch_wal()' >/dev/null
sql db1 "INSERT INTO big VALUES ('kept')" app
must 'the standby has the table' await 20 eval '[ "$(sql db2 "SELECT t FROM big" app 2>/dev/null)" = kept ]'
leave_free db1 2000
leave_free db2 4000
expect 'the statement fails for lack of space' not logged insert.txt \
    sql db1 "INSERT INTO big SELECT repeat('x', 1000) FROM generate_series(1, 3000)" app
must '... as PostgreSQL says' grep -q 'Check free disk space' "$work/log/insert.txt"

# Every member saves its vote file when it hears that another one has restarted.
for round in 1 2 3; do
    for name in db1 db2; do cat /dev/zero >>"$work/$name/ballast" 2>/dev/null || :; done
    before1=$(votes_of db1) before2=$(votes_of db2)
    crash wit1
    start wit1
    expect "both servers save their votes on a full volume ($round)" await 20 eval \
        'has_saved_since db1 "$before1" && has_saved_since db2 "$before2"'
done
expect 'no member has stopped' not grep -q store-failed "$work"/log/db[12].log
expect 'the primary has kept its term' [ "$(term)" = 1 ]
expect 'the table can be read' [ "$(sql db1 'SELECT t FROM big' app)" = kept ]
expect 'and dropped' sql db1 'SET synchronous_commit = local; DROP TABLE big' app

leave_free db1 300000
names_full_standby() {
    { pgmesh_as wit1 status --output json || :; } |
        jq -e '.members[] | select(.name == "db2") | .not_serving // "" | test("almost full|No space left")' >/dev/null
}
for _ in 1 2 3 4; do
    sql db1 "SET synchronous_commit = local; SELECT pg_logical_emit_message(true, 'x', 'y'), pg_switch_wal()" >/dev/null
done
expect 'the status says why the standby cannot stream' await 30 names_full_standby

for name in db1 db2; do leave_free "$name" 300000; done
expect 'the cluster is whole once there is space' await 60 whole 1
