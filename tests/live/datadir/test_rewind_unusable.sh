#!/usr/bin/env bash
# A rewound standby whose WAL keeps it from starting is cloned, and its diverged WAL is kept. One that fails to start for
# another reason is not.
# LIMIT: 180
. "$(dirname "$0")/../lib.sh"
live_begin rewind_unusable
member db1 database fra
member db2 database ams
member wit1 witness lux
BIN_DIR[db1]=$work/faulty/bin
mkdir -p "$work/faulty/bin"
ln -s "$PG_BIN"/* "$work/faulty/bin/"
rm "$work/faulty/bin/pg_rewind"
# Recovery fails first on a directory that it may not use, and then on a label that names no checkpoint.
cat >"$work/faulty/bin/pg_rewind" <<SCRIPT
#!/bin/sh
$PG_BIN/pg_rewind "\$@" || exit
sed -i 's/^CHECKPOINT LOCATION: .*/CHECKPOINT LOCATION: 0\/8/' $work/db1/data/backup_label
chmod 0 $work/db1/data/backup_label
SCRIPT
chmod 755 "$work/faulty/bin/pg_rewind"
live_cluster --set lease=2s --primary db1
begin_with_db1 1
before=$(copies db1)
has_failed() { [ "$(grep -ac "exited during startup.*$2" "$work/log/db1.log")" -ge "$1" ]; } # how often, why

in_net db1 iptables -A OUTPUT -p tcp --sport 5432 -j DROP
sql db1 "SET synchronous_commit = local; INSERT INTO ledger VALUES (-1, 'db1', 'only on db1')" app
crash db1
must 'db2 takes over' await 30 primary_is db2
heal db1
start db1
must 'db1 is rewound' await 60 grep -q ' rewound ' "$work/log/db1.log"
must 'it fails to start for lack of a permission' await 30 has_failed 5 'Permission denied'
expect '... which causes no clone' not grep -q rewind_failed "$work/log/db1.log"

chmod 600 "$work/db1/data/backup_label"
must 'with unusable WAL, it becomes a standby without help' await 90 whole 1
expect 'it was cloned once' [ "$(copies db1)" = $((before + 1)) ]
expect 'the log says why' grep -q 'rewind_failed.*checkpoint record' "$work/log/db1.log"
expect 'the commit that only it had is kept' grep -rqa 'only on db1' "$work/db1/data.diverged"
expect 'every database holds the same rows' await 30 same_everywhere
