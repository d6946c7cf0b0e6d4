#!/usr/bin/env bash
# The slot of an absent standby prevents VACUUM, which is reported. It goes when its member is removed.
# shellcheck disable=SC2016 # What is in single quotes is expanded by eval.
. "$(dirname "$0")/../lib.sh"
live_begin slot_of_absent
three_databases
live_cluster --set pg.hot_standby_feedback=on --set pg.wal_receiver_status_interval=1s
begin_with_db1 2
slots() { sql "$1" "SELECT string_agg(slot_name, ' ' ORDER BY slot_name) FROM pg_replication_slots"; }
vacuums() { sql db1 'VACUUM VERBOSE ledger' app 2>&1 | grep -m 1 'tuples:' | grep -q ' 0 are dead'; }
must 'the slot of db3 has an xmin' await 20 eval '[ -n "$(sql db1 "SELECT xmin FROM pg_replication_slots WHERE slot_name = '"'pgmesh_3'"'")" ]'
sql db1 "SELECT pg_create_physical_replication_slot('pgmesh_notes')" >/dev/null

crash db3
sql db1 "INSERT INTO ledger SELECT generate_series(1, 1000), '', ''; DELETE FROM ledger" app
expect 'every member says that VACUUM is held back' await 40 says 'a disconnected standby prevents VACUUM' pgmesh_as wit1 status
expect 'which is true' not vacuums
expect 'the log names the standby' grep -q 'slot_holds_vacuum.* db3 ' "$work/log/db1.log"
expect 'doctor names the slot' eval '{ "$LIVE_BIN/pgmesh" doctor --config "$work/mesh/db1/node.conf" || :; } | tr -s " \n" " " |
    grep "hold VACUUM back: pgmesh_3 " >/dev/null'

must 'db3 is removed' logged remove.txt pgmesh_as db1 member remove db3 --root-key "$work/mesh/root.key"
expect 'its slots go, and no others' await 30 eval '[ "$(slots db1), $(slots db2)" = "pgmesh_2 pgmesh_notes, pgmesh_1" ]'
expect 'VACUUM removes the dead rows' await 20 vacuums
expect 'the warning ends' await 20 not says VACUUM pgmesh_as db1 status
