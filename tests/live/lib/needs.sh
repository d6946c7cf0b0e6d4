# shellcheck shell=bash disable=SC2154,SC2015 # The variables belong to lib.sh.
# needs.sh: what a live test needs of the machine, and how it begins. It is part of lib.sh.

# Prints why the machine cannot do it; true when it can.
live_possible() {
    local tool probe=pgm$$-probe
    [ "$(id -u)" -eq 0 ] || { echo "it needs root, for network namespaces"; return 1; }
    for tool in ip iptables nsenter setpriv jq psql curl; do
        command -v "$tool" >/dev/null || { echo "$tool is not installed (packaging/install-deps.sh demo)"; return 1; }
    done
    is_isolated || { echo "$NO_ISOLATION"; return 1; }
    [ -x "$PG_BIN/postgres" ] || { echo "there is no $PG_BIN/postgres (packaging/install-deps.sh demo)"; return 1; }
    for tool in pgmesh-node pgmesh-guard pgmesh-witness pgmesh live/writer live/checker; do
        [ -x "$LIVE_BIN/$tool" ] || { echo "there is no $LIVE_BIN/$tool (make all live-build)"; return 1; }
    done
    live_room || return 1
    ip netns add "$probe" 2>/dev/null || { echo "network namespaces are not to be had here"; return 1; }
    tool=0
    ip -n "$probe" link add bridge0 type bridge 2>/dev/null || tool="the kernel makes no bridges"
    nsenter --net=/run/netns/"$probe" iptables -L -n >/dev/null 2>&1 || tool="iptables does not work here"
    ip netns del "$probe"
    [ "$tool" = 0 ] || { echo "$tool"; return 1; }
}

# Files: room for three databases, in a place where programs may be run (hooks are), which other users can reach.
live_room() {
    local probe free
    probe=$(mktemp -d "$LIVE_TMP/pgm-probe.XXXXXX" 2>/dev/null) || { echo "nothing can be written in $LIVE_TMP (PGMESH_LIVE_TMP names another folder)"; return 1; }
    printf '#!/bin/sh\n' >"$probe/program"
    chmod -R 755 "$probe"
    free=$(df -Pk "$probe" | awk 'NR == 2 { print int($4 / 1024) }')
    if [ "$free" -lt "$LIVE_ROOM_MB" ]; then
        echo "$LIVE_TMP has $free MB of room, $LIVE_ROOM_MB are needed (PGMESH_LIVE_TMP names another folder)"
    elif ! as_postgres "$probe/program" 2>/dev/null; then
        echo "user postgres cannot run programs in $LIVE_TMP (PGMESH_LIVE_TMP names another folder)"
    else
        free=
    fi
    rm -rf "$probe"
    [ -z "$free" ]
}

# For a major upgrade: programs of PG_BIN's version and of a newer one side by side, under names that differ by the number alone, as packages
# have them. PG_OLD and PG_NEW are the versions. PG_NEW_BIN names the newer one's; else this machine's packages, /opt or tests/postgresql.sh have it.
# False, with the reason in SKIP: there is none.
major_of() { "$1/postgres" --version | sed 's/.*(PostgreSQL) \([0-9]*\).*/\1/'; } # folder of programs
side_by_side() { # [the newer version]
    local bin newer='' want=${1:-} major
    PG_OLD=$(major_of "$PG_BIN")
    for bin in "${PG_NEW_BIN:-}" /usr/lib/postgresql/*/bin /opt/pg*/bin; do
        [ -z "$newer" ] && [ -x "$bin/pg_upgrade" ] || continue
        major=$(major_of "$bin")
        [ "$major" -le "$PG_OLD" ] || [ "$major" != "${want:-$major}" ] || newer=$bin
    done
    want=${want:-18}
    SKIP="there is no PostgreSQL newer than $PG_OLD, and PG_NEW_BIN names none"
    if [ -z "$newer" ] && [ "$want" -gt "$PG_OLD" ]; then
        newer=$("$LIVE_ROOT/tests/postgresql.sh" "$want") || SKIP=$newer newer=''
    fi
    [ -n "$newer" ] || return 1
    # Recent minor releases store the column option pg_attver, which pg_upgrade cannot restore into a build that does not know it.
    if grep -qa pg_attver "$PG_BIN/postgres" && ! grep -qa pg_attver "$newer/postgres"; then
        bin=$("$LIVE_ROOT/tests/postgresql.sh" 16) || { SKIP=$bin; return 1; }
        PG_BIN=$bin PG_OLD=16
    fi
    PG_NEW=$(major_of "$newer")
    mkdir "$work/pg"
    ln -s "$(dirname "$PG_BIN")" "$work/pg/$PG_OLD"
    ln -s "$(dirname "$newer")" "$work/pg/$PG_NEW"
    PG_BIN=$work/pg/$PG_OLD/bin
}

live_begin() { # name
    local why
    live_name=$1
    if ! why=$(live_possible); then
        printf '%s: ERROR:  this test cannot run here\nDETAIL:  %s.\n' "$live_name" "$why" >&2
        exit 1
    fi
    prefix=pgm$$
    trap live_end EXIT
    trap 'exit 130' INT
    trap 'exit 143' TERM HUP
    sweep
    work=$(mktemp -d "$LIVE_TMP/$prefix.XXXXXX")
    chmod 755 "$work"
    mkdir "$work/log"
    cgroup_begin
}
