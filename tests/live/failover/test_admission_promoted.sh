#!/usr/bin/env bash
# Commits need two standbys, so a promoted one must not show what the other lacks. No connection of before survives its promotion.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../drivers.sh"
live_begin admission_promoted
member db1 database fra
member db2 database ams
member db3 database par candidate=off
member wit1 witness lux
member wit2 witness lux
live_cluster --durability strict --set sync_standbys=2 --set 'pg.cluster_name=pgmesh_orders (prod)'
begin_with_db1 2
sql db1 'SET ROLE app; CREATE TABLE payment (id int PRIMARY KEY)' app

client() { in_net wit1 timeout 60 psql -XAtq -v ON_ERROR_STOP=1 -c "$2" "host=${ADDRESS[$1]} user=app dbname=app"; } # server, statement
has_row() { [ "$(sql "$1" 'SELECT count(*) FROM payment' app)" = 1 ]; }                                              # server
is_refused() { grep -q 'pg_hba.conf rejects' <<<"$(client db2 'SELECT 1' 2>&1)"; }
has_said() { grep -qx "$1" "$work/log/login.txt"; }

run_in_background wit1 session.txt psql -XAt "host=${ADDRESS[db2]} user=app dbname=app application_name=reader" -c 'SELECT pg_sleep(600)'
must 'a reader has a session on the standby' await 20 eval \
    '[ "$(sql db2 "SELECT count(*) FROM pg_stat_activity WHERE application_name = '"'reader'"'")" = 1 ]'
sql db2 "ALTER SYSTEM SET authentication_timeout = '10min'"
sql db2 'SELECT pg_reload_conf()' >/dev/null
# The answer to the request for TLS shows that the server has a process for this client, which then says no more.
run_in_background wit1 login.txt /usr/bin/python3 -uc 'import socket, struct, sys
s = socket.create_connection((sys.argv[1], 5432))
s.sendall(struct.pack("!II", 8, 80877103))
s.recv(1)
print("connected")
s.recv(1)
print("closed")' "${ADDRESS[db2]}"
must 'another client has begun to log in' await 20 has_said connected

in_net db3 iptables -A OUTPUT -p tcp --dport 5432 -j DROP
in_net db3 iptables -A INPUT -p tcp --sport 5432 -j DROP
client db1 'INSERT INTO payment VALUES (1)' >/dev/null 2>&1 &
must 'a waiting commit reaches one standby' await 20 has_row db2
crash db1
must 'that standby is promoted' await 60 eval '[ "$(sql db2 "SELECT pg_is_in_recovery()" 2>/dev/null)" = f ]'
expect "the reader's session has ended" await 5 grep -q 'terminating connection' "$work/log/session.txt"
expect 'and so has the login' await 5 has_said closed
expect 'applications are refused while the other standby lacks the row' eval 'not has_row db3 && never 1 not is_refused'

heal db3
start db1
must 'the primary is ready once two standbys have the row' await 90 primary_is db2
expect 'applications are admitted by then' client db2 'INSERT INTO payment VALUES (1) ON CONFLICT DO NOTHING'
