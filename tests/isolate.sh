# shellcheck shell=bash
# Keeps test traffic off the machine's network. To be sourced by every script that uses test addresses, before it does
# anything else.
#
# The addresses of the test hosts may belong to somebody on the machine's real network, and a command such as
# "pgmesh doctor" dials them from wherever it is typed. So the whole script runs in an empty network namespace.
#
#     isolate_network "$@"      starts the script again in such a namespace; false if this machine cannot make one
#     require_isolation "$@"    the same, but ends the script with an error in that case
#     with_network COMMAND...   runs a download in the machine's own network
#
# A PostgreSQL that is killed leaves its shared memory behind. With own_memory=1, root's script also gets a /dev/shm and
# System V objects of its own, which the kernel frees when the last of its processes has ended.

NO_ISOLATION='it needs a network namespace of its own, for which unshare and ip must work as root or in a user namespace'

# PGMESH_MACHINE_NETWORK names the namespace that the outermost test script has left.
has_left_machine_network() {
    [ -n "${PGMESH_MACHINE_NETWORK:-}" ] && [ ! /proc/self/ns/net -ef "$PGMESH_MACHINE_NETWORK" ]
}
has_only_loopback() { ! grep -qvE '\||^ *lo:' /proc/self/net/dev; }
is_isolated() { has_left_machine_network || has_only_loopback; }

# A new /dev/shm would hide whatever the test was given there.
can_own_memory() {
    [[ " $PWD $0 ${PGMESH_BUILD:-} ${PGMESH_LIVE_TMP:-} ${PGMESH_LIVE_LOGS:-} ${TMPDIR:-}" != *' /dev/shm/'[!\ ]* ]]
}

isolate_network() { # the script's arguments
    local again machine enter
    ! has_left_machine_network || return 0

    # Bash keeps the script open as descriptor 255, which finds it even after a change of directory. An interactive shell
    # or a subshell cannot be started again.
    if [ "$BASHPID" != $$ ]; then
        again=()
    elif [ -n "${BASH_EXECUTION_STRING:-}" ]; then
        again=(-c "$BASH_EXECUTION_STRING" "$0")
    elif [ -f "/proc/$$/fd/255" ]; then
        again=("$(readlink "/proc/$$/fd/255")")
    fi

    # Another user than root has the privilege to start the loopback interface only in a user namespace, and then drops it.
    enter=(unshare --net sh -c 'PATH=$PATH:/usr/sbin:/sbin ip link set lo up && exec "$@"' sh)
    if [ "$(id -u)" -ne 0 ]; then
        enter=(unshare --map-current-user --keep-caps "${enter[@]:1}" setpriv --inh-caps=-all --ambient-caps=-all)
    elif [ "${own_memory:-0}" = 1 ] && [ -z "${PGMESH_OWNS_MEMORY:-}" ] && can_own_memory; then
        enter+=(env PGMESH_OWNS_MEMORY=1 unshare --ipc --mount --propagation slave
            sh -c 'mount -t tmpfs tmpfs /dev/shm && exec "$@"' sh)
    fi
    if [ -z "${again[*]:-}" ] || ! "${enter[@]}" true 2>/dev/null; then
        is_isolated
        return
    fi
    exec {machine}</proc/self/ns/net
    PGMESH_MACHINE_NETWORK=/proc/$$/fd/$machine exec "${enter[@]}" "$BASH" "${again[@]}" "$@"
}

require_isolation() { # the script's arguments
    isolate_network "$@" && return
    printf '%s: ERROR:  this test cannot run here\nDETAIL:  %s.\n' "${0##*/}" "${NO_ISOLATION^}" >&2
    exit 1
}

# Only root can go back. For another user the download fails, as it does on a machine without a network.
with_network() { # command...
    if has_left_machine_network && [ "$(id -u)" -eq 0 ]; then
        nsenter --net="$PGMESH_MACHINE_NETWORK" -- "$@"
    else
        "$@"
    fi
}
