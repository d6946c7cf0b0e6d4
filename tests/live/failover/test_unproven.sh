#!/usr/bin/env bash
# pgmesh calls a failover proven only when it is. Commits are acknowledged without the standby in several ways, the primary
# is lost each time, and what status, why and history say is held against the rows that are really there.
# LIMIT: 260
. "$(dirname "$0")/../lib.sh"
live_begin unproven
member db1 database fra
member db2 database ams
member wit1 witness lux
live_cluster --durability strict --set lease=2s
begin_with_db1 1

tells() { { pgmesh_as "$1" "$2" --output json 2>/dev/null || :; } | jq -e "$3" >/dev/null; } # member, command, condition
prints() { { pgmesh_as "$1" "$2" 2>&1 || :; } | tr -s ' \n' ' ' | grep -F -- "$3" >/dev/null; } # member, command, text
has_logged() { grep -qF -- "$2" "$work/log/$1.log"; }
hold_wal() { in_net "$1" iptables -A OUTPUT -p tcp --sport 5432 -j DROP; }
has_rows() { [ "$(sql "$1" "SELECT count(*) FROM ledger WHERE server = '$2'" app 2>/dev/null)" = "$3" ]; } # member, mark, count
bring_back() { heal "$1" && start "$1" && await 60 settled 1; }

# The agent is held while the setting is wrong, or it would be repaired before a commit gets through.
commit_under_altered_setting() {
    local agent status=0
    agent=$(agent_of db1)
    kill -STOP "$agent"
    timeout 1 setpriv --reuid=postgres --regid=postgres --init-groups "$PG_BIN/psql" -XAtq -h "$work/db1" -d app \
        -c "ALTER SYSTEM SET synchronous_standby_names = ''" -c 'SELECT pg_reload_conf()' \
        -c "INSERT INTO ledger VALUES (1, 'altered', '')" >/dev/null 2>&1 || status=$?
    kill -CONT "$agent"
    return "$status"
}
hold_wal db1
must 'a commit is acknowledged under an altered synchronous_standby_names' await 20 commit_under_altered_setting
must 'the standby is withdrawn' await 20 has_logged db1 +sync-withdrawn
expect 'status promises no failover' await 10 prints db2 status '(no standby)'
crash db1
expect 'the standby, which lacks the commit, is not promoted' await 20 has_logged db2 +operator-needed
must 'the primary returns' bring_back db1
expect 'the commit is there' [ "$(sql db1 "SELECT count(*) FROM ledger WHERE server = 'altered'" app)" -ge 1 ]

risks=$work/mesh/db2/state/risks
await 5 mkdir "$risks.tmp" # In the place of the temporary file, this makes every write fail.
rm -f "$risks"
sql db1 'ALTER ROLE app SET synchronous_commit = local'
expect 'a member that cannot store the risk says so' await 20 has_logged db2 risks-failed
rmdir "$risks.tmp"
has_stored_risk() { jq -e '.drift != 0' "$risks" &>/dev/null; }
expect '... and stores it when it can' await 20 has_stored_risk
expect 'status does not say that nothing is at risk' await 20 prints wit1 status 'an unknown number of bytes at risk'
expect 'ready names the setting' await 5 prints wit1 ready 'unsafe value of synchronous_commit'
hold_wal db1
for id in 11 12 13; do
    sql db1 "SET synchronous_commit = local; INSERT INTO ledger VALUES ($id, 'local', '')" app
done
crash db1
must 'db2 takes over' await 30 primary_is db2
expect 'without the three rows' has_rows db2 local 0
expect 'why does not call that proven' await 5 tells db2 why \
    '.measured | (.nothing_lost_proven | not) and .unsafe_settings == "synchronous_commit"'
expect 'nor does the history of a witness' await 5 prints wit1 history 'unknown (unsafe settings)'
must 'db1 returns' bring_back db1
expect 'then the loss is measured' await 10 tells wit1 history '.history[-1] | .lost_commits >= 3 and .lost_bytes > 0'
expect 'and told by why' await 10 prints db2 why 'that the new one lacks'
sql db2 'ALTER ROLE app RESET synchronous_commit'
expect 'with the default restored nothing is at risk again' await 30 prints wit1 status ', 0 bytes at risk'

cancel_commit() { sql db2 "SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE wait_event = 'SyncRep' AND datname = 'app'" | grep -q t; }
hold_wal db2
sql db2 "INSERT INTO ledger VALUES (21, 'cancelled', '')" app 2>/dev/null &
client=$!
must 'the wait of a commit is cancelled' await 10 cancel_commit
expect 'the client is told that it succeeded' wait "$client"
counted='.members[] | select(.name == "db2") | .cancelled_waits >= 1'
expect 'status counts it' await 10 tells wit1 status "${counted/>=/==}"
agent=$(agent_of db2)
kill_agent db2
must 'the primary has a new agent' await 30 has_other_agent db2 "$agent"
expect 'which still counts it' await 10 tells db2 status "$counted"
crash db1 db2 wit1
start db1 wit1
must 'after a loss of power everywhere, db1 takes over' await 60 primary_is db1
expect 'without that row' has_rows db1 cancelled 0
expect 'why counts the cancelled wait, and does not say proven' await 5 tells db1 why \
    '.measured | (.nothing_lost_proven | not) and .cancelled_waits >= 1'

must 'db2 returns' bring_back db2
position() { sql db1 'SELECT pg_current_wal_flush_lsn()'; }
hold_wal db1
held_at=$(position)
must "the agent's test write reaches no standby" await 20 eval '[ "$(position)" != "$held_at" ]'
crash db1
must 'an ordinary failover follows' await 30 primary_is db2
expect 'that one is proven' await 5 tells db2 why '.measured.nothing_lost_proven'
must 'db1 returns once more' bring_back db1
expect 'and stays so, because only test writes were lost' await 10 tells db2 why \
    '.measured | .nothing_lost_proven and .lost_bytes > 0 and .lost_commits == 0'

# Nothing shows what a session sets for itself. The bulk load leaves the standby's WAL ending inside a record.
in_net db2 tc qdisc add dev eth0 root tbf rate 8mbit burst 32kb latency 50ms
sql db2 "SET synchronous_commit = local; CREATE TABLE bulk AS SELECT repeat('x', 1000) FROM generate_series(1, 10000)" app
hold_wal db2
sql db2 "SET synchronous_commit = local; INSERT INTO ledger VALUES (31, 'session', '')" app
crash db2
must 'db1 takes over during a bulk load' await 30 primary_is db1
expect 'without the row of a session that did not wait' has_rows db1 session 0
must 'db2 returns once more' bring_back db2
expect 'the measured loss withdraws the proof' await 10 tells wit1 why '.measured | (.nothing_lost_proven | not) and .lost_commits >= 1'
expect 'and is printed' prints wit1 why 'that the new one lacks'

sql db1 'ALTER DATABASE postgres SET synchronous_commit = on'
agent=$(agent_of db1)
kill_agent db1
must "the agent's sessions have that value" await 30 has_other_agent db1 "$agent"
must 'nothing is at risk' await 30 prints db1 status ', 0 bytes at risk'
sql db1 'ALTER SYSTEM SET synchronous_commit = local' && sql db1 'SELECT pg_reload_conf()' >/dev/null
expect "it does not hide the server's weak default" await 20 prints wit1 ready 'unsafe value of synchronous_commit'
