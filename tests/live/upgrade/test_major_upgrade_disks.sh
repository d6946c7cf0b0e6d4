#!/usr/bin/env bash
# LONG
# LIMIT: 600
# A major upgrade of data as people have them: in a mount point, with WAL and a tablespace on other disks, a library, and no
# postgresql.conf in the data directory, as Debian's clusters are adopted. The primary's agent dies while pg_upgrade runs; then the files
# are linked; a standby has the way back. db1 runs as the packages have it: without privileges, in a mount namespace of its own, while
# root types the commands outside of it.
. "$(dirname "$0")/../lib.sh"
live_begin major_upgrade_disks
if ! side_by_side; then
    printf 'ok major_upgrade_disks # SKIP %s\n' "$SKIP"
    exit 0
fi
old=$PG_OLD new=$PG_NEW
library='pg.shared_preload_libraries=$libdir/pg_stat_statements' # not for a shell
member db1 database fra "$library,wal_dir=$work/db1/wal"
member db2 database ams "$library,wal_dir=$work/db2/wal"
member wit1 witness lux
member app observer -
space=$work/space
mkdir -p "$space" "$work/db1-space/fast" "$work/db2-space/fast"
on_host() { # as in lib.sh, and $space is another disk on each host
    local name=$1
    shift
    exec setsid sh -c '[ -z "$1" ] || { mkdir "$1" 2>/dev/null; echo 0 >"$1/cgroup.procs"; } || exit 1; ns=$2 own=$3 at=$4; shift 4
        exec nsenter --net="$ns" -- unshare --mount --propagation slave sh -c '\''[ ! -d "$1" ] || mount --bind "$1" "$2"; shift 2; exec "$@"'\'' sh "$own" "$at" "$@"' \
        sh "${cgroup:+$cgroup/$name}" "/run/netns/$prefix-$name" "$work/$name-space" "$space" "$@"
}
mkdir -p "$work/db1/data"
mount -t tmpfs -o size=900m,mode=700 none "$work/db1/data"
chown -R postgres: "$work"/db*-space "$work/db1/data"
live_network
live_init
conf=$work/mesh/db1/node.conf
chmod 755 "$work/mesh"
chgrp -R postgres "$work/mesh/db1"
chmod g+rX "$work/mesh/db1" "$conf" "$work/mesh/db1/cluster"
chown -R postgres: "$work/mesh/db1"/{member.key,pg.pass,state}
for_others pgmesh-node >/dev/null && for_others pgmesh-guard >/dev/null
PROGRAMS[db1]=$work/bin
HOST_ENV[db1]='setpriv --reuid=postgres --regid=postgres --init-groups'
start_all
must 'a cluster comes up from nothing' await 90 whole 1
must 'the application makes its table' make_ledger "$(primary)"
begin_with_db1 1
sql db1 "CREATE TABLESPACE fast LOCATION '$space/fast'"
sql db1 'CREATE TABLE far TABLESPACE fast AS SELECT generate_series(1, 1000) x' app
rm "$work/db1/data/postgresql.conf" "$work/db2/data/postgresql.conf"
must 'an application writes' writer_start

upgrade() { # log, host, options: typed there
    local way_in=on_host
    [ "$2" != db1 ] || way_in=in_net
    ("$way_in" "$2" "$LIVE_BIN/pgmesh" upgrade --node "$work/mesh/$2/node.conf" --config "$work/mesh/operator/pgmesh.conf" \
        --control "$work/mesh/$2/state/control.sock" "${@:3}") >"$work/log/upgrade-$1.txt" 2>&1
}
says() { grep -qF -- "$2" "$work/log/upgrade-$1.txt"; } # log, words
busy() { [ "$(field db1 '.members[] | select(.name == "db1") | .postgres')" = busy ]; }
# pg_upgrade starts its servers with -b. This one runs for only a moment, which the growing pauses of `await` could miss.
await_its_server() { # process of the command
    local pid
    for _ in {1..10000}; do
        read -r pid <"$work/db1/data/postmaster.pid" && grep -qzx -- -b "/proc/$pid/cmdline" && return
        kill -0 "$1" || break
        sleep 0.02
    done
    return 1
} 2>/dev/null
versions_in() { (cd "$work/$1-space/fast" && find . -name 'PG_*' -prune | sed 's/.*PG_\([0-9]*\)_.*/\1/' | sort -u | xargs); } # name
all_run() { # major version
    local name
    for name in db1 db2; do [ "$(sql "$name" 'SHOW server_version_num' 2>/dev/null | sed 's/....$//')" = "$1" ] || return 1; done
}

# ---- root checks a member whose key belongs to postgres ------------------------------------------------------------------

expect 'pgmesh-node --check works for root' logged check.txt in_net db1 "$LIVE_BIN/pgmesh-node" --config "$conf" --check
expect 'so does config check' logged config.txt in_net db1 "$LIVE_BIN/pgmesh" config check "$conf"
logged doctor.txt in_net db1 "$LIVE_BIN/pgmesh" doctor --config "$conf" || :
expect 'doctor finds that it would start again' grep -q 'can be restarted with' "$work/log/doctor.txt"

