#!/usr/bin/env bash
# Data directories as people have them: a tablespace, WAL on a disk of its own, a mount point, and files that belong to the host. A standby is
# copied anew, again and again, and each part stays where it was.
# LIMIT: 300
. "$(dirname "$0")/../lib.sh"
live_begin volumes
member db1 database fra
member db2 database ams
member wit1 witness lux
space=$work/space
mkdir -p "$space" "$work/db1/data" "$work/db2-space/fast" "$work/db1-space/fast" "$work/db2"
on_host() { # as in lib.sh, and $space is another disk on each host
    local name=$1
    shift
    exec setsid sh -c '[ -z "$1" ] || { mkdir "$1" 2>/dev/null; echo 0 >"$1/cgroup.procs"; } || exit 1; ns=$2 own=$3 at=$4; shift 4
        exec nsenter --net="$ns" -- unshare --mount --propagation slave sh -c '\''[ ! -d "$1" ] || mount --bind "$1" "$2"; shift 2; exec "$@"'\'' sh "$own" "$at" "$@"' \
        sh "${cgroup:+$cgroup/$name}" "/run/netns/$prefix-$name" "$work/$name-space" "$space" "$@"
}
# The first primary's directory is the root of a file system, with the folder that fsck wants.
mount -t tmpfs -o size=600m,mode=755 none "$work/db1/data"
install -d -m 700 "$work/db1/data/lost+found"
chown -R postgres: "$work"/db*-space
live_cluster
begin_with_db1 1
expect 'its data are in the mount point' mountpoint -q "$work/db1/data"

reinit() { # name
    local before
    before=$(copies "$1")
    # The order is refused until the witness has a link to a member that has just started.
    await 20 logged reinit.txt pgmesh_as wit1 reinit "$1" && await 60 copied_since "$1" "$before"
}
tidy() { [ ! -e "$work/$1/data.old.drop" ] && [ ! -e "$work/$1/data/pgsql_tmp.pgmesh.old" ]; }
rows() { [ "$(sql "$1" 'SELECT count(*) FROM far' 2>/dev/null)" = "$2" ]; }

sql db1 "CREATE TABLESPACE fast LOCATION '$space/fast'"
sql db1 'CREATE TABLE far TABLESPACE fast AS SELECT generate_series(1, 1000) x'
must 'the standby has the tablespace' await 20 rows db2 1000

# db2 gets a disk for its WAL, and files of its own.
must 'db2 stops' stop db2
mkdir "$work/db2/wal" && mv "$work/db2/data/pg_wal" "$work/db2/wal/now" && ln -s "$work/db2/wal/now" "$work/db2/data/pg_wal"
mkdir "$work/db2/data/conf.d"
echo "work_mem = 7MB" >"$work/db2/data/conf.d/own.conf"
printf "include_dir 'conf.d'\n" >>"$work/db2/data/postgresql.conf"
echo 'CN = db2' >"$work/db2/data/server.crt"
mkdir "$work/db2/logs" && ln -s "$work/db2/logs" "$work/db2/data/log"
install -d -o postgres "$work/db1/data/log" && touch "$work/db1/data/log/of-db1"
chown -R postgres: "$work/db2"
start db2
must 'db2 streams again' await 60 is_standby db2
for time in first second; do
    must "db2 is copied anew, the $time time" reinit db2
    expect "its WAL is on its own disk ($time)" eval '[ -L "$work/db2/data/pg_wal" ] && case $(readlink "$work/db2/data/pg_wal") in "$work/db2/wal/now/"*) ;; *) false ;; esac'
    expect "the tablespace is there ($time)" rows db2 1000
    expect "its files are its own ($time)" eval '[ "$(sql db2 "SHOW work_mem")" = 7MB ] && grep -qx "CN = db2" "$work/db2/data/server.crt"'
    expect "its logs are on their disk ($time)" [ "$(readlink "$work/db2/data/log")" = "$work/db2/logs" ]
    must "what was there before goes ($time)" await 30 tidy db2
    expect "one copy's WAL is left ($time)" eval '[ "$(ls "$work/db2/wal/now")" = "$(basename "$(readlink "$work/db2/data/pg_wal")")" ]'
    expect "and one copy's tablespace ($time)" eval '[ "$(ls "$work/db2-space/fast" | wc -l)" = 1 ]'
done

must 'db2 stops' stop db2
mv "$(readlink "$work/db2/data/pg_wal")" "$work/db2/wal/beside" && ln -sfn ../wal/beside "$work/db2/data/pg_wal"
start db2
must 'db2 streams again, its WAL behind a relative link' await 60 is_standby db2
must 'db2 is copied anew' reinit db2
expect 'its WAL is on its own disk' eval 'case $(readlink "$work/db2/data/pg_wal") in "$work/db2/wal/beside/"*) ;; *) false ;; esac'

# A tablespace whose disk is not there: seen before the primary is asked.
sql db1 "CREATE TABLESPACE second LOCATION '$space/second'" 2>/dev/null && not_ok 'there is no folder for it'
mkdir "$work/db1-space/second" "$work/db2-space/second" && chown postgres: "$work"/db*-space/second
sql db1 "CREATE TABLESPACE second LOCATION '$space/second'"
has_second() { [ "$(sql db2 "SELECT count(*) FROM pg_tablespace WHERE spcname = 'second'")" = 1 ]; }
must 'the standby has another one' await 20 has_second
must 'db2 stops' stop db2
rm -r "$work/db2-space/second" "$work/db2/data" && chown root: "$work/db2-space"
paid=$(checkpoints_requested db1)
start db2
expect 'the log names the folder' await 60 grep -q "goal_failed.*could not create directory \"$space/second\" for the clone: Permission denied" "$work/log/db2.log"
expect 'the primary has paid nothing' [ "$(checkpoints_requested db1)" = "$paid" ]
chown postgres: "$work/db2-space"
must 'it is copied once the folder can be made' await 70 is_standby db2

must 'both are well' await 30 settled 1
must 'db2 takes over' eval "pgmesh_as wit1 switchover --to db2 >/dev/null"
must 'db1 follows' await 60 settled 1
sql db2 'INSERT INTO far SELECT generate_series(1, 10)'
must 'db1 is copied anew, inside of its mount point' reinit db1
expect 'it has every row' await 20 rows db1 1010
must 'what was there before goes' await 30 tidy db1
expect 'nothing of ours is left there' eval '[ -z "$(find "$work/db1/data" -maxdepth 1 -name "pgsql_tmp*")" ] && [ -d "$work/db1/data/lost+found" ]'
expect 'its certificate is none of db2' not test -e "$work/db1/data/server.crt"
exit "$failed"
