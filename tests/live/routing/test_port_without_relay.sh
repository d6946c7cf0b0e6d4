#!/usr/bin/env bash
# A local port loses its relay, its agent, the members and its key in turn. It stays usable while anybody confirms the primary,
# and never gives a writer a standby. Every session uses TLS.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../drivers.sh"
live_begin port_without_relay
member db1 database fra
member db2 database ams
member wit1 witness lux
member web host lux
live_network
unset 'MEMBERS[-1]'
live_init
start_all
start_relay wit1
relay=$!
begin_with_db1 1
make_ledger db1

query() { in_net web timeout 40 psql -XAtq "host=127.0.0.1 user=app dbname=app sslmode=${2:-require}" -c "$1" 2>&1; } # statement, [sslmode]
reaches() { [ "$(query 'SELECT host(inet_server_addr()), pg_is_in_recovery()')" = "${ADDRESS[$1]}|f" ]; }            # server
is_refused() { not query 'SELECT 1' >/dev/null && grep -qF "$1" <<<"$(query 'SELECT 1' prefer)"; }                    # reason
ask_host() { "$LIVE_BIN/pgmesh" status --control "$work/hosts/web/state/control.sock" "$@" 2>/dev/null || :; }
has_news_from() { [ "$(ask_host --output json | jq -r .host.news_from)" = "$1" ]; } # relay, members or null
has_metric() { grep -qx "pgmesh_port_has_news{cluster=\"live\"} $1" "$work/hosts/web/state/port.prom"; }
end_process() { kill "-${2:-TERM}" "$1" && await 20 not kill -0 "$1" 2>/dev/null; } # pid, [signal]
is_connected() { [ "$(sql "$(primary)" "SELECT count(*) FROM pg_stat_activity WHERE application_name = '$1' AND state = 'active'")" = 1 ]; }
block_members() { in_net web iptables "$1" OUTPUT -p udp -j DROP; }                 # -A or -D
switch_to() {                                                                       # server
    must "the primary moves to $1" await 30 logged "switchover-$1.txt" pgmesh_as wit1 switchover --to "$1"
    must 'and the former one is a standby again' await 60 whole 1
}

must 'the relay hands out a token' await 30 fetch_join_token lux
must 'the host joins' join_host web --local-port 5432 --set local_port_wait=2s
start_host web
must 'its port leads to the primary' await 30 reaches db1
expect 'a switchover on the host is refused' not logged on-host.txt \
    "$LIVE_BIN/pgmesh" switchover --to db2 --control "$work/hosts/web/state/control.sock"
expect 'and the hint says where to run it' grep -q 'Run this command on a member' "$work/log/on-host.txt"

# ---- a host leaves, and a host vanishes ------------------------------------------------------------------------------------

counts_hosts() { [ "$(field db1 '[.hosts[].up] | add // 0')" = "$1" ]; }
must 'the relay counts the host' await 20 counts_hosts 1
end_process "${HOST_AGENT[web]}"
expect 'a host that stops is forgotten at once' eval 'not grep -qw web <<<"$(pgmesh_as wit1 hosts 2>&1)"'
must 'and is no longer counted' await 20 counts_hosts 0
join_host other
run_in_background web other.log "$LIVE_BIN/pgmesh-hosts" --config "$work/hosts/other/host.conf"
other=$!
# The relay lists a host a moment before it counts it, and only a counted host is missed.
must 'another host is counted' await 20 counts_hosts 1
end_process "$other" KILL
expect 'status names the host that crashed, and not the one that said goodbye' await 20 says \
    '1 application host has vanished from the relay on wit1: other' pgmesh_as db1 status
expect 'and so does ready' says 'vanished from the relay on wit1: other' pgmesh_as db1 ready
start_host web
must 'the first host is back' await 20 eval 'has_news_from relay && counts_hosts 1'
run_in_background web slow.txt psql -XAt 'host=127.0.0.1 user=app dbname=app application_name=slow' -c 'SELECT pg_sleep(600)'
await 20 is_connected slow
switch_to db2
expect 'a switchover says whom it waited for' grep -q 'waited for the applications on web' "$work/log/switchover-db2.txt"
switch_to db1

