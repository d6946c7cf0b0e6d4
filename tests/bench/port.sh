#!/usr/bin/env bash
# How long ordinary drivers with default settings cannot write, through pgmesh's local port and through HAProxy in front
# of Patroni. Our own client, which probes all servers at once, runs beside them as the yardstick.
#
#     BENCH_N=5                 runs of each fault for pgmesh; 0: none
#     BENCH_PEER_N=1            runs of each fault for Patroni; 0: none
#     BENCH_PEER=fastest        Patroni's timings, as in patroni.sh
#     BENCH_FAULTS='host_cut postmaster_kill switchover'
#     BENCH_DRIVERS='psycopg hikari node-pg pgx'
#     BENCH_DIR=build/bench     runs are added to port/drivers.jsonl there; port.txt is the table of all of them
set -uo pipefail
cd "$(dirname "$0")/../.." || exit 1
dir=${BENCH_DIR:-build/bench}
export BENCH_OUT=$dir/port/drivers.jsonl BENCH_IDLE=0 BENCH_DURABILITY=sync
export BENCH_DRIVERS=${BENCH_DRIVERS:-psycopg hikari node-pg pgx} BENCH_FAULTS=${BENCH_FAULTS:-host_cut postmaster_kill switchover}
failed=0

[ "${BENCH_N:-5}" = 0 ] || BENCH_N=${BENCH_N:-5} tests/bench/pgmesh.sh || failed=1
[ "${BENCH_PEER_N:-1}" = 0 ] || BENCH_N=${BENCH_PEER_N:-1} BENCH_PEER=${BENCH_PEER:-fastest} tests/bench/patroni.sh || failed=1

jq -rs '
    def median: sort | (.[(length - 1) / 2 | floor] + .[length / 2 | floor]) / 2 | round;
    "| System | Fault | Driver | Runs | Median, ms | Worst, ms | Our own client, median, ms | Most errors (4 connections) |",
    "|---|---|---|--:|--:|--:|--:|--:|",
    (map(select(.driver)) | group_by([.system, .fault, .driver])[]
     | "| \(.[0].system) | \(.[0].fault) | \(.[0].driver) | \(length) | \(map(.slowest_ms) | median) | \(map(.slowest_ms) | max)"
       + " | \(map(.own_ms) | median) | \(map(.errors) | max) |")' "$BENCH_OUT" | tee "$dir/port.txt"
exit "$failed"
