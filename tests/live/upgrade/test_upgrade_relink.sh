#!/usr/bin/env bash
# DEEP
# LIMIT: 900
# Standbys keep their table files through major upgrades that follow a failover and each other, while an application writes. A standby that
# lags or lacks a file is cloned instead, and with --link so is one that keeps the old data for a rollback.
. "$(dirname "$0")/../lib.sh"
live_begin upgrade_relink
if ! side_by_side 17 || ! newest=$("$LIVE_ROOT/tests/postgresql.sh" 18); then
    printf 'ok upgrade_relink # SKIP %s\n' "${newest:-$SKIP}"
    exit 0
fi
ln -s "$(dirname "$newest")" "$work/pg/18"
member db1 database fra
member db2 database ams
member db3 database lux
member app observer -
live_cluster
writer_start
begin_with_db1 2

upgrade() { # options
    local name
    name=$(primary)
    logged upgrade.txt pgmesh_as "$name" upgrade --node "$work/mesh/$name/node.conf" --root-key "$work/mesh/root.key" "$@"
}
all_run() { # major version
    local name
    for name in db1 db2 db3; do [ "$(cat "$work/$name/data/PG_VERSION")" = "$1" ] || return 1; done
    settled 2
}
file_of() { echo "$work/$1/data/$(sql "$1" "SELECT pg_relation_filepath('$2')" app)"; } # name, table
# A second link keeps the inode's number from being used again.
remember_files() { for name in db1 db2 db3; do ln -f "$(file_of "$name" account)" "$work/$name/account"; done; }
is_relinked() { [ "$(file_of "$1" account)" -ef "$work/$1/account" ]; } # name
was_cloned() { ! is_relinked "$1" && grep -q "so it is re-cloned: $2" "$work/log/$1.log"; } # name, reason
contents() { # name
    sql "$1" "SELECT balance, md5(note), lo_get(4242), (TABLE total), (SELECT count(*) FROM spare) FROM account" app
}
all_have() { [ "$(contents db1)" = "$1" ] && [ "$(contents db2)" = "$1" ] && [ "$(contents db3)" = "$1" ]; }
choose_standbys() { read -r one two < <(printf '%s\n' db1 db2 db3 | grep -vx "$(primary)" | paste -s); }

sql db1 "CREATE TABLE account (id serial PRIMARY KEY, balance int, note text);
    INSERT INTO account (balance, note) SELECT 100, string_agg(md5(i::text), '') FROM generate_series(1, 2000) i;
    CREATE MATERIALIZED VIEW total AS SELECT sum(balance) FROM account; CREATE TABLE spare AS SELECT 1 i;
    CREATE UNLOGGED TABLE scratch (i int PRIMARY KEY); SELECT lo_from_bytea(4242, 'large')" app >/dev/null
sql db1 'VACUUM' app
crash db1
must 'a failover comes first' await 60 primary_is_not db1
start db1
must 'the former primary rejoins' await 120 settled 2

# ---- by copies, while one standby lags ------------------------------------------------------------------------------------

choose_standbys
remember_files
sql "$(primary)" 'INSERT INTO scratch SELECT generate_series(1, 500000)' app
# It is still heard in the mesh, and answers the primary's questions. The change alters the size of no file.
in_net "$two" iptables -A INPUT -p tcp --sport 5432 -j DROP
sql "$(primary)" 'UPDATE account SET balance = 0' app
rows=$(contents "$(primary)")
upgrade --to 17 &
asked=$!
must 'the upgrade is decided' await 240 grep -q '+upgraded' "$work/log/$(primary).log"
heal "$two"
must '... and completes' wait "$asked"
must 'all run PostgreSQL 17' await 180 all_run 17
expect 'the standby that was up to date has kept its table files' is_relinked "$one"
expect '... and says so' grep -q "kept this standby's table files" "$work/log/$one.log"
expect '... and has no old data that could be started' await 30 eval '! compgen -G "$work/$one/data.old*" >/dev/null'
expect '... and no rows of the unlogged table' [ ! -s "$work/$one/data/$(sql "$(primary)" "SELECT pg_relation_filepath('scratch')" app)" ]
expect 'the standby that lagged was cloned' was_cloned "$two" 'its last checkpoint is at'
expect 'all have the last change' all_have "$rows"
has_new_setting() { [ "$(sql "$(primary)" "SELECT rolconfig @> '{transaction_timeout=0}' FROM pg_roles WHERE rolname = 'pgmesh'")" = t ]; }
expect "pgmesh's roles get the settings of the new version" await 20 has_new_setting
expect '... and are not reported as altered' not grep -q role_repaired "$work"/log/db?.log

# ---- again, by links, and back --------------------------------------------------------------------------------------------

remember_files
must 'it is upgraded again, with --link' upgrade --to 18 --link
must 'all run PostgreSQL 18' await 180 all_run 18
if is_relinked "$two"; then keeper=$one other=$two; else keeper=$two other=$one; fi
expect 'one standby is relinked' is_relinked "$other"
expect 'the other keeps the old data' was_cloned "$keeper" 'it keeps the old data'
expect 'all have the rows' all_have "$rows"
writers_stop || not_ok 'the writer ends'
expect 'no acknowledged row is lost' nothing_lost "$(primary)"
expect '... on any server' await 30 same_everywhere
must 'that standby becomes the primary' logged switchover.txt pgmesh_as "$keeper" switchover --to "$keeper"
must 'all follow it' await 60 settled 2
must 'the upgrade is rolled back there' upgrade --back --confirm live
must 'all run PostgreSQL 17 again' await 180 all_run 17
expect '... with the rows' all_have "$rows"

# ---- without a way back, while one standby lacks a file ----------------------------------------------------------------------

choose_standbys
remember_files
rm "$(file_of "$two" spare)"
must 'it is upgraded with --no-rollback' upgrade --to 18 --link --no-rollback
must 'all run PostgreSQL 18 again' await 180 all_run 18
expect 'one standby is relinked' is_relinked "$one"
expect 'the other is cloned only because it lacks a file' was_cloned "$two" 'could not link'
expect 'all have the rows' all_have "$rows"

must 'the relinked standby becomes the primary' logged switchover.txt pgmesh_as "$one" switchover --to "$one"
must 'all follow it' await 60 settled 2
expect 'its sequence goes on' [ "$(sql "$one" "SELECT nextval('account_id_seq') > 1" app)" = t ]
expect 'its unlogged table is empty and usable' [ "$(sql "$one" 'INSERT INTO scratch VALUES (1); SELECT count(*) FROM scratch' app)" = 1 ]
sql "$one" 'CREATE EXTENSION amcheck' app
expect 'its indexes match its tables' sql "$one" "SELECT FROM pg_index, bt_index_parent_check(indexrelid, true)" app
