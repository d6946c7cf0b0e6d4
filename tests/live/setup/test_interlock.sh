#!/usr/bin/env bash
# Nothing but pgmesh starts a member's server, while its copies start as usual. The server is adopted from PGDG's service, and
# the cluster is asynchronous, so that nothing else would keep a former primary from acknowledging writes.
# LIMIT: 180
# shellcheck disable=SC2016 # What is in single quotes is expanded later, or on another host.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../migrate.sh"
[ "${1:-}" != released ] || released=$("$LIVE_ROOT/tests/released.sh" 8eeaaf00)/build/default || exit 1
live_begin "interlock${1:+_$1}"
host db1 database fra 10.0.1.1
host db2 database ams 10.0.2.1
host wit1 witness lux 10.0.3.1
hosts_make
hosts_linked
major=$(major_of "$PG_BIN")
home=/var/lib/pgsql/$major service=postgresql-$major.service
data=$home/data

on() { logged commands.txt at "$1" sh -euc "$2"; } # host, commands
as_owner() { # host, commands
    at "$1" runuser -u postgres -- env -C / "PATH=$PG_BIN:$PATH" sh -euxc "$2" >>"$work/log/owner.txt" 2>&1
}
is_refused() { # host, command that starts a server and waits for it
    as_owner "$1" ": >$home/start.log" && not as_owner "$1" "$2 -l $home/start.log" &&
        at "$1" grep -q 'pgmesh manages this data directory' "$home/start.log"
}
serves_rows() { # host, directory
    as_owner "$1" "pg_ctl start -D $2 -l /var/log/postgresql/copy.log -o '-p 5999 -k /run/postgresql'
        psql -p 5999 -h /run/postgresql -d app -c 'INSERT INTO ledger VALUES (0)' && pg_ctl stop -D $2 -m immediate"
}
doctor_says() { { at db1 pgmesh doctor || :; } | tr -s ' \n' ' ' | grep -F -- "$1" >/dev/null; } # words
has_interlock() { at "$1" grep -q pgmesh.interlock "$data/postgresql.conf"; } # host

must "the hosts have PGDG's layout" eval 'lay_out_pgdg db1 && lay_out_pgdg db2'
must 'a server is created' as_owner db1 "initdb -N -D $data && cp $data/postgresql.conf $home/template.conf"
must 'it runs under its service' on db1 "systemctl enable --now $service"
must 'it has a table' eval 'await 20 sql db1 SELECT >/dev/null 2>&1 && make_ledger db1'
must 'its member starts before the others' on db1 "
    pgmesh init --open-root-key --adopt --cluster orders --out orders --set lease=2s --durability async \
        --member db1,database,fra,10.0.1.1 --member db2,database,ams,10.0.2.1 --member wit1,witness,lux,10.0.3.1
    pgmesh-member add orders/db1 && systemctl start pgmesh-node@db1"
expect 'the command to disable the service is printed' log_matches commands.txt "systemctl disable $service"
expect 'the doctor names it too' await 10 doctor_says "systemctl disable $service"
expect 'until the adoption is committed, the directory is unchanged' not has_interlock db1
on db1 "systemctl disable $service"
on db2 "systemctl enable $service"
must 'the others start' on db1 "
    scp -pr orders/db2 root@10.0.2.1: && ssh root@10.0.2.1 'pgmesh-member add db2 --start'
    scp -pr orders/wit1 root@10.0.3.1: && ssh root@10.0.3.1 'pgmesh-member add wit1 --start'"
expect "starting a member disables its host's service" not at db2 systemctl is-enabled "$service"
must 'the standby streams' await 60 streaming 1
expect 'the doctor knows of no other way to start the server' not doctor_says "start $data"

must 'a backup is taken' as_owner db1 "pg_basebackup -N -c fast -D $home/backup && cp -a $home/backup $home/beside"
expect 'it starts next to the running member' serves_rows db1 "$home/beside"

as_owner db1 "cp $home/template.conf $data/postgresql.conf"
expect 'the lines return after postgresql.conf was replaced' await 15 has_interlock db1

postmaster=$(at db1 head -n 1 "$data/postmaster.pid")
crash db1
must 'after a power cut, the standby takes over' await 30 eval '[ "$(in_recovery db2)" = f ]'
await 10 not test -e "/proc/$postmaster" || :
on db1 'rm -f /run/units/*'
expect 'the former primary refuses "pg_ctl restart"' is_refused db1 "pg_ctl restart -D $data"
expect '... and "pg_ctl start"' is_refused db1 "pg_ctl start -D $data"
on db1 "systemctl start $service"
expect '... and its service' await 10 grep -qs 'pgmesh manages this data directory' "$work/log/db1-${service%.*}.log"
on db1 'systemctl start pgmesh-node@db1'
must 'under pgmesh it rejoins' await 60 streaming 1

on db1 'systemctl stop pgmesh-node@db1'
if [ "${1:-}" = released ]; then
    on db1 "PATH=$released:\$PATH systemctl start pgmesh-node@db1"
    expect 'version 0.6 starts it too' await 30 eval '[ "$(in_recovery db1)" = t ]'
    on db1 'systemctl stop pgmesh-node@db1'
fi
expect 'a standby refuses to start' is_refused db1 "pg_ctl start -D $data"
as_owner db1 "mv $data $home/aside && cp -a $home/backup $data"
expect 'and so does a backup that is restored in its place' is_refused db1 "pg_ctl start -D $data"
on db1 'pgmesh-member release db1'
expect 'a directory that is released starts' serves_rows db1 "$data"

# These are the steps of "Leave by hand".
must 'failover is paused permanently' on db1 "scp -pr orders/operator root@10.0.2.1:
    ssh root@10.0.2.1 'pgmesh pause --permanent --key operator/operator.key && systemctl stop pgmesh-node@db2'"
as_owner db2 "rm -f $data/standby.signal"
expect 'then the primary starts by hand' serves_rows db2 "$data"
expect "... and its postgresql.conf is the owner's again" not has_interlock db2
