#!/usr/bin/env bash
# A switchover lets sessions of less than half a second finish. Clients that bypass the local port, and so keep opening new
# sessions, cannot hold it up.
. "$(dirname "$0")/../lib.sh"
. "$LIVE_ROOT/tests/live/drivers.sh"
live_begin short_sessions
/usr/bin/python3 -c 'import psycopg' 2>/dev/null || { echo "ok $live_name # SKIP it needs psycopg 3"; exit 0; }
member db1 database fra
member db2 database ams
member wit1 witness lux
member app observer - local_port=5432
live_cluster --set lease=2s
begin_with_db1 1
make_driver_table db1
must 'the port leads to the primary' await 30 in_net app psql -Xq 'host=127.0.0.1 user=app dbname=app' -c ''

count_done() { grep -c '^done' "$work/log/requests.txt" || :; }
has_served() { [ "$(count_done)" -ge "$1" ]; } # requests
switch_over() {                                # to
    must "a switchover to $1 is done" logged switchover.txt pgmesh_as wit1 switchover --to "$1"
    must 'the cluster is healthy again' await 60 settled 1
}

touch "$work/log/requests.txt"
for sslmode in require disable; do
    run_in_background app requests.txt /usr/bin/python3 "$LIVE_ROOT/tests/live/programs/short_requests.py" "$sslmode" "$work/stop"
done
for to in db2 db1; do
    must 'requests are served' await 30 has_served $(($(count_done) + 30))
    switch_over "$to"
done
touch "$work/stop"
# On a busy machine, a request can take longer than the time that is promised.
say "$(grep -c '^failed' "$work/log/requests.txt") requests failed, and $(count_done) were done"
expect 'no young session has failed' awk '$1 == "failed" && $2 < 400 { print "# " $0; n++ } END { exit n > 0 }' "$work/log/requests.txt"

echo 'SELECT pg_sleep(0.2)' >"$work/sleep.sql"
run_in_background app direct.txt "$PG_BIN/pgbench" -n -C -c 4 -T 60 -f "$work/sleep.sql" -h "${ADDRESS[db1]}" -U app app
has_direct_sessions() { [ "$(sql db1 "SELECT count(*) FROM pg_stat_activity WHERE application_name = 'pgbench'")" -gt 0 ]; }
must 'clients keep connecting directly' await 30 has_direct_sessions
switch_over db2
exit "$failed"
