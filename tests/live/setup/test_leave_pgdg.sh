#!/usr/bin/env bash
# "pgmesh-member leave" hands a server over to the service of PGDG's rpm packages. The hosts have that layout, made of this
# machine's PostgreSQL programs, and none of Debian's tools.
# LIMIT: 180
# shellcheck disable=SC2016 # What is in single quotes is expanded later, or on another host.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../migrate.sh"
live_begin leave_pgdg
guide docs/guides/leave.md
host db1 database fra 10.0.1.1
host db2 database ams 10.0.2.1
host db3 database par 10.0.4.1
host wit1 witness lux 10.0.3.1
host wit2 witness ber 10.0.5.1
hosts_make
hosts_linked
major=$("$PG_BIN/postgres" --version | grep -o '[0-9]*' | head -n 1)
usual=/var/lib/pgsql/$major/data other=/var/lib/pgsql/orders service=postgresql-$major.service

on() { logged commands.txt at "$1" sh -euc "$2"; } # host, commands
value() { [ "$(sql "$1" "$2" 2>/dev/null)" = "$3" ]; } # host, query, result
refuses() { not on "$1" "pgmesh-member $2" && tail -n 5 "$work/log/commands.txt" | grep -qF -- "$3"; } # host, arguments, reason

must "the hosts have PGDG's layout" eval 'lay_out_pgdg db1 && lay_out_pgdg db2 && lay_out_pgdg db3'
must 'the cluster is created' on db1 "
    pgmesh init --open-root-key --cluster orders --out orders --member db1,database,fra,10.0.1.1,data=$usual \
        --member db2,database,ams,10.0.2.1,data=$other --member db3,database,par,10.0.4.1,data=$usual --primary db3 \
        --member wit1,witness,lux,10.0.3.1 --member wit2,witness,ber,10.0.5.1
    printf 'pg.work_mem = 11MB\npg_hba = host all app 10.9.0.0/16 scram-sha-256\n' >>orders/db1/node.conf
    echo 'ARCHIVE=\"a b\"' >orders/db2/environment
    scp -pr orders/db2 root@10.0.2.1: && ssh root@10.0.2.1 'pgmesh-member add db2 --start'
    scp -pr orders/db3 root@10.0.4.1: && ssh root@10.0.4.1 'pgmesh-member add db3 --start'
    scp -pr orders/wit1 root@10.0.3.1: && ssh root@10.0.3.1 'pgmesh-member add wit1 --start'
    scp -pr orders/wit2 root@10.0.5.1: && ssh root@10.0.5.1 'pgmesh-member add wit2 --start'
    pgmesh-member add orders/db1 --start"
must 'it is whole' await 90 mesh_whole db1 2
expect 'a serving primary does not leave as a standby' refuses db3 'leave db3 --as-standby' 'is the primary'
crash db3
must 'a standby replaces the lost primary' await 60 streaming 1
is_db1_chosen() { [ "$(serving)" = db1 ] || on db1 'pgmesh switchover --to db1 --key orders/operator/operator.key'; }
must 'db1 is made the primary' await 60 is_db1_chosen
must 'it has a row' sql db1 'CREATE TABLE kept AS SELECT 1 AS n'
must 'which reaches the standby' await 30 value db2 'TABLE kept' 1

step leave db1
expect "PGDG's service runs" at db1 systemctl is-active "$service"
expect 'without a change to its unit' at db1 test ! -e "/etc/systemd/system/$service.d"
expect 'the server has the row, and accepts writes' value db1 'INSERT INTO kept VALUES (2); SELECT sum(n) FROM kept' 3
expect 'it has the parameter from node.conf' value db1 'SHOW work_mem' 11MB
expect 'and the rule' value db1 "SELECT address FROM pg_hba_file_rules WHERE user_name = '{app}'" 10.9.0.0
expect "but not pgmesh's limit on slots" value db1 'SHOW max_slot_wal_keep_size' -1
expect 'no slot, role or rule of pgmesh is left' value db1 "SELECT count(*) FROM (SELECT slot_name::text FROM pg_replication_slots
    UNION SELECT rolname FROM pg_roles UNION SELECT unnest(user_name) FROM pg_hba_file_rules) t (name) WHERE name LIKE 'pgmesh%'" 0
expect 'the command can be repeated' on db1 'pgmesh-member leave db1'
step leave-others wit1 wit2
on db2 'systemctl stop pgmesh-node@db2'

# The former primary returns when nobody is left to tell it that it was replaced.
on db3 'rm -f /run/units/*; systemctl start pgmesh-node@db3'
expect 'a former primary is told how to leave without accepting writes' await 30 refuses db3 'leave db3' '--as-standby'
expect 'it leaves in that way' on db3 'pgmesh-member leave db3 --as-standby'
expect 'its server is stopped' not in_recovery db3
expect 'and would start only as a standby' at db3 test -e "$usual/standby.signal"

# The host of db1 is given up, and db2 continues alone from a directory that the service does not know.
on db1 "systemctl stop $service"
on db2 "echo \"include 'lost.conf'\" >>$other/postgresql.conf"
expect 'settings that cannot be read are refused' refuses db2 'leave db2 --as-primary' 'lost.conf'
on db2 "sed -i '\$s/.*/work_mem = plenty/' $other/postgresql.conf"
expect 'and so are those that PostgreSQL does not accept' refuses db2 'leave db2 --as-primary' 'plenty'
on db2 "sed -i '\$d' $other/postgresql.conf; install -D /dev/null $usual/PG_VERSION"
expect 'the service is not taken from another cluster' refuses db2 'leave db2 --as-primary' 'belongs to another cluster'
expect 'and the member is untouched' at db2 test -e /etc/pgmesh/db2/node.conf
must 'without that cluster, the standby leaves as the primary' on db2 "rm -r $usual; pgmesh-member leave db2 --as-primary"
expect 'the service runs it from its own directory' value db2 'INSERT INTO kept VALUES (2); SHOW data_directory' "$other"
expect 'with the environment of the member' value db2 "CREATE TABLE e (v text); COPY e FROM PROGRAM 'echo \$ARCHIVE'; TABLE e" 'a b'
