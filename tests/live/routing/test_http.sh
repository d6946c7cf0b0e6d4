#!/usr/bin/env bash
# pgmesh-http on every host of a real cluster: what load balancers are told, before, during and after a switchover.
# CORE
# LIMIT: 200
. "$(dirname "$0")/../lib.sh"
live_begin http
member db1 database fra
member db2 database ams
member wit1 witness lux
get() { # name, path, curl's options: the status alone
    in_net "$1" curl -s -m 5 -o "$work/log/answer" -w '%{http_code}' "${@:3}" "http://${ADDRESS[$1]}:8008$2"
}
says() { [ "$(get "$1" "$2" "${@:4}")" = "$3" ]; } # name, path, status, curl's options
for name in "${MEMBERS[@]}"; do EXTRA[$name]="http_listen=${ADDRESS[$name]}:8008"; done

live_cluster
# pgmesh-http must follow the chain of root keys from its beginning.
must 'the root key is rotated' logged root.txt pgmesh_as db1 root rotate --root-key "$work/mesh/root.key" --new "$work/root2.key" --no-passphrase
# The next primary tells a pager on its own host what happens.
echo 'pagerduty http://127.0.0.1:9911/v2/enqueue 0123456789abcdef0123456789abcdef' >"$work/webhooks"
chmod 600 "$work/webhooks"
echo "webhooks = $work/webhooks" >>"$work/mesh/db2/node.conf"
on_host db2 "$LIVE_ROOT/tests/http/pager.py" 9911 "$work/log/pager" </dev/null >"$work/log/pager.txt" 2>&1 &
disown
for name in "${MEMBERS[@]}"; do http_start "$name"; done
must 'the primary is told as primary' await 10 says db1 /primary 200
expect 'the standby and the witness answer too' await 10 eval 'says db2 /replica 200 && says db2 /sync 200 && says wit1 /health 200'
for path in /master /leader /read-write /read-only /health /liveness /readiness; do expect "primary: $path" says db1 "$path" 200; done
for path in /replica /standby-leader /sync /async; do expect "primary: not $path" says db1 "$path" 503; done
for path in /replica '/replica?lag=10MB' '/replica?lag=10MB&mode=apply' '/replica?replication_state=streaming' '/replica?tag_site=ams' /read-only \
    /sync /quorum /read-only-sync /read-only-quorum /health /readiness; do expect "standby: $path" says db2 "$path" 200; done
for path in '/replica?tag_zone=ams' '/replica?replication_state=in%20archive%20recovery'; do expect "standby: not $path" says db2 "$path" 503; done
answers() { get "$1" /patroni >/dev/null && jq -e "$2" "$work/log/answer" >/dev/null; } # name, condition
expect 'Patroni'\''s fields of a primary' await 10 answers db1 '.server_version >= 150000 and (.postmaster_start_time | test("^20.*[+]00:00$")) and .timeline == 1
    and (.database_system_identifier | length > 10) and .replication[0].application_name == "db2" and .replication[0].state == "streaming" and .xlog.location > 0'
expect 'and of a standby' await 10 answers db2 '.replication_state == "streaming" and .quorum_standby and .xlog.replayed_location > 0 and .tags.site == "ams"'
for path in /primary /async /standby-leader; do expect "standby: not $path" says db2 "$path" 503; done
expect 'witness: not /primary' says wit1 /primary 503
expect 'witness: /health' says wit1 /health 200
expect 'OPTIONS, as HAProxy asks' says db1 /primary 200 -X OPTIONS
expect 'HEAD' says db1 /primary 200 -I

