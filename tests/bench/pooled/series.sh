#!/usr/bin/env bash
# One set-up of ../pooled.sh. The faults take turns, and each run adds a line to BENCH_OUT.
#
#     tests/bench/pooled/series.sh port|routes|patroni FAULT:RUNS...
. "$(dirname "$0")/../../live/lib.sh"
. "$LIVE_ROOT/tests/live/drivers.sh"
. "$LIVE_ROOT/tests/live/pooler.sh"
. "$LIVE_ROOT/tests/bench/describe.sh"
setup=${1:?port, routes or patroni} here=$LIVE_ROOT/tests/bench/pooled
shift
live_begin "pooled_$setup"

# Each system defines start_servers, start_path, find_primary, is_in_order and switch_over.
if [ "$setup" = patroni ]; then . "$LIVE_ROOT/tests/bench/pooled/patroni.sh"; else . "$LIVE_ROOT/tests/bench/pooled/pgmesh.sh"; fi
origin=$(describe | jq -c --arg version "$(pgbouncer --version | sed -n 1p)" '.machine.pgbouncer = $version')

record() { jq -c --arg pooled "$setup" --argjson origin "$origin" '{$pooled} + . + {$origin}' >>"${BENCH_OUT:?}"; }
now_us() { echo "${EPOCHREALTIME/./}"; }

# ---- the price of the test -------------------------------------------------------------------------------------------

time_statement() { # count, statement: the median in microseconds
    rm -f "$work"/latency.*
    PGPASSWORD=shop in_net app "$PG_BIN/pgbench" -n -h 127.0.0.1 -p 6432 -U shop -t "$1" -l --log-prefix "$work/latency" -f - app <<<"$2" >/dev/null
    cut -d' ' -f3 "$work"/latency.* | sort -n | sed -n "$(($1 / 2))p"
}

measure_price() {
    local delay
    for _ in 1 2 3 4 5; do
        for delay in 30 0; do
            PGPASSFILE=$work/hosts/app/pg.pass in_net app psql -Xq -h 127.0.0.1 -p 6432 -U pgmesh_route -c "SET server_check_delay = $delay" pgbouncer
            printf '{"check_delay": %d, "read_us": %d, "write_us": %d}' "$delay" "$(time_statement 1000 'SELECT 1')" \
                "$(time_statement 200 'INSERT INTO ledger VALUES (1)')" | record
        done
    done
}

# ---- the clients -----------------------------------------------------------------------------------------------------

prepare_load() {
    prepare_driver node-pg || return 1
    [ "$DRIVER_BUILD/Load.class" -nt "$here/Load.java" ] || javac -cp "$DRIVER_JARS" -d "$DRIVER_BUILD" "$here/Load.java"
}

start_load() {
    run_in_background app psycopg.load /usr/bin/python3 "$here/load.py" 100000000
    run_in_background app hikari.load java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:-UsePerfData -Xmx200m -cp "$DRIVER_JARS:$DRIVER_BUILD" Load 200000000
    run_in_background app node.load node "$here/load.js" 300000000
    node_pid=$!
}

all_write_since() { # microseconds
    local driver
    for driver in psycopg hikari node; do
        tail -n 20 "$work/log/$driver.load" 2>/dev/null | awk -v t="$1" '$2 != "read" && $3 > t && $5 == "ok" { n++ } END { exit !n }' || return 1
    done
}
list_connections() { in_net app ss -Htnp state established '( dport = :6432 )' | awk '/"(python3|node|java)"/ { print $3 }' | sort; }
pools_are_full() { list_connections >"$work/connections" && [ "$(wc -l <"$work/connections")" -ge 150 ]; }

# ---- one run ---------------------------------------------------------------------------------------------------------

cause_fault() { # fault
    case $1 in
        host_cut) unplug "$was" ;;
        postmaster_kill) kill -KILL "$postmaster" ;;
        partition) in_net "$was" iptables -A INPUT -s "${ADDRESS[wit1]},${ADDRESS[$other]}" -j DROP ;;
        switchover) logged command.txt switch_over "$was" "$other" ;;
        restart) logged command.txt pgmesh_as wit1 restart ;;
        *) false ;;
    esac </dev/null
}

count_requests() {
    until_us=$(now_us)
    sql "$(find_primary)" 'SELECT id FROM orders' app >"$work/stored" &&
        /usr/bin/python3 "$here/count.py" "$since_us" "$fault_us" "$until_us" "$work/stored" "$work"/log/*.load >"$work/counts"
}

# Each run's count begins where the previous one ended, so that no error is overlooked.
measure_fault() { # fault
    was=$(find_primary)
    other=$(other_than "$was") postmaster=$(postmaster_of "$was")
    cp "$work/connections" "$work/connections.before"

    fault_us=${EPOCHREALTIME/./}
    cause_fault "$1" || return 1
    sleep 1 # Polling would take processor time from what is being measured.
    await 90 all_write_since $(($(now_us) - 700000)) || return 1
    heal "$was"

    kill -USR2 "$node_pid"
    await 90 is_in_order && await 60 pools_are_full && await 40 count_requests || return 1
    since_us=$until_us
    jq --arg event "$1" --argjson broken "$(comm -23 "$work/connections.before" "$work/connections" | wc -l)" \
        '{$event, $broken} + .' "$work/counts" | record
}

must 'the drivers are ready to run' prepare_load
make_localhost_certificate
start_servers
make_ledger "$(find_primary)"
sql "$(find_primary)" "CREATE ROLE shop LOGIN PASSWORD 'shop' IN ROLE app; SET ROLE shop; CREATE TABLE orders (id bigint)" app
start_path
must 'PgBouncer serves' logged pooler.txt pooler_start
[ "$setup" != port ] || measure_price

start_load
must 'all drivers write' await 90 all_write_since 0
must 'their pools are full' await 30 pools_are_full
since_us=$(now_us)

for run in $(seq "$(printf '%s\n' "${@#*:}" | sort -n | tail -n 1)"); do
    for fault; do
        [ "$run" -gt "${fault#*:}" ] || must "${fault%:*}, run $run, after $SECONDS s" measure_fault "${fault%:*}"
    done
done
exit "$failed"
