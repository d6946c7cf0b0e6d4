#!/usr/bin/env bash
# A scheduled backup runs once and on one member, through a reload, a switchover and a lost host. Only admins can set one.
# LIMIT: 240
. "$(dirname "$0")/../lib.sh"
live_begin backup_schedule
member db1 database fra
member db2 database ams
member wit1 witness lux
live_cluster --set pg.archive_mode=on --set "pg.archive_command=test ! -e $work/no-archive"
install -d -o postgres "$work/backups"
runs=$work/backups/runs

exits() { # code, command...
    local code=0
    logged last.txt "${@:2}" || code=$?
    [ "$code" = "$1" ] || { say "exit code $code: $(cat "$work/log/last.txt")"; return 1; }
}
# The command records where it begins and ends, and lasts until the test lets it end.
cat >"$work/backups/run" <<END
echo "\$PGMESH_BACKUP begins on \$PGMESH_MEMBER as \$(id -un) \$(psql -XAtc 'SELECT pg_is_in_recovery()')" >>$runs
for _ in \$(seq 1200); do [ -e $work/backups/\$PGMESH_BACKUP.go ] || sleep 0.1; done
echo "\$PGMESH_BACKUP ends on \$PGMESH_MEMBER" >>$runs
END
schedule() { exits 0 pgmesh_as wit1 backup schedule "$1" --every 1d --now --command "sh $work/backups/run" "${@:2}"; } # name, options
has_begun() { grep -qs "^$1 begins on $2" "$runs"; } # schedule, member
list_runs() { sed -n "s/^$1 //p" "$runs" | paste -sd,; } # schedule
is_in_state() { [ "$(field "${3:-wit1}" ".backup.schedules[] | select(.name == \"$1\") | .last_run.state")" = "$2" ]; } # schedule, state, [member]
finish() { touch "$work/backups/$1.go" && await 30 is_in_state "$1" succeeded; } # schedule
status_says() { pgmesh_as wit1 status | tr -s '\n ' ' ' | grep -E "$1" >/dev/null; }
is_running() { pgrep -f "^sh $work/backups/run" >/dev/null; }

expect 'an invalid time is refused' exits 2 pgmesh_as wit1 backup schedule a --cron '0 25 * * *' --command true
expect 'an unknown schedule cannot be removed' exits 6 pgmesh_as wit1 backup unschedule a

first=$(primary)
second=$(other_than "$first")
must 'a schedule is set' schedule a --on standby
must 'its command starts on the standby' await 30 has_begun a "$second"
agent=$(agent_of "$second")
must 'the agent is reloaded meanwhile' "$LIVE_BIN/pgmesh-guard" --reload "$(guard_of "$second")"
must 'and replaced' await 30 has_other_agent "$second" "$agent"
must 'the backup succeeds' finish a
expect 'status gives its age' status_says "Last good backup: [0-9]+ s ago \(a, on $second\)"

touch "$work/no-archive"
sql "$first" 'CREATE TABLE t (); SELECT pg_switch_wal()' >/dev/null
touch -d '-11 minutes' "$work/$first"/data/pg_wal/archive_status/*.ready
expect 'it is not good while archiving keeps failing' await 20 status_says 'counts: WAL archiving is more than ten minutes behind'
expect 'nor is any other' status_says 'Last good backup: none'
rm "$work/no-archive"
sql "$first" 'SELECT pg_reload_conf()' >/dev/null
expect 'and is good again afterwards' await 70 status_says "Last good backup: [0-9]+ s ago"

must 'another schedule is set' schedule b
must 'its command starts on the primary' await 30 has_begun b "$first"
must 'the cluster has settled' await 30 settled 1
must 'the primary changes' await 30 logged switchover.txt pgmesh_as wit1 switchover --to "$second"
must 'the new primary starts it again' await 60 has_begun b "$second"
must 'the cluster has settled again' await 30 settled 1
crash "$second"
must 'when that host is lost, the next primary does' await 60 eval '[ "$(grep -c "^b begins" "$runs")" = 3 ]'
must 'the backup succeeds' finish b
start "$second"
expect 'the lost member learns of it' await 30 is_in_state b succeeded "$second"

must 'a failing command is scheduled' exits 0 pgmesh_as wit1 backup schedule c --every 1d --now --command 'echo ERROR: no space; exit 7'
expect 'status warns' await 30 status_says "backup \"c\" failed on $first with exit status 7"
expect 'and still gives the last good one' status_says "Last good backup: .* \(b, on $first\)"
expect 'the log has the reason' grep -q 'ERROR: no space' "$work/log/$first.log"

must 'a command that hangs is scheduled' schedule d
must 'and starts' await 30 has_begun d "$first"
expect 'a fifth schedule is refused' exits 1 pgmesh_as wit1 backup schedule e --every 1d --command true
must 'the one that hangs is removed' exits 0 pgmesh_as wit1 backup unschedule d
expect 'which stops its command' await 30 not is_running

(umask 077 && echo 'a long passphrase' >"$work/pass")
for role in operator admin; do
    must "an $role is added" exits 0 pgmesh_as wit1 operator add "new_$role" --role "$role" --root-key "$work/mesh/root.key" --out "$work/$role.key" \
        --key-passphrase-file "$work/pass"
done
expect 'an operator cannot set a schedule' exits 5 pgmesh_as wit1 backup schedule d --every 1d --now --command true --key "$work/operator.key" \
    --key-passphrase-file "$work/pass"
expect 'one of two admins cannot' exits 9 pgmesh_as wit1 backup schedule d --every 2s --command true
number=$(sed -n 's/.*pgmesh approve //p' "$work/log/last.txt")
expect 'so there is none' [ "$(field wit1 '[.backup.schedules[].name] | join(" ")')" = 'a b c' ]
must 'the second admin approves' exits 0 pgmesh_as wit1 approve "$number" --key "$work/admin.key" --key-passphrase-file "$work/pass"
expect 'and it runs at its time' await 30 eval '[ -n "$(field wit1 ".backup.schedules[3].last_success")" ]'

expect 'the first backup ran once' [ "$(list_runs a)" = "begins on $second as postgres t,ends on $second" ]
expect 'the second was completed once' [ "$(list_runs b)" = \
    "begins on $first as postgres f,begins on $second as postgres f,begins on $first as postgres f,ends on $first" ]
exit "$failed"
