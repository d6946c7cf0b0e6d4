#!/usr/bin/env bash
# One build's part of release.sh, which describes the variables. Each figure is a line of BENCH_OUT.
#
#     tests/bench/release_series.sh NAME [DIRECTORY OF PROGRAMS] 7<TURN 8>OTHER_TURN
. "$(dirname "$0")/../live/lib.sh"
. "$(dirname "$0")/../live/lib/commit_library.sh"
build=$1 runs=${BENCH_RELEASE_N:-10}
LIVE_BIN=${2:-$LIVE_BIN}
live_begin "release_${build// /_}"
[ $# -eq 1 ] && has_library=${BENCH_LIBRARY:-1} || has_library=0
[ "$has_library" = 0 ] || use_commit_library
record() { printf '%s\t%s\t%s\n' "$build" "$1" "$2" >>"$BENCH_OUT"; } # measurement, figure
in_turn() { read -rt 600 -u 7 && "$@" && echo >&8; }                  # command...

run_pgbench() { # options
    in_net app "$PG_BIN/pgbench" -h "${ADDRESS[$(primary)]}" -U app "$@" app
}
measure_throughput() {
    local tps
    sql "$(primary)" CHECKPOINT
    tps=$(run_pgbench -M prepared -N -n -c 4 -j 2 -T 2 | sed -n 's/^tps = \([0-9]*\).*/\1/p')
    [ -n "$tps" ] && record 'pgbench, transactions a second' "$tps"
}

harm_host_cut() { unplug "$was"; }
harm_postmaster_kill() { kill_postmaster "$was"; }
harm_switchover() { logged switchover.txt pgmesh_as app switchover --to "$(other_than "$was")"; }
has_changed() { [ "$(term)" -gt "$before" ] && [ -n "$(primary)" ]; }
# Our questions and the other cluster's writer would take the processors from the failover that is being timed. So we
# ask nothing for a second after the fault, and a writer runs only during its cluster's turn.
pause_writer() { kill -STOP "${WRITER_PIDS[0]}"; }
resume_writer() { kill -CONT "${WRITER_PIDS[0]}" && await 30 acks_after "${WRITER_LOGS[0]}" "$(clock)"; }
start_paused_writer() { writer_start && pause_writer; }
measure_outage() { # fault
    local since ms
    resume_writer && await 60 settled 2 || return 1
    was=$(primary) before=$(term) since=$(clock)
    "harm_$1" && sleep 1 && await 30 has_changed && await 30 acks_after "${WRITER_LOGS[0]}" "$(clock)" || return 1
    read -r ms _ < <(outage "$since" "$(clock)")
    record "$1, ms without writes" "$ms"
    heal "$was"
    await 90 whole 2 && last_start_us=$(clock) && pause_writer
}

three_databases
live_cluster
must 'the cluster is whole' await 30 settled 2
must 'pgbench makes its tables' logged pgbench-init.txt run_pgbench -i -q -s 2
[ "$has_library" = 0 ] || must 'the commit library is loaded' has_commit_library "$(primary)"
# Neither build is measured while the other one is still being set up.
[ $# -gt 1 ] || echo >&8
must 'the other cluster is ready' in_turn true
for run in $(seq "${BENCH_PGBENCH_N:-$((4 * runs))}"); do must "pgbench, run $run" in_turn measure_throughput; done
must 'the writer starts' in_turn start_paused_writer
for run in $(seq "$runs"); do
    for fault in ${BENCH_RELEASE_FAULTS:-host_cut postmaster_kill switchover}; do must "$fault, run $run" in_turn measure_outage "$fault"; done
done
[ $# -eq 1 ] || read -rt 600 -u 7
must 'the writer goes on' resume_writer
prove
