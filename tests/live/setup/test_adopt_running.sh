#!/usr/bin/env bash
# `init --adopt` of a server that was started with arguments: port and socket stay, whatever postgresql.conf says.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../migrate.sh"
live_begin adopt_running
host db1 database fra 10.0.1.1
hosts_make

data=$work/old/data sockets=$work/old/sockets
install -d -o postgres "$work/old" "$sockets"
server_start() {
    at db1 runuser -u postgres -- "$PG_BIN/initdb" -D "$data" -A trust -N &&
        at db1 runuser -u postgres -- "$PG_BIN/pg_ctl" -D "$data" -l "$data/log" -w -o "-p 5999 -k $sockets" start
}
must 'a server runs' logged server.txt server_start
adopt() {
    at db1 pgmesh init --adopt "$data" --dry-run --cluster orders --out orders \
        --member db1,database,fra,10.0.1.1 --member db2,database,ams,10.0.2.1 --member wit1,witness,lux,10.0.3.1
}
expect 'it could be adopted' logged adopt.txt adopt
expect 'at its port' [ "$(grep -c '^ *pg_port = 5999$' "$work/log/adopt.txt")" -eq 2 ]
says() { tr -s ' \n' ' ' <"$work/log/adopt.txt" | grep -F "$1" >/dev/null; }
expect 'a login rule that pgmesh hides is named' says 'rule "local all all trust" will no longer apply to role postgres'
printf '%s\n' 'local all all peer map=admins' 'local all all md5' >"$data/pg_hba.conf"
expect 'a rule with a map is kept, and later ones were never reached' eval 'logged adopt.txt adopt && not says "no longer apply"'
adopt_elsewhere() {
    at db1 pgmesh init --adopt "$data" --dry-run --cluster orders --out orders \
        --member db1,database,fra,10.0.1.1,pg=10.0.1.1:5433 --member db2,database,ams,10.0.2.1,pg=10.0.2.1:5434
}
expect 'a port that is typed goes before it' logged typed.txt adopt_elsewhere
expect 'for each database' [ "$(grep -o 'pg_port = .*' "$work/log/typed.txt" | tr '\n' ' ')" = 'pg_port = 5433 pg_port = 5434 ' ]
expect 'and is told' grep -q '^ *port  *5999  *5433' "$work/log/typed.txt"
expect 'its socket is where it was, or the change is told' grep -q "^ *socket_dir = $sockets\$\|unix_socket_directories .*/var/run/postgresql" "$work/log/adopt.txt"
expect 'it goes on' logged status.txt at db1 runuser -u postgres -- "$PG_BIN/pg_ctl" -D "$data" status
at db1 runuser -u postgres -- "$PG_BIN/pg_ctl" -D "$data" -m immediate stop >"$work/log/stop.txt" 2>&1
