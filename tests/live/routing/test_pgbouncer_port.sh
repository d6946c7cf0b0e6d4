#!/usr/bin/env bash
# PgBouncer in front of the local ports of an application host and of an observer: a switchover fails nothing, and a crashed
# backend or a lost host only the open transaction.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../pooler.sh"
live_begin pgbouncer_port
command -v pgbouncer >/dev/null || { echo 'ok pgbouncer_port # SKIP there is no pgbouncer (packaging/install-deps.sh test)'; exit 0; }

member db1 database fra
member db2 database ams
member wit1 witness lux
member app observer - "$(POOLER_OPTIONS)"
member web host fra
live_network
MEMBERS=(db1 db2 wit1 app)
pooler_prepare
live_init --set lease=2s
pooler_password
start_all
begin_with_db1 1
must 'the application makes its table' make_ledger db1
must 'and another database' sql db1 'CREATE DATABASE notes OWNER app'
must 'with a table' sql db1 'SET ROLE app; CREATE TABLE notes (id bigint)' notes

start_host() { # host, options of pgmesh-hosts...
    on_host "$1" "$LIVE_BIN/pgmesh-hosts" "${@:2}" </dev/null >>"$work/log/hosts-$1.log" 2>&1 &
    WRITER_PIDS+=($!)
    disown
}
start_host wit1 --relay --config "$work/mesh/wit1/node.conf"
must 'the relay is in the roster' await 20 grep -qs ' relay ' "$work/mesh/db1/state/roster"
token=$(pgmesh_as db1 hosts key --site fra 2>"$work/log/key.txt" | sed -n 's/.*\(pgmh1-[^ ]*\).*/\1/p')
must 'an application host joins' logged join.txt "$LIVE_BIN/pgmesh" hosts join "$token" --set member=web --local-port 5432 --out "$work/web-host"

set_up() { POOLER_AT=web run_pooler_command "$work/web-host/host.conf" "$@"; } # options
expect 'the set-up needs users' refuses 'required the first time' set_up
expect 'a malformed list is refused' refuses 'Line 2 does not have the form' set_up --users - <<<$'app:app\nsecret'
expect 'and nothing is written' [ ! -e "$work/pooler-web" ]
expect "somebody else's PgBouncer is left alone" refuses 'already configured' set_up --out "$work/pooler" --users - <<<app:app
must 'one command sets PgBouncer up' logged setup.txt set_up --users - <<<app:app
warns_of_drivers() {
    local driver versions old old_remedy new new_remedy
    while IFS=$'\t' read -r driver versions _ old old_remedy new new_remedy; do
        [[ "$old $new" != *loses* ]] || log_matches setup.txt "LOSE COMMITS SILENTLY.* $driver $versions: use" || return 1
        ! log_matches setup.txt 'does not support prepared statements' || new=$old new_remedy=$old_remedy
        [ "$new" != fails ] || log_matches setup.txt " $driver $versions: use ${new_remedy/#-/port}" || return 1
    done <"$LIVE_ROOT/packaging/pgbouncer/drivers.tsv"
    log_matches setup.txt 'LOSE COMMITS SILENTLY.* PDO'
}
expect 'it gives the advice of the table of drivers' warns_of_drivers
must 'a role is added and removed' eval 'logged users.txt set_up --users - <<<"app:app
gone:secret" && logged users.txt set_up --users - <<<app:app'
expect 'it keeps a password that nobody knows' grep -qxE '"gone" "removed-[0-9a-f]{48}"' "$work"/pooler-*/userlist.txt
expect 'which a repetition leaves alone' says 'Nothing has changed' set_up --users - <<<app:app
expect 'a second PgBouncer does not detach it' refuses 'already controls' set_up --out "$work/second" --users - <<<app:app
expect 'a second run changes nothing' says 'Nothing has changed' set_up
start_host web --config "$work/web-host/host.conf"
agent=$!

must "the observer's PgBouncer serves" logged pooler.txt pooler_start
POOLER_AT=web must "and the host's" logged pooler.txt pooler_start
expect 'sessions are encrypted' [ "$(pooled app 'SELECT ssl FROM pg_stat_ssl WHERE pid = pg_backend_pid()')" = t ]
PGOPTIONS='-c default_transaction_read_only=on' expect 'a client that asks to be read-only does not write' not pooled app 'INSERT INTO ledger VALUES (0)'

reload_often() { for _ in $(seq 20); do kill -HUP "$agent" && sleep 0.01 || return 1; done; }
must 'the agent survives reloads that overlap' reload_often

