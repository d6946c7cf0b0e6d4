#!/usr/bin/env bash
# A revoked database server and a revoked observer lose their logins, sessions and slots on every server, including one that
# is cut off at the time. The remaining members lose nothing, and the runbook then changes their passwords under a writer.
. "$(dirname "$0")/../lib.sh"
. "$LIVE_ROOT/tests/lib/blocks.sh"
live_begin revocation
echo '# no rules' >"$work/own.hba"
member db1 database fra "pg_hba_file=$work/own.hba"
member db2 database ams
member db3 database par
member wit1 witness lux
member wit2 witness ber
member app observer -
member old observer -
live_cluster --set lease=2s
begin_with_db1 2
install -m 600 "$work/mesh/db3/pg.pass" "$work/old.pass"
logins=('user=pgmesh_replication replication=true' user=pgmesh_rewind user=pgmesh_observer)

ask() { # from, server, login, statement
    in_net "$1" "$PG_BIN/psql" -XAtw "host=${ADDRESS[$2]} dbname=postgres passfile=$work/old.pass connect_timeout=10 $3" -c "$4" 2>&1
}
is_admitted() { ask "$@" 'SHOW port' >/dev/null; }                     # from, server, login
is_refused() { [[ $(ask "${@:2}" 'SHOW port') == *"$1"* ]]; }           # reason, from, server, login
list_sessions() { sql "$1" "SELECT pid FROM pg_stat_activity WHERE $2"; } # server, condition
has_sessions() { [ "$(sql "$1" "SELECT count(*) FROM pg_stat_activity WHERE $3")" = "$2" ]; } # server, count, condition
has_slots() { [ "$(sql "$1" "SELECT string_agg(slot_name, ' ') FROM pg_replication_slots")" = "$2" ]; }
revoke() { logged remove.txt pgmesh_as db1 member remove "$1" --yes --root-key "$work/mesh/root.key"; }
said() { grep -q -- "$1" <(tr -s '\n ' ' ' <"$work/log/remove.txt"); }
is_locked_out() { # server
    local login
    for login in "${logins[@]}"; do is_refused pg_hba.conf db3 "$1" "$login" || return 1; done
    is_refused pg_hba.conf old "$1" user=pgmesh_observer
}
former="client_addr IN ('${ADDRESS[db3]}', '${ADDRESS[old]}')"
stream="client_addr = '${ADDRESS[db2]}' AND query LIKE 'START_REPLICATION%'"

for server in db1 db2; do
    for login in "${logins[@]}"; do must "$server admits db3 with $login" is_admitted db3 "$server" "$login"; done
    ask db3 "$server" user=pgmesh_rewind 'SELECT pg_sleep(300)' >/dev/null &
    ask old "$server" user=pgmesh_observer 'SELECT pg_sleep(300)' >/dev/null &
    ask app "$server" user=pgmesh_observer 'SELECT pg_sleep(300)' >/dev/null &
    must "three sessions are open on $server" await 20 has_sessions "$server" 3 "wait_event = 'PgSleep'"
done
sender=$(list_sessions db1 "$stream")

echo 'host all bob all scram-sha256' >"$work/own.hba"
must "a typo in db1's own rules is noticed" await 30 grep -aq configuration_refused "$work/log/db1.log"
must 'failover is paused' logged pause.txt pgmesh_as db1 pause
kill_agent db1
must 'a new agent notices it too' await 30 eval '[ "$(grep -ac configuration_refused "$work/log/db1.log")" -ge 2 ]'
must 'failover is resumed' await 30 logged resume.txt pgmesh_as db1 resume

# A member that hears nothing of its removal keeps streaming.
cut_mesh() { # -A or -D, name
    in_net "$2" iptables "$1" INPUT -p tcp -m multiport --ports 7400 -j DROP
}
cut_mesh -A db3
must 'db3 is revoked' await 30 revoke db3
expect 'the command names its secrets' said 'db3 still knows.*pgmesh_replication'
expect 'its slot is dropped on the primary' await 20 has_slots db1 pgmesh_2
expect 'and on the standby' await 20 has_slots db2 pgmesh_1
expect 'the remaining standby has kept its stream' [ "$(list_sessions db1 "$stream")" = "${sender:-none}" ]

cut_mesh -A db2
must 'the observer is revoked while db2 is cut off' await 60 revoke old
expect 'the command names its secret' said 'old still knows.*pgmesh_observer'
cut_mesh -D db2
for server in db1 db2; do
    expect "$server refuses both hosts" await 30 is_locked_out "$server"
    expect "$server has ended their sessions" await 20 has_sessions "$server" 0 "$former"
    expect "but not the remaining observer's" has_sessions "$server" 1 "wait_event = 'PgSleep' AND client_addr = '${ADDRESS[app]}'"
    expect 'an address that was never revoked still serves an observer' is_admitted wit1 "$server" user=pgmesh_observer
done
crash db3 old
: >"$work/own.hba"
must 'the cluster is whole' await 60 whole 1

must 'a witness is revoked' await 30 revoke wit2
expect 'it hears nobody any more' await 30 eval '[ "$(field wit2 "[.members[] | select(.name != \"wit2\" and .state == \"up\")] | length")" = 0 ]'
expect 'and never could replicate' is_refused pg_hba.conf wit2 db1 "${logins[0]}"
crash wit2

runbook() { block "$LIVE_ROOT/docs/runbooks/stolen-key.md" "$1"; }
must 'an application writes' writer_start app --every-ms 50
before="$(term) $(postmaster_of db1) $(postmaster_of db2) $(list_sessions db1 "$stream")"
runbook new-passwords | (cd "$work" && sh -e)
for name in app db2 db1; do runbook apply-passwords | sed "s,/etc/pgmesh/db1,mesh/$name," | (cd "$work" && sh -e); done
for login in "${logins[@]}"; do
    expect "the old password fails for $login" await 20 is_refused 'password authentication failed' db2 db1 "$login"
done
for server in db1 db2; do sql "$server" "$(runbook end-sessions | cut -d '"' -f 2)" >/dev/null; done
expect 'nothing was restarted or disconnected' [ "$(term) $(postmaster_of db1) $(postmaster_of db2) $(list_sessions db1 "$stream")" = "$before" ]
expect 'the observer reconnects' await 20 has_sessions db1 1 "application_name = 'pgmesh_observer'"
sender=$(list_sessions db1 "$stream")
sql db1 "SELECT pg_terminate_backend($sender)" >/dev/null
expect 'so can the standby' await 30 has_sessions db1 1 "$stream AND pid <> $sender"
must 'the cluster is whole again' await 60 whole 1
prove
