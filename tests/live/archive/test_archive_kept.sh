#!/usr/bin/env bash
# A former primary keeps the unarchived WAL that only it has, through a rewind, a clone and restartpoints, and despite a later backup,
# until its successor has room for it. It saves no WAL that the successor has had, and no log of another host.
# LIMIT: 360
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../archive.sh"
live_begin archive_kept
member db1 database fra
member db2 database ams
member wit1 witness lux
archive=$work/archive
install -d -o postgres "$archive"
mkdir "$work/db2" && mount -t tmpfs -o size=450m,mode=755 none "$work/db2"
live_cluster --set initdb_options=--wal-segsize=1 --set pg.wal_keep_size=6MB --set pg.max_slot_wal_keep_size=8MB --set pg.archive_mode=on \
    --set "pg.archive_command=test ! -e $work/down && cp %p $archive/%f.tmp && mv $archive/%f.tmp $archive/%f"
begin_with_db1 1

lose() { crash_with_backlog "$1"; await 30 primary_is "$(other_than "$1")"; } # primary
has_saved_wal() { [ -n "$(find "$work/$1/data.saved" -path '*/pg_wal/*')" ]; }
for name in db1 db2; do as_postgres sh -c 'mkdir -p "$1" && echo audit >"$1/$2.log"' sh "$work/$name/data/log" "$name"; done

# ---- more waits than the standby keeps

must 'the archive works' await 30 test -e "$archive/$(segment db1)"
touch "$work/down"
must 'a backlog builds up' write_segments db1 16
must 'db1 is lost with it' lose db1
must 'db2 lacks some of it' not have_backlog "$work/db2/data/pg_wal"
expect 'the status says that a server could not be asked' await 60 says 'a server that may have it could not be asked' pgmesh_as wit1 status

start db1
must 'db1 is rewound' await 60 eval 'grep -q " rewound " "$work/log/db1.log" && settled 1'
expect 'the status then says that there is no room' await 40 says 'no room to fetch it' pgmesh_as wit1 status
as_postgres "$PG_BIN/psql" -XAtq -h "$work/db2" -d postgres -c "SELECT pg_backup_start('later', true)" -c 'SELECT pg_backup_stop(false)' >/dev/null
expect 'a later backup passes the gap' await 40 grep -qs 'lacks-.*-passed' "$work/mesh/db1/state/hand.archived"
expect '... but the operator is still asked for room' says 'no room to fetch it' pgmesh_as wit1 status
must 'more is written' write_segments db2 10
later=$(segment db2)
has_removed_later() { write_segments db2 2 && [ ! -e "$work/db1/data/pg_wal/$later" ]; }
expect 'db1 does not keep all later WAL too' await 40 eval 'sleep 1; has_removed_later'
expect 'no unarchived segment has left both servers' have_backlog "$work"/db?/data/pg_wal
before=$(copies db1)
must 'db1 is re-cloned' logged reinit.txt pgmesh_as db2 reinit db1
must '... and follows' await 60 copied_since db1 "$before"
expect '... with the missing WAL parked again' await 30 test -e "$work/db1/data/pg_wal/${backlog[0]}.kept"
logged doctor.txt in_net db1 "$LIVE_BIN/pgmesh" doctor --config "$work/mesh/db1/node.conf" || :
expect '... which doctor lists' grep -q '[0-9A-F]\{24\}\.kept' "$work/log/doctor.txt"

mount -o remount,size=900m "$work/db2"
rm "$work/down"
expect 'with room, the whole backlog is archived' await 90 have_backlog "$archive"
expect '... the gap is closed' await 30 not says 'missing in the archive' pgmesh_as wit1 status
expect '... db1 keeps no more than usual' await 60 not grep -q 'waits for the archive' "$work/db1/data/pgmesh.conf"
expect '... and no WAL is left beside its data' not has_saved_wal db1
expect '... or parked' await 30 not compgen -G "$work/db1/data/pg_wal/*.kept"

# ---- the successor has archived the backlog, and has even removed it

must 'both stand' await 60 settled 1
touch "$work/down"
must 'a small backlog builds up' write_segments db2 3
must 'db2 is lost with it' lose db2
rm "$work/down"
must 'db1 archives it' await 90 have_backlog "$archive"
has_removed() { segment db1 >/dev/null && sql db1 CHECKPOINT && [ ! -e "$work/db1/data/pg_wal/${backlog[0]}" ]; }
must '... and removes its first segment' await 60 has_removed
start db2
must 'db2 rejoins' await 90 settled 1
expect '... and has saved no WAL' not has_saved_wal db2
expect 'each log exists once, on its own host' \
    [ "$(cd "$work" && find db? -name 'db?.log' | sed 's|/.*/|/|' | xargs)" = 'db1/db1.log db2/db2.log' ]
logged doctor.txt in_net db2 "$LIVE_BIN/pgmesh" doctor --config "$work/mesh/db2/node.conf" || :
expect 'doctor names the saved files' grep -q 'data\.saved' "$work/log/doctor.txt"
exit "$failed"
