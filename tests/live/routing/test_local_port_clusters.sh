#!/usr/bin/env bash
# One application host has a local port for each of two clusters. A failover in one leaves the other's connections alone.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../drivers.sh"
live_begin local_port_clusters

member db1 database fra
member db2 database ams
member wit1 witness lux
member stock1 database fra
member stock2 database ams
member wit2 witness lux
member web host lux
live_network

create_cluster() { # name, members...: their directories end up where start() looks for them
    local name options=()
    for name in "${@:2}"; do
        options+=(--member "$(spec_of "$name")")
        install -d -o postgres -g postgres "$work/$name"
    done
    "$LIVE_BIN/pgmesh" init --open-root-key --cluster "$1" --out "$work/cluster-$1" "${options[@]}" >>"$work/log/init.txt" 2>&1 || return 1
    for name in "${@:2}"; do mv "$work/cluster-$1/$name" "$work/mesh/"; done
}
join_cluster() { # name, a member, port: fails until its relay is in the roster
    local token
    token=$("$LIVE_BIN/pgmesh" hosts key --site lux --config "$work/cluster-$1/operator/pgmesh.conf" \
        --control "$work/mesh/$2/state/control.sock" 2>/dev/null | grep -o 'pgmh1-[^ ]*') || return 1
    "$LIVE_BIN/pgmesh" hosts join "$token" --out "$work/hosts/$1" --local-port "$3" >>"$work/log/join.txt" 2>&1
}
start_agent() { run_in_background web "web-$1.log" "$LIVE_BIN/pgmesh-hosts" --config "$work/hosts/$1/host.conf"; } # cluster
reaches() { # port, server
    [ "$(in_net web timeout 60 psql -XAtq "host=localhost port=$1 user=app dbname=postgres" -c 'SELECT host(inet_server_addr())' 2>&1)" = "${ADDRESS[$2]}" ]
}
is_synchronous() { [ "$(sql "$1" "SELECT count(*) FROM pg_stat_replication WHERE sync_state = 'quorum'" 2>/dev/null)" = 1 ]; } # primary
is_ready() { "$LIVE_BIN/pgmesh" ready --control "$work/mesh/$1/state/control.sock" >/dev/null 2>&1; } # member
has_sleeper() { [ "$(sql "$1" "SELECT count(*) FROM pg_stat_activity WHERE query = 'SELECT pg_sleep(600)'")" = 1 ]; } # server
has_ended() { ! kill -0 "$1" 2>/dev/null; }
start_sleeper() { run_in_background web "sleeper-$1.txt" psql -X "host=localhost port=$1 user=app dbname=postgres" -c 'SELECT pg_sleep(600)'; } # port

mkdir -p "$work/mesh" "$work/hosts"
must 'the first cluster is created' create_cluster orders db1 db2 wit1
must 'the second cluster is created' create_cluster stock stock1 stock2 wit2
unset 'MEMBERS[-1]'
start "${MEMBERS[@]}"
start_relay wit1
start_relay wit2
for primary in db1 stock1; do
    must "$primary has a synchronous standby" await 90 is_synchronous "$primary"
    sql "$primary" 'CREATE ROLE app LOGIN' >/dev/null
done
must 'the host joins the first cluster' await 30 join_cluster orders db1 5432
must 'and the second' await 30 join_cluster stock stock1 5433
start_agent orders
start_agent stock
must 'one port leads to the primary of the first cluster' await 30 reaches 5432 db1
must 'and the other to that of the second' await 30 reaches 5433 stock1

start_sleeper 5432
of_orders=$!
start_sleeper 5433
of_stock=$!
must 'a session waits in each cluster' await 20 eval 'has_sleeper db1 && has_sleeper stock1'
must 'the first cluster is ready for a failover' await 30 is_ready db1
unplug db1
expect 'its session is reset' await 30 has_ended "$of_orders"
expect 'its port leads to the new primary' await 30 reaches 5432 db2
expect "the second cluster's session goes on" not has_ended "$of_stock"
expect 'and its port leads where it did' reaches 5433 stock1
