#!/usr/bin/env bash
# Defaults, rights and roles as people set them: the mesh's own sessions depend on none, and its roles are put right.
. "$(dirname "$0")/../lib.sh"
live_begin settings
three_databases
# Of those who administer and look: the members take none of it.
export PGOPTIONS='-c default_transaction_isolation=read\ committed -c default_transaction_read_only=off -c statement_timeout=0'
live_network
live_init --set pg.default_transaction_isolation=serializable --set pg.default_transaction_read_only=on \
    --set pg.statement_timeout=1 --set pg.idle_session_timeout=200 --set pg.log_statement=all --set pg.log_duration=on \
    --set pg.shared_preload_libraries=auto_explain --set pg.auto_explain.log_min_duration=0
start_all
is_read_only() { [[ $(pgmesh_as wit1 status 2>&1 | tr -s ' \n' ' ') == *'refuses to write: default_transaction_read_only is on'* ]]; }
must 'a cluster comes up, and status says that it is read-only' await 90 is_read_only
await 90 eval 'is_standby db2 && is_standby db3'
expect 'it is not healthy while no role may write' never 2 whole 2
must 'the application makes its table' make_ledger "$(primary)"
for setting in default_transaction_read_only=off statement_timeout=0 idle_session_timeout=0; do
    sql "$(primary)" "ALTER ROLE app SET $setting"
done
must 'it is healthy once a role may write' await 60 settled 2
writer_start app --every-ms 20
was=$(primary) term=$(term)

# A hand that hardens, and one that errs.
sql "$was" "
    ALTER ROLE ALL SET search_path = nowhere;
    ALTER ROLE pgmesh SET role = app;
    ALTER ROLE pgmesh IN DATABASE postgres SET default_transaction_isolation = serializable;
    ALTER ROLE pgmesh_replication PASSWORD 'another';
    ALTER ROLE pgmesh_rewind NOLOGIN;
    ALTER ROLE pgmesh_observer VALID UNTIL '2001-01-01';
    REVOKE pg_monitor, pg_checkpoint FROM pgmesh;
    REVOKE SELECT ON pg_stat_wal_receiver, pg_replication_slots, pg_database, pg_tablespace FROM PUBLIC;
    DO \$\$ DECLARE f regprocedure; BEGIN
        FOR f IN SELECT oid FROM pg_proc WHERE proname IN ('pg_logical_emit_message', 'pg_walfile_name') LOOP
            EXECUTE format('REVOKE EXECUTE ON FUNCTION %s FROM PUBLIC', f);
        END LOOP;
    END \$\$"
sql "$was" "CREATE FUNCTION public.no_ddl() RETURNS event_trigger LANGUAGE plpgsql AS \$\$ BEGIN RAISE 'no DDL here'; END \$\$"
sql "$was" 'CREATE EVENT TRIGGER no_ddl ON ddl_command_start EXECUTE FUNCTION public.no_ddl()'
version=$(sql "$was" 'SHOW server_version_num')
[ "$version" -lt 160000 ] || sql "$was" 'GRANT pg_monitor TO pgmesh WITH INHERIT FALSE' # a member that has nothing of it
if [ "$version" -ge 170000 ]; then
    PGOPTIONS+=' -c event_triggers=off -c transaction_timeout=0'
    sql "$was" "ALTER ROLE app SET transaction_timeout = 0"
    sql "$was" "ALTER SYSTEM SET transaction_timeout = '1s'" # a login is a transaction, too
    sql "$was" "CREATE FUNCTION public.keep_out() RETURNS event_trigger LANGUAGE plpgsql AS \$\$ BEGIN RAISE 'nobody comes in'; END \$\$"
    sql "$was" "CREATE EVENT TRIGGER keep_out ON login EXECUTE FUNCTION public.keep_out()"
    sql "$was" 'SELECT pg_reload_conf()' >/dev/null
