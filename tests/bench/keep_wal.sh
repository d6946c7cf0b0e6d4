#!/usr/bin/env bash
# Two servers and a witness in strict mode, under pgbench: what keep_wal gains and costs. One cluster is measured with the option
# on and off in turns, and another under Patroni. A table of all runs in BENCH_OUT is printed at the end.
#
#     tests/bench/keep_wal.sh
#     tests/bench/keep_wal.sh --short       one small round of pgmesh, in about three minutes
#     tests/bench/keep_wal.sh --cost        only the whole cluster's throughput, in many short rounds and in memory
#     tests/bench/keep_wal.sh --changes     only the pauses after a switchover, after a takeover from the log and in a clone; in memory
#
#     BENCH_MB=1500                     size of the database
#     BENCH_N=5                         rounds
#     BENCH_LOAD=20                     seconds of pgbench for a throughput, and before a fault
#     BENCH_RATE=2000                   the most transactions a second around a fault
#     BENCH_AWAY=5                      seconds until a lost standby returns; a lost primary returns so long after the promotion
#     BENCH_LOG_MB=8192                 size of the log, which is filled at the end to measure the witness's memory
#     BENCH_OFF=1                       0: pgmesh is measured only with the option on
#     BENCH_SYSTEMS='pgmesh patroni'
#     BENCH_OUT=build/bench/keep_wal/results.jsonl
#
# The files are in PGMESH_LIVE_TMP (/tmp), which should be on a disk. They need four times the database, twice the log, and
# three times the WAL of all rounds.
if [ "${1:-}" = --short ]; then
    export BENCH_MB=${BENCH_MB:-60} BENCH_N=${BENCH_N:-1} BENCH_LOAD=${BENCH_LOAD:-5} BENCH_AWAY=${BENCH_AWAY:-3} \
        BENCH_LOG_MB=${BENCH_LOG_MB:-256} BENCH_SYSTEMS=${BENCH_SYSTEMS:-pgmesh}
    shift
elif [ "${1:-}" = --cost ]; then
    export BENCH_MB=${BENCH_MB:-30} BENCH_N=${BENCH_N:-40} BENCH_LOAD=${BENCH_LOAD:-2} BENCH_LOG_MB=256 BENCH_SYSTEMS=pgmesh \
        BENCH_OFF=1 BENCH_WHOLE=1 PGMESH_LIVE_TMP=${PGMESH_LIVE_TMP:-/dev/shm} \
        BENCH_OUT=${BENCH_OUT:-$(dirname "$0")/../../build/bench/keep_wal/cost.jsonl}
    shift
elif [ "${1:-}" = --changes ]; then
    export BENCH_MB=${BENCH_MB:-30} BENCH_N=${BENCH_N:-3} BENCH_LOG_MB=256 BENCH_SYSTEMS=pgmesh BENCH_OFF=0 BENCH_CHANGES=1 \
        PGMESH_LIVE_TMP=${PGMESH_LIVE_TMP:-/dev/shm} BENCH_OUT=${BENCH_OUT:-$(dirname "$0")/../../build/bench/keep_wal/changes.jsonl}
    shift
