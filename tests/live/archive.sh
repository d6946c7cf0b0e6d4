# shellcheck shell=bash disable=SC2154 # $archive: the test's folder
# archive.sh: WAL that goes into an archive. To be sourced after lib.sh.

# Completes a segment of that database, which has something in it, and prints its name.
segment() { sql "$1" 'SELECT txid_current() IS NULL; SELECT pg_walfile_name(pg_switch_wal())' | tail -n 1; }

# Has the second one, a standby, replayed the last checkpoint of the first?
has_checkpoint() { [ "$(sql "$2" "SELECT pg_last_wal_replay_lsn() > '$(sql "$1" 'SELECT checkpoint_lsn FROM pg_control_checkpoint()')'")" = t ]; }

# Is every timeline's history in the folder $archive? A restore to the latest one stops at the first that is missing.
histories() {
    local i
    for i in $(seq 2 "$(sql "$(primary)" 'SELECT timeline_id FROM pg_control_checkpoint()')"); do
        [ -e "$archive/$(printf %08X.history "$i")" ] || return 1
    done
}

write_segments() { # primary, number: both servers then remove what they can
    local i standby
    standby=$(other_than "$1")
    for i in $(seq "$2"); do segment "$1" >/dev/null; done
    await 30 is_caught_up "$standby" "$(sql "$1" 'SELECT pg_current_wal_lsn()')" >/dev/null &&
        sql "$1" CHECKPOINT && await 20 has_checkpoint "$1" "$standby" >/dev/null && sql "$standby" CHECKPOINT
}
is_caught_up() { [ "$(sql "$1" "SELECT pg_last_wal_replay_lsn() >= '$2'")" = t ]; } # standby, position
crash_with_backlog() { # primary: sets `backlog`
    mapfile -t backlog < <(find "$work/$1/data/pg_wal/archive_status" -name '*.ready' -printf '%f\n' | sed 's/.ready$//' | sort)
    in_net "$1" iptables -A OUTPUT -p tcp --sport 5432 -j DROP
    sql "$1" 'SET synchronous_commit = local; CREATE TABLE unconfirmed ()'
    crash "$1"
    heal "$1"
}
have_backlog() { # directories
    local file
    for file in "${backlog[@]}"; do [ -n "$(find "$@" -name "$file" -o -name "$file.kept")" ] || return 1; done
}
