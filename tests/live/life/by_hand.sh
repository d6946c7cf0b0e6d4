# shellcheck shell=bash disable=SC2154 # The variables belong to lib.sh, arena.sh, one.sh, world.sh and mishaps.sh.
# by_hand.sh: the steps in which an administrator or a tool starts, stops or restores a server without pgmesh. steps.txt describes them.
#
# The repair takes none of them back. pgmesh must do that, or name the command that does.

# ---- the administrator's shell -----------------------------------------------------------------------------------------

# The hosts share one file system, so this gives a host its own directories for PostgreSQL's sockets and logs, and hides the
# other members' directories.
ENTER_HOST='work=$1 name=$2 && shift 2 && cd / || exit
    [ ! -d /run/postgresql ] || mount --bind "$work/$name" /run/postgresql || exit
    [ ! -d /var/log/postgresql ] || mount --bind "$work/log/by-hand-$name" /var/log/postgresql || exit
    for other in "$work"/mesh/db*; do [ "$other" = "$work/mesh/$name" ] || mount -t tmpfs none "$other" || exit; done
    exec setpriv --reuid=postgres --regid=postgres --init-groups "$@"'

# Runs a command as postgres on a host. What it starts is outside pgmesh's fence, but ends when the host crashes.
administer() { # name, command...
    local logs=$work/log/by-hand-$1
    install -d -o postgres "$logs"
    echo "$(date -u +%T) \$ ${*:2}" >>"$logs/shell.txt"
    (on_host "$1" unshare --mount sh -c "$ENTER_HOST" sh "$work" "$1" \
        env "PATH=$PG_BIN:$PATH" "PGBACKREST_CONFIG=$work/$1/pgbackrest.conf" "${@:2}") </dev/null >>"$logs/shell.txt" 2>&1
}
run_pg_ctl() { administer "$1" pg_ctl -D "$work/$1/data" -t 10 "${@:2}"; } # name, arguments...

find_host_of() { # text with a data directory or a process ID at its end
    local name
    for name in $(databases); do
        if [[ $1 == *"$work/$name/data"* ]] || pids_of "$name" | grep -qx -- "${1##* }"; then echo "$name"; return; fi
    done
    return 1
}
# Types each pg_ctl or kill command that a text quotes, on the host that it concerns.
follow_server_hints() { # text
    local hint name words
    while read -r hint; do
        name=$(find_host_of "$hint") || continue
        say "  following the hint on $name: $hint"
        read -ra words <<<"$hint"
        administer "$name" "${words[@]}"
    done < <(tr -s ' \n' ' ' <<<"$1" | grep -oE '"([^" ]*/)?(pg_ctl|kill) [^"]*"' | tr -d '"' | sort -u)
}

# ---- stopping and signaling --------------------------------------------------------------------------------------------

step_pg_ctl() { # P or S, a shutdown mode or a command
    local name=${!1}
    postmaster_of "$name" >/dev/null || return 1
    [ "$2" = reload ] || at_repair true
    case $2 in
        smart | fast | immediate) run_pg_ctl "$name" stop -m "$2" ;;
        *) run_pg_ctl "$name" "$2" ;;
    esac
    return 0 # pg_ctl may rightly give up waiting, or find that pgmesh was quicker.
}
step_timeline_archived() { expect 'the standby has archived its timeline' await 20 is_next_timeline_archived; }
step_kill() { # P or S, signal
    local postmaster
    postmaster=$(postmaster_of "${!1}") || return 1
    [ "$2" = HUP ] || at_repair true
    kill "-$2" "$postmaster"
}

# ---- starting ----------------------------------------------------------------------------------------------------------

