# shellcheck shell=bash disable=SC2154 # The variables belong to lib.sh and arena.sh.
# Faults of faults.txt: agents and guards that are killed, stopped or short of memory. faults.sh explains the functions and sources this file.

begin_agent_kill() { kill_agent "$1"; }
end_agent_kill() { :; }
begin_agent_stop() { kill -STOP "$(agent_of "$1")"; }
end_agent_stop() { signal_host CONT "$1"; }
# The guard kills what it cannot freeze.
begin_agent_stop_no_freeze() {
    remember_logs "$1"
    echo freeze >"$work/$1.fserror"
    begin_agent_stop "$1"
    await 5 logged_since "$1" 'cannot be frozen and is killed'
}
end_agent_stop_no_freeze() { fs_right "$1"; signal_host CONT "$1"; }
lacks_agent_stop_no_freeze() {
    if [ -n "$cgroup" ]; then return 1; fi
    echo 'no cgroup v2 that could refuse'
}
begin_guard_kill() {
    former=$(agent_of "$1")
    last_start_us=$(clock)
    kill -KILL "$(guard_of "$1")"
}
end_guard_kill() { adopt_guard "$1" "$former"; }
begin_guard_stop() { kill -STOP "$(guard_of "$1")"; }
end_guard_stop() { signal_host CONT "$1"; }
begin_watchers_kill() {
    # shellcheck disable=SC2046
    kill -KILL "$(guard_of "$1")" $(agent_of "$1")
}
end_watchers_kill() { revive "$1"; }
# shellcheck disable=SC2046
begin_watchers_stop() { kill -STOP $(watchers_of "$1"); }
end_watchers_stop() { signal_host CONT "$1"; }
lacks_watchers_freeze() { [ -z "$cgroup" ] && echo 'only cgroup v2 can keep a guard from running'; }
begin_watchers_freeze() { blind "$1"; freeze_guard "$1" && begin_watchers_stop "$1"; }
end_watchers_freeze() { end_host_stop "$1"; }
begin_host_stop() { blind "$1"; freeze_guard "$1" && signal_host STOP "$1"; }
end_host_stop() { signal_host CONT "$1"; thaw_guard "$1"; sees "$1"; }
begin_host_stop_short() { begin_host_stop "$@"; sleep 0.4; end_host_stop "$@"; }
end_host_stop_short() { :; }
begin_standby_agent_kill() { kill_agent "$2"; }
end_standby_agent_kill() { :; }
begin_standby_agent_stop() { begin_agent_stop "$2"; }
end_standby_agent_stop() { end_agent_stop "$2"; }
begin_standby_guard_kill() { begin_guard_kill "$2"; }
end_standby_guard_kill() { end_guard_kill "$2"; }

# The kernel is told to page out whatever it can of those that must not wait for a disk: all of it is locked. A program that is
# not shows what would go.
paged_out() { # what is expected (kept, gone), pid
    local before after refused taken
    read -r _ before _ after _ refused _ taken < <("$LIVE_BIN/live/pageout" "$2") || return 1
    say "process $2: $before kB, then $after kB; $refused mappings refused, $taken kB of address space not"
    case $1 in
        kept) [ "$refused" -gt 0 ] && [ "$taken" = 0 ] && [ "$after" -ge $((before * 9 / 10)) ] ;;
        gone) [ "$after" -lt $((before * 9 / 10)) ] ;;
    esac
}
unlocked_program() { exec "$work/bin/unlocked" -c 'sleep 60; :'; }
begin_paged_out() {
    local pid
    for pid in $(watchers_of "$1") $(guard_of wit1); do paged_out kept "$pid" || return 1; done
    cp "$(command -v bash)" "$work/bin/unlocked" # its pages are nobody else's
    in_background unlocked unlocked_program
    await 5 grep -qs unlocked "/proc/${BACKGROUND[unlocked]}/cmdline" && paged_out gone "${BACKGROUND[unlocked]}"
}
end_paged_out() { until_over unlocked; }
lacks_paged_out() {
    if "$LIVE_BIN/live/pageout" $$ >/dev/null 2>&1; then return 1; fi
    echo 'the kernel pages no other process out (process_madvise, Linux 5.10)'
}

# The kernel's OOM killer, in a cage of its own for the one process that it shall find: a memory cgroup v1. (With v2 a process
# would have to leave the cgroup that it is fenced by.)
memory_mount() { awk '/ - cgroup / && / [a-z,]*memory[a-z,]*$/ { print $5; exit }' /proc/self/mountinfo; }
lacks_memory_cage() {
    local own
    own=$(memory_mount)$(sed -n 's/^[0-9]*:[a-z,]*memory[a-z,]*://p' /proc/self/cgroup)
    cage=${own%/}/$prefix-cage
    if mkdir -p "$cage" 2>/dev/null && [ -w "$cage/memory.limit_in_bytes" ]; then return 1; fi
    echo 'no memory cgroup v1 can be made'
}
lacks_oom_agent() { lacks_memory_cage; }
lacks_oom_session() { lacks_memory_cage; }
shut_in() { # pid, bytes
    lacks_memory_cage >/dev/null && return 1
    echo "$2" >"$cage/memory.limit_in_bytes" && echo "$1" >"$cage/cgroup.procs"
}
oom_killed() { awk '$1 == "oom_kill" && $2 > 0 { found = 1 } END { exit !found }' "$cage/memory.oom_control"; }
open_cage() { [ ! -d "${cage:-}" ] || await 5 rmdir "$cage"; }
begin_oom_agent() {
    former=$(agent_of "$1")
    last_start_us=$(clock)
    shut_in "$former" 4096 && await 5 oom_killed && await 5 has_other_agent "$1" "$former"
}
end_oom_agent() { open_cage; }
begin_oom_session() {
    in_background session sql "$1" "SELECT pg_sleep(1); SELECT length(string_agg(repeat(md5(x::text), 1000), '')) FROM generate_series(1, 20000) AS x"
    await 5 pg_pids_any "$1" 'postgres postgres \[local\] SELECT' || return 1
    shut_in "$(pg_pids "$1" 'postgres postgres \[local\] SELECT' | head -n 1)" 67108864 && await 10 oom_killed
}
end_oom_session() { until_over session; open_cage; }

# A server whose guard is frozen while its agent is stopped is fenced by nobody: what it answers to reads proves nothing
# (README, limits). Its acknowledgements are judged all the same.
EXCUSES=()
declare -A BLIND=()
blind() { BLIND[$1]=$(clock); }
sees() {
    EXCUSES+=(--excuse "$1:${BLIND[$1]}:$(($(clock) + 1000000))")
    unset "BLIND[$1]"
}
