#!/usr/bin/env bash
# In async mode a kill loses commits, so a primary that still commits is left running, or is switched over.
# DEEP
# LIMIT: 300
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../disks.sh"
live_begin async_primary
disks_possible || { echo "ok $live_name # SKIP $SKIP"; exit 0; }
member db1 database fra "wal_dir=$work/db1-wal/wal"
member db2 database ams
member wit1 witness lux
member app client -
live_network
unset 'MEMBERS[3]' # The application's host runs no member.
must 'the WAL gets a disk' make_disks db1-wal
live_init --set lease=2s --set switchover_timeout=30s --durability async
start_all
must 'a cluster comes up from nothing' await 90 whole 1
must 'the application makes its table' make_ledger "$(primary)"
begin_with_db1 1
# So few commits write less WAL than the agent's own tests.
writer_start app --every-ms 1000 --connect-ms 10000 --answer-ms 60000

LIVE_POLL=0.3
was_killed() { grep -aq primary-failing "$work/log/$1.log"; } # server
writes_resume() { await 20 acks_after "${WRITER_LOGS[0]}" "$(clock)"; }
must 'the application writes' writes_resume

postmaster=$(head -n 1 "$work/db1/data/postmaster.pid")
kill -STOP "$postmaster"
expect 'a primary that admits nobody stays while its sessions commit' never 12 was_killed db1
expect 'and they do' writes_resume
kill -CONT "$postmaster"
must 'the cluster recovers' await 30 settled 1

slow_flushes 1200 db1-wal
expect 'a limping primary is replaced' await 100 primary_is db2
expect 'by a switchover of its own' grep -aq 'primary-ailing.*too slow' "$work/log/db1.log"
expect 'and is not killed' not was_killed db1
expect 'writes go on' writes_resume
mend_disks db1-wal
must 'the former primary rejoins' await 60 whole 1
prove

# Without an application's commits, nothing speaks for a primary that admits nobody.
kill -STOP "$(head -n 1 "$work/db2/data/postmaster.pid")"
expect 'a primary that admits nobody and commits nothing is replaced' await 40 primary_is db1
