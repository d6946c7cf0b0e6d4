#!/usr/bin/env bash
# An unmodified psycopg pool says host=localhost, and gets through a crash of its agent, a blackout, a switchover and
# the loss of the primary. The port of an application host and that of an observer pass TLS, SCRAM, COPY, LISTEN and cancel requests.
# CORE
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../drivers.sh"
live_begin local_port
must 'psycopg is installed' prepare_driver psycopg

openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=orders.localhost \
    -addext subjectAltName=DNS:orders.localhost -keyout "$work/server.key" -out "$work/server.crt" 2>/dev/null
chown postgres "$work/server.key"
tls="pg.ssl=on,pg.ssl_cert_file=$work/server.crt,pg.ssl_key_file=$work/server.key,pg_hba='hostssl all guarded 10.77.0.0/16 scram-sha-256'"
member db1 database fra "$tls"
member db2 database ams "$tls,replica_lag_kb=2048"
member wit1 witness lux
member app observer - local_port=5432
member web host lux
live_network
unset 'MEMBERS[-1]'
live_init
# As after an upgrade, the guard of db2 and the forwarder of app are older than their agents.
version=$("$LIVE_BIN/pgmesh" --version | awk 'NR == 1 { print $NF }')
older=${version//[0-9]/0}
mkdir "$work/upgraded"
cp "$LIVE_BIN"/pgmesh-{node,guard,port} "$work/upgraded"
perl -0777 -pi -e "s/\Q$version\E\0/$older\0/g" "$work"/upgraded/pgmesh-{guard,port}
PROGRAMS[db2]=$work/upgraded PROGRAMS[app]=$work/upgraded
start_all
start_relay wit1
begin_with_db1 1
make_ledger db1
make_driver_table db1
sql db1 "CREATE ROLE guarded LOGIN PASSWORD 'secret'"

query() { in_net "$1" timeout 60 psql -XAtq -v VERBOSITY=verbose "host=localhost user=app dbname=app ${3:-}" -c "$2" 2>&1; } # host, statement, [settings]
reaches() { [ "$(query "$1" 'SELECT host(inet_server_addr())' "${3:-}")" = "${ADDRESS[$2]}" ]; } # host, server, [settings]
is_running() { [ "$(sql "$(primary)" "SELECT count(*) FROM pg_stat_activity WHERE application_name = '$1' AND query LIKE '%pg_sleep%'")" = 1 ]; }
start_session() { # host, name, settings, statements...: waits until it is in its pg_sleep()
    local statement options=()
    for statement in "${@:4}"; do options+=(-c "$statement"); done
    run_in_background "$1" "$2.txt" psql -XAt "host=localhost user=app dbname=app application_name=$2 $3" "${options[@]}"
    session=$!
    await 20 is_running "$2"
}
has_ended() { ! kill -0 "$1" 2>/dev/null; }
has_forwarder() { [ "$(port_field web listening)" = true ] && [ -n "$(port_field web pid)" ]; }
has_started() { [ "$(grep -c port_listening "$work/log/web.log")" -ge "$1" ]; } # times

must 'the relay hands out a token' await 30 fetch_join_token lux
must 'one option sets the port up' join_host web --local-port 5432 --set local_port_replicas=5433 --set local_port_wait=3s \
    --set "local_port_listen=localhost,$work/web" --set "hook=$work/web/hook" --set hook_user=root
mkdir "$work/web"
install /dev/stdin "$work/web/hook" <<END
#!/bin/sh
[ "\$1" != switchover ] || touch "$work/web/announced"
END
start_host web
must 'localhost leads to the primary on an application host' await 30 reaches web db1
expect 'and on an observer' await 30 reaches app db1
expect 'and so does the Unix socket' reaches web db1 "host=$work/web"
expect 'the port for replicas leads to the standby' await 30 reaches web db2 port=5433
must 'the standby stops replaying' sql db2 'SELECT pg_wal_replay_pause()'
must 'and falls 4 MB behind' logged lag.txt sql db1 "SELECT pg_logical_emit_message(true, 'lag', repeat('x', 4000000))"
expect "its own limit sends the host's readers to the primary" await 20 reaches web db1 port=5433
must 'it replays again' sql db2 'SELECT pg_wal_replay_resume()'
expect 'and readers return' await 20 reaches web db2 port=5433
expect 'other addresses are not listened on' not reaches app db1 "host=${ADDRESS[web]}"
shows_versions() { [ "$(field "$1" '[.members[].pgmesh_version] | join(" ")')" = "$version $older $version $older" ]; } # member
expect 'a member has the version of its oldest process' await 30 shows_versions wit1
expect 'also in its own eyes' await 10 shows_versions db2
expect 'and the doctor mentions it' grep -q "db2 still runs a process of pgmesh $older" \
    <(in_net wit1 "$LIVE_BIN/pgmesh" doctor --control "$work/mesh/wit1/state/control.sock")

# ---- what passes through -----------------------------------------------------------------------------------------------

expect 'verify-full and SCRAM with channel binding work' reaches web db1 \
    "host=orders.localhost hostaddr=127.0.0.1 user=guarded password=secret sslmode=verify-full sslrootcert=$work/server.crt channel_binding=require"
copy_is_intact() {
    local out
    out=$(seq 300000 | in_net web psql -XAtq 'host=localhost user=app dbname=app sslmode=disable' -c 'CREATE TEMP TABLE t (n int)' \
        -c 'COPY t FROM STDIN' -c 'COPY t TO STDOUT' | md5sum)
    [ "$out" = "$(seq 300000 | md5sum)" ]
}
expect 'COPY works in both directions' copy_is_intact
expect 'LISTEN works' grep -q 'notification "news"' <(query web 'LISTEN news; NOTIFY news')
start_session web cancelled '' 'SELECT pg_sleep(600)'
kill -INT "$session"
expect 'a cancel request works' await 20 grep -q 'canceling statement' "$work/log/cancelled.txt"

# ---- the agent comes and goes --------------------------------------------------------------------------------------------

began=$(wall_ms)
start_driver web psycopg 5432
must 'psycopg writes' await 30 driver_writes_since psycopg "$began"
start_session app observed '' 'SELECT pg_sleep(600)'
observed=$session
await 10 has_forwarder
forwarder=$(port_field web pid)
kill -HUP "${HOST_AGENT[web]}"
must 'the agent reloads' await 30 has_started 2
starts=2
for signal in KILL TERM; do
    kill "-$signal" "${HOST_AGENT[web]}"
    await 20 has_ended "${HOST_AGENT[web]}"
    expect "new connections work while the agent is away after SIG$signal" reaches web db1
    start_host web
    must 'the agent is back' await 30 has_started $((++starts))
done
kill -KILL "${PID[app]}"
await 20 has_ended "${PID[app]}"
start app
await 10 has_forwarder
expect 'the same forwarder still runs' test "$(port_field web pid)" = "$forwarder"
expect 'psycopg saw no error' test "$(driver_errors_since psycopg "$began")" = 0
must 'all have settled' await 30 settled 1
expect "the observer's connection survived its crash" not has_ended "$observed"

# ---- a blackout ----------------------------------------------------------------------------------------------------------

began=$(wall_ms) before=$(term)
for seconds in 1.5 8; do
    for name in db1 db2 wit1 app web; do unplug "$name"; done
    sleep "$seconds"
    for name in db1 db2 wit1 app web; do plug "$name"; done
    must "psycopg writes again after a blackout of $seconds s" await 30 driver_writes_since psycopg "$(wall_ms)"
    must 'all have settled after it' await 30 settled 1
done
expect 'the primary was frozen meanwhile' grep -q 'resumed the frozen' "$work/log/db1.log"
expect 'there was no failover' test "$(term)" = "$before"
expect 'psycopg kept its sessions' test "$(driver_errors_since psycopg "$began")" = 0
expect "and so did the observer's client" not has_ended "$observed"

# ---- a switchover --------------------------------------------------------------------------------------------------------

# These transactions commit only once the switchover has been announced, which the hook of the host reports.
open_transaction() { # sslmode, value
    run_in_background web "drain-$1.txt" psql -XAt "host=localhost user=app dbname=app sslmode=$1" -c BEGIN -c "INSERT INTO driver_rows VALUES ($2)" \
        -c "\\! timeout 60 sh -c 'until [ -e $work/web/announced ]; do sleep 0.02; done'; sleep 0.2" -c COMMIT
}
are_open() { [ "$(sql db1 "SELECT count(*) FROM pg_stat_activity WHERE query LIKE '%driver_rows VALUES (-%' AND state = 'idle in transaction'")" = 2 ]; }
long=$(sql db1 "SELECT pid FROM pg_stat_activity WHERE application_name = 'observed'")
open_transaction disable -1
open_transaction require -2
await 20 are_open
began=$(wall_ms)
must 'a switchover succeeds' logged switchover.txt pgmesh_as wit1 switchover --to db2
expect 'it names the long transaction' grep -q "long transactions are running on db1: pid $long (app, " "$work/log/switchover.txt"
expect 'running transactions could commit, with and without TLS' test "$(sql db2 'SELECT count(*) FROM driver_rows WHERE n < 0' app)" = 2
must 'psycopg writes again' await 30 driver_writes_since psycopg "$(wall_ms)"
expect 'it cost at most one error for each open connection' test "$(driver_errors_since psycopg "$began")" -le 4
expect 'the observer leads to the new primary' await 20 reaches app db2

# ---- the primary is cut off from the other members, but not from the application host ------------------------------------

must 'all have settled again' await 60 settled 1
start_session web waiting '' 'SELECT pg_sleep(600)'
# The host's disk stalls too: a named pipe in the place of a temporary file blocks its writer.
stalled=("$work"/hosts/web/state/{followed,route.term,port.prom}.tmp)
for pipe in "${stalled[@]}"; do must "${pipe##*/} blocks" await 10 mkfifo "$pipe"; done
began=$(wall_ms)
for name in db1 wit1 app; do deafen db2 "$name" && deafen "$name" db2; done
expect 'a connection that only waits is reset' await 20 has_ended "$session"
expect 'while the old primary is still frozen' logged frozen.txt postmaster_of db2
unplug db2
must 'psycopg writes again after the failover' await 20 driver_writes_since psycopg "$(wall_ms)"
say "the slowest insert took $(driver_slowest_since psycopg "$began") ms"
expect 'that cost at most one error for each open connection' test "$(driver_errors_since psycopg "$began")" -le 4
for pipe in "${stalled[@]}"; do
    expect "the port did not wait for ${pipe##*/}" logged pipes.txt timeout 20 cat "$pipe"
done
expect 'the connection file catches up' await 20 grep -qF "host=${ADDRESS[db1]} " "$work/hosts/web/state/primary.conninfo"
# The pipe has been renamed to port.prom, and stays until the figures change, as by a new connection. Reading it would block.
has_new_metrics() { reaches web db1 && grep -q -D skip . "$work/hosts/web/state/port.prom"; }
must 'the metrics are written again' await 20 has_new_metrics
expect 'the metrics count the resets' await 10 grep -q -D skip '^pgmesh_port_resets_total{cluster="live"} [1-9]' "$work/hosts/web/state/port.prom"
hosts_reported() { grep -q "before term $(term), as application hosts saw it" "$work/mesh/db1/state/journal"; }
expect "the outage that the host saw reaches the primary's journal" await 20 hosts_reported
reported_ms=$(sed -n "s/.*+outage \([0-9]*\) ms .*before term $(term), as application hosts saw it.*/\1/p" "$work/mesh/db1/state/journal" | tail -n 1)
# The observer measures too, and the longest outage counts.
shows_outage() { pgmesh_as db1 "$1" --output json | jq -e "$2.outage_ms >= $reported_ms" >/dev/null; } # command, path
expect 'history shows at least that outage' await 20 shows_outage history '.history[-1]'
expect 'and so does why' await 20 shows_outage why .measured
has_metric() { grep -Eq -D skip "^pgmesh_port_$1\{cluster=\"live\"\} $2" "$work/hosts/web/state/port.prom"; } # name, value
expect 'the metrics show the outage' await 10 has_metric last_outage_seconds '[0-9.]*[1-9]'
expect 'and the open connections, with none waiting' await 20 eval 'has_metric connections "[1-9]" && has_metric waiting 0'
kill "${DRIVER_PID[psycopg]}"

# ---- no relay, no forwarder, no primary ------------------------------------------------------------------------------------

in_net web iptables -A OUTPUT -d "${ADDRESS[wit1]}" -j DROP
kill -KILL "$(port_field web pid)"
expect 'a killed forwarder is replaced, and works without a relay' await 20 reaches web db1
unplug db1
refusal=$(in_net web /usr/bin/python3 -c 'import psycopg; psycopg.connect("host=127.0.0.1 user=app")' 2>&1 || :)
expect 'without a primary, the error says why' grep -q 'no primary of cluster "live" is available: could not connect to server "db1"' <<<"$refusal"

forwarder=$(port_field web pid)
join_host web --local-port 0 --set local_port_replicas=0
kill -HUP "${HOST_AGENT[web]}"
expect 'the forwarder exits when the port is no longer configured' await 20 has_ended "$forwarder"
