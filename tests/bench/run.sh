#!/usr/bin/env bash
# `make bench`: measures the figures that publish.sh puts into the manual, beside Patroni and the last release. The machine must
# have nothing else to do. A count of 0 leaves a measurement out, and so does an empty list of peers, modes, sizes or times.
#
#     BENCH_N=10                        runs of each fault for pgmesh (pgmesh.sh)
#     BENCH_FAULTS='host_cut postmaster_kill switchover'
#     BENCH_DURABILITIES=sync
#     BENCH_PEERS='fastest default'     Patroni's timeouts (patroni.sh)
#     BENCH_PEER_N=3                    runs of each fault for Patroni
#     BENCH_PORT_N=5                    runs of each fault with ordinary drivers (port.sh), and the local port's cost (port_cost.sh)
#     BENCH_POOLED_N=20                 runs of each fault with 150 connections through PgBouncer (pooled.sh)
#     BENCH_FLUSH_N=3                   failovers with flushes of 0, 10 and 20 ms (flushes.sh)
#     BENCH_GOOD_DAY=1                  idle servers, short requests and a warm cache (good_day.sh)
#     BENCH_ROUNDS=10                   runs of pgbench for the cost in throughput, of all members and of the primary alone (price.sh)
#     BENCH_REGIONS='80 150'            round trips between two regions, for switchovers and the loss of one (regions.sh)
#     BENCH_CUTOVERS=3                  cutovers from Patroni to new hosts (cutover.sh)
#
# The following take hours together, and run only if their variable is set, as in these examples.
#
#     BENCH_WORK_N=10                   runs of each fault on busy servers, and on servers at full speed (work.sh)
#     BENCH_HELD_N=10                   orderly stops of a primary, with everything that PostgreSQL would wait for
#     BENCH_STANDBY_N=10                lost hosts beside an asynchronous standby, which first follows and then hangs
#     BENCH_BETWEEN='1 10 50'           milliseconds between two sites, for the time of a commit (sites.sh)
#     BENCH_LOSSES=5                    lost sites in each layout (layouts.sh); restarts and a major upgrade (daily.sh)
#     BENCH_NEWS=10                     changes of primary that application hosts learn of (news.sh), and their cost (hosts.sh)
#     BENCH_SWITCHOVERS=100             switchovers under default pools, beside an earlier release (port_release.sh)
#     BENCH_RELEASE_N=10                runs of each fault and of pgbench, in turns with an earlier release (release.sh)
#     BENCH_REJOIN_MB=1500              sizes of a database whose primary crashes and rejoins (rejoin.sh)
#     BENCH_KEEP_WAL_MB=1500            sizes of a database whose witness keeps WAL (keep_wal.sh)
#     BENCH_RESTORE_GB=1.5              sizes of a database that is restored, beside pgBackRest alone (restore.sh)
#     BENCH_BACKGROUND=1                commit latency during a test restore and a scrub (background.sh)
#     BENCH_LADDER=1                    stalls, pauses, blackouts and heavy jobs (ladder.sh)
#     BENCH_BULK_GB=10                  size of a load that must cause no failover (bulk_load.sh)
#
# The results, summary.txt and the pictures go to BENCH_DIR (build/bench). An interrupted run keeps what it has measured, and
# BENCH_KEEP=1 adds to that, except that flushes.sh and good_day.sh replace their own results.
set -uo pipefail
cd "$(dirname "$0")/../.." || exit 1
. tests/bench/describe.sh
# A commit that is made meanwhile does not change the programs that are measured.
export BENCH_COMMIT=${BENCH_COMMIT:-$(describe_commit .)}
export PGMESH_BUILD=${PGMESH_BUILD:-build/default}
dir=${BENCH_DIR:-build/bench}
mkdir -p "$dir"
export BENCH_OUT=$dir/results.jsonl
export BENCH_FAULTS=${BENCH_FAULTS:-host_cut postmaster_kill switchover} BENCH_DIR=$dir
peers=${BENCH_PEERS-fastest default} peer_runs=${BENCH_PEER_N:-3} systems='pgmesh patroni' failed=0
[ -n "$peers" ] || peer_runs=0 systems=pgmesh

