#!/usr/bin/env bash
# A standby comes back from a block-level snapshot of its whole host while the primary is away. Nothing on the host shows
# that, but the witness remembers how far the standby had replayed.
. "$(dirname "$0")/../lib.sh"
live_begin host_restored
member db1 database fra
member db2 database ams
member wit1 witness lux
live_cluster
begin_with_db1 1

state=$work/mesh/db2/state
witness_heard() { # position
    local heard
    heard=$(field wit1 '.members[] | select(.name == "db2") | .replay_lsn')
    [ "$(sql db1 "SELECT '$heard'::pg_lsn >= '$1'")" = t ]
}
# Files are overwritten in place, so that they keep their identity as on a restored block device.
restore() { (cd "$1" && find . -type f -exec cp {} "$2/{}" \; 2>/dev/null); } # snapshot, directory

must 'the host of the standby is held for a snapshot' halt_postgres db2
cp -a "$state" "$work/state.snapshot"
cp -a "$work/db2/data" "$work/data.snapshot"
pids_of db2 | xargs kill -CONT
must 'the standby acknowledges commits' await 30 whole 1
sql db1 "INSERT INTO ledger VALUES (1, 'db1', '')" app
must 'the witness hears that it has replayed one' await 10 witness_heard "$(sql db1 'SELECT pg_current_wal_lsn()')"
crash db1 db2
rm "$work/state.snapshot/store" # Votes that were cast since the snapshot would give it away.
restore "$work/data.snapshot/pg_wal" "$work/db2/data/pg_wal"
restore "$work/state.snapshot" "$state"
start db2
must 'the standby learns that it went back in time' await 30 grep -q '+rolled-back' "$work/log/db2.log"
expect 'only when it seals' grep -q '+takeover' <(sed '/+rolled-back/q' "$work/log/db2.log")
must 'its takeover lacks seals' await 30 grep -q '+operator-needed' "$work/log/db2.log"
expect 'it is not promoted' not primary_is db2
start db1
must 'the primary returns' await 60 whole 1
expect 'the commit is there' [ "$(sql "$(primary)" 'SELECT count(*) FROM ledger' app)" = 1 ]
