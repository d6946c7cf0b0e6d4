#!/usr/bin/env bash
# Twenty application hosts with PgBouncer that are no members: two relays tell them of a switchover that fails no transaction, of a failover, and of what they
# missed while their site was cut off; one relay hangs, then the other one dies. PostgreSQL has no session more for them.
# DEEP
# LIMIT: 300
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../pooler.sh"
export POOLER_ROUTES=1
live_begin hosts
command -v pgbouncer >/dev/null || { echo 'ok hosts # SKIP there is no pgbouncer (packaging/install-deps.sh test)'; exit 0; }

member db1 database fra
member db2 database ams
member db3 database ams
member wit1 witness lux
member wit2 witness fra
MESH=("${MEMBERS[@]}")
for i in {1..10}; do member "f$i" host fra; done
for i in {1..10}; do member "a$i" host ams; done
ALL=("${MEMBERS[@]:${#MESH[@]}}")
WRITING=(f1 a1 a2)
live_network
MEMBERS=("${MESH[@]}") # the others are in no file of the cluster
mkdir "$work/hosts"
declare -A RELAY=()

relay_start() { # witness
    on_host "$1" "$LIVE_BIN/pgmesh-hosts" --relay --config "$work/mesh/$1/node.conf" </dev/null >>"$work/log/relay-$1.log" 2>&1 &
    RELAY[$1]=$!
    disown
}
host_start() { # host...: by the line of its site, as cloud-init would
    local name options site
    for name in "$@"; do
        site=${SITE[$name]}
        options=(--set "member=$name" --out "$work/hosts/$name" --set 'route_pgbouncer=host=127.0.0.1 port=6432 user=pgmesh_route dbname=pgbouncer'
            --set "route_pgbouncer_file=$(POOLER_AT=$name pooler_folder)/pgmesh.ini" --set route_pgbouncer_databases=app)
        "$LIVE_BIN/pgmesh" hosts join "${LINE[$site]}" "${options[@]}" >>"$work/log/join.txt" 2>&1 || return 1
        install -m 600 <(echo '*:*:pgbouncer:pgmesh_route:route') "$work/hosts/$name/pg.pass"
        on_host "$name" "$LIVE_BIN/pgmesh-hosts" --config "$work/hosts/$name/host.conf" </dev/null >>"$work/log/$name.log" 2>&1 &
        WRITER_PIDS+=($!)
        disown
    done
}
line_of() { pgmesh_as db1 hosts key --site "$1" 2>>"$work/log/key.txt" | sed -n 's/.*\(pgmh1-[^ ]*\).*/\1/p'; } # site
has_relays() { [ "$(grep -cs ' relay ' "$work/mesh/db1/state/roster")" = 2 ]; }
lead_to() { # member, host...: the file of each
    local name
    for name in "${@:2}"; do grep -qsF "host=${ADDRESS[$1]} " "$work/hosts/$name/state/primary.conninfo" || return 1; done
}
follow() { lead_to "$(primary)" "$@"; } # host...
seen() { field db1 "[.hosts[] | $1] | add"; } # jq expression for each site
counted() { [ "$(seen .up)" = "$1" ] && [ "$(seen .poolers)" = "$1" ]; } # hosts
# pgmesh's own sessions that are there to stay; others come and go.
sessions() { sql "$(primary)" "SELECT count(*) FROM pg_stat_activity WHERE usename <> 'app' AND backend_type IN ('client backend', 'walsender') AND backend_start < now() - interval '4 s'"; }
has_sessions() { [ "$(sessions)" = "$1" ]; }
from_hosts() { # sessions that are none of the applications'
    sql "$(primary)" "SELECT count(*) FROM pg_stat_activity WHERE usename <> 'app' AND client_addr IN ($(printf "'%s'," "${ADDRESS[@]}" | sed 's/,$//')) AND client_addr NOT IN ($(for name in "${MESH[@]}"; do printf "'%s'," "${ADDRESS[$name]}"; done | sed 's/,$//'))"
}

live_init
start_all
begin_with_db1 2
must 'the application makes its table' make_ledger "$(primary)"
relay_start wit1
relay_start wit2
must 'both relays are in the roster' await 20 has_relays
declare -A LINE=([fra]=$(line_of fra) [ams]=$(line_of ams))
must 'each site has a line by which its hosts join' test -n "${LINE[fra]}" -a -n "${LINE[ams]}"

# ---- 2 hosts, then 20 ------------------------------------------------------------------------------------------------------

for name in "${ALL[@]}"; do POOLER_AT=$name pooler_prepare; done
must 'two hosts join' host_start f1 f2
must 'they know the primary' await 20 follow f1 f2
before=5 # The agent has three sessions, and each standby has one.
must 'those sessions are old enough to be counted' await 30 has_sessions "$before"
must 'eighteen more join' host_start "${ALL[@]:2}" # f1 and f2 are the first ones
must 'all know the primary' await 30 follow "${ALL[@]}"
expect "PostgreSQL has the same $before sessions of ours with 20 hosts as with 2" await 20 has_sessions "$before"
expect 'and none from any of the hosts' test "$(from_hosts)" = 0
asks_host() { "$LIVE_BIN/pgmesh" where --control "$work/hosts/$1/state/control.sock" "${@:2}" 2>/dev/null; } # host, options
expect '"pgmesh where" works on a host' test "$(asks_host a7 --format host)" = "${ADDRESS[$(primary)]}"

