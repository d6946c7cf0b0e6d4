#!/usr/bin/env bash
# A cluster of the last release is upgraded member by member, under writes. While the versions are mixed, the primary is lost,
# restarted and moved in both directions, and a local port of each version follows a relay of the other.
# A primary of each version also goes through a blackout and a stall of all disks. PGMESH_RELEASE names another commit.
# It builds that release from the repository's history, unless PGMESH_RELEASED names a directory with its programs.
# DEEP
# RELEASE: last
# LIMIT: 700
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../drivers.sh"
. "$(dirname "$0")/../disks.sh"
. "$(dirname "$0")/../lib/stalls.sh"
live_begin mixed_release
disks_possible || { echo "ok $live_name # SKIP $SKIP"; exit 0; }
old=${PGMESH_RELEASED:-$("$LIVE_ROOT/tests/released.sh" "${PGMESH_RELEASE:-}")/build/default}
new=$LIVE_BIN

member db1 database fra
member db2 database ams
member wit1 witness lux
member app observer -
member oldweb host lux
member newweb host lux
live_network
unset 'MEMBERS[-1]'
unset 'MEMBERS[-1]'
must 'each voter gets a disk' make_disks db1 db2 wit1
LIVE_BIN=$old live_init
move_votes_to_disks db1 db2 wit1
for name in "${MEMBERS[@]}"; do PROGRAMS[$name]=$old; done
start_all
must 'the release forms a cluster' await 90 whole 1
begin_with_db1 1
must 'the application makes its table' make_ledger db1
writer_start

LIVE_BIN=$old start_relay wit1
relay=$!
LIVE_BIN=$old must 'its relay hands out a token' await 30 fetch_join_token lux
LIVE_BIN=$old join_host oldweb --local-port 5432
LIVE_BIN=$old start_host oldweb
join_host newweb --local-port 5432
start_host newweb

ports_lead_to() { # server
    local host
    for host in oldweb newweb; do
        [ "$(in_net "$host" timeout 10 psql -XAtq 'host=127.0.0.1 user=app dbname=app' \
            -c 'SELECT inet_server_addr() WHERE NOT pg_is_in_recovery()' 2>/dev/null)" = "${ADDRESS[$1]}" ] || return 1
    done
}
serves() { await 60 primary_is "$1" && await 30 writes_flow 1000 && await 30 ports_lead_to "$1"; } # server
upgrade() { # member
    stop "$1" || return 1
    PROGRAMS[$1]=$new
    start "$1"
    await 90 settled 1
}
fail_over() { # from, to
    crash "$1"
    serves "$2" && start "$1" && await 90 settled 1
}
restart_in_place() { logged restart.txt pgmesh_as "$1" restart "$1" --yes && serves "$1" && await 60 settled 1; } # primary
switch_over() { await 30 logged switchover.txt pgmesh_as "$1" switchover --to "$1" && serves "$1" && await 60 settled 1; } # to
# A member of the old release may still stop or replace the primary, so only the return of the service is required.
recovers_from() { # primary, command...
    "${@:2}" && await 60 acks_after "${WRITER_LOGS[0]}" "$(clock)" && await 90 settled 1 || return 1
    if primary_is "$1"; then serves "$1"; else switch_over "$1"; fi
}

must 'both ports lead to the primary' serves db1
must 'the standby is upgraded' upgrade db2
must 'an old primary restarts beside a new standby' restart_in_place db1
must 'service returns after a blackout of an old primary' recovers_from db1 black_out_for 2
must 'and after a stall of all disks' recovers_from db1 stall_for 5 db1 db2 wit1
must 'a new standby takes over from an old primary' fail_over db1 db2
must 'a new primary restarts beside an old standby' restart_in_place db2
must 'service returns after a blackout of a new primary' recovers_from db2 black_out_for 2
must 'and after a stall of all disks' recovers_from db2 stall_for 5 db1 db2 wit1
must 'an old standby takes over from a new primary' fail_over db2 db1

kill "$relay"
must 'the witness is upgraded' upgrade wit1
start_relay wit1
must 'a switchover leads to the new version' switch_over db2
must 'and back to the old one' switch_over db1
must 'and to the new one again' switch_over db2
must 'the last server is upgraded' upgrade db1
must 'the observer is upgraded' upgrade app
must 'the upgraded cluster fails over' fail_over db2 db1
prove
