#!/usr/bin/env bash
# How long ordinary drivers with default settings cannot write, through pgmesh's local port and through HAProxy in front
# of Patroni. Our own client, which probes all servers at once, runs beside them as the yardstick.
#
#     BENCH_N=5                 runs of each fault for pgmesh; 0: none
#     BENCH_PEER_N=1            runs of each fault for Patroni; 0: none
#     BENCH_PEER=fastest        Patroni's timings, as in patroni.sh
#     BENCH_FAULTS='host_cut postmaster_kill switchover'
#     BENCH_DRIVERS='psycopg hikari node-pg pgx'
#     BENCH_DIR=build/bench     results are added to port.jsonl there, for page.sh and publish.sh
set -uo pipefail
cd "$(dirname "$0")/../.." || exit 1
dir=${BENCH_DIR:-build/bench}
mkdir -p "$dir"
BENCH_OUT=$(mktemp)
trap 'rm -f "$BENCH_OUT"' EXIT
export BENCH_OUT BENCH_IDLE=0 BENCH_DURABILITY=sync
export BENCH_DRIVERS=${BENCH_DRIVERS:-psycopg hikari node-pg pgx} BENCH_FAULTS=${BENCH_FAULTS:-host_cut postmaster_kill switchover}
failed=0

# One driver at a time: on a small machine, four pools that log in at once mostly measure each other. Patroni's timers dwarf that.
read -ra drivers <<<"$BENCH_DRIVERS"
[ "${BENCH_N:-5}" = 0 ] || for driver in "${drivers[@]}"; do
    BENCH_DRIVERS=$driver BENCH_N=${BENCH_N:-5} tests/bench/pgmesh.sh || failed=1
done
[ "${BENCH_PEER_N:-1}" = 0 ] || BENCH_N=${BENCH_PEER_N:-1} BENCH_PEER=${BENCH_PEER:-fastest} tests/bench/patroni.sh || failed=1

# The drivers add load, so the other lines of these series must not mix with those of pgmesh.sh itself.
jq -c 'select(.machine or .driver)' "$BENCH_OUT" >>"$dir/port.jsonl"
jq -L tests/bench -rs 'include "page"; drivers' "$dir/port.jsonl"
exit "$failed"
