#!/usr/bin/env bash
# Members that are known only by host name, with a real name server that falls silent and then lies. Hosts move, and
# everything starts without DNS.
# LIMIT: 240
# The script has its own resolv.conf, so that every lookup goes to the name server of the test.
if [ -z "${PGMESH_NAMES_APART:-}" ] && [ "$(id -u)" -eq 0 ]; then
    PGMESH_NAMES_APART=1 exec unshare --mount --propagation slave bash "$0" "$@"
fi
. "$(dirname "$0")/../lib.sh"
live_begin names
must 'dnsmasq is installed' test -x /usr/sbin/dnsmasq
member db1 database fra
member db2 database ams
member wit1 witness lux
member app observer lux
member dns host -
member web host -
live_network
MESH=(db1 db2 wit1)
echo "nameserver ${ADDRESS[dns]}" >"$work/resolv.conf"
echo 'hosts: files dns' >"$work/nsswitch.conf"
for file in resolv.conf nsswitch.conf; do mount --bind "$work/$file" "/etc/$file"; done

resolves() { [ "$(in_net web getent hosts "$1.mesh.test" | cut -d ' ' -f 1)" = "$2" ]; } # name, address
serve_names() { # [the one address to give for all names]
    local name
    crash dns
    in_net dns iptables -F
    for name in "${MESH[@]}"; do echo "${1:-${ADDRESS[$name]}} $name.mesh.test"; done >"$work/dns-hosts"
    mkdir -p "$work/dns"
    on_host dns env -C "$work/dns" /usr/sbin/dnsmasq --no-daemon --conf-file=/dev/null --no-resolv --no-hosts \
        --local=/test/ --addn-hosts="$work/dns-hosts" --log-queries </dev/null >"$work/log/dns.log" 2>&1 &
    disown
    await 10 resolves db1 "${1:-${ADDRESS[db1]}}"
}
move() { # name, address
    in_net "$1" ip addr del "${ADDRESS[$1]}/16" dev eth0
    in_net "$1" ip addr add "$2/16" dev eth0
    ADDRESS[$1]=$2
}
streams_from() { # standby, primary
    [ "$(sql "$2" "SELECT host(client_addr) FROM pg_stat_replication WHERE state = 'streaming'")" = "${ADDRESS[$1]}" ] &&
        [[ $(sql "$1" 'SHOW primary_conninfo') == *" host='${ADDRESS[$2]}' "* ]]
}
query() { in_net web timeout "$2" psql -XAtq "host=$1 user=app dbname=app" -c 'SELECT host(inet_server_addr())' 2>/dev/null; } # host, seconds
port_leads_to() { [ "$(query 127.0.0.1 3)" = "${ADDRESS[$1]}" ]; }
start_relay() {
    on_host wit1 "$LIVE_BIN/pgmesh-hosts" --relay --config "$work/mesh/wit1/node.conf" </dev/null >>"$work/log/relay.log" 2>&1 &
    disown
}
start_web() {
    on_host web env -C "$work/web" "$LIVE_BIN/pgmesh-hosts" --config "$work/web/host.conf" </dev/null >>"$work/log/web.log" 2>&1 &
    disown
}
web_reached_relay() { grep -qsF " wit1.mesh.test - ${ADDRESS[wit1]} " "$work/web/state/addresses"; }
web_hears_relay() { [ "$(field db1 '[.hosts[].up] | add')" = 1 ]; }

must 'the name server answers' serve_names
specs=()
for name in "${MESH[@]}"; do
    spec=$(spec_of "$name")
    specs+=(--member "${spec/"${ADDRESS[$name]}:7400"/$name.mesh.test}")
    install -d -o postgres "$work/$name"
done
init=(in_net db1 "$LIVE_BIN/pgmesh" init --open-root-key --cluster live "${specs[@]}")
logged typo.txt "${init[@]}" --out "$work/typo" --member wit2,witness,par,typo.mesh.test
expect 'init warns of a name that does not exist' grep -q 'could not resolve host name "typo.mesh.test"' "$work/log/typo.txt"
must 'init takes host names' logged init.txt "${init[@]}" --out "$work/mesh"
start "${MESH[@]}"
must 'the cluster comes up' await 60 whole 1
start_relay
must 'db1 is the primary' primary_is db1
must 'the application makes its table' make_ledger db1
expect 'the standby connects to an IP address' await 20 streams_from db2 db1
expect 'pg_hba has the IP addresses' grep -qF " ${ADDRESS[db2]}/32 " "$work/db1/data/pgmesh_hba.conf"
expect 'and no name' not grep -qF mesh.test "$work"/db[12]/data/pgmesh_hba.conf

