#!/usr/bin/env bash
# Programs of release a36c648 beside new ones. Regions and host names are refused until everything that reads them is upgraded,
# and a database server that is downgraded afterwards still works as a feeder and as the primary.
# It builds that release from the repository's history, unless PGMESH_RELEASED names a directory with its programs.
# DEEP
# RELEASE: a36c648
# LIMIT: 600
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../lib/regions.sh"
live_begin regions_released
old=${PGMESH_RELEASED:-$("$LIVE_ROOT/tests/released.sh" a36c648)/build/default}

member db1 database fra
member db2 database ams
member db3 database nyc
member db4 database nyc
member wit1 witness lux
member web host -
live_network
unset 'MEMBERS[-1]'
LIVE_BIN=$old live_init
PROGRAMS[db3]=$old
start_all
must 'old and new members form a cluster' await 90 whole 3
begin_with_db1 3
must 'the application makes its table' make_ledger db1
writer_start web

runs() { [ "$(field wit1 ".members[] | select(.name == \"$1\") | .pgmesh_version == \"0.1\" | tostring")" = "$2" ]; } # name, true if old
restart_with() { # name, directory of programs
    stop "$1" || return 1
    PROGRAMS[$1]=$2
    start "$1"
    await 30 runs "$1" "$([ "$2" = "$old" ] && echo true || echo false)" && await 60 all_stream
}
streams_from() { [ "$(field "$1" ".members[] | select(.name == \"$1\") | .upstream")" = "$2" ]; } # standby, upstream
add_by_name() {
    in_net db1 "$LIVE_BIN/pgmesh" member add app,observer,lux,app.mesh.test --like "$work/mesh/db1" --out "$work/mesh/app" \
        --root-key "$work/mesh/root.key" --config "$work/mesh/operator/pgmesh.conf" --control "$work/mesh/db1/state/control.sock"
}

expect 'a region is refused while db3 is old' refuses 'db3 does not support regions' pgmesh_as db1 region set us nyc
expect 'so is near' refuses 'db3 does not support regions' pgmesh_as db1 durability near
expect 'and a host name' refuses 'db3 may not support host names' add_by_name
must 'db3 is upgraded' restart_with db3 "$LIVE_BIN"
must 'a region is defined' logged region.txt pgmesh_as db1 region set eu fra ams
must 'near is accepted' logged near.txt pgmesh_as db1 durability near
must 'db4 cascades' await 60 streams_from db4 db3

must 'db3 is downgraded' restart_with db3 "$old"
must 'db4 cascades from the old version' await 90 streams_from db4 db3
must 'the old version becomes the primary' await 60 logged switchover.txt pgmesh_as db1 switchover --to db3
expect 'it ignores near' await 60 sync_set_is 'db1 db2 db4'
expect 'and nobody cascades' await 30 streams_from db2 db3
must 'the way back succeeds' await 60 logged switchover.txt pgmesh_as db1 switchover --to db1
must 'near applies again' await 60 sync_set_is db2
must 'db3 is upgraded again' restart_with db3 "$LIVE_BIN"

# ---- application hosts ----

start_relay() { # directory of programs
    on_host wit1 "$1/pgmesh-hosts" --relay --config "$work/mesh/wit1/node.conf" </dev/null >>"$work/log/relay.log" 2>&1 &
    relay=$!
    disown
}
start_web() { # directory of programs
    on_host web "$1/pgmesh-hosts" --config "$work/web/host.conf" </dev/null >>"$work/log/web.log" 2>&1 &
    web=$!
    disown
}
end_process() { kill "$1" && await 20 not test -d "/proc/$1"; }
hosts_are_up() { [ "$(field db1 '[.hosts[].up] | add // 0')" = "$1" ]; } # number

start_relay "$old"
must 'an old relay is in the roster' await 20 grep -qs ' relay ' "$work/mesh/db1/state/roster"
token=$(pgmesh_as db1 hosts key --site lux 2>"$work/log/key.txt" | sed -n 's/.*\(pgmh1-[^ ]*\).*/\1/p')
must 'an old application host joins' logged join.txt in_net web "$old/pgmesh" hosts join "$token" --out "$work/web" --set member=web
start_web "$old"
must 'it is counted' await 30 hosts_are_up 1
expect 'a host name is refused because of the relay' refuses 'the relay on wit1 does not support host names' add_by_name
end_process "$web"
must 'the host is gone' await 30 hosts_are_up 0
end_process "$relay"
start_relay "$LIVE_BIN"
start_web "$old"
must 'the new relay counts the old host' await 30 hosts_are_up 1
expect 'a host name is refused because of the host' refuses 'application host "web" does not support host names' add_by_name
end_process "$web"
start_web "$LIVE_BIN"
expect 'and accepted once that is upgraded' await 30 logged add.txt add_by_name
prove
