#!/usr/bin/env bash
# A followed source that crashes, is not watched, or fails over to a point behind ours: no cutover is called proven.
# LIMIT: 200
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../lib/follow.sh"
live_begin follow_unproven
member db1 database fra
member wit1 witness lux
follow_network old1 old2
must 'a plain server runs' source_create old1
sql old1 'CREATE UNLOGGED TABLE cart ()'
as_postgres "$PG_BIN/pg_basebackup" -N -c fast -h "$work/old1" -D "$work/old2/data"
as_postgres touch "$work/old2/data/standby.signal"
must 'it has a standby, which receives nothing' source_start old2
live_init --bootstrap follow --from "$(conninfo_of old2 old1)"
start_all
add_rows old1 10
must 'the primary among the hosts is followed' await 90 eval 'has_rows db1 10 && all_are streaming'

unplug old2
must 'a listed host that does not answer is named' await 60 status_says "${ADDRESS[old2]}:5432 may be a primary"
expect 'it bars the cutover while the source still runs' is_refused 'remove it from follow_from' --stop "$(stop_command old1)"
plug old2
must 'it answers again' await 60 eval 'all_are streaming && ! status_says "may be a primary"'

source_stop old1 immediate
must 'a crash proves nothing' await 30 status_says 'not its shutdown checkpoint'
expect 'the cutover is refused' is_refused 'could not verify that all' --timeout 1s
source_start old1
must 'the source is followed again' await 60 all_are streaming

source_stop old1
must 'a clean stop is recognized' await 30 all_are complete
expect 'a stop that the command did not see proves nothing' is_refused 'did not see the source running' --stop "touch $work/stopped"
expect 'it is refused before anything is stopped' [ ! -e "$work/stopped" ]
stop db1
source_start old1 && add_rows old1 5 && source_stop old1
start db1
must 'the old shutdown checkpoint proves nothing after an absence' await 60 status_says 'was not monitoring it'
expect 'the cutover is refused, for rows are missing' eval 'is_refused "could not verify that all" --timeout 1s && has_rows db1 10'

sql old2 'SELECT pg_promote()' >/dev/null
add_rows old2 3
must 'a source that fails over behind us is copied again' await 90 eval 'has_rows db1 3 && all_are streaming'
expect 'the rows that it lost are kept' [ -f "$work/db1/data.old/global/pg_control" ]

stop db1
source_set old2 'wal_keep_size = 0'
for _ in 1 2 3; do add_rows old2 1 && sql old2 'SELECT pg_switch_wal()' >/dev/null && sql old2 CHECKPOINT; done
start db1
must 'so is one that has removed WAL which we need' await 90 eval 'has_rows db1 6 && all_are streaming'

unplug old2
must 'silence proves nothing' await 60 all_are unproven
expect 'the cutover is refused once more' is_refused 'could not verify that all' --timeout 1s
crash old2
must 'the operator can accept a loss' cutover_says 0 'may be lost' --allow-data-loss
expect 'the command warns of unlogged tables, although nothing streams' grep -q 'source has unlogged tables' "$work/log/cutover.txt"
expect 'the new primary has what it received' eval 'primary_is db1 && has_rows db1 6'
expect 'the journal says that it is unproven' await 5 grep -q '+cutover-unproven' "$work/mesh/db1/state/journal"
expect 'why has no failover to call proven' eval '{ pgmesh_as db1 why 2>&1 || :; } | grep -F "no record of a failover" >/dev/null'
expect 'history claims no proof' answers_without db1 proven history
exit "$failed"
