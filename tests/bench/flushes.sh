#!/usr/bin/env bash
# The write outage after the loss of the primary's host, by the time that a flush takes on every disk, beside the last release.
# The slope of the medians, from the shortest to the longest flush, is the number of flushes that a failover waits for in a row.
#
#     BENCH_FLUSH_MS='0 10 20'     milliseconds for one flush
#     BENCH_FLUSH_N=5              runs with each
#     PGMESH_RELEASED=DIRECTORY    the release's programs, compiled as this tree's were; by default they are built
#     BENCH_DIR=build/bench        gets the table, flushes.txt, and the figures and logs in flushes/
set -uo pipefail
cd "$(dirname "$0")/../.." || exit 1
dir=${BENCH_DIR:-build/bench} failed=0 rungs=()
released=${PGMESH_RELEASED:-$(tests/released.sh)/build/default} || exit 1
rm -rf "$dir/flushes"
mkdir -p "$dir"/flushes/{released,tree}
dir=$(cd "$dir" && pwd)

for _ in $(seq "${BENCH_FLUSH_N:-5}"); do
    for ms in ${BENCH_FLUSH_MS:-0 10 20}; do rungs+=("flush_cut:$ms"); done
done
measure_build() { # name, directory of programs
    PGMESH_BUILD=$2 BENCH_OUT=$dir/flushes/$1/runs.jsonl tests/bench/ladder/series.sh pgmesh 2 sync "${rungs[@]}"
}
measure_build released "$released" || failed=1
measure_build tree "${PGMESH_BUILD:-build/default}" || failed=1

jq -rn --slurpfile released "$dir/flushes/released/runs.jsonl" --slurpfile tree "$dir/flushes/tree/runs.jsonl" '
    def flush_ms: .rung | ltrimstr("flush_cut:") | tonumber;
    def gaps($ms): map(select(flush_ms == $ms) | .gap_ms | round) | sort;
    def median: .[length / 2 | floor];
    def row($what; cell): "| \($what) | \($released | cell) | \($tree | cell) |";
    ($tree | map(flush_ms) | unique) as $all
    | "| measurement | last release | this tree |", "|---|--:|--:|",
      ($all[] as $ms | row("flushes of \($ms) ms, ms without writes"; gaps($ms) | "\(median) (max \(.[-1]), n \(length))")),
      (select($all | length > 1)
       | row("flushes in a row"; ((gaps($all[-1]) | median) - (gaps($all[0]) | median)) / ($all[-1] - $all[0]) | round))' |
    tee "$dir/flushes.txt" || failed=1
exit "$failed"
