#!/usr/bin/env bash
# docs/start/migrate.md, from Patroni and back, as it stands there: a cluster of Patroni and etcd, under one writer that connects
# directly and one behind an HAProxy that is never edited or reloaded. Patroni and HAProxy are the first ones in PATH.
# LIMIT: 300
# ONLY WHEN NAMED: it takes two minutes, and the peer's packages (make migrate-test).
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../migrate.sh"
migrate_begin patroni patroni patronictl etcd etcdctl haproxy
host etc1 etcd fra 10.0.1.9
host etc2 etcd ams 10.0.2.9
host etc3 etcd lux 10.0.3.9
host app client - 10.0.9.1
hosts_make

start_etcd() { # name
    on_host "$1" etcd --name "$1" --data-dir "$work/$1/etcd" --listen-client-urls "http://${ADDRESS[$1]}:2379" --advertise-client-urls "http://${ADDRESS[$1]}:2379" \
        --listen-peer-urls "http://${ADDRESS[$1]}:2380" --initial-advertise-peer-urls "http://${ADDRESS[$1]}:2380" \
        --initial-cluster "$(for name in etc1 etc2 etc3; do printf '%s=http://%s:2380,' "$name" "${ADDRESS[$name]}"; done | sed 's/,$//')" \
        --initial-cluster-state new </dev/null >"$work/log/$1.log" 2>&1 &
    disown
}
install_patroni() { # name, [restapi]: settings as its owner wrote them, with what people have: slots, synchronous_mode, checksums, lines of pg_hba
    start_patroni "$1" 'rewind: {username: rewind, password: secret}' "${2:-}" <<YML
ctl: {insecure: true}
etcd3: {hosts: ["${ADDRESS[etc1]}:2379", "${ADDRESS[etc2]}:2379", "${ADDRESS[etc3]}:2379"]}
bootstrap:
  dcs:
    ttl: 30
    loop_wait: 2
    retry_timeout: 10
    synchronous_mode: true
    postgresql:
      use_pg_rewind: true
      use_slots: true
      callbacks: {on_role_change: /bin/true}
      parameters: {max_connections: 60, wal_keep_size: 64MB, work_mem: 5MB}
  initdb: [encoding: UTF8, data-checksums]
  pg_hba: ["local all all trust", "host all all 10.0.0.0/16 trust", "host replication all 10.0.0.0/16 trust"]
YML
}
for name in etc1 etc2 etc3; do start_etcd "$name"; done
install_patroni db1
must 'Patroni makes a cluster' await 60 eval '[ "$(in_recovery db1)" = f ]'
install_patroni db2 'listen: "0.0.0.0:8008"'
at db3 sh -c 'cd /etc/patroni && openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=db3 -keyout api.key -out api.crt 2>/dev/null && chown postgres api.*'
install_patroni db3 "listen: ${ADDRESS[db3]}:8008, certfile: /etc/patroni/api.crt, keyfile: /etc/patroni/api.key"
must 'its standbys follow' await 60 streaming 2
ctl() { at db1 patronictl -c /etc/patroni/config.yml "$@"; }
of_role() { ctl list --format json 2>/dev/null | jq -r --arg role "$1" '.[] | select(.Role == $role).Member'; } # role
synced() { [ -n "$(of_role 'Sync Standby')" ]; }
must 'one of them confirms commits' await 30 synced
must 'the application makes its table' make_ledger "$(serving)"
ctl switchover --leader db1 --candidate "$(of_role 'Sync Standby')" --force >"$work/log/switchover.txt" 2>&1
must 'its primary moved meanwhile' await 60 eval '[ -n "$(serving)" ] && [ "$(serving)" != db1 ] && streaming 2 && synced'
was=$(serving)
settings_before=$(some_settings "$was")
writer_start app
say "$(patroni --version), $(haproxy -v | head -n 1)"

# ---- HAProxy -------------------------------------------------------------------------------------------------------

