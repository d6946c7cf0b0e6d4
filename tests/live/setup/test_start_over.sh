#!/usr/bin/env bash
# docs/runbooks/start-over.md after a mistyped address, and then docs/start/quickstart.md, as they are written. Then the primary's
# service is stopped, and all hosts get new addresses while they are down (docs/guides/members.md).
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../migrate.sh"
live_begin start_over
host db1 database fra 10.0.1.1
host db2 database ams 10.0.2.1
host wit1 witness lux 10.0.3.1
hosts_make

init() { # name of the log, the witness's address
    block "$LIVE_ROOT/docs/start/quickstart.md" init | unattended | sed "s/10.0.3.1/$2/; s|--start|& --set bin_dir=$PG_BIN|" >"$work/log/$1.sh"
    logged "$1.txt" at db1 bash -eu "$work/log/$1.sh"
}
find_token() { token=$(grep -so 'pgmesh-join-1-[^ @]*' "$work/log/$1.txt"); }
join() { logged "join-$1.txt" at "$1" pgmesh join "$token@10.0.1.1:7400" "${@:2}"; } # host, options
said() { grep -q -- "$2" "$work/log/$1.txt"; }

init wrong 10.0.3.7 &
waiting=$!
must 'init with a mistyped address prints a token' await 30 find_token wrong
must 'db2 joins' join db2
at wit1 userdel --force pgmesh 2>/dev/null # The witness of another test may run under the same user ID.
expect 'a witness whose user is missing cannot be installed' not join wit1 --member wit1
expect 'and the error keeps its lines' eval 'said join-wit1 "^pgmesh-member: " && said join-wit1 "^DETAIL: " && ! said join-wit1 "?DETAIL"'
must 'init ends' wait "$waiting"
expect 'without claiming that the witness has joined' not said wrong 'has joined'
must 'the two servers run' await 90 streaming 1

guide docs/runbooks/start-over.md
step discard-keys db1
expect 'a new init is refused while the old member is installed' not init early 10.0.3.1
expect 'before it creates anything' eval 'said early start-over.md && [ ! -e "$work/root/db1/orders" ]'
step discard db1
step discard-data db1
init right 10.0.3.1 &
waiting=$!
must 'then it prints a token' await 30 find_token right
expect 'a host with the old member cannot join' not join db2
expect 'and init keeps waiting for it' eval 'said join-db2 "already installed" && [ -e "$work/root/db1/orders/db2/member.key" ]'
step discard db2
step discard-data db2
step discard-download wit1
at wit1 useradd --system pgmesh
guide docs/start/quickstart.md
step others db2 wit1
must 'init ends when all have joined' wait "$waiting"
step_within 90 look wit1
step operator db1
step move db1
step_within 60 switchover db1
step application db1
admits() { in_net wit1 env PGPASSWORD='change me' psql -XAtq "host=$1 target_session_attrs=read-write connect_timeout=2 user=app dbname=app" -c "$2"; }
must 'the application connects' await 20 logged psql.txt admits 10.0.1.1,10.0.2.1 'CREATE TABLE kept AS SELECT 7 AS n'

must 'the cluster is ready' await 60 logged ready.txt at db1 pgmesh ready
must "the primary's service is stopped" at db1 systemctl stop pgmesh-node@db1
must 'db2 takes over' await 30 eval '[ "$(in_recovery db2)" = f ]'
expect 'by a switchover' await 10 says 'planned switchover' at db2 pgmesh why

at db2 systemctl stop pgmesh-node@db2
at wit1 systemctl stop pgmesh-witness@wit1
for name in db1 db2 wit1; do
    ADDRESS[$name]=10.0.1${ADDRESS[$name]#10.0.}
    in_net "$name" sh -c "ip addr flush dev eth0 && ip addr add ${ADDRESS[$name]}/16 dev eth0"
    [ "$name" = db1 ] || install -D -m 600 "$work/root/db1/orders/root.key" "$work/root/$name/orders/root.key"
done
guide docs/guides/members.md
step renumber db1 db2 wit1
at wit1 systemctl start pgmesh-witness@wit1
for name in db1 db2; do at "$name" systemctl start "pgmesh-node@$name"; done
must 'the cluster is whole at its new addresses' await 90 mesh_whole db1 1
expect 'with its data' [ "$(admits 10.0.11.1,10.0.12.1 'SELECT n FROM kept')" = 7 ]
exit "$failed"
