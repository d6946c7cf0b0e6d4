#!/usr/bin/env bash
# Under the guide's retention, restores and undos cost no backup: the one that a restore used is good, and one that pgmesh repeats
# expires nothing.
# DEEP
# LIMIT: 420
. "$(dirname "$0")/../lib.sh"
live_begin backup_history
. "$(dirname "$0")/../pgbackrest.sh"
member db1 database fra
pgbackrest_configure db1
sed -i 's/^start-fast=y$/&\ncompress-type=lz4\nrepo1-bundle=y\nrepo1-retention-full=2/' "$work/db1/pgbackrest.conf"
live_cluster "${with_pgbackrest[@]}" --durability async --set lease=2s --set initdb_options=--wal-segsize=4
must 'the stanza is created' backrest stanza-create
sql db1 'SELECT pg_reload_conf()' >/dev/null # This wakes the archiver.

has_taken() { [ "$(grep -ac backup_succeeded "$work/log/db1.log")" = "$1" ]; }
count_kept() { find "$work/repository/backup/orders" -maxdepth 1 -name '*F' | wc -l; }
good_since() { field db1 '.backup | select(.none_good | not) | .last_success.finished_at'; }
is_good() { [ "$(good_since)" = "$1" ]; }
restore() {
    logged restore.txt pgmesh_as db1 restore --node "$work/mesh/db1/node.conf" --root-key "$work/mesh/root.key" --confirm live "$@" ||
        { sed 's/^/# /' "$work/log/restore.txt"; return 1; }
}
back_up() { logged schedule.txt pgmesh_as db1 backup run full && await 60 has_taken "$1"; } # number

must 'a backup is scheduled' logged schedule.txt pgmesh_as db1 backup schedule full --cron '0 2 29 2 *' \
    --command 'pgbackrest --stanza=orders --type=full backup'
must 'and taken' back_up 1
sql db1 'CREATE TABLE payment (id int)' app
times=()
for id in 1 2 3 4 5; do times+=("$(sql db1 "INSERT INTO payment VALUES ($id)" app && sql db1 'SELECT clock_timestamp() FROM pg_sleep(0.3)')"); done
sql db1 'DROP TABLE payment' app
must 'the next backup has the mistake' back_up 2
second=$(good_since)

must 'the cluster is restored to before it' restore --to "${times[4]}"
expect 'the backup that was used is good' await 20 says 'Last good backup: .* (found in the repository), listed' pgmesh_as db1 status
must 'that is undone' restore --undo
expect 'the later backup is good again' await 20 is_good "$second"

for id in 4 1 3 5 2; do
    must "the cluster is restored to payment $id" restore --to "${times[id - 1]}"
    expect '... which is the last' await 30 eval '[ "$(sql db1 "SELECT max(id) FROM payment" app 2>&1)" = "$id" ]'
done
expect 'none of that has called for a backup' never 8 not has_taken 2

must 'the last restore is undone' restore --undo
expect 'the repository has a backup of these data too' await 30 says 'Last good backup: .* (found in the repository)' pgmesh_as db1 status
expect '... so none is taken' never 5 not has_taken 2

# The second backup is of discarded data, so pgBackRest's own choice for a restore does not count.
rm -r "$(find "$work/repository/backup/orders" -maxdepth 1 -name '*F' | sort | head -n 1)"
expect 'without that one, pgmesh takes a backup' await 100 has_taken 3
expect '... which expires nothing' await 20 eval '[ "$(field db1 ".backup.schedules[0].last_run.state")" = succeeded ] && grep -qa "with --no-expire-auto" "$work/log/db1.log"'
must 'the operator orders one' back_up 4
expect '... which expires as configured' [ "$(count_kept)" = 2 ]
exit "$failed"
