#!/usr/bin/env bash
# A virtual address is at the holder of the lease alone: through a switchover, a stopped agent, killed processes, and when a former holder
# comes back with it. A client that knows nothing but the address never writes to two servers.
# LIMIT: 200
. "$(dirname "$0")/../lib.sh"
live_begin virtual_address
vip=10.77.99.99 vip6=fd77::99
on_db="virtual_address='$vip,$vip6',pg_hba='host all app fd77::/64 trust'"
member db1 database fra "$on_db"
member db2 database ams "$on_db"
member db3 database ams "$on_db"
member wit1 witness lux
member wit2 witness lux
member app observer -
live_network
n=0
for name in db1 db2 db3 app; do ip -n "$prefix-$name" addr add "fd77::$((++n))/64" dev eth0 nodad; done
live_init --set lease=3s # a busy machine takes long to start an agent
# db3 runs as the packages' service does, with their drop-in for this.
unprivileged='setpriv --reuid=postgres --regid=postgres --init-groups'
HOST_ENV[db3]="$unprivileged --inh-caps=+net_admin,+net_raw --ambient-caps=+net_admin,+net_raw"
chmod 755 "$work/mesh"
chown -R postgres: "$work/mesh/db3"
for_others pgmesh-guard >/dev/null && for_others pgmesh-node >/dev/null
PROGRAMS[db3]=$work/bin
refused() {
    # shellcheck disable=SC2086
    ! in_net db3 $unprivileged "$work/bin/pgmesh-node" --config "$work/mesh/db3/node.conf" ${1:-} >"$work/log/refused.txt" 2>&1 &&
        grep -q 'The process lacks CAP_NET_ADMIN CAP_NET_RAW' "$work/log/refused.txt"
}
expect 'without the leave to change the network it is not started' refused
expect 'as --check says' refused --check
start_all
must 'a cluster comes up from nothing' await 90 whole 2
must 'the application makes its table' make_ledger "$(primary)"

has() { [[ $(ip -n "$prefix-$1" -o addr show dev eth0 to "$2") == *" $2/"* ]]; } # name, address
only_at() { # name
    local name
    for name in db1 db2 db3; do
        if [ "$name" = "$1" ]; then has "$name" "$vip" && has "$name" "$vip6" || return 1; else not has "$name" "$vip" && not has "$name" "$vip6" || return 1; fi
    done
}
# Looks all the time whether two hosts have it. The first is asked again after the second: it may have moved between two questions.
watch_holders() {
    local a b
    while [ -d "$work/log" ]; do
        for a in db1 db2 db3; do
            has "$a" "$vip" || continue
            for b in db1 db2 db3; do
                if [ "$a" != "$b" ] && has "$b" "$vip" && has "$a" "$vip"; then echo "$a $b"; fi
            done
        done
        sleep 0.05
    done
}
watch_begin() {
    : >"$work/log/two-holders.txt"
    watch_holders >>"$work/log/two-holders.txt" 2>/dev/null &
    watcher=$!
}
watch_end() { kill "$watcher"; wait "$watcher" 2>/dev/null || :; }
saw_two() { [ -s "$work/log/two-holders.txt" ]; }

expect 'the address is at the primary alone' await 10 only_at "$(primary)"
reach() { in_net app psql -XAtq "host=$1 port=5432 user=app dbname=app connect_timeout=5" -c 'SELECT pg_is_in_recovery()' 2>/dev/null; }
expect 'through it the database is reached' [ "$(reach "$vip")" = f ]
expect 'by IPv6 as well' [ "$(reach "$vip6")" = f ]
log=$work/log/by-address.acks
(
    [ -z "$cgroup" ] || { mkdir -p "$cgroup/writers" && echo 0 >"$cgroup/writers/cgroup.procs"; }
    exec setsid nsenter --net="/run/netns/$prefix-app" -- "$LIVE_BIN/live/writer" --log "$log" "address=$vip:5432"
) </dev/null >"$work/log/by-address.txt" 2>&1 &
WRITER_PIDS+=($!)
WRITER_LOGS+=("$log")
disown
must 'a client writes by the address' await 20 acks_in "$log"
begin_with_db1 2

bare() { grep -qx 'CapEff:[[:space:]]*0*' "/proc/$(postmaster_of db3)/status"; }
expect 'PostgreSQL does not get the privileges of its agent' bare

# What a neighbour knows without having asked.
hardware() { ip -n "$prefix-$1" -o link show dev eth0 | grep -o 'link/ether [^ ]*' | cut -d' ' -f2; }
knows() { ip -n "$prefix-app" neigh show "$1" dev eth0 | grep -q "lladdr $(hardware "$2") "; } # address, at whom
ip -n "$prefix-app" neigh replace "$vip6" lladdr "$(hardware db1)" nud stale dev eth0
watch_begin
at=$(clock)
must 'a switchover is done' pgmesh_as app switchover --to db2
expect 'the address goes along' await 10 only_at db2
expect 'the client writes on' await 20 acks_after "$log" "$(clock)"
read -r ms _ < <(outage "$at" "$(clock)")
say "switchover: no write by the address for $ms ms"
expect 'neighbours were told, by ARP' await 10 knows "$vip" db2
expect 'and by IPv6, without having asked' await 10 knows "$vip6" db2
must 'all have settled' await 60 settled 2

