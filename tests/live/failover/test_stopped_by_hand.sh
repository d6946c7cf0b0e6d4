#!/usr/bin/env bash
# Somebody stops a server that pgmesh runs, with a signal or with pg_ctl, while an application keeps a session open.
# LIMIT: 400
. "$(dirname "$0")/../lib.sh"
live_begin "stopped_by_hand${is_thorough:+_all}"
member db1 database fra
member db2 database ams
member wit1 witness lux
live_cluster --set lease=2s
begin_with_db1 1
writer_start wit1
export COLUMNS=300

pg_ctl() { (on_host "$1" setpriv --reuid=postgres --regid=postgres --init-groups env -C / "$PG_BIN/pg_ctl" -D "$work/$1/data" \
    -l "$work/$1/by-hand.log" -t 10 "${@:2}") >>"$work/log/pg_ctl.txt" 2>&1 || :; } # name, arguments
signal() { kill "-$2" "$(postmaster_of "$1")"; } # name, signal
has_session() { [ "$(sql "$1" "SELECT count(*) > 0 FROM pg_stat_activity WHERE query LIKE 'SELECT pg_sleep%'")" = t ]; }
has_logged() { grep -q "$2" "$work/log/$1.log"; } # name, words
is_healthy() { has_other_postmaster "$1" "$2" && whole 1 && writes_flow; } # name, former postmaster

try() { # primary or standby, function, its arguments after the name
    local name postmaster
    name=$(primary)
    [ "$1" = primary ] || name=$(other_than "$name")
    postmaster=$(postmaster_of "$name")
    sql "$name" 'SELECT pg_sleep(600)' >/dev/null 2>&1 &
    await 10 has_session "$name"
    "$2" "$name" "${@:3}"
    must "${*:2} on the $1: the cluster is healthy again" await 30 is_healthy "$name" "$postmaster"
}
for role in standby primary; do
    try "$role" signal TERM
    try "$role" pg_ctl restart -m smart
    [ -n "${is_thorough:-}" ] || continue
    try "$role" signal INT
    try "$role" signal QUIT
    try "$role" pg_ctl stop -m smart
    try "$role" pg_ctl stop -m fast
    try "$role" pg_ctl stop -m immediate
    try "$role" pg_ctl restart -m fast
    try "$role" pg_ctl restart -m immediate
done

# The start that pg_ctl attempts competes with the agent's, and during a pause no election could make up for a lost term.
if [ -n "${is_thorough:-}" ]; then
    must 'failover is paused for some restarts' logged pause.txt pgmesh_as wit1 pause
    term=$(term)
    for _ in 1 2 3 4 5 6 7 8; do try primary pg_ctl restart -m fast; done
    expect 'the primary has kept its term' [ "$(term)" = "$term" ]
    must 'that pause is ended' logged resume.txt pgmesh_as wit1 resume
fi
expect 'no shutdown had to be cut off' not grep -q 'stopped_by_hand.*killing' "$work"/log/db?.log

# ---- a shutdown that waits for a session which ignores it

standby=$(other_than "$(primary)")
postmaster=$(postmaster_of "$standby")
sql "$standby" "COPY (SELECT 1) TO PROGRAM 'trap \"\" INT TERM; touch $work/$standby/held; sleep 600'" >/dev/null 2>&1 &
must 'a session waits for a program' await 10 test -e "$work/$standby/held"
signal "$standby" TERM
must 'a shutdown that stands still is ended' await 30 is_healthy "$standby" "$postmaster"
expect '... and the log says why' has_logged "$standby" 'does not advance'

# ---- a shutdown checkpoint that takes longer than that

slow_down() { # process, seconds
    timeout "$2" strace -qq -o /dev/null -e trace=pwrite64 -e inject=pwrite64:delay_exit=50000 -p "$1" || :
}
stop_slowly() { # seconds: sets `was`, `postmaster` and `checkpointer`
    was=$(primary)
    postmaster=$(postmaster_of "$was")
    checkpointer=$(sql "$was" "SELECT pid FROM pg_stat_activity WHERE backend_type = 'checkpointer'")
    sql "$was" "CREATE TABLE dirty_$1 (n int); INSERT INTO dirty_$1 SELECT generate_series(1, 200000)" app
    slow_down "$checkpointer" "$1" &
    await 10 grep -q '^TracerPid:.[1-9]' "/proc/$checkpointer/status" && signal "$was" INT
}
if [ -n "${is_thorough:-}" ] && command -v strace >/dev/null; then
    must 'failover is paused' logged pause.txt pgmesh_as wit1 pause
    must 'the primary begins a long shutdown checkpoint' stop_slowly 10
    expect 'it is not killed, because no standby may take over' never 7 not test -e "/proc/$checkpointer"
    must 'the cluster is healthy after it' await 60 is_healthy "$was" "$postmaster"

    must 'failover is resumed' logged resume.txt pgmesh_as wit1 resume
    must 'all have settled' await 30 settled 1
    must 'the primary begins another' stop_slowly 30
    expect 'a fit standby does not wait for it' within 12 primary_is_not "$was"
    must 'the former primary rejoins' await 60 is_healthy "$was" "$postmaster"
fi

# ---- standby.signal is removed, and replay is paused, before a failover

must 'all have settled' await 30 settled 1
was=$(primary) standby=$(other_than "$was")
rm "$work/$standby/data/standby.signal"
expect 'a removed standby.signal is created again' await 5 test -e "$work/$standby/data/standby.signal"
sql "$standby" 'SELECT pg_wal_replay_pause()' >/dev/null
crash "$was"
signal "$standby" TERM
must 'a standby that is told to stop during a failover takes over' within 30 primary_is "$standby"
start "$was"
must 'the former primary follows' await 60 whole 1
prove