# An order from this very host, with a token; and from another one, without TLS.
token=$("$LIVE_BIN/pgmesh-http" --make-token otto:operator | tee "$work/log/made" | sed -n '2s/ *//p')
sed -n '4s/ *//p' "$work/log/made" >"$work/tokens"
admin=$("$LIVE_BIN/pgmesh-http" --make-token anna:admin | tee "$work/log/made" | sed -n '2s/ *//p')
sed -n '4s/ *//p' "$work/log/made" >>"$work/tokens"
chmod 600 "$work/tokens"
order() { # from, path, body
    in_net "$1" curl -s -m 60 -o "$work/log/answer" -w '%{http_code}' -H "Authorization: Bearer $token" -d "$3" "http://${ADDRESS[db1]}:8008$2"
}
ordered() { [ "$(order "$1" "$2" "$3")" = "$4" ]; }
expect 'without an operator key nothing can be ordered' ordered db1 /switchover '{}' 401
{ echo "http_tokens = $work/tokens"; echo "http_operator_key = $work/mesh/operator/operator.key"; } >>"$work/mesh/db1/node.conf"
kill -HUP "$(pgrep -o -f "pgmesh-http --config $work/mesh/db1/node.conf")"
must 'the configuration is read anew' await 10 ordered db1 /pause '{"reason": "a look"}' 200
expect 'it is paused' await 10 eval '[ "$(field db2 .paused)" = true ]'
expect 'and by whom is kept' [ "$(field db2 .paused_why)" = 'otto: a look' ]
must 'and resumed' ordered db1 /resume '' 200
expect 'another host needs TLS' ordered db2 /switchover '{}' 403
expect 'nor are its data copied anew' ordered db1 /reinitialize '{}' 409
expect 'a primary is no target' ordered db1 /switchover '{"candidate": "db1"}' 409
expect 'another leader was meant' ordered db1 /switchover '{"leader": "db2"}' 409
sql db1 'CREATE UNLOGGED TABLE staging ()'
must 'an unlogged table is found' await 70 eval 'get db1 /status >/dev/null && grep -q unlogged "$work/log/answer"'
must 'a switchover is done' ordered db1 /switchover '{"leader": "db1", "reason": "test"}' 200
expect 'and said so' jq -e '.done and .command == "switch over to db2"' "$work/log/answer"
expect 'with a word about that table' grep -q unlogged "$work/log/answer"
must 'the new primary is told as primary' await 10 says db2 /primary 200
must 'the old one as replica' await 30 says db1 /replica 200
expect 'and no longer as primary' says db1 /primary 503

if command -v promtool >/dev/null; then
    for name in db1 db2; do
        in_net "$name" curl -s "http://${ADDRESS[$name]}:8008/metrics" >"$work/log/metrics-$name"
        expect "the metrics of $name are as Prometheus wants them" promtool check metrics <"$work/log/metrics-$name"
    done
fi
measures() { in_net "$1" curl -s "http://${ADDRESS[$1]}:8008/metrics" | grep -E "^$2\{[^}]*\} $3\$" >/dev/null; } # name, metric, value
expect 'metrics: the new primary holds the lease' measures db2 pgmesh_primary 1
expect 'metrics: the old one does not' measures db1 pgmesh_primary 0
expect 'metrics: PostgreSQL answers' await 10 measures db1 pg_up 1
expect 'metrics: connections are counted' await 10 measures db2 pg_connections '[1-9][0-9]*'
expect 'metrics: the handover is counted' await 10 measures db2 pgmesh_handovers_total 1
expect 'metrics: and how long its promotion took' await 10 measures db2 pgmesh_failover_phase_seconds_sum '[0-9.]*[1-9][0-9]*'
# The member keeps the counts: pgmesh-http that is started anew serves them as they were, once it knows them.
counts() { in_net db2 curl -s "http://${ADDRESS[db2]}:8008/metrics" | grep -E '^(failover_total|pgmesh_handovers_total|pg_failover_time_|pgmesh_outage_|pgmesh_failover_phase_)'; }
looks_failed() { in_net db2 curl -s "http://${ADDRESS[db2]}:8008/metrics" | sed -n 's/^failover_health_check_failures_total{.*} //p'; }
agent=$(agent_of db1)
kill -STOP "$agent"
expect 'metrics: looks that failed are counted' await 10 eval '[ "$(looks_failed)" -gt 0 ]'
kill -CONT "$agent"
must 'db1 is a replica again' await 30 says db1 /replica 200
counts >"$work/log/counts"
failed_before=$(looks_failed)
kill -HUP "$(pgrep -o -f "pgmesh-http --config $work/mesh/db2/node.conf")"
expect 'metrics: a restart of pgmesh-http' await 10 measures db2 pgmesh_http_requests_total 1
counted_again() { counts >"$work/log/counts-again"; }
expect 'metrics: the counts are there again' await 10 counted_again
expect 'metrics: and no other than before' cmp "$work/log/counts" "$work/log/counts-again"
expect 'metrics: nor are looks forgotten' await 10 eval '[ "$(looks_failed)" -ge "$failed_before" ]'
expect 'a standby is, when it is asked itself' ordered db1 /reinitialize '{"force": true}' 200
expect 'and says so' jq -e '.command == "re-clone db1"' "$work/log/answer"
is_copied() { grep -q 'PostgreSQL: clone' "$work/log/db1.log"; }
expect 'it is copied' await 30 is_copied
knows_all() { # name: the state of the whole, after the switchover
    get "$1" /failover/status >/dev/null && jq -e '(.state == "healthy" or .state == "failover_complete") and .currentPrimary == "db2"
        and .standbys[0].promotionEligible and .primary.healthy and .lastFailover.to == "db2" and .lastFailover.kind != "failover"' \
        "$work/log/answer" >/dev/null
}
for name in "${MEMBERS[@]}"; do expect "$name knows the state of the whole" await 20 knows_all "$name"; done
expect 'a planned switchover is told as a change' await 10 grep -q '^change .*db2 is the new primary' "$work/log/pager"
# The copy may have left the primary without a standby for so long that this is told, too.
expect 'and no incident is opened, but for the pause and the copy' eval '! grep "^trigger" "$work/log/pager" | grep -v -e /paused -e /+sync-empty/'

