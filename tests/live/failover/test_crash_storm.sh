#!/usr/bin/env bash
# A statement that crashes its server is sent to each new primary. It causes one failover, and after that restarts in place.
# shellcheck disable=SC2016 # What is in single quotes is expanded by eval or by another shell.
. "$(dirname "$0")/../lib.sh"
live_begin crash_storm
three_databases
live_cluster --set pg.log_min_messages=panic # The decision must not depend on PostgreSQL's log.
begin_with_db1 2
writer_start
before=$(term)
crashes() { cat "$work"/log/db?.log | grep -c postgres_ended; }
has_primary() { now=$(primary) && [ -n "$now" ]; }
is_writable_since() { acks_after "${WRITER_LOGS[0]}" "$1" && has_primary; } # microseconds
kill_own_backend() { # name
    local seen
    seen=$(crashes || :)
    sql "$1" 'COPY (SELECT 1) TO PROGRAM '"'"'kill -9 $PPID'"'" >/dev/null 2>&1 || :
    await 10 eval '[ "$(crashes)" -gt "$seen" ]'
}

must 'the statement crashes db1' kill_own_backend db1
must 'another one takes over' await 20 primary_is_not db1
second=$(primary)
for round in 1 2 3; do
    must "the statement crashes $second ($round)" kill_own_backend "$second"
    must 'it is writable again' await 30 is_writable_since "$(clock)"
done
expect 'there was one failover' [ "$(term) $(primary)" = "$((before + 1)) $second" ]
expect 'the log says why there were no more' grep -q crash-repeats "$work/log/$second.log"
expect 'the cluster is whole' await 60 settled 2
expect 'the standby that was never primary was not copied' [ "$(copies "$([ "$second" = db2 ] && echo db3 || echo db2)")" = 1 ]
say "db1 was copied $(copies db1) times"

kill_postmaster "$second"
expect 'a crash of another kind is still failed over' await 20 primary_is_not "$second"
await 60 settled 2

for round in 1 2; do
    stopped=$(primary)
    kill -QUIT "$(postmaster_of "$stopped")"
    expect "so is an immediate shutdown ($round)" await 20 primary_is_not "$stopped"
    expect "which is not called a crash of a process ($round)" \
        eval 'grep -a " +released " "$work/log/$stopped.log" | tail -n 1 | grep -q "PostgreSQL crashed$"'
    await 60 settled 2
done
await 60 whole 2
prove