# With initdb's postgresql.conf, a logical slot or a standby's limits would prevent a start by mere luck. An adopted server has no such luck.
complete_postgresql_conf() {
    local name lines
    lines=$(sql "$P" "SELECT name || ' = ' || setting FROM pg_settings
        WHERE name IN ('wal_level', 'max_wal_senders', 'max_replication_slots', 'max_worker_processes')") || return 1
    for name in $(databases); do
        echo "$lines" >>"$work/$name/data/postgresql.conf" && sync "$work/$name/data/postgresql.conf" || return 1
    done
}
start_debian_service() { # name
    local root=$work/bin/clusters-$1
    mkdir -p "$root/$major"
    ln -sfn "$work/$1/data" "$root/$major/main"
    administer "$1" env "PG_CLUSTER_CONF_ROOT=$root" timeout 20 pg_ctlcluster --skip-systemctl-redirect "$major" main start
}
has_ended_or_admits() { ! kill -0 "$2" 2>/dev/null || is_true "$1" 'SELECT true'; } # name, process
start_pgdg_service() { # name
    administer "$1" postgres -D "$work/$1/data" -k "$work/$1" &
    disown
    within 10 has_ended_or_admits "$1" $! >/dev/null
}
# PostgreSQL takes a killed postmaster for a running one until init has reaped it. No real host boots with such a process.
is_postmaster_reaped() { # name
    local pid
    ! read -r pid 2>/dev/null <"$work/$1/data/postmaster.pid" || [ ! -e "/proc/$pid/stat" ]
}
# Builds differ in their default directory for the socket, so that alone is given as an option.
start_server() { # name, start, forced, restart, debian or pgdg
    local way=$2 log=$work/log/by-hand-$1/shell.txt why
    [[ $way != debian || $PG_BIN == /usr/lib/postgresql/* ]] || way=pgdg
    # No guarantee covers a primary whose configuration is overridden.
    [[ $way != forced || -e $work/$1/data/standby.signal ]] || way=start

    await 20 is_postmaster_reaped "$1" >/dev/null
    case $way in
        forced) run_pg_ctl "$1" start -o "-k $work/$1 -c hba_file=$work/$1/data/pg_hba.conf" ;;
        start) run_pg_ctl "$1" start -o "-k $work/$1" ;;
        restart) run_pg_ctl "$1" restart ;;
        debian) start_debian_service "$1" ;;
        pgdg) start_pgdg_service "$1" ;;
    esac

    if postmaster_of "$1" >/dev/null; then
        say "  the server of $1 runs without pgmesh"
    else
        why=$(tac "$log" | sed '/^[0-9:]* \$ /q' | grep -av 'system is' | grep -aom 1 'FATAL: .*') || why=$(tail -n 1 "$log")
        say "  the server of $1 does not start: $why"
    fi
}
# A primary is given time to be replaced, because that is when a second server does harm.
await_successor() { # names of the stopped members...
    [ "$*" != "$P" ] || within 15 primary_is_not "$P" >/dev/null || :
}
# Unlike boot, this leaves running what already runs on the hosts.
start_members() { # name...
    local name
    start "$@"
    for name in "$@"; do await 10 guarded "$name" >/dev/null || return 1; done
    boot "$@"
}
start_servers_first() { # way, name...
    local name since
    for name in "${@:2}"; do [ "${ROLE[$name]}" != database ] || start_server "$name" "$1"; done

    # The local writer gets its chance before the agent can interfere.
    since=$(clock)
    within 2 acks_from "$2" "$since" >/dev/null
    start_members "${@:2}"
}
acks_from() { awk -v name="$1" -v t="$2" '$1 == "ack" && $3 == name && $5 > t { found = 1 } END { exit !found }' "$work/log/local.acks"; } # name, since

step_started_first() { # P or S, way
    local name=${!1}
    at_repair true
    stop_service "$name"
    await_successor "$name"
    start_servers_first "$2" "$name"
}
step_started_at_boot() { # P, S or all, way
    local names
    mapfile -t names < <(hosts_of "$1")
    at_repair true
    cut_power "${names[@]}" || return 1
    await_successor "${names[@]}"
    start_servers_first "$2" "${names[@]}"
}

# The options show intent, and no guarantee covers such a server. So its socket is where the ledger's writer does not look.
step_ran_alone() { # S or T, [left]
    local name=${!1} status
    [ $((damaged++)) = 0 ] && is_true "$name" 'SELECT pg_is_in_recovery()' || return 1
    stop_service "$name"
    rm -f "$work/$name/data/standby.signal"

    install -d -o postgres "$work/alone"
    await 20 is_postmaster_reaped "$name" >/dev/null
    run_pg_ctl "$name" start -t 20 -o "-k $work/alone -c hba_file=$work/$name/data/pg_hba.conf -c listen_addresses='' \
        -c synchronous_standby_names='' -c archive_mode=off -c max_logical_replication_workers=0"
    sql alone 'CREATE TABLE alone AS SELECT generate_series(1, 50000)'
    status=$?
    [ "${2:-}" = left ] || run_pg_ctl "$name" stop -m fast -t 20 || run_pg_ctl "$name" stop -m immediate

    start_members "$name"
    return "$status"
}

# ---- restoring ---------------------------------------------------------------------------------------------------------

# Only one copy is overwritten in an episode, and only while the others are sound.
step_restored_by_hand() { # P or S, a --type of pgBackRest or "started"
    local name=${!1} type=${2/started/default}
    [[ $backrest == 1 && $strain_before == 0 && -z $crash_during ]] && is_undisturbed && provide_backup && [ $((damaged++)) = 0 ] || return 1
    at_repair true
    stop_service "$name"
    await_successor "$name"

    unset "LOG_MARK[$name]" # The restore removes a log that is inside the data directory.
    rm -f "$work/$name/data/postmaster.pid"
    administer "$name" pgbackrest --stanza=orders --delta "--type=$type" restore || { boot "$name"; return 1; }

    if [ "$2" = started ]; then start_servers_first start "$name"; else boot "$name"; fi
}
