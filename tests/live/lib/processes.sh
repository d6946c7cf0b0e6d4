# shellcheck shell=bash disable=SC2154,SC2004,SC2013 # The variables belong to lib.sh.
# processes.sh: starts, stops and finds the processes of a host. It is part of lib.sh.

cgroup_mount() { awk '$0 ~ / - cgroup2 / { print $5; exit }' /proc/self/mountinfo; }

cgroup_begin() {
    local point own
    cgroup=
    point=$(cgroup_mount)
    own=$(sed -n 's/^0:://p' /proc/self/cgroup)
    [ -n "$point" ] || return 0
    if mkdir "$point${own%/}/$prefix" 2>/dev/null; then
        cgroup=$point${own%/}/$prefix
        [ -e "$cgroup/cgroup.kill" ] || { rmdir "$cgroup"; cgroup=; }
    fi
}

# A program of ours for another user than root, who may not come where it was built: in /root, say. Prints where it is.
for_others() { # program
    local copy=$work/bin/${1##*/}
    [ -x "$copy" ] || { mkdir -p "$work/bin" && install -m 755 "$LIVE_BIN/$1" "$copy"; } || return 1
    echo "$copy"
}

# All processes of a host.
pids_of() { # name
    if [ -n "$cgroup" ]; then
        [ ! -d "$cgroup/$1" ] || find "$cgroup/$1" -name cgroup.procs -exec cat {} + 2>/dev/null || :
        return
    fi
    local pid
    for pid in /proc/[0-9]*; do
        case $(readlink "$pid/cwd" 2>/dev/null)/ in "$work/$1"/*) echo "${pid#/proc/}"; continue ;; esac
        case $(readlink "$pid/exe" 2>/dev/null) in */pgmesh-node | */pgmesh-guard | */pgmesh-witness) ;; *) continue ;; esac
        ! { tr '\0' ' ' <"$pid/cmdline" | grep -F "$work/mesh/$1/" >/dev/null; } 2>/dev/null || echo "${pid#/proc/}"
    done
}
is_dead() { [ -z "$(pids_of "$1")" ]; } # name

crash_now() { # name...: every process of the host, at once; who measures does not wait for the last one to be gone
    local name
    for name in "$@"; do
        [ -n "$name" ] || { say 'an empty name would crash every host'; return 1; }
        if [ -n "$cgroup" ] && [ -d "$cgroup/$name" ]; then
            echo 1 >"$cgroup/$name/cgroup.kill"
        else
            pids_of "$name" | xargs -r kill -KILL 2>/dev/null || :
        fi
        unset "PID[$name]"
    done
}
crash() { # name...
    local name
    crash_now "$@" || return 1
    for name in "$@"; do await 10 is_dead "$name" || return 1; done
}

start() { # name...
    local name program
    last_start_us=$(clock)
    for name in "$@"; do
        program=pgmesh-node
        [ "${ROLE[$name]}" != witness ] || program=pgmesh-witness
        # shellcheck disable=SC2086
        on_host "$name" env ${HOST_ENV[$name]:-} "${PROGRAMS[$name]:-$LIVE_BIN}/$program" --config "$work/mesh/$name/node.conf" </dev/null >>"$work/log/$name.log" 2>&1 &
        PID[$name]=$!
        disown
    done
}
# Members that are started after this report each file that the thread of their lease uses.
watch_loop_files() {
    local name library
    library=$(for_others live/loop_files.so)
    for name in "${MEMBERS[@]}"; do HOST_ENV[$name]+=" LD_PRELOAD=$library"; done
}
loops_used_no_file() {
    grep -qs '^loop_files: watching' "$work"/log/*.log && ! grep -s '^loop_files: used' "$work"/log/*.log
}
http_start() { # name: pgmesh-http beside the member, by the same configuration
    on_host "$1" "$LIVE_BIN/pgmesh-http" --config "$work/mesh/$1/node.conf" </dev/null >>"$work/log/http-$1.log" 2>&1 &
    disown
}
stop() { # name...: in order
    local name
    for name in "$@"; do kill -TERM "$(guard_of "$name")" 2>/dev/null || :; done
    for name in "$@"; do
        await 30 is_dead "$name" || return 1
        unset "PID[$name]"
    done
}

# Replaces the shell by a command in the host's namespace and cgroup, without a controlling terminal. Where the test has ended
# meanwhile there is none to make it in, and nothing is started. HOST_ENTER may name a program that gives the host mounts of its own.
on_host() { # name, command...
    local name=$1
    shift
    exec setsid sh -c '[ -z "$1" ] || { mkdir "$1" 2>/dev/null; echo 0 >"$1/cgroup.procs"; } || exit 1; ns=$2; shift 2; exec nsenter --net="$ns" -- "$@"' \
        sh "${cgroup:+$cgroup/$name}" "/run/netns/$prefix-$name" ${HOST_ENTER[$name]:+"${HOST_ENTER[$name]}"} "$@"
}
in_net() { # name, command...
    local name=$1
    shift
    nsenter --net="/run/netns/$prefix-$name" -- ${HOST_ENTER[$name]:+"${HOST_ENTER[$name]}"} "$@"
}

# The postmaster's pid, when postmaster.pid names a postgres that works in our data directory.
postmaster_of() { # name
    local pid data=$work/$1/data
    pid=$(head -n 1 "$data/postmaster.pid" 2>/dev/null) || return 1
    [ -n "$pid" ] && [ "$(readlink "/proc/$pid/cwd")" = "$data" ] || return 1
    case $(readlink "/proc/$pid/exe") in */postgres) echo "$pid" ;; *) return 1 ;; esac
}
guard_of() { [ -n "${PID[$1]:-}" ] && echo "${PID[$1]}"; } # name: what was started there; none since a crash
agent_of() { # name: the child of the guard that is the agent
    local pid
    for pid in $(cat "/proc/${PID[$1]}/task/${PID[$1]}/children" 2>/dev/null); do
        if { tr '\0' '\n' <"/proc/$pid/cmdline"; } 2>/dev/null | grep -x -- --agent >/dev/null; then echo "$pid"; return; fi
    done
    return 1
}
halt_postgres() { # name: every process of it; first the one that starts others
    local postmaster
    postmaster=$(postmaster_of "$1") && kill -STOP "$postmaster" && pkill -STOP -P "$postmaster"
}
kill_postmaster() { kill -KILL "$(postmaster_of "$1")"; }
kill_agent() {
    last_start_us=$(clock)
    kill -KILL "$(agent_of "$1")"
}
has_other_agent() { local now; now=$(agent_of "$1") && [ "$now" != "$2" ]; } # name, pid of the former
has_other_postmaster() { local now; now=$(postmaster_of "$1") && [ "$now" != "$2" ]; } # name, pid of the former
