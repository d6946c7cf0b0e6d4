#!/usr/bin/env bash
# Debian's pg_dropcluster and the purge of postgresql-15 cannot delete a member's data, and the way back to Debian's cluster works afterwards.
# Debian's real scripts run on hosts that have an /etc and a /var of their own.
# LIMIT: 180
# shellcheck disable=SC2016 # What is in single quotes is expanded later, or on another host.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../migrate.sh"
live_begin debian_tools
postrm=/var/lib/dpkg/info/postgresql-15.postrm
if [ "$("$PG_BIN/postgres" --version | grep -o '[0-9]*' | head -n 1)" != 15 ] || [ ! -x "$postrm" ]; then
    echo "ok $live_name # SKIP it is about Debian's PostgreSQL 15"
    exit 0
fi
guide docs/guides/leave.md
host db1 database fra 10.0.1.1
host db2 database ams 10.0.2.1
host wit1 witness lux 10.0.3.1
hosts_make
hosts_linked
data=/var/lib/postgresql/15/main conf=/etc/postgresql/15/main

is_private() { [ "$(at "$1" stat -f -c %T /var/lib/postgresql /var/cache /etc | sort -u)" = overlayfs ]; }
on() { logged commands.txt at "$1" sh -euc "$2"; } # host, commands
has_data() { at "$1" test -s "$data/global/pg_control"; }
purge() { on "$1" "DEBIAN_FRONTEND=noninteractive DPKG_MAINTSCRIPT_PACKAGE=postgresql-15 $postrm purge"; }
survives() { # host
    on "$1" 'pg_dropcluster 15 main' || :
    on "$1" 'pg_dropcluster --stop 15 main' || :
    purge "$1" || :
    has_data "$1"
}
reports() { # host, command of pgmesh...
    at "$1" pgmesh "${@:2}" >"$work/log/report.txt" 2>&1 || :
    tr -s ' \n' ' ' <"$work/log/report.txt" | grep -q "Debian's cluster 15/main still points to $data"
}
doctor_is_content() { ! reports "$1" doctor && grep -q ' good, ' "$work/log/report.txt"; }
upgrade_package() { at "$1" sh -s configure 0.1 <"$LIVE_ROOT/packaging/deb/pgmesh-node.postinst" >>"$work/log/commands.txt" 2>&1; }
checksums() { at "$1" sh -c "cd $conf && find . ! -name start.conf ! -name postgresql.conf ! -type d | sort | xargs cksum"; }

must 'the hosts have file systems of their own' eval 'is_private db1 && is_private db2'
must "Debian's cluster runs" on db1 'pg_createcluster 15 main -o jit=off; systemctl enable --now postgresql@15-main'
must 'the standby has one too, as after Patroni or repmgr' on db2 "pg_createcluster 15 main; rm -r $data"
must 'Debian takes backups of it' on db1 "mkdir -p /etc/cron.d /etc/systemd/system/postgresql@15-main.service.wants
    ln -s /lib/systemd/system/pg_dump@.timer /etc/systemd/system/postgresql@15-main.service.wants/pg_dump@15-main.timer
    echo '0 3 * * * postgres pg_backupcluster 15 main basebackup' >/etc/cron.d/base"
before=$(checksums db1)
must 'it is adopted' on db1 "
    pgmesh init --adopt --open-root-key --cluster orders --out orders --set bin_dir=$PG_BIN --member db1,database,fra,10.0.1.1 \
        --member db2,database,ams,10.0.2.1,data=$data --member wit1,witness,lux,10.0.3.1
    scp -pr orders/db2 root@10.0.2.1: && ssh root@10.0.2.1 'pgmesh-member add db2 --start'
    scp -pr orders/wit1 root@10.0.3.1: && ssh root@10.0.3.1 'pgmesh-member add wit1 --start'
    pgmesh-member add orders/db1 --start"
