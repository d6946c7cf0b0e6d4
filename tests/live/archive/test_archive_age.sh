#!/usr/bin/env bash
# A commit reaches the archive within archive_within, the status tells how far the archive reaches, and an idle database
# archives nothing.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../archive.sh"
live_begin archive_age
member db1 database fra
member db2 database ams
member wit1 witness lux
archive=$work/archive
install -d -o postgres "$archive"
EXTRA[db1]=http_listen=127.0.0.1:8008
live_cluster --set archive_within=1s --set initdb_options=--wal-segsize=4 --set pg.archive_mode=on --set pg.autovacuum=off \
    --set "pg.archive_command=test ! -e $work/down && cp %p $archive/%f"
begin_with_db1 1
http_start db1

pay() { sql db1 "CREATE TABLE payment$1 AS SELECT 'paid-' || $1 AS note" app; } # number
archived_until() { date +%s -d "$(field wit1 '.members[] | select(.name == "db1") | .archived_until // "@0"')"; }
reaches() { [ "$(archived_until)" -gt "$1" ]; } # Unix time
says() { { pgmesh_as wit1 status || :; } | grep "Commits archived up to: .* UTC ($1)" >/dev/null; }
current_segment() { sql db1 'SELECT pg_walfile_name(pg_current_wal_insert_lsn())'; }
has_switched() { [ "$(current_segment)" != "$before" ]; }

pay 1
expect 'a commit is archived although its segment is not full' await 30 grep -rqa paid-1 "$archive"
must 'the reported time passes it' await 30 reaches "$EPOCHSECONDS"
expect 'the status calls the archive up to date' await 20 says 'up to date'

before=$(current_segment)
sql db1 CHECKPOINT
must 'the time advances while only pgmesh writes' await 40 reaches $((EPOCHSECONDS + 6))
expect '... and no segment is spent on that' not has_switched

touch "$work/down"
paying=$EPOCHSECONDS
pay 2
paid=$EPOCHSECONDS
must 'a segment waits for an archive that is down' await 30 has_switched
before=$(current_segment)
pay 3
expect 'no more segments are completed meanwhile' never 7 has_switched
expect 'the time stays at the first commit that is not archived' eval 'reaches $((paying - 1)) && ! reaches "$paid"'
expect 'the status says that the archive is behind' says '.* behind'
metric=$(in_net db1 curl -fs --noproxy '*' http://127.0.0.1:8008/metrics | awk '/^pgmesh_archived_until_seconds/ { print $NF }')
expect 'the metric has the same time' [ "$metric" = "$(archived_until)" ]

rm "$work/down"
sql db1 'SELECT pg_reload_conf()' >/dev/null # This wakes the archiver.
expect 'the later commit follows when the archive is back' await 40 grep -rqa paid-3 "$archive"
exit "$failed"