fi
# The agent is repairing its privileges by now, and PostgreSQL fails one of two simultaneous changes.
await 10 sql "$was" 'REVOKE CONNECT ON DATABASE postgres FROM PUBLIC'
sql "$was" "ALTER DATABASE postgres SET session_preload_libraries = 'gone'"
# An open transaction that holds one of the roles: what is to be put right waits, the sync set does not.
(sql "$was" "BEGIN; ALTER ROLE pgmesh_observer VALID UNTIL '2002-02-02'; SELECT pg_sleep(12)" app >/dev/null 2>&1) &
not_moved() { [ "$(primary) $(term) $(field "$was" '.sync.members | length')" = "$was $term 2" ] && writes_flow 2000; }
expect 'the primary stays in its term, with its standbys' never 5 not not_moved
standby=$(other_than "$was")
crash "$standby"
without() { status "$was" | jq -e --arg n "$standby" '.joint == null and (.sync.members | index($n) | not)' >/dev/null; }
expect 'a standby that is lost leaves the sync set meanwhile' await 6 without
wait
start "$standby"
expect 'and comes back' await 60 whole 2
await 30 settled 2

crash "$was"
must 'another one takes over' await 20 primary_is_not "$was"
now=$(primary)
as_made() {
    [ "$(sql "$now" "SELECT string_agg(rolname, ',' ORDER BY rolname) FROM pg_roles WHERE rolname LIKE 'pgmesh%' AND rolcanlogin
        AND rolvaliduntil = 'infinity' AND has_database_privilege(rolname, 'postgres', 'CONNECT')" app)" = \
        pgmesh,pgmesh_observer,pgmesh_replication,pgmesh_rewind ] &&
        [ "$(sql "$now" "SELECT pg_has_role('pgmesh', 'pg_monitor', 'USAGE')" app)" = t ] &&
        [ "$(PGOPTIONS+=' -c session_preload_libraries=' sql "$now" "SELECT has_table_privilege('pgmesh_rewind', 'pg_replication_slots', 'SELECT')
            AND has_function_privilege('pgmesh_observer', 'pg_walfile_name(pg_lsn)', 'EXECUTE')")" = t ]
}
expect 'the new primary puts the roles right' await 20 as_made
start "$was"
expect 'the former primary comes back by its password' await 60 whole 2
healthy_sessions() { { "$LIVE_BIN/pgmesh" doctor --config "$work/mesh/$now/node.conf" || :; } | grep "roles that pgmesh uses can log in" >/dev/null; }
expect '"pgmesh doctor" finds nothing in the way of the sessions' healthy_sessions
questions() { grep -c 'as_primary\|as_standby\|pg_logical_emit' "$work/mesh/$now/state/postgresql.log" || :; }
before=$(questions)
expect 'the questions of the mesh are not in the log' never 3 eval '[ "$(questions)" -gt "$before" ]'

writes_sql() { as_postgres "$PG_BIN/pg_dumpall" -g -l app -h "$work/$now" -U postgres >"$work/log/globals.sql" && ! grep 'TO ;' "$work/log/globals.sql"; }
expect 'pg_dumpall, and so pg_upgrade, can repeat what the roles have' writes_sql

# The database that everybody expects takes no connections; then it is gone.
sql "$now" 'ALTER DATABASE postgres ALLOW_CONNECTIONS false' app
crash "$now"
was=$now
must 'a failover works without the database "postgres"' await 20 primary_is_not "$was"
now=$(primary)
await 20 sql "$now" 'DROP DATABASE postgres (FORCE)' app || not_ok 'the database "postgres" is dropped'
start "$was"
expect 'the cluster is whole without it' await 60 whole 2
no_postgres() { { "$LIVE_BIN/pgmesh" doctor --config "$work/mesh/$now/node.conf" || :; } | grep 'there is no database "postgres"' >/dev/null; }
expect '"pgmesh doctor" tells that it is missing' no_postgres
sql "$now" 'ALTER ROLE ALL RESET search_path' app # for those who look at the table
prove
