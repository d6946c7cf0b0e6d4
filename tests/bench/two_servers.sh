# shellcheck shell=bash disable=SC2154,SC2034 # The variables belong to lib.sh and the caller.
# two_servers.sh: db1 and db2 under pgmesh or Patroni, with PostgreSQL's `parameters`. To be sourced after patroni_yml.sh;
# Patroni also needs use_peer.

# ---- the two systems ----

pgmesh_begin() { # options of pgmesh init
    local parameter options=()
    for parameter in "${parameters[@]}"; do options+=(--set "pg.$parameter"); done
    member wit1 witness lux
    member app observer -
    use_commit_library
    live_cluster "${options[@]}" "$@"
}
pgmesh_start() { start "$1"; }
pgmesh_is_settled() { settled 1; }
pgmesh_switch() { pgmesh_as app switchover --to "$2"; } # from, to
pgmesh_count() { grep -c " $2 " "$work/log/$1.log" || :; } # server, "rewound" or "cloned"

patroni_begin() {
    local name etcd
    member etc1 etcd lux
    member app client -
    live_network
    etcd=http://${ADDRESS[etc1]}
    mkdir -p "$work/etc1"
    on_host etc1 etcd --data-dir "$work/etc1/etcd" --listen-client-urls "$etcd:2379" --advertise-client-urls "$etcd:2379" \
        </dev/null >"$work/log/etc1.log" 2>&1 &
    PID['etc1']=$!
    disown
    for name in db1 db2; do
        mkdir -p "$work/$name"
        patroni_configure "$name" >"$work/$name/patroni.yml"
        chown -R postgres: "$work/$name"
        patroni_start "$name"
    done
    must 'a cluster comes up from nothing' await 120 patroni_is_settled
    must 'the application makes its table' make_ledger "$(find_primary)"
}
patroni_configure() { # name
    choose_timeouts fastest
    synchronous=true print_patroni_yml "$1" etc1 "$(printf '%s, ' "${parameters[@]/=/: }")"
    printf '  %s\n' 'basebackup: {checkpoint: fast}' 'remove_data_directory_on_rewind_failure: true'
}
patroni_start() { # name
    on_host "$1" setpriv --reuid=postgres --regid=postgres --init-groups env -C "$work/$1" patroni patroni.yml \
        </dev/null >>"$work/log/$1.log" 2>&1 &
    PID["$1"]=$!
    disown
}
patroni_ask() { in_net app patronictl -c "$work/db1/patroni.yml" "$@"; }
patroni_is_settled() { patroni_ask list -f json 2>/dev/null | grep -q 'Sync Standby'; }
patroni_switch() { patroni_ask switchover --leader "$1" --candidate "$2" --force live; }
patroni_count() { # server, "rewound" or "cloned"
    local -A words=([rewound]='pg_rewind exit code=0' [cloned]='replica has been created')
    grep -c "${words[$2]}" "$work/log/$1.log" || :
}

# ---- PostgreSQL ----

is_primary() { [ "$(sql "$1" 'SELECT pg_is_in_recovery()' 2>/dev/null)" = f ]; }
find_primary() { if is_primary db1; then echo db1; else echo db2; fi; }
has_synchronous_standby() { # primary
    [ "$(sql "$1" "SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming' AND sync_state IN ('sync', 'quorum')
        AND application_name NOT LIKE 'pgmesh_witness.%'")" = 1 ]
}
# It runs on the server's host, and ends when the server does.
start_load() { # primary
    on_host "$1" setpriv --reuid=postgres --regid=postgres --init-groups env -C / "$PG_BIN/pgbench" -n -N -c 8 -T 86400 \
        -R "${BENCH_RATE:-2000}" -h "$work/$1" -U postgres big </dev/null >>"$work/log/pgbench.txt" 2>&1 &
    disown
}
