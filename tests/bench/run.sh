#!/usr/bin/env bash
# `make bench`: distributions of a client's write outage over network namespaces, what pgmesh costs, and Patroni with etcd
# on the same faults in the same run.
#
#     BENCH_N=30                        runs of each fault for pgmesh
#     BENCH_DURABILITIES='sync async strict'
#     BENCH_WORK_N=10                   runs of each fault on servers that work (work.sh): busy, then at full speed; 0: none
#     BENCH_HELD_N=10                   runs of an orderly stop of a primary with all that PostgreSQL would wait for; 0: none
#     BENCH_STANDBY_N=10                cut hosts beside a standby that confirms nothing: one that follows, and one that hangs; 0: none
#     BENCH_BETWEEN='1 10 50'           milliseconds between two sites, for the time of a commit on one and on two; '' for none
#     BENCH_REGIONS='80 150'            round trips between two regions, for switchovers and the loss of one; '' for none
#     BENCH_CUTOVERS=3                  cutovers from Patroni to new hosts (cutover.sh); 0: none
#     BENCH_REJOIN_MB='1500'            sizes of a database whose primary crashes under pgbench and rejoins (rejoin.sh); '' for none
#     BENCH_KEEP_WAL_MB='1500'          sizes of a database in strict mode whose witness keeps WAL (keep_wal.sh); '' for none
#     BENCH_RESTORE_GB='1.5'            sizes of a database that is restored, beside pgBackRest alone (restore.sh); '' for none
#     BENCH_BACKGROUND=1                commit latency during a test restore and a scrub (background.sh); 0: none
#     BENCH_GOOD_DAY=1                  idle servers, short requests and a warm cache, beside the last release (good_day.sh); 0: none
#     BENCH_PEERS='fastest default'     '' for none
#     BENCH_PEER_N=5                    runs of each fault for a peer (a cut host costs it half a minute)
#     BENCH_ROUNDS=30                   runs of pgbench for the price; 0: none
#     BENCH_DIR=build/bench             results.jsonl, summary.txt and pictures; publish.sh puts them into the manual
#     BENCH_LOSSES=5                    losses of the site of the primary in each layout (layouts.sh), and restarts of all databases
#                                       (daily.sh, with an upgrade to a newer major version); 0: none
#     BENCH_NEWS=10                     changes of the primary that application hosts are told of, beside Serf (news.sh), and what
#                                       2,000 of them cost a relay (hosts.sh); 0: none
#     BENCH_PORT_N=10                   runs of each fault with ordinary drivers (port.sh), and the cost of the local port
#                                       (port_cost.sh); 0: none
#     BENCH_SWITCHOVERS=100             switchovers under default pools, beside the last release (port_release.sh); 0: none
#     BENCH_RELEASE_N=10                runs of each fault, and of pgbench, in turns with the last release (release.sh); 0: none
#     BENCH_FLUSH_N=5                   failovers with flushes of 0, 10 and 20 ms, beside the last release (flushes.sh); 0: none
#     BENCH_LADDER=1                    stalls, pauses, blackouts and heavy jobs, beside Patroni and no tool (ladder.sh); 0: none
#     BENCH_BULK_GB=10                  size of a load into three servers, which must cause no failover (bulk_load.sh); 0: none
#     and those of ladder.sh, pgmesh.sh, sites.sh, layouts.sh, daily.sh, patroni.sh and price.sh
#
# The machine must have nothing else to do. Interrupted, it keeps what was measured; BENCH_KEEP=1 adds to it. The same in
# pieces: each script below adds its lines to BENCH_OUT, and page.sh makes the page of what is there.
set -uo pipefail
cd "$(dirname "$0")/../.." || exit 1
export PGMESH_BUILD=${PGMESH_BUILD:-build/default}
dir=${BENCH_DIR:-build/bench}
mkdir -p "$dir"
export BENCH_OUT=$dir/results.jsonl
failed=0

