#!/usr/bin/env bash
# An orderly stop of the primary waits for nobody that it does not need (held.sh). The switchover is done, the service can be stopped, and every
# acknowledged row is on the successor. What it costs is measured by BENCH_WORK=held tests/bench/pgmesh.sh.
# LIMIT: 240
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../lib/held.sh"
live_begin stop
member db1 database fra
member db2 database ams
member wit1 witness lux
member app observer -
mapfile -t options < <(held_options)
# cluster_name stands in front of what each process of PostgreSQL calls itself
live_cluster "${options[@]}" --set pg.cluster_name=orders-of-all-customers-in-frankfurt-and-amsterdam
must 'db1 is the primary' await 30 eval 'primary_is db1 || pgmesh_as db1 switchover --to db1 >/dev/null'
must 'there is something to hold it up with' held_prepare db1
writer_start
# A switch to the next WAL segment counts as 16 MB of lag until the standby's next heartbeat.
switch_over() { # from, to
    local said code=0
    said=$(pgmesh_as "$1" switchover --to "$2" 2>&1) || code=$?
    echo "$said"
    switched=$code
    [[ $said != *'too far behind'* ]]
}
moved() { # from, to
    local at
    at=$(clock)
    await 10 switch_over "$1" "$2" && [ "$switched" = 0 ] && await 20 writes_flow && say "no write for $(outage "$at" "$(clock)" | cut -d' ' -f1) ms"
}
told() { grep -q "$2" "$work/log/$1.log"; } # name, event

from=db1 to=db2
for what in subscriber archive session dump; do
    await 15 settled 1 || :
    must "$what: it is in the way" "hold_$what" "$from"
    expect "$what: the primary is moved all the same" moved "$from" "$to"
    let_go
    must "$what: both stand again" await 60 whole 1
    read -r from to <<<"$to $from"
done
expect 'the subscriber was sent away' told db1 stop_sent_away
expect 'the archive was not waited for' told db2 stop_cut_short

await 15 settled 1 || :
must 'all of them are in the way' eval 'hold_subscriber db1 && hold_session db1 && hold_dump db1 && hold_archive db1'
at=$(clock)
kill -TERM "$(guard_of db1)" # systemctl stop, as before a reboot
serves() { primary_is db2 && writes_flow; }
expect 'its service can be stopped, and the other one serves' await 30 serves
say "no write for $(outage "$at" "$(clock)" | cut -d' ' -f1) ms"
expect 'the service has ended' await 30 is_dead db1
unset "PID[db1]"
let_go
start db1
must 'both stand again' await 60 whole 1
prove
let_go
exit "$failed"