# A session that waits for its answer, without keepalives.
in_net app psql -XAtq "host=$vip user=app dbname=app keepalives=0" -c 'SELECT pg_sleep(1000)' >"$work/log/waits.txt" 2>&1 &
waits=$!
WRITER_PIDS+=("$waits")
is_told() { ! kill -0 "$waits" 2>/dev/null; }
asleep() { [ "$(sql "$1" "SELECT count(*) FROM pg_stat_activity WHERE query LIKE 'SELECT pg_sleep%' AND usename = 'app'")" = 1 ]; }
must 'a client waits for its answer' await 10 asleep db2
kill -STOP "$(agent_of db2)"
must 'an agent that is stopped: another one takes over' await 20 primary_is_not db2
expect 'and has the address' await 10 has "$(primary)" "$vip"
expect 'the former holder has not' not has db2 "$vip"
if { zcat /proc/config.gz || cat "/boot/config-$(uname -r)"; } 2>/dev/null | grep -q '^# CONFIG_INET_DIAG_DESTROY is not set'; then
    say 'this kernel does not end the connections of others'
else
    expect 'the client that waited is told' await 10 is_told
fi
kill -CONT "$(agent_of db2)"
must 'the former primary comes back' await 60 whole 2
expect 'without the address' only_at "$(primary)"

# An agent that is killed, or replaced by a reload, costs no connection.
was=$(primary)
in_net app psql -XAtq "host=$vip user=app dbname=app keepalives=0" -c 'SELECT pg_sleep(1000)' >"$work/log/stays.txt" 2>&1 &
stays=$!
WRITER_PIDS+=("$stays")
must 'a client has a connection' await 10 asleep "$was"
for way in killed reloaded; do
    agent=$(agent_of "$was")
    if [ "$way" = killed ]; then kill_agent "$was"; else kill -HUP "$(guard_of "$was")"; fi
    must "the agent is $way: another one comes" await 20 has_other_agent "$was" "$agent"
    expect 'the address stays' never 4 not has "$was" "$vip"
    expect 'and the connection' kill -0 "$stays"
done
kill "$stays"

# The process that keeps it, alone; then the guard.
keeper_of() { pids_of "$1" | while read -r pid; do ! grep -qx pgmesh-address "/proc/$pid/comm" 2>/dev/null || echo "$pid"; done; }
has_other_keeper() { local now; now=$(keeper_of "$1") && [ -n "$now" ] && [ "$now" != "$2" ]; }
killed=$(keeper_of "$was")
kill -KILL "$killed"
expect 'its keeper is killed: another one comes' await 10 has_other_keeper "$was" "$killed"
expect 'the address stays' never 4 not has "$was" "$vip"
agent=$(agent_of "$was")
kill -KILL "${PID[$was]}"
PID[$was]=$agent
must 'the guard is killed: the cluster is whole again' await 60 settled 2
expect 'the address is at the primary' await 10 only_at "$(primary)"
watch_end
expect 'at no time had two hosts the address' not saw_two

# All of its processes are killed, and the host lives on.
was=$(primary)
crash "$was"
expect 'nobody is left to take it away: the kernel does' await 10 eval 'not has "$was" "$vip" && not has "$was" "$vip6"'
must 'another takes over' await 20 primary_is_not "$was"
expect 'and has the address' await 10 has "$(primary)" "$vip"
expect 'the client writes on' await 20 acks_after "$log" "$(clock)"

# A host comes back with it, as one may that was configured so by hand. This is also the proof that the watcher sees two holders.
watch_begin
ip -n "$prefix-$was" addr add "$vip/16" dev eth0
expect 'two hosts have it: that is seen' await 10 saw_two
watch_end
start "$was"
ran_with_it() { [ -n "$(postmaster_of "$was" 2>/dev/null)" ] && has "$was" "$vip"; }
expect 'a host that comes back has it taken away before PostgreSQL runs' eval 'until not has "$was" "$vip"; do not ran_with_it || break; done; not ran_with_it'
must 'it comes back as a standby' await 60 whole 2
expect 'without the address' only_at "$(primary)"

was=$(primary)
stop "$was"
expect 'a primary that is stopped gives it up' not has "$was" "$vip"
must 'another takes over' await 20 primary_is_not "$was"
start "$was"
must 'all stand again' await 60 whole 2

prove
went_back() { sql "$(primary)" 'SELECT count(*) FROM (SELECT timeline < lag(timeline) OVER (ORDER BY id) AS back FROM ledger) t WHERE back' app; }
expect 'the client was never led back to a former primary' [ "$(went_back)" = 0 ]
