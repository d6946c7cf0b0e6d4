#!/usr/bin/env bash
# A standby behind a narrow or broken link: a switchover waits for it, refuses it or passes it over, while writes go on.
# DEEP
. "$(dirname "$0")/../lib.sh"
live_begin switchover_lag
three_databases
live_cluster --primary db1
begin_with_db1 2
writer_start

# The batch begins in a new segment, so that the switchover adds little to it.
fall_behind() { # primary standby rate megabytes
    sql "$1" 'SELECT pg_switch_wal()' >/dev/null
    must 'all have the new segment' await 30 is_level "$1"
    ip netns exec "$prefix-net" tc qdisc replace dev "h-$2" root tbf rate "$3" burst 32k latency 30ms
    sql "$1" "SELECT count(pg_logical_emit_message(true, 'test', repeat('x', 1000000))) FROM generate_series(1, $4)" >/dev/null
}
is_level() { [ "$(sql "$1" 'SELECT count(*) FROM pg_stat_replication WHERE pg_current_wal_lsn() - replay_lsn < 100000')" = 2 ]; }
widen() { ip netns exec "$prefix-net" tc qdisc del dev "h-$1" root; }

fall_behind db1 db2 8mbit 3
expect 'a standby that catches up in time is accepted' pgmesh_as app switchover --to db2 --warm 0
widen db2
must 'it is the primary' await 10 primary_is db2
must 'the others follow it' await 60 settled 2

fall_behind db2 db1 3mbit 12
since=$(clock)
expect 'one that does not is refused' refuses 'MB of WAL to receive' pgmesh_as app switchover --to db1 --warm 0
expect 'writes went on meanwhile' outage_below 5000 "$since"
expect 'without --to, it is passed over' pgmesh_as app switchover --yes --warm 0
expect 'for the standby that is level' await 10 primary_is db3
widen db1
must 'the others follow that one' await 90 settled 2

# The switchover waits for a silent target exactly as long as that target takes to notice. If the connection breaks at the
# moment of the command, chance decides which is first, and the primary may be stopped in vain.
is_silent_for_a_second() { # primary, standby
    [ "$(sql "$1" "SELECT count(*) FROM pg_stat_replication WHERE client_addr = '${ADDRESS[$2]}' AND reply_time > now() - '1s'::interval")" = 0 ]
}
since=$(clock)
in_net db1 iptables -A INPUT -p tcp --sport 5432 -j DROP
must 'a connection breaks' await 10 is_silent_for_a_second db3 db1
expect 'a standby whose connection has just broken is refused' refuses 'cannot switch over to db1' pgmesh_as app switchover --to db1 --warm 0
heal db1
must 'it streams again' await 60 settled 2
expect 'writes went on meanwhile, too' outage_below 5000 "$since"

crash db2
must 'one synchronous standby is left' await 30 eval 'status db3 | jq -e ".joint == null and (.sync.members | length) == 1" >/dev/null'
since=$(clock)
unplug db1
expect 'it is refused when its host has just vanished' not pgmesh_as app switchover --to db1 --warm 0
must 'the primary goes on alone' await 30 writes_flow
expect 'without waiting for the end of the switchover' outage_below 4000 "$since"
plug db1
start db2
must 'both return' await 60 settled 2
prove
