#!/usr/bin/env bash
# Another PostgreSQL has the port and the socket: nothing is said to it, and people read whose it is. Then it goes.
. "$(dirname "$0")/../lib.sh"
live_begin port_taken
member db1 database fra
member db2 database ams
member wit1 witness lux
live_network
live_init

other=$work/db2/other
as_postgres "$PG_BIN/initdb" -N -A trust -D "$other" >"$work/log/initdb.txt"
other_start() { # host of the network, options
    (on_host "$1" setpriv --reuid=postgres --regid=postgres --init-groups "$PG_BIN/postgres" -D "$other" -k "$work/db2" \
        -c log_connections=on "${@:2}" </dev/null >>"$work/log/other.log" 2>&1) &
    disown
    await 20 sql db2 'SELECT 1' >/dev/null
}
other_stop() {
    kill -INT "$(head -n 1 "$other/postmaster.pid")"
    await 20 not test -e "$other/postmaster.pid"
}
tells() { # member asked, command...: its output names the owner
    local what="port 5432 is used by another PostgreSQL, in $other"
    { "$LIVE_BIN/pgmesh" "${@:2}" --control "$work/mesh/$1/state/control.sock" 2>/dev/null || :; } | grep -F "${what:0:60}" >/dev/null
}

must 'a foreign server runs on the port of db2' other_start db2 -c 'listen_addresses=*'
sql db2 'CREATE ROLE pgmesh LOGIN SUPERUSER' # as if it were of another mesh: whoever asks is let in
said=$(wc -l <"$work/log/other.log")
start_all
must 'db1 serves' await 60 primary_is db1
for command in status members ready; do
    for asked in db2 db1 wit1; do
        expect "\"pgmesh $command\" on $asked tells whose the port is" await 20 tells "$asked" "$command"
    done
done
expect '"pgmesh doctor" does' await 5 tells db2 doctor --config "$work/mesh/db2/node.conf"
expect 'the log does' grep -q 'port 5432 is used by another PostgreSQL' "$work/log/db2.log"
expect 'no session was opened there' eval '! tail -n +$((said + 1)) "$work/log/other.log" | grep "connection authorized"'
expect 'nothing was made there' [ "$(sql db2 "SELECT string_agg(rolname, ',') FROM pg_roles WHERE rolname LIKE 'pgmesh%'")" = pgmesh ]
other_stop
expect 'db2 is a standby as soon as the port is free' await 60 whole 1
expect 'the trouble is not told any more' await 10 answers_without db2 'is used by another PostgreSQL' status

has_failed_often() { [ "$(field db2 '[.. | .goal_failures? | numbers] + [0] | max')" -gt 6 ] 2>/dev/null; }
stop db2
before=$(copies db2)
must 'the port is taken while the standby is stopped' other_start db2 -c 'listen_addresses=*'
start db2
must 'its start fails again and again' await 60 has_failed_often
other_stop
must 'it returns when the port is free' await 60 whole 1
expect 'without a clone' [ "$(copies db2)" = "$before" ]
