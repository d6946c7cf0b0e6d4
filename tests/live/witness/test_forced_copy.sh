#!/usr/bin/env bash
# A forced failover gives up no commit that a slow link can still deliver from the witness log, and says what it is waiting for.
# DEEP
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../witness.sh"
live_begin forced_copy
keeping_members 128MB
live_cluster --durability strict
must 'a whole cluster lists the witness' await 60 is_protected
writer_start
must 'failover is paused' logged pause.txt pgmesh_as app pause --reason test

crash "$standby"
must 'the witness stands in' await 20 witness_is_alone "$leader"
sql "$leader" "SELECT pg_logical_emit_message(true, 'test', repeat('x', 100000)) FROM generate_series(1, 300)" >/dev/null
must 'writes go on' writes_go_on
crash "$leader"

device=$(in_net wit1 ip -o -4 addr | awk '$2 != "lo" { print $2; exit }')
must 'the link of the witness is narrowed' in_net wit1 tc qdisc replace dev "$device" root tbf rate 16mbit burst 32k latency 30ms
start "$standby"

force_failover() { pgmesh_as "$standby" failover --to "$standby" --allow-data-loss --cluster live --term "$(field "$standby" .term)"; }
tells_of_copy() { [[ $(force_failover 2>&1 | tee -a "$work/log/failover.txt" | tr -s '\n ' ' ') == *'still copying'* ]]; }
must 'the command says that the copy is under way' await 30 tells_of_copy
must 'it succeeds when it is repeated' await 40 eval 'logged failover.txt force_failover || primary_is "$standby"'
must 'the standby has every acknowledged row' await 20 has_every_row "$standby"
