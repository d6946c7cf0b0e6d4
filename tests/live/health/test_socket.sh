#!/usr/bin/env bash
# A job that tidies folders removes the files of PostgreSQL's sockets; then another server takes the place of one.
. "$(dirname "$0")/../lib.sh"
live_begin socket
three_databases
live_cluster
await 30 settled 2
writer_start app --every-ms 20
was=$(primary) term=$(term)
not_moved() { [ "$(primary) $(term)" = "$was $term" ] && writes_flow 2000; }
told() { grep -q "socket_gone" "$work/log/$1.log"; }
answers() { sql "$1" 'SELECT 1' >/dev/null 2>&1; }
all_told() { told db1 && told db2 && told db3; }

for name in db1 db2 db3; do rm "$work/$name/.s.PGSQL.5432" "$work/$name/.s.PGSQL.5432.lock"; done
expect 'every agent says that the socket is gone, and asks over TCP' await 15 all_told
expect 'the primary stays in its term' never 4 not not_moved
former=$(agent_of "$was")
kill_agent "$was"
expect 'an agent that comes anew finds its PostgreSQL' await 15 has_other_agent "$was" "$former"
expect 'and it goes on' await 20 whole 2

# A stranger at the very place of the socket, who lets everybody in.
other=$work/$was/other
(cd / && setpriv --reuid=postgres --regid=postgres --init-groups "$PG_BIN/initdb" -N -A trust -D "$other" >"$work/log/initdb.txt")
(on_host app setpriv --reuid=postgres --regid=postgres --init-groups "$PG_BIN/postgres" -D "$other" -k "$work/$was" \
    -c listen_addresses= -c log_connections=on </dev/null >>"$work/log/other.log" 2>&1) &
disown
must 'another server has the place of the socket' await 20 answers "$was"
expect 'the primary stays in its term then, too' never 5 not not_moved
expect 'nobody of the mesh spoke to the other server' not grep -q 'authorized: user=pgmesh' "$work/log/other.log"
kill -INT "$(head -n 1 "$other/postmaster.pid")"
await 20 not test -e "$other/postmaster.pid"

crash "$was"
must 'a failover works without sockets' await 20 primary_is_not "$was"
start "$was"
expect 'the cluster is whole' await 60 whole 2
now=$(primary)
for name in db1 db2 db3; do [ "$name" = "$was" ] || stop "$name"; [ "$name" = "$was" ] || start "$name"; done
expect 'a restart brings the sockets back' await 60 answers "$now"
await 60 whole 2 || :
prove
