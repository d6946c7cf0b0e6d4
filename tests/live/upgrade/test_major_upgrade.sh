#!/usr/bin/env bash
# LONG
# LIMIT: 600
# PostgreSQL of this system is upgraded to a newer major version while an application writes; the same cluster goes on, with nothing
# lost. An upgrade that pg_upgrade refuses, and one whose primary dies in the middle, leave the version before serving. Then the way back.
# PG_NEW_BIN names the newer version's programs; else Debian's packages, /opt/pgN or conda-forge (micromamba) have them.
. "$(dirname "$0")/../lib.sh"
live_begin major_upgrade

if ! side_by_side; then
    printf 'ok major_upgrade # SKIP %s\n' "$SKIP"
    exit 0
fi
old=$PG_OLD new=$PG_NEW
say "from PostgreSQL $old to $new"

member db1 database fra
member db2 database ams
member db3 database ams
member wit1 witness lux
member wit2 witness lux
member app observer -
live_network
live_init
# As on Debian, the path of db1's data names the old version.
ln -s . "$work/db1/$old"
sed -i "s|^data_dir.*|data_dir = $work/db1/$old/data|" "$work/mesh/db1/node.conf"
start_all
must 'a cluster comes up from nothing' await 90 whole 2
must 'the application makes its table' make_ledger "$(primary)"
writer_start
begin_with_db1 2
root=$work/mesh/root.key

upgrade() { # log, options: typed on the primary's host
    logged "upgrade-$1.txt" pgmesh_as "$(primary)" upgrade --node "$work/mesh/$(primary)/node.conf" "${@:2}"
}
says() { grep -qF -- "$2" <(tr -s '\n ' ' ' <"$work/log/upgrade-$1.txt"); } # log, words
version_of() { sql "$1" 'SHOW server_version_num' 2>/dev/null | sed 's/....$//'; }
all_run() { # major version
    local name
    for name in db1 db2 db3; do [ "$(version_of "$name")" = "$1" ] || return 1; done
}

# ---- looked at, and refused -------------------------------------------------------------------------------------------

sql db1 "CREATE SUBSCRIPTION prices CONNECTION 'host=/nonexistent' PUBLICATION p WITH (connect = false)" app 2>/dev/null
expect 'a dry run finds that it would work' upgrade dry --to "$new" --dry-run
[ "$old" -ge 17 ] || expect '... and names the subscription that will need attention' says dry 'prices in database app'
expect '... and tells the size' says dry 'data: '
expect '... and has left nothing' eval '[ ! -e "$work/db1/data.new" ] && has_no_job db1'
install -D /dev/null "$work/db1/data.new/precious"
expect "somebody else's data.new is refused" not upgrade foreign --to "$new" --dry-run
expect '... by name' says foreign 'data.new" already exists'
expect '... and left alone' rm "$work/db1/data.new/precious"
rmdir "$work/db1/data.new"
expect 'an untested version is refused' not upgrade untested --to 39 --dry-run
expect 'with the option that allows it' grep -rq -- --allow-untested "$work/log"
expect 'a version that no host has is refused' not upgrade none --to 39 --allow-untested --dry-run
expect '... with the reason' says none "not installed on every database server"
# pg_upgrade carries no column of such a type.
sql db1 'CREATE TABLE odd (r regproc)' app
expect 'data that pg_upgrade refuses are refused' not upgrade odd --to "$new" --root-key "$root"
expect '... with the reason' says odd 'pg_upgrade reports a problem'
sql db1 'DROP TABLE odd' app
expect 'writes flow all the while' writes_flow 3000

# ---- the primary dies in the middle ---------------------------------------------------------------------------------------

before=$(term)
upgrade killed --to "$new" --root-key "$root" &
asked=$!
in_the_middle() { [ "$(field db1 '.members[] | select(.name == "db1") | .postgres')" = busy ]; }
must 'an upgrade is under way' await 60 in_the_middle
crash db1
kill "$asked" 2>/dev/null || :
wait "$asked" 2>/dev/null || :
must 'another database takes over' await 60 primary_is_not db1
expect '... with the version of before' eval '[ "$(version_of "$(primary)")" = "$old" ]'
start db1
must 'all follow again' await 90 whole 2
expect 'all have the version of before' all_run "$old"
expect 'what had been made is gone' await 20 eval '[ ! -e "$work/db1/data.new" ]'

