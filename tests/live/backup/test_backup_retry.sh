#!/usr/bin/env bash
# Days pass on the members' and the client's wall clocks. A schedule that configuration management repeats still runs, a failed backup
# is retried, a changed schedule stays overdue, and "pgmesh backup run" leaves the regular times alone.
. "$(dirname "$0")/../lib.sh"
live_begin backup_retry
member db1 database fra
member db2 database ams
member wit1 witness lux
echo 0 >"$work/clock"
clock_env=("LD_PRELOAD=$(for_others live/wallclock.so)" "WALLCLOCK=$work/clock")
for name in db1 db2 wit1; do HOST_ENV[$name]=${clock_env[*]}; done
live_cluster
install -d -o postgres "$work/backups"

backup() {
    in_net wit1 env "${clock_env[@]}" "$LIVE_BIN/pgmesh" backup "$@" --config "$work/mesh/operator/pgmesh.conf" \
        --control "$work/mesh/wit1/state/control.sock" >"$work/log/backup.txt" 2>&1
}
is_refused() { not backup "${@:2}" && grep -q "$1" "$work/log/backup.txt"; } # message, arguments
apply() { backup schedule daily "$@" --command "echo ran >>$work/backups/runs; test ! -e $work/backups/broken"; }
daily() { field wit1 ".backup.schedules[] | select(.name == \"daily\") | $1 | tostring"; } # jq expression
has_run() { [ "$(daily '.last_run | "\(.state) \(.attempt)"') $(wc -l <"$work/backups/runs")" = "$*" ]; } 2>/dev/null # state, attempt, runs so far
set_clock() { echo $(($1 * 60)) >"$work/clock.new" && mv "$work/clock.new" "$work/clock"; } # minutes
day=1440

expect 'without a schedule there is nothing to run' is_refused 'no backup is scheduled' run
must 'a schedule is set' apply --every 1d
next=$(daily .next_at)
set_clock $((day / 2))
must 'and repeated half a day later' apply --every 1d
expect 'which changes nothing' grep -q 'is unchanged' "$work/log/backup.txt"

ledger=$work/mesh/db2/state/backups
must 'one server cannot write its ledger' await 10 eval 'rm -f "$ledger" && mkdir "$ledger"'
must 'a backup is requested' backup run
must 'and taken' await 30 has_run succeeded 1 1
must 'that server learns the final verdict' await 30 eval '[ "$(field db2 .backup.none_good)" = true ]'
must 'and stays healthy' never 1 not whole 1
rmdir "$ledger"
expect 'it writes the ledger once it can' await 10 cmp -s "$ledger" "$work/mesh/db1/state/backups"
expect 'the next regular one is still due at its time' [ "$(daily .next_at)" = "$next" ]
must 'the schedule is repeated again' apply --every 1d
expect 'which still changes nothing' grep -q 'is unchanged' "$work/log/backup.txt"

touch "$work/backups/broken"
set_clock $((day + 20))
must 'the regular backup fails' await 30 has_run failed 1 2
expect 'and is overdue' [ "$(daily .overdue)" = true ]
must 'the schedule is changed' apply --every 30d
expect 'and stays overdue' [ "$(daily '"\(.every) \(.overdue)"')" = '30d true' ]
set_clock $((day + 22))
must 'the backup is retried' await 30 has_run failed 2 3
rm "$work/backups/broken"
set_clock $((day + 28))
must 'until it succeeds' await 30 has_run succeeded 3 4

expect 'without an archive the backup is not good' await 30 eval '[ "$(field wit1 .backup.none_good)" = true ]'
# The time of its end comes from a process that does not see the shifted clock, so "overdue" says nothing here.
expect 'but it still counts as taken' [ "$(daily .last_success.schedule)" = daily ]

must 'a second schedule is set' backup schedule weekly --cron @weekly --command true
expect 'then a run needs a name' is_refused 'schedule name is required' run
expect 'of a schedule that exists' is_refused 'does not exist' run monthly
exit "$failed"
