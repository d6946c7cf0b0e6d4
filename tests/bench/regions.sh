#!/usr/bin/env bash
# Switchovers between two regions under "durability near": how long writes stop, and how long a commit takes on the
# primary's own host before and after each.
#
#     BENCH_ROUND_TRIP=80   milliseconds between the regions
#     BENCH_N=6             switchovers, in alternate directions
#     BENCH_OUT=FILE        where a line of JSON for each is added
. "$(dirname "$0")/../live/lib.sh"
live_begin regions
BENCH_N=${BENCH_N:-6} round_trip=${BENCH_ROUND_TRIP:-80}
. "$(dirname "$0")/common.sh"
. "$LIVE_ROOT/tests/live/faults.sh"
. "$LIVE_ROOT/tests/live/regions.sh"

has_one_standby() { [ "$(field wit1 'select(.joint == null) | .sync.members | length')" = 1 ] && all_stream; }
measure_commit_us() {
    local server
    server=$(primary)
    rm -f "$work"/log/commit.*
    in_net "$server" "$PG_BIN/pgbench" -h "${ADDRESS[$server]}" -U app -n -t 200 -f "$work/insert.sql" -l --log-prefix="$work/log/commit" app >/dev/null
    cut -d' ' -f3 "$work"/log/commit.* | sort -n | sed -n 100p
}

create_regions "$round_trip"
pgmesh_as db1 region set eu fra ams >/dev/null
pgmesh_as db1 region set us nyc >/dev/null
pgmesh_as db1 durability near >/dev/null
sql db1 'SET ROLE app; CREATE TABLE commits (n int)' app
echo 'INSERT INTO commits VALUES (1);' >"$work/insert.sql"
writer_start
must 'one standby is synchronous' await 60 has_one_standby
for run in $(seq "$runs"); do
    is_in_america && region=eu || region=us
    before=$(measure_commit_us) since=$(clock)
    must "switchover $run succeeds" await 30 logged switchover.txt pgmesh_as wit1 switchover --region "$region"
    must 'one standby is synchronous again' await 60 has_one_standby
    read -r outage_ms _ < <(outage "$since" "$(clock)")
    jq -cn --argjson round_trip_ms "$round_trip" --arg region "$region" --argjson outage_ms "$outage_ms" --argjson before_us "$before" \
        --argjson after_us "$(measure_commit_us)" '{system: "pgmesh", $round_trip_ms, $region, region_outage_ms: $outage_ms, $before_us, $after_us}' | tee -a "$out"
done
prove
exit "$failed"
