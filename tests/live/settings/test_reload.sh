#!/usr/bin/env bash
# SIGHUP ends no daemon: each begins anew with its files as they are then, or goes on as before when they cannot work. A service
# manager hears which of the two it was.
. "$(dirname "$0")/../lib.sh"
live_begin reload
# A hook that takes as long as the test likes.
printf '#!/bin/sh\nuntil [ "$1" != promote ] || [ -e "%s/go" ]; do sleep 0.1; done\n' "$work" >"$work/hook"
chmod 755 "$work/hook"
touch "$work/go"
member db1 database fra "hook=$work/hook,hook_timeout=50s"
member db2 database ams "hook=$work/hook,hook_timeout=50s"
member wit1 witness lux
member app observer -
live_cluster
writer_start app --every-ms 20

primary=$(primary) term=$(term) master=$(postmaster_of "$(primary)")
says() { [ "$(grep -c -- "$2" "$work/log/$1.log" || :)" -gt "${3:-0}" ]; } # name, what, more often than
conf_of() { echo "$work/mesh/$1/node.conf"; }
add_line() { cp "$(conf_of "$1")" "$work/good.conf" && echo "$2" >>"$(conf_of "$1")"; }
restore() { cat "$work/good.conf" >"$(conf_of "$1")"; }
is_back() { [ "$(field "$1" .self)" = "$1" ] && whole 1; } # name

for name in wit1 app; do
    process=${PID[$name]}
    kill -HUP "$process"
    must "$name begins anew" await 10 says "$name" ' reload '
    must 'and the cluster is whole' await 30 is_back "$name"
    expect 'as the same process' kill -0 "$process"
    add_line "$name" 'leese = 1s'
    kill -HUP "$process"
    must "$name refuses a configuration that cannot work" await 10 says "$name" 'reload_refused.*leese'
    expect 'and goes on' kill -0 "$process"
    restore "$name"
    begun=$(grep -c ' reload ' "$work/log/$name.log")
    kill -HUP "$process"
    must 'it begins anew once that is mended' await 10 says "$name" ' reload ' "$begun"
    must 'and the cluster is whole again' await 30 is_back "$name"
done
stop wit1 || not_ok 'a witness that began anew stops in order'
start wit1
must 'and starts again' await 30 whole 1

reload() { "$LIVE_BIN/pgmesh-guard" --reload "$(guard_of "$1")" >"$work/answer" 2>&1; }
agent=$(agent_of "$primary")
expect "a reload of the primary's agent succeeds" reload "$primary"
expect 'once another one runs' has_other_agent "$primary" "$agent"
add_line "$primary" 'pg_port = 5439'
expect 'one that needs a restart of PostgreSQL fails' not reload "$primary"
expect 'and says why' grep -q 'keeps its previous configuration: pg_port was changed' "$work/answer"
restore "$primary"
expect 'with the former line it succeeds again' reload "$primary"

standby=$(other_than "$primary")
agent=$(agent_of "$standby") follower=$(postmaster_of "$standby")
add_line "$standby" 'leese = 1s'
kill_agent "$standby"
must 'an agent that cannot start with a broken configuration is tried again' await 20 says "$standby" 'cannot start with the current configuration'
expect 'and its PostgreSQL goes on' [ "$(postmaster_of "$standby")" = "$follower" ]
restore "$standby"
expect 'a reload with the mended one starts it' reload "$standby"
must 'and the cluster is whole with it' await 30 whole 1
expect 'with the same PostgreSQL' [ "$(postmaster_of "$standby")" = "$follower" ]

expect 'in all of that PostgreSQL and the term stay' [ "$(postmaster_of "$primary") $(term)" = "$master $term" ]

# A hook that still runs must not use up the lease.
rm "$work/go"
must 'the other one becomes the primary' pgmesh_as app switchover --to "$standby"
master=$(postmaster_of "$standby") term=$(term)
reload "$standby" &
reloads=$!
must 'its reload waits for the hook' await 20 says "$standby" ' reload_waits '
touch "$work/go"
expect 'and succeeds after that' wait "$reloads"
expect 'with the same PostgreSQL, in the same term' [ "$(postmaster_of "$standby") $(term)" = "$master $term" ]

# A service whose agent cannot start is stopped: nobody is left to end PostgreSQL in order but the guard.
standby=$primary
must 'the former primary is a standby' await 30 whole 1
begun=$(grep -c 'cannot start with the current configuration' "$work/log/$standby.log" || :)
add_line "$standby" 'leese = 1s'
kill_agent "$standby"
must 'its agent cannot start' await 20 says "$standby" 'cannot start with the current configuration' "$begun"
expect 'the member can be stopped' stop "$standby"
expect 'and PostgreSQL was shut down' eval 'tail -n 1 "$work/mesh/$standby/state/postgresql.log" | grep -q "database system is shut down"'
restore "$standby"
start "$standby"
must 'it is back with the mended configuration' await 30 whole 1
prove
