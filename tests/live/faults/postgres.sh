# shellcheck shell=bash disable=SC2154 # The variables belong to lib.sh and arena.sh.
# Faults of faults.txt: PostgreSQL's processes, settings and pages. faults.sh explains the functions and sources this file.

begin_postmaster_kill() { kill_postmaster "$1"; }
end_postmaster_kill() { :; }
begin_postmaster_stop() { kill -STOP "$(postmaster_of "$1")"; }
end_postmaster_stop() { signal_host CONT "$1"; }
begin_postgres_stop() { halt_postgres "$1"; }
end_postgres_stop() { signal_host CONT "$1"; }
begin_standby_postmaster_kill() { kill_postmaster "$2"; }
end_standby_postmaster_kill() { :; }
begin_checkpointer_kill() { signal_pg KILL "$1" checkpointer; }
end_checkpointer_kill() { :; }
begin_checkpointer_stop() { signal_pg STOP "$1" checkpointer; }
end_checkpointer_stop() { signal_host CONT "$1"; }
begin_walwriter_kill() { signal_pg KILL "$1" walwriter; }
end_walwriter_kill() { :; }
idle_session() { # name
    in_background session sql "$1" 'SELECT pg_sleep(60)'
    await 5 pg_pids_any "$1" 'postgres postgres \[local\] SELECT'
}
pg_pids_any() { [ -n "$(pg_pids "$@")" ]; }
begin_backend_kill() { idle_session "$1"; signal_pg KILL "$1" 'postgres postgres \[local\] SELECT'; }
end_backend_kill() { until_over session; }
begin_backend_stop() { idle_session "$1"; signal_pg STOP "$1" 'postgres postgres \[local\] SELECT'; }
end_backend_stop() { signal_host CONT "$1"; until_over session; }
begin_walsender_kill() { signal_pg KILL "$1" "walsender .*${ADDRESS[$2]}\("; }
end_walsender_kill() { :; }
begin_walsender_stop() { signal_pg STOP "$1" "walsender .*${ADDRESS[$2]}\("; }
end_walsender_stop() { signal_host CONT "$1"; }
begin_walsenders_stop() { signal_pg STOP "$1" 'walsender .*streaming'; }
end_walsenders_stop() { signal_host CONT "$1"; }
begin_walreceiver_kill() { signal_pg KILL "$2" walreceiver; }
end_walreceiver_kill() { :; }
begin_walreceiver_stop() { signal_pg STOP "$2" walreceiver; }
end_walreceiver_stop() { signal_host CONT "$2"; }
begin_walreceivers_stop() { signal_pg STOP "$2" walreceiver; signal_pg STOP "$3" walreceiver; }
end_walreceivers_stop() { signal_host CONT "$2"; signal_host CONT "$3"; }
begin_walreceiver_stop_crash() { begin_walreceiver_stop "$@"; crash_now "$1"; }
end_walreceiver_stop_crash() { end_walreceiver_stop "$@"; start_again "$1"; }
begin_startup_kill() { signal_pg KILL "$2" startup; }
end_startup_kill() { :; }
begin_startup_stop_crash() { signal_pg STOP "$2" startup; crash_now "$1"; }
end_startup_stop_crash() { signal_host CONT "$2"; start_again "$1"; }
# Waits for the first database whose log tells of a promotion after the lines that were there; prints it.
promoting() { # name...
    local name until=$((SECONDS + 8))
    while [ "$SECONDS" -lt "$until" ]; do
        for name in "$@"; do
            if logged_since "$name" 'target state: promote'; then echo "$name"; return; fi
        done
    done
    return 1
}
declare -A SEEN=()
remember_logs() { local name; for name in "$@"; do SEEN[$name]=$(wc -l <"$work/log/$name.log"); done; }
logged_since() { tail -n +"$((${SEEN[$1]:-0} + 1))" "$work/log/$1.log" | grep -e "$2" >/dev/null; } # name, text: since remember_logs
told_since() { tail -n +"$((${SEEN[$1]} + 1))" "$work/log/$1.log" | grep -c -e "$2"; } # how often
# Whoever is promoted first hangs in the last step of its recovery, for longer than promote_timeout.
begin_promotion_stuck() {
    local name
    rm -rf "$work/once"
    mkdir -m 777 "$work/once"
    for name in "$2" "$3"; do
        sql "$name" "ALTER SYSTEM SET recovery_end_command = 'mkdir $work/once/here 2>/dev/null && sleep 40'"
        sql "$name" 'SELECT pg_reload_conf()' >/dev/null
    done
    crash_now "$1"
}
end_promotion_stuck() {
    local name
    start_again "$1"
    for name in "$2" "$3"; do
        await 30 sql "$name" 'ALTER SYSTEM RESET recovery_end_command' 2>/dev/null && sql "$name" 'SELECT pg_reload_conf()' >/dev/null
    done
}
# What readers and an administrator leave on the standbys: replay paused, or held up by a superuser's query.
on_both() { # function, S, T, arguments...
    "$1" "$2" "${@:4}" && "$1" "$3" "${@:4}"
}
pause_replay() { sql "$1" 'SELECT pg_wal_replay_pause()' >/dev/null; }
begin_paused_replay_crash() {
    on_both pause_replay "$2" "$3" || return 1
    await 5 acks_after "${WRITER_LOGS[0]}" "$(clock)" || return 1 # it is received and waits to be replayed
    crash_now "$1"
}
# Only a failover ends the pause by itself, and another step of a life may have prevented that.
resume_replay() { sql "$1" 'SELECT pg_wal_replay_resume() WHERE pg_is_in_recovery()' >/dev/null || :; }
end_paused_replay_crash() { on_both resume_replay "$2" "$3"; start_again "$1"; }
holds_up() { [ "$(sql "$1" "SELECT count(*) FROM pg_stat_activity WHERE backend_type = 'startup' AND wait_event_type = 'Lock'")" = 1 ]; }
query_held() {
    await 5 sql "$1" 'TABLE held' app >/dev/null 2>&1 || return 1
    in_background "held-$1" sql "$1" 'BEGIN; TABLE held; SELECT pg_sleep(60)' app
    await 5 eval "[ \"\$(sql $1 \"SELECT count(*) FROM pg_locks WHERE relation = 'held'::regclass\" app)\" -gt 0 ]"
}
begin_long_queries_crash() {
    sql "$1" 'CREATE TABLE held (x int)' app
    on_both query_held "$2" "$3" || return 1
    sql "$1" 'DROP TABLE held' app
    on_both await_held "$2" "$3" || return 1
    remember_logs "$2" "$3"
    crash_now "$1"
}
await_held() { await 5 holds_up "$1"; }
# After max_standby_streaming_delay PostgreSQL itself would end those queries, and a takeover that waited for it would be in time
# too: the sessions must have been ended by the agents. Under async the takeover may not have waited for one of the two.
end_long_queries_crash() {
    local name ended=0 needed=2
    [ "$durability" != async ] || needed=1
    for name in "$2" "$3"; do
        if logged_since "$name" sessions_terminated; then ended=$((ended + 1)); else say "$name ended no sessions"; fi
    done
    until_over "held-$2"
    until_over "held-$3"
    start_again "$1" && [ "$ended" -ge "$needed" ]
}
# Standbys that would take fewer connections than the primary.
fewer_connections() {
    sql "$1" 'ALTER SYSTEM SET max_connections = 30' && kill_postmaster "$1"
}
again_standby() { await 20 is_standby "$1"; }
begin_fewer_connections_crash() {
    on_both fewer_connections "$2" "$3" && await 5 not is_standby "$3" && on_both again_standby "$2" "$3" || return 1
    crash_now "$1"
}
end_fewer_connections_crash() {
    local name
    start_again "$1"
    for name in "$2" "$3"; do await 30 sql "$name" 'ALTER SYSTEM RESET max_connections' 2>/dev/null || return 1; done
}
# Its archive takes nothing any more, on any host.
archive_refuses() { sql "$1" "ALTER SYSTEM SET archive_command = 'false'" && sql "$1" 'SELECT pg_reload_conf()' >/dev/null; }
archive_works() { await 30 sql "$1" 'ALTER SYSTEM RESET archive_command' 2>/dev/null && sql "$1" 'SELECT pg_reload_conf()' >/dev/null; }
archive_failed() { [ "$(sql "$1" 'SELECT failed_count > 0 FROM pg_stat_archiver')" = t ]; }
begin_archive_refuses_crash() {
    archive_refuses "$1" && on_both archive_refuses "$2" "$3" || return 1
    sql "$1" "SELECT pg_switch_wal()" >/dev/null
    await 10 archive_failed "$1" || return 1
    crash_now "$1"
}
end_archive_refuses_crash() {
    start_again "$1"
    on_both archive_works "$2" "$3" && archive_works "$1"
}
# A page of a standby comes back from its disk as it was not written; whoever reads it is told, and so is pgmesh.
begin_standby_page() {
    local file
    sql "$1" 'CREATE TABLE page AS SELECT generate_series(1, 1000) AS x' app
    sql "$1" 'CHECKPOINT'
    file=$(sql "$1" "SELECT pg_relation_filepath('page')" app)
    await 10 sql "$2" 'TABLE page' app >/dev/null 2>&1 || return 1
    await 20 restartpoint "$1" "$2" || return 1
    crash "$2" || return 1
    printf 'not what was written' | dd of="$work/$2/data/$file" bs=1 seek=4000 conv=notrunc 2>/dev/null
    start "$2"
    await 20 is_standby "$2" || return 1
    ! sql "$2" 'SELECT count(*) FROM page' app >/dev/null 2>&1 || return 1
    await 15 barred "$2" checksum || return 1
    ! pgmesh_as "$1" switchover --to "$2" >"$work/log/barred.txt" 2>&1
}
# The archive of both standbys hangs: who loses its primary asks it for WAL before anything else.
restore_hangs() { setting "$1" restore_command 'sleep 40; false'; }
begin_restore_hangs_crash() {
    on_both restore_hangs "$2" "$3" && on_both await_barred "$2" "$3" restore_slow || return 1
    remember_logs "$2" "$3"
    crash_now "$1"
}
await_barred() { await 10 barred "$1" "$2"; }
end_restore_hangs_crash() { # the seal has taken it back, since it stood in ALTER SYSTEM's file
    logged_since "$2" restore_ended || logged_since "$3" restore_ended || { say 'nothing was killed'; return 1; }
    start_again "$1"
}
restartpoint() { # primary, standby: has it written what the primary's last checkpoint covers?
    local asked
    asked=$(sql "$1" 'SELECT redo_lsn FROM pg_control_checkpoint()')
    sql "$2" 'CHECKPOINT'
    [ "$(sql "$2" "SELECT redo_lsn >= '$asked' FROM pg_control_checkpoint()")" = t ]
}
barred() { status "$1" | jq -e --arg n "$1" --arg why "$2" '.members[] | select(.name == $n) | .preflight | index($why)' >/dev/null; } # name, why
end_standby_page() {
    pgmesh_as "$1" reinit "$2" >/dev/null
    await 60 eval "! barred $2 checksum"
    sql "$(primary)" 'DROP TABLE page' app
}