fi
export BENCH_OUT=${BENCH_OUT:-$(dirname "$0")/../../build/bench/keep_wal/results.jsonl} BENCH_N=${BENCH_N:-5}
if [ $# = 0 ]; then
    failed=0
    for system in ${BENCH_SYSTEMS:-pgmesh patroni}; do "$0" "$system" || failed=1; done
    printf '%s\n' '| Figure | Database, MB | System | Median | Least | Most | Runs |' '|---|--:|---|--:|--:|--:|--:|'
    jq -rs 'map(select(.figure)) | group_by([.figure, .megabytes, .system])[] | (map(.value) | sort) as $v | length as $n |
        (($v[($n - 1) / 2 | floor] + $v[$n / 2 | floor]) / 2) as $median |
        "| \(.[0] | "\(.figure) | \(.megabytes) | \(.system)") | \($median) | \($v[0]) | \($v[-1]) | \($n) |"' "$BENCH_OUT"
    exit "$failed"
fi
[[ $1 == pgmesh || $1 == patroni ]] || { echo 'usage: tests/bench/keep_wal.sh [--short|--cost|--changes]' >&2; exit 2; }

. "$(dirname "$0")/../live/lib.sh"
. "$(dirname "$0")/../live/witness.sh"
live_begin "keep_wal_$1"
. "$(dirname "$0")/peer.sh"
[ "$1" != patroni ] || use_peer
. "$(dirname "$0")/common.sh"
. "$(dirname "$0")/patroni_yml.sh"
. "$(dirname "$0")/two_servers.sh"
tool=$1 system=patroni-fastest megabytes=${BENCH_MB:-1500} load_s=${BENCH_LOAD:-20} log_mb=${BENCH_LOG_MB:-8192}
parameters=("shared_buffers=$((megabytes < 1000 ? 256 : 2048))MB" max_wal_size=8GB checkpoint_timeout=15min wal_keep_size=1GB)
limit_s=$((180 + megabytes / 10))
LIVE_POLL=0.2

record() { # figure, value
    jq -cn --arg system "$system" --arg figure "$1" --argjson value "$2" --argjson megabytes "$megabytes" \
        '{$system, $figure, value: ($value | round), $megabytes}' | tee -a "$out" | sed 's/^/# /'
}

# ---- the cluster ----

keeps_wal() { [ "$system" = pgmesh-keep-wal ]; }
is_whole() { # sets $leader and $standby
    leader=$(find_primary) && standby=$(other_than "$leader") && has_synchronous_standby "$leader" && "${tool}_is_settled" || return 1
    if keeps_wal; then is_at_rest; else witness_has_left "$leader"; fi
}
await_whole() { await "$limit_s" is_whole; }
set_option() { # on or off
    stop wit1 && sed -i '/^keep_wal = /d' "$work/mesh/wit1/node.conf" || return 1
    system=pgmesh
    if [ "$1" = on ]; then
        system=pgmesh-keep-wal
        echo "keep_wal = ${log_mb}MB" >>"$work/mesh/wit1/node.conf"
    fi
    start wit1
    await_whole
}
has_backup() { [ -n "$(field "$standby" .backup.last_success.finished_at)" ]; }
# The backup is compressed and the WAL before it is deleted, to save space.
take_backup() {
    find "$work/store/wal" -name '0*' -delete
    logged backup.txt pgmesh_as "$leader" backup schedule full --every 7d --now \
        --command "$PG_BIN/pg_basebackup -U pgmesh_replication -c fast -Ft -Z lz4 -D $work/store/backup" &&
        await "$limit_s" has_backup
}

# ---- measurements ----

# The cable goes first, so that nobody gets a reset.
lose_host() { unplug "$1" && crash_now "$1"; }
return_host() { await 30 is_dead "$1" && plug "$1" && "${tool}_start" "$1"; }
stop_load() { sql "$1" "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = 'pgbench'" >/dev/null; }

# Each run begins with a checkpoint, so that all write the same share of full pages.
measure_throughput() { # figure
    sql "$leader" CHECKPOINT &&
        record "$1" "$(as_postgres "$PG_BIN/pgbench" -n -N -c 8 -T "$load_s" -h "$work/$leader" -U postgres big | awk '$1 == "tps" { print $3 }')"
}
record_outage() { writes_go_on "$limit_s" && record "$1" "$(outage "$2" "$(clock)" | cut -d' ' -f1)"; } # figure, since

measure_lost_standby() {
    local since
    start_load "$leader" && sleep "$load_s"
    # A witness that is still standing in for a slow standby would hide the time that it needs to begin.
    ! keeps_wal || await "$limit_s" sender_is_idle "$leader" || return 1
    since=$(clock)
    lose_host "$standby" && sleep "${BENCH_AWAY:-5}" || return 1

    keeps_wal || return_host "$standby" || return 1
    record_outage 'Standby lost: no writes, ms' "$since" && stop_load "$leader" || return 1
    if keeps_wal; then
        measure_throughput 'Witness stands in: transactions/s' && return_host "$standby" || return 1
    fi
    await_whole
}

# Without the option no commit marks the end of a failover, so the time of the new timeline's history file does.
measure_lost_primary() {
    local since lost_s promoted_s
    start_load "$leader" && sleep "$load_s"
    since=$(clock) lost_s=$EPOCHREALTIME
    lose_host "$leader" && sleep 1.5 && await 90 is_primary "$standby" && sleep "${BENCH_AWAY:-5}" || return 1
    promoted_s=$(stat -c %.3Y "$work/$standby"/data/pg_wal/*.history | tail -n 1)

    record 'Primary lost: until the promotion, ms' "$(jq -n "($promoted_s - $lost_s) * 1000")" && return_host "$leader" &&
        record_outage 'Primary lost: no writes, ms' "$since" && await_whole
}

write_wal() { sql "$leader" "SELECT count(pg_logical_emit_message(true, 'fill', repeat('x', 1000000))) FROM generate_series(1, $1)" >/dev/null; } # MB
archive_all() { await 30 test -e "$work/store/wal/$(sql "$leader" 'SELECT pg_walfile_name(pg_switch_wal())')"; }
limit_witness() { tc -n "$prefix-net" qdisc replace dev h-wit1 root tbf rate "$1mbps" burst 64kb latency 30ms; } # MB/s that it receives
free_witness() { tc -n "$prefix-net" qdisc del dev h-wit1 root; }
knows_backup() { [ "$(field "$standby" .witness_log.has_backup)" = true ]; }

measure_loss_after_switchover() {
    local since
    logged switchover.txt pgmesh_switch "$leader" "$standby" && await 5 is_protected && await 3 knows_backup || return 1
    since=$(clock)
    lose_host "$leader" && record_outage 'Primary lost just after a switchover: no writes, ms' "$since" &&
        return_host "$leader" && await_whole
}

# The promotion is timed by the new timeline's history file, and the first commit by the end of the writer's wait.
measure_takeover_from_log() {
    local since since_s promoted_s
    lose_host "$standby" && await 30 witness_is_alone "$leader" && write_wal 50 && archive_all && sleep 2 || return 1
    since=$(clock) since_s=$EPOCHREALTIME
    lose_host "$leader" && limit_witness 4 && return_host "$standby" && writes_go_on "$limit_s" || return 1
    promoted_s=$(stat -c %.3Y "$work/$standby"/data/pg_wal/*.history | tail -n 1)

    record 'Takeover from a log of 50 MB at 4 MB/s: from the promotion to the first commit, ms' \
        "$(jq -n "$(outage "$since" "$(clock)" | cut -d' ' -f1) - ($promoted_s - $since_s) * 1000")" &&
        free_witness && return_host "$leader" && await_whole
}

measure_reinit() {
    local since
    archive_all && chmod a-w "$work/store/wal" && write_wal 29 && limit_witness 13 || return 1
    since=$(clock)
    logged reinit.txt pgmesh_as app reinit "$standby" && await "$limit_s" not is_protected && await "$limit_s" is_protected &&
        record_outage 'reinit with 29 MB unarchived at 13 MB/s: longest pause, ms' "$since" &&
        free_witness && chmod u+w "$work/store/wal" && archive_all && await_whole
}

measure_changes() { # number of the round
    must "round $1: the primary is lost after a switchover" measure_loss_after_switchover
    must "round $1: the standby takes over from the log" measure_takeover_from_log
    must "round $1: the standby is cloned" measure_reinit
}

measure_round() { # number
    [ -z "${BENCH_CHANGES:-}" ] || { measure_changes "$1"; return; }
    must "$system, round $1: the whole cluster" measure_throughput 'Whole cluster: transactions/s'
    [ -z "${BENCH_WHOLE:-}" ] || return 0
    must "$system, round $1: the standby is lost" measure_lost_standby
    must "$system, round $1: the primary is lost" measure_lost_primary
}

# The machine's speed drifts, so only the two runs of one round are compared. The quick jq of the tests lacks "transpose" here.
print_cost() {
    tail -n $((2 * runs)) "$out" | command jq -L "$LIVE_ROOT/tests/bench" -rs 'include "page";
        group_by(.system) | transpose | map(.[1].value / .[0].value) | "# Throughput with keep_wal: " + median_and_interval'
}

sum_peak_memory() { pids_of "$1" | xargs -I{} cat /proc/{}/status | awk '$1 == "VmHWM:" { kb += $2 } END { print kb }'; } # host
# The cluster is of no use afterwards.
measure_memory() {
    lose_host "$standby" && await 30 witness_is_alone "$leader" && chmod 0 "$work/store/wal" || return 1
    sql "$leader" "SET synchronous_commit = local;
        SELECT count(pg_logical_emit_message(true, 'fill', repeat('x', 1048576))) FROM generate_series(1, $log_mb)" >/dev/null
    await "$((60 + log_mb / 10))" grep -aq 'witness.* is full' "$work/log/$leader.log" &&
        record "Full log of $log_mb MB: the witness's peak memory, kB" "$(sum_peak_memory wit1)"
}

install -d -o postgres "$work/store" "$work/store/wal"
cat >"$work/store/push" <<END
cmp -s \$1 $work/store/wal/\$2 || { cp \$1 $work/store/wal/part && mv $work/store/wal/part $work/store/wal/\$2; }
END
parameters+=(archive_mode=on "archive_command=sh $work/store/push %p %f")
member db1 database fra
member db2 database ams
if [ "$tool" = pgmesh ]; then pgmesh_begin --durability strict; else synchronous_strict=true patroni_begin; fi
must 'the cluster is whole' await_whole
sql "$leader" 'CREATE DATABASE big'
must "pgbench makes tables of $megabytes MB" logged pgbench.txt \
    as_postgres "$PG_BIN/pgbench" -q -i -s $(((megabytes + 14) / 15)) -h "$work/$leader" -U postgres big
[ "$tool" != pgmesh ] || must 'there is a good backup' take_backup
writer_start

for round in $(seq "$runs"); do
    [ "$tool" = pgmesh ] || { measure_round "$round"; continue; }
    # The order alternates, and the last turn has the option on.
    if [ $(((runs - round) % 2)) = 0 ]; then turns=(off on); else turns=(on off); fi
    [ "${BENCH_OFF:-1}" = 1 ] || turns=(on)
    for option in "${turns[@]}"; do
        [ "$option" = "${in_force:-}" ] || must "keep_wal is $option" set_option "$option"
        in_force=$option
        measure_round "$round"
    done
done

must 'the writer ends' writers_stop
# What Patroni loses is a result, and not a failure of the measurement.
nothing_lost "$leader" || [ "$tool" != pgmesh ] || not_ok 'every acknowledged row is there'
if [ -n "${BENCH_WHOLE:-}" ]; then
    print_cost
elif [[ $tool == pgmesh && -z ${BENCH_CHANGES:-} ]]; then
    must 'the log is filled' measure_memory
fi
exit "$failed"
