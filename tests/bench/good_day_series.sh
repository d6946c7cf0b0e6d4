#!/usr/bin/env bash
# One measurement of one build for good_day.sh, which describes the variables. Each figure is a line of BENCH_OUT.
#
#     tests/bench/good_day_series.sh pgmesh|released MEASUREMENT
. "$(dirname "$0")/../live/lib.sh"
. "$LIVE_ROOT/tests/live/cache.sh"
. "$LIVE_ROOT/tests/live/lib/commit_library.sh"
. "$LIVE_ROOT/tests/live/disks.sh"
. "$LIVE_ROOT/tests/live/drivers.sh"
. "$LIVE_ROOT/tests/bench/describe.sh"
system=$1 sessions=${BENCH_SESSIONS:-2000} idle_s=${BENCH_IDLE_S:-30}
live_begin "good_day_$2"
describe >>"$BENCH_OUT"
record() { # measurement, figure
    jq -cn --arg system "$system" --arg good_day "$1" --argjson value "$2" '{$system, $good_day, $value}' >>"$BENCH_OUT"
}
switch_over() { must "a switchover to $1 is done" logged switchover.txt pgmesh_as wit1 switchover --to "$1"; } # to

used_us() { awk '$1 == "usage_usec" { print $2 }' "$cgroup/$1/cpu.stat"; } # name
core_percent() { awk -v us=$(($(used_us "$1") - $2)) -v s="$idle_s" 'BEGIN { printf "%.2f", us / s / 1e4 }'; } # name, used_us before
calm_down() { sleep 6; } # The agents probe five times as often for 5 s after a change.

measure_idle() {
    local primary_us standby_us max_connections=$((sessions * 5 / 4 + 20))
    must 'cgroup v2 is available' [ -n "$cgroup" ]
    ulimit -n $((sessions + 1024))
    live_cluster --set "pg.max_connections=$max_connections" --set scrub_every=0
    begin_with_db1 1

    calm_down
    primary_us=$(used_us db1) standby_us=$(used_us db2)
    sleep "$idle_s"
    record 'idle primary, % of a core' "$(core_percent db1 "$primary_us")"
    record 'idle standby, % of a core' "$(core_percent db2 "$standby_us")"

    open_sessions db1
    calm_down
    primary_us=$(used_us db1)
    sleep "$idle_s"
    record "primary with $sessions idle sessions, % of a core" "$(core_percent db1 "$primary_us")"

    time_switchover
    time_plain_shutdown "$max_connections"
}
open_sessions() { # host
    printf '%s\n' '\sleep 600 s' >"$work/idle.sql"
    run_in_background wit1 idle.txt "$PG_BIN/pgbench" -n -c "$sessions" -j 4 -t 1 -f "$work/idle.sql" \
        "host=${ADDRESS[$1]} user=app dbname=app sslmode=disable gssencmode=disable"
    must "$sessions sessions are open" await 120 has_all_sessions "$1"
}
has_all_sessions() { [ "$(sql "$1" "SELECT numbackends FROM pg_stat_database WHERE datname = 'app'")" -ge "$sessions" ]; } # host

# A direct client may reconnect and write while the drain ends the other sessions. A local port makes its clients wait.
time_switchover() {
    local began began_ms outage_ms
    must 'a client writes directly' writer_start wit1
    must 'a pool writes through a local port' start_pool
    sleep 1 # The drain would wait for a session that has just begun.

    began=$(clock) began_ms=$(wall_ms)
    switch_over db2
    record "switchover with $sessions idle sessions, ms" $((($(clock) - began) / 1000))

    must 'the client writes again' await 30 acks_after "${WRITER_LOGS[0]}" "$(clock)"
    must 'so does the pool' await 30 driver_writes_since psycopg "$(wall_ms)"
    read -r outage_ms _ < <(outage "$began" "$(clock)")
    record 'its write outage for a direct client, ms' "${outage_ms%.*}"
    record 'its write outage through a local port, ms' "$(driver_slowest_since psycopg "$began_ms")"
    kill "${DRIVER_PID[psycopg]}"
    prove
}
start_pool() {
    make_driver_table db1
    start_relay wit1
    await 30 fetch_join_token lux && join_host wit1 --local-port 5000 && start_host wit1 &&
        await 30 in_net wit1 psql -Xq 'host=localhost port=5000 user=app' -c '' 2>/dev/null || return 1
    start_driver wit1 psycopg 5000
    await 30 driver_writes_since psycopg 0 2>/dev/null
}

