# shellcheck shell=bash disable=SC2154
# The faults of faults.txt in which PostgreSQL or the disk does not do as it was told.
# faults.sh explains the functions and sources this file.

waits_for_standbys() { [ -n "$(sql "$1" 'SHOW synchronous_standby_names' 2>/dev/null)" ]; }
begin_alter_system() {
    sql "$1" "ALTER SYSTEM SET synchronous_standby_names = ''" && sql "$1" 'SELECT pg_reload_conf()' >/dev/null
}
end_alter_system() { await 10 waits_for_standbys "$(primary)"; }

begin_void_reload_crash() {
    echo 'work_memm = 64MB' | tee -a "$work/$2/data/postgresql.conf" >>"$work/$3/data/postgresql.conf"
    crash_now "$1"
}
end_void_reload_crash() {
    sed -i '/^work_memm/d' "$work/$2/data/postgresql.conf" "$work/$3/data/postgresql.conf"
    start_again "$1"
}

begin_promoted_by_hand() { sql "$2" 'SELECT pg_promote(false)' >/dev/null; }
end_promoted_by_hand() { await 10 grep -q 'promoted_by_hand\|target state: rewind' "$work/log/$2.log"; }

has_wal_up_to() { [ "$(sql "$1" "SELECT pg_last_wal_receive_lsn() >= '$2'")" = t ]; } # name, position
begin_unreadable_wal_crash() {
    local segment offset
    pause_replay "$2" || return 1
    read -r segment offset < <(sql "$1" \
        "SELECT file_name || ' ' || file_offset FROM pg_walfile_name_offset(pg_current_wal_flush_lsn() + 50000)")
    sql "$1" 'CREATE TABLE filler AS SELECT generate_series(1, 20000); DROP TABLE filler' app || return 1
    await 10 has_wal_up_to "$2" "$(sql "$1" 'SELECT pg_current_wal_flush_lsn()')" || return 1
    printf 'damaged!' | dd of="$work/$2/data/pg_wal/$segment" bs=1 seek="$offset" conv=notrunc,nocreat status=none
    crash_now "$1"
}
end_unreadable_wal_crash() { resume_replay "$2"; start_again "$1"; }

# Unlike standby-rolled-back, the state directory is left as it is.
begin_volume_rolled_back() {
    crash "$2" || return 1
    rm -rf "$work/$2/snapshot"
    cp -a "$work/$2/data" "$work/$2/snapshot"
    start "$2"
    within 30 settled "$standbys" || :
    crash "$2" || return 1
    rm -rf "$work/$2/data"
    mv "$work/$2/snapshot" "$work/$2/data"
    start "$2"
}
end_volume_rolled_back() { await 30 is_standby "$2"; }

holds_catalog() { [ -e "$work/$1/locked" ]; }
begin_catalog_lock_crash() {
    rm -f "$work/$1/locked"
    in_background catalog-lock sql "$1" "BEGIN; LOCK TABLE pg_authid; SELECT pg_switch_wal();
        COPY (SELECT) TO '$work/$1/locked'; SELECT pg_sleep(30)" app
    await 10 holds_catalog "$1" || return 1
    await 5 acks_after "${WRITER_LOGS[0]}" "$(clock)" || : # The standbys have replayed the lock by then.
    crash_now "$1"
}
end_catalog_lock_crash() {
    until_over catalog-lock
    start_again "$1"
}
