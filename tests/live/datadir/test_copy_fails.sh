#!/usr/bin/env bash
# Copies that cannot be made: what can be known beforehand is seen before the primary pays for it, the old data serve again, the cause is told,
# and an idle primary is left alone.
# LIMIT: 300
. "$(dirname "$0")/../lib.sh"
live_begin copy_fails
three_databases
live_network
live_init --set pg.wal_keep_size=16MB --set pg.max_wal_size=64MB --set pg.min_wal_size=32MB --set pg.max_replication_slots=4
mount -t tmpfs -o size=240m,mode=755 none "$work/db3"
chown postgres: "$work/db3"
start_all
must 'a cluster comes up' await 60 whole 2
p=$(primary)
must 'db3 is a standby' eval '[ "$p" != db3 ]'
requested() { checkpoints_requested "$p"; }
segment() { sql "$p" 'SELECT pg_walfile_name(pg_current_wal_lsn())'; }
# For a moment after a restart, the primary still reports what the previous agent has said.
is_back() { is_standby db3 && whole 2; }
failures() { grep -c 'goal_failed' "$work/log/$1.log" || :; }

# No room for a second copy.
sql "$p" "CREATE TABLE big AS SELECT g, repeat('x', 900) t FROM generate_series(1, 60000) g"
sql "$p" CHECKPOINT
must 'db3 has it' await 20 eval '[ "$(sql db3 "SELECT count(*) FROM big")" = 60000 ]'
before=$(requested) wal=$(segment)
pgmesh_as "$p" reinit db3 >/dev/null
expect 'the log says how much is missing' await 20 grep -q 'goal_failed.*a clone needs [0-9]* MB in addition to the current data, but only [0-9]* MB is free' "$work/log/db3.log"
expect 'the old data serve again' await 30 is_standby db3
admits_old_data() { [[ $(pgmesh_as "$p" status) == *"db3: a re-clone failed"* ]]; }
expect 'and status says so' await 20 admits_old_data
expect 'the primary has paid nothing' eval '[ "$(requested)|$(segment)" = "$before|$wal" ]'
crash db3
start db3
must 'db3 returns from a power loss' await 60 is_back
expect 'status still says that it has its old data' await 20 admits_old_data
mount -o remount,size=800m "$work/db3"
clones() { grep -c 'cloned the data directory' "$work/log/db3.log" || :; }
before=$(clones)
pgmesh_as "$p" reinit db3 >/dev/null
must 'with enough room it is cloned' await 60 eval '[ "$(clones)" -gt "$before" ] && whole 2'
crash db3
start db3
must 'db3 returns again' await 60 is_back
expect 'the warning is gone for good' never 2 admits_old_data

# Without a primary the clone cannot begin, and the order is only in the member's memory.
must 'failover is paused' pgmesh_as "$p" pause
crash "$p"
misses_primary() { [ "$(field db3 ".members[] | select(.name == \"$p\") | .heard_ms > 3000")" = true ]; }
must 'db3 misses the primary' await 20 misses_primary
must 'a re-clone is ordered' pgmesh_as db3 reinit db3
must 'the order is recorded' await 10 test -e "$work/mesh/db3/state/hand.reinit"
crash db3
start "$p" db3
must 'both return' await 60 is_back
expect 'status says that this re-clone did not happen' await 20 admits_old_data
must 'failover is resumed' pgmesh_as "$p" resume

# All slots are taken, and a standby that is copied from nothing has nothing to go on with.
other=$(for n in db1 db2; do [ "$n" = "$p" ] || echo "$n"; done)
crash "$other"
left_slots() { # the primary may take a moment to see that nobody reads a slot any more
    sql "$p" "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE slot_name ~ '^pgmesh' AND NOT active" >/dev/null
    [ "$(sql "$p" 'SELECT count(*) FROM pg_replication_slots')" = "$1" ]
}
must 'its slot is gone' await 20 left_slots 1
while sql "$p" "SELECT pg_create_physical_replication_slot('taken' || count(*)) FROM pg_replication_slots" >/dev/null 2>&1; do :; done
rm -r "$work/$other/data"
before=$(requested)
start "$other"
expect 'the log names the slots' await 30 grep -q 'replication slots on' "$work/log/$other.log"
looks() { status "$other" | jq -e '.server.goal_failures >= 3' >/dev/null; }
must 'it has looked three times' await 40 looks
expect 'the primary has paid nothing for that either' [ "$(requested)" = "$before" ]
sql "$p" "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE slot_name ~ '^taken'" >/dev/null
expect 'it is copied once there is a slot' await 70 is_standby "$other"
exit "$failed"
