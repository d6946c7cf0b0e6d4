#!/usr/bin/env bash
# In strict mode, commits are blocked after a failover until the former primary returns. Meanwhile the observer must not
# use up the connections. The former primary must return even if the new one removes WAL that pg_rewind was copying.
# LIMIT: 240
. "$(dirname "$0")/../lib.sh"
live_begin rewind_wal_gone
member db1 database fra
member db2 database ams
member wit1 witness lux
member app observer lux
BIN_DIR[db1]=$work/lossy/bin
mkdir -p "$work/lossy/bin"
ln -s "$PG_BIN"/* "$work/lossy/bin/"
rm "$work/lossy/bin/pg_rewind"
# pg_rewind truncates a segment before it copies it, and succeeds even if the source has removed it by then.
cat >"$work/lossy/bin/pg_rewind" <<SCRIPT
#!/bin/sh
$PG_BIN/pg_rewind "\$@" || exit
number=\$(sed -n '1s/.*file .\{8\}\(.\{16\}\).*/\1/p' $work/db1/data/backup_label)
truncate -s 0 $work/db1/data/pg_wal/????????\$number
rm -f $work/db2/data/pg_wal/????????\$number
SCRIPT
chmod 755 "$work/lossy/bin/pg_rewind"
live_cluster --durability strict --primary db1
begin_with_db1 1
before=$(copies db1)

in_net db1 iptables -A OUTPUT -p tcp --sport 5432 -j DROP
sql db1 "SET synchronous_commit = local; INSERT INTO ledger VALUES (-1, 'db1', '')" app
crash db1
must 'db2 takes over' await 30 eval '[ "$(sql db2 "SELECT pg_is_in_recovery()" 2>/dev/null)" = f ]'
observer_waits() { # at least so many sessions
    [ "$(sql db2 "SELECT count(*) >= $1 FROM pg_stat_activity WHERE usename = 'pgmesh_observer' AND wait_event = 'SyncRep'")" = t ]
}
must "the observer's test write waits for a standby" await 20 observer_waits 1
expect '... and no further one joins it' never 5 observer_waits 2

sql db2 'SELECT pg_switch_wal()' >/dev/null
sql db2 CHECKPOINT
heal db1
start db1
must 'db1 is rewound' await 60 grep -q ' rewound ' "$work/log/db1.log"
names_cause() { [[ $(pgmesh_as wit1 status 2>&1 | tr -s ' \n' ' ') == *'db1: replay is stuck at '*'no longer has that WAL'* ]]; }
expect 'status says why it does not start' await 30 names_cause
must 'it is a standby again without help' await 90 whole 1
expect 'it was cloned' [ "$(copies db1)" != "$before" ]
expect 'the observer measures the whole outage' await 20 grep -q 'write_confirmed.*db2.* [0-9]\{5,\} ms after' "$work/log/app.log"
shows_long_outage() { pgmesh_as db2 history --output json | jq -e '.history[-1].outage_ms >= 10000' >/dev/null; }
expect '... and history shows it' await 20 shows_long_outage
expect 'every database holds the same rows' await 30 same_everywhere
