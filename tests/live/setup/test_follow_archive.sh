#!/usr/bin/env bash
# A new cluster follows a base backup and a WAL archive. It never writes to that archive, and its cutover is not called proven.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../lib/follow.sh"
live_begin follow_archive
member db1 database fra
member db2 database ams
member wit1 witness lux
follow_network old
install -d -o postgres "$work/archive" "$work/new-archive" "$work/backup"
must 'a server with an archive runs' source_create old 'archive_mode = always' "archive_command = 'cp %p $work/archive/.%f && mv $work/archive/.%f $work/archive/%f'" \
    "archive_cleanup_command = 'touch $work/archive/cleaned'"
as_postgres "$PG_BIN/pg_basebackup" -N -c fast -h "$work/old" -D "$work/backup/base"

init_refuses() { # words, options...
    ! "$LIVE_BIN/pgmesh" init --open-root-key --cluster bad --out "$work/bad" --member "$(spec_of db1)" --bootstrap follow "${@:2}" >"$work/log/bad.txt" 2>&1 &&
        grep -qF -- "$1" "$work/log/bad.txt" && [ ! -e "$work/bad" ]
}
expect 'init wants a source' init_refuses 'requires --from'
expect 'a backup needs its archive' init_refuses 'no restore_command is set' --from "$work/backup/base"
expect 'a password is refused' init_refuses 'must not contain a password' --from "host=${ADDRESS[old]} password=x"
expect 'also in a URI' init_refuses 'must not contain a password' --from "postgresql://mover:x@${ADDRESS[old]}"
expect 'a malformed URI is refused' init_refuses 'is not a valid connection string' --from "postgresql://${ADDRESS[old]}?usr=r"
init_plain() { # source: without parameters and rules, which would have PostgreSQL asked anyway
    logged plain.txt "$LIVE_BIN/pgmesh" init --open-root-key --cluster plain --out "$work/plain" --bootstrap follow --from "$1" \
        --member "db1,database,fra,${ADDRESS[db1]},data=$work/backup/plain,socket_dir=$work/backup,bin_dir=$PG_BIN"
}
names_slip() { not "$@" && grep -qF 'invalid connection option "username"' "$work/log/plain.txt"; }
check_plain() { logged plain.txt "$@" "$LIVE_BIN/pgmesh" config check "$work/plain/db1/node.conf"; } # [in_net HOST]
expect 'so is an unknown keyword' names_slip init_plain username=r
must 'a correct source is accepted' init_plain 'user=r'
sed -i '/^follow_from/s/user=/username=/' "$work/plain/db1/node.conf"
expect 'config check finds the slip on another host' names_slip check_plain
expect "... and on the member's own" names_slip check_plain in_net db1
cp -a "$work/backup/base" "$work/backup/plain"
expect 'a server with data may have made its cutover, and passes' check_plain in_net db1
rm -r "$work/backup/plain"

live_init --bootstrap follow --from "$work/backup/base" --set "pg.restore_command=cp $work/archive/%f %p"
start_all
add_rows old 10
sql old 'SELECT pg_switch_wal()' >/dev/null
must 'both servers replay the archive' await 90 eval 'has_rows db1 10 && has_rows db2 10 && all_are archive'
expect "a cutover into the source's archive is refused" is_refused 'archive_command is still in effect' --allow-data-loss
for name in db1 db2; do
    echo "pg.archive_command = 'cp %p $work/new-archive/%f'" >>"$work/mesh/$name/node.conf"
    kill -HUP "$(guard_of "$name")"
done
must 'a new archive is accepted' await 60 status_says 'db1: restoring from the WAL archive; last transaction at'

add_rows old 5
source_stop old
must 'the last segment arrives' await 60 eval 'has_rows db1 15 && has_rows db2 15'
before=$(ls "$work/archive")
expect 'an archive proves nothing' is_refused 'data loss cannot be ruled out'
must 'the operator can accept that' await 30 cutover_says 0 'may be lost' --allow-data-loss
must 'the standby acknowledges commits' await 90 whole 1
expect 'it was not copied again' [ "$(copies db2)" = 0 ]
add_rows db1 1
expect 'all rows are on both' await 30 eval 'has_rows db1 16 && has_rows db2 16'
expect 'the new timeline goes to the new archive' await 60 test -f "$work/new-archive/00000011.history"
expect 'the old archive is untouched' [ "$(ls "$work/archive")" = "$before" ]
exit "$failed"
