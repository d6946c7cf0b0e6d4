#!/usr/bin/env bash
# The containers' entry point, with member directories that stay mounted and contain vote files, as "pgmesh init" writes them by
# default. Two of three members lose their volumes while the third is down: no empty database may come up, by itself or by
# "pgmesh start", and every acknowledged row is there after the recovery. Before that, a cluster that is mounted as in compose.yaml
# starts by itself, but only once.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../migrate.sh"
live_begin lost_volumes
host db1 database fra 10.0.1.1
host db2 database ams 10.0.2.1
host wit1 witness lux 10.0.3.1
host app client - 10.0.9.1
hosts_make
# These hosts have no /member, and share the machine's cgroups.
sed "s|/member\b|$work/mounted/\$(hostname)|g; s|/sys/fs/cgroup|/nonexistent|g" "$LIVE_ROOT/packaging/container/pgmesh-container" >"$work/bin/pgmesh-container"
chmod 755 "$work/bin/pgmesh-container"
key=(--key "$work/mounted/operator/operator.key")

up() { # name...
    local name
    for name in "$@"; do
        at "$name" env PGMESH_CONTAINER=1 pgmesh-container </dev/null >>"$work/log/$name.log" 2>&1 &
        disown
    done
}
lose_volumes() { at "$1" sh -c 'rm -rf /etc/pgmesh/* /var/lib/pgmesh/* /var/lib/postgresql/*'; } # name
shows() { jq -en "input | $2" >/dev/null 2>&1 < <(mesh_status "$1"); } # name, jq condition
waiting() { shows db1 "[.members[] | select(.start_id)] | length == $1"; }                        # number of members
has_data() { at db1 sh -c 'ls /var/lib/postgresql/*/orders*/PG_VERSION' >/dev/null 2>&1; }

create_directories() {
    logged init.txt env PGMESH_CONTAINER=1 "$LIVE_BIN/pgmesh" init --open-root-key --cluster orders --out "$work/mounted" \
        --lease-max 1500ms --set "bin_dir=$PG_BIN" --set 'pg_hba=host all app 10.0.0.0/8 trust' \
        --member db1,database,fra,10.0.1.1 --member db2,database,ams,10.0.2.1 --member wit1,witness,lux,10.0.3.1
}
lose_everything() {
    local name
    crash db1 db2 wit1
    for name in db1 db2 wit1; do lose_volumes "$name"; done
}

must 'the directories are created in a container' create_directories
for name in db1 db2 wit1; do
    at "$name" sh -ec 'mount --bind -o ro "$0" "$0"; mount --bind "$0/state" "$0/state"; mount -o remount,bind,rw "$0/state"' "$work/mounted/$name"
done
at db1 sh -ec 'mkdir drive; mount --bind -o ro "$0" drive' "$work/mounted/db1"
expect 'a read-only directory is not installed' not logged add.txt at db1 pgmesh-member add drive --start
expect 'because of its vote file' grep -q 'could not remove the vote file' "$work/log/add.txt"
expect 'and nothing is left of it' [ -z "$(at db1 find /etc/pgmesh /var/lib/pgmesh -mindepth 1)" ]
at db1 umount drive
up db1 db2 wit1
must 'with writable mounts of their vote files, the members start a cluster' await 90 mesh_whole db1 1
lose_everything
up db1 db2 wit1
must 'but wait when they have lost their volumes' await 30 waiting 3
expect 'and create no database' not has_data
lose_everything
for name in db1 db2 wit1; do at "$name" umount -R "$work/mounted/$name"; done
rm -r "$work/mounted"

must 'new directories are created' create_directories
for name in db1 db2 wit1; do mv "$work/log/$name.log" "$work/log/$name-before.log"; done
up db1 db2
must 'the status names the member that is missing' await 30 says 'The cluster waits for wit1, because' at db1 pgmesh status
up wit1
must 'three members wait for the first start' await 30 waiting 3
expect 'and the status says so' eval 'grep -q "pgmesh start" <(at db1 pgmesh status)'
expect 'without data' not has_data
must '"pgmesh start" is accepted' logged start.txt at db1 pgmesh start "${key[@]}"
must 'the cluster comes up in its first term' await 90 eval 'mesh_whole db1 1 && shows db1 ".term == 1"'
expect 'no member has logged an error' not grep -a ' error: ' "$work"/log/{db1,db2,wit1}.log
expect 'it is not started twice' refuses 'has already been started' at db1 pgmesh start "${key[@]}"
must 'the application makes its table' make_ledger db1
must 'and writes' writer_start app --every-ms 20
must 'for a while' await 20 eval '[ "$(grep -c ^ack "${WRITER_LOGS[0]}")" -gt 50 ]'

crash_now db1 db2 wit1
crash db1 db2 wit1
lose_volumes db1
lose_volumes wit1
up db1 wit1
must 'two members are back with empty volumes, and hear each other' await 30 waiting 2
expect 'they create no database' never 5 has_data
expect 'nor does "pgmesh start"' refuses 'db2 is not reachable' at db1 pgmesh start "${key[@]}" --timeout 1s
up db2
must 'the third tells them that the cluster has run' await 30 shows db1 '.system_id != null'
expect 'which makes their loss an error' await 10 grep -aq 'error: store-lost' "$work/log/db1.log"
expect '"pgmesh start" is still refused' refuses 'has already been started' at db1 pgmesh start "${key[@]}"
expect 'and there is still no new database' not has_data

recover() { logged recover.txt at db2 pgmesh recover --root-key "$work/mounted/root.key" --confirm orders --fenced ''; }
must 'the cluster is recovered from db2' await 30 recover
expect 'without an operator key, db1 and the witness vote again' await 20 shows db2 '[.members[] | select(.vote)] | length == 3'
must 'db1 clones its data' await 60 mesh_whole db2 1
must 'writes flow again' await 20 writes_flow
expect 'no temporary admin is left' eval 'logged operators.txt at db2 pgmesh operator list && ! grep root-key "$work/log/operators.txt" | grep -qv revoked'

must 'a failover is possible again' await 30 logged ready.txt at db2 pgmesh ready
crash db2
must 'the readmitted members elect db1' await 30 shows db1 '.primary == "db1"'
must 'which accepts writes' await 30 writes_flow
writers_stop
expect 'every acknowledged row is there, one primary at a time' nothing_lost db1
