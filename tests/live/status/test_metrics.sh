#!/usr/bin/env bash
# Each metric that measures something outside pgmesh is compared with PostgreSQL, the kernel, openssl, or the test's own clock
# and counts, while it is not zero. Every other metric of docs/reference/metrics.md must be in the table of exceptions.
# LIMIT: 400
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../archive.sh"
. "$(dirname "$0")/../drivers.sh"
. "$(dirname "$0")/../lib/numbers.sh"
live_begin metrics

# Each row: the stage | the metric and a label | who is asked | the tolerance | the command that prints the truth
# "port" is the file of the local port. "rate" before a member compares the growth in a second. A label is given by its value.
table() { sed -E '/^$/d; s/ +[|] +/|/g'; }
readarray -t rows < <(table <<'ROWS'
steady   | pgmesh_members                              | db1       | 0     | echo ${#MEMBERS[@]}
steady   | pgmesh_lease_seconds                        | db2       | 0     | echo $lease
steady   | pgmesh_lease_left_seconds                   | db1       | 0     | echo $((lease / 2)) $lease
steady   | pgmesh_lease_grants                         | db1       | 0     | running_voters
steady   | pgmesh_sync_standbys                        | db2       | 0     | synchronous_standbys
steady   | pgmesh_sync_needed                          | db2       | 0     | sql db1 "SELECT substring(current_setting('synchronous_standby_names'), '(\d+) *\(')"
steady   | pgmesh_commit_sites                         | db1       | 0     | echo $((1 + $(synchronous_standbys)))
steady   | pgmesh_commit_sites_wanted                  | db1       | 0     | echo $sites
steady   | pg_connections                              | db1       | 1     | sql db1 "SELECT count(*) FROM pg_stat_activity WHERE backend_type = 'client backend'"
steady   | pg_connections_max                          | db1       | 0     | sql db1 'SHOW max_connections'
steady   | patroni_postgres_server_version             | db2       | 0     | sql db2 'SHOW server_version_num'
steady   | patroni_postmaster_start_time               | db2       | 0.001 | sql db2 'SELECT extract(epoch FROM pg_postmaster_start_time())'
steady   | patroni_dcs_last_seen                       | db2       | 1.5   | now
steady   | pgmesh_postgres_certificate_end_seconds     | db1       | 0     | date +%s -d "$(openssl x509 -noout -enddate -in "$work/db.crt" | cut -d= -f2)"
steady   | pgmesh_certificate_end_seconds wit1         | db1       | 1     | echo $((${at[renewing]%.*} + 900 * 86400)) $((${at[renewed]%.*} + 900 * 86400))
steady   | pgmesh_archive_waiting_files                | db1       | 0     | unarchived 'count(*)'
steady   | pgmesh_archive_waiting_bytes                | db1       | 0     | unarchived 'sum(w.size)'
steady   | pgmesh_archive_kept_bytes                   | db1       | 0     | sql db2 "SELECT pg_size_bytes(current_setting('max_slot_wal_keep_size'))"
steady   | pgmesh_slot_wal_bytes                       | db1       | 50000 | sql db1 "SELECT pg_current_wal_lsn() - restart_lsn FROM pg_replication_slots WHERE slot_name = 'forgotten'"
steady   | pgmesh_port_max_connections                 | port      | 0     | echo $port_limit
steady   | pgmesh_port_connections                     | port      | 0     | port_sockets
steady   | pgmesh_port_accepted_total                  | port      | 0     | echo $((port_limit + $(grep -c FATAL "$work/log/full.txt")))
steady   | pgmesh_port_refused_full_total              | port      | 0     | grep -c FATAL "$work/log/full.txt"
steady   | pgmesh_hosts connected                      | db1       | 0     | echo ${#HOST_AGENT[@]}
aged     | pgmesh_relay_lost_hosts wit1                | db1       | 0     | echo 1
aged     | pgmesh_archive_waiting_seconds              | db1       | 2     | unarchived 'extract(epoch FROM now() - min(s.modification))'
aged     | pgmesh_backup_age_seconds nightly           | db2       | 2     | between "$(date -r "$work/db1/backup" +%s.%N)" "$(now)"; between ${at[backed_up]} "$(now)"

down     | failover_health_check_failures_total        | rate db2  | 0.4   | echo 2 # The primary is gone, and the standby does not stream.
down     | pgmesh_http_unanswered_total                | rate wit1 | 0.4   | echo 1
down     | pgmesh_heartbeat_age_seconds db1            | db2       | 1     | between ${at[cut]} "$(now)"; between $((${at[cutting]%.*} - lease)) "$(now)"
down     | pgmesh_voters                               | db2       | 0     | echo ${#voters[@]}
down     | pgmesh_votes                                | db2       | 0     | running_voters
down     | pgmesh_port_freshness_unknown_seconds       | port      | 3     | between $((${at[cut]%.*} + 3)) "$(now)"; between ${at[cutting]} "$(now)"
down     | pgmesh_port_waiting                         | port      | 0     | echo 1

replaced | failover_total                              | db2       | 0     | echo $(($(timeline db2) - 1))
replaced | pgmesh_unplanned_changes_total              | db2       | 0     | echo $(($(timeline db2) - 1))
replaced | patroni_postgres_timeline                   | db2       | 0     | timeline db2
replaced | pg_failover_time_count                      | db2       | 0     | echo 1
replaced | pg_failover_time_sum                        | db2       | 0.5   | between ${at[returning]} "$(promoted_at)"; between ${at[cutting]} ${at[ready]}
replaced | pgmesh_outage_seconds_count                 | db2       | 0     | echo 1
replaced | pgmesh_outage_seconds_sum                   | db2       | 0.5   | between ${at[cut]} "$(promoted_at)"; between $((${at[cutting]%.*} - lease)) ${at[measured]}
replaced | pgmesh_port_last_outage_seconds             | port      | 0.5   | between ${at[dialed]} "$(promoted_at)"; between ${at[cutting]} ${at[ready]}
replaced | pgmesh_port_refused_unavailable_total       | port      | 0     | grep -c FATAL "$work/log/client.txt"
replaced | pgmesh_port_resets_total                    | port      | 0     | echo $((port_limit - 1))

back     | failover_recoveries_total                   | db2       | 0     | echo $((recoveries + 1)) $((recoveries + 3))
switched | pgmesh_handovers_total                      | db2       | 0     | echo $(($(timeline db1) - 2))
switched | pgmesh_http_requests_total                  | db2       | 0     | requests '$2 > 0'
switched | pgmesh_http_connections_total               | db2       | 0     | requests '$3 > 0'
switched | pgmesh_http_refused_total path              | db2       | 0     | requests '$2 == 404'
switched | pgmesh_http_refused_total token             | db2       | 0     | requests '$2 == 401'
switched | pgmesh_http_orders_total                    | db2       | 0     | echo 2 "$(requests '$1 == "POST" && $2 != 401')"
switched | pgmesh_http_orders_failed_total             | db2       | 0     | echo 1 "$(requests '$1 == "POST" && $2 != 401 && $2 != 200')"
switched | pgmesh_webhooks_sent_total                  | db2       | 0     | notifications 202
switched | pgmesh_webhooks_failed_total refused        | db2       | 0     | notifications 404

paused   | patroni_xlog_received_location              | db2       | 20000 | sql db2 "SELECT pg_last_wal_receive_lsn() - '0/0'"
paused   | patroni_xlog_replayed_location              | db2       | 0     | sql db2 "SELECT pg_last_wal_replay_lsn() - '0/0'"
paused   | patroni_xlog_replayed_timestamp             | db2       | 0.001 | sql db2 'SELECT extract(epoch FROM pg_last_xact_replay_timestamp())'
behind   | patroni_xlog_location                       | db1       | 20000 | sql db1 "SELECT pg_current_wal_flush_lsn() - '0/0'"
behind   | pgmesh_bytes_at_risk                        | db1       | 20000 | not_received
behind   | pgmesh_replication_lag_bytes db2            | db1       | 20000 | not_received
ROWS
)

# Each row: a regular expression for "NAME: MEANING" | the test that compares the metric, or the reason why none does
readarray -t exceptions < <(table <<'ROWS'
^pg_replication_lag:                                  | tests/live/status/test_lag.sh
^pgmesh_standby_delay_seconds:                        | tests/live/status/test_lag.sh
^pgmesh_postgres_xid_age:                             | tests/live/status/test_hazards.sh
^pgmesh_archived_until_seconds:                       | tests/live/archive/test_archive_age.sh
^pgmesh_scrub_completed_seconds:                      | tests/live/health/test_scrub.sh
^pgmesh_witness_log_.*_(bytes|seconds):               | tests/live/witness/test_stand_in.sh
^pgmesh_cache_warm_ratio:                             | tests/live/health/test_warm.sh
^pgmesh_restore_test_(age|duration)_seconds:          | tests/live/backup/test_backup_proven.sh
^pgmesh_http_certificate_end_seconds:                 | tests/cli/http.sh
^pgmesh_http_joins_total:                             | tests/cli/invite.sh
: (Whether|1 while|Always 0)|; 1 for the current      | It is a boolean.
^patroni_(master|quorum_standby):                     | It is another name of a boolean.
^pgmesh_build_info:                                   | It is always 1.
^pgmesh_(guard_late|loop_late|store_save)_seconds:    | It times a step inside pgmesh.
^pgmesh_(flush|failover_phase)_seconds:               | It times a step inside pgmesh.
^pgmesh_(frames_.*|links_rebuilt|votes_refused)_total | It counts events on encrypted links, which only members can read.
^pgmesh_round_trip_seconds:                           | A known delay needs netem, which not every kernel has.
^pgmesh_goal_failures_total:                          | Only the agent knows how often it has tried.
^pgmesh_term:                                         | Only members know of elections that failed, and each uses up a term.
ROWS
)

# ---- no metric is forgotten ----

documented() { # prints "NAME: MEANING"
    awk -F ' *[|] *' '/^[|] `/ { for (i = split($2, names, /[`, ]+/); i > 0; i--) if (names[i] != "") print names[i] ": " $(NF - 1) }' \
        "$LIVE_ROOT/docs/reference/metrics.md"
}
has_exception() { # "NAME: MEANING"
    local row why
    for row in "${exceptions[@]}"; do
        why=${row##*|}
        [[ $1 =~ ${row%|*} ]] || continue
        [[ $why != tests/* ]] || grep -qw "${1%%:*}" "$LIVE_ROOT/$why" || continue
        return 0
    done
    return 1
}
all_are_covered() {
    local line n=0 missing=0
    while read -r line; do
        n=$((n + 1))
        [[ ${rows[*]} =~ [|]${line%%:*}(_sum)?[\ |] ]] || has_exception "$line" || { say "not covered: $line"; missing=1; }
    done < <(documented)
    [ "$n" -gt "${#rows[@]}" ] && [ "$missing" = 0 ]
}
expect 'every documented metric is compared, or is an exception' all_are_covered

# ---- the sources ----

declare -A at=()
now() { echo "$EPOCHREALTIME"; }
mark() { at[$1]=$EPOCHREALTIME; }
between() { awk -v from="$1" -v to="$2" 'BEGIN { printf "%.3f ", to - from }'; }
running_voters() {
    local name n=0
    for name in "${voters[@]}"; do [ -z "${PID[$name]:-}" ] || n=$((n + 1)); done
    echo "$n"
}
synchronous_standbys() { sql db1 "SELECT count(*) FROM pg_stat_replication WHERE sync_state IN ('sync', 'quorum')"; }
unarchived() { sql db1 "SELECT $1 FROM pg_ls_archive_statusdir() s JOIN pg_ls_waldir() w ON s.name = w.name || '.ready'"; } # aggregate
timeline() { sql "$1" "SELECT ('x' || left(pg_walfile_name(pg_current_wal_lsn()), 8))::bit(32)::int"; } # primary
promoted_at() { date -r "$work/db2/data/pg_wal/00000002.history" +%s.%N; }
not_received() { sql db1 "SELECT pg_current_wal_flush_lsn() - '$(sql db2 'SELECT pg_last_wal_receive_lsn()')'"; }
port_sockets() { in_net app ss -Htn state established dst 127.0.0.1:5432 | wc -l; }
requests() { awk "$1 { n++ } END { print n + 0 }" "$work/log/requests-db2.txt"; } # condition on the method, the status and new connections
# A notification that was answered too late is sent again, so the receiver knows only bounds.
notifications() { grep " $1 open=" "$work/log/pager" | awk '!seen[$0]++ { n++ } END { print n + 0, NR }'; } # status

# ---- what pgmesh says ----

get() { # member, path, options of curl
    in_net "$1" curl -s -m 90 -w '%{stderr}%{method} %{http_code} %{num_connects}\n' "${@:3}" "http://${ADDRESS[$1]}:8008$2" \
        2>>"$work/log/requests-$1.txt"
}
metric() { # member or "port", name, [value of a label]
    if [ "$1" = port ]; then cat "$work/mesh/app/state/port.prom"; else get "$1" /metrics; fi | series "$2" "${3:+=\"$3\"}"
}
growth() { # member, name
    local first began
    first=$(metric "$@") && began=$EPOCHREALTIME && sleep 3 &&
        awk -v first="$first" -v last="$(metric "$@")" -v s="$(between "$began" "$(now)")" 'BEGIN { print (last - first) / s }'
}
reaches() { awk -v n="$(metric "${@:2}")" -v least="$1" 'BEGIN { exit !(n >= least) }'; } # number, member, name, [label]
holds() { await 20 agrees "$@" || { say "$(tail -n 1 "$work/log/numbers.txt")" && false; }; }
compare() { # stage
    local row stage name asked tolerance truth reading
    for row in "${rows[@]}"; do
        IFS='|' read -r stage name asked tolerance truth <<<"$row"
        [ "$stage" = "$1" ] || continue
        reading="metric $asked"
        [[ $asked != rate* ]] || reading="growth ${asked#rate }"
        expect "$stage: $name agrees with its source" holds "$tolerance" "$truth" "$reading $name"
    done
}

# ---- the cluster ----

lease=2 sites=2 port_limit=4 voters=(db1 db2 wit1)
member db1 database fra
member db2 database ams
member wit1 witness lux
member app observer - "local_port=5432,local_port_listen=127.0.0.1,local_port_wait=2s,local_port_max_connections=$port_limit"
for name in "${voters[@]}"; do EXTRA[$name]="http_listen=${ADDRESS[$name]}:8008"; done
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=db -days 200 -keyout "$work/db.key" -out "$work/db.crt" 2>/dev/null
chown postgres: "$work/db.key"
live_cluster --sites "$sites" --set "lease=${lease}s" --set initdb_options=--wal-segsize=16 --set pg.max_wal_size=32MB --set pg.min_wal_size=32MB \
    --set pg.max_slot_wal_keep_size=3GB --set pg.archive_mode=on --set "pg.archive_command=test ! -e $work/no-archive" \
    --set pg.ssl=on --set "pg.ssl_cert_file=$work/db.crt" --set "pg.ssl_key_file=$work/db.key"
start_relay wit1
begin_with_db1 1

"$LIVE_BIN/pgmesh-http" --make-token otto:operator >"$work/token"
token=$(sed -n '2s/ *//p' "$work/token")
sed -n '4s/ *//p' "$work/token" | install -m 600 /dev/stdin "$work/tokens"
# The receiver accepts the first address, and refuses the second.
printf 'pagerduty http://127.0.0.1:9911/%s/enqueue 0123456789abcdef0123456789abcdef\n' v2 v1 | install -m 600 /dev/stdin "$work/webhooks"
printf '%s\n' "http_tokens = $work/tokens" "http_operator_key = $work/mesh/operator/operator.key" "webhooks = $work/webhooks" \
    >>"$work/mesh/db2/node.conf"
run_in_background db2 pager.txt "$LIVE_ROOT/tests/http/pager.py" 9911 "$work/log/pager"
for name in "${voters[@]}"; do http_start "$name"; done
order() { await 30 logged order.txt pgmesh_as db2 "$@"; }
post() { get db2 "$1" -f -o "$work/log/answer.json" -H "Authorization: Bearer ${3:-$token}" -d "$2"; } # path, body, [token]
switch_to_db1() { post /switchover '{"candidate": "db1"}'; }
through_port=(psql -XAt 'host=127.0.0.1 user=app dbname=app sslmode=disable')

# ---- a primary with a backup, a failing archive, a forgotten slot and a full port ----

must 'a backup is scheduled' order backup schedule nightly --every 1d --now --command "touch $work/db1/backup"
touch "$work/no-archive"
sql db1 "SELECT pg_create_physical_replication_slot('forgotten', true)" >/dev/null
for _ in 1 2 3; do segment db1 >/dev/null; done
mark renewing
must 'a certificate is renewed' order member renew wit1 --root-key "$work/mesh/root.key" --days 900
mark renewed
must 'the backup has ended' await 30 eval '[ "$(field db1 ".backup.schedules[0].last_run.state")" = succeeded ]'
mark backed_up
must 'the relay hands out a token' await 30 fetch_join_token lux
# The hosts share the network of the port, whose sessions make them count as connected.
for name in web1 web2; do
    join_host "$name"
    run_in_background app "$name.log" "$LIVE_BIN/pgmesh-hosts" --config "$work/hosts/$name/host.conf"
    HOST_AGENT[$name]=$!
done
for _ in $(seq "$port_limit"); do run_in_background app sessions.txt "${through_port[@]}" -c 'SELECT pg_sleep(3600)'; done
sessions="FROM pg_stat_activity WHERE usename = 'app'"
must 'the port is full' await 30 eval '[ "$(sql db1 "SELECT count(*) $sessions")" = "$port_limit" ]'
for _ in 1 2; do in_net app timeout 60 "${through_port[@]}" -c '' 2>>"$work/log/full.txt" || :; done
sql db1 "SELECT pg_terminate_backend(min(pid)) $sessions" >/dev/null
compare steady

kill -KILL "${HOST_AGENT[web1]}"
# An age must be well above its tolerance, or a wrong one would pass.
must 'the backup and the unarchived WAL have aged' await 30 eval '[ "$EPOCHSECONDS" -gt $((${at[backed_up]%.*} + 8)) ]'
compare aged
rm "$work/no-archive"
sql db1 "SELECT pg_drop_replication_slot('forgotten')" >/dev/null

# ---- the primary is lost, and the outage lasts until the test brings the witness back ----

must 'the cluster is whole' await 30 whole 1
mark cutting
kill -KILL "${PID[wit1]}"
unset 'PID[wit1]'
unplug db1
mark cut
crash db1
run_in_background app client.txt bash -c 'for _ in {1..200}; do "$@" && break; done' - "${through_port[@]}" -c "SELECT 'answered'"
must 'a client waits at the port' await 30 reaches 1 port pgmesh_port_waiting
mark dialed
must 'and is refused' await 30 grep -qs FATAL "$work/log/client.txt"
must 'the port has lost its news' await 30 reaches 1 port pgmesh_port_freshness_unknown_seconds
compare down
mark returning
start wit1
must 'the standby takes over' await 60 primary_is db2
must 'the client is answered' await 30 grep -qx answered "$work/log/client.txt"
mark ready
must 'the outage is measured' await 30 reaches 1 db2 pgmesh_outage_seconds_count
mark measured
compare replaced

# A busy machine may make a server look unhealthy for a moment, so the row allows two more recoveries than the test causes.
must 'the new primary is healthy' await 30 reaches 1 db2 failover_primary_healthy
recoveries=$(metric db2 failover_recoveries_total)
expect 'a switchover to the lost server is refused' not switch_to_db1
plug db1
start db1
http_start db1
must 'the former primary is a standby' await 90 settled 1
compare back
must 'a switchover is ordered over HTTP' await 30 eval 'primary_is db1 || switch_to_db1'
must 'the cluster is whole again' await 60 whole 1
post /pause '{}' wrong || :
get db2 '/nothing[1-3]' >/dev/null
compare switched

# ---- an asynchronous standby that replays nothing, and then one that receives nothing ----

must 'commits no longer wait' order durability async
fill() { sql db1 "SELECT pg_logical_emit_message(true, '', repeat('x', 1000000))" >/dev/null; }
must 'no standby is synchronous' await 30 eval '[ "$(synchronous_standbys)" = 0 ]'
sql db2 'SELECT pg_wal_replay_pause()' >/dev/null
must 'replay is paused' await 30 eval '[ "$(sql db2 "SELECT pg_get_wal_replay_pause_state()")" = paused ]'
fill
has_backlog() { [ "$(sql db2 'SELECT pg_last_wal_receive_lsn() - pg_last_wal_replay_lsn() > 1000000')" = t ]; }
must 'the standby has received more than it has replayed' await 30 has_backlog
compare paused
await 10 sql db2 'SELECT pg_wal_replay_resume()' >/dev/null
in_net db2 iptables -A INPUT -p tcp --sport 5432 -j DROP
fill
compare behind
