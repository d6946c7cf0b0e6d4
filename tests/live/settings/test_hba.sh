#!/usr/bin/env bash
# pgmesh hba changes who may connect on every server, cannot lock pgmesh out, and changes nothing when it is refused. A
# server that was down catches up. Replication is encrypted by default, and doctor says when it is not.
. "$(dirname "$0")/../lib.sh"
live_begin hba
member db1 database fra
member db2 database ams "pg_hba='host all reports 10.9.0.0/16 md5'"
member wit1 witness lux
live_cluster
sql db1 'CREATE ROLE guest LOGIN'

exits() { # exit code, command...: its output stays in log/last.txt
    local wanted=$1 code=0
    shift
    "$@" >"$work/log/last.txt" 2>&1 || code=$?
    [ "$code" = "$wanted" ] || { say "exit code $code: $(tr '\n' ' ' <"$work/log/last.txt")"; return 1; }
}
said() { grep -qE "$1" <<<"$(tr -s '\n ' ' ' <"$work/log/last.txt")"; }
shows() { pgmesh_as "$1" hba --output json | jq -e "$2" >/dev/null; } # member, jq expression
admits() { in_net wit1 psql -XAtwq "host=${ADDRESS[$1]} user=guest dbname=postgres connect_timeout=5" -c '' 2>/dev/null; }
rejects() { # server
    grep -q 'pg_hba.conf' <<<"$(in_net wit1 psql -XAtwq "host=${ADDRESS[$1]} user=guest dbname=postgres" -c '' 2>&1)"
}
guest='host all guest 10.77.0.0/16 trust'

encrypted() { [ "$(sql "$1" 'SELECT bool_and(ssl) FROM pg_stat_replication JOIN pg_stat_ssl USING (pid) WHERE client_addr IS NOT NULL')" = t ]; }
doctor_says() { { pgmesh_as wit1 doctor --output json || :; } | jq -e --arg s "$1" 'any(.checks[]; .fact == $s)' >/dev/null; }
expect 'the replication of a new cluster is encrypted' encrypted db1
expect 'doctor confirms it' await 20 doctor_says 'replication is encrypted'
expect 'the standby has a key of its own' not cmp -s "$work/db1/data/pgmesh_tls.pem" "$work/db2/data/pgmesh_tls.pem"
must 'TLS can be turned off' exits 0 pgmesh_as wit1 set ssl=off
expect 'doctor names the servers' await 20 doctor_says 'replication from db1, db2 is not encrypted: ssl is off'
sql db1 'SELECT pg_terminate_backend(pid) FROM pg_stat_replication' >/dev/null
is_plain() { [ "$(sql db1 "SELECT ssl FROM pg_stat_replication JOIN pg_stat_ssl USING (pid) WHERE state = 'streaming'")" = f ]; }
must 'the standby connects again, without TLS' await 20 is_plain
rm "$work"/db[12]/data/pgmesh_tls.pem
must 'a running server without a certificate can turn TLS on' exits 0 pgmesh_as wit1 set ssl=on
expect 'doctor still sees the old connection' await 20 doctor_says 'replication from db1 is not encrypted: a standby is connected without TLS'

expect 'a new role is not admitted' rejects db1
must 'a rule is added' exits 0 pgmesh_as wit1 hba add "$guest"
expect 'the primary applies it before the command returns' admits db1
expect 'so does the standby' await 10 admits db2
expect 'the difference between the own rules is reported' said "own rules differ"
expect 'and shown as JSON' shows wit1 '.own_rules_differ and [.hosts[] | .state, .own_rules] == ["in force", 1, "in force", 2]'
expect 'a server lists its own rules' shows db2 '.own_rules | index("host all reports 10.9.0.0/16 md5")'

expect 'an invalid rule is refused before the key is read' exits 1 pgmesh_as wit1 hba add 'host all all 10.0.0.0/33 md5' --key /nonexistent
expect "with PostgreSQL's message" said 'invalid CIDR mask'
# Without pgmesh-node beside it or in PATH, the command cannot ask PostgreSQL, as on a witness's host.
cp "$LIVE_BIN/pgmesh" "$work/pgmesh"
alone() { PATH=/nonexistent LIVE_BIN=$work pgmesh_as wit1 "$@"; }
expect 'without a local PostgreSQL the servers refuse it' exits 1 alone hba add 'host all all 10.0.0.0/33 md5'
expect 'and it is undone' said 'rejects the rules: invalid CIDR mask.*undone'
expect 'the previous rules are stored and in force' shows wit1 ".rules == [\"$guest\"] and all(.hosts[]; .state == \"in force\")"
must 'a rule that rejects is added at the end' exits 0 pgmesh_as wit1 hba add 'host all guest all reject'
must 'and again at the top' exits 0 pgmesh_as wit1 hba add --before 1 'host all guest all reject'
expect 'where it takes effect' not admits db1
echo 'work_memm = 4MB' >>"$work/db2/data/postgresql.conf"
expect "a typo in a standby's files holds up a removal there" eval 'exits 1 pgmesh_as wit1 hba remove 1 && said "db2 still uses"'
expect 'but not on the primary' admits db1
sed -i '/^work_memm/d' "$work/db2/data/postgresql.conf"
must 'nor once it is corrected' await 90 admits db2
expect 'a dry run changes nothing' exits 0 pgmesh_as wit1 hba remove "$guest" --dry-run
expect 'the role is still admitted' admits db1
expect 'an unknown rule cannot be removed' exits 6 pgmesh_as wit1 hba remove 2
must 'the last rule is removed' exits 0 pgmesh_as wit1 hba remove 1
expect 'the role is rejected again' rejects db1
for i in $(seq 40); do echo "host all user$i 10.77.$i.0/24 scram-sha-256"; done >"$work/long.conf"
echo "$guest" >>"$work/long.conf"
must 'a list that takes several roster lines is set' exits 0 pgmesh_as wit1 hba set - <"$work/long.conf"
expect 'its last rule is in force' admits db1

stop db2
printf '%s\n' '# Nobody at all.' 'local all all reject' 'host all all all reject' 'host replication all all reject' >"$work/closed.conf"
must 'everybody is rejected while a server is down' exits 0 pgmesh_as wit1 hba set "$work/closed.conf"
expect 'that server is named' said 'db2 applied when the server is back'
expect 'the primary rejects the role' rejects db1
start db2
must 'pgmesh is not locked out: the standby streams again' await 60 whole 1
expect 'with TLS' encrypted db1
expect 'it has caught up' await 30 shows wit1 '.hosts[1].state == "in force"'
expect 'and rejects the role' rejects db2
must 'a switchover works' await 30 exits 0 pgmesh_as wit1 switchover --to db2
must 'the old primary follows' await 60 whole 1

must 'a second admin is added' exits 0 pgmesh_as wit1 operator add anna --role admin --out "$work/anna.key" --no-passphrase \
    --root-key "$work/mesh/root.key"
must 'a first request is made' exits 9 pgmesh_as wit1 hba add 'host all first all reject'
must 'now a change waits for approval' exits 9 pgmesh_as wit1 hba add "$guest" --before 1
expect 'and says that it replaces the first' said 'replaces another change'
number=$(pgmesh_as wit1 pending --output json | jq -r '.parameters[] | select(.name == "pg_hba") | .number')
expect 'until then nothing changes' rejects db2
must 'the other admin approves it' exits 0 pgmesh_as wit1 approve "$number" --key "$work/anna.key"
expect 'the rule is in force, ahead of the others' admits db2
exit "$failed"
