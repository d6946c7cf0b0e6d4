#!/usr/bin/env bash
# docs/runbooks/restore.md with pgBackRest instead of a folder: the same steps, with its commands for the backup, the archive and the restore.
# LIMIT: 240
. "$(dirname "$0")/../lib.sh"
live_begin restore_pgbackrest
. "$(dirname "$0")/../archive.sh"
. "$(dirname "$0")/../pgbackrest.sh"
member db1 database fra
member db2 database ams
member wit1 witness lux
pgbackrest_configure db1 db2
archived() { [ "$(sql "$(primary)" "SELECT last_archived_wal >= '$1' FROM pg_stat_archiver")" = t ]; }

echo 'host app clerk 10.1.0.0/16 scram-sha-256' >"$work/rules.conf"
own_rules=(--set "pg_hba_file=$work/rules.conf")

live_cluster "${with_pgbackrest[@]}" "${own_rules[@]}"
must 'db1 is the primary' await 30 eval 'primary_is db1 || pgmesh_as db1 switchover --to db1 >/dev/null'
must 'the stanza is made' backrest stanza-create
must 'a backup is made' backrest backup
backed_up=$EPOCHSECONDS
insert() { sql "$(primary)" "INSERT INTO ledger SELECT g, 'before', '' FROM generate_series($1, $2) g" app; }
insert 1 1000
await 15 settled 1 || :
moved() { primary_is "$1" || pgmesh_as db1 switchover --to "$1" >/dev/null; }
must 'the primary moves after the backup' await 30 moved db2
insert 1001 2000
# pgBackRest compares whole seconds, and uses only a backup that ended before the target.
is_later() { [ "$EPOCHSECONDS" -gt $((backed_up + 1)) ]; }
await 5 is_later
moment=$(sql db2 'SELECT clock_timestamp()')
sql db2 'DROP TABLE ledger' app
last=$(sql db2 'SELECT pg_walfile_name(pg_switch_wal())')
must 'all of it is archived' await 30 archived "$last"
list_rules() { sql "$1" 'SELECT type, database, user_name, address, auth_method FROM pg_hba_file_rules ORDER BY 1, 2, 3, 4, 5'; }
rules=$(list_rules db2)
must 'everything is stopped' stop db1 db2 wit1

mv "$work/mesh" "$work/mesh.before"
must 'a new mesh is made' live_init --bootstrap restore --to "$moment" --primary db1 "${with_pgbackrest[@]}" "${own_rules[@]}" \
    --from='pgbackrest --stanza=orders --pg1-path=%d --type=time "--target=%t" restore'
start_all
must 'it serves, and the other one follows' await 120 whole 1
for name in db1 db2; do
    expect "$name has what was there, and nothing else" [ "$(sql "$name" 'SELECT count(*), min(id), max(id) FROM ledger' app)" = '2000|1|2000' ]
    expect "$name has the rules of the lost cluster" [ "$(list_rules "$name")" = "$rules" ]
done
last=$(segment db1)
expect 'the same stanza is written on' await 30 archived "$last"
expect 'the next backup is made' backrest backup
exit "$failed"