expect 'the adoption names the timer that it ends' grep -qx ' *pg_dump@15-main.timer' "$work/log/commands.txt"
expect 'and the cron job' grep -q '^ */etc/cron.d/base:' "$work/log/commands.txt"
must 'the cluster is whole' await 60 mesh_whole db1 1
must 'it has a row' sql db1 'CREATE TABLE kept AS SELECT 1 AS n'

expect "Debian's tools list no cluster" [ -z "$(at db1 pg_lsclusters -h)" ]
expect 'the purge succeeds' purge db1
expect 'the data of the running primary survive' survives db1
expect 'so do those of the standby' survives db2
expect 'doctor has no complaint' doctor_is_content db1
expect 'a running member is not released' not on db1 'pgmesh-member release db1'
expect 'nor one that does not exist' not on db1 'pgmesh-member release db7'

# An earlier version left the cluster in place, and its guide had the data directory include Debian's postgresql.conf.
as_released() { # host
    on "$1" "cp -a $conf/pgmesh.saved/. $conf/; rm -r $conf/pgmesh.saved $conf/README.pgmesh; install -d -o postgres $conf/conf.d"
}
must 'db1 is as an earlier version left it' as_released db1
expect 'doctor reports that' reports db1 doctor
expect 'so does upgrade' reports db1 upgrade --to 30 --allow-untested --dry-run --config /etc/pgmesh/db1/node.conf
expect 'an upgrade of the package repairs it' eval 'upgrade_package db1 && doctor_is_content db1 && survives db1'

must 'db2 is stopped, and includes the files of its Debian cluster' on db2 "
    systemctl disable --now pgmesh-node@db2
    pgmesh-member release db2
    echo 'work_mem = 11MB' >>$conf/postgresql.conf
    echo \"include_if_exists '$conf/postgresql.conf'\" | install -o postgres -m 600 /dev/stdin $data/postgresql.conf"
expect 'an upgrade of the package leaves a member alone that is switched off' \
    eval 'upgrade_package db2 && at db2 pg_lsclusters -h | grep -q " $data "'
on db2 'systemctl enable --now pgmesh-node@db2'
expect 'its start repairs it' survives db2
expect 'and the file that it includes is still there' at db2 grep -q '^work_mem = 11MB' "$conf/postgresql.conf"
must 'it follows' await 60 mesh_whole db1 1
expect 'with the settings of that file' eval 'sql db2 "SELECT setting FROM pg_file_settings WHERE name = '"'work_mem'"'" | grep -qx 11MB'
expect 'doctor has no complaint there' doctor_is_content db2
expect 'once it includes the file no more, the purge succeeds' \
    eval 'on db2 ": >$data/postgresql.conf; pgmesh-member protect db2" && purge db2 && has_data db2'
on db2 "mkdir /etc/postgresql/14; ln -s $data /etc/postgresql/14/linked"
expect 'a cluster that cannot be repaired is reported' eval 'not on db2 "pgmesh-member protect" &&
    grep -q "could not protect the data of db2 from Debian.s cluster 14/linked" "$work/log/commands.txt"'
expect 'also by doctor' eval '{ at db2 pgmesh doctor || :; } | grep "cluster 14/linked still points to" >/dev/null'

value() { [ "$(sql db1 "$1" 2>/dev/null)" = "$2" ]; } # query, result
refuses() { not on "$1" "pgmesh-member $2" && tail -n 3 "$work/log/commands.txt" | grep -qF -- "$3"; } # host, arguments, reason
must 'an adopted setting is removed' on db1 "sed -i '/^jit /d' /etc/pgmesh/db1/postgresql.conf"
must 'a parameter is set for the cluster' on db1 "pgmesh set 'application_name=it'\\''s # ours' --key orders/operator/operator.key"
must "a role of pgmesh owns a table, in a database with an odd name" eval 'sql db1 "CREATE DATABASE \"host=x y\"" &&
    on db1 "cd /; PGDATABASE=\"host=x y\" runuser -u postgres -- psql -qc \"CREATE TABLE owned (); ALTER TABLE owned OWNER TO pgmesh\""'
