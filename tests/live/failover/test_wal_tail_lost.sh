#!/usr/bin/env bash
# The only standby loses the end of its WAL without a trace, and its PostgreSQL crashes before the primary is
# lost.  Only the agent still knows how much had been received, and it does not let the standby be promoted.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../lib/wal_damage.sh"
live_begin wal_tail_lost
member db1 database fra
member db2 database ams
member wit1 witness lux
live_cluster --set standby_timeout=1min
begin_with_db1 1

must 'db2 pauses its replay' pause_replay db2
read -r segment offset < <(locate_wal db1 'pg_current_wal_flush_lsn()')
sql db1 "INSERT INTO ledger VALUES (1, 'db1', '')" app
position=$(flush_position db1)
agent_has_seen() {
    [ "$(sql db1 "SELECT '$(field db2 '.members[] | select(.name == "db2") | .lsn')'::pg_lsn >= '$position'")" = t ]
}
must "db2's agent sees the commit arrive" await 20 agent_has_seen
in_net db2 iptables -A INPUT -s "${ADDRESS[db1]}" -p tcp --sport 5432 -j DROP

file=$work/db2/data/pg_wal/$segment
size=$(stat -c %s "$file")
truncate -s "$offset" "$file"
truncate -s "$size" "$file"
before=$(postmaster_of db2)
kill_postmaster db2
has_restarted() { has_other_postmaster db2 "$before" && sql db2 'SELECT 1' >/dev/null 2>&1; }
must 'db2 runs again' await 30 has_restarted
crash db1

expect 'an operator is asked' await 30 has_logged db2 'operator-needed.*cannot read'
expect 'db2 is not elected' [ "$(term)" = 1 ]

heal db2
start db1
has_row() { [ "$(sql "$1" 'SELECT count(*) FROM ledger' app 2>/dev/null)" = 1 ]; }
expect 'db2 gets the commit again when the primary returns' await 60 has_row db2