# The servers that are up, and the check. The first row is Patroni's own example. The second notices the shortest gap.
checks=(
    'primary~option httpchk'
    'primary~option httpchk GET /primary|default-server inter 100ms fall 1 rise 1'
    'primary~option httpchk OPTIONS /master'
    'primary~option httpchk HEAD /primary'
    'primary~option httpchk GET /'
    'primary~option httpchk GET /leader'
    'primary~option httpchk|http-check send meth OPTIONS uri /read-write'
    'standbys~option httpchk OPTIONS /replica'
    'standbys~option httpchk HEAD /replica?lag=100MB'
    'standbys~option httpchk GET /replica|default-server inter 100ms fall 1 rise 1'
    'all~option httpchk GET /read-only'
    'all~option httpchk OPTIONS /health'
)
{
    printf '%s\n' defaults ' mode tcp' ' retries 2' ' timeout client 30m' ' timeout connect 4s' ' timeout server 30m' ' timeout check 5s' \
        'listen stats' ' mode http' ' bind 127.0.0.1:7000' ' stats enable' ' stats uri /'
    for i in "${!checks[@]}"; do
        lines=${checks[i]#*~}
        printf '%s\n' "listen check$i" " bind 127.0.0.1:$((5000 + i))" ' default-server inter 3s fall 3 rise 2 on-marked-down shutdown-sessions' \
            " ${lines//|/$'\n '}" ' http-check expect status 200' \
            " server db1 ${ADDRESS[db1]}:5432 maxconn 100 check port 8008" " server db2 ${ADDRESS[db2]}:5432 maxconn 100 check port 8008" \
            " server db3 ${ADDRESS[db3]}:5432 maxconn 100 check port 8008 check-ssl verify none"
    done
} >"$work/haproxy.cfg"
on_host app haproxy -db -f "$work/haproxy.cfg" </dev/null >"$work/log/haproxy.log" 2>&1 &
disown

checks_agree() { # primary
    local i
    local -A up=([primary]=$1 [standbys]=$(was=$1 others | xargs) [all]='db1 db2 db3')
    in_net app curl -sf 'http://127.0.0.1:7000/;csv' >"$work/log/checks.csv" || return 1
    for i in "${!checks[@]}"; do
        [ "$(awk -F, -v b="check$i" '$1 == b && $2 ~ /^db/ && $18 ~ /^UP/ { print $2 ($37 ~ /L7OK/ ? "" : "?") }' "$work/log/checks.csv" | xargs)" = \
            "${up[${checks[i]%%~*}]}" ] || return 1
    done
}
write_through() { # port
    local behind=(--behind "db1=${ADDRESS[db1]}" --behind "db2=${ADDRESS[db2]}" --behind "db3=${ADDRESS[db3]}") MEMBERS=()
    writer_start app "${behind[@]}" "haproxy=127.0.0.1:$1"
}
of_writer() { # number, command...
    local WRITER_LOGS=("${WRITER_LOGS[$1]}")
    "${@:2}"
}
must "HAProxy's checks find their servers under Patroni" await 30 checks_agree "$was"
must 'the application writes through HAProxy' eval 'write_through 5000 && write_through 5001'

# ---- the migration ---------------------------------------------------------------------------------------------------

began=$(clock)
step patroni-pause db1
step patroni-init db1
step copy db1
step install db1 db2 db3 wit1 wit2
step http-check db1 db2 db3
expect 'the installation names the service that would start the server' log_matches install.txt 'systemctl disable patroni.service'
for dependent in 'load balancer' vip-manager confd callbacks; do
    expect "the plan names $dependent" says "$dependent" cat "$work/log/install.txt"
done
say "without writes for at most $(silence "$began") ms until here"
migrate_adopt
# A check every 3 s that has to fail three times may not notice the restart at all. If it does, it needs 6 s to rise.
expect "with Patroni's example, HAProxy loses the primary at most for the restart and its rise" of_writer 1 outage_below 15000 "$began"
expect 'with the quickest check, only for the restart' of_writer 2 outage_below 9000 "$began"
expect "HAProxy's checks find their servers under pgmesh" await 30 checks_agree "$was"

# ---- a failover, and back ------------------------------------------------------------------------------------------

migrate_failover
expect 'HAProxy follows the failover' await 30 eval 'checks_agree "$was" && of_writer 1 writes_flow'

began=$(clock)
step back-pause db1
step patroni-thaw db1
migrate_stop
step back-primary "$was"
step patroni-start "$was"
must 'Patroni takes it back' await 60 eval '[ "$(in_recovery "$was")" = f ]'
# shellcheck disable=SC2046
step patroni-start $(others)
must 'both follow' await 60 streaming 2
must 'Patroni has its standby that confirms' await 60 synced
await 20 writes_flow || not_ok 'writes flow'
say "back under Patroni: without writes for $(silence "$began") ms"
expect 'HAProxy finds its servers under Patroni again' await 30 eval 'checks_agree "$was" && of_writer 1 writes_flow'
ctl list
migrate_prove
