#!/usr/bin/env bash
# No step of "member replace" needs more live voters than the cluster needed before, and a command that stopped at any
# step can be repeated. The new witness has no vote file, as on the appliance.
. "$(dirname "$0")/../lib.sh"
live_begin replace_quorum
member db1 database fra
member db2 database ams
member wit1 witness lux
live_cluster --primary db1 --set lease=2s

replace() { # seconds
    logged replace.txt pgmesh_as db1 member replace wit1 --root-key "$work/mesh/root.key" --out "$work/new" --timeout "$1"
}
witness_is() { [ "$(field db1 ".members[] | select(.name == \"wit1\") | $1")" = true ]; } # condition
voters_are() { [ "$(field db1 '.voters | sort | join(" ")')" = "$1" ]; }

crash wit1
must 'the cluster misses the witness' await 30 witness_is '.state != "up" and .heard_ms > 2500'
replace 2 || :
must 'a replacement is begun' test -s "$work/new/member.key"
rm -r "$work/mesh/wit1" "$work/new/state/store"
mv "$work/new" "$work/mesh/wit1"

lose_new_witness_at() { # step, voters
    start wit1
    must 'the new witness is up' await 30 witness_is '.state == "up"'
    replace 30 &
    local command=$!
    must "$1" await 30 voters_are "$2"
    crash wit1
    expect 'the command fails without the new witness' not wait "$command"
    expect 'the primary goes on committing' logged commit.txt sql db1 'SELECT txid_current()'
}
lose_new_witness_at 'the old vote is removed first' 'db1 db2'
lose_new_witness_at 'the repeated command adds the new one' 'db1 db2 wit1'

start wit1
must 'the new witness is up' await 30 witness_is '.state == "up"'
# If its admission was decided before it went down, nothing is left to do, and the command says that it is running.
expect 'the command finishes what is left' eval 'replace 30 || grep -q "it is running" "$work/log/replace.txt"'
expect 'and the witness votes' await 30 witness_is .vote
expect 'after that, the running member is not replaced again' not replace 30
exit "$failed"
