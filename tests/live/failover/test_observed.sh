#!/usr/bin/env bash
# PostgreSQL does something else than it was told: it is promoted by hand, locks a catalog, ignores every reload.
. "$(dirname "$0")/../lib.sh"
live_begin observed
member db1 database fra
member db2 database ams
member wit1 witness lux
live_cluster
begin_with_db1 1
writer_start wit1

has_logged() { grep -q "$2" "$work/log/$1.log"; }
is_writable() { [ "$(sql "$1" 'SELECT pg_is_in_recovery()' 2>/dev/null)" = f ]; }
shows() { [ "$(sql "$1" "SHOW $2" 2>/dev/null)" = "$3" ]; } # name, setting, value

# ---- a standby is promoted by hand ---------------------------------------------------------------------------------
# A probe may see the foreign timeline before recovery has ended, and then the rewind begins at once.
sql db2 'SELECT pg_promote(false)' >/dev/null
expect 'a standby that is promoted by hand is noticed' await 5 has_logged db2 'promoted_by_hand\|target state: rewind'
expect 'and fenced' await 5 not is_writable db2
expect 'it is rewound' await 60 has_logged db2 ' rewound '
must 'it follows again' await 60 whole 1
expect 'no segment of its own timeline is left to be replayed after a failover' \
    not compgen -G "$work/db2/data/pg_wal/00000002????????????????"
expect 'the primary and its term have stayed' [ "$(primary) $(term)" = 'db1 1' ]

# ---- a catalog is locked, as by VACUUM FULL --------------------------------------------------------------------------
# Some processes wait anyway: the logins that were under way, autovacuum, and for a moment each query of an open session.
new_waiting() { # name, earlier processes: how many other local sessions of its server wait for a lock
    local pid n=0
    for pid in $(pids_of "$1" | grep -vxF "$2"); do
        if { tr '\0' ' ' <"/proc/$pid/cmdline"; } 2>/dev/null | grep '^postgres.*\[local\].* waiting *$' >/dev/null; then n=$((n + 1)); fi
    done
    echo "$n"
}
has_finding() { status wit1 | jq -e ".members[] | select(.name == \"$1\") | .preflight | index(\"$2\")" >/dev/null; }
hold_lock() { # database, statement: until release_lock
    rm -f "$work/commands" "$work/log/lock.txt"
    mkfifo "$work/commands"
    as_postgres "$PG_BIN/psql" -XAtq -h "$work/db1" -d "$1" <"$work/commands" >"$work/log/lock.txt" 2>&1 &
    exec {commands}>"$work/commands"
    echo "BEGIN; $2; SELECT 'held';" >&"$commands"
    await 10 grep -qs held "$work/log/lock.txt"
}
release_lock() {
    echo 'COMMIT;' >&"$commands"
    exec {commands}>&-
}
survives_lock() { # what is locked
    expect "$1: every member is told that new sessions wait" await 20 has_finding db1 catalog_lock
    expect "$1: the standby has replayed the lock" await 20 has_finding db2 catalog_lock
    local earlier name
    earlier=$(pids_of db1; pids_of db2)
    expect "$1: the primary stays ready" never 5 not primary_is db1
    expect "$1: open sessions go on writing" await 5 writes_flow 1000
    # An agent learns separately that replication logins wait too, which takes one of them.
    for name in db1 db2; do
        expect "$1: no sessions pile up on $name" [ "$(new_waiting "$name" "$earlier")" -le 1 ]
    done
    release_lock
    expect "$1: the end of the lock is noticed" await 10 not has_finding db1 catalog_lock
    expect "$1: also on the standby" await 10 not has_finding db2 catalog_lock
}
must 'pg_class is locked' hold_lock postgres 'CLUSTER pg_class USING pg_class_oid_index'
survives_lock pg_class
sql db1 'ALTER SYSTEM SET update_process_title = off'
sql db1 'SELECT pg_reload_conf()' >/dev/null
# The standby's agent needs a replication session each time it tries to create its slots again.
sql db2 'SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE NOT active' >/dev/null
must 'pg_authid is locked, and no process title shows a wait' hold_lock app 'LOCK TABLE pg_authid'
survives_lock pg_authid
sql db1 'ALTER SYSTEM RESET update_process_title'
must 'the cluster is whole' await 30 whole 1
expect 'in the same term' [ "$(term)" = 1 ]

# ---- a slip in the configuration files makes PostgreSQL ignore reloads ----------------------------------------------
conf=$work/db2/data/postgresql.conf
echo 'work_mem = 7MB' >>"$conf"
must 'a good change is remembered' await 15 grep -q '^work_mem = 7MB' "$work/mesh/db2/state/settings.accepted"
sed -i 's/^work_mem = 7MB/work_memm = 9MB/' "$conf"
echo "this is no setting" >>"$work/db2/data/postgresql.auto.conf"
crash db1
must 'a standby with slips in postgresql.conf and postgresql.auto.conf takes over' await 30 primary_is db2
expect 'its commits return' await 10 writes_flow 500
expect 'it runs with the last settings that were accepted' shows db2 work_mem 7MB
expect 'an event says so' has_logged db2 configuration_fallback
expect 'postgresql.conf is left as it is' grep -q '^work_memm = 9MB' "$conf"
sed -i 's/^work_memm/work_mem/' "$conf"
expect 'the corrected file is applied' await 5 shows db2 work_mem 9MB
start db1
must 'the former primary follows' await 60 whole 1
prove
