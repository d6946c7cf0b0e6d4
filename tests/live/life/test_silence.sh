#!/usr/bin/env bash
# A member that does not answer agrees to nothing: what the live tests wait for must be false then. Needs no server.
# NO CLUSTER
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../lib/footprint.sh"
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

judges_footprint_as() { # beginning of the result, samples, growth for each in kB
    local file said
    file=$(mktemp)
    seq "$2" | awk -v growth="$3" -v OFS='\t' '{ print $1, "db1", "agent", 7, 5000 + $1 * growth, 20, 4 }' >"$file"
    said=$(footprint_judge "$file" | tail -n 1)
    rm "$file"
    [[ $said = "$1"* ]]
}
expect 'a process that does not grow passes' judges_footprint_as ok 60 0
expect 'one that grows fails' judges_footprint_as 'not ok' 60 500
expect 'too few samples give no result' judges_footprint_as '#' 5 0
expect 'nor do none' judges_footprint_as '#' 0 0
exit "$failed"
