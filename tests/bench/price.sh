#!/usr/bin/env bash
# What running pgmesh costs in throughput: pgbench while all of pgmesh's processes run, and while they are halted.
#
#     BENCH_ROUNDS=30       runs of pgbench with halts
#     BENCH_SECONDS=10      seconds of each
#     BENCH_OWN_HOST=0      1: what a primary on a host of its own pays; see below
#     BENCH_CLIENTS=4       clients of pgbench; 16 with BENCH_OWN_HOST
#     BENCH_SCALE=10        of its tables
#     BENCH_SHAM=0          1: nothing is really halted, so the result is the error of the method
#     BENCH_SET=OPTION=VALUE, BENCH_NAME=pgmesh   an option of node.conf that is tried, and what the series is called then
#     BENCH_OUT=FILE        where a line of JSON for each run is added
#
# On a virtual machine two runs of pgbench differ by more than pgmesh costs. So both sides are taken within one run: about once a second all
# agents, guards and witnesses are halted for less than a lease has left. The moment after a halt counts for neither side: the members then make up
# for what they have missed, and all speak at once. Every fifth run is followed by one without halts, in which processor time is counted.
#
# Six members on one machine cost it what six hosts would each pay a part of. A slow disk would hide part of the price, so the files are in memory.
#
# With BENCH_OWN_HOST, the primary's host has one processor to itself, and only its own agent and guard are halted. The other members and pgbench
# share the remaining processors. That gives the primary's price only if its processor limits the throughput. So there are more
# clients, and each result says how busy that processor was.
export PGMESH_LIVE_TMP=${PGMESH_LIVE_TMP:-/dev/shm}
[ "${BENCH_OWN_HOST:-0}" != 1 ] || export BENCH_CLIENTS=${BENCH_CLIENTS:-16} BENCH_NAME=${BENCH_NAME:-pgmesh-own-host}
. "$(dirname "$0")/../live/lib.sh"
live_begin price
. "$(dirname "$0")/common.sh"
seconds=${BENCH_SECONDS:-10} system=${BENCH_NAME:-pgmesh}
[ "${BENCH_SHAM:-0}" = 0 ] || system=$system-sham
HALT_S=0.25
SETTLE_S=0.25
COUNTED_S=12 # the slowest of the agent's questions comes once in that time
hz=$(getconf CLK_TCK)

ours_on() { # member...: pgmesh's own processes
    local name pid
    for name; do
        for pid in $(pids_of "$name"); do
            case $(readlink "/proc/$pid/exe" 2>/dev/null) in */pgmesh-*) echo "$pid" ;; esac
        done
    done
}
run_pgbench() { # options
    in_net app "$PG_BIN/pgbench" -h "${ADDRESS[$was]}" -U app -M prepared -N -n -c "${BENCH_CLIENTS:-4}" -j 2 "$@" app >"$work/log/pgbench.txt" 2>&1 ||
        { tail -n 5 "$work/log/pgbench.txt"; return 1; }
}

# A line for each halt: its beginning and its end, and the same of the calm time after it, in microseconds of the wall clock. No program is started
# meanwhile, for that would take processor time on one side only.
halt_in_turns() { # pid...
    local until from to calm nap stop=STOP
    [ "${BENCH_SHAM:-0}" = 0 ] || stop=CONT
    exec {nap}<> <(:)
    chrt -r -p 2 "$BASHPID" 2>/dev/null || :
    read -rt 1 -u "$nap" || : # pgbench connects
    until=$((${EPOCHREALTIME/./} + (seconds - 2) * 1000000))
    while [ "${EPOCHREALTIME/./}" -lt "$until" ]; do
        kill "-$stop" "$@"
        from=${EPOCHREALTIME/./}
        read -rt "$HALT_S" -u "$nap" || :
        to=${EPOCHREALTIME/./}
        kill -CONT "$@"
        read -rt "$SETTLE_S" -u "$nap" || :
        calm=${EPOCHREALTIME/./}
        read -rt "0.$((400 + RANDOM % 400))" -u "$nap" || : # out of step with all timers
        echo "$from $to $calm ${EPOCHREALTIME/./}"
    done
}

