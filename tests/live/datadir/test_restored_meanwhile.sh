#!/usr/bin/env bash
# An administrator empties a standby's directory and restores a backup into it, while its agent runs. A clone must not take the
# directory's place meanwhile, because the tool would write old files into it. An abandoned restore delays the clone only briefly.
. "$(dirname "$0")/../lib.sh"
live_begin restored_meanwhile
member db1 database fra
member db2 database ams
member wit1 witness lux
live_cluster --primary db1 --set lease=2s
begin_with_db1 1
data=$work/db2/data backup=$work/db1/backup

sql db1 'CREATE TABLE kept AS SELECT generate_series(1, 10) AS n' app
must 'a backup is taken' in_net db2 env "PGPASSFILE=$work/mesh/db2/pg.pass" "$PG_BIN/pg_basebackup" -Nw -c fast \
    -h "${ADDRESS[db1]}" -U pgmesh_replication -D "$backup"
chown -R postgres: "$backup"
sql db1 'INSERT INTO kept SELECT generate_series(11, 100)' app

empty_standby() {
    stop db2
    as_postgres find "$data" -mindepth 1 -delete
}
write_first_file() { as_postgres cp "$backup/PG_VERSION" "$data/"; }
is_held_back() { write_first_file && grep -q 'another program is writing to the data directory' "$work/log/db2.log"; }
has_all_rows() { [ "$(sql db2 'SELECT count(*) FROM kept' app 2>/dev/null)" = 100 ]; }

before=$(copies db2)
empty_standby
write_first_file
start db2
expect 'the clone waits while files arrive' await 20 is_held_back
as_postgres cp -a "$backup/." "$data/"
expect 'nothing was replaced meanwhile' [ "$(copies db2)" = "$before" ]
must 'the standby rejoins' await 90 whole 1
expect 'it has all rows' await 10 has_all_rows

before=$(copies db2)
empty_standby
write_first_file
start db2
expect 'after an abandoned restore it is cloned' await 45 copied_since db2 "$before"
