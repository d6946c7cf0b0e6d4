# shellcheck shell=bash disable=SC2154 # The variables belong to series.sh and lib.sh.
# tools.sh: the three ways to run PostgreSQL that the ladder compares. It is part of series.sh. Each TOOL has:
#
#     TOOL_begin                                  creates the cluster, and sets $leader
#     TOOL_is_whole                               true when all standbys stream, and one is synchronous unless in async mode
#     TOOL_forget                                 removes what an earlier rung has taught the tool
#     TOOL_reaction_s KIND SECONDS                prints for how long it may still react after such a condition
#     TOOL_stop_standby, TOOL_start_standby       NAME; the primary goes on alone in between

run_as_postgres() { # host, command...
    on_host "$1" setpriv --reuid=postgres --regid=postgres --init-groups env -C "$work/$1" "${@:2}" </dev/null >>"$work/log/$1.log" 2>&1 &
    PID[$1]=$!
    disown
}
# pgmesh turns on TLS by default, and logins must cost the same everywhere.
make_certificate() {
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj /CN=ladder \
        -keyout "$work/server.key" -out "$work/server.crt" 2>/dev/null && chown postgres: "$work/server.key"
}
has_all_standbys() { # server
    [ "$(query "$1" "SELECT count(*) = $standbys AND bool_or(sync_state IN ('sync', 'quorum') OR '$durability' = 'async')
                     FROM pg_stat_replication WHERE state = 'streaming' AND application_name NOT LIKE 'pgmesh_witness.%'")" = t ]
}
find_leader() {
    for leader in "${servers[@]}"; do ! has_all_standbys "$leader" || return 0; done
    return 1
}

# ---- no tool: a commit always waits for one standby, as in strict mode ----

none_start() { run_as_postgres "$1" "$PG_BIN/postgres" -D data -k "$work/$1"; } # server
none_begin() {
    local name
    make_certificate && as_postgres "$PG_BIN/initdb" -k -N -A trust -D "$work/db1/data" >/dev/null || return 1
    printf 'host %s all 10.77.0.0/16 trust\n' all replication >>"$work/db1/data/pg_hba.conf"
    printf '%s\n' "listen_addresses = '*'" "synchronous_standby_names = 'ANY 1 (*)'" 'wal_keep_size = 1GB' 'ssl = on' \
        "ssl_cert_file = '$work/server.crt'" "ssl_key_file = '$work/server.key'" >>"$work/db1/data/postgresql.conf"
    none_start db1
    await 30 query db1 SELECT >/dev/null || return 1
    for name in "${servers[@]:1}"; do
        in_net "$name" setpriv --reuid=postgres --regid=postgres --init-groups env -C "$work/$name" \
            "$PG_BIN/pg_basebackup" -R -c fast -h "${ADDRESS[db1]}" -U postgres -D data || return 1
        none_start "$name"
    done
    [ "${ROLE[${MEMBERS[2]}]}" = database ] || mkdir "$cgroup/${MEMBERS[2]}" # Nothing runs there, but it gets paused.
    await 60 find_leader
}
none_is_whole() { find_leader; }
none_forget() { :; }
none_reaction_s() { echo 0; }
alter_system() { query "$leader" "ALTER SYSTEM $1" && query "$leader" 'SELECT pg_reload_conf()' >/dev/null; }
none_stop_standby() { alter_system "SET synchronous_standby_names = ''" && kill -INT "${PID[$1]}" && await 30 is_dead "$1"; }
none_start_standby() { none_start "$1" && alter_system 'RESET synchronous_standby_names'; }

# ---- Patroni, with etcd on the same three hosts and disks ----

patroni_begin() {
    local name peers='' synchronous=true synchronous_strict=false
    [ "$durability" != strict ] || synchronous_strict=true
    make_certificate || return 1
    for name in "${MEMBERS[@]}"; do peers+=${peers:+,}$name=http://${ADDRESS[$name]}:2380; done
    for name in "${MEMBERS[@]}"; do
        run_as_postgres "$name" etcd --name "$name" --data-dir etcd --logger zap --log-level error --initial-cluster "$peers" \
            --{listen,advertise}-client-urls="http://${ADDRESS[$name]}:2379" \
            --{listen,initial-advertise}-peer-urls="http://${ADDRESS[$name]}:2380"
    done
    # Patroni sleeps for seconds if etcd or the primary is not there yet.
    await 30 in_net app curl -fs -m 2 -o /dev/null "http://${ADDRESS[db1]}:2379/health" || return 1
    for name in "${servers[@]}"; do
        print_patroni_yml "$name" "${MEMBERS[*]}" "ssl: 'on', ssl_cert_file: $work/server.crt, ssl_key_file: $work/server.key, " \
            'rewind: {username: rewind, password: secret}' >"$work/$name/patroni.yml"
        patroni_start_standby "$name"
        await 60 grep -q -e 'initialized a new cluster' -e 'bootstrap from leader' "$work/log/db1.log" || return 1
    done
    await 120 find_leader
}
# A standby is synchronous some time before etcd knows it, and only then may it take over.
patroni_is_whole() {
    local name
    find_leader || return 1
    for name in "${servers[@]}"; do ! in_net app curl -fs -m 2 -o /dev/null "http://${ADDRESS[$name]}:8008/sync" || return 0; done
    return 1
}
patroni_forget() { :; }
# A call to etcd may fail only after a long outage has ended, and Patroni acts in its next cycle.
patroni_reaction_s() {
    if [[ $1 =~ ^(pause|blackout|disk|cut|flush_cut) ]] && [ "$2" -ge 8 ]; then echo $((loop_wait + 1)); else echo 1; fi
}
patroni_stop_standby() { kill -TERM "${PID[$1]}" && await 60 not kill -0 "${PID[$1]}" 2>/dev/null; }
patroni_start_standby() { run_as_postgres "$1" patroni patroni.yml; }

# ---- pgmesh ----

pgmesh_begin() {
    local options=(--durability "$durability")
    [ "$durability" != sites2 ] || options=(--sites 2)

    use_commit_library
    live_init "${options[@]}" && move_votes_to_disks "${MEMBERS[@]}" && start_all && await 90 pgmesh_is_whole
}
pgmesh_is_whole() { settled "$standbys" && find_leader && { [ -z "${EXTRA[wit1]:-}" ] || witness_is_listed "$leader"; }; }
pgmesh_reaction_s() { echo 1; }
pgmesh_stop_standby() { stop "$1"; }
pgmesh_start_standby() { start "$1"; }

# A late renewal lengthens the lease, and after a failover for silence every member is more patient. Both would shelter the next
# rung, and both are kept only in the agents' memory.
known_failures=0
count_failures() { cat "$work"/log/*.log | grep -ac -e '+primary-failing' -e '+gives-up'; }
has_usual_lease() { [ "$(field "$leader" '.lease_ms <= .settings.lease_ms * 1.05')" = true ]; }
# A standby whose disk was slow a moment ago does not count as a successor yet.
has_quick_disks() { [ "$(field "$leader" 'all(.members[]; (.disk_ms // 0) < 500)')" = true ]; }
pgmesh_forget() {
    local name failures
    within 10 has_quick_disks && within 30 sender_is_idle "$leader" || return 1
    failures=$(count_failures)
    if [ "$failures" != "$known_failures" ]; then
        known_failures=$failures
        for name in "${servers[@]}"; do kill_agent "$name"; done
        await_whole || return 1
    fi
    for _ in 1 2 3; do
        ! has_usual_lease || return 0
        kill_agent "$leader"
        await_whole || return 1
    done
    has_usual_lease
}
