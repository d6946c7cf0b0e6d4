#!/usr/bin/env bash
# What 150 pooled connections see of a change of primary, through PgBouncer in three set-ups, one after another.
#
#     BENCH_N=20                runs of each fault with the local port, and of a lost host with a file of routes
#     BENCH_FEW_N=3             runs of the partition, and of the other faults with a file of routes
#     BENCH_PEER_N=3            runs of each fault for Patroni; 0: none
#     BENCH_DIR=build/bench     each result is added to pooled.jsonl there at once, for page.sh and publish.sh
set -uo pipefail
cd "$(dirname "$0")/../.." || exit 1
export BENCH_OUT=${BENCH_DIR:-build/bench}/pooled.jsonl
mkdir -p "${BENCH_OUT%/*}"
many=${BENCH_N:-20} few=${BENCH_FEW_N:-3} peer=${BENCH_PEER_N:-3} failed=0

tests/bench/pooled/series.sh port {host_cut,postmaster_kill,switchover,restart}:"$many" "partition:$few" || failed=1
tests/bench/pooled/series.sh routes "host_cut:$many" {postmaster_kill,switchover}:"$few" || failed=1
[ "$peer" = 0 ] || tests/bench/pooled/series.sh patroni {host_cut,postmaster_kill,switchover,partition}:"$peer" || failed=1

jq -L tests/bench -rs 'include "pooled"; pooled, pooled_price, pooled_proof' "$BENCH_OUT"
exit "$failed"
