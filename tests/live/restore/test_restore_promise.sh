#!/usr/bin/env bash
# "pgmesh restore" gives what docs/runbooks/restore.md promises, or refuses before writes stop. Types the first part
# of docs/runbooks/dropped-table.md.
# LIMIT: 300
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../migrate.sh"
live_begin restore_promise
member db1 database fra
archive=$work/archive
install -d -o postgres -m 700 "$archive" "$work/base" "$work/space"
live_cluster --durability async --set pg.archive_mode=on --set initdb_options=--wal-segsize=1 --set 'pg_hba=local replication postgres peer' \
    --set "pg.archive_command=test ! -e $archive/full && cp %p $archive/%f.part && mv $archive/%f.part $archive/%f" \
    --set "pg.recovery_end_command=touch $archive/ended" --set "pg.archive_cleanup_command=touch $archive/ended" \
    --set "pg.restore_command=test -e $archive/hangs -a ! -e ../data/postmaster.pid && touch held && sleep 1000; cp $archive/%f %p"

pgmesh() { pgmesh_as db1 "$@" --node "$work/mesh/db1/node.conf"; }
restore() { logged restore.txt pgmesh restore --root-key "$work/mesh/root.key" --confirm live "$@"; }
said() { tr -s '\n ' ' ' <"$work/log/restore.txt" | grep -qF -- "$1" || { sed 's/^/# /' "$work/log/restore.txt"; return 1; }; }
restores() { restore "$@" || said 'no error'; }
refuses_restore() { ! restore "${@:2}" && said "$1"; } # words, options
from=(--from "$work/base")
now() { sql db1 'SELECT clock_timestamp()'; }
started() { sql db1 'SELECT pg_postmaster_start_time()'; }
rows() { sql db1 "SELECT count(*) FROM $1" "${2:-app}"; } # table, database
has_rows() { [ "$(rows "${@:2}" 2>&1)" = "$1" ]; }        # count, table, database
in_copy() { as_postgres "$PG_BIN/psql" -XAtq -h "$work/db1/data.beside" -p 5432 -c "$1" "${2:-postgres}"; }
step() { # block, program...: the page's commands, with this test's names and paths
    local commands
    commands=$(block "$LIVE_ROOT/docs/runbooks/dropped-table.md" "$1" |
        sed "s|'2026-11-21 18:04:00+00'|'$target' --from $work/base|; s|/var/lib/postgresql/15/orders|$work/db1/data|")
    logged restore.txt "${@:2}" "${commands:-false}" || said 'no error'
}

sql db1 'CREATE DATABASE shop'
sql db1 'CREATE TABLE orders AS SELECT generate_series(1, 100) AS id' shop
sql db1 'CREATE UNLOGGED TABLE sessions (id serial PRIMARY KEY); INSERT INTO sessions SELECT FROM generate_series(1, 1000)' app
must 'a base backup is taken' as_postgres "$PG_BIN/pg_basebackup" -h "$work/db1" -D "$work/base" -c fast -X none
made=$(date +%s)
await 5 eval '[ "$(date +%s)" -gt "$made" ]' # A backup tells its time in whole seconds.
before=$(started)

expect 'a date is not taken for a position' refuses_restore 'beyond the end of the WAL' --to 12/30 "${from[@]}"
expect 'an unknown timeline is refused' refuses_restore 'timeline 99 is neither' --to latest --timeline 99 "${from[@]}"
expect 'a tar file is named as such' refuses_restore 'is in tar format' --to latest --from 'touch %d/base.tar.gz'
expect 'a missing restore_command is named' refuses_restore 'set pg.restore_command' --to latest \
    --from "cp -a $work/base/. %d && echo \"restore_command = ''\" >>%d/postgresql.auto.conf"

# ---- one table, from WAL that is not archived

touch "$archive/full"
sql db1 'INSERT INTO orders SELECT generate_series(101, 200)' shop
target=$(TZ=Europe/Berlin date '+%F %T.%6N %Z')
sql db1 'DROP TABLE orders' shop
must 'a copy is started' step beside eval
expect '... and the command says how to connect' said "psql -h $work/db1/data.beside"
expect 'the copy does not archive or listen' [ "$(in_copy "SELECT current_setting('archive_mode') || current_setting('listen_addresses')")" = off ]
expect '... or run the commands that maintain the archive' [ ! -e "$archive/ended" ]
expect 'status reminds of it' await 30 eval 'pgmesh_as db1 status | grep "a restored copy is kept" >/dev/null'
expect 'there is only one copy' refuses_restore 'already exists' --to latest --beside "${from[@]}"
must 'the table is copied' step copy-table as_postgres env "PATH=$PG_BIN:$PATH" "PGHOST=$work/db1" bash -o pipefail -c
expect '... with all its rows' has_rows 200 orders shop
must 'the copy is removed' step remove eval
expect '... and nothing is left' [ -z "$(find "$work/db1" -maxdepth 1 -name 'data?*')" ]
rm "$archive/full"

# ---- statements that act before they commit

