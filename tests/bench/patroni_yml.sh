# shellcheck shell=bash disable=SC2154
# patroni_yml.sh: Patroni's configuration, for the scripts that measure it. They choose the timeouts, and set synchronous.

# Patroni raises anything below the fastest values. Without a time to start, a crashed primary is replaced and not restarted.
choose_timeouts() { # default or fastest
    case $1 in
        default) ttl=30 loop_wait=10 retry_timeout=10 primary_start_timeout=300 ;;
        fastest) ttl=20 loop_wait=1 retry_timeout=3 primary_start_timeout=0 ;;
        *) return 1 ;;
    esac
}

# The section "postgresql" comes last, so that a caller can add to it.
print_patroni_yml() { # name, names of the etcd members, parameters as "name: value, ", another user as "role: {...}"
    local etcd hosts=
    for etcd in $2; do hosts+="\"${ADDRESS[$etcd]}:2379\", "; done
    cat <<YML
scope: live
name: $1
restapi: {listen: "${ADDRESS[$1]}:8008", connect_address: "${ADDRESS[$1]}:8008"}
etcd3: {hosts: [${hosts%, }]}
bootstrap:
  dcs:
    ttl: $ttl
    loop_wait: $loop_wait
    retry_timeout: $retry_timeout
    primary_start_timeout: $primary_start_timeout
    synchronous_mode: $synchronous
    synchronous_mode_strict: ${synchronous_strict:-false}
    postgresql: {use_pg_rewind: true, use_slots: true, parameters: {${3:-}wal_retrieve_retry_interval: 100ms}}
  initdb: [encoding: UTF8, data-checksums]
  pg_hba: ["local all all trust", "host all all 10.77.0.0/16 trust", "host replication all 10.77.0.0/16 trust"]
postgresql:
  listen: "${ADDRESS[$1]}:5432"
  connect_address: "${ADDRESS[$1]}:5432"
  data_dir: $work/$1/data
  bin_dir: $PG_BIN
  pgpass: $work/$1/pgpass
  authentication: {superuser: {username: postgres, password: secret}, replication: {username: replicator, password: secret}${4:+, $4}}
  parameters: {unix_socket_directories: "$work/$1"}
YML
}
