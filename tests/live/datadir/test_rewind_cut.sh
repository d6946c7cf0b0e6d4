#!/usr/bin/env bash
# LIMIT: 180
# A second failover interrupts pg_rewind before its first write. The former primary is rewound from the new one, and is not cloned.
. "$(dirname "$0")/../lib.sh"
live_begin rewind_cut
member db1 database fra
member db2 database ams
member db3 database lux
BIN_DIR[db1]=$work/slow/bin
mkdir -p "$work/slow/bin"
ln -s "$PG_BIN"/* "$work/slow/bin/"
rm "$work/slow/bin/pg_rewind"
# The first run hangs, as if it were reading WAL and listing files.
printf '#!/bin/sh\n! mkdir %s/db1/rewinds 2>/dev/null || sleep 600\nexec %s/pg_rewind "$@"\n' "$work" "$PG_BIN" >"$work/slow/bin/pg_rewind"
chmod 755 "$work/slow/bin/pg_rewind"
live_cluster
begin_with_db1 2
before=$(copies db1)
[ "$(major_of "$PG_BIN")" = 15 ] || expect 'a rewind may use the connections that applications cannot take' \
    [ "$(sql db1 "SELECT pg_has_role('pgmesh_rewind', 'pg_use_reserved_connections', 'USAGE')")" = t ]

# A log inside the data directory, a file that waits for the archive, a dump and root's notes exist only on this host.
add_own_files() { # text
    as_postgres sh -c 'cd "$1" && mkdir -p log && echo "$2" | tee log/audit.log >pg_wal/0000007F.partial &&
        touch pg_wal/archive_status/0000007F.partial.ready && mkdir -p dumps pg_dumps log/old &&
        { echo "$2" && seq 300000; } | tee pg_dumps/PG_16.sql log/old/first.log >dumps/app.sql' \
        sh "$work/db1/data" "$1"
    install -m 600 "$work/db1/data/log/audit.log" "$work/db1/data/dumps/notes"
}
has_saved() { [ "$(grep -rlx "$1" "$work/db1/data.saved" | sed 's|.*/||' | sort -u | wc -l)" = 6 ]; } # text
add_own_files before-rewind
sql db1 "ALTER SYSTEM SET work_mem = '7MB'"
unplug db1
sql db1 "SET synchronous_commit = local; INSERT INTO ledger VALUES (-1, 'db1', '')" app 2>/dev/null || :
must 'another database takes over' await 30 eval '[[ $(field db2 .primary) == db[23] ]]'
plug db1
must 'the rewind of db1 begins' await 60 test -e "$work/db1/rewinds"
now=$(primary) next=db2
[ "$now" != db2 ] || next=db3
confirms_alone() { [ "$(field "$now" 'select(.joint == null) | .sync.members | join(",")')" = "$next" ]; }
must 'the other standby confirms commits' await 30 confirms_alone
crash "$now"
must 'it takes over' await 60 primary_is "$next"
start "$now"
must 'db1 is a standby again' await 60 whole 2
expect 'it was rewound' grep -q ' rewound ' "$work/log/db1.log"
expect '... and not cloned' [ "$(copies db1)" = "$before" ]
expect 'its log, its unarchived WAL and the other files were saved' has_saved before-rewind
expect '... as was what ALTER SYSTEM had set' grep -rq 7MB "$work/db1/data.saved" --include postgresql.auto.conf
expect 'every database holds the same rows' await 30 same_everywhere

# These state files are from before there was a record. The first is left by a crash at the end of a rewind.
state=$work/mesh/db1/state
crash db1
echo "for $(cat "$state/hand.directory")" >"$state/hand.rewinding"
start db1
must 'db1 returns after a crash at the end of its rewind' await 60 settled 2
expect '... without a clone' [ "$(copies db1)" = "$before" ]
add_own_files before-clone
must 'db1 is re-cloned' pgmesh_as "$next" reinit db1
must '... and follows' await 60 copied_since db1 "$before"
expect 'these files were saved again' has_saved before-clone
before=$(copies db1)
crash db1
printf %s "$next" >"$state/hand.rewinding"
start db1
expect 'it is cloned if the rewind is not known to be complete' await 60 copied_since db1 "$before"

must 'db1 has settled' await 60 settled 2
before=$(copies db1)
add_own_files without-room
rm -r "$work/db1/data.saved"
touch "$work/db1/data.saved"
must 'db1 is re-cloned although its files cannot be saved' pgmesh_as "$next" reinit db1
must '... and follows again' await 60 copied_since db1 "$before"
expect '... and keeps the directory that has them' grep -qx without-room "$work/db1/data.old/log/audit.log"
