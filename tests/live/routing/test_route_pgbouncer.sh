#!/usr/bin/env bash
# PgBouncer driven by the observer: planned switchovers fail no transaction; a lost host costs its clients an error and
# no hang; an observer that is killed in the middle of a pause leaves nobody waiting.
# LIMIT: 240
# CORE
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../pooler.sh"
POOLER_ROUTES=1
live_begin route_pgbouncer
command -v pgbouncer >/dev/null || { echo 'ok route_pgbouncer # SKIP there is no pgbouncer (packaging/install-deps.sh test)'; exit 0; }

member db1 database fra switchover_timeout=5s
member db2 database ams switchover_timeout=5s
member db3 database ams switchover_timeout=5s
member wit1 witness lux
member wit2 witness lux
member app observer - "$(POOLER_OPTIONS)"
pooler_prepare
live_network
live_init
pooler_password
sed -i 's/^route_pgbouncer_databases = .*/route_pgbouncer_databases = app, */' "$work/mesh/app/node.conf"
start_all
must 'a cluster comes up from nothing' await 90 whole 2
must 'the application makes its table' make_ledger "$(primary)"
guest='we "ird' # a database that only * knows
make_guest() {
    sql "$(primary)" 'CREATE DATABASE "we ""ird" OWNER app' && sql "$(primary)" 'SET ROLE app; CREATE TABLE notes (id serial)' "$guest"
}
must 'there is another database' make_guest
must 'PgBouncer serves, by the file that the observer wrote' pooler_start
leads_to() { [ "$(pooled "$1" "SELECT inet_server_addr()")" = "${ADDRESS[$2]}" ]; } # database, name
to_a_standby() { [ "$(pooled app_ro 'SELECT pg_is_in_recovery()')" = t ]; }
expect 'NAME leads to the primary' await 10 leads_to app "$(primary)"
expect 'NAME_ro leads to a standby' await 10 to_a_standby
expect '* leads every other database to the primary' await 10 leads_to "$guest" "$(primary)"

# ---- planned: pgbench goes on as if nothing had happened -----------------------------------------------------------------

bench() { # database, options of pgbench; replaces the shell
    PGPASSWORD=app exec nsenter --net="/run/netns/$prefix-app" -- env "PATH=$PG_BIN:$PATH" pgbench -h 127.0.0.1 -p 6432 -U app -n "${@:2}" "$1"
}
make_tables() (bench app -i -s 2 -q)
must 'pgbench makes its tables' logged pgbench-init.txt make_tables
must 'a writer goes through the pooler' pooled_writer
must 'and one past it' writer_start app --every-ms 20
# Each pgbench logs in only once. On a slow machine, logins can keep PgBouncer busy for longer than a switchover waits for
# its pause. SIGALRM tells pgbench that its time is up.
echo 'INSERT INTO notes DEFAULT VALUES' >"$work/note.sql"
bench app -c 8 -j 2 -R 100 -T 3600 >"$work/log/pgbench.txt" 2>&1 &
pgbench=$!
bench "$guest" -c 2 -R 50 -T 3600 -f "$work/note.sql" >"$work/log/pgbench-guest.txt" 2>&1 &
guest_bench=$!
has_rows() { [ "$(sql "$(primary)" "SELECT count(*) >= 100 FROM $1" "$2")" = t ]; } # table, database
must 'pgbench runs' await 60 has_rows pgbench_history app
must 'in both databases' await 60 has_rows notes "$guest"
log_in_repeatedly() { # one login at a time, until the first that fails
    until [ -e "$work/bench.over" ]; do
        PGPASSWORD=app in_net app psql -XAtq "host=127.0.0.1 port=6432 user=app dbname='$guest'" -c 'SELECT 1' || return
        sleep 0.5
    done
}
log_in_repeatedly >"$work/log/logins.txt" 2>&1 &
logins=$!
figures=() past=()
for round in 1 2 3 4 5; do
    was=$(primary)
    to=$(for name in db1 db2 db3; do [ "$name" = "$was" ] || echo "$name"; done | sed -n "$((round % 2 + 1))p")
    at=$(clock)
    must "switchover $round to $to is done" logged switchover.txt pgmesh_as app switchover --to "$to"
    await 10 acks_after "${WRITER_LOGS[0]}" "$(clock)" || not_ok 'writes go on'
    read -r ms _ < <(outage "$at" "$(clock)")
    figures+=("$ms")
    await 10 acks_after "${WRITER_LOGS[1]}" "$(clock)" || not_ok 'writes go on past the pooler'
    read -r ms _ < <("$LIVE_BIN/live/checker" outage "$at" "$(clock)" "${WRITER_LOGS[1]}")
    past+=("$ms")
    must "all stand again" await 60 whole 2
