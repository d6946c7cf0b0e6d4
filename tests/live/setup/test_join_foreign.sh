#!/usr/bin/env bash
# "pgmesh join" refuses a host on which Debian's own cluster has the data directory, and works once that holds a copy of the
# primary. If the data is exchanged later, the status says so.
# LIMIT: 240
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../migrate.sh"
live_begin join_foreign
host db1 database fra 10.0.1.1
host db2 database ams 10.0.2.1
host wit1 witness lux 10.0.3.1
hosts_make
data=/var/lib/postgresql/15/main

for name in db1 db2; do
    must "Debian's cluster is created on $name" logged create.txt at "$name" pg_createcluster 15 main -- -N </dev/null
    at "$name" tar -C "${data%/*}" -c main >"$work/$name.tar"
    at "$name" pg_ctlcluster 15 main start
done
logged init.txt at db1 pgmesh init --adopt --start --open-root-key --set lease=2s --cluster orders --out orders \
    --member db1,database,fra,10.0.1.1 --member db2,database,ams,10.0.2.1 --member wit1,witness,lux,10.0.3.1 </dev/null &
must 'init prints a token' await 30 grep -qs pgmesh-join-1 "$work/log/init.txt"
token=$(grep -om1 'pgmesh-join-1[^ ]*' "$work/log/init.txt")
must 'the witness joins' logged said.txt at wit1 pgmesh join "$token"

must 'the standby is refused' not logged said.txt at db2 pgmesh join "$token"
expect 'with the cause' said "\"$data\" belongs to another cluster"
expect 'nothing is installed or left behind' at db2 test ! -e /etc/pgmesh/db2 -a ! -e db2
at db1 tar -C orders -c db2 | at db2 tar -x
expect 'installing its directory by hand is refused too' not logged said.txt at db2 pgmesh-member add db2 --start
expect 'with the same cause' said 'belongs to another cluster'
at db2 rm -r db2
must 'the remedy works' at db2 pg_dropcluster --stop 15 main

put_data() { at db2 sh -c "rm -rf $data && install -d -o postgres ${data%/*} && tar -C ${data%/*} -x" <"$work/$1.tar"; }
put_data db1
must 'the same command accepts a copy of the primary' logged said.txt at db2 pgmesh join "$token"
must 'the standby comes up' await 90 mesh_whole db1 1

at db2 systemctl stop pgmesh-node@db2
put_data db2
at db2 systemctl start pgmesh-node@db2
expect 'the status names foreign data' await 30 says 'db2: its data directory belongs to another cluster' at db1 pgmesh status