# ---- upgraded -------------------------------------------------------------------------------------------------------------

begin_with_db1 2
before=$(term)
old_timeline=$(sql db1 'SELECT left(pg_walfile_name(pg_current_wal_lsn()), 8)')
from=$(clock)
must "it is upgraded to PostgreSQL $new" upgrade made --to "$new" --root-key "$root"
expect 'the command names the real path of the old data' says made "the old data is in $work/db1/data.old:"
expect '... which is there' [ "$(cat "$work/db1/data.old/PG_VERSION")" = "$old" ]
expect '... and warns of the path that names the old version' says made "do not delete $work/db1/$old/data:"
expect 'the primary is the same' primary_is db1
expect '... of a new term' eval '[ "$(term)" -gt "$before" ]'
expect 'writes flow' await 30 writes_flow
say "the application's longest silence: $(outage "$from" "$(clock)")"
must 'the standbys are copied' await 180 whole 2
expect "all run PostgreSQL $new" all_run "$new"
expect 'the planner has statistics' eval '[ "$(sql db1 "SELECT count(*) > 0 FROM pg_stats WHERE tablename = '"'ledger'"'" app)" = t ]'
expect 'the members remember what was before' eval 'pgmesh_as db1 history --output json | jq -e "(.history // .terms) | length > 2" >/dev/null'
must 'a switchover works' pgmesh_as db2 switchover --to db2 >/dev/null
must 'all follow' await 60 whole 2
must 'and back' pgmesh_as db1 switchover --to db1 >/dev/null
begin_with_db1 2
crash db1
must 'a failover works' await 60 primary_is_not db1
start db1
must 'the old primary rejoins' await 120 whole 2
writers_stop || not_ok 'the writer ends'
expect 'every acknowledged row is there, none twice, none from nowhere' nothing_lost "$(primary)"

# ---- the way back -----------------------------------------------------------------------------------------------------------

begin_with_db1 2
old_rows=$(sql db1 "SELECT count(*), md5(string_agg(id || server || timeline, ',' ORDER BY id)) FROM ledger WHERE timeline <= '$old_timeline'" app)
sql db1 "INSERT INTO ledger VALUES (-1, 'written after the upgrade', '')" app
expect 'nobody confirms: refused' not upgrade nobody --back --root-key "$root" </dev/null
printf 'correct horse battery\n' >"$work/pass"
chmod 600 "$work/pass"
must 'a second admin is added' logged operator.txt pgmesh_as db1 operator add anna --role admin --out "$work/anna.key" \
    --key-passphrase-file "$work/pass" --root-key "$root"
two_persons() { "$LIVE_BIN/pgmesh" operator list --config "$work/mesh/db1/node.conf" --output json | jq -e .two_persons >/dev/null; }
must 'what destroys takes two now' await 20 two_persons
one_alone() { local code=0; upgrade back --back --root-key "$root" --confirm live || code=$?; [ "$code" = 9 ]; }
must 'one admin alone does not go back' one_alone
orders() { "$LIVE_BIN/pgmesh" pending --config "$work/mesh/db1/node.conf" --output json | jq -r '.pending[].number'; }
expect 'one order waits' [ "$(orders | wc -l)" = 1 ]
expect '... and nothing was done' all_run "$new"
must 'the other approves' logged approve.txt "$LIVE_BIN/pgmesh" approve "$(orders)" --key "$work/anna.key" \
    --key-passphrase-file "$work/pass" --config "$work/mesh/operator/pgmesh.conf" --control "$work/mesh/db1/state/control.sock"
must "all run PostgreSQL $old again" await 180 eval 'whole 2 && all_run "$old"'
expect 'what was written since is lost' eval '[ "$(sql db1 "SELECT count(*) FROM ledger WHERE id = -1" app)" = 0 ]'
expect 'every row from before the upgrade is there, and no other' [ "$(digest db1)" = "$old_rows" ]
expect 'every database holds the same rows' await 30 same_everywhere

# ---- once more, by links --------------------------------------------------------------------------------------------------

begin_with_db1 2
must 'it is upgraded again, by links' upgrade linked --to "$new" --link --root-key "$root"
must "all run PostgreSQL $new again" await 180 eval 'whole 2 && all_run "$new"'
expect 'every database holds the same rows still' await 30 same_everywhere
