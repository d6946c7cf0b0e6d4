#!/usr/bin/env bash
# A clone learns its size before it begins. A failed answer does not count as an empty database, and a refusal to answer
# does not prevent the clone.
. "$(dirname "$0")/../lib.sh"
live_begin copy_size
member db1 database fra
member db2 database ams
member wit1 witness lux
live_network
live_init
start db1 wit1
must 'db1 serves' await 60 primary_is db1
has_logged() { grep -q "$1" "$work/log/db2.log"; } # pattern

# Sparse files make the data larger than any disk, and a loop of links makes measuring it fail.
database=$work/db1/data/base/1
as_postgres truncate -s 10T "$database"/90000{0..9}
as_postgres ln -s loop "$database/loop"
before=$(checkpoints_requested db1)
start db2
must 'a failed answer is reported' await 30 has_logged 'could not determine the size of the data: .*loop'

as_postgres mkdir -p "$database/../pgsql_tmp/pgsql_tmp1.0.fileset"
as_postgres truncate -s 1T "$database/../pgsql_tmp/"{pgsql_tmp1.0.fileset/0.0,pgsql_tmp1.1}
rm "$database/loop"
must 'the next attempt finds the size, without temporary files' await 60 has_logged 'a clone needs 102400 GB'

sql db1 'REVOKE EXECUTE ON FUNCTION pg_tablespace_size(oid) FROM PUBLIC'
rm "$database/900009"
must 'it is also found without pg_tablespace_size()' await 60 has_logged 'a clone needs 92160 GB'
expect 'no clone has begun so far' [ "$(checkpoints_requested db1)" = "$before" ]

stop db2
rm "$database"/90000?
sql db1 'REVOKE EXECUTE ON FUNCTION pg_stat_file(text, boolean) FROM pgmesh_rewind'
start db2
expect 'a source that refuses to tell its size is cloned' await 90 whole 1
expect 'the log says that the space was not checked' has_logged clone_size_unknown
exit "$failed"