must 'and a function that runs with its rights' sql db1 "CREATE FUNCTION rights() RETURNS bool SECURITY DEFINER
    RETURN (SELECT rolsuper FROM pg_roles WHERE rolname = current_user); ALTER FUNCTION rights OWNER TO pgmesh_observer"
must 'the owner has a slot' sql db1 "SELECT FROM pg_create_physical_replication_slot('barman')"
expect 'a standby does not leave before the primary' refuses db2 'leave db2' 'still in service'
expect 'nor does it become a second primary' refuses db2 'leave db2 --as-primary' 'two primaries'
expect 'the primary does not leave without a pause' refuses db1 'leave db1 --key /dev/null' 'could not pause'
must 'a backup is scheduled' on db1 "pgmesh backup schedule full --cron '0 2 29 2 *' --command \"printf 'a;b\\n'\" --key orders/operator/operator.key"
must 'and has reached the server' await 30 value "SELECT count(*) FROM pg_file_settings WHERE name = 'pgmesh.backup_full_command'" 1
expect 'at a terminal, the primary does not leave without a yes' eval 'not on db1 "echo n |
    script -qec \"pgmesh-member leave db1 --key orders/operator/operator.key\" /dev/null" && grep -qF "[y/N]" "$work/log/commands.txt"'
expect 'and nothing has changed' eval 'mesh_whole db1 1 && [ -z "$(at db1 pg_lsclusters -h)" ]'
must 'the primary has listed its cache' await 90 at db1 test -e "$data/pg_stat_tmp/pgmesh.warm"
step leave db1
expect 'it names the schedule that it ends' grep -qxF "    full (0 2 29 2 *): printf 'a;b\\n'" "$work/log/leave.txt"
expect "Debian's cluster is online" eval 'at db1 pg_lsclusters -h | grep -q "^15 *main *5432 online "'
expect 'it serves the row, and accepts writes' value 'INSERT INTO kept VALUES (2); SELECT sum(n) FROM kept' 3
expect "with the cluster's parameter" value "SELECT setting FROM pg_file_settings WHERE name = 'application_name' AND applied" "it's # ours"
expect 'without the setting that was removed' value 'SHOW jit' on
expect "without pgmesh's limit on slots" value 'SHOW max_slot_wal_keep_size' -1
expect "only the owner's slot is left" value 'SELECT slot_name FROM pg_replication_slots' barman
expect 'no role of pgmesh is left' value "SELECT count(*) FROM pg_roles WHERE rolname LIKE 'pgmesh%'" 0
expect 'but its table is' on db1 'cd /; PGDATABASE="host=x y" runuser -u postgres -- psql -qc "TABLE owned"'
expect "and its function has not gained the superuser's rights" value 'SELECT rights()' f
expect 'no file of pgmesh is left in the data' [ -z "$(at db1 find "$data" -name 'pgmesh*')" ]
expect 'the other files are those that it had' [ "$(checksums db1)" = "$before" ]
on db1 'scp -pr orders root@10.0.2.1:'
is_closed() { not on db2 "pgmesh $1" && tail -n 3 "$work/log/commands.txt" | grep -q 'paused permanently'; } # arguments
for command in resume 'failover --to db2' pause; do
    expect "no second primary by \"pgmesh $command\"" is_closed "$command --key orders/operator/operator.key"
done
expect 'nor by a recovery' is_closed 'recover --dry-run'
expect 'nor by leaving as the primary' refuses db2 'leave db2 --as-primary' 'two primaries'
expect 'the standby is not promoted' never 3 eval '[ "$(in_recovery db2)" = f ]'
expect 'the member cannot start again' at db1 test ! -e /etc/pgmesh/db1/node.conf
expect 'the command can be repeated' on db1 'pgmesh-member leave db1'
step leave-others db2 wit1
expect 'the standby is stopped, and its data survive' eval '[ -z "$(in_recovery db2)" ] && has_data db2'
