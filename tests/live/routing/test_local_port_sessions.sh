#!/usr/bin/env bash
# How sessions through a local port end, all under TLS: between transactions in a switchover, at once after a client's own
# mistake, after a minute when the client has vanished, not because of lag, and after some seconds on a frozen standby.
# LIMIT: 300
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../drivers.sh"
live_begin local_port_sessions
must 'psycopg is installed' prepare_driver psycopg

member db1 database fra
member db2 database ams
member db3 database ams
member wit1 witness lux
member web host lux
member pod host lux
live_network
unset 'MEMBERS[-1]'
unset 'MEMBERS[-1]'
live_init
start_all
start_relay wit1
begin_with_db1 2
make_ledger db1
make_driver_table db1
must 'the relay hands out a token' await 30 fetch_join_token lux
join_host web --local-port 5432 --set local_port_replicas=5433 --set "local_port_listen=localhost,${ADDRESS[web]}"
start_host web

query() { in_net web timeout 60 psql -XAtq "host=127.0.0.1 user=app dbname=app ${2:-}" -c "$1" 2>&1; } # statement, [settings]
answers() { [ "$(query "$2" "${3:-}")" = "$1" ]; }                                                     # answer, statement, [settings]
has_ended() { ! kill -0 "$1" 2>/dev/null; }
clients=(/usr/bin/python3 "$LIVE_ROOT/tests/live/programs/port_clients.py")
count_sessions() { sql "$1" "SELECT count(*) FROM pg_stat_activity WHERE usename = 'app' AND $2"; } # server, condition
has_sessions() { [ "$(count_sessions "$2" "$3")" = "$1" ]; }                                        # number, server, condition
must 'the port leads to the primary' await 30 answers f 'SELECT pg_is_in_recovery()'

# ---- switchovers under clients that never pause ------------------------------------------------------------------------------

run_in_background web write.txt "${clients[@]}" write "$work/stop-writing"
writers=$!
for to in db2 db3 db1; do
    must 'all servers and writers are ready' await 60 eval 'settled 2 && has_sessions 6 "$(primary)" true'
    must "a switchover to $to succeeds" logged switchover.txt pgmesh_as wit1 switchover --to "$to"
done
await 30 has_sessions 6 db1 true
touch "$work/stop-writing"
await 30 has_ended "$writers"
say "errors: $(tr '\n' ' ' <"$work/log/write.txt")"
expect 'each session got one error in each switchover, between two transactions' test "$(cat "$work/log/write.txt")" = 'between 18'
# Without a cgroup, the manual promises only that this is unlikely.
[ -z "$cgroup" ] || expect 'no retry wrote a row twice' answers t 'SELECT count(*) > 0 AND count(*) = count(DISTINCT n) FROM driver_rows'

# ---- the agent dies while a drain has suspended a session --------------------------------------------------------------------

if [ -n "$cgroup" ]; then
    run_in_background web suspended.txt psql -XAt 'host=127.0.0.1 user=app dbname=app application_name=suspended' -c 'SELECT pg_sleep(3)'
    client=$!
    must 'a session is open' await 30 has_sessions 1 db1 "application_name = 'suspended'"
    kill -STOP "$(sql db1 "SELECT pid FROM pg_stat_activity WHERE application_name = 'suspended'")"
    kill_agent db1
    expect 'the next agent resumes the session' await 30 has_ended "$client"
    must 'the cluster settles' await 60 settled 2
    primary_is db1 || must 'db1 is the primary again' await 30 logged switchover.txt pgmesh_as wit1 switchover --to db1
    must 'all servers are ready' await 60 settled 2
fi

# ---- clients vanish; their sessions are checked at the end -------------------------------------------------------------------

start_remote() { # name, statement in a transaction
    run_in_background pod "$1.txt" psql -XAt "host=${ADDRESS[web]} user=app dbname=app application_name=$1" -c BEGIN -c "$2" -c '\! sleep 600'
}
sql db1 'CREATE TABLE gate (); GRANT SELECT ON gate TO app' app
start_remote idle 'SELECT 1'
# The server sees the same as this when an application host vanishes together with its port.
run_in_background pod direct.txt psql -XAt "host=${ADDRESS[db1]} user=app dbname=app application_name=direct" \
    -c 'SELECT pg_advisory_lock(1)' -c '\! sleep 600'
must 'a remote host holds a lock' await 30 has_sessions 1 db1 "application_name = 'direct' AND state = 'idle' AND query ~ 'lock'"
start_remote answered "DO 'BEGIN WHILE NOT EXISTS (SELECT FROM gate) LOOP PERFORM pg_sleep(0.1); END LOOP; END'"
run_in_background db2 slow.txt bash -c "psql -XAt 'host=${ADDRESS[web]} user=app dbname=app application_name=slow' \
    -c 'COPY (SELECT generate_series(1, 100000000)) TO STDOUT' | sleep 600"
