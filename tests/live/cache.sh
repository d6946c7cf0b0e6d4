# shellcheck shell=bash disable=SC2154 # The variables belong to lib.sh.
# cache.sh: examines and empties the kernel's cache of a server's tables. To be sourced after lib.sh.

table_file() { echo "$work/$1/data/$(sql "$1" "SELECT pg_relation_filepath('$2')" app)"; } # name, table in database app
cached_percent() { fincore --bytes --noheadings --output RES,SIZE "$1" | awk '{ print int(100 * $1 / $2) }'; } # file
evict() { # file...
    local file
    for file; do sync "$file" && dd if="$file" iflag=nocache count=0 status=none; done
}
warm_field() { field wit1 ".members[] | select(.name == \"$1\") | .$2"; } # name, field
has_replayed() { [ "$(sql "$1" "SELECT pg_last_wal_replay_lsn() >= '$2'")" = t ]; } # standby, LSN
write_out() { # primary, standby: afterward, both have all pages in their files
    sql "$1" CHECKPOINT && await 60 has_replayed "$2" "$(sql "$1" 'SELECT pg_current_wal_lsn()')" && sql "$2" CHECKPOINT
}
