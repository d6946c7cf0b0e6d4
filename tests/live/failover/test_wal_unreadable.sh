#!/usr/bin/env bash
# The standby that has received the most cannot read its WAL when the primary is lost.  The other standby copies
# the commits that it lacks from it and takes over, and the damaged one fetches its WAL again.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../lib/wal_damage.sh"
live_begin wal_unreadable
three_databases
live_cluster --set standby_timeout=1min
begin_with_db1 2
writer_start

must 'db2 pauses its replay' pause_replay db2
read -r segment offset < <(locate_wal db1 'pg_current_wal_flush_lsn() + 100000')
sql db1 'CREATE TABLE filler AS SELECT generate_series(1, 20000)' app
position=$(flush_position db1)
must 'db2 receives the table' await 20 has_received db2 "$position"
must 'db3 receives the table' await 20 has_received db3 "$position"
damage_wal db2 "$segment" "$offset"

in_net db3 iptables -A INPUT -s "${ADDRESS[db1]}" -p tcp --sport 5432 -j DROP
sql db1 'SELECT pg_switch_wal()' >/dev/null
sql db1 'CREATE TABLE only_on_db2 AS SELECT generate_series(1, 1000)' app
crash db1

must 'db3 takes over' await 30 primary_is db3
expect 'it has copied what it lacked' has_logged db3 wal_copied
expect 'it has the commit that only db2 acknowledged' [ "$(sql db3 'SELECT count(*) FROM only_on_db2' app)" = 1000 ]
expect 'db2 follows it' await 40 is_standby db2
expect 'db2 was not cloned for that' [ "$(copies db2)" = 1 ]
prove
