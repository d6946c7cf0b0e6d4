#!/usr/bin/env bash
# With switchover_on_stop, SIGTERM to the primary is a planned switchover, which a local port drains. /readiness?whole allows
# one member to be taken down, and never a second. Stopping all members is a clean shutdown in any order.
# Without a cgroup, too, a session survives a brief loss of the lease.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../lib/stalls.sh"
live_begin stop_switchover
member db1 database fra switchover_on_stop=on
member db2 database ams switchover_on_stop=on
member wit1 witness lux
member app observer - "local_port=5432,hook=$work/hook,hook_user=root"
for name in db1 db2 wit1; do EXTRA[$name]+="${EXTRA[$name]:+,}http_listen=${ADDRESS[$name]}:8008"; done
install /dev/stdin "$work/hook" <<END
#!/bin/sh
[ "\$1" != switchover ] || touch "$work/announced"
END
probes_say() { # status, names
    local name
    for name in "${@:2}"; do
        [ "$(in_net "$name" curl -s -m 5 -o /dev/null -w '%{http_code}' "http://${ADDRESS[$name]}:8008/readiness?whole")" = "$1" ] || return
    done
}
has_ended() { ! kill -0 "$1" 2>/dev/null; }
stop_host() { # name: the member in order, and then pgmesh-http
    local guard
    guard=$(guard_of "$1")
    kill -TERM "$guard" && await 40 has_ended "$guard" && crash "$1"
}
through_port() { in_net app timeout 90 psql -XAtq 'host=localhost user=app dbname=app' "$@"; }
is_open() { [ "$(sql db1 "SELECT count(*) FROM pg_stat_activity WHERE query LIKE 'INSERT INTO drained%' AND state = 'idle in transaction'")" = 1 ]; }

live_cluster
for name in db1 db2 wit1; do http_start "$name"; done
must 'all members are ready' await 30 probes_say 200 db1 db2 wit1
sql db1 'CREATE TABLE drained (n int); GRANT ALL ON drained TO app' app >/dev/null
must 'the local port leads to the primary' await 30 logged port.txt through_port -c 'SELECT 1'
writer_start

# This transaction commits only once the switchover has been announced.
through_port -c BEGIN -c 'INSERT INTO drained VALUES (1)' \
    -c "\\! timeout 60 sh -c 'until [ -e $work/announced ]; do sleep 0.02; done'" -c COMMIT >"$work/log/drained.txt" 2>&1 &
must 'a transaction is open' await 20 is_open
began=$(clock)
must 'the primary is told to stop' stop_host db1
took_ms=$((($(clock) - began) / 1000))
must 'db2 has taken over' await 30 primary_is db2
expect 'by a planned switchover' grep -q 'planned switchover' <(pgmesh_as db2 why)
expect 'which was announced to the local port' await 20 test -e "$work/announced"
# A switchover waits for two seconds, which the client may miss on a loaded machine.
was_waited_for() { [ "$(sql db2 'SELECT count(*) FROM drained' app)" = 1 ] || [ "$took_ms" -ge 2000 ]; }
expect 'and waited for the open transaction' was_waited_for
expect 'no other member is ready while db1 is away' await 30 probes_say 503 db2 wit1

start db1
http_start db1
must 'all are ready when it is back' await 60 probes_say 200 db1 db2 wit1
must 'failover is paused' logged pause.txt pgmesh_as db2 pause
expect 'then no member is ready' await 30 probes_say 503 db1 db2 wit1
paused_in=$(term)
must 'a primary that is paused stops' stop_host db2
expect 'without a switchover' test "$(term)" = "$paused_in"
start db2
must 'it serves again' await 60 primary_is db2
must 'failover is resumed' await 30 logged resume.txt pgmesh_as db1 resume
must 'writes flow' await 60 writes_flow 2000

# ---- all members stop ----------------------------------------------------------------------------------------------------

is_shut_down() { "$PG_BIN/pg_controldata" "$work/$1/data" | grep -q 'cluster state: *shut down'; } # name
is_frozen() { grep -E 'is frozen|resumed the frozen' "$work/log/$1.log" | tail -n 1 | grep -q 'is frozen'; } # name
is_asleep() { [ "$(sql "$was" "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep' AND usename = 'app'")" = 1 ]; }
prepare_stop() {
    must 'all have settled' await 60 settled 1
    was=$(primary)
    standby=$(other_than "$was")
}
stop_voters() {
    sql "$was" 'CREATE UNLOGGED TABLE IF NOT EXISTS volatile (n int); TRUNCATE volatile; INSERT INTO volatile VALUES (1)' 2>/dev/null
    in_net app timeout 90 psql -XAtq "host=${ADDRESS[$was]} user=app dbname=app" -c 'SELECT pg_sleep(80)' >"$work/log/asleep.txt" 2>&1 &
    must 'a session is open' await 20 is_asleep
    must 'the standby and the witness stop' stop "$standby" wit1
    must 'the primary is frozen' await 10 is_frozen "$was"
}
start_again() {
    expect 'both servers were shut down cleanly' eval 'is_shut_down db1 && is_shut_down db2'
    start db1 db2 wit1
    must 'the cluster comes up again' await 60 whole 1
}
was_cut_off() { grep -q 'connection to server was lost' "$work/log/asleep.txt" && ! grep -q FATAL "$work/log/asleep.txt"; }
check_quiet_stop() {
    expect 'the server said nothing more to its client' was_cut_off
    expect 'the same server is the primary, and has kept its unlogged table' test "$(sql "$was" 'TABLE volatile')" = 1
}
# A host counts as stopped only when its pgmesh-http has ended, too.
for pid in $(pids_of db1) $(pids_of wit1); do
    [ "$(cat "/proc/$pid/comm" 2>/dev/null)" != pgmesh-http ] || kill "$pid" 2>/dev/null || : # One half ends with the other.
done

prepare_stop
stop_voters
must 'the frozen primary stops' stop "$was"
expect 'its data directory is left as that of a primary' test ! -e "$work/$was/data/standby.signal"
start_again
check_quiet_stop

prepare_stop
stop_voters
must 'a primary whose voters have left shuts down by itself' await 30 is_shut_down "$was"
must 'its member stops later' stop "$was"
start_again
check_quiet_stop

prepare_stop
must 'all members stop at once' stop db1 db2 wit1
# The next part needs this setting, which takes a restart.
for name in db1 db2; do echo 'cgroup = none' >>"$work/mesh/$name/node.conf"; done
start_again
must 'writes flow again' await 60 writes_flow

# ---- the lease lapses without a cgroup -----------------------------------------------------------------------------------

# A process in a frozen cgroup does not have this state, so it shows that the guard used a signal.
is_suspended() { grep -q '^State:.T' "/proc/$1/status"; } # process ID

must 'all have settled without a cgroup' await 60 settled 1
was=$(primary) before=$(term)
must 'a transaction is left open' open_session "$was"
backend=$(sql "$was" "SELECT pid FROM pg_stat_activity WHERE application_name = 'open_session'")

# The observer reaches every site, and would relay the lease.
unplug app
must 'all links between the sites fail' part_sites
must 'a signal suspends the session' await 10 is_suspended "$backend"
expect 'it stays suspended while there is no lease' never 3 not is_suspended "$backend"
must 'the links return' join_sites
plug app

must 'writes resume' await 60 writes_flow
expect 'the open transaction commits' commit_session
expect 'in the same term' test "$(term)" = "$before"
prove
