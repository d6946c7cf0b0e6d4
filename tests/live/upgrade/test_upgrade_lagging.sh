#!/usr/bin/env bash
# LONG
# LIMIT: 600
# Major upgrades while db3 lags. After the first, the primary is lost before any standby has been cloned, and "pgmesh recover" returns to
# the most complete old data. After the second, "pgmesh upgrade --back" is refused on db3 and loses nothing on another standby.
. "$(dirname "$0")/../lib.sh"
live_begin upgrade_lagging
if ! side_by_side; then
    printf 'ok upgrade_lagging # SKIP %s\n' "$SKIP"
    exit 0
fi
member db1 database fra
member db2 database ams
member db3 database lux
live_cluster --durability strict --set pg.max_prepared_transactions=2
begin_with_db1 2
root=$work/mesh/root.key

upgrade() { logged "upgrade-$1.txt" pgmesh_as "$1" upgrade --node "$work/mesh/$1/node.conf" --root-key "$root" "${@:2}"; } # name, options
recover() { logged recover.txt pgmesh_as db3 recover --root-key "$root" --confirm live "$@"; }
cut_wal() { in_net "$1" iptables -A INPUT -p tcp --sport 5432 -j DROP; } # name: it is still heard in the mesh
insert() { sql db1 "INSERT INTO ledger SELECT generate_series($1, $2), 'db1', ''" app; } # first id, last id
has_rows() { [ "$(sql "$1" 'SELECT count(*) FROM ledger' app)" = "$2" ]; } # name, number
upgraded() { [ "$(grep -c '+upgraded' "$work/log/db1.log")" = "$1" ]; } # times

cut_wal db3
insert 1 100
# db2 keeps streaming, but can open no connection for a clone.
in_net db2 iptables -A OUTPUT -p tcp --syn --dport 5432 -j DROP
upgrade db1 --to "$PG_NEW" &
asked=$!
must 'the upgrade is decided' await 180 upgraded 1
must '... and the standbys have stopped' await 30 eval '! postmaster_of db2 >/dev/null && ! postmaster_of db3 >/dev/null'
expect 'a return to the old data is refused while the primary lives' not recover --fenced '' --allow-data-loss
crash db1
kill "$asked" 2>/dev/null || :
heal db2 db3
must 'recover asks for consent to the loss' await 40 eval '! recover --fenced db1 && grep -q "before the major upgrade" "$work/log/recover.txt"'
must 'with it, the cluster returns to the old data' recover --fenced db1 --allow-data-loss
expect 'the standby with the most WAL is promoted' primary_is db2
expect '... with every acknowledged row' has_rows db2 100
start db1
must 'the former primary rejoins' await 120 whole 2
expect '... and has kept its vote' [ "$(field db2 '[.members[] | select(.vote)] | length')" = 3 ]

begin_with_db1 2
cut_wal db3
cut_wal db2
must 'no standby streams' await 90 eval '[ "$(field db1 "[.members[] | select(.streaming)] | length")" = 0 ]'
expect '--link is then refused' eval '! upgrade db1 --to "$PG_NEW" --link --dry-run && grep -q "not be rolled back" "$work/log/upgrade-db1.txt"'
heal db2
must 'one streams again' await 60 eval '[ "$(field db1 "[.members[] | select(.streaming)] | length")" = 1 ]'
insert 101 200
sql db2 'SELECT pg_wal_replay_pause()' >/dev/null
sql db1 "BEGIN; PREPARE TRANSACTION 'late'" && sql db1 "COMMIT PREPARED 'late'"
upgrade db1 --to "$PG_NEW" --link &
asked=$!
must 'the second upgrade is decided' await 180 upgraded 2
heal db3
must '... and completes' wait "$asked"
must 'the standbys are cloned' await 180 settled 2
must 'the one that lagged becomes the primary' logged switchover.txt pgmesh_as db1 switchover --to db3
must 'all follow it' await 60 settled 2
expect 'going back is refused there' not upgrade db3 --back --confirm live
expect '... with the reason' grep -q 'lacks commits from before the upgrade' "$work/log/upgrade-db3.txt"
must 'the other standby becomes the primary' logged switchover.txt pgmesh_as db3 switchover --to db2
must 'all follow that one' await 60 settled 2
upgrade db2 --back --confirm live &
must 'going back works there' wait $!
expect '... with every row from before the upgrade' has_rows db2 200
