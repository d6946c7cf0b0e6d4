#!/usr/bin/env bash
# The lag in seconds, in the status and in the metrics, is compared with what PostgreSQL says while it is not zero: for a
# standby with paused replay, one that cascades, and one that is delayed.
# LIMIT: 240
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../lib/numbers.sh"
live_begin lag
member db1 database fra
member db2 database nyc
member db3 database nyc
member db4 database fra delay=6s
for name in db1 db3; do EXTRA[$name]="http_listen=${ADDRESS[$name]}:8008"; done
member wit1 witness lux
live_network
live_init --durability async
start_all
must 'a cluster comes up from nothing' await 120 settled 3
primary_is db1 || must 'db1 is the primary' await 30 logged switchover.txt pgmesh_as wit1 switchover --to db1
http_start db1
http_start db3
must 'a region is defined' await 30 logged region.txt pgmesh_as wit1 region set us nyc
streams_from_standby() { [ "$(sql db2 'SELECT count(*) FROM pg_stat_replication')" = 1 ]; }
must 'db3 cascades from db2' await 60 streams_from_standby

get() { in_net "$1" curl -s -m 5 "${@:3}" "http://${ADDRESS[$1]}:8008$2"; } # name, path, options of curl
returns() { [ "$(get "$1" "$2" -o /dev/null -w '%{http_code}')" = "$3" ]; } # name, path, status
metric() { get "$1" /metrics | series "${@:2}"; } # member, name, [part of the labels]
status_lag() { field "$1" ".members[] | select(.name == \"$2\") | .lag_ms // empty | . / 1000"; } # asked, standby
metric_lag() { metric "$1" pg_replication_lag "standby=\"$2\""; }
# The agent commits a test write four times a second, so the last replayed commit dates the data.
true_lag() { sql "$1" 'SELECT extract(epoch FROM now() - pg_last_xact_replay_timestamp())'; }
exceeds() { awk -v n="$(true_lag "$1")" -v least="$2" 'BEGIN { exit !(n > least) }'; } # standby, seconds
compare_lag() { # standby, its description
    local asked
    for asked in "${MEMBERS[@]}"; do
        expect "$2: the status of $asked is within a second" await 10 agrees 1 "true_lag $1" "status_lag $asked $1"
    done
    for asked in db1 db3; do
        expect "$2: so is the metric of $asked" await 10 agrees 1 "true_lag $1" "metric_lag $asked $1"
    done
}

expect 'a standby that keeps up has no lag' await 30 eval '[ "$(status_lag db1 db3)" = 0 ]'
expect 'and passes the health check' await 30 returns db3 '/replica?lag_ms=2s' 200
sql db2 'SELECT pg_wal_replay_pause()' >/dev/null
sql db3 'SELECT pg_wal_replay_pause()' >/dev/null
must 'the paused standbys fall behind' await 30 eval 'exceeds db2 4 && exceeds db3 4'
compare_lag db2 'paused'
compare_lag db3 'paused and cascading'
expect 'the health check fails' await 5 returns db3 '/replica?lag_ms=2s' 503
expect 'but not with a wider limit' await 5 returns db3 '/replica?lag_ms=1000s' 200
expect 'the metric names the finding' await 10 eval '[ "$(metric db1 pgmesh_finding "peer=\"db3\",finding=\"replay_paused\"")" = 1 ]'
must 'the delayed standby replays' await 30 exceeds db4 5
compare_lag db4 'delayed'
true_delay() { sql db4 "SELECT setting::int / 1000 FROM pg_settings WHERE name = 'recovery_min_apply_delay'"; }
expect 'the metric of its delay agrees with PostgreSQL' await 20 agrees 0 true_delay 'metric db1 pgmesh_standby_delay_seconds db4'

agent=$(agent_of db3)
kill_agent db3
must "db3's agent is restarted" await 30 has_other_agent db3 "$agent"
expect 'it still knows the age of the backlog' await 20 agrees 1 'true_lag db3' 'status_lag db3 db3'
# The replay that this statement resumes is overdue, and may cancel the statement itself.
for name in db2 db3; do await 10 sql "$name" 'SELECT pg_wal_replay_resume()' >/dev/null; done
expect 'the lag ends when replay has caught up' await 30 eval '[ "$(status_lag db1 db2) $(status_lag db1 db3)" = "0 0" ]'
