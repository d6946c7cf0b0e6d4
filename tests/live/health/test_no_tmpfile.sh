#!/usr/bin/env bash
# Like NFS, bindfs has neither O_TMPFILE nor a block device. A shared stall must not cost the sessions there, and a primary whose
# disk alone stalls must still be replaced.
# LIMIT: 240
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../disks.sh"
. "$(dirname "$0")/../lib/stalls.sh"
live_begin no_tmpfile
disks_possible || { echo "ok $live_name # SKIP $SKIP"; exit 0; }
command -v bindfs >/dev/null || { echo "ok $live_name # SKIP it needs bindfs"; exit 0; }
member db1 database fra
member db2 database ams
member wit1 witness lux
member app client -
live_network
unset 'MEMBERS[3]' # The application's host runs no member.
must 'each server gets a disk' make_disks db1 db2 other
for name in db1 db2; do must "$name has no O_TMPFILE" bindfs --multithreaded "$work/$name" "$work/$name"; done
live_init --set lease=2s
start_all
must 'a cluster comes up from nothing' await 120 whole 1
must 'the application makes its table' make_ledger "$(primary)"
writer_start app --every-ms 50 --connect-ms 10000 --answer-ms 120000
begin_with_db1 1

in_net db2 "$LIVE_BIN/pgmesh" doctor --config "$work/mesh/db2/node.conf" >"$work/log/doctor.txt" 2>&1 || :
expect 'doctor can time the disk' grep -q 'pg_wal: writing and flushing' "$work/log/doctor.txt"

open_session db1
stall_for 8 db1 db2
must 'the cluster recovers from a shared stall' await 60 whole 1
must 'a session has survived it' commit_session
expect "the standby's test has noticed it" grep -q 'disk_sick.*data disk is slow or stalled' "$work/log/db2.log"

# The server has written so much that the host's traffic could be its work.
SQL_SECONDS=60 sql db1 "COPY (SELECT repeat('x', 1000000) FROM generate_series(1, 120)) TO '/dev/null'" >/dev/null
throttle_disks 10 other
on_host app dd if=/dev/zero of="$work/other/noise" bs=64k count=8000 oflag=direct 2>/dev/null &
disown
began=$SECONDS
stall_disks db1
expect 'a primary whose disk alone stalls is replaced' await 20 primary_is db2
say "that took $((SECONDS - began)) s"
expect 'the traffic of another disk has not delayed that by a minute' [ $((SECONDS - began)) -lt 45 ]
mend_disks db1
must 'the former primary rejoins' await 120 whole 1
prove
