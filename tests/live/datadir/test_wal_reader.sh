#!/usr/bin/env bash
# LIMIT: 240
# The WAL reader agrees with PostgreSQL on WAL that each supported version wrote: of a busy primary that stops at any moment, after a
# record that a crash cut short, and with damage.
. "$(dirname "$0")/../lib.sh"
live_begin wal_reader
SUSPENSIONS=${SUSPENSIONS:-15}

query() { as_postgres "$bin/psql" -XAtq -v ON_ERROR_STOP=1 -h "$data" -c "$1" postgres; }
control() { as_postgres "$bin/pg_ctl" -s -D "$data" -l "$data/log" "$@"; }
start_server() { control -w -o "-c listen_addresses= -k $data -c shared_buffers=16MB -c wal_keep_size=1GB" start; }
signal_server() { # signal
    local postmaster
    postmaster=$(head -n 1 "$data/postmaster.pid")
    kill "-$1" "$postmaster" && pkill "-$1" -P "$postmaster"
}
find_end() { "$LIVE_BIN/live/wal_end" "$data" "$1"; } # position
is_whole() { [[ $(find_end "$1") = *whole ]]; }       # position
reads_past() { [ "$(query "SELECT '$(find_end "$1" | cut -d ' ' -f 1)' > '$2'::pg_lsn")" = t ]; } # from, position
# pg_waldump names the first position that it cannot read, which follows a page header if it begins a page.
agrees_with_waldump() { # position
    local ours theirs
    ours=$(find_end "$1" | sed 's|.*/||; s/ .*//')
    theirs=$("$bin/pg_waldump" -q -p "$data/pg_wal" -s "$1" 2>&1 | sed -n 's|.*invalid record length at [0-9A-F]*/\([0-9A-F]*\).*|\1|p')
    [ $((0x$theirs - 0x$ours)) -ge 0 ] && [ $((0x$theirs - 0x$ours)) -le 40 ]
}

is_always_whole() {
    local from found status=0
    from=$(query 'SELECT pg_current_wal_insert_lsn()')
    query CHECKPOINT
    as_postgres "$bin/pgbench" -n -c 16 -T 100 -h "$data" -f "$work/insert.sql" postgres >/dev/null 2>&1 &
    await 20 eval '[ "$(query "SELECT count(*) > 100 FROM t")" = t ]' || return 1
    for _ in $(seq "$SUSPENSIONS"); do
        signal_server STOP
        found=$(find_end "$from")
        # A process that was in the middle of a write finishes it before it stops.
        [[ $found = *whole ]] || await 1 is_whole "$from" || { say "$found" && status=1; }
        signal_server CONT
        from=${found% *}
    done
    query "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = 'pgbench'" >/dev/null
    wait "$!" || :
    return "$status"
}

check_version() {
    local record segment offset
    data=$work/data$1
    install -d -o postgres -m 700 "$data"
    must "$1: a server starts" eval 'as_postgres "$bin/initdb" -N --wal-segsize=1 -D "$data" >/dev/null && start_server'
    query 'CREATE TABLE t (a text)'
    expect "$1: a busy primary's WAL is whole wherever it stops" is_always_whole

    query 'SELECT pg_switch_wal()' >/dev/null
    query CHECKPOINT
    record=$(query 'SELECT pg_current_wal_insert_lsn()')
    segment=$(query "SELECT pg_walfile_name(pg_logical_emit_message(true, '', repeat('x', 1500000)))")
    control -m immediate stop
    rm "$data/pg_wal/$segment"
    expect "$1: a record that was cut short is no damage" is_whole "$record"
    must "$1: the server abandons that record" start_server
    expect "$1: the reader gets past it" reads_past "$record" "$(query "SELECT '$record'::pg_lsn + 500000")"

    record=$(query 'SELECT pg_current_wal_insert_lsn()')
    read -r segment offset < <(query "SELECT file_name || ' ' || file_offset FROM pg_walfile_name_offset('$record'::pg_lsn + 32)")
    query "INSERT INTO t SELECT repeat('x', 1000) FROM generate_series(1, 50)"
    control -m immediate stop
    expect "$1: it finds the end that pg_waldump finds" agrees_with_waldump "$record"
    printf 'damaged!' | dd of="$data/pg_wal/$segment" bs=1 seek="$offset" conv=notrunc status=none
    expect "$1: damage is found" not is_whole "$record"
    rm -r "$data"
}

echo "INSERT INTO t SELECT repeat('x', 60) FROM generate_series(1, 5)" >"$work/insert.sql"
finish() {
    local code=$?
    set +e
    [ ! -e "${data:-}/postmaster.pid" ] || { signal_server CONT && control -m immediate stop; }
    (exit "$code")
    live_end
}
trap finish EXIT
for version in 15 16 17 18; do
    if bin=$("$LIVE_ROOT/tests/postgresql.sh" "$version"); then
        check_version "$version"
    else
        say "skipped: $bin"
    fi
done
