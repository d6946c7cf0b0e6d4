#!/usr/bin/env bash
# A new cluster follows a plain server under writes, through restarts of its agents, and takes over without losing a row.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../lib/follow.sh"
live_begin follow
member db1 database fra
member db2 database ams
member wit1 witness lux
follow_network old
must 'a plain server runs' source_create old 'logging_collector = on'
source_set old "synchronous_standby_names = '*'"

install -o postgres /dev/null "$work/events"
printf '#!/bin/sh\necho "$1" >>%s/events\n' "$work" >"$work/hook"
chmod 755 "$work/hook"
live_init --bootstrap follow --from "$(conninfo_of old)" --durability strict --set "hook=$work/hook"
start_all
must 'a source that would count us as its synchronous standby is not copied' await 60 status_says 'db1: not copying .*synchronous_standby_names'
source_set old "synchronous_standby_names = ''"
writer_start_everywhere wit1
must 'both servers follow the source' await 90 all_are streaming
expect 'status names the source and the lag' await 20 status_says "FOLLOWING db1: replicating from ${ADDRESS[old]}:5432, [0-9.]+ [kM]?B behind"
pgmesh_as wit1 status | sed 's/^/# /' || :
expect 'no permanent slot is made on the source' [ "$(sql old 'SELECT count(*) FROM pg_replication_slots WHERE NOT temporary')" = 0 ]

source_set old "synchronous_standby_names = '*'"
expect 'they disconnect when the source begins to count any standby' \
    await 30 eval '[ "$(sql old "SELECT count(*) FROM pg_stat_replication WHERE state <> '"'startup'"'")" = 0 ] && all_are waiting'
expect 'a cutover is then refused before the source is stopped' is_refused synchronous_standby_names --stop "$(stop_command old)"
source_set old "synchronous_standby_names = ''"
must 'they follow again' await 60 all_are streaming

postmaster=$(postmaster_of db1) agent=$(agent_of db1)
kill_agent db1
must 'the first primary has a new agent' await 30 has_other_agent db1 "$agent"
must 'a standby stops in order' stop db2
start db2
must 'both follow after that' await 60 eval 'all_are streaming && [ "$(field db1 ".members[0].following.state")" = streaming ] && [ -n "$(sql db2 "SELECT 1" 2>/dev/null)" ]'
expect 'PostgreSQL has outlived its agent' [ "$(postmaster_of db1)" = "$postmaster" ]
expect 'no hook has announced a primary' not grep -E 'promote|primary' "$work/events"

sql db1 'SELECT pg_wal_replay_pause()' >/dev/null
must 'status names a pause of replay' await 20 status_says 'db1: .*WAL replay is paused'
expect 'it bars the cutover' is_refused 'replay is paused' --stop "touch $work/stopped"
expect 'before the source is stopped' [ ! -e "$work/stopped" ]
await 10 sql db1 'SELECT pg_wal_replay_resume()' >/dev/null

source_set old 'max_connections = 200'
source_stop old && source_start old
has_limit() { [ "$(sql "$1" 'SHOW max_connections' 2>/dev/null)" = 200 ]; }
must 'both servers take over a raised limit' await 60 eval 'has_limit db1 && has_limit db2 && all_are streaming'

in_net db1 iptables -A OUTPUT -p tcp -d "${ADDRESS[old]}" -j REJECT --reject-with tcp-reset
must 'the first primary finds the port closed' await 30 eval '[ "$(state_of db1)" = unproven ]'
expect 'that is no stopped source' is_refused 'cannot reach the source' --stop "touch $work/stopped"
expect 'which is left alone' [ ! -e "$work/stopped" ]
expect 'nor is it with --allow-data-loss' is_refused 'does not allow two primaries' --allow-data-loss
expect 'or after a command that stops nothing' is_refused 'still running' --allow-data-loss --timeout 1s --stop "touch $work/stopped"
expect 'which was run' [ -e "$work/stopped" ]
heal db1
must 'the first primary follows again' await 60 all_are streaming

must 'the checks pass' await 30 cutover_says 0 'ready for the cutover' --dry-run
expect 'without a word of unlogged tables' not grep -q unlogged "$work/log/cutover.txt"
expect 'the borrowed limit is named' await 30 status_says "differ from the source's: max_connections"
must 'it is set for the cluster' logged set.txt pgmesh_as wit1 set max_connections=200
expect 'then no setting differs' await 60 answers_without wit1 differ status
must 'a parameter that needs a restart is set' says 'requires a restart of PostgreSQL on db1, db2' pgmesh_as wit1 set max_files_per_process=900
expect 'status names it' await 20 status_says 'db2: .*restart its service to apply the new value of max_files_per_process'
expect 'the restart is not called needless' refuses 'systemctl restart' pgmesh_as wit1 restart --pending
expect 'the cutover warns of it' await 30 says 'db1 still runs with the previous value of max_files' pgmesh_as wit1 cutover --dry-run
must 'it is set back' logged set.txt pgmesh_as wit1 set max_files_per_process=1000
expect 'then no restart is pending' await 20 answers_without wit1 'restart its service' status
echo 'pg.work_mem = 7MB' >>"$work/mesh/db2/node.conf"
must 'an agent is reloaded' "$LIVE_BIN/pgmesh-guard" --reload "$(guard_of db2)"
expect '... and its server then has the new setting' [ "$(sql db2 'SHOW work_mem')" = 7MB ]
must '... and both go on following' await 60 all_are streaming
echo 'host all clerk all md5' >>"$work/db1/data/pg_hba.conf"
sql db1 'SELECT pg_reload_conf()' >/dev/null
has_rule() { [ "$(sql db1 "SELECT count(*) FROM pg_hba_file_rules WHERE user_name = '{clerk}'")" = 1 ]; }
expect 'a reload applies an edit of pg_hba.conf' await 30 has_rule
source_set old "timezone = 'Asia/Tokyo'"
expect 'a setting that the copy lacks is named' await 60 status_says "differ from the source's: TimeZone"
sql old 'CREATE UNLOGGED TABLE cart ()'
expect 'and so is an unlogged table' await 60 says 'NOTICE: the source has unlogged tables' pgmesh_as wit1 cutover --dry-run
expect 'it is refused while the source runs' is_refused 'still running as a primary' --timeout 1s
expect 'also with --allow-data-loss' is_refused 'does not allow two primaries' --allow-data-loss
expect 'and if the stop command fails' is_refused 'exited with status 3' --stop 'exit 3'

began=$(clock)
must 'the cutover is proven' cutover_says 0 'nothing was lost \(proven\)' --stop "$(stop_command old)"
expect 'except for that table' grep -q 'does not cover unlogged tables' "$work/log/cutover.txt"
must 'the standby acknowledges commits' await 60 whole 1
expect 'writes resume' outage_below 10000 "$began"
expect 'on a timeline 16 above that of the source' await 10 eval '[ "$(field db1 ".members[0].timeline")" = 17 ]'
expect 'the standby was not copied again' [ "$(copies db2)" = 0 ]
expect 'the hook announces the primary' await 10 grep -q promote "$work/events"
expect 'the journal has the cutover' await 5 grep -q '+cutover' "$work/mesh/db1/state/journal"
expect 'a second cutover is refused' cutover_says 1 'not replicating from a source server'

must 'the cluster has settled' await 60 settled 1
crash db1
must 'it fails over like any other' await 60 eval '[ "$(sql db2 "SELECT pg_is_in_recovery()")" = f ]'
start db1
must 'the first primary follows its successor' await 90 eval 'primary_is db2 && whole 1'
prove
exit "$failed"
