# shellcheck shell=bash disable=SC2154
# patroni_yml.sh: Patroni's configuration, for the scripts that measure it. They set ttl, loop_wait, retry_timeout and synchronous.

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
