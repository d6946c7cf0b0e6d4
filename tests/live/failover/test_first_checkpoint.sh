#!/usr/bin/env bash
# PostgreSQL releases no waiting commit during an immediate checkpoint. So a new primary whose standby cannot reach it empties
# the sync set first, and asks for its first checkpoint afterwards.
. "$(dirname "$0")/../lib.sh"
live_begin first_checkpoint
three_databases
live_cluster --primary db1 --set standby_timeout=3s
begin_with_db1 2
list_events() { # server
    sed -nE 's/.*"synchronous_standby_names" (changed to ""|removed).*/emptied/p; s/.*checkpoint starting: (immediate|fast).*/checkpoint/p' \
        "$work/mesh/$1/state/postgresql.log"
}

for name in db2 db3; do in_net "$name" iptables -A OUTPUT -p tcp ! -d "${ADDRESS[db1]}" --dport 5432 -j DROP; done
crash db1
must 'a standby takes over' await 30 primary_is_not db1
successor=$(primary)
must 'it makes its first checkpoint' await 40 eval '[[ $(list_events "$successor") == *checkpoint* ]]'
expect 'the sync set was emptied before that' eval '[[ $(list_events "$successor") == *emptied*checkpoint ]]'
exit "$failed"
