#!/usr/bin/env bash
# A local port opens new sessions over a link whose round trip is longer than its usual limit for a TCP handshake.
# An observer logs in to a primary on another continent.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../drivers.sh"
. "$(dirname "$0")/../lib/faults.sh"
[ -c /dev/net/tun ] || { echo "ok local_port_slow_link # SKIP it needs /dev/net/tun"; exit 0; }
live_begin local_port_slow_link
member db1 database fra
member db2 database ams
member wit1 witness lux
member app observer -
member web host lux
live_network
unset 'MEMBERS[-1]'
live_init
start_all
start_relay wit1
begin_with_db1 1
make_ledger db1
must 'the relay hands out a token' await 30 fetch_join_token lux
must 'the host joins' join_host web --local-port 5432
start_host web

reaches_primary() {
    [ "$(in_net web timeout 60 psql -XAtq "host=127.0.0.1 user=app dbname=app" -c 'SELECT pg_is_in_recovery()' 2>>"$work/log/psql.txt")" = f ]
}
must 'its port leads to the primary' await 30 reaches_primary
must 'the round trip of the host becomes 1.6 s' bad_cable web --delay-ms 800
expect 'a session still opens through the port' reaches_primary
is_asleep() { [ "$(sql db1 "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'")" = 1 ]; }
nsenter --net="/run/netns/$prefix-web" -- psql -XAtq "host=127.0.0.1 user=app dbname=app" -c 'SELECT pg_sleep(600)' >>"$work/log/psql.txt" 2>&1 &
sleeper=$!
must 'a statement runs' await 60 is_asleep
kill -INT "$sleeper"
expect 'its cancel request arrives' await 20 not is_asleep
good_cable web
expect 'and so does one after the link has recovered' await 20 reaches_primary

find_observer() { # former pid
    observer=$(sql db1 "SELECT pid FROM pg_stat_activity WHERE usename = 'pgmesh_observer' AND query ~ 'pg_is_in_recovery' AND pid <> $1")
    [ -n "$observer" ]
}
must 'the observer has a session' await 20 find_observer 0
must 'its round trip becomes 200 ms' bad_cable app --delay-ms 100
logged terminate.txt sql db1 "SELECT pg_terminate_backend($observer)"
expect 'it logs in again' await 20 find_observer "$observer"
expect 'and is in contact with the primary' await 20 answers_without db1 'no contact' status
exit "$failed"