# The witness's host runs a PostgreSQL without pgmesh, but also with TLS.
# Like a switchover, its shutdown follows a checkpoint.
time_plain_shutdown() { # max_connections
    local data=$work/wit1/data file postmaster began
    must 'the cluster is healthy again' await 60 settled 1
    as_postgres "$PG_BIN/initdb" -k -N -A trust -D "$data" >/dev/null
    echo 'host app app all trust' >>"$data/pg_hba.conf"
    echo 'ssl = on' >>"$data/postgresql.conf"
    for file in server.crt server.key; do cp -p "$work/db2/data/$(sql db2 'SHOW ssl_key_file')" "$data/$file"; done
    on_host wit1 setpriv --reuid=postgres --regid=postgres --init-groups \
        "$PG_BIN/postgres" -D "$data" -h "${ADDRESS[wit1]}" -k "$work/wit1" -N "$1" </dev/null >"$work/log/plain.txt" 2>&1 &
    postmaster=$!
    must 'a plain server starts' await 30 "$PG_BIN/pg_isready" -q -h "$work/wit1" -U postgres
    make_ledger wit1
    open_sessions wit1
    sql wit1 CHECKPOINT

    began=$(clock)
    kill -INT "$postmaster"
    must 'it shuts down' wait "$postmaster"
    record 'a fast shutdown with as many and no tool, ms' $((($(clock) - began) / 1000))
}

measure_requests() {
    local sslmode to
    member app observer - local_port=5432
    live_cluster
    begin_with_db1 1
    make_driver_table db1
    must 'the port leads to the primary' await 30 in_net app psql -Xq 'host=127.0.0.1 user=app dbname=app' -c ''

    touch "$work/log/requests.txt"
    for sslmode in require disable; do
        run_in_background app requests.txt /usr/bin/python3 "$LIVE_ROOT/tests/live/programs/short_requests.py" "$sslmode" "$work/stop"
    done
    for to in db2 db1 db2 db1; do
        must 'requests are served' await 30 has_served $(($(count_requests 'done') + 30))
        switch_over "$to"
        must 'the cluster is healthy again' await 60 settled 1
    done
    record 'failed requests in 4 switchovers' "$(count_requests failed)"
}
count_requests() { grep -c "^$1" "$work/log/requests.txt" || :; } # outcome
has_served() { [ "$(count_requests 'done')" -ge "$1" ]; }         # requests

# The readers use every third page of a table of 94 MB, which the standby has neither in its buffers nor in its cache.
measure_cache() {
    local before after file
    must 'the standby has a disk of its own' eval 'disks_possible && make_disks db2'
    live_cluster --set pg.autovacuum=off --set scrub_every=0
    begin_with_db1 1
    sql db1 "SET ROLE app; CREATE TABLE pages WITH (fillfactor = 10) AS SELECT generate_series(1, 12000)::char(900)" app
    sql db1 'VACUUM FREEZE pages' app
    printf '%s\n' '\set page 3 * random(0, 3999)' "SELECT 1 FROM pages WHERE ctid = '(:page,1)'" >"$work/read.sql"
    before=$(count_reads db1)

    must 'the standby has written the table' write_out db1 db2
    file=$(table_file db2 pages)
    stop db2
    evict "$file"
    start db2
    must 'the standby is back' await 60 settled 1
    set_disk_limits '0 500 125 0' db2
    [ -z "$(warm_field db2 warm)" ] || must 'the standby warms its cache' await 180 is_warm "$file"

    crash_now db1
    must 'the standby takes over' await 30 primary_is db2
    after=$(count_reads db2)
    record 'reads a second before a failover' "$before"
    record 'reads a second, 2 s after it' "$after"
    record 'the same, % of those before' $((100 * after / before))
}
is_warm() { [ "$(warm_field db2 warm_percent)" = 100 ] && [ "$(cached_percent "$1")" -ge 33 ]; } # file
count_reads() { # name: in the third second
    in_net wit1 "$PG_BIN/pgbench" -n -c 8 -T 4 -P 1 -f "$work/read.sql" -h "${ADDRESS[$1]}" -U app app 2>&1 |
        awk '$1 == "progress:" && $2 < 3.5 { tps = $4 } END { print int(tps) }'
}

use_commit_library
member db1 database fra
member db2 database ams
member wit1 witness lux
"measure_$2"
exit "$failed"