# Children inherit the processor, so later sessions and pgbench are in the right place, too.
own_processor=''
give_primary_own_processor() {
    local allowed rest name pid list
    read -ra allowed < <(/usr/bin/python3 -c 'import os; print(*sorted(os.sched_getaffinity(0)))')
    [ ${#allowed[@]} -ge 2 ] || { say 'it needs two processors'; return 1; }
    own_processor=${allowed[-1]}
    rest=$(IFS=,; echo "${allowed[*]:0:${#allowed[@]}-1}")

    taskset -cp "$rest" $$ >/dev/null || return 1
    for name in "${MEMBERS[@]}"; do
        list=$rest
        [ "$name" != "$was" ] || list=$own_processor
        for pid in $(pids_of "$name"); do taskset -acp "$list" "$pid" >/dev/null 2>&1 || [ ! -d "/proc/$pid" ] || return 1; done
    done
}
print_ticks() { awk -v cpu="cpu$own_processor" '$1 == cpu { print $2 + $3 + $4 + $7 + $8, $5 + $6 }' /proc/stat; } # busy, idle

measure_throughput() {
    local ours halter halted=("${MEMBERS[@]}") from to
    [ -z "$own_processor" ] || halted=("$was")
    mapfile -t ours < <(ours_on "${halted[@]}")
    sql "$was" CHECKPOINT
    rm -f "$work"/transactions.*
    halt_in_turns "${ours[@]}" >"$work/halts" &
    halter=$!
    read -ra from < <(print_ticks)
    run_pgbench -T $((seconds + 1)) --log --log-prefix "$work/transactions" || return 1
    read -ra to < <(print_ticks)
    wait "$halter" || return 1
    awk 'NR == FNR { n++; from[n] = $1; to[n] = $2; calm[n] = $3; end[n] = $4; halted_us += $2 - $1; running_us += $4 - $3; next }
         { at = $5 * 1000000 + $6
           for (i = 1; i <= n; i++) { halted += at >= from[i] && at < to[i]; running += at >= calm[i] && at < end[i] } }
         END { printf "{\"tps_with\":%.1f,\"tps_without\":%.1f}\n", running * 1e6 / running_us, halted * 1e6 / halted_us }' "$work/halts" "$work"/transactions.* |
        jq -c --arg system "$system" --arg durability "$durability" --argjson round "$round" --argjson busy $((to[0] - from[0])) --argjson idle $((to[1] - from[1])) \
            '{$system, price: "throughput", $round, $durability} + . + {busy_percent: ($busy * 100 / ($busy + $idle) | round)}' >>"$out"
}

# Processor time so far in nanoseconds, on all hosts and on the primary's: of pgmesh's processes, of their sessions in PostgreSQL, and of the
# postmasters with all their children that have ended.
declare -A COUNTED=() POSTMASTER=()
spent_ns() {
    local name pid file ns stat all=0 here
    for name in "${MEMBERS[@]}"; do
        here=0
        for pid in ${COUNTED[$name]}; do
            for file in "/proc/$pid"/task/*/schedstat; do ! read -r ns _ 2>/dev/null <"$file" || here=$((here + ns)); done
        done
        if [ -n "${POSTMASTER[$name]:-}" ]; then
            read -ra stat <"/proc/${POSTMASTER[$name]}/stat"
            here=$((here + (stat[13] + stat[14] + stat[15] + stat[16]) * 1000000000 / hz))
        fi
        all=$((all + here))
        [ "$name" != "$was" ] || local of_primary=$here
    done
    echo "$all $of_primary ${EPOCHREALTIME/./}"
}
clients_are_in() { [ "$(sql "$was" "SELECT count(*) FROM pg_stat_activity WHERE usename = 'app'")" = "${BENCH_CLIENTS:-4}" ]; }
measure_processor_time() {
    local name bench from to
    for name in "${MEMBERS[@]}"; do COUNTED[$name]=$(ours_on "$name"); done
    for name in $(databases); do
        POSTMASTER[$name]=$(postmaster_of "$name")
        COUNTED[$name]+=" $(sql "$name" "SELECT pid FROM pg_stat_activity WHERE backend_type = 'client backend' AND usename <> 'app' AND pid <> pg_backend_pid()")"
    done
    run_pgbench -T $((COUNTED_S + 3)) &
    bench=$!
    await 10 clients_are_in || return 1
    read -ra from < <(spent_ns)
    sleep "$COUNTED_S" # what is measured
    read -ra to < <(spent_ns)
    clients_are_in || return 1 # or their time is among that of the postmaster's children
    wait "$bench" || return 1
    jq -cn --arg system "$system" --arg durability "$durability" --argjson round "$round" \
        --argjson all $((to[0] - from[0])) --argjson host $((to[1] - from[1])) --argjson us $((to[2] - from[2])) \
        '{$system, price: "processor time", $round, $durability, all_ms_per_s: ($all * 10 / $us | round / 10), primary_ms_per_s: ($host * 10 / $us | round / 10)}' >>"$out"
}

use_commit_library
three_databases
live_cluster --durability "$durability" ${BENCH_SET:+--set "$BENCH_SET"}
must 'the cluster is whole' await 30 settled 2
was=$(primary) before=$(term)
must 'pgbench makes its tables' logged pgbench-init.txt in_net app "$PG_BIN/pgbench" -h "${ADDRESS[$was]}" -U app -i -q -s "${BENCH_SCALE:-10}" app
sql "$was" 'ALTER TABLE pgbench_accounts SET (autovacuum_enabled = off); ALTER TABLE pgbench_history SET (autovacuum_enabled = off)' app # it would count as ours
[ "${BENCH_OWN_HOST:-0}" != 1 ] || must 'the primary has a processor of its own' give_primary_own_processor
for round in $(seq "${BENCH_ROUNDS:-30}"); do
    must "round $round: throughput" measure_throughput
    [ $((round % 5)) != 0 ] || [ "${BENCH_SHAM:-0}" != 0 ] || must "round $round: processor time" measure_processor_time
done
expect 'the halts have not moved the primary' [ "$(term)" = "$before" ]
