#!/usr/bin/env bash
# A tablespace inside of the data directory, against PostgreSQL's advice, at the same path on every host: copies and rewinds keep all of it.
# LIMIT: 240
. "$(dirname "$0")/../lib.sh"
live_begin inner_space
member db1 database fra
member db2 database ams
member wit1 witness lux
space=$work/space
mkdir -p "$space"
on_host() { # as in lib.sh, and $space is another disk on each host
    local name=$1
    shift
    exec setsid sh -c '[ -z "$1" ] || { mkdir "$1" 2>/dev/null; echo 0 >"$1/cgroup.procs"; } || exit 1; ns=$2 own=$3 at=$4; shift 4
        exec nsenter --net="$ns" -- unshare --mount --propagation slave sh -c '\''[ ! -d "$1" ] || mount --bind "$1" "$2"; shift 2; exec "$@"'\'' sh "$own" "$at" "$@"' \
        sh "${cgroup:+$cgroup/$name}" "/run/netns/$prefix-$name" "$work/$name-space" "$space" "$@"
}
live_network
live_init
for name in db1 db2; do
    install -d -o postgres "$work/$name-space"
    sed -i "s#^data_dir = .*#data_dir = $space/data#" "$work/mesh/$name/node.conf"
done
start_all
must 'a cluster comes up' await 90 whole 1
begin_with_db1 1

# The group may read, as initdb --allow-group-access makes it.
must 'db2 serves meanwhile' eval 'pgmesh_as wit1 switchover --to db2 >/dev/null'
must 'db1 follows it' await 60 settled 1
must 'db1 stops' stop db1
chmod -R g+rX "$work/db1-space/data"
start db1
must 'db1 is back' await 60 settled 1
must 'it serves again' eval 'pgmesh_as wit1 switchover --to db1 >/dev/null'
must 'db2 follows it' await 60 settled 1

(cd / && install -d -o postgres -m 700 "$work/db1-space/data/inner" "$work/db2-space/data/inner")
sql db1 "CREATE TABLESPACE inside LOCATION '$space/data/inner'" 2>"$work/log/tablespace.txt"
sql db1 "CREATE TABLE far TABLESPACE inside AS SELECT x, repeat('x', 100) AS t FROM generate_series(1, 20000) x"
sum() { sql "$1" 'SELECT count(*) || $$ $$ || sum(x) || $$ $$ || sum(length(t)) FROM far' 2>/dev/null; }
all=$(sum db1)
has_all() { [ "$(sum "$1")" = "$all" ]; }
must 'the standby has it' await 20 has_all db2

before=$(copies db2)
pgmesh_as db1 reinit db2 >/dev/null
must 'the standby is copied anew' await 60 copied_since db2 "$before"
expect 'the copy has all of it' await 20 has_all db2
tidy() { [ "$(ls "$work/db2-space")" = data ]; }
expect 'nothing is left beside it' await 30 tidy
expect 'the group may read the copy, too' [ "$(stat -c %a "$work/db2-space/data")" = 750 ]
expect 'the tablespace is where it was' test -d "$work/db2-space/data/inner"

# The primary is cut off, and writes what nobody else has.
is_in_set() { [ "$(field db1 '.joint == null and any(.sync.members[]; . == "db2")')" = true ]; }
must 'the copy is a synchronous standby' await 60 is_in_set
sql db1 CHECKPOINT
unplug db1
sql db1 "BEGIN; CREATE TABLE diverged AS SELECT repeat('x', 1000) FROM generate_series(1, 2000); SET LOCAL synchronous_commit = local; COMMIT" \
    >/dev/null 2>&1 || say 'the isolated primary refused the write (it was frozen already)'
must 'db2 takes over' await 30 primary_is db2
expect 'the new primary has all of it' has_all db2
heal db1
must 'db1 follows' await 60 is_standby db1
expect 'it was rewound' await 60 grep -q ' rewound ' "$work/log/db1.log"
expect 'it has all of it' await 20 has_all db1
exit "$failed"
