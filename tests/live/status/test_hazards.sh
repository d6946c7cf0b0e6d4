#!/usr/bin/env bash
# Known ways to an outage are reported before they strike, through any member, and the report ends with its cause.
# LIMIT: 240
# shellcheck disable=SC2016 # What is in single quotes is expanded by eval.
. "$(dirname "$0")/../lib.sh"
live_begin hazards
. "$(dirname "$0")/../pgbackrest.sh"

# The servers' programs are the test's own, so that it can replace them as a package manager does.
install -d "$work/pg/bin"
ln -s "$PG_BIN"/* "$work/pg/bin/"
ln -s "$PG_BIN/../lib" "$PG_BIN/../share" "$work/pg/"
install_postgres() { cp --remove-destination "$PG_BIN/postgres" "$work/pg/bin/"; }
install_postgres
for name in db1 db2; do
    BIN_DIR[$name]=$work/pg/bin
    member "$name" database "site-$name"
    install -d -o postgres "$work/repo-$name" "$work/lock-$name"
    printf '%s\n' '[global]' "repo1-path=$work/repo-$name" "lock-path=$work/lock-$name" log-level-file=off '[orders]' \
        "pg1-path=$work/$name/data" "pg1-socket-path=$work/$name" >"$work/$name.conf"
    HOST_ENV[$name]=PGBACKREST_CONFIG=$work/$name.conf
done
member wit1 witness lux
EXTRA[wit1]=http_listen=${ADDRESS[wit1]}:8008
live_network

issue() { # days
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=db -days "$1" \
        -keyout "$work/db.key" -out "$work/db.crt" 2>/dev/null && chown postgres: "$work/db.key" && chmod 600 "$work/db.key"
}
issue 20
live_init --bootstrap adopt --primary db1 --set pg.max_prepared_transactions=5 --set pg.ssl=on \
    --set "pg.ssl_cert_file=$work/db.crt" --set "pg.ssl_key_file=$work/db.key" "${with_pgbackrest[@]}"

# A forgotten prepared transaction holds VACUUM back; pg_resetwal stands in for the two billion transactions before it.
data=$work/db1/data
single() { as_postgres "$PG_BIN/postgres" --single -F -D "$data" -c max_prepared_transactions=5 postgres >>"$work/log/single.txt" 2>&1; }
as_postgres "$PG_BIN/initdb" -N -k -A trust -D "$data" >"$work/log/initdb.txt"
single <<<'CREATE TABLE big AS SELECT 1 AS n'
oldest=$("$PG_BIN/pg_controldata" "$data" | awk '/oldestXID:/ { print $NF }')
next=$((oldest + 2147483647 - 3000000 - 20000))
as_postgres "$PG_BIN/pg_resetwal" -x "$next" -u "$oldest" "$data" >/dev/null
as_postgres dd if=/dev/zero of="$data/pg_xact/$(printf %04X $((next / 1048576)))" bs=256k count=1 status=none
single <<<"BEGIN; LOCK big IN SHARE UPDATE EXCLUSIVE MODE; PREPARE TRANSACTION 'forgotten'"
echo 'local all all peer map=admins' >"$data/pg_hba.conf"
printf '%s\n' 'admins root postgres' 'others nobody postgres' >"$data/pg_ident.conf"
start_all
must 'the cluster is up' await 90 settled 1
http_start wit1

metric() { in_net wit1 curl -s "http://${ADDRESS[wit1]}:8008/metrics" | grep "^$1{" | grep -F -- "$2" | awk '{ printf "%.0f\n", $NF }'; } # name, labels
finding_is() { [ "$(metric pgmesh_finding "peer=\"$1\",finding=\"$2\"")" = "$3" ]; } # member, finding, value
log_in() { "$@" "$PG_BIN/psql" -XAtq -h "$work/db1" -U postgres -c 'SELECT 1' >>"$work/log/login.txt" 2>&1; }

must 'the metrics are served' await 10 finding_is db1 cannot_write 0
expect "root logs in as postgres by the owner's map" log_in env
expect 'a user of another map does not' not log_in setpriv --reuid=nobody

expect 'the age of transaction IDs is reported' await 20 says 'db1: .*transaction ID wraparound' pgmesh_as wit1 status
is_true_age() {
    local said
    said=$(metric pgmesh_postgres_xid_age 'peer="db1"')
    [ "$(sql db1 "SELECT abs(max(age(datfrozenxid)) - ${said:-0}) < 1000 FROM pg_database")" = t ]
}
expect 'and its metric agrees with PostgreSQL' await 20 is_true_age
sql db1 'DO $$ BEGIN FOR i IN 1..30000 LOOP PERFORM txid_current(); COMMIT; END LOOP; END $$' >/dev/null 2>&1 || :
must 'PostgreSQL refuses writes' not logged insert.txt sql db1 'INSERT INTO big VALUES (2)'
expect "status gives PostgreSQL's message" await 20 says 'database is not accepting commands' pgmesh_as wit1 status
expect 'and does not say healthy' [ "$(status wit1 | jq .healthy)" = false ]
expect 'the page says the same' await 10 eval 'in_net wit1 curl -s "http://${ADDRESS[wit1]}:8008/overview" | grep "db1 refuses to write" | grep "Writes fail" >/dev/null'
expect 'the metric shows it' await 10 finding_is db1 cannot_write 1
expect 'the log does not blame the connections' not grep -q postgres_refuses "$work/log/db1.log"
sql db1 "ROLLBACK PREPARED 'forgotten'" 2>/dev/null
vacuum_all() { as_postgres "$PG_BIN/vacuumdb" -h "$work/db1" --all -q >/dev/null 2>&1; }
must 'after the runbook, PostgreSQL accepts writes' await 90 eval 'vacuum_all; logged insert.txt sql db1 "INSERT INTO big VALUES (2)"'
expect 'and both findings end' await 60 eval 'finding_is db1 cannot_write 0 && finding_is db1 xid_age 0'
expect 'the primary has stayed' [ "$(term)" = 1 ]

expect 'a certificate for applications that ends soon is reported' await 20 says 'db1: .*certificate' pgmesh_as wit1 status
issue 365
serves_renewed() {
    in_net wit1 openssl s_client -starttls postgres -connect "${ADDRESS[db1]}:5432" </dev/null 2>/dev/null |
        openssl x509 -noout -checkend $((30 * 86400)) >/dev/null
}
expect 'the renewed one is loaded' await 30 serves_renewed
expect 'and the finding ends' await 20 finding_is db1 certificate 0

echo 'pg.work_mem = 16mb' >>"$work/mesh/db2/node.conf"
kill -HUP "$(guard_of db2)"
expect 'a refused reload is reported' await 20 says 'db2: .*last reload' pgmesh_as wit1 status
sed -i '$d' "$work/mesh/db2/node.conf"
kill -HUP "$(guard_of db2)"
expect 'until a reload succeeds' await 30 finding_is db2 reload_refused 0
echo 'no_such_option = on' >>"$work/mesh/wit1/node.conf"
kill -HUP "${PID[wit1]}"
expect "so is a witness's" await 20 eval 'finding_is wit1 reload_refused 1 && [[ $(pgmesh_as db1 status) == *"wit1: the last reload"* ]]'
sed -i '$d' "$work/mesh/wit1/node.conf"
kill -HUP "${PID[wit1]}"
expect 'until it is corrected' await 30 finding_is wit1 reload_refused 0

# Each server has a repository of its own, as with an unmounted share.
tool() { as_postgres pgbackrest --config="$work/db1.conf" --stanza=orders "$@"; }
must 'the stanza is created on the primary' logged stanza.txt tool stanza-create
expect 'only the standby is then reported as unable to archive' await 40 eval 'finding_is db1 archive_setup 0 && finding_is db2 archive_setup 1'
install -d -o postgres "$work/unmounted"
sed -i "1a repo2-path=$work/unmounted" "$work/db2.conf"
rmdir "$work/repo-db2" && ln -s repo-db1 "$work/repo-db2"
expect 'a second repository is checked too' await 40 grep -q 'archive_unusable.*--repo=2' "$work/log/db2.log"
sed -i /^repo2/d "$work/db2.conf"
expect 'until it has the same repository' await 40 finding_is db2 archive_setup 0

expect 'programs that were not replaced are not reported' finding_is db2 program_replaced 0
install_postgres
expect 'replaced programs are reported on both servers' await 20 eval 'says "db1: PostgreSQL.s programs" pgmesh_as wit1 status && says "db2: PostgreSQL.s programs" pgmesh_as wit1 status'
must 'the cluster has settled' await 30 settled 1
expect 'a cluster without unlogged tables has no such finding' finding_is db1 unlogged 0
sql db1 'CREATE UNLOGGED TABLE staging AS SELECT 1 AS n'
must 'an unlogged table is found' await 70 finding_is db1 unlogged 1
expect 'a restart in place says nothing of it' eval 'logged restart1.txt pgmesh_as wit1 restart db1 && not grep -qi unlogged "$work/log/restart1.txt"'
expect 'and keeps its rows' await 20 eval '[ "$(sql db1 "SELECT count(*) FROM staging")" = 1 ]'
must 'the cluster has settled again' await 30 eval 'settled 1 && finding_is db1 unlogged 1'
expect 'a restart of all servers warns' eval 'logged restart2.txt pgmesh_as wit1 restart && grep -q "unlogged tables" "$work/log/restart2.txt"'
expect "so does the primary's log" grep -q '+unlogged-emptied' "$work/log/db1.log"
expect 'rightly' await 20 eval '[ "$(sql db2 "SELECT count(*) FROM staging")" = 0 ]'
expect 'the restart ends the warning about programs' await 20 eval 'finding_is db1 program_replaced 0 && finding_is db2 program_replaced 0'
