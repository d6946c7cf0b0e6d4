#!/usr/bin/env bash
# What a planned job costs an application that writes all the time: a restart of all databases in turn, and an upgrade of several gigabytes to a
# newer major version of PostgreSQL, by copies and by links.  For an upgrade, sync_ms is the time from writes resuming until a synchronous
# standby is back.  The rollback between the two upgrades clones every standby, so it shows what relinking saves.
#
#     BENCH_N=5        restarts
#     BENCH_GB=3       size of the database that is upgraded under pgbench (load.sh), such as 0.3; 0: none is
#     BENCH_LINK=1     0: ends after the first upgrade, which needs half the disk space
#
# One line of JSON for each job goes to BENCH_OUT (build/bench/daily.txt).
. "$(dirname "$0")/../live/lib.sh"
out=${BENCH_OUT:-$LIVE_BIN/../bench/daily.txt}
mkdir -p "$(dirname "$out")"
out=$(cd "$(dirname "$out")" && pwd)/$(basename "$out")
live_begin daily
. "$(dirname "$0")/load.sh"
side_by_side || { say "$SKIP"; BENCH_GB=0; }
member db1 database fra
member db2 database ams
member db3 database ams
member wit1 witness lux
member wit2 witness lux
member app observer -
live_cluster
writer_start
begin_with_db1 2

# Prints the time at which db1 first has a synchronous standby for other data than `before`.
await_sync_standby() { # system identifier
    local query="SELECT count(*) > 0 FROM pg_stat_replication, pg_control_system()
        WHERE sync_state IN ('sync', 'quorum') AND system_identifier <> $1"
    for _ in $(seq 36000); do
        [ "$(sql db1 "$query" 2>/dev/null)" != t ] || { clock && return; }
        sleep 0.1
    done
    return 1
}
job() { # what, command...: and how long the writer was silent at most
    local at ms resumed watcher='' sync_ms=null
    at=$(clock)
    if [ "$2" = upgrade ]; then
        await_sync_standby "$(sql db1 'SELECT system_identifier FROM pg_control_system()')" >"$work/log/sync.txt" &
        watcher=$!
    fi
    logged "job.txt" "${@:2}" || { cat "$work/log/job.txt"; [ -z "$watcher" ] || kill "$watcher"; return 1; }
    await 60 acks_after "${WRITER_LOGS[0]}" "$(clock)" || return 1
    read -r ms _ resumed _ < <(outage "$at" "$(clock)")
    if [ -n "$watcher" ]; then
        wait "$watcher" || return 1
        sync_ms=$((($(<"$work/log/sync.txt") - resumed) / 1000))
    fi
    jq -cn --arg job "$1" --argjson outage_ms "$ms" --argjson sync_ms "$sync_ms" --argjson gb "${gb:-0}" \
        --argjson took_s "$((($(clock) - at) / 1000000))" '{$job, $outage_ms, $sync_ms, $took_s, $gb}' |
        tee -a "$out" | sed 's/^/# /'
    await 600 settled 2
}
upgrade() { pgmesh_as db1 upgrade --node "$work/mesh/db1/node.conf" --root-key "$work/mesh/root.key" "$@"; }

for run in $(seq "${BENCH_N:-5}"); do must "all restart in turn, run $run" job 'rolling restart' pgmesh_as "$(primary)" restart --yes; done
gb=${BENCH_GB:-3}
if [ "$gb" != 0 ]; then
    primary_is db1 || pgmesh_as db1 switchover --to db1 >/dev/null
    must "pgbench makes tables of $gb GB" make_tables "$gb"
    must 'all have settled' await 600 settled 2
    start_load
    must 'upgraded by copies' job "upgrade from $PG_OLD to $PG_NEW, copies" upgrade --to "$PG_NEW"
    if [ "${BENCH_LINK:-1}" != 0 ]; then
        must 'the way back' job "rollback from $PG_NEW to $PG_OLD, standbys cloned" upgrade --back --confirm live
        primary_is db1 || pgmesh_as db1 switchover --to db1 >/dev/null
        must 'all have settled' await 600 settled 2
        must 'upgraded by links' job "upgrade from $PG_OLD to $PG_NEW, links" upgrade --to "$PG_NEW" --link
    fi
    stop_load
fi
exit "$failed"
