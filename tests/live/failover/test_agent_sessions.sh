#!/usr/bin/env bash
# The agent's probes keep their sessions through a promotion, so that their logins do not delay those of the applications.
. "$(dirname "$0")/../lib.sh"
live_begin agent_sessions
member db1 database fra
member db2 database ams
member wit1 witness lux
live_cluster
begin_with_db1 1

has_session() { # server, start of its last query, began before
    [ "$(sql "$1" "SELECT count(*) FROM pg_stat_activity WHERE usename = 'pgmesh' AND starts_with(query, '$2') AND backend_start < '$3'")" -ge 1 ]
}
keeps_sessions() {
    local standby before
    await 60 settled 1 || return 1
    standby=$(other_than "$(primary)")
    await 30 has_session "$standby" 'SELECT pg_last_wal_replay_lsn()' infinity &&
        await 30 has_session "$standby" 'EXECUTE as_standby' infinity || return 1

    before=$(sql "$standby" 'SELECT now()')
    await 30 logged switchover.txt pgmesh_as wit1 switchover --to "$standby" &&
        await 10 has_session "$standby" 'SELECT pg_logical_emit_message' "$before" &&
        await 10 has_session "$standby" 'EXECUTE as_primary' "$before"
}
# On a busy machine, the agent may replace a session that answers late.
expect 'the test write and the status probe go on in the sessions that they had on the standby' \
    eval 'keeps_sessions || keeps_sessions || keeps_sessions'
exit "$failed"
