#!/usr/bin/env bash
# Cutovers from Patroni to new hosts under writes, by the commands of docs/start/move.md: how long writes stop.
#
#     BENCH_N=3             cutovers, each to a new cluster
#     BENCH_OUT=FILE        where a line of JSON for each is added
. "$(dirname "$0")/../live/lib.sh"
. "$LIVE_ROOT/tests/live/migrate.sh"
. "$LIVE_ROOT/tests/live/lib/move.sh"
. "$(dirname "$0")/peer.sh"
use_peer
move_begin cutover
BENCH_N=${BENCH_N:-3}
. "$(dirname "$0")/common.sh"

go_back_to_patroni() {
    local name
    for name in db2 db1 wit1; do
        at "$name" sh -c 'systemctl stop "pgmesh-node@$0" "pgmesh-witness@$0" &&
            rm -rf "/etc/pgmesh/$0" "/var/lib/pgmesh/$0" /var/lib/postgresql/15/orders "/root/$0" /root/orders' "$name"
    done
    # Resumed without a primary, Patroni would promote old2.
    at old1 sh -c "cd / && runuser -u postgres -- $PG_BIN/pg_ctl start -s -D /var/lib/postgresql/15/main -l /dev/null" &&
        await 60 is_led_by old1 && ctl resume --wait >/dev/null && sql old1 'TRUNCATE ledger' app
}

# The manual's commands use the system's PostgreSQL, so each new server sees the library in that one's directory.
add_commit_library() {
    local name libraries
    libraries=$("$PG_BIN/pg_config" --pkglibdir)
    install_commit_library "$PG_BIN" "$work/private" || return 1
    for name in db1 db2; do
        at "$name" mount -t overlay -o "lowerdir=$work/private/lib:$libraries" overlay "$libraries" || return 1
    done
}

must 'the new servers have the commit library' add_commit_library
for run in $(seq "$runs"); do
    [ "$run" = 1 ] || must 'Patroni serves again' go_back_to_patroni
    WRITER_LOGS=()
    rm -f "$work/log/writer0.acks"
    writer_start app
    move_follow
    step pause old1
    since=$(clock)
    step cutover db1
    must 'the standby acknowledges commits' await 60 mesh_whole db1 1
    must 'writes flow' await 30 acks_after "${WRITER_LOGS[0]}" "$(clock)"
    read -r outage_ms _ < <(outage "$since" "$(clock)")
    must 'the writer ends' writers_stop
    lost=false
    nothing_lost db1 || { lost=true; not_ok "cutover $run: every acknowledged row is there"; }
    jq -cn --argjson run "$run" --argjson outage_ms "$outage_ms" --argjson lost "$lost" --argjson rows "$(grep -c '^ack' "${WRITER_LOGS[0]}")" \
        '{system: "pgmesh", $run, cutover_outage_ms: $outage_ms, cutover_rows: $rows, cutover_lost: $lost}' | tee -a "$out"
done
exit "$failed"
