# shellcheck shell=bash
# faults.sh: what can be done to a cluster of lib.sh, one pair of functions for each fault. To be sourced after lib.sh.
#
#     begin_NAME P S T      does it to the primary P and its standbys S and T
#     end_NAME P S T        takes it back; what was killed is started again. False: it could not, or what else must have been seen
#                           of it was not
#
# faults.txt is the table of them, with what is expected of each (names with dashes there, functions with underscores).
# Whatever is expected, the oracle of arena.sh holds in every case. The functions are in faults/, by subject.

FAULTS=$(grep -v "^#" "$LIVE_ROOT/tests/live/faults.txt")

# ---- the table -------------------------------------------------------------------------------------------------------

fault_names() { awk -F'|' 'NF == 4 { gsub(/ /, "", $1); print $1 }' <<<"$FAULTS"; }
fault_field() { # name, number: 2 expectation, 3 hold, 4 text
    local value
    value=$(awk -F'|' -v n="$1" -v f="$2" '{ k = $1; gsub(/ /, "", k) }
        k == n { v = $f; gsub(/^ +| +$/, "", v); print v }' <<<"$FAULTS")
    case $value in
        silent:*) echo "failover:$((${value#*:} + $(find_added_patience)))" ;;
        *) echo "$value" ;;
    esac
}
# Prints the seconds by which the next primary waits longer than answer_timeout (3 s). Each term that was given up for
# silence doubles that time, up to a minute, until ten minutes pass without one.
find_added_patience() {
    local at last=0 patience=3
    # shellcheck disable=SC2154 # The variable belongs to lib.sh.
    while read -r at _; do
        at=$(date -d "$at" +%s)
        [ $((at - last)) -le 600 ] || patience=3
        last=$at patience=$((patience * 2 > 60 ? 60 : patience * 2))
    done < <(grep -hs '+primary-failing  PostgreSQL does not answer' "$work"/log/db?.log | sort)
    [ $((EPOCHSECONDS - last)) -le 600 ] || patience=3
    echo $((patience - 3))
}
begin_fault() { local f=begin_${1//-/_}; shift; "$f" "$@"; }
end_fault() { local f=end_${1//-/_}; shift; "$f" "$@"; }

# Prints why a fault cannot be made on this machine; false: it can. A fault that needs what is not everywhere has a
# function lacks_NAME that does the same.
cannot_be_made() { # fault
    local f=lacks_${1//-/_}
    if [ "$disks" = 0 ] && needs_disk "$1"; then echo 'no loop devices with ext4'; return; fi
    declare -F "$f" >/dev/null && "$f"
}

# ---- processes of a host ---------------------------------------------------------------------------------------------

# The PostgreSQL processes of a host whose title matches.
pg_pids() { # name, extended regular expression
    local pid
    for pid in $(pids_of "$1"); do
        if { tr '\0' ' ' <"/proc/$pid/cmdline"; } 2>/dev/null | grep -Eq "^postgres: $2"; then echo "$pid"; fi
    done
}
signal_pg() { # signal, name, expression: false when there is none
    local pids
    pids=$(pg_pids "$2" "$3")
    # shellcheck disable=SC2086
    [ -n "$pids" ] && kill "-$1" $pids 2>/dev/null
}
signal_host() { # signal, name: all of it
    pids_of "$2" | xargs -r kill "-$1" 2>/dev/null || :
}
anchor_of() { # name
    local pid
    for pid in $(cat "/proc/${PID[$1]}/task/${PID[$1]}/children" 2>/dev/null); do
        case $(readlink "/proc/$pid/exe") in */pgmesh-guard) echo "$pid" ;; esac
    done
}
watchers_of() { echo "$(guard_of "$1" || :) $(agent_of "$1" || :) $(anchor_of "$1" || :)"; }
# SIGSTOP holds a guard only until its lease ends. A frozen cgroup holds it as a debugger or a paused machine would.
freeze_guard() { # name
    local frozen=$cgroup/$1/frozen-guard
    [ -z "$cgroup" ] || { mkdir -p "$frozen" && echo 1 >"$frozen/cgroup.freeze" && guard_of "$1" >"$frozen/cgroup.procs"; }
}
thaw_guard() { # name
    local guard
    [ -n "$cgroup" ] && read -r guard <"$cgroup/$1/frozen-guard/cgroup.procs" || return 0
    echo "$guard" >"$cgroup/$1/cgroup.procs"
}
revive() { # name...: start those of which nothing runs any more; others are crashed first
    local name
    for name in "$@"; do
        crash "$name" || return 1
        start "$name"
    done
}
start_again() { # name...
    local name
    for name in "$@"; do await 10 is_dead "$name" || return 1; done
    start "$@"
}
# A guard that was killed left its agent as the next guard, or nothing.
adopt_guard() { # name, the agent it had
    if [ -n "$2" ] && [ -d "/proc/$2" ] && [[ $(readlink "/proc/$2/exe") == */pgmesh-guard ]]; then PID[$1]=$2; else revive "$1"; fi
}

for subject in "$LIVE_ROOT"/tests/live/faults/*.sh; do . "$subject"; done
