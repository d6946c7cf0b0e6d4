#!/usr/bin/env bash
# db3 has received all WAL and replays almost nothing.  "ready" says so, a switchover to it is refused while
# writes go on, and a failover to db2 does not wait for it.
. "$(dirname "$0")/../lib.sh"
live_begin replay_backlog
three_databases
live_cluster --set switchover_timeout=5s
begin_with_db1 2

# The agent resumes a startup process that it finds stopped, so it is stopped again and again.
startup=$(sql db3 "SELECT pid FROM pg_stat_activity WHERE backend_type = 'startup'")
(on_host app bash -c "until [ -e '$work/replay' ]; do kill -STOP $startup || exit; sleep 0.02; done
    kill -CONT $startup" 2>/dev/null) &
disown
sql db1 'CREATE TABLE big AS SELECT generate_series(1, 1300000)' app
writer_start
has_backlog() { [ "$(sql db3 'SELECT pg_last_wal_receive_lsn() - pg_last_wal_replay_lsn() > 70e6')" = t ]; }
must 'db3 has a backlog' await 30 has_backlog
must 'both standbys acknowledge commits' await 30 whole 2

counts_backlog() {
    { pgmesh_as db1 ready --output json || :; } |
        jq -e '(.findings | any(test("db3 has .* to replay"))) and (.candidates[] | select(.takes_over) | .name == "db2")' >/dev/null
}
expect 'ready names the backlog, and db2 as the successor' await 10 counts_backlog

sql db1 CHECKPOINT
expect 'a switchover to db3 is refused' not logged switchover.txt pgmesh_as db1 switchover --to db3
expect 'the refusal names the backlog' grep -q 'db3 has .* to replay' "$work/log/switchover.txt"
expect 'the primary was never stopped' not grep -q 'target state: shutdown' "$work/log/db1.log"

crash db1
must 'db2 takes over' await 30 primary_is db2
is_replaying() { [ "$(sql db3 'SELECT pg_last_wal_receive_lsn() > pg_last_wal_replay_lsn()')" = t ]; }
expect 'db3 is still replaying' is_replaying
touch "$work/replay"
expect 'db3 follows once it has caught up' await 60 is_standby db3
prove
