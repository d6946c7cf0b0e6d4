#!/usr/bin/env bash
# A standby is promoted without knowing how far its primary had archived. The former primary's data directory is a mount point,
# and it cannot use DATA.saved. Its backlog must still survive a rewind and a clone, and be archived when it is the primary again.
# LIMIT: 240
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../archive.sh"
live_begin archive_unverified
member db1 database fra
member db2 database ams
member wit1 witness lux
archive=$work/archive
install -d -o postgres "$archive" "$work/db1/data" "$work/db2"
mount -t tmpfs -o "size=1g,mode=700,uid=$(id -u postgres)" none "$work/db1/data"
mount -t tmpfs -o size=450m,mode=755 none "$work/db2" # It has no room to fetch WAL.
touch "$work/db1/data.saved"
live_cluster --durability strict --set initdb_options=--wal-segsize=1 --set pg.wal_keep_size=6MB --set pg.max_slot_wal_keep_size=8MB --set pg.archive_mode=on \
    --set "pg.archive_command=test ! -e $work/down && cp %p $archive/%f.tmp && mv $archive/%f.tmp $archive/%f"
begin_with_db1 1

has_gap() { status "$1" | jq -e '.server.archive.missing' >/dev/null; } # primary

must 'the archive works' await 30 test -e "$archive/$(segment db1)"
touch "$work/down"
must 'a backlog builds up' write_segments db1 16

# Without its note, the standby knows as little as one that has just been cloned.
crash db2
rm "$work/mesh/db2/state/hand.archived"
crash_with_backlog db1
start db2
must 'db2 takes over' await 60 primary_is db2
must 'db2 knows nothing of the backlog' grep -q archive_unverified "$work/log/db2.log"
must '... and lacks some' not have_backlog "$work/db2/data/pg_wal"

start db1
must 'db1 is rewound' await 60 eval 'grep -q " rewound " "$work/log/db1.log" && settled 1'
must '... and has lost no segment' have_backlog "$work"/db?/data/pg_wal
expect 'db2 learns of the gap' await 60 has_gap db2
before=$(copies db1)
must 'db1 is re-cloned' logged reinit.txt pgmesh_as db2 reinit db1
must '... and follows' await 60 copied_since db1 "$before"
must '... and has parked the oldest segment' await 30 test -e "$work/db1/data/pg_wal/${backlog[0]}.kept"

rm "$work/down"
must 'db2 archives what it has' await 60 test -e "$archive/$(segment db2)"
must 'db1 is the primary again' await 30 eval 'primary_is db1 || pgmesh_as db2 switchover --to db1 >/dev/null'
expect 'the whole backlog is archived' await 60 have_backlog "$archive"
expect '... and no gap is left' await 30 test ! -e "$work/mesh/db1/state/hand.archive_gap"
exit "$failed"
