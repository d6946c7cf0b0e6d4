#!/usr/bin/env bash
# A standby whose WAL is gone is cloned even if each connection attempt outlasts wal_retrieve_retry_interval, as it does
# on a busy host. One whose WAL is still there is not.
# LIMIT: 240
. "$(dirname "$0")/../lib.sh"
live_begin wal_gone_slowly
member db1 database fra
member db2 database ams
member wit1 witness lux
live_cluster --set lease=2s --set pg.max_slot_wal_keep_size=40MB --set pg.wal_keep_size=0
begin_with_db1 1

# A packet of each new connection is lost, and is repeated after 200 ms.
in_net db1 iptables -A INPUT -s "${ADDRESS[db2]}" -p tcp --dport 5432 \
    -m connbytes --connbytes 3:3 --connbytes-dir original --connbytes-mode packets -j DROP

stop db2
start db2
must 'a standby that connects slowly streams again' await 60 whole 1
expect 'without a clone' [ "$(copies db2)" = 1 ]

stop db2
needed=$(sql db1 'SELECT pg_walfile_name(pg_current_wal_lsn())')
outrun() {
    sql db1 "SELECT pg_logical_emit_message(true, 'x', 'y'), pg_switch_wal()" >/dev/null
    sql db1 CHECKPOINT
    [ ! -e "$work/db1/data/pg_wal/$needed" ]
}
must 'the primary removes WAL that db2 lacks' await 60 outrun
start db2
must 'the status says so' await 30 says 'db2: .*primary no longer has' pgmesh_as wit1 status
expect 'db2 is cloned' await 60 copied_since db2 1
expect 'and streams' await 60 whole 1
