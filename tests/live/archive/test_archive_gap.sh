#!/usr/bin/env bash
# An archive that stands still, and standbys that have less WAL than waits for it: one that is copied meanwhile, and all of them when
# more waits than they keep. What any server has still is archived in the end; what none has is told.
# LIMIT: 300
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../archive.sh"
live_begin archive_gap
member db1 database fra
member db2 database ams
member wit1 witness lux
archive=$work/archive
mkdir -p "$archive"
chown postgres: "$archive"
live_cluster --set 'pg_hba=local replication postgres peer' --set initdb_options=--wal-segsize=4 --set pg.wal_keep_size=8MB --set pg.max_slot_wal_keep_size=40MB --set pg.archive_mode=on \
    --set "pg.archive_command=test ! -e $archive/down && { cmp -s %p $archive/%f || { test ! -e $archive/%f && cp %p $archive/%f.tmp && mv $archive/%f.tmp $archive/%f; }; }"
begin_with_db1 1

has_segments() { # folder, first, last segment of one timeline
    local i
    for i in $(seq $((16#${2:16})) $((16#${3:16}))); do
        [ -e "$1/$(printf '%s%08X' "${2:0:16}" "$i")" ] || return 1
    done
}
stands_still() { # name, segments: complete, and no slot that is made later keeps them
    local i
    first=$(segment "$1")
    await 20 test -e "$archive/$first" || return 1
    touch "$archive/down"
    for i in $(seq "$2"); do last=$(segment "$1"); done
    sql "$1" CHECKPOINT && await 20 has_checkpoint "$1" "$(other_than "$1")" && sql "$(other_than "$1")" CHECKPOINT
}
found() { status "$1" | jq -e --arg n "$1" --arg f "$2" '.members[] | select(.name == $n) | .preflight | index($f)' >/dev/null; }
said() { { "$LIVE_BIN/pgmesh" "$2" --control "$work/mesh/$1/state/control.sock" || :; } | grep -q "$3"; }

# ---- a standby that is copied while the archive stands still

must 'the archive stands still' stands_still db1 3
before=$(copies db2)
must 'db2 is copied anew' logged reinit.txt pgmesh_as db1 reinit db2
must 'and is there again' await 60 copied_since db2 "$before"
expect 'it fetches what waits for the archive' await 30 has_segments "$work/db2/data/pg_wal" "${first:0:16}$(printf %08X $((16#${first:16} + 1)))" "$last"
must 'both stand' await 30 settled 1
crash db1
must 'db2 is the primary' await 30 primary_is db2
rm "$archive/down"
expect 'it archives all of that' await 60 has_segments "$archive" "$first" "$last"

# ---- more waits than standbys keep, and the primary is moved: the former one has it still

start db1
must 'db1 is back' await 60 settled 1
must 'the archive is far behind' stands_still db2 14
expect 'which is told before anything is lost' await 20 found db2 archive_far
expect 'by ready, too' await 10 said db1 ready 'WAL archiving is so far behind'
must 'the primary is moved' await 30 eval 'primary_is db1 || pgmesh_as db2 switchover --to db1 >/dev/null'
rm "$archive/down"
expect 'the new primary fetches from the former what it lacks, and archives it' await 90 has_segments "$archive" "$first" "$last"
expect 'nothing is said to be missing' not found db1 archive_gap

# ---- the same, and the primary is lost

must 'both stand again' await 60 settled 1
must 'the former primary removes WAL again' await 30 eval '[ "$(sql db2 "SHOW wal_keep_size")" = 8MB ]'
must 'the archive is far behind again' stands_still db1 14
must 'which is told' await 20 found db1 archive_far
crash db1
must 'db2 is the primary again' await 30 primary_is db2
rm "$archive/down"
expect 'what is missing is told' await 60 found db2 archive_gap
lacks() { status db2 | jq -r '.server.archive.missing // [] | @tsv'; }
say "missing: $(lacks)"
expect 'with its names' eval '[[ $(lacks) = "${first:0:16}"*"${first:0:16}"* ]]'
expect 'and what to do' said db2 status 'take a base backup'

# ---- the gap outlives a switchover, although the former primary's archiver is far beyond it

rm -r "$work/db1/data"
start db1
must 'db1 returns without its WAL' await 90 settled 1
must 'and learns of the gap' await 30 grep -qs pgmesh-lacks "$work/mesh/db1/state/hand.archived"
must 'the primary is moved again' await 30 eval 'primary_is db1 || pgmesh_as db2 switchover --to db1 >/dev/null'
expect 'the new primary reports the gap' await 60 found db1 archive_gap
must 'a base backup is made' as_postgres "$PG_BIN/pg_basebackup" -h "$work/db1" -U postgres -D "$archive/base" -c fast -X none
expect 'then the warning ends' await 30 not found db1 archive_gap
expect 'and the archive has an age again' await 30 eval '[ -n "$(field db1 ".members[] | .archived_until")" ]'
exit "$failed"
