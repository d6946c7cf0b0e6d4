#!/usr/bin/env bash
# A witness is restarted without keep_wal while its log has the only second copy. The advice must lead back to those commits.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../witness.sh"
live_begin log_turned_off
keeping_members
live_cluster --durability strict

must 'a whole cluster lists the witness' await 60 is_protected
crash "$standby"
must 'the witness stands in' await 20 witness_is_alone "$leader"
sql "$leader" 'CREATE TABLE saved ()'
crash "$leader"

conf=$work/mesh/wit1/node.conf
crash wit1
cp "$conf" "$work/keeping.conf"
sed -i '/^keep_wal/d' "$conf"
start wit1 "$standby"
must 'the standby asks for an operator' await 60 grep -q '+operator-needed' "$work/log/$standby.log"
expect 'it names the option' grep -q '+operator-needed.*wit1 with keep_wal on' "$work/log/$standby.log"
expect 'and suggests no loss' not grep -q 'allow-data-loss' "$work/log/$standby.log"
expect 'the status names it too' await 20 says 'turn it on again' pgmesh_as "$standby" status

crash wit1
cp "$work/keeping.conf" "$conf"
start wit1
must 'with the option, the standby takes over' await 60 primary_is "$standby"
expect 'and has the commit that only the log had' await 20 sql "$standby" 'TABLE saved'
exit "$failed"
