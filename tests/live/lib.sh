# shellcheck shell=bash
# lib.sh: a cluster on this machine, for tests/live, the demo and the bench. To be sourced by bash.
#
#     . tests/live/lib.sh
#     live_begin NAME                        a work directory, traps, checks of what is needed
#     member NAME ROLE SITE [OPTIONS]        a host to be (SITE "-": on the backbone itself)
#     live_network                           namespaces, bridges, cables
#     live_init [OPTIONS of pgmesh init]     a folder for each member
#     start NAME... / stop NAME... / crash NAME...
#
# Each host is a network namespace; each site a bridge, and all sites hang on one backbone, so that a host's cable and a
# site's trunk can be pulled:
#
#     db1 ── site fra ──┐
#     db2 ── site ams ──┼── backbone ── app (no site of its own)
#     db3 ──┘  lux ─────┘
#
# All namespaces are named pgm<pid of the script>-..., addresses exist only inside them, files are below one directory
# of mktemp in PGMESH_LIVE_TMP (/tmp). What a host runs stays in a cgroup of that host where cgroup v2 is to be had; otherwise the host is
# whoever was started with its folder or works in its directory. The trap removes it all.
# The script itself runs in an empty network namespace (tests/isolate.sh), so that nothing it types can reach a real host.

set -euo pipefail
. "$(dirname "${BASH_SOURCE[0]}")/../isolate.sh"
own_memory=1
isolate_network "$@" || : # live_possible says so
# Whatever the caller's shell is set to: numbers have points, files can be read by the users that they are for, and
# psql goes where it is told.
export LC_ALL=C.UTF-8
umask 022
for variable in ${!PG@}; do
    case $variable in PGMESH_* | PG_BIN | PG_NEW_BIN) ;; *) unset "$variable" ;; esac
done

LIVE_ROOT=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
. "$LIVE_ROOT/tests/lib/jq.sh"
LIVE_BIN=${PGMESH_BUILD:-build/default}
case $LIVE_BIN in /*) ;; *) LIVE_BIN=$LIVE_ROOT/$LIVE_BIN ;; esac
# The newest PostgreSQL that is installed here, unless PG_BIN names another one.
[ -n "${PG_BIN:-}" ] || PG_BIN=$(printf '%s\n' /usr/lib/postgresql/*/bin | sort -V | tail -n 1)
LIVE_TMP=${PGMESH_LIVE_TMP:-/tmp}
LIVE_ROOM_MB=1000

declare -A ROLE=() SITE=() ADDRESS=() EXTRA=() PID=() SITE_NUMBER=() HOST_ENV=() HOST_ENTER=() BIN_DIR=() PROGRAMS=()
MEMBERS=()
WRITER_PIDS=()
WRITER_LOGS=()
live_name='' work='' prefix='' cgroup='' failed=0 last_start_us=0

. "$LIVE_ROOT/tests/live/lib/results.sh"
. "$LIVE_ROOT/tests/live/lib/says.sh"
. "$LIVE_ROOT/tests/live/lib/needs.sh"
. "$LIVE_ROOT/tests/live/lib/processes.sh"
. "$LIVE_ROOT/tests/live/lib/network.sh"
. "$LIVE_ROOT/tests/live/lib/cluster.sh"
. "$LIVE_ROOT/tests/live/lib/application.sh"

# ---- the end -------------------------------------------------------------------------------------------------------

remove_namespaces() { # prefix
    local ns
    for ns in $(ip netns list 2>/dev/null | awk -v p="$1-" 'index($1, p) == 1 { print $1 }'); do
        ip netns del "$ns" 2>/dev/null || :
    done
}
remove_cgroup() { # path
    [ -d "$1" ] || return 0
    for _ in $(seq 100); do
        echo 1 >"$1/cgroup.kill" 2>/dev/null || : # once more each time: one that was being started may have come in since
        find "$1" -depth -type d -exec rmdir {} + 2>/dev/null || :
        [ -d "$1" ] || return 0
        sleep 0.05
    done
}

