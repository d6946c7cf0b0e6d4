#!/usr/bin/env bash
# What lies in the data directory when a copy takes its place: what nobody else has is kept, under a name of its own, for good; what the
# cluster has goes once the copy streams. WAL that diverged is never removed either.
# LIMIT: 240
. "$(dirname "$0")/../lib.sh"
live_begin directory
member db1 database fra
member db2 database ams
member wit1 witness lux
live_cluster
begin_with_db1 1
data=$work/db2/data

hears_db2() { status db1 | jq -e '.members[] | select(.name == "db2") | .state == "up" and .link and ([.hears[] | select(.name == "db1") | .direct] | any)' >/dev/null; }
reinit() { # a copy is made, and streams
    local before
    before=$(copies db2)
    await 20 hears_db2 || return 1 # an order to a member that is just starting may be lost on the way
    pgmesh_as db1 reinit db2 >/dev/null && await 60 copied_since db2 "$before"
}
doctor() { "$LIVE_BIN/pgmesh" doctor --config "$work/mesh/db2/node.conf" --output json; }

# Another cluster's directory, twice: as after a volume that was mounted wrongly.
as_postgres "$PG_BIN/initdb" -D "$work/db2/stranger" --no-sync &>/dev/null
for number in 1 2; do
    must "db2 stops ($number)" stop db2
    rm -r "$data"
    cp -a "$work/db2/stranger" "$data"
    echo "$number" >"$data/precious"
    strangers=$(grep -c '+foreign-directory' "$work/log/db2.log" || :)
    start db2
    must "it sees that the directory is another cluster's ($number)" await 30 eval '[ "$(grep -c "+foreign-directory" "$work/log/db2.log")" -gt "$strangers" ]'
    must "reinit copies it anew ($number)" reinit
done
must 'a copy of its own cluster is replaced' reinit
expect 'what the cluster has goes' await 30 not test -e "$data.old.drop"
expect 'the first directory is kept' grep -qx 1 "$data.old/precious"
expect 'the second one, too' grep -qx 2 "$data.old.2/precious"
expect 'nothing else is' eval '[ "$(ls -d "$data".* | wc -l)" = 2 ]'
expect 'doctor tells of both' eval '[ "$(doctor | jq "[.checks[] | select(.area == \"disk\" and (.fact | contains(\"data.old\")))] | length")" = 2 ]'
exit "$failed"