goal_failures() { pgmesh_as "$1" status --output json | jq '.server.goal_failures'; }
failed_again() { [ "$(goal_failures "$1")" -ge $(($2 + 2)) ]; } # name, failures counted before: tried twice more
# A data directory of another major version than the programs: upgraded by hand, or mounted wrongly.
begin_other_major() {
    local major said
    major=$(major_of "$PG_BIN")
    said="data_dir belongs to PostgreSQL $((major + 1)), but bin_dir to PostgreSQL $major"
    remember_logs "$2"
    echo $((major + 1)) >"$work/$2/data/PG_VERSION"
    kill_postmaster "$2"
    await 10 logged_since "$2" "$said" || return 1
    await 15 failed_again "$2" "$(goal_failures "$2")" || { say "$2 does not try again"; return 1; }
    [ "$(told_since "$2" "goal_failed.*$said")" = 1 ] || { say "$2 told it more than once"; return 1; }
    ! grep -q 'incompatible with server' "$(state_of "$2")/postgresql.log" # it was not even tried
}
end_other_major() { major_of "$PG_BIN" >"$work/$2/data/PG_VERSION"; }

crashed_candidates=()
begin_second_failure() {
    local candidate
    remember_logs "$2" "$3"
    crash_now "$1"
    candidate=$(promoting "$2" "$3") || return 1
    crashed_candidates+=("$candidate")
    crash_now "$candidate"
}
end_second_failure() {
    local crashed=("$1" "${crashed_candidates[@]}")
    crashed_candidates=()
    start_again "${crashed[@]}"
}
pg_ctl_by_hand() { # name, arguments
    (cd / && exec ${HOST_ENTER[$1]:+"${HOST_ENTER[$1]}"} setpriv --reuid=postgres --regid=postgres --init-groups "$PG_BIN/pg_ctl" \
        -D "$work/$1/data" "${@:2}")
}
begin_stop_by_hand() { pg_ctl_by_hand "$1" stop -m fast -t 20 >/dev/null; }
end_stop_by_hand() { :; }
begin_started_by_hand() {
    unplug "$1"
    await 10 not postmaster_of "$1" >/dev/null || return 1
    primary_is_not "$1" || await 10 primary_is_not "$1"
    (
        [ -z "$cgroup" ] || { mkdir -p "$cgroup/$1-hand" && echo 0 >"$cgroup/$1-hand/cgroup.procs"; }
        exec nsenter --net="/run/netns/$prefix-$1" -- setpriv --reuid=postgres --regid=postgres --init-groups \
            "$PG_BIN/pg_ctl" -D "$work/$1/data" -l "$work/$1/by-hand.log" -t 15 -w start >/dev/null 2>&1
    ) || say 'started by hand, it does not come up'
    in_hand=$(cd / && setpriv --reuid=postgres --regid=postgres --init-groups \
        psql -XAtq -h /var/run/postgresql -U postgres -c 'SELECT pg_is_in_recovery()' 2>&1) || :
    heal "$1"
    [ "$in_hand" != f ] # it must not take writes
}
end_started_by_hand() { pg_ctl_by_hand "$1" stop -m immediate >/dev/null 2>&1 || :; }
