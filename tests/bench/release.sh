#!/usr/bin/env bash
# Failover times and pgbench of this tree, with the commit library, beside those of release 0.2 (f3f98c50). The speed of a virtual
# machine drifts, so each build has a cluster of its own (release_series.sh) and the two take turns.
#
#     BENCH_RELEASE=f3f98c50       the commit to compare with
#     BENCH_LIBRARY=1              0: this tree runs without the commit library, as the release always does
#     BENCH_RELEASE_N=10           runs of each fault
#     BENCH_RELEASE_FAULTS         some of host_cut, postmaster_kill and switchover; by default all three
#     BENCH_PGBENCH_N              runs of pgbench; by default four times BENCH_RELEASE_N
#     PGMESH_RELEASED=DIRECTORY    the release's programs, compiled as this tree's were; by default they are built
#     BENCH_DIR=build/bench        gets the table, release.txt, and each figure in release.tsv
set -uo pipefail
cd "$(dirname "$0")/../.." || exit 1
dir=${BENCH_DIR:-build/bench} failed=0
mkdir -p "$dir"
dir=$(cd "$dir" && pwd)
export BENCH_OUT=$dir/release.tsv
: >"$BENCH_OUT"
. tests/bench/released.sh

# A series reads its turn from one pipe, and passes it on through the other. When it ends, the other series ends too.
rm -f "$dir"/turn.[12]
mkfifo "$dir"/turn.{1,2}
tests/bench/release_series.sh "$release" "$programs" 7<"$dir/turn.1" 8>"$dir/turn.2" &
tests/bench/release_series.sh 'this tree' 8>"$dir/turn.1" 7<"$dir/turn.2" || failed=1
wait $! || failed=1
rm "$dir"/turn.[12]

print_comparison "$BENCH_OUT" | tee "$dir/release.txt"
exit "$failed"
