# shellcheck shell=bash disable=SC2154 # The variables belong to series.sh.
# Patroni for series.sh, with its shortest timeouts. etcd takes the witness's place, and HAProxy that of the local port.
. "$LIVE_ROOT/tests/bench/patroni_yml.sh"
. "$LIVE_ROOT/tests/bench/peer.sh"
use_peer
choose_timeouts fastest
synchronous=true
LIVE_POLL=0.3

answers_check() { in_net app curl -sfm 1 -o /dev/null "http://${ADDRESS[$1]}:8008/$2"; } # server, path
find_primary() { if answers_check db1 primary; then echo db1; else echo db2; fi; }
switch_over() { in_net app patronictl -c "$work/$1/patroni.yml" switchover --leader "$1" --candidate "$2" --force live; } # from, to

is_in_order() {
    local name
    name=$(find_primary)
    answers_check "$(other_than "$name")" sync && [ "$(sql "$name" 'SELECT sync_state FROM pg_stat_replication' 2>/dev/null)" = sync ]
}

start_servers() {
    local name
    member db1 database fra
    member db2 database ams
    member wit1 etcd lux
    member app client lux
    live_network

    run_in_background wit1 wit1.log etcd --data-dir "$work/etcd" --listen-client-urls "http://${ADDRESS[wit1]}:2379" \
        --advertise-client-urls "http://${ADDRESS[wit1]}:2379"
    for name in db1 db2; do
        install -d -o postgres "$work/$name"
        print_patroni_yml "$name" wit1 "ssl: 'on', ssl_cert_file: $work/server.crt, ssl_key_file: $work/server.key, " \
            'rewind: {username: rewind, password: secret}' | sed "s,pg_hba: \[,&\"$SHOP_RULE\"\, ," >"$work/$name/patroni.yml"
        run_in_background "$name" "$name.log" setpriv --reuid=postgres --regid=postgres --init-groups env -C "$work/$name" patroni patroni.yml
    done
    must 'a cluster comes up from nothing' await 120 is_in_order
}

start_path() {
    sed -e '/^backend primary_db3/,$d; /db3/d; s/:5000/:5432/' -e "s,10\.0\.1\.1,${ADDRESS[db1]},; s,10\.0\.2\.1,${ADDRESS[db2]}," \
        "$LIVE_ROOT/packaging/haproxy/haproxy.cfg" >"$work/haproxy.cfg"
    run_in_background app haproxy.txt haproxy -db -f "$work/haproxy.cfg"
    must 'HAProxy knows the standby' await 20 grep -qs 'primary_db./db. is DOWN' "$work/log/haproxy.txt"

    # HAProxy does not listen on the IPv6 address of localhost.
    pooler_prepare
    sed -i 's/host=localhost/host=127.0.0.1/' "$work/pooler/pgbouncer.ini"
    echo '"shop" "shop"' >>"$work/pooler/userlist.txt"
}
