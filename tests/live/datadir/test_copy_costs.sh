#!/usr/bin/env bash
# A primary that two standbys cannot copy: they see why before it pays for a checkpoint. Without the cause they are copied.
# LIMIT: 240
. "$(dirname "$0")/../lib.sh"
live_begin copy_costs
three_databases
live_network
live_init
start db1 wit1 wit2
must 'db1 serves' await 60 primary_is db1
# A file of root's somewhere in its data directory.
mkdir "$work/db1/data/base/dumps" && chmod 755 "$work/db1/data/base/dumps"
echo secret >"$work/db1/data/base/dumps/dump.sql" && chmod 600 "$work/db1/data/base/dumps/dump.sql"
mkfifo "$work/db1/data/base/pipe" # which nobody may wait for
before=$(checkpoints_requested db1)
start db2 db3
for name in db2 db3; do
    must "$name says which file it is" await 60 grep -q 'goal_failed.*dump.sql.*: Permission denied' "$work/log/$name.log"
done
# Each failure doubles the pause before the next attempt.
looks() { status "$1" | jq -e '.server.goal_failures >= 2' >/dev/null; }
for name in db2 db3; do must "$name has looked again" await 120 looks "$name"; done
expect 'the primary has paid for no copy' [ "$(($(checkpoints_requested db1) - before))" -eq 0 ]
expect 'status tells the cause' await 20 eval '"$LIVE_BIN/pgmesh" status --control "$work/mesh/db2/state/control.sock" | grep -q "dump.sql"'
rm -r "$work/db1/data/base/dumps" "$work/db1/data/base/pipe"
expect 'without that file both are copied' await 90 whole 2
exit "$failed"
