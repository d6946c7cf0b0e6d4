#!/usr/bin/env bash
# A new cluster whose witness has no vote file, as on the appliance, starts member by member. The status says for whom it waits,
# and no member logs an error. A vote file that is lost later is an error, even if the whole state directory went with it.
. "$(dirname "$0")/../lib.sh"
live_begin first_votes
member db1 database fra
member db2 database ams
member wit1 witness lux
member app observer fra
live_network
must 'the directories are created' live_init --primary db1 --set keep_wal=64MB
rm "$work/mesh/wit1/state/store"

has_logged() { grep -aq "$2" "$work/log/$1.log"; } # member, pattern
witness_votes() { [ "$(field db1 '.members[] | select(.name == "wit1") | .vote')" = true ]; }

start wit1 app
expect 'the status names the first primary' await 20 says 'first start waits for db1, because' pgmesh_as wit1 status
start db1
expect 'and then the voter that a quorum needs' await 20 says 'waits for db2, because .* wit1 cannot vote' pgmesh_as db1 status
start db2
must 'the cluster comes up' await 90 whole 1
must 'and its witness votes' await 30 witness_votes
expect 'no member has logged an error' not grep -a ' error: ' "$work"/log/{db1,db2,wit1,app}.log
expect 'or an event that triggers a webhook for a lost vote file' not has_logged wit1 store-lost

must 'the cluster is at rest' await 30 settled 1
expect 'a script that readmits the witness anyway succeeds' says 'No change was needed' pgmesh_as db1 readmit wit1
expect 'a member that has always voted is not readmitted' refuses 'has not lost its vote' pgmesh_as db1 readmit db2
crash wit1
find "$work/mesh/wit1/state/" -mindepth 1 -delete
start wit1
expect 'the others reveal the loss of a state directory' await 20 has_logged wit1 'error: store-lost'
expect '... also to the webhooks' has_logged wit1 '+store-lost'

crash db1 db2 wit1
rm "$work/mesh/db2/state/store"
start db2
expect 'a member that is alone notices that only its vote file is gone' await 20 has_logged db2 'error: store-lost'
