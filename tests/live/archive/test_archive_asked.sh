#!/usr/bin/env bash
# A gap counts if the archive hangs, and ends when the archive has all of the WAL, but not with a part of a segment.
# DEEP
# LIMIT: 300
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../archive.sh"
live_begin archive_asked
member db1 database fra
member db2 database ams
member wit1 witness lux
archive=$work/archive
install -d -o postgres "$archive"
cat >"$work/fetch" <<END
case \$1 in *.history) ;; *) while [ -e $work/hangs ]; do sleep 0.5; done ;; esac
cp $archive/\$1 \$2
END
live_cluster --primary db1 --set lease=2s --set initdb_options=--wal-segsize=1 --set pg.wal_keep_size=6MB --set pg.max_slot_wal_keep_size=8MB \
    --set pg.archive_mode=on --set "pg.restore_command=sh $work/fetch %f %p" \
    --set "pg.archive_command=test ! -e $work/down && cp %p $archive/%f.tmp && mv $archive/%f.tmp $archive/%f"
begin_with_db1 1
lacks() { [ "$(field db2 '.server.archive.missing // [] | join(" ")')" = "$*" ]; } # first and last segment

must 'the archive works' await 30 test -e "$archive/$(segment db1)"
touch "$work/down"
must 'a backlog builds up' write_segments db1 16
crash_with_backlog db1
must 'db2 takes over' await 30 primary_is db2
touch "$work/hangs"
expect 'an archive that hangs does not hide the gap' await 70 not lacks
rm "$work/hangs" "$work/down"

for file in "${backlog[@]}"; do
    size=1M
    [ "$file" != "${backlog[2]}" ] || size=8k
    as_postgres sh -c 'head -c "$1" "$2" >"$3.part" && mv "$3.part" "$3"' sh "$size" "$work/db1/data/pg_wal/$file" "$archive/$file"
done
expect 'the gap shrinks to the segment that is incomplete' await 70 lacks "${backlog[2]}" "${backlog[2]}"
as_postgres cp "$work/db1/data/pg_wal/${backlog[2]}" "$archive/"
expect 'and ends with that' await 30 eval 'lacks && grep -aq archive_gap_closed "$work/log/db2.log"'
exit "$failed"
