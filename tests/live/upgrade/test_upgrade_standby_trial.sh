#!/usr/bin/env bash
# A major upgrade is refused if a standby would not start with the new programs.
# LIMIT: 300
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../lib/commit_library.sh"
live_begin upgrade_standby_trial
if ! side_by_side; then
    printf 'ok upgrade_standby_trial # SKIP %s\n' "$SKIP"
    exit 0
fi
for major in "$PG_OLD" "$PG_NEW"; do copy_postgresql "$work/pg/$major/bin" "$work/pg-db2/$major"; done
BIN_DIR[db2]=$work/pg-db2/$PG_OLD/bin
library=$work/pg-db2/$PG_NEW/lib/auto_explain.so
mv "$library" "$library.away"
member db1 database fra
member db2 database ams
member wit1 witness lux
live_cluster --set lease=2s
begin_with_db1 1

upgrade() { logged said.txt pgmesh_as db1 upgrade --node "$work/mesh/db1/node.conf" --to "$PG_NEW" "$@"; }

must 'a library is preloaded on all servers' logged set.txt pgmesh_as db1 set shared_preload_libraries=auto_explain
must 'the upgrade is refused' not upgrade --root-key "$work/mesh/root.key"
expect 'with the standby and its library' said "db2 would not start with PostgreSQL $PG_NEW: could not access file \"auto_explain\""
expect 'no new data is left' [ ! -e "$work/db1/data.new" ]
expect 'and no job' has_no_job db1
expect 'the standby still streams' whole 1

mv "$library.away" "$library"
expect 'the check passes as soon as the library is installed' upgrade --dry-run
expect 'and has left out no standby' not said 'could not check'

expect 'a standby with room allows --link' upgrade --dry-run --link
stop db2
mv "$work/db2/data" "$work/db2/volume"
mkdir "$work/db2/data"
mount --bind "$work/db2/volume" "$work/db2/data"
start db2
must 'the standby streams from a mount point' await 60 settled 1
expect 'then no rollback is promised' eval '! upgrade --dry-run --link && said "db2 could not keep the old data"'
expect 'but one can do without it' upgrade --dry-run --link --no-rollback
exit "$failed"
