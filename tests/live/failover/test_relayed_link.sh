#!/usr/bin/env bash
# The link between the primary and the witness fails. Heartbeats take another way, so nothing moves; a command cannot,
# and is refused instead of being lost.
. "$(dirname "$0")/../lib.sh"
live_begin relayed_link
member db1 database fra
member db2 database ams
member wit1 witness lux
live_cluster
begin_with_db1 1

deafen db1 wit1
deafen wit1 db1
# "resume" changes nothing here, so it can be repeated until the witness has noticed.
is_refused() { [[ $(pgmesh_as wit1 resume --timeout 2 2>&1) == *'wit1 reaches db1 only through other members'* ]]; }
expect 'the witness refuses a command that it cannot forward' await 20 is_refused
expect 'the standby forwards one' logged pause.txt pgmesh_as db2 pause
expect 'db1 is still the primary' primary_is db1
heal db1
heal wit1
expect 'so does the witness, once the link is back' await 30 logged resume.txt pgmesh_as wit1 resume
exit "$failed"