# The amount is also the script's number of runs, unless a setting says otherwise.
measure() { # amount, script, VARIABLE=VALUE...
    local began=$SECONDS
    [ "${1:-0}" != 0 ] || return 0
    env BENCH_N="$1" "${@:3}" "tests/bench/$2" || failed=1
    echo "# $2 took $((SECONDS - began)) s" >&2
}

measure_published() {
    local durability peer idle_s=${BENCH_IDLE:-60}

    for durability in ${BENCH_DURABILITIES-sync}; do
        measure "${BENCH_N:-10}" pgmesh.sh BENCH_DURABILITY="$durability" BENCH_IDLE="$idle_s"
        idle_s=0
    done
    for peer in $peers; do measure "$peer_runs" patroni.sh BENCH_PEER="$peer" BENCH_IDLE="${BENCH_IDLE:-0}"; done

    measure "${BENCH_PORT_N:-5}" port.sh BENCH_PEER_N="$peer_runs"
    measure "${BENCH_PORT_N:-5}" port_cost.sh BENCH_ROUNDS=7
    measure "${BENCH_POOLED_N:-20}" pooled.sh BENCH_PEER_N="$peer_runs"
    measure "${BENCH_FLUSH_N:-3}" flushes.sh
    measure "${BENCH_GOOD_DAY:-1}" good_day.sh
    measure "${BENCH_ROUNDS:-10}" price.sh BENCH_ROUNDS="${BENCH_ROUNDS:-10}"
    measure "${BENCH_ROUNDS:-10}" price.sh BENCH_ROUNDS="${BENCH_ROUNDS:-10}" BENCH_OWN_HOST=1
    measure 4 regions.sh
    measure "${BENCH_CUTOVERS:-3}" cutover.sh
}

measure_requested() {
    local work size

    for work in busy full; do measure "${BENCH_WORK_N:-}" pgmesh.sh BENCH_IDLE=0 BENCH_WORK="$work"; done
    measure "${BENCH_HELD_N:-}" pgmesh.sh BENCH_IDLE=0 BENCH_WORK=held BENCH_FAULTS='switchover host_stop'
    for work in beside hanging; do measure "${BENCH_STANDBY_N:-}" pgmesh.sh BENCH_IDLE=0 BENCH_WORK="$work" BENCH_FAULTS=host_cut; done

    measure "${BENCH_BETWEEN:-}" sites.sh
    measure "${BENCH_LOSSES:-}" layouts.sh BENCH_OUT="$dir/layouts.txt"
    measure "${BENCH_LOSSES:-}" daily.sh BENCH_OUT="$dir/daily.txt"
    measure "${BENCH_NEWS:-}" news.sh BENCH_IDLE=60 NEWS_RUNS="${BENCH_NEWS:-}" BENCH_OUT="$dir/news.txt"
    [ "${BENCH_NEWS:-0}" = 0 ] || measure 1 hosts.sh >"$dir/hosts.txt"
    measure "${BENCH_SWITCHOVERS:-}" port_release.sh
    measure "${BENCH_RELEASE_N:-}" release.sh

    for size in ${BENCH_REJOIN_MB-}; do measure 3 rejoin.sh BENCH_MB="$size" BENCH_SYSTEMS="$systems"; done
    for size in ${BENCH_KEEP_WAL_MB-}; do
        measure 5 keep_wal.sh BENCH_MB="$size" BENCH_SYSTEMS="$systems" BENCH_OUT="$dir/keep_wal/results.jsonl"
    done
    for size in ${BENCH_RESTORE_GB-}; do measure 3 restore.sh BENCH_GB="$size" BENCH_OUT="$dir/restore.txt"; done
    measure "${BENCH_BACKGROUND:-}" background.sh BENCH_OUT="$dir/background.txt"
    measure "${BENCH_LADDER:-}" ladder.sh BENCH_OUT="$dir/ladder.jsonl"
    measure "${BENCH_BULK_GB:-}" bulk_load.sh BENCH_GB="${BENCH_BULK_GB:-}" BENCH_OUT="$dir/bulk_load.txt"
}

[ "${BENCH_KEEP:-0}" = 1 ] || rm -f "$dir"/*.jsonl "$dir/keep_wal/results.jsonl"
measure_published
measure_requested

echo
tests/bench/page.sh "$dir"
cat "$dir/summary.txt"
exit "$failed"
