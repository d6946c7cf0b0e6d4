#!/usr/bin/env bash
# An archive_command that refuses what it has, as the example of PostgreSQL's manual does. The primary is lost between the copy of a file
# and the note of it: its successor archives that file once more, and all later WAL waits behind. The command has two destinations.
# LIMIT: 200
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../archive.sh"
live_begin archive_refused
member db1 database fra
member db2 database ams
member wit1 witness lux
archive=$work/archive
install -d -o postgres "$archive" "$work/second"
live_cluster --set pg.archive_mode=on \
    --set "pg.archive_command=test ! -f $archive/%f && cp %p $work/second/%f && cp %p $archive/%f && while test -e $archive/lingers; do sleep 0.1; done"
begin_with_db1 1

lose_noted() { # name: it has archived $file, and its successor has not heard of that
    local next
    next=$(other_than "$1")
    kill -STOP "$(agent_of "$next")"
    file=$(segment "$1")
    await 20 test -e "$work/$1/data/pg_wal/archive_status/$file.done" || return 1
    crash "$1"
    kill -CONT "$(agent_of "$next")"
    await 30 primary_is "$next"
}
lose_between() { # name: $file is in the archive, and nobody has noted it
    touch "$archive/lingers"
    file=$(segment "$1")
    await 20 cmp -s "$work/$1/data/pg_wal/$file" "$archive/$file" || return 1
    crash "$1"
    await 30 primary_is "$(other_than "$1")" || return 1
    rm "$archive/lingers"
}
refused() { # name: the successor stands still, at that file or at one before it
    [ "$(sql "$1" "SELECT last_failed_time > coalesce(last_archived_time, '-infinity') FROM pg_stat_archiver")" = t ]
}
goes_on() { # name
    local next
    next=$(segment "$1")
    await 90 test -e "$archive/$next"
}
has_event() { grep -q "archive_has_it .*$file" "$work/log/$1.log"; } # name

must 'the primary is lost' lose_noted db1
expect 'its successor is refused' await 40 refused db2
start db1
expect 'once the former one is back the archive goes on' goes_on db2
must 'both stand' await 60 settled 1

must 'that one is lost, too' lose_between db2
expect 'the archive stands still again' await 40 refused db1
echo "pg.restore_command = cp $archive/%f %p" >>"$work/mesh/db1/node.conf"
kill -HUP "$(agent_of db1)"
expect 'restore_command shows what the archive has' await 90 has_event db1
expect 'and it goes on, with one server' goes_on db1

# A copy that was cut short is no archive of it.
start db2
must 'both stand again' await 60 settled 1
must 'the primary is lost once more' lose_between db1
truncate -s 1000 "$archive/$file"
echo "pg.restore_command = cp $archive/%f %p" >>"$work/mesh/db2/node.conf"
kill -HUP "$(agent_of db2)"
expect 'a file that was cut short is told' await 90 grep -q "archive_differs .*$file" "$work/log/db2.log"
expect 'and does not count' [ -e "$work/db2/data/pg_wal/archive_status/$file.ready" ]
rm "$archive/$file"
expect 'taken out of the archive, it is archived' goes_on db2
exit "$failed"
