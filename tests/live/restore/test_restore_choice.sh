#!/usr/bin/env bash
# A restore passes over damaged backups, and finds the data that earlier restores have discarded even after a rebuild.
# DEEP
# LIMIT: 420
. "$(dirname "$0")/../lib.sh"
live_begin restore_choice
. "$(dirname "$0")/../pgbackrest.sh"
member db1 database fra
pgbackrest_configure db1
sed -i 's/^start-fast=y$/&\ncompress-type=lz4\njob-retry=0\nrepo1-bundle=y\nrepo1-bundle-limit=128KiB/' "$work/db1/pgbackrest.conf"
options=("${with_pgbackrest[@]}" --durability async --set lease=3s)
live_cluster "${options[@]}" --set initdb_options=--wal-segsize=1

pay() { sql db1 "INSERT INTO ledger VALUES ($1)" app && sql db1 'SELECT clock_timestamp()'; } # number: prints the time
has_paid() { [ "$(sql db1 'SELECT id FROM ledger ORDER BY 1' app 2>/dev/null | xargs)" = "$*" ]; }
switch_wal() { sql db1 'SELECT txid_current(), pg_reload_conf(); SELECT pg_switch_wal()' >/dev/null; }
is_archived() { [ -z "$(find "$work/db1/data/pg_wal/archive_status" -name '*.ready')" ]; }
restore() { pgmesh_as db1 restore --node "$work/mesh/db1/node.conf" --root-key "$work/mesh/root.key" --confirm live "$@"; }
back_up() { backrest --type=full backup && sql db1 'SELECT pg_sleep(1)' >/dev/null; } # pgBackRest compares whole seconds.
newest() { readlink "$work/repository/backup/orders/latest"; }
damage() { printf 'DAMAGED!DAMAGED!' | dd of="$1" bs=1 seek=5000 conv=notrunc status=none; }
lose_cluster() {
    switch_wal
    await 30 is_archived
    crash db1
}
rebuild() { # target, options of pgBackRest
    rm -rf "$work/mesh" "$work"/db1/data* "$work"/db1/.s.PG*
    : >"$work/log/db1.log"
    live_init --bootstrap restore --to "$1" --from="pgbackrest --stanza=orders --pg1-path=%d ${2:-} restore" "${options[@]}"
    start db1
}

# ---- damaged backups ----

sql db1 'CREATE TABLE item WITH (autovacuum_enabled = off) AS SELECT generate_series(1, 20000)' app
sql db1 'VACUUM (FREEZE) item' app
file=$(sql db1 "SELECT pg_relation_filepath('item')" app)
must 'a sound backup is taken' eval 'backrest stanza-create && switch_wal && back_up'
sound=$(newest)
between=$(sql db1 'SELECT pg_walfile_name(pg_current_wal_insert_lsn()) FROM txid_current()')
switch_wal
must 'a second one' back_up
damage "$work/repository/backup/orders/$(newest)/pg_data/$file.lz4"
unreadable=$(newest)
damage "$work/db1/data/$file"
must 'and a third, with a bad page' back_up
flawed=$(newest)

mv "$work/repository/backup/orders/$sound/pg_data/$file.lz4" "$work/repository/kept"
expect 'the flawed backup is taken with a warning if no other is left' \
    says "$flawed.* has damaged pages" restore --to latest --dry-run
mv "$work/repository/kept" "$work/repository/backup/orders/$sound/pg_data/$file.lz4"

segment=$(echo "$work"/repository/archive/orders/*/*/"$between"-*)
mv "$segment" "$work/repository/kept"
expect '... or if the sound backup does not lead to the target' \
    says "$flawed.* has damaged pages" restore --to latest --dry-run
mv "$work/repository/kept" "$segment"

first=$(pay 1) second=$(pay 2)
pay 3 >/dev/null
expect 'a restore passes over the bad page' says "passing over the backup $flawed" restore --to "$first"
expect '... and over the damaged file' said "passing over the backup $unreadable"
expect '... so the table can be read' eval '[ "$(sql db1 "SELECT count(*) FROM item" app)" = 20000 ] && has_paid 1'

# ---- what restores have discarded ----

# The rebuilds start from a backup that knows of no restore.
by_time="--set=$sound --type=time \"--target=%t\""
fourth=$(pay 4) fifth=$(pay 5)
pay 6 >/dev/null
lose_cluster
rebuild latest "--set=$sound"
must 'a rebuild reaches the end' await 60 eval 'has_paid 1 4 5 6 && settled 0'
from=(--from "pgbackrest --stanza=orders --pg1-path=%d $by_time restore")
expect 'a restore finds what was discarded before the rebuild' eval 'logged restore.txt restore "${from[@]}" --to "$second" && has_paid 1 2'

await 30 settled 0
lose_cluster
rebuild "$fourth" "$by_time"
must 'a rebuild reaches a discarded time' await 60 eval 'has_paid 1 4 && settled 0'
expect 'a restore finds an earlier one' eval 'logged restore.txt restore "${from[@]}" --to "$second" && has_paid 1 2'
await 30 settled 0
expect '... and then a later one' eval 'logged restore.txt restore "${from[@]}" --to "$fifth" && has_paid 1 4 5'

# ---- a damaged last segment ----

# PostgreSQL would take the segment of the discarded timeline in its place.
await 30 settled 0
pay 7 >/dev/null
lose_cluster
last=$(find "$work/repository/archive" -name '*.lz4' -printf '%f\n' | sort | tail -n 1)
truncate -s 100 "$work"/repository/archive/orders/*/*/"$last"
rebuild latest "--set=$sound"
must 'the rebuild ends' await 60 grep -qaE 'goal_failed| restored ' "$work/log/db1.log"
expect 'a segment that pgBackRest cannot read is not the end of the archive' \
    grep -qa "goal_failed.*the archive has ${last%%-*}" "$work/log/db1.log"

# The last timeline usually has one segment, but may have more.
segments=("$work"/repository/archive/orders/*/*/"${last:0:8}"*.lz4)
oldest=${segments[0]##*/}
rm "${segments[@]}"
crash db1
rebuild latest "--set=$sound"
must 'the next rebuild ends' await 60 grep -qaE 'goal_failed| restored ' "$work/log/db1.log"
expect 'nor is discarded WAL replayed for a timeline without segments' \
    grep -qa "goal_failed.*into discarded WAL, because the archive lacks ${oldest%%-*}" "$work/log/db1.log"
exit "$failed"
