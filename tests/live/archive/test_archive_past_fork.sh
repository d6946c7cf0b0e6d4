#!/usr/bin/env bash
# A lost primary has archived WAL that no standby received. The standby that is not promoted must not replay it beyond the fork,
# or it would need a rewind just when it is the only one that can confirm commits.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../archive.sh"
live_begin archive_past_fork
member db1 database fra
member db2 database ams
member db3 database lux
archive=$work/archive
install -d -o postgres "$archive"
# The archive answers only once a server has been told of timeline 2, so that no standby catches up from it before the failover.
live_cluster --durability strict --set pg.archive_mode=on \
    --set "pg.restore_command=grep -q 0000000[2].history pgmesh.conf && cp $archive/%f %p" \
    --set "pg.archive_command=cmp -s %p $archive/%f || { test ! -e $archive/%f && cp %p $archive/%f.tmp && mv $archive/%f.tmp $archive/%f; }"
begin_with_db1 2
writer_start db3
# The standbys' agents are new, and have not started their servers themselves.
kill_agent db2
kill_agent db3
must 'the cluster is whole' await 30 settled 2

in_net db1 iptables -A OUTPUT -p tcp --sport 5432 -j DROP
last=$(sql db1 'SET synchronous_commit = local; CREATE TABLE unconfirmed (); SELECT pg_walfile_name(pg_switch_wal())')
must 'db1 archives WAL that the standbys lack' await 20 test -e "$archive/$last"
crash db1
must 'a standby takes over' await 30 eval 'primary_is db2 || primary_is db3'
follower=db2
primary_is db3 || follower=db3
expect 'writes flow again' await 60 writes_flow 1000
expect "$follower has not fetched that segment" not grep -q "restored log file \"$last\"" "$work/mesh/$follower/state/postgresql.log"
expect '... and follows without a rewind' not grep -q 'target state: rewind' "$work/log/$follower.log"
heal db1
start db1
must 'db1 rejoins' await 60 whole 2
prove
