#!/usr/bin/env bash
# Switchovers between two regions under "durability near": how long writes stop, and how long a commit takes on the
# primary's own host before and after each. Also, how many bytes go into the remote region for each byte of WAL.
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
count_bytes_to_america() { net -s -j link show u-nyc | jq '.[0].stats64.tx.bytes'; }
count_wal_bytes() { sql db1 "SELECT pg_current_wal_lsn() - '0/0'"; }
cascades() { [ "$(field db4 '.members[] | select(.name == "db4") | .upstream')" = db3 ]; }
has_received() { [ "$(sql db4 "SELECT pg_last_wal_receive_lsn() - '0/0' >= $1")" = t ]; } # bytes of WAL
measure_traffic() {
    local sent wal_before wal_after
    await 60 cascades || return 1
    sent=$(count_bytes_to_america) wal_before=$(count_wal_bytes)
    sql db1 "CREATE TABLE bulk AS SELECT repeat('x', 1000) FROM generate_series(1, 20000)"
    wal_after=$(count_wal_bytes)
    await 60 has_received "$wal_after" || return 1
    jq -cn --argjson round_trip_ms "$round_trip" \
        "{system: \"pgmesh\", \$round_trip_ms, wal_ratio: ($(($(count_bytes_to_america) - sent)) / $((wal_after - wal_before)))}" | tee -a "$out"
}

create_regions "$round_trip"
pgmesh_as db1 region set eu fra ams >/dev/null
pgmesh_as db1 region set us nyc >/dev/null
pgmesh_as db1 durability near >/dev/null
sql db1 'SET ROLE app; CREATE TABLE commits (n int)' app
echo 'INSERT INTO commits VALUES (1);' >"$work/insert.sql"
must 'one standby is synchronous' await 60 has_one_standby
must 'the traffic is measured' measure_traffic
writer_start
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
