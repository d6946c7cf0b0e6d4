#!/usr/bin/env bash
# A server that cannot hold the virtual address is reported before it is needed. It still replaces a dead primary, and the
# cluster is then not called healthy.
. "$(dirname "$0")/../lib.sh"
live_begin virtual_address_missing
vip=10.77.99.99
member db1 database fra "virtual_address=$vip"
member db2 database ams
member wit1 witness lux
live_cluster --primary db1 --set lease=2s

is_named() { says 'db2: its host cannot hold the virtual address' pgmesh_as wit1 "$1"; } # command
is_healthy() { [ "$(field wit1 .healthy)" = true ]; }
is_ready() { logged ready.txt pgmesh_as wit1 ready; }

expect 'a server without the option is named' await 10 is_named ready
expect '... and the cluster is not ready' not is_ready

must 'the standby is synchronous' await 60 settled 1
expect 'pgmesh does not choose it for a switchover' refuses 'virtual address' pgmesh_as wit1 switchover --yes
must 'an operator can name it, and is warned' says 'NOTICE: db2: its host cannot hold' pgmesh_as wit1 switchover --to db2
must 'it has taken over' await 60 eval 'primary_is db2 && is_standby db1 && whole 1'
must 'the switchover back succeeds' logged switchover.txt pgmesh_as wit1 switchover --yes
must 'the former primary serves again' await 60 eval 'primary_is db1 && is_standby db2 && whole 1'

echo 'virtual_address = none' >>"$work/mesh/db2/node.conf"
must '"none" needs only a reload' logged reload.txt "$LIVE_BIN/pgmesh-guard" --reload "$(guard_of db2)"
expect 'a server that needs no address is ready' await 20 is_ready

stop db2
sed -i '/^virtual_address = none/d' "$work/mesh/db2/node.conf"
printf '%s\n' "virtual_address = $vip" 'virtual_address_device = front0' >>"$work/mesh/db2/node.conf"
start db2
must 'the standby returns' await 60 settled 1
expect 'a server without the interface is named' await 10 is_named ready
expect '... by doctor too' is_named doctor
expect 'naming that server does not excuse it' refuses 'use --force' pgmesh_as wit1 switchover --to db2

in_net db2 ip link add front0 type veth peer name front1
expect 'an interface that is down does not help' never 2 not is_named status
in_net db2 sh -c 'ip link set front0 up && ip link set front1 up'
expect 'with the interface up, the cluster is ready' await 15 is_ready

in_net db2 ip link delete front0
must 'its loss is noticed' await 10 is_named status
crash db1
expect 'the server still replaces a dead primary' await 20 primary_is db2
start db1
must 'the former primary returns' await 60 is_standby db1
must 'and is synchronous' await 30 eval '[ "$(field wit1 .if_primary_died.takes_over)" = db1 ]'
expect 'the status names the primary' is_named status
expect '... and calls the cluster degraded' says DEGRADED pgmesh_as wit1 status
expect 'the cluster is not healthy' not is_healthy

in_net db2 sh -c 'ip link add front0 type veth peer name front1 && ip link set front0 up && ip link set front1 up'
expect 'it is healthy after the repair' await 15 is_healthy

stop db1
sed -i '/^virtual_address/d' "$work/mesh/db1/node.conf"
start db1
must 'a standby returns without the option' await 60 eval 'settled 1 && [ "$(field wit1 .if_primary_died.takes_over)" = db1 ]'
crash db2
must 'it replaces a dead primary' await 20 primary_is db1
start db2
must 'which returns' await 60 eval '[ "$(field wit1 .if_primary_died.takes_over)" = db2 ]'
expect 'nobody chose this primary, so the cluster is not healthy' never 2 is_healthy
