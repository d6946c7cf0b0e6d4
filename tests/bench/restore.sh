#!/usr/bin/env bash
# How long "pgmesh restore" takes until the restored cluster accepts writes, in turns with pgBackRest and pg_ctl alone. Both
# fetch the same backup while the cluster is under pgbench, and replay the same WAL after the load has ended.
#
#     BENCH_GB=1.5         size of the database
#     BENCH_N=3            runs of each
#     BENCH_LOAD=20        seconds of pgbench between the backup and the target
#     BENCH_OUT=FILE       where a line of JSON for each run is added
#
# The files are in PGMESH_LIVE_TMP (/tmp), which should be on a disk. They need six times the size.
. "$(dirname "$0")/../live/lib.sh"
live_begin restore_bench
BENCH_N=${BENCH_N:-3}
. "$(dirname "$0")/common.sh"
. "$(dirname "$0")/load.sh"
. "$(dirname "$0")/../live/pgbackrest.sh"
gb=${BENCH_GB:-1.5}

record() { # system, run, milliseconds until writes, milliseconds without writes
    jq -cn --arg system "$1" --argjson run "$2" --argjson gb "$gb" --argjson restore_ms "$3" --argjson stop_ms "$4" \
        '{$system, $run, $gb, $restore_ms, $stop_ms}' | tee -a "$out" | sed 's/^/# /'
}
on_db1() { in_net db1 setpriv --reuid=postgres --regid=postgres --init-groups env -C / "PGBACKREST_CONFIG=$work/db1/pgbackrest.conf" "$@"; }

# The copy runs without pgmesh's settings. Like pgmesh's own replay, it accepts no queries before it is promoted.
start_alone() {
    printf '%s\n' "listen_addresses = ''" "unix_socket_directories = '$work/alone'" 'hot_standby = off' \
        >>"$work/alone/data/postgresql.auto.conf"
    on_db1 "$PG_BIN/pg_ctl" start -s -W -D "$work/alone/data" -l "$work/alone/server.log"
}
measure_alone() { # run
    local began ms status=0
    install -d -o postgres "$work/alone"
    start_load
    began=$(clock)
    logged backrest.txt on_db1 pgbackrest --stanza=orders --pg1-path="$work/alone/data" --type=time --target="$target" \
        --target-timeline=current --target-action=promote restore || return 1
    rm "$work/loaded"
    start_alone && await 900 sql alone 'CREATE TABLE restored ()' 2>/dev/null || status=1
    ms=$((($(clock) - began) / 1000))
    on_db1 "$PG_BIN/pg_ctl" stop -s -m immediate -D "$work/alone/data" || status=1
    wait "$loader"
    [ "$status" = 0 ] || { tail "$work/alone/server.log" | sed 's/^/# /'; return 1; }
    rm -r "$work/alone" && sync
    record pgbackrest "$1" "$ms" null
}
measure_pgmesh() { # run
    local began stop_ms resumed
    start_load
    began=$(clock)
    logged restore.txt pgmesh_as db1 restore --to "$target" --node "$work/mesh/db1/node.conf" --root-key "$work/mesh/root.key" \
        --confirm live || { sed 's/^/# /' "$work/log/restore.txt"; return 1; }
    await 60 acks_after "${WRITER_LOGS[0]}" "$(clock)" || return 1
    read -r stop_ms _ resumed _ < <(outage "$began" "$(clock)")
    stop_load
    [ "$(sql db1 'SELECT count(*) FROM dropped' app)" = 0 ] || return 1
    record pgmesh "$1" "$(((resumed - began) / 1000))" "$stop_ms"
    await 900 settled 1 && rm -r "$work"/db[12]/data.old* && sql db1 'DROP TABLE dropped' app && sync
}
is_archived() { [ "$(sql db1 "SELECT last_archived_wal >= '$1' FROM pg_stat_archiver")" = t ]; } # segment

member db1 database fra
member db2 database ams
member wit1 witness lux
member app observer -
pgbackrest_configure db1 db2
sed -i 's/^start-fast=y$/&\ncompress-type=lz4/' "$work"/db[12]/pgbackrest.conf
live_cluster "${with_pgbackrest[@]}"
begin_with_db1 1
must 'the stanza is created' backrest stanza-create
must "pgbench makes tables of $gb GB" make_tables "$gb"
must 'the archive has them' await 900 is_archived "$(sql db1 'SELECT pg_walfile_name(pg_switch_wal())')"
must 'a backup is taken' backrest backup
sql db1 'CREATE TABLE dropped ()' app
start_load
sleep "${BENCH_LOAD:-20}" # The WAL of this time is what a restore replays.
stop_load
target=$(sql db1 'SELECT clock_timestamp()')
sql db1 'DROP TABLE dropped' app
must 'the archive has the target' await 60 is_archived "$(sql db1 'SELECT pg_walfile_name(pg_switch_wal())')"
must 'the standby has everything' await 900 settled 1
writer_start
for run in $(seq "$runs"); do
    must "pgBackRest alone, run $run" measure_alone "$run"
    must "pgmesh restore, run $run" measure_pgmesh "$run"
done
exit "$failed"
