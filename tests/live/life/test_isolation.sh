#!/usr/bin/env bash
# No test sends a packet into the network of the machine that runs it. A host of this test plays that machine: it has a
# default route, and counts what leaves it while other tests run there.
# CORE
. "$(dirname "$0")/../lib.sh"
live_begin isolation
member machine host -
member router host -
live_network
in_net machine ip route add default via "${ADDRESS[router]}"
in_net machine iptables -A OUTPUT -o eth0 -j REJECT

packets_sent() { in_net machine iptables -L OUTPUT -nvx | awk '$3 == "REJECT" { print $1 }'; }
on_machine() { in_net machine env -u PGMESH_MACHINE_NETWORK PGMESH_BUILD="$LIVE_BIN" "$@" >>"$work/log/machine.txt" 2>&1; }
answers_about_db2() { [[ $("$LIVE_BIN/pgmesh" members --config "$work/far/wit1/node.conf" 2>&1) == *db2* ]]; }

"$LIVE_BIN/pgmesh" init --open-root-key --cluster far --out "$work/far" --member db1,database,fra,10.99.1.1:7400 \
    --member db2,database,ams,10.99.2.1:7400 --member "wit1,witness,lux,${ADDRESS[router]}:7400" >"$work/log/init.txt" 2>&1
on_host router "$LIVE_BIN/pgmesh-witness" --config "$work/far/wit1/node.conf" </dev/null >"$work/log/wit1.log" 2>&1 &
disown
must 'a member tells the addresses of the others' await 20 answers_about_db2
export DOCTOR="$LIVE_BIN/pgmesh doctor --config $work/far/wit1/node.conf"

# Prints a test that begins with these lines, types "pgmesh doctor", and notes that it came that far.
plant() { # name, first lines
    printf '#!/bin/bash\ncd %q\n%s\n$DOCTOR || :\ntouch %q\n' "$LIVE_ROOT" "$2" "$work/$1.ran" >"$work/$1.sh"
    chmod +x "$work/$1.sh"
    echo "$work/$1.sh"
}
stays_inside() { # name, command...
    local before
    before=$(packets_sent)
    on_machine "${@:2}" || :
    [ -e "$work/$1.ran" ] && [ "$(packets_sent)" = "$before" ]
}

on_machine "$(plant bare :)"
must 'control: a bare "pgmesh doctor" is seen to dial' [ "$(packets_sent)" -gt 0 ]

expect 'a live test sends nothing' stays_inside live "$(plant live '. tests/live/lib.sh')"
expect 'nor does one that is given to "bash -c"' stays_inside typed bash -c "$(cat "$(plant typed '. tests/live/lib.sh')")"
expect 'nor does a test of Kubernetes' stays_inside kube "$(plant kube '. tests/kube/lib.sh')"
expect 'nor does a test of booted hosts or containers' stays_inside booted \
    env BUILDDIR="$work" "$(plant booted '. tests/packages/lib.sh; . tests/packages/hosts.sh')"
expect 'nor does a unit test' stays_inside unit "$LIVE_ROOT/tests/run/unit.sh" "$(plant unit :)"
plant cli : >/dev/null
expect 'nor does a test of the command line' stays_inside cli "$LIVE_ROOT/tests/cli/run.sh" \
    "$(realpath --relative-to "$LIVE_ROOT/tests/cli" "$work/cli")"

on_machine bash -c '. "$0/tests/live/lib.sh"; with_network ip -o link show eth0 >"$1"' "$LIVE_ROOT" "$work/download.txt" || :
expect "a download gets the machine's network" grep -q eth0 "$work/download.txt"

leaves_no_memory() {
    local segments
    segments=$(</proc/sysvipc/shm)
    on_machine env -u PGMESH_OWNS_MEMORY bash -c '. "$0/tests/live/lib.sh"; touch "/dev/shm/$1.left"; ipcmk -M 4096' "$LIVE_ROOT" "$prefix" &&
        [ ! -e "/dev/shm/$prefix.left" ] && [ "$(</proc/sysvipc/shm)" = "$segments" ]
}
! can_own_memory || expect 'the shared memory of a live test ends with it' leaves_no_memory

# The files of tests/cli are read by their runner, and kube.sh makes namespaces of its own for everything that it starts.
find_unisolated_scripts() {
    cd "$LIVE_ROOT"
    find tests packaging -name '*.sh' -perm -u+x ! -path 'tests/cli/*' ! -path tests/kube/kube.sh -print0 |
        xargs -0 grep -lE '^[^#]*\b(10\.[0-9]+|192\.168|172\.(1[6-9]|2[0-9]|3[01]))\.' |
        xargs grep -LE '^(\. .*(live/lib|packages/hosts)\.sh|require_isolation )' |
        while read -r script; do
            case $script in tests/live/* | tests/kube/*) grep -q '^\. .*/lib\.sh' "$script" && continue ;; esac
            echo "$script"
        done
}
unisolated=$(find_unisolated_scripts)
expect "every script with a test address isolates itself${unisolated:+, but not ${unisolated//$'\n'/ }}" [ -z "$unisolated" ]
