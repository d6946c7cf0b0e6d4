#!/usr/bin/env bash
# A copy that fails for what nobody can foresee, a damaged page: the next standby does not make the primary pay for the same again, unless an
# operator says so.
# LIMIT: 180
. "$(dirname "$0")/../lib.sh"
live_begin copy_turns
three_databases
live_network
live_init
start db1 wit1 wit2
must 'db1 serves' await 60 primary_is db1
sql db1 'CREATE TABLE t WITH (autovacuum_enabled = off) AS SELECT g FROM generate_series(1, 2000) g'
sql db1 'VACUUM (FREEZE) t'
sql db1 CHECKPOINT
page=$work/db1/data/$(sql db1 "SELECT pg_relation_filepath('t')")
cp -p "$page" "$work/whole"
printf 'damaged' | dd of="$page" bs=1 seek=12000 conv=notrunc status=none
start db2
must 'the copy of db2 fails' await 60 grep -q 'goal_failed.*checksum' "$work/log/db2.log"
before=$(checkpoints_requested db1)
start db3
expect 'db3 waits for its turn' await 60 grep -q 'goal_failed.*delaying the clone.*failed to clone db1' "$work/log/db3.log"
looks() { status "$1" | jq -e '.server.goal_failures >= 3' >/dev/null; }
must 'both have looked again' await 60 eval 'looks db2 && looks db3'
expect 'the primary has paid for one copy' [ "$(checkpoints_requested db1)" -eq "$before" ]
names_remedy() { [[ $(pgmesh_as wit1 status 2>&1 | tr -s ' \n' ' ') == *'"pgmesh reinit db2" ends the wait'*checksum* ]]; }
expect 'status gives the cause, and the command that ends the wait' await 20 names_remedy
dd if="$work/whole" of="$page" bs=1 skip=12000 seek=12000 count=7 conv=notrunc status=none
for name in db3 db2; do
    pgmesh_as db1 reinit "$name" >/dev/null
    expect "$name is copied as soon as an operator says so" await 40 is_standby "$name"
done
exit "$failed"
