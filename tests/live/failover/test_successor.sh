#!/usr/bin/env bash
# Of two standbys with the same WAL, the one with fewer known defects becomes the primary, although the other has the
# lower member ID: in a failover, in a restart of all servers, and in a switchover.
# LIMIT: 240
. "$(dirname "$0")/../lib.sh"
live_begin successor
major=$(major_of "$PG_BIN")
[ "$PG_BIN" = "/usr/lib/postgresql/$major/bin" ] || { echo "ok successor # SKIP it needs Debian's layout of PostgreSQL"; exit 0; }
three_databases

# db2 runs from a copy of PostgreSQL that lacks two modules.
libraries=$work/usr/lib/postgresql/$major/lib extensions=$work/usr/share/postgresql/$major/extension
mkdir -p "$libraries" "$work/usr/share/postgresql"
cp -a "$PG_BIN" "$libraries/.."
cp -as "/usr/lib/postgresql/$major"/lib/*.so "$libraries"
cp -as "/usr/share/postgresql/$major" "$work/usr/share/postgresql"
rm "$libraries"/{citext,auth_delay}.so "$extensions"/citext*
BIN_DIR[db2]=${libraries%/lib}/bin
live_cluster --primary db1
begin_with_db1 2

has_finding() { status app | jq -e --arg n "$1" --arg f "$2" '.members[] | select(.name == $n) | .preflight | index($f)' >/dev/null; }
ready_says() { [[ $(pgmesh_as app ready 2>&1) == *"$1"* ]]; }

# The agent checks the database "postgres" in the session that it keeps there, and logs in to the others.
sql db1 'DROP EXTENSION plpgsql; CREATE EXTENSION citext' postgres
expect 'db2 misses the only extension of "postgres"' await 40 grep -q 'extension_missing.*"postgres".*citext' "$work/log/db2.log"
must 'that is a finding' await 10 has_finding db2 extension
sql db1 'DROP EXTENSION citext; CREATE EXTENSION plpgsql' postgres
must 'which ends when the extension is dropped' await 30 not has_finding db2 extension

sql db1 'CREATE EXTENSION citext; CREATE TABLE users (mail citext PRIMARY KEY)' app
must 'db2 finds that it lacks an extension' await 40 has_finding db2 extension
expect 'its log names it' grep -q 'extension_missing.*"app".*citext' "$work/log/db2.log"
expect 'db3 lacks nothing' not has_finding db3 extension
expect '"ready" expects db3 to take over' await 10 ready_says 'db3 takes over'

# The primary's own test writes reach both standbys together, unless its host dies between the two.
halt_postgres db1
crash db1
must 'a standby takes over' await 40 primary_is_not db1
wal_differed() { pgmesh_as app why --output json | jq -e 'any(.seals[]; .not_chosen_because == "wal")' >/dev/null; }
expect 'it is db3, unless db2 had more WAL' eval 'primary_is db3 || wal_differed'
names_defect() {
    local member
    for member in db2 db3 app; do
        says 'db2 was not chosen: it had more known defects' pgmesh_as "$member" why || return 1
    done
}
has_choice() { pgmesh_as "$1" why --output json | jq -e '.passed_over | length > 0' >/dev/null; } # member
expect '"why" has the recorded choice on every member' await 20 eval 'has_choice db2 && has_choice db3 && has_choice app'
expect '"why" names the criterion that decided, on every member' await 20 eval 'wal_differed || names_defect'
if primary_is db3; then # Only db2 is left to succeed it.
    must '"ready" expects db2 to take over' await 30 ready_says 'db2 takes over'
    must 'a restart is scheduled' logged planned.txt pgmesh_as db3 restart --at "$(date -d '+2 days' '+%F %H:%M')"
    expect 'it says what the successor lacks' grep -q 'db2: .*extension that is not installed' "$work/log/planned.txt"
    must 'and is canceled' logged planned.txt pgmesh_as db3 restart --cancel
fi
start db1
begin_with_db1 2

logged switchover.txt pgmesh_as db1 switchover --to db2 || :
expect 'a switchover to db2 says what it lacks' grep -q 'db2: .*extension that is not installed' "$work/log/switchover.txt"
must 'without a terminal it is carried out' await 30 primary_is db2
expect 'the finding stays with the new primary' never 6 not has_finding db2 extension
ln -s "/usr/lib/postgresql/$major/lib/citext.so" "$libraries"
ln -s "/usr/share/postgresql/$major"/extension/citext* "$extensions"
expect 'and ends when the extension is installed' await 30 not has_finding db2 extension
begin_with_db1 2

alter_system() { sql "$1" "ALTER SYSTEM $2" && sql "$1" 'SELECT pg_reload_conf()' >/dev/null; } # name, clause
alter_system db3 'SET default_transaction_read_only = on'
expect '"ready" warns of a standby that would refuse writes' await 20 ready_says 'db3: default_transaction_read_only is on'
expect '... and is not "ready"' not logged ready.txt pgmesh_as app ready
for name in db1 db2; do alter_system "$name" 'SET default_transaction_read_only = on'; done
must 'the primary refuses writes too' await 20 ready_says 'db1: PostgreSQL refuses to write'
expect '"ready" still warns that its successor would' await 20 ready_says ': default_transaction_read_only is on, so it would'
for name in db1 db2 db3; do alter_system "$name" 'RESET default_transaction_read_only'; done
must 'the primary accepts writes again' await 20 not ready_says 'default_transaction_read_only'
expect 'the finding ends with the setting' await 20 not has_finding db3 read_only

logged set.txt pgmesh_as db1 set shared_preload_libraries=auth_delay || :
must 'db2 refuses a library that it lacks' await 30 has_finding db2 parameter_refused
expect '"ready" names the setting' await 10 ready_says 'db2: PostgreSQL rejects the cluster-wide value of shared_preload_libraries'
must 'the others wait for a restart' await 30 eval 'has_finding db1 restart && has_finding db3 restart'
must 'they are restarted' logged restart.txt pgmesh_as db1 restart --pending --timeout 120
expect 'the primary has loaded the library' [ "$(sql "$(primary)" 'SHOW shared_preload_libraries')" = auth_delay ]
