#!/usr/bin/env bash
# A server at work is to be adopted, and a line of node.conf is wrong: it goes on serving until that is mended. So it is
# for a line that PostgreSQL alone understands, and its pg_hba.conf is as long as people's are.
# LIMIT: 220
. "$(dirname "$0")/../lib.sh"
live_begin first_start
member db1 database fra
member db2 database ams
member wit1 witness lux
live_network
must 'the folders are made' live_init --bootstrap adopt
data=$work/db1/data conf=$work/mesh/db1/node.conf
postgres_on_db1() { in_net db1 setpriv --reuid=postgres --regid=postgres --init-groups "$@" </dev/null; }
(cd / && postgres_on_db1 "$PG_BIN/initdb" -N -A trust -D "$data") >/dev/null
{
    echo 'local all all trust'
    for i in $(seq 3000); do echo "host all user$i 10.$((i / 250)).$((i % 250)).0/24 scram-sha-256"; done
} >>"$data/pg_hba.conf"
former_starts() { postgres_on_db1 "$PG_BIN/pg_ctl" -D "$data" -o "-k $work/db1" -l "$work/db1/pg.log" -w start >/dev/null; }
must 'the server to adopt runs' former_starts
sql db1 'CREATE TABLE before_pgmesh AS SELECT 1 AS x' >/dev/null
former=$(head -n 1 "$data/postmaster.pid")

check() { in_net db1 "$LIVE_BIN/pgmesh-node" --config "$conf" --check >"$work/check" 2>&1; }
refused() { # line of node.conf, what is said of it
    cp "$conf" "$work/good.conf"
    { grep -v "^${1%% =*} = " "$work/good.conf" || :; printf '%s\n' "$1"; } >"$conf"
    not check && grep -qF "$2" "$work/check"
    local status=$?
    [ "$status" = 0 ] || sed 's/^/# /' "$work/check"
    cat "$work/good.conf" >"$conf"
    return "$status"
}
expect 'the configuration is good' check
expect 'a parameter that does not exist is refused' refused 'pg.work_men = 64MB' 'unrecognized configuration parameter "work_men"'
expect 'a value that cannot be is refused' refused "pg.max_connections = 1O0" 'max_connections'
expect 'a line of pg_hba is refused, and quoted' refused 'pg_hba = hst all all 10.0.0.0/8 scram-sha-256' 'The line is "hst all all'
expect 'a library that is not there is refused' refused 'pg.shared_preload_libraries = nowhere' 'could not access file "nowhere"'
expect 'an address of another host is refused' refused 'listen = 10.9.9.9:7400' '10.9.9.9 is not an address of this host'
echo 'max_wal_senders = 1' >>"$data/postgresql.conf"
expect 'too few walsenders are refused' refused 'pg.work_mem = 4MB' 'max_wal_senders is 1'
echo 'pg.max_wal_senders = 2' >>"$conf"
expect 'and raised where node.conf has them' check
sed -i '/^max_wal_senders = 1$/d' "$data/postgresql.conf"
expect 'WAL that no standby could follow is refused' refused 'pg.wal_level = minimal' 'wal_level'
expect 'more memory than there is is refused' refused 'pg.shared_buffers = 4TB' 'MB of shared memory'
expect 'a folder for the socket that is not there is refused' refused 'socket_dir = /nowhere' 'cannot create a socket in "/nowhere"'
expect 'a port of the mesh that is taken is refused' refused 'listen = 127.0.0.1:5432' 'port 5432 is used by another PostgreSQL'
if [ "$(sql db1 'SHOW server_version_num')" -lt 170000 ]; then
    expect 'names of roles that belong to a database are refused' refused 'pg.db_user_namespace = on' 'db_user_namespace" cannot be on'
    echo 'db_user_namespace = on' >>"$data/postgresql.conf"
    expect 'in the server to adopt, too' refused 'pg.work_mem = 4MB' 'db_user_namespace is on'
    sed -i '/^db_user_namespace = on$/d' "$data/postgresql.conf"
