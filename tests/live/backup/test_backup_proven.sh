#!/usr/bin/env bash
# A test restore proves a backup or disproves it, yields to a promotion, and leaves nothing behind. A backup that leads to
# restored data stays good.
# LIMIT: 300
. "$(dirname "$0")/../lib.sh"
live_begin backup_proven
. "$(dirname "$0")/../pgbackrest.sh"
member db1 database fra
member db2 database ams
member wit1 witness lux
pgbackrest_configure db1 db2
sed -i 's/^start-fast=y$/&\ncompress-type=lz4\nrepo1-bundle=y/' "$work"/db[12]/pgbackrest.conf
live_cluster "${with_pgbackrest[@]}"
begin_with_db1 1

# The command damages its backup if the test has asked for that.
cat >"$work/backup" <<END
pgbackrest --stanza=orders --type=full backup || exit
! rm $work/repository/damage 2>/dev/null || truncate -s 100000 $work/repository/backup/orders/latest/bundle/1
END
schedule() { logged schedule.txt pgmesh_as db1 backup schedule full --cron '0 2 29 2 *' --command "sh $work/backup" "$@"; }
status_says() { pgmesh_as wit1 status | tr -s '\n ' ' ' | grep -E "$1" >/dev/null; }
last_good() { field wit1 .backup.last_success.finished_at; }
test_is() { [ "$(field wit1 '.backup.schedules[0].restore_test.last_run.state')" = "$1" ]; } # state
has_copy() { [ -e "$work/$1/data.pgmesh-test" ]; } # server
is_fetching() { [ -d "$work/$1/data.pgmesh-test/data/base" ]; } # server
has_tool() { pgrep -f "pg1-path=$work/$1/data.pgmesh-test" >/dev/null; } # server

must 'the stanza is created' backrest stanza-create
as_postgres touch "$work/repository/damage"
expect 'a rate without an interval is refused' not schedule --test-rate 1MB
must 'a backup with test restores is scheduled' schedule --now --test-every 1d --test-rate 100MB
must 'the damaged backup fails its test' await 90 test_is failed
expect 'so it no longer counts' await 10 grep -q 'no longer counts: it failed a test restore' "$work/log/db1.log"
expect 'status names the failure' status_says 'test restore of backup "full" failed on db2'
must 'another backup is taken at once' await 60 eval '[ -n "$(last_good)" ]'
for _ in 1 2; do sql db1 'CREATE TABLE t (); DROP TABLE t; SELECT pg_switch_wal()' >/dev/null; done

must 'a slow test is requested' schedule --test-every 2s --test-rate 1MB
must 'it starts on the standby' await 30 is_fetching db2
expect 'status shows it' await 5 status_says 'Test restore running: backup "full" on db2, since [0-9:]{8} UTC'
began=$SECONDS
sleep 3
expect 'it keeps to its rate' [ "$(du -sm --apparent-size "$work/db2/data.pgmesh-test" | cut -f1)" -le $((SECONDS - began + 15)) ]
must 'that standby is promoted' await 30 logged switchover.txt pgmesh_as db1 switchover --to db2
expect 'which ends the test' await 20 not has_tool db2
expect 'and removes its copy' await 20 not has_copy db2

must 'the test is repeated on the new standby' await 60 is_fetching db1
must 'tests are no longer wanted' schedule
expect 'which ends the running one' await 10 grep -q 'test restores are no longer scheduled' "$work/log/db1.log"
must 'and removes its copy' await 20 not has_copy db1
must 'they are wanted again' eval 'schedule --test-every 2s --test-rate 1MB && await 60 is_fetching db1'
must 'the tests are unscheduled' eval 'crash db1 && logged schedule.txt pgmesh_as db2 backup schedule full --cron "0 2 29 2 *" --command "sh $work/backup"'
expect 'a crash leaves the copy' has_copy db1
start db1
expect 'and the next start removes it' await 30 not has_copy db1

must 'the standby is back' await 60 settled 1
fast_since=$SECONDS
must 'a fast test is requested' schedule --test-every 2s --test-rate 100MB
expect 'it proves the backup, across the switchover' await 90 status_says 'Last proven restore: [0-9]+ s ago, took [0-9]+ s \(full, on db1\)'
expect 'and the archive of the previous timeline' await 60 grep -q 'recovery target: 0/' "$work/mesh/db1/state/restore_test.log"
http_start db2
is_within_the_test() { # metric
    local value
    value=$(in_net db2 curl -s http://127.0.0.1:8008/metrics | sed -n "s/^$1{.*schedule=\"full\".*} //p")
    [[ $value =~ ^[0-9]+$ ]] && [ "$value" -le $((SECONDS - fast_since + 2)) ]
}
expect 'a metric has the age of that test' await 20 is_within_the_test pgmesh_restore_test_age_seconds
expect '... and another its duration' await 20 is_within_the_test pgmesh_restore_test_duration_seconds
must 'the tests end' schedule

good=$(last_good)
must 'the data are replaced' logged restore.txt pgmesh_as db2 restore --to latest --confirm live --node "$work/mesh/db2/node.conf" \
    --root-key "$work/mesh/root.key"
expect 'the backup that was used is good for every member' await 30 eval '[ "$(last_good)" = "$good" ] && status_says "Last good backup: [0-9]"'
expect 'and is not repeated' never 6 eval '[ "$(field db2 ".backup.schedules[0].last_run.state")" != succeeded ] || [ "$(last_good)" != "$good" ]'

must 'a command fails after its backup' logged schedule.txt pgmesh_as wit1 backup schedule pinged --cron '0 2 29 2 *' --now \
    --command 'pgbackrest --stanza=orders --type=full backup && false'
expect 'which is not taken again' await 90 grep -q 'had completed it, and is not retried' "$work"/log/db[12].log

must 'a dump is scheduled with tests' logged schedule.txt pgmesh_as wit1 backup schedule dump --cron '0 2 29 2 *' --now --test-every 1d \
    --command 'pg_dump -f /dev/null app'
expect 'the backup before it does not prove it' await 90 grep -q 'a dump cannot be tested' "$work"/log/db[12].log
exit "$failed"
