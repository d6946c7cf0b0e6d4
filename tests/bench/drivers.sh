# shellcheck shell=bash disable=SC2154 # $work: lib.sh; $out, $system: common.sh
# drivers.sh: ordinary drivers with default settings, beside our own client, in a series of pgmesh.sh or patroni.sh. Those
# source it when BENCH_DRIVERS is set. The drivers reach pgmesh through a local port, and Patroni through HAProxy.
. "$LIVE_ROOT/tests/live/drivers.sh"
read -ra drivers <<<"$BENCH_DRIVERS"

start_local_port() {
    start_relay wit1
    start_relay wit2
    await 30 fetch_join_token lux && join_host app --local-port 5000 && start_host app
}
# Patroni answers the same health checks, so it gets the same well-tuned file that pgmesh ships.
start_haproxy() {
    sed -e "s,10\.0\.1\.1,${ADDRESS[db1]},; s,10\.0\.2\.1,${ADDRESS[db2]},; s,10\.0\.2\.2,${ADDRESS[db3]}," \
        "$LIVE_ROOT/packaging/haproxy/haproxy.cfg" >"$work/haproxy.cfg"
    run_in_background app haproxy.txt haproxy -db -f "$work/haproxy.cfg"
    await 20 grep -q 'primary_db./db. is DOWN' "$work/log/haproxy.txt"
}
port_is_writable() { [ "$(in_net app psql -XAtq 'host=localhost port=5000 user=app' -c 'SELECT pg_is_in_recovery()' 2>/dev/null)" = f ]; }
all_drivers_write_since() { # ms
    local driver
    for driver in "${drivers[@]}"; do driver_writes_since "$driver" "$1" || return 1; done
}

start_drivers() { # the function that starts the proxy
    local driver
    for driver in "${drivers[@]}"; do must "$driver is ready to run" prepare_driver "$driver"; done
    make_driver_table "$(serving)"
    must 'the proxy starts' "$1"
    must 'it leads to the primary' await 30 port_is_writable
    for driver in "${drivers[@]}"; do start_driver app "$driver" 5000; done
    must 'all drivers write' await 60 all_drivers_write_since "$(wall_ms)"
}

# Called by common.sh while the fault still lasts. A worker that hangs writes no line, so all four must be seen again.
after_fault() { # fault, its time in microseconds, the outage of our own client in ms, its end in microseconds
    local driver since=$(($2 / 1000))
    await 60 all_drivers_write_since "$(wall_ms)" || return 1
    await 60 all_workers_write || return 1
    for driver in "${drivers[@]}"; do
        jq -cn --arg system "$system" --arg fault "$1" --arg driver "$driver" --argjson own_ms "$3" \
            --argjson slowest_ms "$(driver_slowest_since "$driver" "$since")" --argjson errors "$(driver_errors_since "$driver" "$since")" \
            --argjson later_ms "$(list_delays "$driver" "$since" $(($4 / 1000)))" \
            '{$system, driver_fault: $fault, $driver, $own_ms, $slowest_ms, $errors, $later_ms}' >>"$out"
    done
}
# For each worker, by how much its slowest insert ended later than the outage of our own client.
list_delays() { # driver, time of the fault in ms, end of that outage in ms
    awk -v since="$2" -v own="$3" '
        $1 == "ok" && $3 >= since && $3 - $2 > longest[$4] { longest[$4] = $3 - $2; delay[$4] = $3 - own }
        END { for (worker in delay) print delay[worker] }' "$work/log/$1.txt" | jq -cs sort
}
all_workers_write() {
    local driver
    for driver in "${drivers[@]}"; do
        [ "$(tail -n 20 "$work/log/$driver.txt" | awk '$1 == "ok" { print $4 }' | sort -u | wc -l)" = 4 ] || return 1
    done
}
