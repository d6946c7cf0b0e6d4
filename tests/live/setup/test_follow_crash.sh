#!/usr/bin/env bash
# The first primary's host crashes during its first copy of a source with a tablespace, and again during the cutover.
# Each time it copies the source again without an operator, and the next cutover is proven.
# LIMIT: 200
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../lib/follow.sh"
live_begin follow_crash
member db1 database fra
member db2 database ams
member wit1 witness lux
follow_network old
install -d -o postgres -m 700 "$work/space"
# The command holds the promotion at the point where the new timeline exists and recovery has not ended.
must 'a plain server runs' source_create old "recovery_end_command = 'touch $work/db1/promoting; while [ -e $work/hold ]; do sleep 0.1; done'"
sql old "CREATE TABLESPACE fast LOCATION '$work/space'"
sql old "CREATE TABLE big TABLESPACE fast AS SELECT n, repeat('x', 100) FROM generate_series(1, 50000) n" app
add_rows old 10
install -o postgres "$work/old/data/pg_hba.conf" "$work/old/rules.conf"
echo "hba_file = '$work/old/rules.conf'" >>"$work/old/data/postgresql.conf"
# Each host has a directory of its own under the tablespace's path.
printf '#!/bin/sh\nmount --bind %s/space-of-"$1" %s/space && shift && exec "$@"\n' "$work" "$work" >"$work/own-space"
chmod 755 "$work/own-space"
for name in db1 db2; do
    install -d -o postgres -m 700 "$work/space-of-$name"
    HOST_ENV[$name]="unshare --mount --propagation private $work/own-space $name"
done
live_init --bootstrap follow --from "$(conninfo_of old)" --durability strict --set copy_rate=4
sed -i '/^copy_rate/d' "$work/mesh/db2/node.conf"
start_all

must 'the first copy has begun' await 60 eval '[ -n "$(ls "$work/space-of-db1")" ]'
crash db1
sed -i '/^copy_rate/d' "$work/mesh/db1/node.conf"
start db1
must 'both servers follow the source after a copy was cut short' await 90 eval 'has_rows db1 10 && all_are streaming'
expect 'rules that the source does not name are not used' [ "$(sql db1 "SELECT count(*) FROM pg_hba_file_rules WHERE user_name = '{mover}'")" = 0 ]

touch "$work/hold"
must 'the checks pass' await 30 cutover_says 0 'ready for the cutover' --dry-run
pgmesh_as wit1 cutover --stop "$(stop_command old)" >"$work/log/interrupted.txt" 2>&1 &
interrupted=$!
must 'the promotion has begun its timeline' await 60 test -e "$work/db1/promoting"
crash db1
kill "$interrupted" 2>/dev/null || :
rm "$work/hold"
source_start old
add_rows old 5
start db1
must 'the first primary follows the source again' await 90 eval 'has_rows db1 15 && all_are streaming'
expect 'it has the tablespace' [ "$(sql db1 'SELECT count(*) FROM big' app)" = 50000 ]
expect 'a copy that had nothing of its own is not kept' [ ! -e "$work/db1/data.old" ]

commit_waits() { [ "$(sql db1 "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'SyncRep' AND query LIKE 'INSERT%'")" = 1 ]; }
in_net db2 iptables -A OUTPUT -p tcp -d "${ADDRESS[db1]}" --dport 5432 -j REJECT --reject-with tcp-reset
must 'the checks pass again' await 30 cutover_says 0 'ready for the cutover' --dry-run
cutover_says 0 'nothing was lost \(proven\)' --stop "$(stop_command old)" &
cutover=$!
must 'the first primary is promoted' await 60 eval '[ "$(sql db1 "SELECT pg_is_in_recovery()" 2>/dev/null)" = f ]'
add_rows db1 1 &
first=$!
expect 'the first commit waits for a standby' await 20 commit_waits
heal db2
expect 'the second cutover is proven' wait "$cutover"
must 'the standby acknowledges commits' await 90 whole 1
expect 'the first commit returns' wait "$first"
expect 'both servers have every row' await 30 eval 'has_rows db1 16 && has_rows db2 16'
exit "$failed"
