#!/usr/bin/env bash
# Two servers of real size under pgbench: how long writes stop at a crash and at a switchover, and how long it takes until the
# former primary is a synchronous standby again. pgmesh is measured beside a whole clone, and beside Patroni with pg_rewind.
#
#     BENCH_MB=1500                     size of the database
#     BENCH_N=3                         crashes for each system
#     BENCH_SWITCHES=3, BENCH_CLONES=3  switchovers for each system, and clones; both default to BENCH_N
#     BENCH_LOAD=40                     seconds of pgbench before each of them
#     BENCH_RATE=2000                   the most transactions a second
#     BENCH_SYSTEMS='pgmesh patroni'
#     BENCH_OUT=FILE                    where a line of JSON for each run is added
#
# The files are in PGMESH_LIVE_TMP (/tmp), which should be on a disk. They need four times the size, and 16 GB for WAL.
if [ $# = 0 ]; then
    failed=0
    for system in ${BENCH_SYSTEMS:-pgmesh patroni}; do "$0" "$system" || failed=1; done
    exit "$failed"
fi
. "$(dirname "$0")/../live/lib.sh"
live_begin "rejoin_$1"
. "$(dirname "$0")/peer.sh"
[ "$1" != patroni ] || use_peer
BENCH_N=${BENCH_N:-3}
. "$(dirname "$0")/common.sh"
. "$(dirname "$0")/patroni_yml.sh"
. "$(dirname "$0")/two_servers.sh"
megabytes=${BENCH_MB:-1500}
parameters=(shared_buffers=2GB max_wal_size=8GB checkpoint_timeout=15min wal_keep_size=1GB)
limit_s=$((180 + megabytes / 10))
LIVE_POLL=0.2

count_rebuilds() { echo "$("${tool}_count" "$1" rewound) $("${tool}_count" "$1" cloned)"; } # server
has_new_copy() { [ "$(copies "$1")" -gt "$2" ]; } # server, copies before

measure() { # crash, switchover or clone; number
    local old new returning rewinds clones wal_mb began_us back_us outage_ms rewinds_now clones_now way=follow
    old=$(find_primary)
    new=$(other_than "$old") returning=$old
    [ "$1" != clone ] || returning=$new new=$old
    sleep "${BENCH_LOAD:-40}" # The WAL of this time is what the run is about.
    read -r rewinds clones < <(count_rebuilds "$returning")
    wal_mb=$(sql "$old" 'SELECT round((pg_current_wal_lsn() - redo_lsn) / 1048576) FROM pg_control_checkpoint()')
    began_us=$(clock) back_us=$(clock)
    case $1 in
        crash) crash "$old" && await 90 is_primary "$new" && back_us=$(clock) && "${tool}_start" "$old" ;;
        switchover) logged switchover.txt "${tool}_switch" "$old" "$new" && await 90 is_primary "$new" && back_us=$(clock) ;;
        clone) logged reinit.txt pgmesh_as app reinit "$returning" && await "$limit_s" has_new_copy "$returning" "$clones" ;;
    esac || return 1
    [ "$1" = clone ] || start_load "$new"
    await "$limit_s" has_synchronous_standby "$new" || return 1
    back_us=$(($(clock) - back_us))
    await 30 acks_after "${WRITER_LOGS[0]}" "$(clock)" || return 1
    read -r outage_ms _ < <(outage "$began_us" "$(clock)")
    read -r rewinds_now clones_now < <(count_rebuilds "$returning")
    [ "$rewinds_now" = "$rewinds" ] || way=rewind
    [ "$clones_now" = "$clones" ] || way=clone
    jq -cn --arg system "$system" --arg rejoin "$1" --argjson run "$2" --argjson megabytes "$megabytes" --argjson wal_mb "$wal_mb" \
        --arg way "$way" --argjson rejoin_ms "$((back_us / 1000))" --argjson stop_ms "$outage_ms" \
        '{$system, $rejoin, $run, $megabytes, $wal_mb, $way, $rejoin_ms, $stop_ms}' | tee -a "$out" | sed 's/^/# /'
    await 60 "${tool}_is_settled"
}
measure_series() { # what, runs
    local run
    for run in $(seq "$2"); do must "$system: $1, run $run" measure "$1" "$run"; done
}

tool=$1
case $tool in
    pgmesh) system=pgmesh ;;
    patroni) system='patroni-fastest' ;;
    *) not_ok "there is no system \"$tool\""; exit 1 ;;
esac
member db1 database fra
member db2 database ams
"${tool}_begin"
first=$(find_primary)
sql "$first" 'CREATE DATABASE big'
must "pgbench makes tables of $megabytes MB" logged pgbench.txt \
    as_postgres "$PG_BIN/pgbench" -q -i -s $(((megabytes + 14) / 15)) -h "$work/$first" -U postgres big
for name in "$first" "$(other_than "$first")"; do sql "$name" CHECKPOINT; done
must 'the standby has them' await "$limit_s" "${tool}_is_settled"
writer_start
start_load "$first"
measure_series crash "$runs"
measure_series switchover "${BENCH_SWITCHES:-$runs}"
[ "$tool" != pgmesh ] || measure_series clone "${BENCH_CLONES:-$runs}"
must 'the writer ends' writers_stop
# What Patroni loses is a result, and not a failure of the measurement.
nothing_lost "$(find_primary)" || [ "$tool" != pgmesh ] || not_ok 'every acknowledged row is there'
exit "$failed"