sql db1 "CREATE TABLESPACE away LOCATION '$work/space'"
while_space=$(now)
sql db1 'CREATE TABLE later ()' app
sql db1 'CREATE TABLE spaced TABLESPACE away AS SELECT generate_series(1, 10)'
with_table=$(now)
sql db1 'DROP TABLE spaced'
drop() { as_postgres "$PG_BIN/psql" -XAtq -h "$work/db1" -c 'SELECT clock_timestamp()' -c "DROP $1"; }
before_space=$(drop 'TABLESPACE away')
must 'a copy is started from just before DROP TABLESPACE' restores --to "$before_space" --beside "${from[@]}"
expect '... and the tablespace is usable' in_copy 'CREATE TABLE t (id int) TABLESPACE away'
expect '... inside the copy' [ -z "$(ls "$work/space")" ]
must 'the copy is removed' restores --beside --remove
must 'a dry run replays the tablespace' restores --to "$while_space" --dry-run "${from[@]}"
must '... and leaves no files there' [ -z "$(ls "$work/space")" ]
# The location is used again while the WAL that creates the dropped tablespace is replayed.
cat >"$work/reuse.sh" <<END
mkdir reused 2>/dev/null && $PG_BIN/psql -h $work/db1 app -c "CREATE TABLESPACE again LOCATION '$work/space'" \\
    -c 'CREATE TABLE reloaded TABLESPACE again AS SELECT generate_series(1, 50)' -c CHECKPOINT
END
expect 'a restore refuses a location that is in use again' refuses_restore 'which is in use' --to "$while_space" \
    --from "cp -a $work/base/. %d && echo \"restore_command = 'sh $work/reuse.sh; cp $archive/%%f %%p'\" >>%d/postgresql.auto.conf"
must '... and the new tablespace keeps its files' test -s "$work/db1/data/$(sql db1 "SELECT pg_relation_filepath('reloaded')" app)"
in_use=$(find "$work/space")
must 'a copy needs no such location' restores --to "$with_table" --beside "${from[@]}"
expect '... has the dropped table' [ "$(in_copy 'SELECT count(*) FROM spaced')" = 10 ]
expect '... and has written nothing there' [ "$(find "$work/space")" = "$in_use" ]
must '... and is removed' restores --beside --remove
theirs=$(echo "$work"/space/PG_*)
sql db1 'DROP TABLE reloaded' app
sql db1 'DROP TABLESPACE again'
install -d -o postgres -m 700 "$theirs"
expect "a dry run refuses another server's location" refuses_restore "in $work/space, which is in use" --to "$with_table" --dry-run "${from[@]}"
must '... and so does the restore' refuses_restore "in $work/space, which is in use" --to "$with_table" "${from[@]}"
must '... before it has written there' rmdir "$theirs"
before_database=$(drop 'DATABASE shop')
# Another session commits while the next one waits for its checkpoint.
sql db1 'CREATE DATABASE slow'
checkpointer=$(sql db1 "SELECT pid FROM pg_stat_activity WHERE backend_type = 'checkpointer'")
kill -STOP "$checkpointer"
sql db1 'DROP DATABASE slow' &
dropping=$!
is_waiting() { [ "$(sql db1 "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'CheckpointStart'")" = 1 ]; }
must 'a DROP DATABASE is under way' await 20 is_waiting
sql db1 'CREATE TABLE meanwhile ()' app
during=$(now)
kill -CONT "$checkpointer"
wait "$dropping"
expect 'a target within it is refused' refuses_restore 'DROP DATABASE was running' --to "$during" "${from[@]}"
expect 'none of this has stopped PostgreSQL' [ "$(started)" = "$before" ]

# ---- canceled while the archive hangs

touch "$archive/hangs"
restore --to latest "${from[@]}" &
asked=$!
must 'the archive hangs after writes have stopped' await 60 test -e "$work/db1/data.new/held"
must 'the restore is canceled' logged cancel.txt pgmesh restore --cancel
expect '... and its command fails' not wait "$asked"
expect '... with that reason' said 'the restore was canceled'
must '... and the data is served again' await 60 has_rows 1000 sessions
must '... by a primary that is ready' await 60 primary_is db1
rm "$archive/hangs"

# ---- the latest commit, undone

must 'the unlogged table is known' await 70 eval 'status db1 | grep -q unlogged'
touch "$archive/full"
must 'the cluster is restored, while commits go on and archiving fails' restores --to latest \
    --from "cp -a $work/base/. %d && $PG_BIN/psql -h $work/db1 -c 'INSERT INTO ledger VALUES (1)' app"
expect '... with a warning' said 'unlogged tables, which a restore empties'
expect '... and the last commit' has_rows 1 ledger
rm "$archive/full"
expect 'the restored server archives what was left' await 90 eval '[ "$(sql db1 "SELECT count(*) FROM pg_ls_archive_statusdir() WHERE name ~ '"'ready'"'")" = 0 ]'
must 'the restore is undone' restores --undo
expect '... and the unlogged table has its rows' has_rows 1000 sessions
expect '... and its index and sequence' [ "$(sql db1 'SET enable_seqscan = off; SELECT nextval($$sessions_id_seq$$) > id FROM sessions WHERE id = 1000' app)" = t ]

must 'the cluster is restored to just before DROP DATABASE' restores --to "$before_database" "${from[@]}"
expect '... and the database is usable' has_rows 200 orders shop
exit "$failed"
