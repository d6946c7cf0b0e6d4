#!/usr/bin/env bash
# max_connections was raised, and the first standby that was restarted for it becomes the primary before the other one has it: that one
# would replay no more. It is restarted by itself, and follows.
. "$(dirname "$0")/../lib.sh"
live_begin overtaken
three_databases
live_cluster
writer_start || not_ok 'the writer writes'

has() { [ "$(sql "$1" 'SHOW max_connections' 2>/dev/null)" = "$2" ]; } # name, value
old=$(primary)
first=$(other_than "$old")
for name in db1 db2 db3; do [ "$name" = "$old" ] || [ "$name" = "$first" ] || second=$name; done

must 'max_connections is raised' logged set.txt pgmesh_as wit1 set max_connections=130
stop "$first"
start "$first"
must 'one standby is restarted' await 60 is_standby "$first"
must 'it has the new value' has "$first" 130
expect 'the other one has the former value' has "$second" 100
must 'the cluster has settled' await 60 settled 2
must 'the one with the new value becomes the primary' logged switchover.txt pgmesh_as wit1 switchover --to "$first"
must 'the other one is restarted by itself' await 60 has "$second" 130
says_why() { grep -q ' settings_too_low ' "$work/log/$second.log"; }
expect 'its log says why' says_why
must 'the cluster is whole' await 60 whole 2
prove
