# shellcheck shell=bash disable=SC2154
# wal_damage.sh: damages WAL that a standby has received and not replayed.  To be sourced after lib.sh.

has_received() { [ "$(sql "$1" "SELECT pg_last_wal_receive_lsn() >= '$2'")" = t ]; } # name, position
is_paused() { [ "$(sql "$1" 'SELECT pg_get_wal_replay_pause_state()')" = paused ]; }  # name
pause_replay() { sql "$1" 'SELECT pg_wal_replay_pause()' >/dev/null && await 10 is_paused "$1"; } # name
flush_position() { sql "$1" 'SELECT pg_current_wal_flush_lsn()'; }                    # primary
locate_wal() { sql "$1" "SELECT file_name || ' ' || file_offset FROM pg_walfile_name_offset($2)"; } # primary, SQL
damage_wal() { # name, segment, offset
    printf 'damaged!' | dd of="$work/$1/data/pg_wal/$2" bs=1 seek="$3" conv=notrunc status=none
}
has_logged() { grep -q -- "$2" "$work/log/$1.log"; } # name, pattern
reset_wal() { # name
    rm -f "$work/$1/data/postmaster.pid"
    as_postgres "$PG_BIN/pg_resetwal" -f "$work/$1/data" >/dev/null
}
run_single() { # name, statement
    as_postgres "$PG_BIN/postgres" --single -D "$work/$1/data" -c synchronous_commit=local app <<<"$2" >>"$work/log/alone.txt" 2>&1
}
