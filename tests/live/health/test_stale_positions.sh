#!/usr/bin/env bash
# The agent of a busy primary cannot read the standbys' positions, as when its thread waits for the disk of PostgreSQL's log.
# The standby still confirms every commit, so it must stay synchronous. It must be dropped if it is lost, and the old reading
# must not bring it back.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../disks.sh"
live_begin stale_positions
disks_possible || { echo "ok $live_name # SKIP $SKIP"; exit 0; }
member db1 database fra
member db2 database ams
member wit1 witness lux
member app client -
live_network
unset 'MEMBERS[3]' # The application's host runs no member.
must 'the standby gets a disk' make_disks db2
live_init --set lease=2s --set answer_timeout=10min
start_all
must 'a cluster comes up from nothing' await 90 whole 1
must 'the application makes its table' make_ledger "$(primary)"
begin_with_db1 1
writer_start app

# A session that is suspended in the middle of a query might hold a lock that commits need. The agent's first session is
# the superuser's, and is soon replaced.
suspend_probe() {
    probe=$(sql db1 "SELECT pid FROM pg_stat_activity WHERE usename = 'pgmesh' AND query LIKE 'EXECUTE as_primary%'")
    [ -n "$probe" ] && kill -STOP "$probe" || return 1
    [ "$(sql db1 "SELECT state FROM pg_stat_activity WHERE pid = $probe")" != idle ] || return 0
    kill -CONT "$probe"
    return 1
}
write_without_waiting() {
    sql db1 "DO \$\$ BEGIN FOR i IN 1..3000 LOOP
        SET LOCAL synchronous_commit = local; PERFORM pg_logical_emit_message(true, 'load', ''), pg_sleep(0.005); COMMIT;
    END LOOP; END \$\$"
}
is_behind() { [ "$(sql db1 'SELECT flush_lag > interval $$90 ms$$ FROM pg_stat_replication')" = t ]; }
count_drops() { grep -c sync-empty "$work/log/db1.log" || :; }
is_dropped() { [ "$(count_drops)" != "$drops" ]; }
drops=$(count_drops)

# WAL arrives during each of its slow flushes, so the standby is behind whenever the agent looks.
(write_without_waiting &>/dev/null &)
slow_flushes 100 db2
must 'the standby is behind' await 10 is_behind
must 'but stays synchronous' never 2 is_dropped
must 'the session that reads the positions is suspended' await 10 suspend_probe
expect 'the standby still stays synchronous' never 8 is_dropped

mend_disks db2
crash db2
expect 'writes go on when it is lost' within 10 acks_after "${WRITER_LOGS[0]}" "$(clock)"

is_streaming() { [ "$(sql db1 "SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming'")" = 1 ]; }
is_awaited() { [ -n "$(sql db1 'SHOW synchronous_standby_names')" ]; }
start db2
must 'it returns' await 40 is_streaming
expect 'it does not become synchronous unseen' never 2 is_awaited

kill -CONT "$probe"
must 'the cluster heals' await 60 whole 1
prove
