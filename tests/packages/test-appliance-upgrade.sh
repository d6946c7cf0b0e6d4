#!/usr/bin/env bash
# An appliance of the last release gets today's image under writes, and keeps its disk, its votes, its address and its log.
. "$(dirname "$0")/../live/lib.sh"
. "$(dirname "$0")/../live/appliance.sh"
. "$(dirname "$0")/../live/witness.sh"
live_begin appliance_upgrade
new_image=${APPLIANCE:-build/appliance/pgmesh-witness.iso}
must 'the image is built (make appliance)' [ -s "$new_image" ]
release=$("$LIVE_ROOT/tests/released.sh")
old_image=$LIVE_ROOT/build/appliance/${release##*/}/pgmesh-witness.iso

# The image of 0.6 finds no library that lies outside of Debian's directories, as those of a newer compiler may.
build_old_image() {
    [ -s "$old_image" ] ||
        with_network env -u PGMESH_BUILD SOURCE_DATE_EPOCH="$EPOCHSECONDS" LD_LIBRARY_PATH=/usr/lib/x86_64-linux-gnu \
            "$release/packaging/appliance/build.sh" "${old_image%/*}"
}
# The seed stays attached, with the vote file that "pgmesh init" wrote.
boot() { # image
    local options image=$1
    mapfile -t options < <(as_cd; with_seed)
    power_on "${options[@]}"
}
console_has() { grep -aqF -- "$1" "$console"; }
witness_votes() { [ "$(field "$(primary)" '.members[] | select(.name == "wit1") | .state == "up" and .vote')" = true ]; }

# With two database servers, no failover succeeds without the witness's vote.
fail_over() { # the programs with which the former primary returns
    local former=$leader
    crash "$former"
    await 60 primary_is "$standby" || return

    PROGRAMS[$former]=$1
    start "$former"
    await 90 is_at_rest && writes_go_on
}
stand_in() {
    crash "$standby"
    await 60 witness_is_alone "$leader" && writes_go_on && start "$standby" && await 90 is_at_rest
}

must "the release's image is built" logged image.txt build_old_image
member db1 database fra
member db2 database ams
member wit1 witness lux listen=0.0.0.0:7400
member app observer -
live_network
LIVE_BIN=$release/build/default live_init --durability strict --set lease=3s
for name in db1 db2 app; do PROGRAMS[$name]=$release/build/default; done

mkdir "$work/seed"
echo 128MB >"$work/seed/keep_wal"
printf '%s\n' address=10.0.2.15/25 gateway=10.0.2.2 >"$work/seed/network"
appliance_seed
truncate -s 256M "$votes"
rm "$work/seed/network"

boot "$old_image"
start db1 db2 app
must 'the release forms a cluster' await 150 is_at_rest
must 'the application makes its table' make_ledger "$leader"
writer_start
must "a failover makes the appliance's votes newer than its seed" fail_over "$release/build/default"
must 'and its log is used' stand_in

term_before=$(term)
crash wit1
must 'the cluster misses the witness' await 30 not witness_votes
expect 'writes go on without it' writes_go_on
pack_seed
boot "$new_image"
must 'with the new image it votes again, without a command' await 120 witness_votes
expect 'it has its static address' await 30 console_has 10.0.2.15/25
expect 'it has formatted and installed nothing' not grep -aqE 'Formatting|installed member|NOT TAKEN' "$console"
must 'it keeps WAL again' await 90 is_at_rest
expect 'there was no failover' [ "$(term)" = "$term_before" ]

must 'it stands in for a standby of the release' stand_in
must 'it elects a server of the release' fail_over "$LIVE_BIN"
must 'and then an upgraded server' fail_over "$LIVE_BIN"
prove
