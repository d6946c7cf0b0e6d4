#!/usr/bin/env bash
# Settings that safety rests on are changed behind pgmesh's back. They are put back, and no acknowledged commit is lost.
# CORE
. "$(dirname "$0")/../lib.sh"
live_begin drift
member db1 database fra
member db2 database ams
member wit1 witness lux
live_cluster --durability strict
begin_with_db1 1

shows() { [ "$(sql "$1" "SHOW $2")" = "$3" ]; } # name, setting, value
has_logged() { grep -q "$2" "$work/log/$1.log"; }
is_altered() { grep -q "^$2 " "$work/$1/data/postgresql.auto.conf"; }
alter() { # name, setting, value
    as_postgres "$PG_BIN/psql" -XAtq -h "$work/$1" -d postgres -c "ALTER SYSTEM SET $2 = '$3'" \
        -c 'SELECT pg_reload_conf()' >/dev/null
}

names=$(sql db1 'SHOW synchronous_standby_names')
conninfo=$(sql db2 'SHOW primary_conninfo')
expect "pgmesh's own changes are not called drift" not grep -q 'setting_\(drift\|removed\)' "$work/log/db1.log" "$work/log/db2.log"

sql db1 "ALTER SYSTEM SET work_mem = '7MB'"
alter db1 synchronous_standby_names ''
expect 'ALTER SYSTEM SET synchronous_standby_names is removed' await 3 not is_altered db1 synchronous_standby_names
expect 'commits wait for the standby again' await 3 shows db1 synchronous_standby_names "$names"
expect 'an event names the setting' await 3 has_logged db1 'setting_removed.*synchronous_standby_names'
expect 'other settings of ALTER SYSTEM stay' is_altered db1 work_mem

sql db1 'ALTER SYSTEM SET full_page_writes = off'
expect 'a change is removed before any reload applies it' await 3 not is_altered db1 full_page_writes

must 'a standby is given fsync = off' alter db2 fsync off
expect 'it is removed there, too' await 3 has_logged db2 'setting_removed.*fsync'
expect 'the standby flushes again' await 3 shows db2 fsync on
must 'a standby is given no primary_conninfo' alter db2 primary_conninfo ''
expect 'that is removed' await 3 has_logged db2 'setting_removed.*primary_conninfo'
expect 'the standby follows again' await 3 shows db2 primary_conninfo "$conninfo"

# Each of these steps writes pgmesh.conf, which would undo the edit below unnoticed.
expect 'the sync set is withdrawn after such a change' await 5 has_logged db1 +sync-withdrawn
must 'and built again' await 30 whole 1

echo "synchronous_standby_names = ''" >>"$work/db1/data/pgmesh.conf"
sql db1 'SELECT pg_reload_conf()' >/dev/null
expect 'an edited pgmesh.conf is written again' await 3 has_logged db1 'setting_removed.*pgmesh.conf'
expect 'and applied' await 3 shows db1 synchronous_standby_names "$names"

must 'the sync set is built once more' await 30 whole 1

# A lost data directory looks like this at first, and needs a failover.
count_withdrawals() { grep -c +sync-withdrawn "$work/log/db1.log"; }
withdrawals=$(count_withdrawals)
rm "$work/db1/data/pgmesh.conf"
expect 'a missing pgmesh.conf is written again' await 3 test -s "$work/db1/data/pgmesh.conf"
expect '... and the sync set stays' never 1 eval '[ "$(count_withdrawals)" != "$withdrawals" ]'

# The repair fails: a directory stands where the new postgresql.auto.conf is written.
db2_is() { status db1 | jq -e ".members[] | select(.name == \"db2\") | $1" >/dev/null; }
must 'the earlier change of fsync has been made good' await 15 db2_is '.unsafe_settings == null'
mkdir "$work/db2/data/pgmesh.auto.conf.tmp"
alter db2 fsync off
expect 'drift that cannot be repaired is reported' await 10 db2_is '.unsafe_settings // "" | test("fsync")'
expect 'and bars the promotion of that standby' await 10 db2_is '.preflight | index("reload")'
expect 'ready promises no failover' not logged ready.txt "$LIVE_BIN/pgmesh" ready --control "$work/mesh/db1/state/control.sock"
rmdir "$work/db2/data/pgmesh.auto.conf.tmp"
expect 'the report ends after the repair and a flush' await 15 db2_is '.unsafe_settings == null and (.preflight | index("reload") | not)'

must 'the cluster is whole' await 30 whole 1
writer_start wit1
in_net db1 iptables -A OUTPUT -p tcp --sport 5432 -j DROP
expect 'no commit is acknowledged without the standby' await 5 not writes_flow 500
crash db1
must 'db2 takes over' await 30 primary_is db2
heal db1
start db1
must 'db1 rejoins' await 60 whole 1
prove