fi
as_dba() { as_postgres "$PG_BIN/psql" -XAtq -h "$work/db1" -U dba -d postgres -c "$1"; }
sql db1 'CREATE ROLE dba SUPERUSER LOGIN'
as_dba 'ALTER ROLE postgres NOLOGIN'
expect 'a server whose superuser has another name is refused' refused 'pg.work_mem = 4MB' 'could not prepare the server for adoption: role "postgres" is not permitted to log in'
as_dba 'ALTER ROLE postgres LOGIN'
sql db1 "CREATE FUNCTION no_ddl() RETURNS event_trigger LANGUAGE plpgsql AS \$\$ BEGIN RAISE 'no DDL here'; END \$\$"
sql db1 'CREATE EVENT TRIGGER no_ddl ON ddl_command_start EXECUTE FUNCTION no_ddl()'
expect 'one whose event triggers forbid DDL is not' check
expect 'nothing of that is left in it' [ "$(sql db1 "SELECT count(*) FROM pg_roles WHERE rolname LIKE 'pgmesh%'")" = 0 ]
other=$work/db1/other
(cd / && postgres_on_db1 "$PG_BIN/initdb" -N -A trust -D "$other") >/dev/null
must 'another server runs' eval '(cd / && postgres_on_db1 "$PG_BIN/pg_ctl" -D "$other" -o "-k $work/db1 -p 5433" -l "$work/db1/other.log" -w start) >/dev/null'
expect 'its port is refused, and whose it is is told' refused 'pg_port = 5433' "port 5433 is used by another PostgreSQL, in $other"
(cd / && postgres_on_db1 "$PG_BIN/pg_ctl" -D "$other" -m immediate stop) >/dev/null

cp "$conf" "$work/good.conf"
echo 'pg.work_mem = 64 MByte' >>"$conf"
start_all
gave_up() { grep -q 'gave up term 1' "$work/log/db1.log"; }
must 'the adoption is refused' await 40 gave_up
says_why() { grep -q 'start_refused.*invalid value for parameter "work_mem"' "$work/log/db1.log"; }
expect 'and the log says why' says_why
status_says_why() { { pgmesh_as wit1 status 2>&1 || :; } | grep -F work_mem >/dev/null; }
expect 'so does the status' await 10 status_says_why
expect 'also during the next attempts' never 6 not status_says_why
runs_on() { [ "$(head -n 1 "$data/postmaster.pid")" = "$former" ] && sql db1 'SELECT x FROM before_pgmesh' | grep -qx 1; }
expect 'the server goes on' runs_on
expect 'nothing was changed in its files' not test -e "$data/standby.signal"

cat "$work/good.conf" >"$conf"
kill -HUP "$(guard_of db1)"
expect 'it is adopted once the line is mended' await 60 whole 1
with_data() { sql db1 'SELECT x FROM before_pgmesh' | grep -qx 1; }
expect 'with its data' with_data
all_lines() { [ "$(sql db1 "SELECT count(*) FROM pg_hba_file_rules WHERE user_name[1] LIKE 'user%' AND error IS NULL")" = 3000 ]; }
expect 'and with each line of its pg_hba.conf' all_lines

# ---- a member at work: what cannot work is told, and changes nothing
cp "$conf" "$work/good.conf"
doctor_says() { { in_net db1 "$LIVE_BIN/pgmesh" doctor --config "$conf" || :; } 2>&1 | grep -F "$1" >/dev/null; }
expect 'doctor: it would start again' doctor_says 'PostgreSQL can be restarted with'
refusal_logged() { grep "reload_refused.*$1" "$work/log/db1.log" >/dev/null; }
reload_refused() { # line, what the log says
    { grep -v "^${1%% =*} = " "$work/good.conf" || :; printf '%s\n' "$1"; } >"$conf"
    kill -HUP "$(guard_of db1)"
    await 30 refusal_logged "$2"
}
served=$(head -n 1 "$data/postmaster.pid")
echo 'the new files are invalid' >"${conf%/*}/state/reload.objection"
expect "a container's objection refuses a reload" reload_refused 'log_level = info' 'the new files are invalid'
rm "${conf%/*}/state/reload.objection"
expect 'a reload with another port is refused' reload_refused 'pg_port = 5444' 'pg_port was changed'
expect 'with another folder for the socket, too' reload_refused 'socket_dir = /tmp' 'socket_dir was changed'
expect 'with an address of another host, too' reload_refused 'listen = 10.9.9.9:7400' '10.9.9.9 is not an address'
expect 'with a line that PostgreSQL does not take, too' reload_refused 'pg.work_men = 64MB' 'work_men'
expect 'doctor tells that it would not start again' doctor_says 'PostgreSQL would fail to restart: unrecognized configuration parameter "work_men"'
expect 'the same server goes on' [ "$(head -n 1 "$data/postmaster.pid")" = "$served" ]
expect 'in the same term' whole 1

