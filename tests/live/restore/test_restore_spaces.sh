#!/usr/bin/env bash
# A copy from pgBackRest keeps its tablespaces inside itself, whether they are older or newer than the backup.
. "$(dirname "$0")/../lib.sh"
live_begin restore_spaces
. "$(dirname "$0")/../pgbackrest.sh"
member db1 database fra
pgbackrest_configure db1
sed -i 's/^start-fast=y$/&\ncompress-type=lz4\nrepo1-bundle=y/' "$work/db1/pgbackrest.conf"
live_cluster --durability async "${with_pgbackrest[@]}"

restore() { logged restore.txt pgmesh_as db1 restore --node "$work/mesh/db1/node.conf" "$@"; }
said() { tr -s '\n ' ' ' <"$work/log/restore.txt" | grep -qF -- "$1" || { sed 's/^/# /' "$work/log/restore.txt"; return 1; }; }
restores() { restore "$@" || said 'no error'; }
list_files() { find "$work/spaces" -printf '%p %C@\n'; }
add_space() { # name
    install -d -o postgres -m 700 "$work/spaces/$1"
    sql db1 "CREATE TABLESPACE $1 LOCATION '$work/spaces/$1'"
    sql db1 "CREATE TABLE $1 WITH (autovacuum_enabled = off) TABLESPACE $1 AS SELECT generate_series(1, 10)"
}

must 'the stanza is created' backrest stanza-create
add_space older
must 'a backup is taken' backrest --type=full backup
expect 'a dry run fails where the restore would' eval '! restore --to latest --dry-run && said "is in use"'
expect '... and has said what it waits for' said 'asking the repository'
expect '... and what to do' said --tablespace-map-all
for attempt in first second; do
    expect "the $attempt dry run with that option succeeds" restores --to latest --dry-run \
        --from 'pgbackrest --stanza=orders --pg1-path=%d --tablespace-map-all=%d.moved restore'
done
add_space newer
sql db1 CHECKPOINT
before=$(list_files)
must 'a copy is started' restores --to latest --beside
expect '... with both tables' [ "$(as_postgres "$PG_BIN/psql" -XAtq -h "$work/db1/data.beside" -p 5432 -c 'SELECT count(*) FROM older, newer')" = 100 ]
must '... and is removed' restores --beside --remove
expect "the cluster's tablespaces were not touched" [ "$(list_files)" = "$before" ]
expect 'nothing is left' [ -z "$(find "$work/db1" -maxdepth 1 -name 'data?*')" ]
exit "$failed"
