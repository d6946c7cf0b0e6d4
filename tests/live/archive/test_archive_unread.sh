#!/usr/bin/env bash
# A streamed archive is late while one of its slots has no reader, and only then.
# DEEP
. "$(dirname "$0")/../lib.sh"
live_begin archive_unread
member db1 database fra
member app observer -
live_cluster --durability async --set slots=archive,barman --set 'pg_hba=local replication postgres peer'

read_slot() { # name
    install -d -o postgres "$work/$1"
    on_host db1 setpriv --reuid=postgres --regid=postgres --init-groups "$PG_BIN/pg_receivewal" -h "$work/db1" --slot "$1" -D "$work/$1" \
        </dev/null >"$work/log/$1.txt" 2>&1 &
    disown
}

read_slot archive
expect 'a reader gets time to connect' never 30 says 'archiving is behind' pgmesh_as app status
expect 'then any member names the slot that has none' await 60 says 'archiving is behind: nothing reads replication slot "barman"' pgmesh_as app status
read_slot barman
expect 'a reader ends the warning' await 30 not says 'archiving is behind' pgmesh_as app status
exit "$failed"