done
under_load() { kill -0 "$pgbench" && kill -0 "$guest_bench"; }
expect 'pgbench ran all the time' under_load
touch "$work/bench.over"
logins_succeeded() { wait "$logins" || { say "$(tail -n 2 "$work/log/logins.txt")"; false; }; }
expect 'no new login failed' logins_succeeded
kill -ALRM "$pgbench" "$guest_bench" || :
exits=()
for process in "$pgbench" "$guest_bench"; do wait "$process" && exits+=(0) || exits+=($?); done
none_failed() { # exit status, log, rows
    say "pgbench ended with $1: $(grep -iE -m 3 'aborted|error|fatal|^number of (failed )?transactions' "$2" | paste -sd ';')"
    [ "$1" = 0 ] && ! grep -qiE 'aborted|error|fatal' "$2" && grep -q '^number of failed transactions: 0 ' "$2" &&
        grep -qx "number of transactions actually processed: $3" "$2"
}
say "stalls of a writer through the pooler, in ms: ${figures[*]}; of one past it: ${past[*]}"
expect 'of all transactions none failed, and each is there once' none_failed "${exits[0]}" "$work/log/pgbench.txt" \
    "$(sql "$(primary)" 'SELECT count(*) FROM pgbench_history' app)"
expect 'nor in the database that * leads' none_failed "${exits[1]}" "$work/log/pgbench-guest.txt" \
    "$(sql "$(primary)" 'SELECT count(*) FROM notes' "$guest")"
expect 'the writer met no error' eval '! grep -q "^lost\|^fail" "${WRITER_LOGS[0]}"'
expect 'no pause is left' not paused

# ---- unplanned -------------------------------------------------------------------------------------------------------------

await 10 settled 2 || :
was=$(primary)
at=$(clock)
unplug "$was"
must "with $was unplugged another takes over" await 20 primary_is_not "$was"
expect 'writes go on through the pooler' await 10 acks_after "${WRITER_LOGS[0]}" "$(clock)"
read -r ms _ < <(outage "$at" "$(clock)")
say "a host unplugged: no write through the pooler for $ms ms"
expect 'NAME leads to the new primary' leads_to app "$(primary)"
heal "$was"
must "$was comes back" await 60 whole 2

# ---- slow work is not interrupted; a reader of a lost standby is --------------------------------------------------------------

slow_reader() { [ "$(pooled app "COPY (SELECT repeat('x', 1000) FROM generate_series(1, 30000)) TO STDOUT" | { sleep 5; wc -l; })" = 30000 ]; }
expect 'a client may pause while it reads a long result' slow_reader

