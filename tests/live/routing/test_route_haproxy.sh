#!/usr/bin/env bash
# HAProxy with the shipped configuration and pgmesh-http's checks: a switchover, a lost host, readers.
# CORE
. "$(dirname "$0")/../lib.sh"
live_begin route_haproxy
command -v haproxy >/dev/null || { echo 'ok route_haproxy # SKIP there is no haproxy (packaging/install-deps.sh test)'; exit 0; }
three_databases
for name in db1 db2 db3; do EXTRA[$name]="http_listen=${ADDRESS[$name]}:8008"; done
live_cluster
for name in db1 db2 db3; do http_start "$name"; done

sed -e "s,10\.0\.1\.1,${ADDRESS[db1]},; s,10\.0\.2\.1,${ADDRESS[db2]},; s,10\.0\.2\.2,${ADDRESS[db3]}," \
    "$LIVE_ROOT/packaging/haproxy/haproxy.cfg" >"$work/haproxy.cfg"
(
    [ -z "$cgroup" ] || { mkdir -p "$cgroup/proxy" && echo 0 >"$cgroup/proxy/cgroup.procs"; }
    exec setsid nsenter --net="/run/netns/$prefix-app" -- haproxy -db -f "$work/haproxy.cfg"
) </dev/null >"$work/log/haproxy.txt" 2>&1 &
proxy=$!
disown

through() { in_net app psql -XAtq "host=127.0.0.1 port=$1 user=app dbname=app connect_timeout=2" -c "$2" 2>/dev/null; } # port, statement
leads_to() { [ "$(through 5000 'SELECT inet_server_addr()')" = "${ADDRESS[$1]}" ]; }
reads() { [ "$(through 5001 'SELECT pg_is_in_recovery()')" = t ]; }
must 'HAProxy leads to the primary' await 20 leads_to "$(primary)"
expect 'readers come to a standby' await 10 reads
log=$work/log/proxied.acks
(
    [ -z "$cgroup" ] || { mkdir -p "$cgroup/writers" && echo 0 >"$cgroup/writers/cgroup.procs"; }
    exec setsid nsenter --net="/run/netns/$prefix-app" -- "$LIVE_BIN/live/writer" --log "$log" proxy=127.0.0.1:5000
) </dev/null >"$work/log/proxied.txt" 2>&1 &
WRITER_PIDS+=($! "$proxy")
WRITER_LOGS+=("$log")
disown
must 'a writer goes through it' await 20 acks_in "$log"

await 10 settled 2 || :
open_proxied_session() { # statement, port
    in_net app psql -XAtq "host=127.0.0.1 port=${2:-5000} user=app dbname=app" -c "SELECT 'open'" -c "$1" >"$work/log/session.txt" 2>&1 &
    await 10 grep -qs '^open' "$work/log/session.txt"
}
was=$(primary)
must 'a session is open' open_proxied_session "SELECT 'kept', pg_sleep(5)"
# Each of the other voters is cut off by itself, because the observer would relay the grants between mere sites.
count_losses() { grep -c "primary_$was/$was is DOWN" "$work/log/haproxy.txt" || :; }
has_lost_lease() { [ "$(count_losses)" -gt "$losses" ]; }
losses=$(count_losses)
for name in db1 db2 db3 wit1 wit2; do [ "$name" = "$was" ] || unplug "$name"; done
expect 'HAProxy saw the primary lose its lease' await 10 has_lost_lease
for name in db1 db2 db3 wit1 wit2; do [ "$name" = "$was" ] || plug "$name"; done
expect 'the session survives the blackout' await 20 grep -q '^kept' "$work/log/session.txt"
must 'all stand after it' await 60 settled 2

# As in a power cut, the primary's host forgets a connection without a word, and stays the primary.
was=$(primary)
rm "$work/log/session.txt"
must 'HAProxy leads to the primary again' await 20 leads_to "$was"
must 'a session waits for the primary' open_proxied_session 'SELECT pg_sleep(601)'
find_session() { port=$(sql "$was" "SELECT client_port FROM pg_stat_activity WHERE query = 'SELECT pg_sleep(601)'") && [ -n "$port" ]; }
is_acknowledged() { [ "$(in_net app ss -Htn sport = ":$port" dport = :5432 | awk '{ print $3 }')" = 0 ]; }
must 'nothing is left to retransmit' await 10 eval 'find_session && is_acknowledged'
in_net "$was" iptables -A OUTPUT -p tcp --sport 5432 --dport "$port" -j DROP
forgotten=$(in_net "$was" ss -HKtn sport = :5432 dport = ":$port" 2>/dev/null)
heal "$was"
if [ -n "$forgotten" ]; then
    expect 'a session that the server has forgotten is closed' await 15 grep -q 'closed\|lost' "$work/log/session.txt"
else
    echo 'ok route_haproxy: a forgotten session # SKIP this kernel cannot destroy sockets'
fi
logged terminate.txt sql "$was" "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE client_port = $port"

was=$(primary)
to=$(other_than "$was")
at=$(clock)
must 'a switchover is done' pgmesh_as app switchover --to "$to"
expect 'writes go on' await 10 acks_after "$log" "$(clock)"
read -r ms _ < <(outage "$at" "$(clock)")
say "switchover: no write through HAProxy for $ms ms"
expect 'it leads to the new primary' leads_to "$to"
must 'all stand again' await 60 settled 2

was=$(primary)
rm "$work/log/session.txt"
must 'a session waits for an answer' open_proxied_session 'SELECT pg_sleep(600)'
at=$(clock)
unplug "$was"
must "with $was unplugged another takes over" await 20 primary_is_not "$was"
expect 'writes go on' await 10 acks_after "$log" "$(clock)"
read -r ms _ < <(outage "$at" "$(clock)")
expect 'the waiting session is closed' await 10 grep -q 'closed\|lost' "$work/log/session.txt"
say "a host unplugged: no write through HAProxy for $ms ms"
expect 'it leads to the new primary' leads_to "$(primary)"
expect 'readers come to a standby' await 10 reads

for name in db1 db2 db3; do [ "$name" = "$(primary)" ] || deafen app "$name"; done
# For two failed checks, HAProxy still counts the new primary and the lost servers as standbys.
has_no_standby() { grep 'Server replicas/' "$work/log/haproxy.txt" | tail -n 1 | grep -q ' 0 active and 1 backup'; }
must 'HAProxy has no standby left' await 20 has_no_standby
expect 'without a standby, they come to the primary' await 20 eval '[ "$(through 5001 "SELECT pg_is_in_recovery()")" = f ]'
rm "$work/log/session.txt"
must 'one of them stays' open_proxied_session 'SELECT pg_sleep(602)' 5001
heal app
expect 'and then to a standby again' await 20 reads
expect 'which the one that stayed must do too' await 10 grep -q 'closed\|lost' "$work/log/session.txt"
