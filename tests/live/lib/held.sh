# shellcheck shell=bash disable=SC2154 # $work, $prefix: lib.sh
# held.sh: what an orderly stop of PostgreSQL would wait for. To be sourced after lib.sh.
#
#     held_options              prints options for pgmesh init, one a line
#     held_prepare SERVER       once, on the first primary
#     hold_archive SERVER       its archive_command hangs
#     hold_subscriber SERVER    a subscriber answers, and confirms nothing
#     hold_session SERVER       a client is idle in a transaction that has written
#     hold_dump SERVER          a pg_dump is under way, and its reader slow
#     let_go                    ends them all

HELD=()
held_number=0

held_options() {
    printf '%s\n' --set pg.wal_level=logical --set 'pg_hba=host all all 10.77.0.0/16 trust' --set pg.archive_mode=on \
        --set "pg.archive_command=while test -e $work/held/hangs; do touch $work/held/hanging; sleep 0.1; done"
}
held_prepare() {
    install -d -o postgres "$work/held"
    sql "$1" 'CREATE ROLE subscriber LOGIN REPLICATION' && sql "$1" "CREATE TABLE filler AS SELECT repeat('x', 1000) AS x FROM generate_series(1, 20000)" app &&
        sql "$1" 'GRANT SELECT ON filler TO app; CREATE TABLE noted (x int); GRANT INSERT ON noted TO app' app
}
# A process group of its own, in the application's host.
held_by() { # command...
    setsid nsenter --net="/run/netns/$prefix-app" -- "$@" >/dev/null 2>&1 &
    HELD+=("$!")
    disown "$!"
}
held_active() { [ "$(sql "$1" "SELECT count(*) FROM pg_stat_activity WHERE $2")" -gt 0 ]; } # server, condition

hold_archive() {
    rm -f "$work/held/hanging"
    touch "$work/held/hangs"
    sql "$1" 'SELECT txid_current() IS NULL; SELECT pg_switch_wal()' >/dev/null && await 10 test -e "$work/held/hanging"
}
hold_subscriber() {
    local slot=held_$((held_number += 1))
    sql "$1" "SELECT pg_create_logical_replication_slot('$slot', 'test_decoding')" app >/dev/null || return 1
    held_by "$LIVE_BIN/live/mute" "host=${ADDRESS[$1]} user=subscriber dbname=app replication=database" "$slot"
    await 10 held_active "$1" "usename = 'subscriber' AND backend_type = 'walsender'"
}
hold_session() {
    held_by sh -c '{ echo "BEGIN; INSERT INTO noted VALUES (1);"; exec sleep 600; } | psql -Xq "$1"' sh \
        "host=${ADDRESS[$1]} user=app dbname=app application_name=held"
    await 10 held_active "$1" "application_name = 'held' AND state = 'idle in transaction'"
}
hold_dump() {
    held_by sh -c '"$1" -t filler "$2" | sleep 600' sh "$PG_BIN/pg_dump" "host=${ADDRESS[$1]} user=app dbname=app"
    await 10 held_active "$1" "application_name = 'pg_dump' AND wait_event = 'ClientWrite'"
}
let_go() {
    local pid
    for pid in "${HELD[@]}"; do kill -KILL -- "-$pid" 2>/dev/null || :; done
    HELD=()
    rm -f "$work/held/hangs"
}
