#!/usr/bin/env bash
# "pgmesh set" and "pgmesh show" call a value in force only if PostgreSQL runs with it, however many parameters differ.
. "$(dirname "$0")/../lib.sh"
live_begin in_force
member db1 database fra
member db2 database ams "pg_hba_file=$work/db2/data/pg_hba.conf" # as "member add" writes it in a moved cluster
member wit1 witness lux
live_cluster --parameter wal_level=logical --set lease=2s --set pg.shared_preload_libraries=auto_explain --set pg.temp_buffers=9MB
begin_with_db1 1

run() { logged last.txt pgmesh_as wit1 "$@"; }
said() { grep -q -- "$1" <(tr -s '\n ' ' ' <"$work/log/last.txt"); }
are() { # "state on db1,state on db2", NAME[=VALUE]...
    pgmesh_as wit1 show --output json >"$work/log/shown.json"
    jq -e --arg states "$1" '($ARGS.positional | map(split("=")[0] | ascii_downcase)) -
        [.parameters[] | select([.hosts[].state] | join(",") == $states) | .name] == []' --args "${@:2}" <"$work/log/shown.json" >/dev/null
}

altered=(autovacuum_analyze_threshold autovacuum_vacuum_cost_limit autovacuum_vacuum_threshold default_statistics_target
    effective_cache_size idle_in_transaction_session_timeout log_autovacuum_min_duration log_min_duration_statement log_temp_files
    maintenance_work_mem statement_timeout work_mem)
restart=(archive_mode=on archive_command=true autovacuum_freeze_max_age=300000000 autovacuum_multixact_freeze_max_age=500000000
    huge_pages=off max_files_per_process=900 max_logical_replication_workers=6 max_pred_locks_per_transaction=128
    shared_buffers=40MB track_activity_query_size=4096 wal_buffers=1024)
respelled=('DateStyle=iso, dmy' TimeZone=utc jit=false max_wal_size=2GB tcp_keepalives_idle=60 log_file_mode=0640 log_connections=yes
    synchronous_commit=true restore_command=false auto_explain.log_min_duration=5s app.text=café "search_path= 'app, public' # pasted")
for name in "${altered[@]}"; do sql db2 "ALTER SYSTEM SET $name = 9000"; done

sql db1 "SELECT pg_create_logical_replication_slot('reader', 'pgoutput')" >/dev/null
must 'a parameter that the primary needs is unset' run unset wal_level
expect 'the primary is said to keep it' said 'db1 keeps its previous value.*logical replication slot exists'
expect 'and the standby to need a restart' said 'requires a restart of PostgreSQL on db2'
expect '"show" has the reason too' eval 'run show && said "wal_level is unset, but db1 keeps"'
must 'it is set again' run set wal_level=logical
expect 'then nothing is kept' eval 'run show && ! said keeps'
sql db1 "SELECT pg_drop_replication_slot('reader')" >/dev/null

has_rule() { [ "$(sql "$1" "SELECT count(*) FROM pg_hba_file_rules WHERE user_name = '{clerk}'")" = "$2" ]; } # server, how often
reload() { sql "$1" 'SELECT pg_reload_conf()' >/dev/null; }
for name in db1 db2; do echo 'host all clerk all md5' >>"$work/$name/data/pg_hba.conf"; done
reload db1
expect 'an edit of pg_hba.conf waits for a reload' never 12 has_rule db2 1
expect 'a server that does not read the file says so' await 20 grep -aq pg_hba-ignored "$work/log/db1.log"
reload db2
expect 'a reload of PostgreSQL applies the edit' await 30 has_rule db2 1
sed -i 's/clerk all md5/clerk all md6/' "$work/db2/data/pg_hba.conf" && reload db2
must 'a typo is noticed' await 30 grep -aq configuration_refused "$work/log/db2.log"
expect 'and the previous rule stays' has_rule db2 1
sed -i '/clerk/d' "$work/db2/data/pg_hba.conf" && reload db2
expect 'the corrected file is applied' await 30 has_rule db2 0

must 'nearly 500 parameters are set' run set "${altered[@]/%/=8000}" "${restart[@]}" "${respelled[@]}" app.p{1..460}=1 \
    temp_buffers=10MB wal_receiver_timeout=77s pg_stat_statements.max=2000
expect 'every override by ALTER SYSTEM is reported' are 'in force,altered' "${altered[@]}"
expect 'so is every pending restart' are restart,restart "${restart[@]}"
expect 'and an override in node.conf' are own,own temp_buffers
expect 'and one that a standby needs' are 'in force,managed' wal_receiver_timeout
expect 'an extension that is not loaded confirms nothing' are unknown,unknown pg_stat_statements.max
expect 'the others are in force, however PostgreSQL spells them' are 'in force,in force' "${respelled[@]}" app.p{1..460}
expect 'a pasted line has the value that PostgreSQL reads from it' [ "$(sql db1 'SHOW search_path')" = 'app, public' ]

expect 'a value that an extension rejects is refused' not run set auto_explain.log_min_duration=5sec
expect 'with the reason' said 'invalid value for parameter'
expect 'the previous value stays' [ "$(sql db2 'SHOW auto_explain.log_min_duration')" = 5s ]

sql db2 'ALTER SYSTEM RESET ALL'
must 'the standby restarts' eval 'stop db2 && start db2 && await 60 whole 1'
expect 'its pending values are in force' await 30 are 'restart,in force' "${restart[@]}"
expect 'and so are those that it had overridden' await 30 are 'in force,in force' "${altered[@]}"

sql db1 'SET allow_system_table_mods = on; ALTER VIEW pg_file_settings RENAME TO hidden'
must 'a parameter is set while the servers cannot answer' run set work_mem=7MB
expect 'its state is unknown' said 'unknown on db1, because'
sql db1 'SET allow_system_table_mods = on; ALTER VIEW hidden RENAME TO pg_file_settings'
expect 'until they answer again' await 40 are 'in force,in force' work_mem

must 'the witness stops' stop wit1
must 'so that no failover is possible' await 30 eval '[ "$(field db1 ".members[] | select(.name == \"wit1\").state")" = silent ]'
expect 'a switchover still finds its target' logged last.txt pgmesh_as db1 switchover --yes
expect 'where the values stay in force' await 30 eval 'pgmesh_as db2 show work_mem | grep "in effect on.*db2" >/dev/null'
exit "$failed"