cat "$work/good.conf" >"$conf"
cp "$data/postgresql.conf" "$work/postgresql.conf"
echo "work_mem = '64 MByte'" >>"$data/postgresql.conf"
tells() { { "$LIVE_BIN/pgmesh" "$1" --control "$work/mesh/db2/state/control.sock" 2>&1 || :; } | grep 'db1: PostgreSQL would not start again' >/dev/null; }
expect 'a slip in postgresql.conf is told by status' await 20 tells status
expect 'and by ready' tells ready
expect 'the log has the line' grep -q 'configuration_refused.*64 MByte' "$work/log/db1.log"
agent=$(agent_of db1)
kill_agent db1
must 'the agent is started anew' await 20 has_other_agent db1 "$agent"
told_again() { [ "$(grep -c 'configuration_refused.*64 MByte' "$work/log/db1.log")" = 2 ]; }
expect 'and finds the slip, too' await 20 told_again
cat "$work/postgresql.conf" >"$data/postgresql.conf"
expect 'it is not told any more once that is mended' await 20 answers_without db2 'db1: PostgreSQL would not start again' status

echo "shared_preload_libraries = '$work/db1/late.so'" >>"$data/postgresql.conf"
must 'a missing library is reported' await 20 tells status
ln -s "$(sql db1 "SELECT setting FROM pg_config WHERE name = 'PKGLIBDIR'")/auto_explain.so" "$work/db1/late.so"
expect 'the warning ends when it is installed, although no configuration file changes' \
    await 70 answers_without db2 'db1: PostgreSQL would not start again' status
cat "$work/postgresql.conf" >"$data/postgresql.conf"

# ---- a library that never ends loading: the trial hangs, and nothing waits for it
hang=$work/db1/hang
mkfifo -m 644 "$hang"
tries() { pgrep -P "$(agent_of db1)" -f 'postgres .*pgmesh-trial' >/dev/null; }
has_ended() { [ ! -d "/proc/$1" ] || grep -q '^State:.*Z' "/proc/$1/status" 2>/dev/null; }
term=$(term) agent=$(agent_of db1)
echo "shared_preload_libraries = '$hang'" >>"$data/postgresql.conf"
must 'a changed file is tried' await 20 tries
echo 'pg.shared_preload_libraries = auto_explain' >>"$conf"
kill -HUP "$(guard_of db1)"
expect 'a reload does not wait for the trial' await 20 has_other_agent db1 "$agent"
must 'the cluster is whole' await 20 whole 1
expect 'and costs neither the server' [ "$(head -n 1 "$data/postmaster.pid")" = "$served" ]
expect 'nor the term' [ "$(term)" = "$term" ]
cat "$work/postgresql.conf" >"$data/postgresql.conf"

reload_hangs() {
    echo "pg.shared_preload_libraries = $hang" | cat "$work/good.conf" - >"$conf"
    kill -HUP "$(guard_of db1)"
    await 20 tries && cat "$work/good.conf" >"$conf"
}
must 'a reload is tried' reload_hangs
agent=$(agent_of db1)
kill -KILL "$(guard_of db1)"
expect 'the guard is killed: the agent fences' await 5 has_ended "$served"
PID[db1]=$agent
has_agent() { agent_of db1 >/dev/null; }
must 'it becomes the next guard' await 20 has_agent
must 'and the cluster is whole' await 60 whole 1
must 'a reload is tried again' reload_hangs
must 'the member stops in order' stop db1
expect 'neither waited for the trial to run out of time' not refusal_logged 'exited without an error message'
