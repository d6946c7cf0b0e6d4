#!/usr/bin/env bash
# PgBouncer in front of the local ports of an application host and of an observer: a switchover fails nothing, and a lost host
# only the open transaction.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../pooler.sh"
. "$LIVE_ROOT/tests/lib/blocks.sh"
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
POOLER_AT=web pooler_prepare
live_init --set lease=2s
pooler_password
start_all
begin_with_db1 1
must 'the application makes its table' make_ledger db1
must 'and another' sql db1 'SET ROLE app; CREATE TABLE notes (id bigint)' app

start_host() { # host, options of pgmesh-hosts...
    on_host "$1" "$LIVE_BIN/pgmesh-hosts" "${@:2}" </dev/null >>"$work/log/hosts-$1.log" 2>&1 &
    WRITER_PIDS+=($!)
    disown
}
start_host wit1 --relay --config "$work/mesh/wit1/node.conf"
must 'the relay is in the roster' await 20 grep -qs ' relay ' "$work/mesh/db1/state/roster"
token=$(pgmesh_as db1 hosts key --site fra 2>"$work/log/key.txt" | sed -n 's/.*\(pgmh1-[^ ]*\).*/\1/p')
must 'an application host joins' logged join.txt "$LIVE_BIN/pgmesh" hosts join "$token" --set member=web --out "$work/web-host"
block "$LIVE_ROOT/docs/guides/applications.md" pgbouncer | grep -E '^(local_port|route_pgbouncer\w*) = ' >>"$work/web-host/host.conf"
install -m 600 <(echo '*:*:pgbouncer:pgmesh_route:route') "$work/web-host/pg.pass"
start_host web --config "$work/web-host/host.conf"

must "the observer's PgBouncer serves" logged pooler.txt pooler_start
POOLER_AT=web must "and the host's" logged pooler.txt pooler_start
expect 'sessions are encrypted' [ "$(pooled app 'SELECT ssl FROM pg_stat_ssl WHERE pid = pg_backend_pid()')" = t ]
PGOPTIONS='-c default_transaction_read_only=on' expect 'a client that asks to be read-only does not write' not pooled app 'INSERT INTO notes VALUES (0)'

must 'a writer goes through the first' pooled_writer
POOLER_AT=web must 'and one through the second' pooled_writer --first-id 100000001
must "the members know of the host's PgBouncer" await 20 eval '[ "$(field db1 "[.hosts[].poolers] | add")" = 1 ]'
for to in db2 db1; do
    must "the primary moves to $to" logged switchover.txt pgmesh_as db1 switchover --to "$to"
    for log in "${WRITER_LOGS[@]}"; do expect 'writes go on' await 20 acks_after "$log" "$(clock)"; done
    must 'the other server follows' await 60 settled 1
done
expect 'no writer met an error' not grep -q '^lost\|^fail' "${WRITER_LOGS[@]}"
for log in app.log hosts-web.log; do
    expect "$log: PgBouncer was resumed each time" [ "$(grep -c pooler_resumed "$work/log/$log")" = 2 ]
done

in_net web timeout 100 /usr/bin/python3 "$(dirname "$0")/pooled_clients.py" 100 ip -n "$prefix-net" link set h-db1 down \
    >"$work/log/counts.txt" 2>"$work/log/clients.txt" || :
say "failed of 1 open transaction, 15 later inserts and 15 idle clients: $(<"$work/log/counts.txt")"
expect 'a lost host fails only the open transaction' [ "$(<"$work/log/counts.txt")" = '1 0 0' ]
expect 'each later insert is stored once' [ "$(sql db2 'SELECT count(*), count(DISTINCT id) FROM notes' app)" = '15|15' ]
writers_stop || not_ok 'the writers end'
expect 'every acknowledged row is there' nothing_lost db2
exit "$failed"