must 'the copied one confirms commits again' await 30 whole 1 # until then nobody could take over

# The other orders of patronictl: for the whole cluster, and for the member that is asked.
asks() { # method, path, body, status
    [ "$(in_net db1 curl -s -m 90 -o "$work/log/answer" -w '%{http_code}' -X "$1" -H "Authorization: Bearer $admin" -d "$3" "http://${ADDRESS[db1]}:8008$2")" = "$4" ]
}
answered() { jq -e "$1" "$work/log/answer" >/dev/null; }
shows() { [ "$(sql "$1" 'SHOW work_mem')" = "$2" ]; } # name, value
expect 'parameters of the whole cluster are set' asks PATCH /config '{"postgresql": {"parameters": {"work_mem": "8MB", "superuser_reserved_connections": 5}}}' 200
expect 'and told' answered '.postgresql.parameters == {"superuser_reserved_connections": "5", "work_mem": "8MB"}'
for name in db1 db2; do expect "one is in force on $name" await 20 shows "$name" 8MB; done
expect 'a change with a misspelled parameter is refused' asks PATCH /config '{"postgresql": {"parameters": {"work_mem": "9MB", "work_men": "4MB"}}}' 400
expect 'the answer names it' answered '.error.message | test("work_men")'
expect 'the other value is the previous one' shows db2 8MB
waits_for_restart() { get db1 /cluster >/dev/null && answered '[.members[].pending_restart] == [true, true]'; }
expect 'the other one waits for a restart' await 20 waits_for_restart
started=$(sql db1 'SELECT pg_postmaster_start_time()')
expect 'a standby is not restarted as a primary' asks POST /restart '{"role": "primary"}' 503
expect 'it is as a replica' await 60 asks POST /restart '{"restart_pending": true, "role": "replica", "timeout": 60}' 200
expect 'and runs again when that is answered' [ "$(sql db1 'SELECT pg_postmaster_start_time()')" != "$started" ]
expect 'both are not set any more' asks PATCH /config '{"postgresql": {"parameters": {"work_mem": null, "superuser_reserved_connections": null}}}' 200
expect 'and not told either' answered '.postgresql.parameters == {}'
expect 'a pause, as patronictl asks for it' asks PATCH /config '{"pause": true}' 200
is_paused() { get db1 /config >/dev/null && answered .pause; }
expect 'is a part of the configuration' await 5 is_paused
must 'and ends' asks PATCH /config '{"pause": null}' 200
at=$(date -u -d tomorrow +%FT%T+00:00)
expect 'a switchover for tomorrow' await 20 asks POST /switchover "{\"leader\": \"db2\", \"candidate\": \"db1\", \"scheduled_at\": \"$at\"}" 202
is_planned() { get db1 /cluster >/dev/null && answered '.scheduled_switchover.to == "db1"'; }
expect 'is shown' await 5 is_planned
expect 'it is no restart that could be called off' asks DELETE /restart '' 404
expect 'and leaves no room for one' asks POST /restart "{\"schedule\": \"$at\"}" 409
must 'it is called off' asks DELETE /switchover '' 200
expect 'and then there is none' await 5 asks DELETE /switchover '' 404
must 'the restarted one confirms commits again' await 30 whole 1

# The lease decides, not what was last heard: an agent that is stopped cannot say that it still holds it.
agent=$(agent_of db2)
kill -STOP "$agent"
must 'the agent is stopped: no primary' await 10 says db2 /primary 503
expect 'and it is not alive' says db2 /liveness 503
must 'another takes over' await 30 primary_is db1
kill -CONT "$agent"
expect 'a failover calls somebody' await 20 grep -q '^trigger .*/primary_changed/3 ' "$work/log/pager"
exit "$failed"