must 'remote clients have sessions' await 30 has_sessions 3 db1 "query ~ '^(SELECT 1|DO|COPY)' AND application_name IN ('idle', 'answered', 'slow')"
await 10 eval '! in_net web ss -Hnto state established "dst ${ADDRESS[pod]}" | grep -q "timer:(on"'
unplug pod
sql db1 'INSERT INTO gate DEFAULT VALUES' app

# ---- a client's mistake ------------------------------------------------------------------------------------------------------

refusal=$(query 'SELECT 1' "sslmode=disable options=-capplication_name=$(printf 'x%.0s' {1..10100})" || :)
expect 'an oversized startup packet fails as it does without the port' grep -q 'server closed the connection' <<<"$refusal"
expect 'the primary saw it three times' test "$(grep -c 'invalid length of startup packet' "$work/mesh/db1/state/postgresql.log")" = 3

# ---- the read port -----------------------------------------------------------------------------------------------------------

standbys_share() { # plain connections spread over the standbys that the port knows
    [ "$(in_net web /usr/bin/python3 -c 'import psycopg
held = [psycopg.connect("host=127.0.0.1 port=5433 user=app sslmode=disable") for _ in range(2)]
print(*sorted(c.execute("SELECT host(inet_server_addr())").fetchone()[0] for c in held))')" = "${ADDRESS[db2]} ${ADDRESS[db3]}" ]
}
must 'the read port uses both standbys' await 60 standbys_share
expect 'an encrypted cancel request reaches its standby' test "$(in_net web "${clients[@]}" cancel)" = canceled

run_in_background web read.txt "${clients[@]}" read "$work/stop-reading"
readers=$!
find_readers() { for standby in db2 db3; do has_sessions 2 "$standby" "query ~ '^(COPY|BEGIN)'" && return; done; return 1; }
must 'two readers work on one standby' await 30 find_readers
run_in_background web plain.txt /usr/bin/python3 -c 'import psycopg, time
held = [psycopg.connect("host=127.0.0.1 port=5433 user=app sslmode=disable application_name=plain") for _ in range(4)]
time.sleep(600)'
must 'and so does an idle one without TLS' await 30 has_sessions 1 "$standby" "application_name = 'plain'"
sql "$standby" 'SELECT pg_wal_replay_pause()' >/dev/null
sql db1 "SELECT pg_logical_emit_message(true, 'bulk', repeat('x', 1000000)) FROM generate_series(1, 40)" >/dev/null
expect 'the idle reader leaves the standby when that falls behind' await 60 has_sessions 0 "$standby" "application_name = 'plain'"
touch "$work/stop-reading"
await 60 has_ended "$readers"
expect 'the working readers were not cut' test "$(cat "$work/log/read.txt")" = 'finished 2'

[ "$standby" = db2 ] && frozen=db3 || frozen=db2
run_in_background web frozen.txt psql -XAt 'host=127.0.0.1 port=5433 user=app dbname=app application_name=frozen' -c 'SELECT pg_sleep(600)'
reader=$!
must 'a reader waits for the other standby' await 30 has_sessions 1 "$frozen" "application_name = 'frozen' AND state = 'active'"
mapfile -t processes < <(pids_of "$frozen")
kill -STOP "${processes[@]}" 2>/dev/null || :
expect 'it is reset when that standby freezes' await 40 has_ended "$reader"
kill -CONT "${processes[@]}" 2>/dev/null || :

run_in_background web cut.txt psql -XAt 'host=127.0.0.1 port=5433 user=app dbname=app application_name=cut' -c 'SELECT pg_sleep(600)'
reader=$!
find_reader() { for server in db1 db2 db3; do has_sessions 1 "$server" "application_name = 'cut' AND state = 'active'" && return; done; return 1; }
must 'another reader waits' await 30 find_reader
in_net web iptables -A INPUT -p tcp --dport "$(sql "$server" "SELECT client_port FROM pg_stat_activity WHERE application_name = 'cut'")" -j DROP
expect 'it outlasts a short fault of its path' never 8 has_ended "$reader"
expect 'but not a long one, which the cluster does not see' await 40 has_ended "$reader"

# ---- what became of the remote clients, and the removal of the host ------------------------------------------------------------

expect 'the session of a vanished client ends' await 90 has_sessions 0 db1 "application_name = 'idle'"
expect 'also if its last answer was never acknowledged' await 40 has_sessions 0 db1 "application_name = 'answered'"
expect 'so does the session of a vanished host' await 40 has_sessions 0 db1 "application_name = 'direct'"
expect 'a client that merely does not read keeps its session' has_sessions 1 db1 "application_name = 'slow'"

kill -KILL "${HOST_AGENT[web]}"
rm -r "$work/hosts/web"
expect 'the forwarder of a removed cluster stops listening' await 10 eval '[ -z "$(in_net web ss -Hltn "sport = :5432")" ]'
expect 'and keeps its open connections' has_sessions 1 db1 "application_name = 'slow'"
