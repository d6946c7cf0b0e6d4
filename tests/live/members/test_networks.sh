#!/usr/bin/env bash
# Three networks: one for applications and the mesh, two for replication. Applications are led to theirs; either of the others may be
# lost without a word, and no standby is lost with it.
# LIMIT: 240
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../pooler.sh"
export POOLER_ROUTES=1
live_begin networks

member db1 database fra
member db2 database ams
member db3 database ams
member wit1 witness lux
member wit2 witness lux
member app observer - "route_file=/tmp/$prefix-route,$(POOLER_OPTIONS)"
EXTRA[app]=${EXTRA[app]//\/tmp\/$prefix-route/$work/app/route.conf}
databases=(db1 db2 db3)
at() { echo "${ADDRESS[$1]/10.77./10.$2.}"; } # name, number of the network: its address there
for name in "${databases[@]}"; do
    EXTRA[$name]="pg=$(at "$name" 78),$(at "$name" 79),app=${ADDRESS[$name]}"
done
live_network
for name in "${databases[@]}"; do
    for network in 78 79; do
        [ "$name" != db1 ] || { net link add "r$network" type bridge && net link set "r$network" up; }
        net link add "r$network-$name" type veth peer name "r$network" netns "$prefix-$name"
        net link set "r$network-$name" master "r$network" up
        ip -n "$prefix-$name" addr add "$(at "$name" "$network")/16" dev "r$network"
        ip -n "$prefix-$name" link set "r$network" up
    done
done
command -v pgbouncer >/dev/null && pooler_prepare
live_init
pooler_password
start_all
must 'a cluster comes up from nothing' await 90 whole 2
must 'the application makes its table' make_ledger "$(primary)"
begin_with_db1 2

# ---- who is led where --------------------------------------------------------------------------------------------------------

led_to() { [ "$(pgmesh_as app where --format host "${@:2}" | sort | tr '\n' ' ')" = "$1 " ]; } # addresses, options
expect 'where leads applications to the primary over their network' await 10 led_to "${ADDRESS[db1]}"
expect 'and to all' await 10 led_to "${ADDRESS[db1]} ${ADDRESS[db2]} ${ADDRESS[db3]}" --all
expect 'so does the connection file' await 10 grep -q "^host=${ADDRESS[db1]} " "$work/app/route.conf"
if command -v pgbouncer >/dev/null; then
    must 'and PgBouncer' logged pooler.txt pooler_start
    expect 'which reaches it there' [ "$(pooled app 'SELECT inet_server_addr()')" = "${ADDRESS[db1]}" ]
fi
# Over which network each standby streams: two numbers, or a word where one does not.
ways() { sql db1 "SELECT string_agg(split_part(host(client_addr), '.', 2), ' ' ORDER BY application_name) FROM pg_stat_replication WHERE state = 'streaming'"; }
over() { [ "$(ways)" = "$1 $1" ]; } # network
expect 'replication goes over the first of its own' over 78

# ---- one lost, then the other ------------------------------------------------------------------------------------------------

# Asks all the time whether one standby has two connections that could confirm.
twice=$work/log/twice.txt
(
    [ -z "$cgroup" ] || { mkdir -p "$cgroup/writers" && echo 0 >"$cgroup/writers/cgroup.procs"; }
    cd / && exec setpriv --reuid=postgres --regid=postgres --init-groups "$PG_BIN/psql" -XAtq -h "$work/db1" -U postgres postgres \
        <<<"SELECT 'most ' || coalesce(max(n), 0) FROM (SELECT count(*) n FROM pg_stat_replication WHERE state IN ('streaming', 'catchup') GROUP BY application_name) s \\watch 0.02"
) >"$twice" 2>&1 &
WRITER_PIDS+=($!)
WRITER_LOGS+=("$twice")
disown
writer_start app --every-ms 20
writes=${WRITER_LOGS[-1]}
cut() { # network: what goes over it is swallowed
    for name in "${databases[@]}"; do in_net "$name" iptables -A INPUT -i "r$1" -j DROP; done
}
healed() { for name in "${databases[@]}"; do in_net "$name" iptables -D INPUT -i "r$1" -j DROP; done; }
term=$(term)
loses() { # network, the other one
    local began ms
    began=$(clock)
    cut "$1"
    expect "network $1 is lost: both standbys stream over $2" await 10 over "$2"
    must 'writes go on' await 10 acks_after "$writes" "$(clock)"
    read -r ms _ < <("$LIVE_BIN/live/checker" outage "$began" "$(clock)" "$writes")
    say "writes waited for $ms ms"
    expect 'both are in the sync set' await 20 whole 2
    expect 'nobody failed over' [ "$(term)" = "$term" ]
}
loses 78 79
healed 78
loses 79 78
healed 79
expect 'the set was never empty' not grep -q 'sync-empty' "$work/log/db1.log"
expect 'one was seen to confirm' grep -q '^most 1$' "$twice"
expect 'no standby had two connections at any time' not grep -q '^most [2-9]' "$twice"

# ---- another address, by command ---------------------------------------------------------------------------------------------

must 'db2 is given other addresses' logged address.txt pgmesh_as db1 member address db2 \
    "${ADDRESS[db2]},pg=$(at db2 79),$(at db2 78),app=$(at db2 78)" --root-key "$work/mesh/root.key"
expect 'where leads applications there' await 10 led_to "${ADDRESS[db1]} ${ADDRESS[db3]} $(at db2 78)" --all
for name in db2 db1 db3; do
    agent=$(agent_of "$name")
    kill -HUP "${PID[$name]}"
    must "$name is reloaded" await 20 has_other_agent "$name" "$agent"
    must 'and all is whole' await 30 whole 2
done
expect 'nobody failed over' [ "$(term)" = "$term" ]

# ---- a copy with the first network lost ---------------------------------------------------------------------------------------

cut 78
before=$(copies db3)
must 'db3 is to be copied anew' logged reinit.txt pgmesh_as db1 reinit db3
expect 'it is copied over the other network' await 60 copied_since db3 "$before"
healed 78
WRITER_LOGS=("$writes")
prove
