#!/usr/bin/env bash
# The new primary of a strict pair cannot read a file of root's. The former primary stays intact, names the file, and is
# rewound once that is gone. If only pg_rewind would need the file, it is cloned at once.
# LIMIT: 180
. "$(dirname "$0")/../lib.sh"
live_begin rewind_unreadable
member db1 database fra
member db2 database ams
member wit1 witness lux
live_cluster --durability strict --primary db1
begin_with_db1 1
add_secret() { echo secret | install -m 600 /dev/stdin "$1"; } # path
leads() { [ "$(sql "$1" 'SELECT pg_is_in_recovery()' 2>/dev/null)" = f ]; } # name
diverge() { # name
    in_net "$1" iptables -A OUTPUT -p tcp --sport 5432 -j DROP
    sql "$1" 'SET synchronous_commit = local; CREATE TABLE diverged ()'
    crash "$1"
    heal "$1"
}

before=$(copies db1)
add_secret "$work/db1/data/own.sql"
add_secret "$work/db2/data/dump.sql"
diverge db1
must 'db2 takes over' await 30 leads db2
start db1
must 'the status names the file' await 60 says 'db1: .*dump.sql.*Permission denied' pgmesh_as wit1 status
expect 'no rewind has failed on it' not grep -q rewind_failed "$work/log/db1.log"
rm "$work/db2/data/dump.sql"
must 'without that file db1 follows' await 90 settled 1
expect '... by a rewind' grep -q ' rewound ' "$work/log/db1.log"
expect '... and no clone' [ "$(copies db1)" = "$before" ]
expect "root's file on db1 was saved" grep -rqx secret "$work/db1/data.saved"

before=$(copies db2)
add_secret "$work/db1/data/pg_wal/notes"
diverge db2
must 'db1 takes over' await 30 leads db1
start db2
expect 'a file in pg_wal does not keep db2 out' await 60 copied_since db2 "$before"
expect 'its old data were not needed' [ ! -e "$work/db2/data.old" ]
expect 'every database holds the same rows' await 30 same_everywhere