# ---- no relay ------------------------------------------------------------------------------------------------------------

end_process "$relay"
expect 'without a relay, the members are the source of news' await 20 has_news_from members
expect 'and the port stays usable' reaches db1
expect 'status names the silent relay' await 20 says 'the relay on wit1 is silent' pgmesh_as db1 status
expect 'and so does ready' says 'the relay on wit1 is silent' pgmesh_as db1 ready
switch_to db2
expect 'and so does a switchover' grep -q 'the relay on wit1 is silent' "$work/log/switchover-db2.txt"
expect 'the port follows a switchover without a relay' await 10 reaches db2

# ---- no agent ------------------------------------------------------------------------------------------------------------

end_process "${HOST_AGENT[web]}" KILL
expect 'without an agent, the primary itself confirms new sessions' reaches db2
switch_to db1
expect 'a former primary gets no writer' is_refused 'server "db2" is no longer the primary'
start_host web
expect 'an agent that starts without a relay finds the new primary' await 20 reaches db1

# ---- nobody answers ------------------------------------------------------------------------------------------------------

run_in_background web open.txt psql -XAt 'host=127.0.0.1 user=app dbname=app application_name=open' -c 'SELECT pg_sleep(600)'
session=$!
await 20 is_connected open
block_members -A
must 'the host has no news' await 20 has_news_from null
expect 'the metrics say so' await 10 has_metric 0
expect 'a server that nobody confirms gets no new writer' is_refused 'neither a relay nor a member confirms that server "db1"'
expect 'an open session goes on' kill -0 "$session"
kill "$session"

# ---- the relay returns with a new key --------------------------------------------------------------------------------------

former=$JOIN_TOKEN
rm "$work/mesh/wit1/state/relay.key"
start_relay wit1
relay=$!
must 'the token changes' await 30 eval 'fetch_join_token lux && [ "$JOIN_TOKEN" != "$former" ]'
must 'the host joins again' join_host web
kill -HUP "${HOST_AGENT[web]}"
expect 'it finds the relay by the token, although its roster is older' await 30 has_news_from relay
expect 'the relay alone is enough for the port' await 10 reaches db1
expect 'the metrics say so' await 10 has_metric 1
block_members -D
end_process "$relay"
rm "$work/mesh/wit1/state/relay.key"
start_relay wit1
relay=$!
expect 'a host that reaches the members learns of a new key by itself' await 40 eval \
    'has_news_from relay && cmp -s <(grep " relay " "$work/mesh/wit1/state/roster") <(grep " relay " "$work/hosts/web/state/roster")'

# ---- no key --------------------------------------------------------------------------------------------------------------

must 'the site key is revoked' logged revoke.txt pgmesh_as db1 hosts key --site lux --new --revoke-former
expect 'neither relay nor members tell the host anything' await 20 has_news_from null
expect 'its port works while the primary stays' reaches db1
switch_to db2
expect 'and then leads to no standby' is_refused 'server "db1" is no longer the primary'

# ---- the cluster is removed from the host, and joined again ----------------------------------------------------------------

must 'there is a new token' fetch_join_token lux
forwarder=$(port_field web pid)
rm -r "$work/hosts/web"
mkdir "$work/web"
must 'the host joins afresh' join_host web --local-port 5432 --set "local_port_listen=localhost,$work/web"
expect 'it is warned that a Unix socket has no TLS' grep -q 'without TLS' "$work/log/join.txt"
kill -HUP "${HOST_AGENT[web]}"
expect 'the former forwarder ends' await 8 not kill -0 "$forwarder" 2>/dev/null
expect 'and the port leads to the primary again' await 30 reaches db2
expect 'the log warns of the socket too' grep -q port_unencrypted "$work/log/web.log"
