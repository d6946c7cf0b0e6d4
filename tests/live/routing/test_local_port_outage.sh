#!/usr/bin/env bash
# Three application hosts and their standby lose the rest of the cluster, for 8, 15 and 28 s. There is no failover.
# No request hangs on when its path is back, no session is ended needlessly, and only a host with a limit refuses stale reads.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../drivers.sh"
live_begin local_port_outage
must 'psycopg is installed' prepare_driver psycopg

hosts=(brief medium long)
member db1 database fra
member db2 database ams
member wit1 witness lux
for name in "${hosts[@]}"; do member "$name" host ams; done
live_network
for _ in "${hosts[@]}"; do unset 'MEMBERS[-1]'; done
live_init
start_all
start_relay wit1
begin_with_db1 1
make_ledger db1
sql db1 "SET ROLE app; CREATE TABLE gate ();
    CREATE FUNCTION is_open() RETURNS boolean VOLATILE LANGUAGE sql AS 'SELECT pg_sleep(0.1); SELECT EXISTS (SELECT FROM gate)'" app
must 'the relay hands out a token' await 30 fetch_join_token ams
for name in "${hosts[@]}"; do
    must "$name joins" join_host "$name" --local-port 5432 --set local_port_replicas=5433 --set local_port_wait=1s
done
echo 'local_port_max_staleness = 4s' >>"$work/hosts/long/host.conf"
for name in "${hosts[@]}"; do start_host "$name"; done

ask_reader() { in_net "$1" timeout 30 psql -XAtq 'host=127.0.0.1 port=5433 user=app dbname=app sslmode=disable' -c 'SELECT pg_is_in_recovery()' 2>&1; } # host
reads_standby() { [ "$(ask_reader "$1")" = t ]; }                                                                                                     # host
is_stale_for() { [ "$(port_field "$1" freshness_unknown_ms)" -ge "$2" ] 2>/dev/null; }                                                                # host, ms
is_fresh() { [ "$(port_field "$1" freshness_unknown_ms)" = 0 ]; }                                                                                     # host
are_prepared() {
    [ "$(cat "$work"/log/{brief,medium,long}.txt | grep -c '^waiting')" = 18 ] &&
        [ "$(sql db1 "SELECT count(*) FROM pg_stat_activity WHERE usename = 'app' AND query ~ 'RECURSIVE'")" = 12 ]
}
row=0
for name in "${hosts[@]}"; do
    must "the read port of $name leads to the standby" await 30 reads_standby "$name"
    run_in_background "$name" "$name.txt" /usr/bin/python3 "$LIVE_ROOT/tests/live/programs/outage_clients.py" "$work/$name" $((row += 100))
done
must 'all sessions are prepared' await 60 are_prepared
expect 'a host that has news knows that the standby keeps up' await 30 is_fresh medium

# ---- the outage ------------------------------------------------------------------------------------------------------

# Packets are dropped where they arrive, so that the sender gets no error, as behind a router.
declare -A began
cut_off() { # name
    began[$1]=$(wall_ms)
    deafen "$1" db1
    deafen "$1" wit1
    deafen db1 "$1"
    deafen wit1 "$1"
}
reconnect() { # host, seconds
    local name
    while (($(wall_ms) < began[$1] + $2 * 1000)); do sleep 0.1; done
    for name in db1 wit1; do in_net "$name" iptables -w -D INPUT -s "${ADDRESS[$1]}" -j DROP; done
    heal "$1"
    wall_ms >"$work/$1.back"
}
before=$(term)
for name in db2 long medium brief; do cut_off "$name"; done
for name in "${hosts[@]}"; do touch "$work/$name.dark"; done
sql db1 'SET synchronous_commit = local; INSERT INTO gate DEFAULT VALUES' app
reconnect brief 8

expect 'the status shows for how long freshness has been unknown' await 30 is_stale_for medium 5000
expect '... also as text' says 'freshness unknown for .* still accepted' "$LIVE_BIN/pgmesh" status --control "$work/hosts/medium/state/control.sock"
expect 'without a limit, a new reader still gets the standby' reads_standby medium
reconnect medium 15

expect 'the host with a limit has passed it' await 30 is_stale_for long 4000
expect 'it refuses a new reader' says 'whether the standbys keep up .local_port_max_staleness' ask_reader long
reconnect long 28
heal db1 db2 wit1

# ---- the sessions ----------------------------------------------------------------------------------------------------

have_ended() { [ "$(grep -cE ' (answer|error) ' "$work/log/$1.txt")" = 10 ]; }         # host
count_ends() { awk -v back="$(cat "$work/$1.back")" "$2" "$work/log/$1.txt" | wc -l; } # host, condition
for name in "${hosts[@]}"; do
    must "the sessions of $name end" await 60 have_ended "$name"
    say "$name: $(awk -v back="$(cat "$work/$name.back")" '$1 ~ /^lost/ { printf "%s/%s %s %+d ms; ", $1, $2, $3, $4 - back }' "$work/log/$name.txt")"
    expect "on $name, no request hangs for 12 s on a path that works" [ "$(count_ends "$name" '$4 - back > 12000')" = 0 ]
    expect "on $name, the idle sessions survive" [ "$(count_ends "$name" '$1 ~ /^idle/ && $3 == "answer"')" = 4 ]
done
# A busy machine may have lengthened the outage.
if (($(cat "$work/brief.back") - began[brief] < 10000)); then
    expect 'every session survives an outage of less than 10 s' [ "$(count_ends brief '$3 == "answer"')" = 10 ]
fi
expect 'there was no failover' [ "$(term)" = "$before" ]
expect 'no row is stored twice' [ "$(sql db1 'SELECT count(*) > 0 AND count(*) = count(DISTINCT id) FROM ledger' app)" = t ]
expect 'a request that was lost and failed does not run later' [ "$(sql db1 "SELECT count(*) FROM ledger WHERE server = 'lost_request'" app)" = \
    "$(cat "$work"/log/{brief,medium,long}.txt | grep -c '^lost_request .* answer')" ]
expect 'readers are accepted again when the host has news' await 60 eval 'is_fresh long && reads_standby long'
exit "$failed"