must 'the relay is known by its name' await 20 grep -qs ' relay 3 wit1.mesh.test:7410 ' "$work/mesh/db1/state/roster"
token=$(pgmesh_as db1 hosts key --site lux 2>"$work/log/key.txt" | sed -n 's/.*\(pgmh1-[^ ]*\).*/\1/p')
must 'an application host joins' logged join.txt in_net web "$LIVE_BIN/pgmesh" hosts join "$token" --out "$work/web" \
    --set member=web --local-port 5432
start_web
expect 'its port leads to the primary' await 30 port_leads_to db1
must 'it stores the addresses' await 20 eval 'web_reached_relay && grep -qF "${ADDRESS[db1]}" "$work/web/state/addresses"'

# ---- a silent name server ----

in_net dns iptables -A INPUT -j DROP
expect 'a login does not wait for a silent name server' [ "$(query "${ADDRESS[db1]}" 4)" = "${ADDRESS[db1]}" ]
crash web "${MESH[@]}"
start "${MESH[@]}"
start_relay
start_web
must 'everything starts without DNS' await 60 settled 1
first=$(primary) second=$(other_than "$(primary)") term=$(term)
# Two lookups in a row take 20 s.
expect 'the local port does not wait for the name server' within 8 port_leads_to "$first"
expect 'the application host finds its relay' await 30 web_hears_relay

move "$second" 10.77.9.2
expect 'a standby moves without DNS, and streams again' await 40 streams_from "$second" "$first"
expect 'its key proves the new address' await 20 grep -qF "connected to member $second at address 10.77.9.2" "$work/log/wit1.log"
expect 'that causes no failover' [ "$(term)" = "$term" ]
writer_start web --every-ms 50
must 'all have settled' await 30 whole 1
must 'it becomes the primary' await 30 logged switchover.txt pgmesh_as "$first" switchover --to "$second"
expect 'and is followed at its new address' await 30 streams_from "$first" "$second"
expect 'the local port uses the address that it announces' await 10 port_leads_to "$second"
term=$(term)

# ---- a lying name server ----

must 'the name server gives its own address for every name' serve_names "${ADDRESS[dns]}"
for name in db1 db2; do in_net dns iptables -A INPUT -s "${ADDRESS[$name]}" -p tcp --dport 5432; done
in_net dns iptables -A INPUT -p tcp --dport 7400
packets_to() { in_net dns iptables -nvxL INPUT | awk -v port="dpt:$1" '$NF == port { n += $1 } END { print n + 0 }'; }
stop "$first"
must 'members try the false address' await 20 eval '[ "$(packets_to 7400)" -gt 0 ]'
start "$first"
expect 'the standby comes back at the true one' await 40 streams_from "$first" "$second"
expect 'no database was sought at the false address' [ "$(packets_to 5432)" = 0 ]
expect 'which is not in pg_hba' not grep -qF " ${ADDRESS[dns]}/" "$work"/db[12]/data/pgmesh_hba.conf
expect 'the primary has kept its term' [ "$(term)" = "$term" ]

# ---- a move that only DNS tells of ----

move wit1 10.77.9.3
must 'the name server tells the truth again' serve_names
expect 'the application host finds the relay that has moved' await 60 web_reached_relay
expect 'the cluster is whole' await 30 whole 1

# ---- a new member ----

change() { in_net db1 "$LIVE_BIN/pgmesh" member "$@" --root-key "$work/mesh/root.key" --config "$work/mesh/operator/pgmesh.conf" --control "$work/mesh/db1/state/control.sock"; }
hears() { [ "$(field "$1" ".members[] | select(.name == \"$2\") | .heard_ms | numbers < 2000")" = true ]; } # who, whom
MESH+=(app)
must 'the name server knows one more host' serve_names
must 'a member is added by name' logged add.txt change add app,observer,lux,app.mesh.test --like "$work/mesh/db1" --out "$work/mesh/app"
start app
expect 'it is heard' await 30 hears wit1 app
expect 'and writes to the primary' await 30 grep -q "write_confirmed  $second" "$work/log/app.log"
prove
