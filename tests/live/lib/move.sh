# shellcheck shell=bash disable=SC2154 # $work, $live_name: lib.sh
# move.sh: the hosts of docs/start/move.md, with a cluster of Debian's Patroni and etcd on the old ones. To be sourced after lib.sh and
# migrate.sh.

move_begin() { # name of the test
    live_begin "$1"
    skip_without patroni patronictl etcd
    guide docs/start/move.md
    host old1 database old 10.0.0.1
    host old2 database old 10.0.0.2
    host db1 database fra 10.0.1.1
    host db2 database ams 10.0.2.1
    host wit1 witness lux 10.0.3.1
    host app client - 10.0.9.1
    hosts_make
    hosts_linked
    on_host app etcd --data-dir "$work/app/etcd" --listen-client-urls http://10.0.9.1:2379 --advertise-client-urls http://10.0.9.1:2379 \
        </dev/null >"$work/log/etcd.log" 2>&1 &
    disown
    install_patroni old1
    must 'Patroni makes a cluster' await 90 eval '[ "$(in_recovery old1)" = f ]'
    install_patroni old2
    must 'its standby acknowledges commits' await 90 is_led_by old1
    must 'the application makes its table' make_ledger old1
}
install_patroni() { # name
    start_patroni "$1" <<YML
etcd3: {hosts: ["10.0.9.1:2379"]}
bootstrap:
  dcs: {ttl: 30, loop_wait: 2, retry_timeout: 10, synchronous_mode: true, postgresql: {use_pg_rewind: true, use_slots: true}}
  initdb: [encoding: UTF8, data-checksums]
  pg_hba: ["local all all trust", "host all all 10.0.0.0/16 trust", "host replication replicator 10.0.0.0/16 md5"]
YML
}
ctl() { at old1 patronictl -c /etc/patroni/config.yml "$@"; }
is_led_by() { ctl list --format json 2>/dev/null | jq -e --arg name "$1" 'any(.Role == "Leader" and .Member == $name) and any(.Role == "Sync Standby")' >/dev/null; }
both_follow() { # address
    { mesh_status db1 || :; } | jq -e --arg source "$1:5432" '[.members[].following | select(.state == "streaming" and .source == $source)] | length == 2' >/dev/null
}
move_follow() {
    step password db1 db2
    step init db1
    step start-witness wit1
    step start db1 db2
    must 'the new servers follow the leader' await 90 both_follow 10.0.0.1
}
