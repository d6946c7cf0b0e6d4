#!/usr/bin/env bash
# `make arm64-test`, its last part: a witness for arm64, run by QEMU's user mode, votes in a mesh with members of this machine.
. "$(dirname "$0")/../live/lib.sh"
live_begin arm64
programs=$LIVE_ROOT/build/arm64/here
must 'the witness is built for arm64 (packaging/arm64.sh programs)' [ -x "$programs/pgmesh-witness" ]
expect 'and it is not of this processor' eval 'file -b "$LIVE_ROOT/build/arm64/default/pgmesh-witness" | grep -q aarch64'

member db1 database fra
member db2 database ams
member wit1 witness lux
member app observer -
PROGRAMS[wit1]=$programs
live_network
live_init --durability sync
wit1_votes() { status "$1" | jq -e '.members[] | select(.name == "wit1") | .state == "up" and .vote' >/dev/null 2>&1; }

start db1 db2 wit1 app
must 'the cluster is whole' await 90 whole 1
expect 'the witness votes' await 10 wit1_votes db1
must 'the application makes its table' make_ledger "$(primary)"
writer_start

# Of three voters two are left, so nothing is decided without the witness.
was=$(primary)
crash "$was"
must 'the primary is lost: the other database takes over with its vote' await 30 primary_is_not "$was"
start "$was"
must 'the former primary follows' await 60 whole 1

stop wit1
was=$(primary) before=$(term)
start wit1
must 'it is restarted, and votes with the store that it had' await 30 wit1_votes "$was"
expect 'nobody took over meanwhile' [ "$(term)" = "$before" ]
prove
