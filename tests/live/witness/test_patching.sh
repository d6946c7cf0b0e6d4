#!/usr/bin/env bash
# In strict mode, the only standby is restarted and put into maintenance mode while the witness stands in. It also stands in
# for a standby that is slow, but the cluster is then not ready. A full log only slows commits down to the pace of that standby.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../witness.sh"
live_begin patching
keeping_members 8MB
live_cluster --durability strict --set lease=2s
must 'the witness is listed' await 60 is_protected
writer_start app --every-ms 20

must 'the link to the standby is narrowed' narrow_link_to "$standby" 2mbit
sql "$leader" "SELECT pg_logical_emit_message(true, 'test', repeat('x', 4000000))" >/dev/null
expect 'writes go on for a slow standby' writes_go_on
expect '... but the cluster is not ready' await 10 says "^degraded.*$standby is .* behind while wit1 stands in" pgmesh_as app ready
fill_log() {
    until [ -e "$work/enough" ]; do
        sql "$leader" "SELECT pg_logical_emit_message(true, 'test', repeat('x', 100000))" &>/dev/null || :
    done
}
fill_log &
must 'the log fills' await 30 grep -aq 'log of witness "wit1" is full' "$work/log/$leader.log"
expect 'the witness stays listed' never 4 not witness_is_listed "$leader"
expect '... and writes go on' writes_go_on 5
touch "$work/enough"
must 'the link is widened' narrow_link_to "$standby" 10gbit
must 'the cluster is ready once the standby has caught up' await 30 logged ready.txt pgmesh_as app ready

postmaster=$(postmaster_of "$standby")
expect 'the standby is restarted' logged restart.txt pgmesh_as app restart "$standby" --yes
must '... and is listed again' await 30 is_protected
expect '... with another postmaster' [ "$(postmaster_of "$standby")" != "$postmaster" ]

must 'it is put into maintenance mode' await 10 logged maintenance.txt pgmesh_as app member maintenance "$standby" on
expect 'the witness then acknowledges alone' await 20 witness_is_alone "$leader"
expect '... and writes go on' writes_go_on

crash wit1
expect 'without the witness, the standby acknowledges again' await 20 witness_has_left "$leader"
expect '... and writes go on' writes_go_on
expect '... with two copies' grep -q "pgmesh_${standby}_" <<<"$(list_synchronous "$leader")"
expect 'it cannot be restarted now' not logged restart.txt pgmesh_as app restart "$standby" --yes
expect 'the refusal names the witness' grep -q 'wit1 cannot stand in' "$work/log/restart.txt"

start wit1
must 'the witness relieves it again' await 40 witness_is_alone "$leader"
must 'writes go on' writes_go_on
crash "$leader"
expect 'an operator promotes it without accepting a loss' await 40 logged failover.txt pgmesh_as app failover --to "$standby"
expect 'it has every acknowledged row' has_every_row "$standby"