reader_is_on() { [ "$(sql "$1" "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'")" = 1 ]; }
find_reader() { for standby in db1 db2 db3; do ! reader_is_on "$standby" || return 0; done; false; }
await 20 to_a_standby
pooled app_ro 'SELECT pg_sleep(600)' &
reader=$!
must 'a reader waits on a standby' await 10 find_reader
unplug "$standby"
expect 'the agent frees it when that standby is lost' await 20 grep -q 'were stuck on a lost standby' "$work/log/app.log"
expect 'and it gets its error' await 10 not kill -0 "$reader" 2>/dev/null
heal "$standby"
must "$standby comes back" await 60 whole 2

# ---- a switchover that is undone: the target's agent is stopped once it is under way ----------------------------------------

# The primary waits two seconds for a running transaction. Without one, the pause can be over before the test has seen it.
prolong_pause() {
    pooled app 'SELECT pg_sleep(600)' >/dev/null &
    await 10 reader_is_on "$was"
}

was=$(primary)
to=$(other_than "$was")
marker=$work/mesh/app/state/pgbouncer.paused
agent=$(agent_of "$to")
await 10 settled 2 || :
must 'a transaction runs' prolong_pause
pgmesh_as app switchover --to "$to" >"$work/log/switchover-undone.txt" 2>&1 &
must 'the pause is under way' await 10 test -e "$marker"
kill -STOP "$agent"
sql "$was" "SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE wait_event = 'PgSleep'" >/dev/null 2>&1 || :
undone() { ! [ -e "$marker" ] && ! paused; }
expect 'the switchover is undone, and the pause ends' await 20 undone
expect "$was stayed the primary" await 10 primary_is "$was"
expect 'writes go on' await 10 acks_after "${WRITER_LOGS[0]}" "$(clock)"
expect 'NAME leads where it led' leads_to app "$was"
kill -CONT "$agent"
must 'all stand again' await 60 whole 2

# ---- a switchover while the routes cannot be written: a folder has the place of their file ------------------------------------

was=$(primary)
to=$(other_than "$was")
routes=$work/pooler/pgmesh.ini
await 10 settled 2 || :
mv "$routes" "$routes.kept"
mkdir "$routes"
must 'the primary is moved while the routes cannot be written' logged switchover-unrouted.txt pgmesh_as app switchover --to "$to"
expect 'the pause ends all the same' await 15 not paused
rmdir "$routes"
expect 'once they can be written NAME leads to the new primary' await 15 leads_to app "$to"
expect 'writes go on' await 10 acks_after "${WRITER_LOGS[0]}" "$(clock)"
must 'all stand again' await 60 whole 2

# ---- the observer dies in the middle of a pause -----------------------------------------------------------------------------

was=$(primary)
to=$(other_than "$was")
await 10 settled 2 || :
must 'a transaction runs' prolong_pause
# On a busy machine, starting psql can take longer than the pause. So the test reads the log, and starts no program
# before it has stopped the agent.
earlier=$(<"$work/log/pgbouncer.log")
has_logged_pause() {
    local log
    log=$(<"$work/log/pgbouncer.log")
    [[ ${log:${#earlier}} == *"PAUSE 'app'"* ]]
}
pgmesh_as db1 switchover --to "$to" >"$work/log/switchover-cut.txt" 2>&1 &
switchover=$!
must 'PgBouncer is paused' await 10 has_logged_pause
kill -STOP "${PID[app]}"
crash app
expect 'PgBouncer is left paused' paused
wait "$switchover"
must 'all stand again' await 60 whole 2
expect 'it still is, for nobody has ended the pause' paused
start app
expect 'a new agent ends the pause' await 10 not paused
expect 'and leads to the primary' await 10 leads_to app "$(primary)"
expect 'writes go on' await 10 acks_after "${WRITER_LOGS[0]}" "$(clock)"
expect 'of the pause nothing is kept' not test -e "$marker"

# ---- and the proof, which must notice what is planted --------------------------------------------------------------------------

writers_stop || not_ok 'the writer ends'
expect 'every row acknowledged through the pooler is there, one primary at a time behind it' nothing_lost "$(primary)"
grep -q ' db[123]$' "$work/log/pooled.acks" || not_ok 'the log tells who answered behind the pooler'
sql "$(primary)" "DELETE FROM ledger WHERE id = (SELECT min(id) FROM ledger)" app
planted() { ! nothing_lost "$(primary)" >/dev/null && grep -q '^missing: row 1, acknowledged by db' "$work/log/checker.txt"; }
expect 'a planted loss is reported' planted
WRITER_LOGS=() # After a failure the ledger is checked once more, and the planted loss must not pass for a real one.
