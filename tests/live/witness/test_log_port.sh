#!/usr/bin/env bash
# A standby that cannot connect to the witness log is reported in time. If it then needs the log, all commands give that reason,
# and none suggests giving up the commits.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../witness.sh"
live_begin log_port
keeping_members 64MB
live_cluster --durability strict --set lease=2s --set switchover_timeout=5s
must 'the witness is listed' await 60 is_protected
writer_start app --every-ms 20

gives_reason() { says "$standby cannot connect to the log of wit1" pgmesh_as "$standby" "$@" && not grep -q allow-data-loss "$work/log/said.txt"; } # command...

expect 'an open port is no finding' await 20 logged ready.txt pgmesh_as "$standby" ready
in_net wit1 iptables -A INPUT -p tcp --syn -s "${ADDRESS[$standby]}" --dport 17400 -j REJECT --reject-with tcp-reset
expect 'a port that refuses new connections is' await 20 says 'cannot connect to the witness log' pgmesh_as "$standby" ready

crash "$standby"
must 'the witness stands in' await 20 witness_is_alone "$leader"
must '... and acknowledges commits' writes_go_on
crash "$leader"
start "$standby"
expect 'the status says why there is no failover' await 30 gives_reason status
expect 'so does ready' gives_reason ready
expect 'so does why-not' gives_reason why-not
expect 'so does a failover' await 30 gives_reason failover --to "$standby"

heal wit1
must 'with the port open, the standby takes over' await 40 primary_is "$standby"
expect 'it has every acknowledged row' has_every_row "$standby"
