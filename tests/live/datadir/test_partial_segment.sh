#!/usr/bin/env bash
# A standby misses two promotions that fall into one WAL segment. With archiving, PostgreSQL then cannot send it that segment.
# LIMIT: 180
# shellcheck disable=SC2016 # What is in single quotes is expanded by eval.
. "$(dirname "$0")/../lib.sh"
live_begin partial_segment
three_databases
live_cluster --set lease=2s --set initdb_options=--wal-segsize=16 --set standby_timeout=3s --set pg.archive_mode=on --set pg.archive_command=true
begin_with_db1 2
writer_start

stop db3
must 'db2 is promoted' await 30 logged switchover.txt pgmesh_as wit1 switchover --to db2
must 'db1 could take over' await 60 eval '[ "$(field db2 ".sync.members == [\"db1\"] and .joint == null")" = true ] && is_standby db1'
crash db2
must 'db1 is promoted' await 30 primary_is db1
must 'it has the segment of that short timeline only under another name' eval 'ls "$work"/db1/data/pg_wal/00000002*.partial >/dev/null'
start db2 db3

expect 'db3 finds that it cannot get its WAL' await 60 grep -q 'its primary no longer has that WAL' "$work/log/db3.log"
expect 'and is cloned' await 60 copied_since db3 1
expect 'the cluster is whole' await 60 whole 2
prove
