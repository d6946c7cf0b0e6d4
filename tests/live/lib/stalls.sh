# shellcheck shell=bash disable=SC2154 # The variables belong to lib.sh.
# stalls.sh: conditions that pass by themselves, and a session that shows whether PostgreSQL survived them.
# To be sourced after lib.sh and disks.sh. Pauses need cgroup v2.

# The machine's load must not stretch a short condition, so the subshell that times it has a real-time priority.
hold_condition() { # seconds, function that begins it, function that ends it, host...
    (
        chrt -r -p 30 "$BASHPID" 2>/dev/null || :
        "$2" "${@:4}" || exit 1
        sleep "$1"
        "$3" "${@:4}"
    )
}

set_frozen() { # 1 or 0, host...
    local name
    for name in "${@:2}"; do echo "$1" >"$cgroup/$name/cgroup.freeze"; done
}
freeze_hosts() { set_frozen 1 "$@"; }
thaw_hosts() { set_frozen 0 "$@"; }

# Isolated ports of the backbone do not reach each other, but a host on the backbone itself still reaches them all.
set_sites_isolated() { # on or off
    local site
    for site in "${!SITE_NUMBER[@]}"; do
        [ "$site" = - ] || echo "link set u-$site type bridge_slave isolated $1"
    done | net -batch -
}
part_sites() { set_sites_isolated on; }
join_sites() { set_sites_isolated off; }

pause_for() { hold_condition "$1" freeze_hosts thaw_hosts "${@:2}"; }   # seconds, host...
stall_for() { hold_condition "$1" stall_disks mend_disks "${@:2}"; }    # seconds, host...
black_out_for() { hold_condition "$1" part_sites join_sites; }          # seconds

# Opens a transaction from the host "app", and leaves it open.
open_session() { # server
    : >"$work/log/session.txt"
    exec {session_input}> >(on_host app "$PG_BIN/psql" -XAtq -v ON_ERROR_STOP=1 \
        "host=${ADDRESS[$1]} user=app dbname=app application_name=open_session" >>"$work/log/session.txt" 2>&1)
    session_pid=$!
    echo "BEGIN; SELECT 'open', pg_current_xact_id();" >&"$session_input"
    await 30 grep -q '^open' "$work/log/session.txt"
}
has_session_ended() { ! kill -0 "$session_pid" 2>/dev/null; }
# True if that transaction can still be committed.
commit_session() {
    (printf '%s\n' "COMMIT; SELECT 'committed';" '\q' >&"$session_input") 2>/dev/null || :
    exec {session_input}>&-
    await 10 has_session_ended || kill "$session_pid"
    grep -qx committed "$work/log/session.txt"
}