# ---- the agent dies while a server of pg_upgrade has the data ------------------------------------------------------------

upgrade killed db1 --to "$new" --root-key "$work/mesh/root.key" &
asked=$!
must 'pg_upgrade has started the present data' await_its_server "$asked"
kill_agent db1
must 'all serve again' await 90 whole 1
kill "$asked" 2>/dev/null || :
wait "$asked" 2>/dev/null || :
expect 'with the version of before' all_run "$old"
expect 'what was made is gone' await 20 [ ! -e "$work/db1/data/pgsql_tmp.pgmesh.new" ]
expect '... from the tablespace, too' await 20 eval '[ "$(versions_in db1)" = "$old" ]'

# ---- linked ------------------------------------------------------------------------------------------------------------

begin_with_db1 1
old_timeline=$(sql db1 'SELECT left(pg_walfile_name(pg_current_wal_lsn()), 8)')
upgrade linked db1 --to "$new" --link --root-key "$work/mesh/root.key" &
asked=$!
must 'the next one is under way' await 90 busy
expect 'somebody else may not look meanwhile' not upgrade other db1 --to "$new" --dry-run
expect '... and is told why' says other 'an upgrade or a restore is in progress'
must 'it is upgraded' wait "$asked"
must 'the standby is copied' await 180 whole 1
expect "all run PostgreSQL $new" all_run "$new"
expect "root has left no file among the service's" [ -z "$(find "$work/mesh/db1/state" "$work/db1/data" -user root)" ]
expect 'postgres cannot read the root key' not as_postgres test -r "$work/mesh/root.key"
expect 'the tablespace is there' [ "$(sql db1 'SELECT count(*) FROM far' app)" = 1000 ]
must 'a switchover works' pgmesh_as db2 switchover --to db2 >/dev/null
must 'the former primary follows' await 60 whole 1
expect 'its files of before are gone' await 30 eval '[ ! -e "$work/db1/data/pgsql_tmp.pgmesh.old" ] && [ "$(versions_in db1)" = "$new" ]'
expect '... with their WAL' await 20 eval '[ "$(ls "$work/db1/wal")" = "$(basename "$(readlink "$work/db1/data/pg_wal")")" ]'
expect '... and those of now are not' [ "$(sql db1 'SELECT count(*) FROM far' app)" = 1000 ]
writers_stop || not_ok 'the writer ends'
expect 'every acknowledged row is there' nothing_lost "$(primary)"

# ---- back, by the data that the standby has kept -------------------------------------------------------------------------

old_rows=$(sql db2 "SELECT count(*), md5(string_agg(id || server || timeline, ',' ORDER BY id)) FROM ledger WHERE timeline <= '$old_timeline'" app)
old_space=$(readlink "$work"/db2/data.old/pg_tblspc/*)
old_space=$(echo "$work/db2-space${old_space#"$space"}/PG_${old}_"*)
mv "$old_space" "$work/db2-space/away"
expect 'there is no way back without the tablespace' not upgrade lacking db2 --back --dry-run
expect '... and it is told why' says lacking 'lacks a tablespace'
mv "$work/db2-space/away" "$old_space"
must 'it goes back' upgrade back db2 --back --root-key "$work/mesh/root.key" --confirm live
must "all run PostgreSQL $old again" await 180 eval 'whole 1 && all_run "$old"'
expect 'the tablespace is as it was' [ "$(sql db2 'SELECT count(*) FROM far' app)" = 1000 ]
expect 'every row from before the upgrade is there, and no other' [ "$(digest db2)" = "$old_rows" ]

# ---- a rewind spares the data that were set aside, whose WAL and tablespace lie within those in use ----------------------

list_kept() { on_host db2 find -L "$work"/db2/data.old*/pg_wal "$work"/db2/data.old*/pg_tblspc -type f -printf '%p %s\n' | sort; }
must 'all have settled' await 60 settled 1
kept=$(list_kept) before=$(copies db2)
must 'they have both' eval 'grep -q "/PG_${new}_" <<<"$kept" && grep -q /pg_wal/ <<<"$kept"'
in_net db2 iptables -A OUTPUT -p tcp --sport 5432 -j DROP
sql db2 'SET synchronous_commit = local; CREATE TABLE diverged ()'
crash db2
heal db2
must 'db1 takes over' await 30 primary_is db1
start db2
must 'db2 follows it' await 90 whole 1
expect 'it was rewound' grep -q ' rewound ' "$work/log/db2.log"
expect '... and not cloned' [ "$(copies db2)" = "$before" ]
expect 'the data that were set aside are unchanged' [ "$(list_kept)" = "$kept" ]
expect 'its own tablespace is complete' await 20 eval '[ "$(sql db2 "SELECT count(*) FROM far" app)" = 1000 ]'
