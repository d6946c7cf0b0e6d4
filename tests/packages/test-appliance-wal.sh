#!/usr/bin/env bash
# The witness appliance keeps WAL: a seed turns the option on, and the log survives a power cut together with the primary's loss.
. "$(dirname "$0")/../live/lib.sh"
. "$(dirname "$0")/../live/appliance.sh"
. "$(dirname "$0")/../live/witness.sh"
live_begin appliance_wal
image=${APPLIANCE:-build/appliance/pgmesh-witness.iso}
must 'the image is built (make appliance)' [ -s "$image" ]

boot_with_seed() { # contents of the file keep_wal
    local options
    printf '%s\r\n' '' '# The size of the log' "$1" >"$work/seed/keep_wal"
    pack_seed
    mapfile -t options < <(as_cd; with_seed)
    power_on "${options[@]}"
}
witness_votes() { [ "$(field db1 '.members[] | select(.name == "wit1") | .state == "up" and .vote')" = true ]; }

member db1 database fra
member db2 database ams
member wit1 witness lux listen=0.0.0.0:7400
member app observer -
live_network
live_init --durability strict
appliance_seed
truncate -s $((64 + 128 * 12 / 10))M "$votes" # The manual asks for this much.
start db1 db2 app

boot_with_seed plenty
must 'a mistaken size does not keep the witness from voting' await 120 witness_votes
expect 'the console names the mistake' grep -aq 'keep_wal on the seed was ignored' "$console"
must 'the databases come up' await 90 whole 1
expect 'the witness is not synchronous' witness_has_left "$(primary)"

crash wit1
rm -r "$work/seed/wit1"
boot_with_seed 128MB
must 'a seed without the key turns the option on' await 150 is_at_rest
must 'the application makes its table' make_ledger "$leader"
writer_start

crash "$standby"
must 'the appliance stands in for the standby' await 30 witness_is_alone "$leader"
must 'writes go on' writes_go_on

crash "$leader"
crash wit1
rm -r "$work/$leader/data"
mapfile -t how < <(as_cd)
power_on "${how[@]}"
start "$standby"
must 'after a boot without the seed, the standby takes over' await 150 primary_is "$standby"
must 'it has every acknowledged row' has_every_row "$standby"

start "$leader"
must 'the former primary is cloned' await 90 is_protected
must 'writes return' writes_go_on

crash wit1
boot_with_seed 0
expect 'a log that is turned off is deleted' await 180 grep -aq 'Deleted the log of member wit1' "$console"
prove
