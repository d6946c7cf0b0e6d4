#!/usr/bin/env bash
# What a healthy cluster costs, and what applications notice of a change of primary, beside the last release.
#
#     tests/bench/good_day.sh [MEASUREMENT...]     by default all three:
#
#     idle        processor time of idle servers, with PostgreSQL, and of a primary with BENCH_SESSIONS (2000) idle sessions;
#                 the write outage of its switchover, beside a fast shutdown of PostgreSQL alone
#     requests    requests that fail in four switchovers, with a connection for each
#     cache       reads in the third second after a failover, on a disk with 500 operations a second
#
#     BENCH_IDLE_S=30              the length of each measurement of processor time
#     PGMESH_RELEASED=DIRECTORY    the release's programs, compiled as this tree's were; by default they are built
#     BENCH_DIR=build/bench        gets the table, good_day.txt, and each figure in good_day.jsonl
set -uo pipefail
cd "$(dirname "$0")/../.." || exit 1
dir=${BENCH_DIR:-build/bench} failed=0
mkdir -p "$dir"
dir=$(cd "$dir" && pwd)
export BENCH_OUT=$dir/good_day.jsonl
: >"$BENCH_OUT"
released=${PGMESH_RELEASED:-$(tests/released.sh)/build/default} || exit 1

[ $# -gt 0 ] || set -- idle requests cache
for measurement; do
    PGMESH_BUILD=$released tests/bench/good_day_series.sh released "$measurement" || failed=1
    tests/bench/good_day_series.sh pgmesh "$measurement" || failed=1
done

jq -L tests/bench -rs 'include "page"; good_day' "$BENCH_OUT" | tee "$dir/good_day.txt"
exit "$failed"
