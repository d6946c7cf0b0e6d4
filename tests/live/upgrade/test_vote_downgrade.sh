#!/usr/bin/env bash
# Release 0.4 takes over the vote files of this version, also from members that are stopped during a failover. It refuses the file
# of a member that was killed during one, and the manual's way out keeps the votes.
# DEEP
# RELEASE: 84e69377
# LIMIT: 600
. "$(dirname "$0")/../lib.sh"
released=${PGMESH_RELEASED:-$("$LIVE_ROOT/tests/released.sh" 84e69377)/build/default} || exit 1
live_begin vote_downgrade

member db1 database fra
member db2 database ams
member wit1 witness lux
member app observer -
live_network
LIVE_BIN=$released live_init
start_all
must 'this version starts on the files of the release' await 90 settled 1
must 'the application makes its table' make_ledger "$(primary)"
writer_start

has_slots() { [ "$(head -c 14 "$work/mesh/$1/state/store")" = 'pgmesh store 6' ]; } # member
start_with() { PROGRAMS[$2]=$1 && start "$2"; }                                     # programs, member
serves_again() { await 60 acks_after "${WRITER_LOGS[0]}" "$(clock)"; }

unplug wit1
must 'the witness expects a failover' await 10 has_slots wit1
crash wit1
plug wit1
start_with "$released" wit1
must 'the release refuses its file' await 20 grep -aq 'has a newer format' "$work/log/wit1.log"
crash wit1
start_with "$LIVE_BIN" wit1
must 'a start of this version converts the file' await 20 not has_slots wit1
stop wit1
start_with "$released" wit1
must 'the release joins the cluster' await 60 settled 1

old=$(primary)
new=$(other_than "$old")
crash "$old"
must 'a failover succeeds with its vote' serves_again
start_with "$released" "$old"
must 'the release starts on the file of a primary that crashed' await 90 settled 1

unplug "$new"
must 'the other server expects a failover' await 10 has_slots "$new"
stop "$new"
plug "$new"
start_with "$released" "$new"
must 'the release starts on the file of a server that was stopped then' await 90 settled 1
must 'writes flow' serves_again
expect 'no vote is lost' not grep -aq store-lost "$work"/log/{db1,db2,wit1}.log
prove