# ---- planned ----------------------------------------------------------------------------------------------------------------

start_poolers() { local name; for name in "${ALL[@]}"; do POOLER_AT=$name pooler_start >/dev/null || return 1; done; }
poolers_lead_to() { # member
    local name
    for name in "${ALL[@]}"; do [ "$(POOLER_AT=$name pooled app 'SELECT inet_server_addr()')" = "${ADDRESS[$1]}" ] || return 1; done
}
must 'a PgBouncer serves on each host' start_poolers
for i in "${!WRITING[@]}"; do
    must "a writer goes through that of ${WRITING[i]}" eval 'POOLER_AT=${WRITING[i]} pooled_writer --first-id $(((i + 1) * 100000000 + 1))'
done
expect 'members see 20 hosts with their poolers, and those that are connected' await 20 eval 'counted 20 && [ "$(seen .connected)" -ge 3 ]'
for to in db2 db1; do
    must "the primary moves to $to" logged "switchover-$to.txt" pgmesh_as db1 switchover --to "$to"
    expect 'all hosts follow' await 20 follow "${ALL[@]}"
    expect 'and so do their poolers' await 20 poolers_lead_to "$to"
    for log in "${WRITER_LOGS[@]}"; do await 10 acks_after "$log" "$(clock)" || not_ok 'writes go on'; done
    must 'all stand again' await 60 settled 2
done
expect 'no writer met an error' eval '! grep "^lost\|^fail" "${WRITER_LOGS[@]}"'

# ---- the primary does not hear one host ------------------------------------------------------------------------------------------

asked() { echo "SELECT '$1';" >&7 && await "$2" grep -qsx "$1" "$work/asked.txt"; } # word, seconds: does the answer come to host a3?
names_stalled() { # by the relays of which one counts that host
    local name
    for name in wit1 wit2; do "$LIVE_BIN/pgmesh" hosts --site ams --state stalled --control "$work/mesh/$name/state/control.sock" 2>>"$work/log/hosts.txt"; done | grep -w "$1" >/dev/null
}
mkfifo "$work/questions"
PGPASSWORD=app in_net a3 "$PG_BIN/psql" -XAtq -h "${ADDRESS[db1]}" -U app -d app <"$work/questions" >"$work/asked.txt" 2>&1 &
WRITER_PIDS+=($!)
disown
exec 7>"$work/questions"
must 'an application on a3 asks the primary' asked first 20
deafen db1 a3
echo "SELECT 'second';" >&7
expect 'a host whose words the primary does not acknowledge is counted' await 20 eval '[ "$(seen .stalled)" = 1 ]'
expect 'and named' await 10 names_stalled a3
heal db1
expect 'until they arrive' await 60 eval '[ "$(seen .stalled)" = 0 ] && grep -qx second "$work/asked.txt"'
exec 7>&-

# ---- a site is cut off, and with it the primary and a relay --------------------------------------------------------------------

cut_site fra
must 'another site takes over' await 30 eval '[[ $(field db2 .primary) = db[23] ]] && [ "$(field db2 .route.primary)" = "$(field db2 .primary)" ]'
new=$(field db2 .primary)
expect 'hosts of other sites follow' await 20 lead_to "$new" "${ALL[@]:10}"
expect 'those that are cut off keep what they know' lead_to db1 "${ALL[@]:0:10}"
holds_ams_alone() { [ "$(in_net wit1 ss -Htn state established '( sport = :7410 )' | wc -l)" -le 10 ]; }
expect 'their places at the other relay become free' await 60 holds_ams_alone
uncut_site fra
expect 'and learn what they missed when the site is back' await 30 lead_to "$new" "${ALL[@]}"
must 'all stand again' await 60 settled 2

# ---- one relay hangs, then the other one dies ------------------------------------------------------------------------------------

kill -STOP "${RELAY[wit1]}"
must 'the primary moves while a relay hangs' logged switchover-hung.txt pgmesh_as db1 switchover --to db1
expect 'all hosts follow by the other one' await 20 follow "${ALL[@]}"
kill -CONT "${RELAY[wit1]}"
must 'all stand again' await 60 settled 2
linked() { [ "$("$LIVE_BIN/pgmesh" status --control "$work/hosts/$1/state/control.sock" --output json | jq '[.host.relays[] | select(.state == "up")] | length')" = 2 ]; }
expect 'hosts come back to it' await 30 linked a5
kill -KILL "${RELAY[wit2]}"
crash db1
must 'another database takes over while a relay is dead' await 30 primary_is_not db1
expect 'all hosts follow by the other one' await 20 follow "${ALL[@]}"
expect 'and so do their poolers' await 30 poolers_lead_to "$(primary)"
expect 'and each is counted once' await 20 eval '[ "$(field db2 "[.hosts[].up] | add")" = 20 ]'
relay_start wit2
start db1
must 'all stand again' await 60 whole 2
expect 'hosts come back to that relay, too' await 30 linked f5

prove
