#!/usr/bin/env bash
# pgmesh init --bootstrap restore with what it cannot be done with: each is named in a sentence, and nothing has changed. Once the cause is
# mended it is done, without a start of the member.
# LIMIT: 300
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../archive.sh"
live_begin restore_refused
member db1 database fra
archive=$work/archive
backup=$work/backup
mkdir -p "$archive" "$backup"
chown postgres: "$archive" "$backup"
with_archive=(--durability async --set 'pg_hba=local replication postgres peer' --set pg.archive_mode=on
    --set "pg.archive_command=test ! -e $archive/%f && cp %p $archive/%f.part && mv $archive/%f.part $archive/%f")
now() { date -u '+%F %T.%6N+00'; }

# ---- a database with an archive, a backup, and something after it

live_cluster "${with_archive[@]}" --set initdb_options=--wal-segsize=16
before=$(now)
sql db1 'INSERT INTO ledger VALUES (1)' app
await 5 eval '[ "$(date +%s)" -gt "$(date -d "$before" +%s)" ]' || : # the backup tells when it began in whole seconds, here and below
must 'a base backup is made' as_postgres "$PG_BIN/pg_basebackup" -h "$work/db1" -U postgres -D "$backup/base" -c fast -X none
made=$(date +%s)
await 5 eval '[ "$(date +%s)" -gt "$made" ]' || :
sql db1 'INSERT INTO ledger VALUES (2)' app
first=$(segment db1)
sql db1 'INSERT INTO ledger VALUES (3)' app
moment=$(now)
sql db1 'DELETE FROM ledger' app
last=$(segment db1)
must 'all of it is archived' await 30 test -e "$archive/$last"
install -d -o postgres "$work/space"
sql db1 "CREATE TABLESPACE away LOCATION '$work/space'"
sql db1 'CREATE TABLE newer TABLESPACE away AS SELECT 1 AS x' app
must 'a base backup with a tablespace is made' as_postgres "$PG_BIN/pg_basebackup" -h "$work/db1" -U postgres -D "$backup/spaced" -T "$work/space=$backup/space" -c fast -X stream

# ---- what cannot be

restores() { # options of init
    rm -rf "$work/mesh.tried"
    "$LIVE_BIN/pgmesh" init --open-root-key --cluster live --out "$work/mesh.tried" --member "$(spec_of db1)" --bootstrap restore "$@" >"$work/log/init.txt" 2>&1
}
refused() { # sentence, options
    if restores "${@:2}" || ! grep -qF -- "$1" "$work/log/init.txt"; then sed 's/^/# /' "$work/log/init.txt"; return 1; fi
}
expect 'a time without its zone is refused at once' refused 'has no time zone' --from "$backup/base" --to '2026-11-21 18:04:00'
expect 'so is one to come' refused 'is in the future' --from "$backup/base" --to "$(date -u -d '+1 hour' '+%F %T+00')"
expect 'so is a restore without a time' refused '--bootstrap restore requires --to' --from "$backup/base"
expect 'so is one without a backup' refused '--bootstrap restore requires --from' --to latest

contents() { (cd "$work/db1" && find data -type f -printf '%p %s %T@\n' | sort); }
unchanged() { diff <(echo "$had") <(contents) | sed 's/^/# /'; [ "$(contents)" = "$had" ]; }
tried() { # sentence, options of init: what the member says of them
    if ! restores "${@:2}"; then sed 's/^/# /' "$work/log/init.txt"; return 1; fi
    mv "$work/mesh.tried" "$work/mesh"
    start db1
    local good=0
    await 40 says "$1" || { good=1; field db1 '.server.detail' | sed 's/^/# /'; }
    stop db1
    rm -rf "$work/mesh"
    [ "$good" = 0 ] && [ -z "$(find "$work/db1" -name 'data?*')" ]
}
says() { status db1 | grep -qF -- "$1"; }
must 'the database can be stopped' stop db1
mv "$work/mesh" "$work/mesh.before"
had=$(contents)
from=(--from "$backup/base" --set "pg.restore_command=cp $archive/%f %p")
spaced() { find "$work/space"* -type f -exec md5sum {} + | sed "s|$work/space[^/]*||" | sort | md5sum; }
spaced_before=$(spaced)
expect 'a tablespace that the replay would make again, where the old data have it' tried 'is newer than the backup' "${from[@]}" --to "$moment"
mv "$work/space" "$work/space.before"
install -d -o postgres "$work/space"
expect 'a time before the backup' tried 'the base backup is newer than' "${from[@]}" --to "$before"
expect 'a time that the archive does not reach' tried 'the archive does not reach' "${from[@]}" --to "$(now)"
mv "$work/db1/data" "$work/away"
install -d -o postgres "$work/space/PG_older" # another server's
expect 'the same on a new host' tried 'the archive does not reach' "${from[@]}" --to "$(now)"
expect 'what the replay has made of a tablespace is gone, and nothing else' [ "$(ls "$work/space")" = PG_older ]
rmdir "$work/space/PG_older"
mv "$work/away" "$work/db1/data"
expect 'no way to the archive' tried 'set pg.restore_command' --from "$backup/base" --to "$moment"
must 'there is another database system' logged initdb.txt as_postgres "$PG_BIN/initdb" -N -D "$backup/other"
expect 'an archive of another system' tried "belong to different database systems" --from "$backup/base" --to "$moment" \
    --set "pg.restore_command=case %f in *.history) false ;; *) cp $backup/other/pg_wal/000000010000000000000001 %p ;; esac"
expect 'a folder that is no backup' tried 'did not put a base backup into' --from "$work/log" --to latest
backed_up() { (cd "$backup" && find . -type f -exec md5sum {} + | sort | md5sum); }
kept=$(backed_up)
expect 'a tablespace that would be written over' tried 'which is in use' --from "$backup/spaced" --set "pg.restore_command=cp $archive/%f %p" --to latest
expect 'the backup is as it was' [ "$(backed_up)" = "$kept" ]
expect 'a command that fails' tried 'restore_from exited with status 3: there is no such backup' --from 'echo there is no such backup; exit 3' --to latest
expect 'nothing has changed for the data' unchanged
running() { as_postgres "$PG_BIN/pg_ctl" -s -w -D "$work/db1/data" -l "$work/db1/other.log" -o "-c hba_file=$work/db1/data/pg_hba.conf -c listen_addresses= -c unix_socket_directories=$work/db1" "$1"; }
must 'another service runs PostgreSQL on the directory' running start
expect 'it is left alone' tried 'is using the data directory' "${from[@]}" --to "$moment"
must 'it still runs' running stop

# ---- a cause that is mended

mv "$archive/$first" "$work/$first"
must 'a mesh is made' restores "${from[@]}" --to "$moment"
mv "$work/mesh.tried" "$work/mesh"
start db1
expect 'a segment that is missing' await 40 says 'the archive does not reach'
mv "$work/$first" "$archive/$first"
must 'when it is there again the restore goes on by itself' await 90 whole 0
expect 'what was there at that time is there, and nothing else' [ "$(sql db1 'SELECT count(*), max(id) FROM ledger' app)" = '3|3' ]
expect 'what was there before is kept' [ -s "$work/db1/data.old/PG_VERSION" ]
expect 'so is its tablespace' [ "$(spaced)" = "$spaced_before" ]
exit "$failed"
