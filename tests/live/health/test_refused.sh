#!/usr/bin/env bash
# A server that refuses the agent lives: nothing is moved, whatever was taken from the agent, and it is told once.
. "$(dirname "$0")/../lib.sh"
live_begin refused
three_databases
live_cluster
await 30 settled 2
writer_start app --every-ms 20
was=$(primary) term=$(term)
told() { grep -c postgres_refuses "$work/log/$was.log"; }
refused() { [ "$(told)" = "$1" ]; }
is_unhealthy() { [ "$(field "$was" '.healthy | tostring')" = false ]; }
has_new_term() { [ "$(field "$was" .term)" -gt "$term" ]; }
not_moved() { [ "$(primary) $(term)" = "$was $term" ] && writes_flow 2000; }

sql "$was" 'REVOKE CONNECT ON DATABASE postgres FROM PUBLIC' # from everybody, not from pgmesh by name
sql "$was" 'ALTER DATABASE postgres CONNECTION LIMIT 0'       # for all but superusers
expect 'the agent says that it is refused' await 10 refused 1
expect 'the primary stays in its term' never 5 not not_moved
expect 'but the cluster is not called healthy' await 10 is_unhealthy
expect 'it is told once' refused 1
expect 'nobody called PostgreSQL silent' eval '! grep -h postgres_silent "$work"/log/db?.log'
sql "$was" 'ALTER DATABASE postgres CONNECTION LIMIT -1'
answers() { grep -q 'accepts the agent'\''s connections again' "$work/log/$was.log"; }
expect 'and that it is let in again' await 10 answers
expect 'the cluster is whole' await 20 whole 2

# The other way round: a standby that its primary does not let in.
standby=$(other_than "$was")
crash "$standby"
alone() { status "$was" | jq -e --arg n "$standby" '.sync.members | index($n) | not' >/dev/null; }
await 10 alone
sql "$was" 'ALTER ROLE pgmesh_replication NOLOGIN'
start "$standby"
expect 'a standby whose role is locked out comes back, for the primary puts the role right' await 60 whole 2

crash "$standby"
await 10 alone
in_net "$standby" iptables -A OUTPUT -p tcp --dport 5432 -j REJECT --reject-with tcp-reset
start "$standby"
says_why() { { "$LIVE_BIN/pgmesh" status --control "$work/mesh/$standby/state/control.sock" 2>/dev/null || :; } | grep "$was does not answer" >/dev/null; }
expect 'a standby that does not reach its primary tells why' await 40 says_why
in_net "$standby" iptables -F OUTPUT
expect 'and comes back' await 30 whole 2
expect 'which ends it' await 5 answers_without "$standby" "$was does not answer" status

# None of our roles, as a dump of another server leaves it, and no PL/pgSQL to make them with.
sql "$was" 'DROP EXTENSION plpgsql'
for role in pgmesh pgmesh_replication pgmesh_rewind pgmesh_observer; do sql "$was" "ALTER ROLE $role RENAME TO old_${role#pgmesh}"; done
sql "$was" "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename LIKE 'old%'" >/dev/null
has_roles() { [ "$(sql "$was" "SELECT count(*) FROM pg_roles WHERE rolname LIKE 'pgmesh%'")" = 4 ]; }
expect 'roles that are gone are made anew' await 60 has_roles
expect 'PL/pgSQL stays away' [ "$(sql "$was" "SELECT count(*) FROM pg_language WHERE lanname = 'plpgsql'")" = 0 ]
expect 'the primary stays in its term' not_moved
expect 'the cluster is whole' await 60 whole 2

# As logind's RemoveIPC does. Open sessions go on, but not even the superuser can begin one. The statistics
# of a few hundred tables need such a file.
sql "$was" "$(printf 'CREATE TABLE t%s (id serial PRIMARY KEY, x text);' {1..300})" app
for pid in $(pids_of "$was"); do
    awk '$6 ~ /^\/dev\/shm\/PostgreSQL\.[0-9]+$/ { print $6 }' "/proc/$pid/maps" 2>/dev/null || :
done | sort -u | xargs -r rm -f
expect 'a primary that has lost its shared memory is replaced' await 40 has_new_term
expect 'and rejoins' await 60 whole 2
prove
