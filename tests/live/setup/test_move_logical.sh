#!/usr/bin/env bash
# docs/runbooks/move-logical.md as it stands, under writes and with a failover of the new cluster in the middle.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../lib/follow.sh"
. "$LIVE_ROOT/tests/lib/blocks.sh"
live_begin move_logical
page=$LIVE_ROOT/docs/runbooks/move-logical.md
expect 'this test runs every block of the page' blocks_run "$page" "$0"
member db1 database fra
member db2 database ams
member wit1 witness lux
follow_network old
must 'the source runs' source_create old 'wal_level = logical'
sql old 'ALTER ROLE app SUPERUSER; CREATE TABLE orders (id serial PRIMARY KEY); INSERT INTO orders DEFAULT VALUES' app
sql old 'CREATE UNLOGGED TABLE "Cart" AS SELECT 7; CREATE TABLE t (id int GENERATED ALWAYS AS IDENTITY); ALTER TABLE t ALTER id RESTART 50' app
live_init
start_all
must 'an ordinary cluster runs' await 90 whole 1
sql db1 'CREATE ROLE app LOGIN SUPERUSER' && sql db1 'CREATE DATABASE app OWNER app'

step() { # block
    block "$page" "$1" >"$work/log/$1.sh"
    must "the block $1 succeeds" logged "$1.txt" in_net wit1 env "PATH=$PG_BIN:$PATH" "SOURCE=host=${ADDRESS[old]} user=app dbname=app" \
        "TARGET=host=${ADDRESS[db1]},${ADDRESS[db2]} user=app dbname=app target_session_attrs=read-write" \
        timeout 100 bash -euo pipefail "$work/log/$1.sh"
}
write_to_source() {
    local MEMBERS=(old)
    writer_start wit1
}
write_to_source
step subscribe
step copied
must 'the cluster has settled' await 60 settled 1
crash db1
must 'it fails over' await 60 primary_is db2
start db1
must 'and is whole again' await 90 whole 1
sql old 'INSERT INTO orders DEFAULT VALUES' app
must 'the application stops' writers_stop
step finish
expect 'every acknowledged row has arrived, and none twice' nothing_lost db2
expect 'sequences continue' [ "$(sql db2 'INSERT INTO orders DEFAULT VALUES RETURNING id' app)" = 3 ]
expect 'also one that was restarted' [ "$(sql db2 'INSERT INTO t DEFAULT VALUES RETURNING id' app)" = 50 ]
expect 'unlogged tables have their rows' [ "$(sql db2 'TABLE "Cart"' app)" = 7 ]
expect 'no slot is left on the source' [ "$(sql old 'SELECT count(*) FROM pg_replication_slots')" = 0 ]
exit "$failed"
