#!/usr/bin/env bash
# A script archives to two places, and restore_command reads the first. While the second is down, the copy in the first excuses
# no failure, neither of the primary's own WAL nor of the WAL that a successor takes over. See test_archive_refused.sh for the
# opposite case.
# LIMIT: 200
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../archive.sh"
live_begin archive_twice
member db1 database fra
member db2 database ams
member wit1 witness lux
archive=$work/archive
install -d -o postgres "$archive"
install -d -o postgres "$work/offsite"
# History files always pass, as if the outage began just after the promotion.
cat >"$work/push" <<END
cp \$1 $archive/new && mv $archive/new $archive/\$2 || exit
case \$2 in *.*) ;; *) test ! -e $work/down || exit ;; esac
cp \$1 $work/offsite/\$2
END
live_cluster --set initdb_options=--wal-segsize=4 --set pg.archive_mode=on --set "pg.archive_command=sh $work/push %p %f" \
    --set "pg.restore_command=cp $archive/%f %p"
begin_with_db1 1

is_overruled() { grep -q "archive_has_it .*$file" "$work"/log/db?.log; }
fails_on_own_wal() { [[ $(sql db2 'SELECT last_failed_wal FROM pg_stat_archiver') == 00000002* ]]; }

must 'both places work' await 30 test -e "$work/offsite/$(segment db1)"
touch "$work/down"
file=$(segment db1)
must 'only the first gets a segment' await 30 test -e "$archive/$file"
expect 'the primary does not count it as archived' never 10 is_overruled

crash db1
must 'db2 takes over' await 30 primary_is db2
start db1
must 'it tries a later segment' await 90 fails_on_own_wal
expect '... and does not count it as archived either' never 6 is_overruled

rm "$work/down"
segment db2 >/dev/null
expect 'the second place gets the segment when it is back' await 60 cmp -s "$archive/$file" "$work/offsite/$file"

# A rewind can leave the last segment of an earlier timeline without a status.
partial=$(echo "$work"/db2/data/pg_wal/00000001*.partial)
cp -p "$partial" "${partial%.partial}"
planted=$(date -u +%FT%T -d '+1 second')
sql db2 'SELECT pg_switch_wal()' >/dev/null
expect 'such a segment does not hold back the time up to which commits are archived' \
    await 30 eval '[[ $(field db2 ".members[].archived_until // empty") > $planted ]]'
exit "$failed"
