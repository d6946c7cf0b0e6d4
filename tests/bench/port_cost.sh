#!/usr/bin/env bash
# What the hop through a local port costs, beside HAProxy and PgBouncer: the round trip of "SELECT 1", the proxy's CPU
# time for it, and bulk throughput; then memory and CPU time with many idle connections. No TLS.
#
#     BENCH_ROUNDS=7            rounds; each measures every path in turn, and the table shows medians
#     BENCH_CONNECTIONS=5000    idle connections
#     BENCH_DIR=build/bench     results are added to port.jsonl there, for page.sh and publish.sh
#
# For the idle connections a PgBouncer takes PostgreSQL's place behind the port, since 5,000 backends would need many
# gigabytes. The forwarder does the same work either way.
. "$(dirname "$0")/../live/lib.sh"
. "$(dirname "$0")/../live/drivers.sh"
live_begin port_cost
BENCH_OUT=${BENCH_DIR:-$LIVE_BIN/../bench}/port.jsonl connections=${BENCH_CONNECTIONS:-5000}
. "$(dirname "$0")/common.sh"
QUERIES=5000 BULK_MB=300 IDLE_SECONDS=5
ulimit -n "$(ulimit -Hn)"

use_commit_library
member db1 database fra
member db2 database ams
member wit1 witness lux
member app host lux
live_network
unset 'MEMBERS[-1]'
live_init
start_all
start_relay wit1
begin_with_db1 1
make_ledger db1

start_pgbouncer() { # host, port
    install -d -o postgres "$work/pgbouncer-$1"
    echo '"app" ""' >"$work/pgbouncer-$1/users"
    printf '%s\n' '[databases]' "app = host=${ADDRESS[db1]}" '[pgbouncer]' 'listen_addr = *' "listen_port = $2" 'unix_socket_dir =' 'auth_type = trust' \
        "auth_file = $work/pgbouncer-$1/users" 'pool_mode = transaction' "max_client_conn = $((connections + 100))" >"$work/pgbouncer-$1/ini"
    run_in_background "$1" "pgbouncer-$1.txt" setpriv --reuid=postgres --regid=postgres --init-groups pgbouncer -q "$work/pgbouncer-$1/ini"
}
declare -A PROXY=() TARGET=([direct]="host=${ADDRESS[db1]}" [port]='port=5432' [haproxy]='port=5000' [pgbouncer]='port=6432')
paths=(direct port haproxy pgbouncer)
conninfo() { echo "host=127.0.0.1 user=app dbname=app sslmode=disable ${TARGET[$1]}"; } # path
answers() { in_net app psql -XAtq "$(conninfo "$1")" -c 'SELECT 1' >/dev/null 2>&1; } # path
has_forwarder() { PROXY[port]=$(port_field app pid) && [ -n "${PROXY[port]}" ]; }

must 'the host joins' await 30 fetch_join_token lux
join_host app --local-port 5432
start_host app
printf '%s\n' 'defaults' 'mode tcp' 'timeout connect 1s' 'timeout client 30m' 'timeout server 30m' \
    'listen primary' 'bind 127.0.0.1:5000' "server db1 ${ADDRESS[db1]}:5432" >"$work/haproxy.cfg"
run_in_background app haproxy.txt haproxy -n 100 -db -f "$work/haproxy.cfg"
PROXY[haproxy]=$!
start_pgbouncer app 6432
PROXY[pgbouncer]=$!
for path in "${paths[@]}"; do must "$path answers" await 30 answers "$path"; done
await 10 has_forwarder

cpu_ns() { # path
    if [ -z "${PROXY[$1]:-}" ]; then echo 0; else cat "/proc/${PROXY[$1]}"/task/*/schedstat | awk '{ n += $1 } END { printf "%.0f\n", n }'; fi
}
measure_path() { # path
    local before between began bulk_ms
    rm -f "$work"/latency.*
    before=$(cpu_ns "$1")
    in_net app "$PG_BIN/pgbench" -n -f "$work/query.sql" -t "$QUERIES" -l --log-prefix "$work/latency" "$(conninfo "$1")" >/dev/null
    between=$(cpu_ns "$1") began=$(wall_ms)
    in_net app psql -XAtq "$(conninfo "$1")" -c "COPY (SELECT repeat('x', 10000) FROM generate_series(1, $BULK_MB * 100)) TO STDOUT (FORMAT binary)" >/dev/null
    bulk_ms=$(($(wall_ms) - began))
    printf '{"system":"pgmesh","hop":"%s","round_trip_us":%d,"query_cpu_ns":%d,"bulk_mb_per_s":%d,"cpu_ms_per_100mb":%d}\n' "$1" \
        "$(cut -d' ' -f3 "$work"/latency.* | sort -n | sed -n "$((QUERIES / 2))p")" $(((between - before) / QUERIES)) \
        $((BULK_MB * 1000 / bulk_ms)) $((($(cpu_ns "$1") - between) / 10000 / BULK_MB)) >>"$out"
}

echo 'SELECT 1' >"$work/query.sql"
for _ in $(seq "${BENCH_ROUNDS:-7}"); do
    for path in "${paths[@]}"; do measure_path "$path"; done
done

start_pgbouncer db1 6432
in_net db1 iptables -t nat -A PREROUTING -s "${ADDRESS[app]}" -p tcp --dport 5432 -j REDIRECT --to-ports 6432
await 30 eval 'in_net db1 ss -Hltn "sport = :6432" | grep -q .'
run_in_background app idle.txt /usr/bin/python3 "$LIVE_ROOT/tests/bench/idle_clients.py" "$connections" 5432
must "$connections connections are open" await 120 grep -q '^open' "$work/log/idle.txt"
await 10 eval '[ "$(port_field app connections)" = "$connections" ]'
before=$(cpu_ns port)
sleep "$IDLE_SECONDS" # what is measured is rest
printf '{"system":"pgmesh","idle_connections":%d,"rss_kb":%d,"cpu_us_per_s":%d}\n' "$connections" "$(rss_kb "${PROXY[port]}")" \
    $((($(cpu_ns port) - before) / 1000 / IDLE_SECONDS)) >>"$out"
jq -L "$LIVE_ROOT/tests/bench" -rs 'include "page"; hops, idle_port' "$out"
