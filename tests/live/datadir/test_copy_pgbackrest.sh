#!/usr/bin/env bash
# A standby that is restored from a backup, by the copy_command that docs/guides/backup.md has for pgBackRest.
# LIMIT: 200
. "$(dirname "$0")/../lib.sh"
live_begin copy_pgbackrest
. "$(dirname "$0")/../pgbackrest.sh"
command=$(sed -n "s/^    copy_command = '\(pgbackrest .*\)'\$/\1/p" "$LIVE_ROOT/docs/guides/backup.md")
must 'the manual has a command' [ -n "$command" ]
member db1 database fra
member db2 database ams
member wit1 witness lux
pgbackrest_configure db1 db2
live_network
live_init "${with_pgbackrest[@]}"
printf "copy_command = '%s'\n" "$command" >>"$work/mesh/db2/node.conf"
start_all
must 'db1 serves alone' await 60 primary_is db1
must 'the log of db2 says what the tool says' await 30 grep -q 'goal_failed.*copy_command: .*backup' "$work/log/db2.log"
must 'the stanza is made' backrest stanza-create
sql db1 'CREATE TABLE t AS SELECT generate_series(1, 1000) x'
must 'a backup is made' backrest backup
sql db1 'INSERT INTO t SELECT generate_series(1, 1000)'
must 'db2 is restored from it, and follows' await 90 is_standby db2
expect 'it has what was written since' await 20 eval '[ "$(sql db2 "SELECT count(*) FROM t")" = 2000 ]'
expect "by pgBackRest's own account, too" grep -q 'restore command end: completed successfully' "$work/db2/pgbackrest/orders-restore.log"
must 'both are well' await 60 settled 1
must 'it can take over' eval 'pgmesh_as db1 switchover --to db2 >/dev/null'
expect 'and the other one follows' await 60 settled 1
exit "$failed"
