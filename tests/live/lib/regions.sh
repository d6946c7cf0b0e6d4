# shellcheck shell=bash disable=SC2154 # $work, $prefix: lib.sh
# regions.sh: a cluster in three regions, as docs/guides/regions.md has it. Source it after lib.sh and faults.sh.

# Delays everything between a site and the others by half of that round trip in each direction.
move_site_away() { # site, round trip in ms
    in_background "wire-$1" nsenter --net="/run/netns/$prefix-net" -- "$LIVE_BIN/live/wire" "a-$1" "b-$1" --delay-ms $(($2 / 2))
    await 5 grep -qs ready "$work/log/fault-wire-$1.txt" || return 1
    net link add "j-$1" type bridge
    net link set "j-$1" up
    net link set "a-$1" master "j-$1" up
    net link set "b-$1" master backbone up
    net link set "u-$1" master "j-$1"
}

# The client is next to Europe, and so is the witness.
create_regions() { # round trip to America in ms, [site of db2]
    member db1 database fra
    member db2 database "${2:-ams}"
    member db3 database nyc
    member db4 database nyc
    member wit1 witness lux
    member app observer -
    live_cluster
    begin_with_db1 3
    must "America is $1 ms away" move_site_away nyc "$1"
}
sync_set_is() { [ "$(field wit1 'select(.joint == null) | .sync.members | sort | join(" ")')" = "$1" ]; } # names
is_in_america() { [[ $(primary) == db[34] ]]; }
all_stream() { [ "$(field wit1 '[.members[] | select(.role == "database" and .streaming)] | length')" = 3 ]; }
