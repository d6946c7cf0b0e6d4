#!/usr/bin/env bash
# In async mode, db2 has all WAL but never replays it.  The failover neither loses that WAL nor waits for ever.
# DEEP
. "$(dirname "$0")/../lib.sh"
live_begin async_replay
three_databases
live_cluster --primary db1 --durability async
begin_with_db1 2

# The agent resumes a startup process that it finds stopped, so it is stopped again and again.
startup=$(sql db2 "SELECT pid FROM pg_stat_activity WHERE backend_type = 'startup'")
(on_host app bash -c "until [ -e '$work/replay' ]; do kill -STOP $startup || exit; sleep 0.02; done
    kill -CONT $startup" 2>/dev/null) &
disown

in_net db3 iptables -A INPUT -s "${ADDRESS[db1]}" -p tcp --sport 5432 -j DROP
sql db1 'CREATE TABLE big AS SELECT generate_series(1, 1500000)' app
end=$(sql db1 'SELECT pg_current_wal_lsn()')
has_received() { [ "$(sql db2 "SELECT pg_last_wal_receive_lsn() >= '$end'")" = t ]; }
must 'db2 has received the table' await 30 has_received

crash db1
must 'db3 takes over' await 60 primary_is db3
expect '... with the whole table' [ "$(sql db3 'SELECT count(*) FROM big' app)" = 1500000 ]
touch "$work/replay"
exit "$failed"