examine() { PATH=$LIVE_BIN:$PATH in_net "$1" pgmesh doctor --control "$2/state/control.sock"; } # host, its directory
expect "the doctor approves of the host's PgBouncer" await 20 says 'PgBouncer has the settings' examine web "$work/web-host"
cp "$work/pooler/pgbouncer.ini" "$work/good.ini"
sed -i 's/^server_check_delay = 0/server_check_delay = 30/; /^\* =/a other = host=localhost port=5432 min_pool_size=3' "$work/pooler/pgbouncer.ini"
console RELOAD
expect "it warns of a setting of the observer's" says "server_check_delay = '30' .* Set it to 0" examine app "$work/mesh/app"
expect "and of one database's" said "min_pool_size = '3' for database .other"
openssl req -x509 -newkey ed25519 -nodes -subj /CN=other -keyout /dev/null -out "$work/other.crt" 2>/dev/null
sed -i "s,^server_tls_sslmode.*,server_tls_sslmode = verify-ca\nserver_tls_ca_file = $work/other.crt," "$work/pooler/pgbouncer.ini"
console RELOAD
expect 'it reports a certificate that PgBouncer rejects' await 10 says 'cannot open new connections' examine app "$work/mesh/app"
sed -i 's/^server_tls_sslmode.*/server_tls_sslmode = require/' "$work/pooler/pgbouncer.ini"
console RELOAD
passes_certificates() { says min_pool_size examine app "$work/mesh/app" && ! said 'cannot open new\|could not test'; }
expect 'it does not object to one that passes' await 10 passes_certificates
drop_new_connections() { in_net app iptables "$1" OUTPUT -d "${ADDRESS[db2]}" -p tcp --syn --dport 5432 -j DROP; } # -A or -D
drop_new_connections -A
expect 'it warns of one that it could not test' says 'could not test whether PgBouncer accepts.*timed out' examine app "$work/mesh/app"
drop_new_connections -D
cp "$work/good.ini" "$work/pooler/pgbouncer.ini"
console RELOAD

must 'a writer goes through the first' pooled_writer
POOLER_AT=web must 'and one through the second' pooled_writer --first-id 100000001
must "the members know of the host's PgBouncer" await 20 eval '[ "$(field db1 "[.hosts[].poolers] | add")" = 1 ]'
for to in db2 db1; do
    must "the primary moves to $to" logged switchover.txt pgmesh_as db1 switchover --to "$to"
    for log in "${WRITER_LOGS[@]}"; do expect 'writes go on' await 20 acks_after "$log" "$(clock)"; done
    must 'the other server follows' await 60 settled 1
done
counts_pause() {
    local paused_ms reported_ms
    paused_ms=$(sed -n 's/.*paused PgBouncer \([0-9]*\) ms after.*/\1/p' "$work/log/hosts-web.log" | tail -n 1)
    reported_ms=$(sed -n "s/.*+outage \([0-9]*\) ms .*before term $(term), as application hosts.*/\1/p" "$work/mesh/db1/state/journal")
    [ "${reported_ms:-0}" -gt "$paused_ms" ]
}
expect "the outage in the journal includes PgBouncer's pause" await 20 counts_pause
expect 'no writer met an error' not grep -q '^lost\|^fail' "${WRITER_LOGS[@]}"
for log in app.log hosts-web.log; do
    expect "$log: PgBouncer was resumed each time" [ "$(grep -c pooler_resumed "$work/log/$log")" = 2 ]
done

# Nobody else uses that database, so PgBouncer's pool for it changes only with these clients.
fails_only_open_transaction() { # first id, command that breaks the primary...
    in_net web timeout 100 /usr/bin/python3 "$(dirname "$0")/pooled_clients.py" notes "$@" >"$work/log/counts.txt" 2>>"$work/log/clients.txt" || :
    say "failed of 1 open transaction, 15 later inserts and 15 idle clients: $(<"$work/log/counts.txt")"
    [ "$(<"$work/log/counts.txt")" = '1 0 0' ]
}

# After a crash, PostgreSQL refuses logins until all its processes have exited. One that is stopped makes that last.
find_sleepers() {
    mapfile -t sleepers < <(sql db1 "SELECT pid FROM pg_stat_activity WHERE query = 'SELECT pg_sleep(600)'")
    [ "${#sleepers[@]}" = 2 ]
}
for _ in 1 2; do sql db1 'SELECT pg_sleep(600)' >/dev/null 2>&1 & done
must 'two backends sleep' await 20 find_sleepers
expect 'a crashed backend fails only the open transaction' fails_only_open_transaction 100 timeout 30 sh -ec \
    'kill -STOP "$1"; kill -KILL "$2"; while "$0/pg_isready" -qh "$3"; do :; done' "$PG_BIN" "${sleepers[@]}" "$work/db1"
must 'the cluster recovers' await 60 settled 1

lost=$(primary)
survivor=$(other_than "$lost")
for log in "${WRITER_LOGS[@]}"; do must 'writes go on' await 20 acks_after "$log" "$(clock)"; done
expect 'a lost host fails only the open transaction' fails_only_open_transaction 200 ip -n "$prefix-net" link set "h-$lost" down
expect 'each later insert is stored once' [ "$(sql "$survivor" 'SELECT count(*), count(DISTINCT id) FROM notes' notes)" = '30|30' ]
writers_stop || not_ok 'the writers end'
expect 'every acknowledged row is there' nothing_lost "$survivor"

must 'another host joins' logged join.txt "$LIVE_BIN/pgmesh" hosts join "$token" --set member=late --local-port 5432 --out "$work/late"
start_host app --config "$work/late/host.conf"
set_up_late() { run_pooler_command "$work/late/host.conf" --out "$work/late-pooler" --users - <<<app:app; }
expect 'the doctor reports that its port is taken' await 20 says 'local port is not listening' examine app "$work/late"
expect 'PgBouncer is not led to that port' refuses 'local port is not listening' set_up_late
echo "local_port_listen = ${ADDRESS[app]}" >>"$work/late/host.conf"
expect 'nor to an address on which nothing listens' refuses 'does not listen on localhost' set_up_late
exit "$failed"
