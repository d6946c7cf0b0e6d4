#!/usr/bin/env bash
# A member that does not answer agrees to nothing: what the live tests wait for must be false then. Needs no server.
# NO CLUSTER
. "$(dirname "$0")/../lib.sh"
live_name=silence

for options in -e -er -ce --exit-status; do
    expect "jq $options: no to silence" not eval 'printf "" | jq '"$options"' .healthy'
done
expect 'jq -e: yes to true' eval '[ "$(echo "{\"healthy\": true}" | jq -e .healthy)" = true ]'
expect 'jq -e: no to false' not eval 'echo "{\"healthy\": false}" | jq -e .healthy >/dev/null'
expect 'jq: as it is without -e' eval '[ "$(printf "" | jq .healthy; echo $?)" = 0 ]'

# The moment that matters: a primary was seen, and then nobody says anything.
primary() { echo db1; }
status() { :; }
clock() { echo 10000000; }
expect 'a silent cluster is not whole' not whole 0
expect 'a silent cluster is not settled' not settled 0
expect 'a silent member is not a standby' not is_standby db1
exit "$failed"
