#!/usr/bin/env bash
# answer_timeout means what the manual says. A primary stays while its test writes end within that time, however slow each
# one is, and while only the session of the test is stuck. It is replaced when a write takes longer.
. "$(dirname "$0")/../lib.sh"
live_begin slow_flush
member db1 database fra
member db2 database ams
member wit1 witness lux
member app observer -
# The agent keeps LD_PRELOAD from PostgreSQL, so a script in its place sets it.
BIN_DIR[db1]=$work/slow
mkdir "$work/slow" && cp "$LIVE_BIN/live/slow_flush.so" "$work/slow/"
ln -s "$PG_BIN"/* "$work/slow/" && rm "$work/slow/postgres"
printf '#!/bin/sh\nLD_PRELOAD=%s SLOW_FLUSH=%s exec %s "$@"\n' "$work/slow/slow_flush.so" "$work/flush-ms" \
    "$PG_BIN/postgres" >"$work/slow/postgres"
chmod 755 "$work/slow/postgres"
live_cluster --set answer_timeout=11s
writer_start
begin_with_db1 1
is_logged() { grep -q -e "$1" "$work/log/db1.log"; } # pattern
find_tester() {
    tester=$(sql db1 "SELECT pid FROM pg_stat_activity WHERE query LIKE 'SELECT pg_logical_emit_message%'")
    [[ $tester =~ ^[0-9]+$ ]]
}

# A write can wait for a commit's flush and the WAL writer's, so it takes 3.2 to 9.6 s. After 3 s the agent repeats its test.
echo 3200 >"$work/flush-ms"
must 'the write test is late' await 15 is_logged 'postgres_silent.*write test'
expect 'slow flushes: the primary stays' never 15 is_logged primary-failing
rm "$work/flush-ms"
must 'all have settled once the disk is quick' await 60 settled 1

# The test cannot be repeated now, so only the late answer shows that the server works.
count_late() { grep -c 'postgres_silent.*write test' "$work/log/db1.log"; }
is_late_again() { [ "$(count_late)" -gt "$1" ]; } # count before
before=$(count_late)
sql db1 'ALTER DATABASE postgres CONNECTION LIMIT 0'
echo 3200 >"$work/flush-ms"
must 'the write test is late again' await 15 is_late_again "$before"
expect 'slow flushes and refused logins: the primary stays' never 12 is_logged primary-failing
rm "$work/flush-ms"
# The refused agent grants itself access to that database again, which updates the same row.
must 'logins are allowed again' await 20 sql db1 'ALTER DATABASE postgres CONNECTION LIMIT -1'
must 'all have settled once logins are accepted' await 60 settled 1

must 'the session of the write test is found' await 10 find_tester
kill -STOP "$tester"
expect 'only that session is suspended: the primary stays' never 13 is_logged primary-failing
kill -CONT "$tester"

echo 20000 >"$work/flush-ms"
expect 'a flush outlasts answer_timeout: the standby takes over' await 30 primary_is db2
rm "$work/flush-ms"
expect 'writes flow again' await 30 writes_flow
expect 'the former primary comes back as a standby' await 60 settled 1
prove
