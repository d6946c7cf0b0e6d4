#!/usr/bin/env bash
# A delayed standby passes its role on to no replacement. As the last survivor, it is recovered once its delay is removed.
# DEEP
. "$(dirname "$0")/../lib.sh"
live_begin recover_delayed
member db1 database fra
member db2 database ams
member db3 database lux
live_cluster --primary db1 --set lease=3s
printf '%s\n' 'delay = 1h' 'confirms = off' 'readers = off' >>"$work/mesh/db3/node.conf"
kill -HUP "${PID[db3]}"

member_is() { [ "$(field db3 ".members[] | select(.name == \"$1\") | $2")" = true ]; } # name, condition
recover() { pgmesh_as db3 recover --root-key "$work/mesh/root.key" --confirm live --fenced db1,db2 --allow-data-loss; }
shows() { [ "$(sql db3 "$1" app 2>/dev/null)" = "$2" ]; } # query, result

must 'db3 is delayed' await 30 shows 'SHOW recovery_min_apply_delay' 1h
sql db1 'INSERT INTO ledger VALUES (1)' app
must 'and has received a commit' await 30 shows "SELECT pg_last_wal_receive_lsn() >= '$(sql db1 'SELECT pg_current_wal_lsn()')'" t

crash db2
must 'the other standby is lost' await 30 member_is db2 '.heard_ms > 7000'
logged replace.txt pgmesh_as db3 member replace db2 --root-key "$work/mesh/root.key" --out "$work/new" --timeout 5 || :
expect 'its replacement is an ordinary standby' [ "$(grep -cE '^(delay|confirms|readers)' "$work/new/node.conf")" = 0 ]

crash db1
must 'the primary is lost too' await 30 member_is db1 '.heard_ms > 14000'
expect 'the recovery is refused' refuses 'db3 is a delayed standby' recover
sed -i '/^delay/d' "$work/mesh/db3/node.conf"
kill -HUP "${PID[db3]}"
must 'the new agent finds the former delay still in effect' await 30 member_is db3 '.delay_ms == 0 and any(.preflight[]; . == "delayed")'
must 'it succeeds without the delay' await 30 logged recover.txt recover
expect '... and has that commit' shows 'SELECT count(*) FROM ledger' 1
exit "$failed"
