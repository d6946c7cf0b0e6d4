#!/usr/bin/env bash
# Two regions of one site each. Under "durability near": how many bytes go into the remote region for each byte of WAL, how long
# a switchover between the regions stops writes, and how long a commit takes on the primary's own host before and after it. Under
# "durability sites 2": how long writes stop when the primary's region is cut off, and whether a row is lost.
#
#     BENCH_REGIONS='80 150'   round trips between the regions in milliseconds, one series for each
#     BENCH_N=4                switchovers, in alternate directions
#     BENCH_REGION_LOSSES=2    losses of the primary's region, likewise
#     BENCH_OUT=FILE           where a line of JSON for each is added
if [ $# = 0 ]; then
    status=0
    for round_trip in ${BENCH_REGIONS-80 150}; do "$0" "$round_trip" || status=1; done
    exit "$status"
fi
. "$(dirname "$0")/../live/lib.sh"
live_begin "regions-$1"
BENCH_N=${BENCH_N:-4} round_trip=$1
. "$(dirname "$0")/common.sh"
. "$LIVE_ROOT/tests/live/lib/faults.sh"
. "$LIVE_ROOT/tests/live/lib/regions.sh"
use_commit_library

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
    # A standby that gets no WAL for 3 s while it changes its upstream tries again a minute later.
    await 90 cascades || return 1
    sent=$(count_bytes_to_america) wal_before=$(count_wal_bytes)
    sql db1 "CREATE TABLE bulk AS SELECT repeat('x', 1000) FROM generate_series(1, 20000)"
    wal_after=$(count_wal_bytes)
    await 60 has_received "$wal_after" || return 1
    jq -cn --argjson round_trip_ms "$round_trip" \
        "{system: \"pgmesh\", \$round_trip_ms, wal_ratio: ($(($(count_bytes_to_america) - sent)) / $((wal_after - wal_before)))}" | tee -a "$out"
}
record() { # region of the new primary, JSON fields
    jq -cn --argjson round_trip_ms "$round_trip" --arg region "$1" "{system: \"pgmesh\", \$round_trip_ms, \$region, $2}" | tee -a "$out"
}
# Prints the longest time in which neither client had a write acknowledged, and the same for the client in Europe alone.
measure_outages_ms() { # since
    await 30 acks_after "${WRITER_LOGS[0]}" "$(clock)" || return 1
    "$LIVE_BIN/live/checker" outage "$1" "$(clock)" "${WRITER_LOGS[@]}" | cut -d' ' -f1 | tr '\n' ' '
    outage "$1" "$(clock)" | cut -d' ' -f1
}
measure_switchover() {
    local region=us before since any_ms europe_ms
    ! is_in_america || region=eu
    before=$(measure_commit_us) since=$(clock)
    await 30 logged switchover.txt pgmesh_as wit1 switchover --region "$region" && await 60 has_one_standby &&
        read -r any_ms europe_ms < <(measure_outages_ms "$since") || return 1
    record "$region" "region_outage_ms: $any_ms, europe_ms: $europe_ms, before_us: $before, after_us: $(measure_commit_us)"
}
commits_cross() { all_stream && [ "$(field wit1 'select(.joint == null and .commit_sites.now == 2) | .sync.members | length')" = 3 ]; }
has_term_above() { [ "$(term)" -gt "$1" ]; }
measure_loss() {
    local site=fra region=us before since any_ms europe_ms
    await 60 commits_cross || return 1
    ! is_in_america || site=nyc region=eu
    before=$(term) since=$(clock)
    cut_site "$site"
    await 30 has_term_above "$before" && read -r any_ms europe_ms < <(measure_outages_ms "$since") || return 1
    uncut_site "$site"
    record "$region" "region_lost_ms: $any_ms, europe_ms: $europe_ms"
}

create_regions "$round_trip" fra
pgmesh_as db1 region set eu fra >/dev/null
pgmesh_as db1 region set us nyc >/dev/null
pgmesh_as db1 durability near >/dev/null
sql db1 'SET ROLE app; CREATE TABLE commits (n int)' app
echo 'INSERT INTO commits VALUES (1);' >"$work/insert.sql"
must 'one standby is synchronous' await 60 has_one_standby
must 'the traffic is measured' measure_traffic
for host in app db4; do writer_start "$host" --connect-ms 1000; done # one client in each region
for run in $(seq "$runs"); do must "switchover $run is measured" measure_switchover; done
must 'commits are to be on two sites' await 30 logged sites.txt pgmesh_as wit1 durability sites 2
for run in $(seq "${BENCH_REGION_LOSSES:-2}"); do must "loss $run is measured" measure_loss; done
writers_stop
expect 'every acknowledged row is there' nothing_lost "$(primary)"
jq -cn --argjson round_trip_ms "$round_trip" --rawfile said "$work/log/checker.txt" \
    '{system: "pgmesh", $round_trip_ms, region_proof: $said}' | tee -a "$out"
exit "$failed"
