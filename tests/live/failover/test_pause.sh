#!/usr/bin/env bash
# Paused: nobody takes over by itself, everybody says so; an operator's failover or a resume ends it.
. "$(dirname "$0")/../lib.sh"
live_begin pause
three_databases
live_cluster
writer_start
was=$(primary)
must 'pause is accepted' pgmesh_as app pause --reason 'works on the network'
shown() { status "$1" | jq -e '.paused and (.paused_why | test("works on the network"))' >/dev/null; }
for name in db1 db2 db3 wit1 wit2 app; do expect "$name shows the pause and its reason" await 5 shown "$name"; done
a_standby() { printf '%s\n' db1 db2 db3 | grep -vx -m 1 "$was"; }
is_refused() { # words of the hint
    local said
    ! said=$(pgmesh_as app switchover --to "$(a_standby)" 2>&1) && grep -qF "$1" <<<"$said" && primary_is "$was"
}
expect 'a switchover is refused, since nobody would take over' is_refused 'pgmesh resume'
crash "$was"
expect 'nobody takes over while paused' never 4 primary_is_not "$was"
keeps_words_together() {
    local width
    for width in $(seq 60 4 120); do
        grep -q 'NOT SERVING' <<<"$(COLUMNS=$width pgmesh_as app status 2>&1 || :)" || return 1
    done
}
expect 'the status says so at any width' keeps_words_together
# The one whose WAL ends last: the other one may lack what this one has confirmed.
furthest() {
    local name
    for name in db1 db2 db3; do
        [ "$name" = "$was" ] || printf '%s %s\n' "$(sql "$name" "SELECT pg_last_wal_receive_lsn() - '0/0'")" "$name"
    done | sort -rn | awk 'NR == 1 { print $2 }'
}
to=$(furthest)
must "an operator's failover to $to is done all the same" pgmesh_as app failover --to "$to"
must "$to is the primary" await 20 primary_is "$to"
start "$was"
must 'the former primary comes back' await 60 whole 2
must 'resume is accepted' pgmesh_as app resume
resumed() { [ "$(field app '.paused | tostring')" = false ]; }
expect 'no member shows a pause' await 5 resumed
crash "$(primary)"
must 'after resume a failover happens by itself' await 20 primary_is_not "$to"
start "$to"
must 'and the lost one comes back' await 60 whole 2
names_newest_term() { # member
    local said
    said=$(pgmesh_as "$1" why 2>&1) && grep -qE "now in term $(term)\$|term [0-9]+ [^ ]+ $(term) " <<<"$said"
}
expect 'it does not pass off an earlier election as the last one' names_newest_term "$to"

# The member outlives its PostgreSQL and gives up the term, so it answers but cannot end the pause.
was=$(primary)
must 'failover is paused again' pgmesh_as app pause
chmod 0 "$work/$was/data/global/pg_control"
kill_postmaster "$was"
must 'the primary gives up its term' await 60 grep -q "+released  $was gave up" "$work/log/app.log"
must 'resume starts the failover' await 10 pgmesh_as app resume
must 'a standby takes over' await 20 primary_is_not "$was"
chmod 600 "$work/$was/data/global/pg_control"
must 'the cluster is whole again' await 90 whole 2

was=$(primary)
for name in db1 db2 db3; do
    echo 'observe_only = on' >>"$work/mesh/$name/node.conf"
    must "$name only observes" await 30 logged reload.txt "$LIVE_BIN/pgmesh-guard" --reload "$(guard_of "$name")"
done
all_observe() { [ "$(field "$was" '[.members[] | select(.observe_only)] | length')" = 3 ]; }
must 'the primary knows that' await 10 all_observe
must 'the new agents find the cluster whole' await 30 whole 2
expect 'observe_only bars a switchover too' is_refused 'observe_only = off'
term=$(field app .term) postmaster=$(postmaster_of "$was")
kill_postmaster "$was"
is_restarted() { has_other_postmaster "$was" "$postmaster" && sql "$was" 'SELECT 1' >/dev/null 2>&1 && whole 2; }
expect 'a crashed PostgreSQL is then restarted in place' await 60 is_restarted
expect 'in the same term' [ "$(field app .term)" = "$term" ]

chmod 0 "$work/$was/data/global/pg_control"
kill_postmaster "$was"
must 'one that cannot start gives up its term' await 60 grep -q "+released  $was gave up term $term:" "$work/log/app.log"
chmod 600 "$work/$was/data/global/pg_control"
# A standby may still win that election, because the reload has left the others without a vote for a moment.
starts_election() { logged failover.txt pgmesh_as app failover --to "$was" || [ "$(field app .term)" != "$term" ]; }
expect 'once it is repaired, an operator can name it in a failover' await 10 starts_election
must 'the cluster is whole in the end' await 90 whole 2
prove
