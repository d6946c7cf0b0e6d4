#!/usr/bin/env bash
# The write outage after the loss of the primary's host, by the time that a flush takes on every disk, beside the last release.
# The slope of the medians, from the shortest to the longest flush, is the number of flushes that a failover waits for in a row.
# This tree is also measured with three servers, where the first commit waits for the other standby.
#
#     BENCH_FLUSH_MS='0 10 20'     milliseconds for one flush
#     BENCH_FLUSH_N=3              runs with each
#     PGMESH_RELEASED=DIRECTORY    the release's programs, compiled as this tree's were; by default they are built
#     BENCH_DIR=build/bench        gets the table, flushes.txt, the figures in flushes.jsonl, and logs in flushes/
set -uo pipefail
cd "$(dirname "$0")/../.." || exit 1
dir=${BENCH_DIR:-build/bench} failed=0 rungs=()
released=${PGMESH_RELEASED:-$(tests/released.sh)/build/default} || exit 1
rm -rf "$dir"/flushes{,.jsonl}
mkdir -p "$dir"/flushes/{released,pgmesh}
dir=$(cd "$dir" && pwd)

for _ in $(seq "${BENCH_FLUSH_N:-3}"); do
    for ms in ${BENCH_FLUSH_MS:-0 10 20}; do rungs+=("flush_cut:$ms"); done
done
measure_build() { # name, directory of programs, servers
    local runs=$dir/flushes/$1/runs-$3.jsonl
    PGMESH_BUILD=$2 BENCH_OUT=$runs tests/bench/ladder/series.sh pgmesh "$3" sync "${rungs[@]}" || failed=1
    jq -cs --arg system "$1" '.[0].measured, (.[] | {$system, flush_ms: (.rung | ltrimstr("flush_cut:") | tonumber), servers, gap_ms})' \
        "$runs" >>"$dir/flushes.jsonl" || failed=1
}
measure_build released "$released" 2
measure_build pgmesh "${PGMESH_BUILD:-build/default}" 2
measure_build pgmesh "${PGMESH_BUILD:-build/default}" 3

jq -L tests/bench -rs 'include "page"; flushes' "$dir/flushes.jsonl" | tee "$dir/flushes.txt" || failed=1
exit "$failed"
