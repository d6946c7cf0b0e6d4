#!/usr/bin/env bash
# The standby loses power, and the primary goes on in strict mode through the witness. Then the primary is destroyed while the
# witness loses power too. The standby returns, and takes over with every commit and without an operator.
# LIMIT: 240
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../disks.sh"
. "$(dirname "$0")/../lib/numbers.sh"
. "$(dirname "$0")/../witness.sh"
live_begin stand_in
disks_possible || { echo "ok $live_name # SKIP $SKIP"; exit 0; }

keeping_members 64MB http_listen=127.0.0.1:8008
live_network
must 'each voter gets a disk' make_disks db1 db2 wit1
live_init --durability strict
move_votes_to_disks db1 db2 wit1
started=$(clock)
start_all
must 'a whole cluster lists the witness, and sends it no WAL' await 90 is_at_rest
must 'the application makes its table' make_ledger "$leader"
writer_start
http_start app

since=$(clock)
unplug "$standby"
must 'the standby loses power' cut_power "$standby"
must 'writes go on' writes_go_on
say "the application waited for $(outage "$since" "$(clock)" | cut -d' ' -f1) ms"
must 'the witness alone acknowledges them' await 20 witness_is_alone "$leader"

# The growth is measured from the witness's first report.
read_metric() { in_net app curl -s http://127.0.0.1:8008/metrics | series "$1"; } # name
must 'the log has begun' await 10 agrees 0 'echo 1 20000000' 'read_metric pgmesh_witness_log_used_bytes'
sql "$leader" "CREATE TABLE secrets AS SELECT 'for-your-eyes-only' FROM generate_series(1, 100);
    SELECT pg_switch_wal(), pg_logical_emit_message(true, 'test', repeat('x', 1000000))" >/dev/null
expect "the primary's WAL shows the rows" grep -rqa for-your-eyes-only "$work/$leader/data/pg_wal"
expect "the witness's disk does not" not grep -rqa for-your-eyes-only "$work/wit1"

# The log has that megabyte and at most a segment more. It has grown for at least a second, and at most since the witness's start,
# because the log need not be empty at rest.
bound_time_left() { echo 2 $((68 * ($(clock) - started) / 1000000)); }
expect 'a metric says how long the log will last' await 10 agrees 0 bound_time_left 'read_metric pgmesh_witness_log_left_seconds'
expect '... how much it holds' await 10 agrees 0 'echo 1000000 20000000' 'read_metric pgmesh_witness_log_used_bytes'
expect '... and how large it is' await 10 agrees 1048576 'stat -c %s "$work"/wit1/wal/*.wal' 'read_metric pgmesh_witness_log_size_bytes'

former=$(agent_of "$leader")
kill -HUP "$(guard_of "$leader")"
must 'a reload replaces the agent' await 20 has_other_agent "$leader" "$former"
must 'the new one continues the log' writes_go_on

must 'the primary and the witness lose power' cut_power "$leader" wit1
rm -r "$work/$leader/data"
plug "$standby"
start wit1 "$standby"
must 'the standby takes over' await 60 primary_is "$standby"
must 'it has every acknowledged row' has_every_row "$standby"
is_proven() { [ "$(pgmesh_as "$standby" history --output json | jq '.history | max_by(.term).nothing_lost_proven')" = true ]; }
expect 'the failover is called proven' await 10 is_proven
expect 'strict mode acknowledges nothing that only this server could replay' never 3 acks_after "${WRITER_LOGS[0]}" "$last_start_us"

start "$leader"
must 'the former primary is cloned' await 90 is_protected
must 'writes return' writes_go_on
prove