[ "${BENCH_KEEP:-0}" = 1 ] || rm -f "$dir"/*.jsonl "$dir/keep_wal/results.jsonl"

for durability in ${BENCH_DURABILITIES-sync async strict}; do
    BENCH_DURABILITY=$durability tests/bench/pgmesh.sh || failed=1
    export BENCH_IDLE=0 # once is enough
done
[ "${BENCH_WORK_N:-10}" = 0 ] || for work in busy full; do
    BENCH_WORK=$work BENCH_N=${BENCH_WORK_N:-10} BENCH_FAULTS=${BENCH_FAULTS:-host_cut postmaster_kill switchover} tests/bench/pgmesh.sh || failed=1
done
[ "${BENCH_HELD_N:-10}" = 0 ] || BENCH_WORK=held BENCH_N=${BENCH_HELD_N:-10} BENCH_FAULTS='switchover host_stop' tests/bench/pgmesh.sh || failed=1
[ "${BENCH_STANDBY_N:-10}" = 0 ] || for work in beside hanging; do
    BENCH_WORK=$work BENCH_N=${BENCH_STANDBY_N:-10} BENCH_FAULTS=host_cut tests/bench/pgmesh.sh || failed=1
done
[ -z "${BENCH_BETWEEN-1 10 50}" ] || tests/bench/sites.sh || failed=1
[ "${BENCH_LOSSES:-5}" = 0 ] || BENCH_N=${BENCH_LOSSES:-5} BENCH_OUT=$dir/layouts.txt tests/bench/layouts.sh || failed=1
[ "${BENCH_LOSSES:-5}" = 0 ] || BENCH_N=${BENCH_LOSSES:-5} BENCH_OUT=$dir/daily.txt tests/bench/daily.sh || failed=1
[ "${BENCH_NEWS:-10}" = 0 ] || BENCH_IDLE=60 NEWS_RUNS=${BENCH_NEWS:-10} BENCH_OUT=$dir/news.txt tests/bench/news.sh || failed=1
[ "${BENCH_NEWS:-10}" = 0 ] || tests/bench/hosts.sh >"$dir/hosts.txt" || failed=1
if [ "${BENCH_PORT_N:-10}" != 0 ]; then
    [ -n "${BENCH_PEERS-fastest}" ] && peer_runs=${BENCH_PEER_N:-5} || peer_runs=0
    BENCH_DIR=$dir BENCH_N=${BENCH_PORT_N:-10} BENCH_PEER_N=$peer_runs tests/bench/port.sh || failed=1
    BENCH_DIR=$dir BENCH_ROUNDS=7 tests/bench/port_cost.sh || failed=1
fi
[ "${BENCH_SWITCHOVERS:-100}" = 0 ] || BENCH_DIR=$dir tests/bench/port_release.sh || failed=1
[ "${BENCH_RELEASE_N:-10}" = 0 ] || BENCH_DIR=$dir tests/bench/release.sh || failed=1
[ "${BENCH_FLUSH_N:-5}" = 0 ] || BENCH_DIR=$dir tests/bench/flushes.sh || failed=1
BENCH_N=4 tests/bench/regions.sh || failed=1
[ "${BENCH_CUTOVERS:-3}" = 0 ] || BENCH_N=${BENCH_CUTOVERS:-3} tests/bench/cutover.sh || failed=1
for megabytes in ${BENCH_REJOIN_MB-1500}; do
    [ -n "${BENCH_PEERS-fastest}" ] && systems='pgmesh patroni' || systems=pgmesh
    BENCH_MB=$megabytes BENCH_N=3 BENCH_SYSTEMS=$systems tests/bench/rejoin.sh || failed=1
done
for megabytes in ${BENCH_KEEP_WAL_MB-1500}; do
    [ -n "${BENCH_PEERS-fastest}" ] && systems='pgmesh patroni' || systems=pgmesh
    BENCH_MB=$megabytes BENCH_N=5 BENCH_SYSTEMS=$systems BENCH_OUT=$dir/keep_wal/results.jsonl tests/bench/keep_wal.sh || failed=1
done
for gb in ${BENCH_RESTORE_GB-1.5}; do BENCH_GB=$gb BENCH_N=3 BENCH_OUT=$dir/restore.txt tests/bench/restore.sh || failed=1; done
[ "${BENCH_BACKGROUND:-1}" = 0 ] || BENCH_OUT=$dir/background.txt tests/bench/background.sh || failed=1
[ "${BENCH_GOOD_DAY:-1}" = 0 ] || BENCH_DIR=$dir tests/bench/good_day.sh || failed=1
[ "${BENCH_LADDER:-1}" = 0 ] || BENCH_OUT=$dir/ladder.jsonl tests/bench/ladder.sh || failed=1
[ "${BENCH_BULK_GB:-10}" = 0 ] || BENCH_GB=${BENCH_BULK_GB:-10} BENCH_OUT=$dir/bulk_load.txt tests/bench/bulk_load.sh || failed=1
unset BENCH_IDLE
for peer in ${BENCH_PEERS-fastest default}; do
    BENCH_PEER=$peer BENCH_N=${BENCH_PEER_N:-5} tests/bench/patroni.sh || failed=1
    # Its arrangement is another one.
    [ -n "${BENCH_FAULTS-}" ] || BENCH_PEER=$peer BENCH_N=${BENCH_PEER_N:-5} BENCH_IDLE=0 BENCH_FAULTS=site_loss tests/bench/patroni.sh || failed=1
done
[ "${BENCH_ROUNDS:-30}" = 0 ] || for sham in 0 1; do BENCH_SHAM=$sham tests/bench/price.sh || failed=1; done

echo
tests/bench/page.sh "$dir"
cat "$dir/summary.txt"
exit "$failed"
