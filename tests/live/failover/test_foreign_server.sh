#!/usr/bin/env bash
# Somebody starts PostgreSQL on a member's data directory, with options that get past the interlock. The agent kills a server
# that can write, keeps its WAL, and rejoins. It leaves a standby alone, and any server after a permanent pause.
# LIMIT: 300
. "$(dirname "$0")/../lib.sh"
live_begin foreign_server
member db1 database fra
member db2 database ams
member wit1 witness lux
live_cluster --set lease=2s
begin_with_db1 1
export COLUMNS=300

start_foreign() { # name, options of postgres: sets `foreign`
    local data=$work/$1/data
    rm -f "$data/postmaster.pid" "$work/$1"/.s.PGSQL.*.lock # A crashed host's processes may not have been reaped yet.
    (on_host "$1" setpriv --reuid=postgres --regid=postgres --init-groups env -C / "$PG_BIN/pg_ctl" -s -w -D "$data" \
        -l "$work/$1/foreign.log" -o "-c hba_file=$data/pg_hba.conf -k $work/$1 -c wal_log_hints=on -c max_wal_senders=16 ${2:-}" start) &&
        foreign=$(postmaster_of "$1")
}
is_gone() { ! grep -qs '^State:.[^Z]' "/proc/$1/status"; } # process
has_table() { [ "$(sql "$1" "SELECT to_regclass('$2') IS NOT NULL" app 2>/dev/null)" = t ]; } # name, table
has_saved_wal() { [ -n "$(find "$work/$1/data.diverged" -type f -name '0*' 2>/dev/null)" ]; } # name
tells() { [[ $(pgmesh_as wit1 status 2>&1) == *"$1"* ]]; }

# ---- a former primary, while failover is paused. From now on, db1 also has observe_only.

crash db1
echo 'observe_only = on' >>"$work/mesh/db1/node.conf"
must 'db2 takes over' await 30 primary_is db2
must 'failover is paused' logged pause.txt pgmesh_as db2 pause
must 'the former primary is started by hand' start_foreign db1
must 'it acknowledges a write' sql db1 'CREATE TABLE stray AS SELECT 1' app
sql db1 'DO $$ BEGIN LOOP END LOOP; END $$' app >/dev/null 2>&1 &
find_backend() { backend=$(sql db1 "SELECT pid FROM pg_stat_activity WHERE query LIKE 'DO %'") && [ -n "$backend" ]; }
must 'it has a session that would outlive its postmaster' await 10 find_backend
start db1
expect 'the agent kills that server' within 10 is_gone "$foreign"
expect '... and its session' within 5 is_gone "$backend"
must 'the member rejoins' await 60 whole 1
expect '... without the stray write' not has_table db1 stray
expect '... whose WAL is saved' has_saved_wal db1

# ---- a standby, which is promoted later

must 'db1 stops' stop db1
rm -r "$work/db1/data.diverged"
must 'it is started by hand as a standby' start_foreign db1
start db1
expect 'the status names the process, and the command that ends it' await 20 tells \
    "process $foreign, which pgmesh did not start, is using the data directory, and runs as a standby: run \"pg_ctl stop -D $work/db1/data\""
expect 'a server that cannot write is left running' never 2 is_gone "$foreign"
as_postgres "$PG_BIN/pg_ctl" -s -W -D "$work/db1/data" promote
expect 'it is killed when it is promoted' within 5 is_gone "$foreign"
must 'the member rejoins again' await 60 whole 1

# ---- single-user mode

crash db1
rm "$work/db1/data/standby.signal" "$work/db1/data/postmaster.pid"
mkfifo "$work/statements"
exec {statements}<>"$work/statements"
(on_host db1 setpriv --reuid=postgres --regid=postgres --init-groups env -C / "$PG_BIN/postgres" --single -D "$work/db1/data" \
    -c wal_log_hints=on -c synchronous_commit=local app) <&"$statements" >"$work/log/single.txt" 2>&1 &
must 'a standby is run in single-user mode' await 20 grep -qs 'backend>' "$work/log/single.txt"
single=$(sed -n '1s/^-//p' "$work/db1/data/postmaster.pid")
start db1
expect 'that server is killed' await 10 grep -q "foreign_fenced.*(process $single)" "$work/log/db1.log"
expect '... and gone' within 5 is_gone "$single"
exec {statements}>&-
must 'the member rejoins after that' await 60 eval 'is_standby db1 && whole 1'

# ---- a standby that could acknowledge commits in the member's name

must 'db1 stops again' stop db1
backup=$work/backup
printf "copy_command = '%s'\n" "until [ -e $backup/ready ]; do sleep 0.1; done; cp -a $backup/data/. \"\$PGMESH_COPY_DATA\"" \
    >>"$work/mesh/db1/node.conf"
must 'it is started by hand with pgmesh.conf' start_foreign db1 "-c config_file=$work/db1/data/pgmesh.conf"
start db1
expect 'the agent replaces that server' await 20 has_other_postmaster db1 "$foreign"
must 'the cluster is healthy' await 60 whole 1
must 'failover is resumed' logged resume.txt pgmesh_as db2 resume

# ---- a server that appears while the agent is busy with a clone

must 'db1 is to be re-cloned' logged reinit.txt pgmesh_as db2 reinit db1
is_cloning() { [ "$(field db1 '.members[] | select(.name == "db1") | .postgres')" = busy ]; }
must 'a clone is under way' await 30 is_cloning
count_fenced() { grep -c foreign_fenced "$work/log/db1.log"; }
has_fenced_more() { [ "$(count_fenced)" -gt "$fenced" ] && ! postmaster_of db1 >/dev/null; }
fenced=$(count_fenced)
rm "$work/db1/data/standby.signal"
start_foreign db1 2>/dev/null || : # It may be killed before pg_ctl has seen it.
expect 'a server that is started on the old data is killed' within 10 has_fenced_more
install -d -o postgres "$backup"
must 'a backup is made' in_net db1 setpriv --reuid=postgres --regid=postgres --init-groups env -C / "$PG_BIN/pg_basebackup" \
    -D "$backup/data" -c fast -d "user=pgmesh_replication host=${ADDRESS[db2]} passfile=$work/db2/data/pgmesh.pass"
touch "$backup/ready"
must 'the clone is completed' await 90 whole 1

# ---- the primary of the present term, after a power cut

term=$(term)
crash db1 db2 wit1
must 'the primary is started by hand' start_foreign db2
must 'it acknowledges a write alone' sql db2 'CREATE TABLE kept AS SELECT 1' app
start db2 db1 wit1
expect 'the agent kills it too' within 10 is_gone "$foreign"
must 'writes resume without a command' await 60 whole 1
expect '... on the same server, in the same term' [ "$(primary) $(term)" = "db2 $term" ]
expect '... so the write is kept' await 10 has_table db1 kept

# ---- after a permanent pause

must 'failover is paused permanently' await 10 logged pause.txt pgmesh_as db2 pause --permanent
must 'the primary stops' stop db2
must 'its owner starts the server' start_foreign db2
start db2
expect 'the agent reports it' await 20 tells "process $foreign, which pgmesh did not start"
expect '... and leaves it running' never 3 is_gone "$foreign"
exit "$failed"