# File systems below a directory, those that a test has frozen too.
remove_mounts() { # directory
    local at
    for at in $(awk -v d="$1/" 'index($5, d) == 1 { print $5 }' /proc/self/mountinfo | tac); do
        fsfreeze -u "$at" 2>/dev/null || :
        umount -l "$at" 2>/dev/null || :
    done
}

# What an earlier script left behind when it was killed: everything bears the pid of its script.
sweep() {
    local found pid
    for found in $(ip netns list 2>/dev/null | sed -n 's/^pgm\([0-9]*\)-.*/\1/p' | sort -u); do
        [ -d "/proc/$found" ] || remove_namespaces "pgm$found"
    done
    while read -r found; do
        pid=${found##*/pgm}
        case $pid in *[!0-9]*) ;; *) [ -d "/proc/$pid" ] || remove_cgroup "$found" ;; esac
    done < <(find "$(cgroup_mount)" -maxdepth 6 -type d -name 'pgm[0-9]*' 2>/dev/null)
    for found in "$LIVE_TMP"/pgm[0-9]*.??????; do
        pid=${found##*/pgm}
        pid=${pid%.*}
        case $pid in *[!0-9]*) ;; *) [ -d "/proc/$pid" ] || { remove_mounts "$found"; rm -rf "$found"; } ;; esac
    done
}

keep_logs() {
    local to=${PGMESH_LIVE_LOGS:-$LIVE_BIN/live-logs}/$live_name
    rm -rf "$to"
    mkdir -p "$to"
    cp -r "$work/log/." "$to/" 2>/dev/null || :
    local name
    for name in "${MEMBERS[@]}"; do
        cp "$work/mesh/$name/state/postgresql.log" "$to/$name-postgresql.log" 2>/dev/null || :
        cp "$work/mesh/$name/state/journal" "$to/$name-journal" 2>/dev/null || :
        status "$name" >"$to/$name-status.json" 2>/dev/null || :
    done
    say "logs are kept in $to"
}

live_end() {
    local code=$? command=${BASH_COMMAND%%$'\n'*} name pid
    trap '' INT TERM HUP
    trap - EXIT
    set +e
    if [ "$code" -ne 0 ] && [ "$code" -lt 128 ] && [ "$failed" != 1 ]; then
        say "the last command was: $command"
        not_ok "the script ended early, with status $code"
    fi
    if [ -n "$work" ]; then
        { [ "$failed" = 0 ] && [ "$code" = 0 ]; } || [ "${LIVE_RETRY:-0}" != 1 ] || check_ledger_after_failure
        [ -z "$cgroup" ] || awk '$1 == "usage_usec" { printf "# its hosts used %.1f s of processor time\n", $2 / 1e6 }' "$cgroup/cpu.stat"
        { [ "$failed" = 0 ] && [ -z "${PGMESH_LIVE_LOGS:-}" ]; } || keep_logs
        for pid in "${WRITER_PIDS[@]}"; do kill -KILL "$pid" 2>/dev/null; done
        for name in $(awk -v d="$work/" 'index($5, d) == 1 { print $5 }' /proc/self/mountinfo); do
            fsfreeze -u "$name" 2>/dev/null # or nothing that waits for it could be killed
        done
        if [ -n "$cgroup" ]; then
            remove_cgroup "$cgroup"
        else
            for name in "${MEMBERS[@]}"; do crash "$name"; done
        fi
        [ -z "${cage:-}" ] || rmdir "$cage" 2>/dev/null
        remove_namespaces "$prefix"
        remove_mounts "$work"
        rm -rf "$work"
    fi
    [ "$code" -lt 128 ] || exit "$code"
    [ "$code" -ne 0 ] || exit "$failed" # a bare exit here would mean the status from before the trap
    exit 1
}
