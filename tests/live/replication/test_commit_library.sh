#!/usr/bin/env bash
# The commit library on plain PostgreSQL servers: however a waiting commit is interrupted, its client gets a true success or
# SQLSTATE 08007, and nobody sees the commit before the standby has it. It runs on PG_BIN's version and on 18, or on those that
# PGMESH_MAJORS lists.
# LIMIT: 240
# shellcheck disable=SC2016
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../lib/commit_library.sh"
live_begin commit_library
waiting="FROM pg_stat_activity WHERE wait_event = 'SyncRep'"
answer=$work/log/client.txt

server_start() { # name, options
    (
        [ -z "$cgroup" ] || { mkdir -p "$cgroup/servers" && echo 0 >"$cgroup/servers/cgroup.procs"; }
        as_postgres "$PG_BIN/pg_ctl" -s -w -t 120 -p "$PG_BIN/postgres" -D "$work/$1/data" -l "$work/$1/log" \
            -o "-h '' -k $work/$1 ${2:-}" start || { tail -n 3 "$work/$1/log"; exit 1; }
    )
}
primary_start() { server_start one "-c 'shared_preload_libraries=\$libdir/pgmesh_commit'"; }
server_stop() { as_postgres "$PG_BIN/pg_ctl" -s -w -t 60 -D "$work/$1/data" -m "$2" stop; } # name, mode
configure() { printf '%s\n' "${@:2}" >>"$work/$1/data/postgresql.conf"; }                  # name, lines
yields() { [ "$(sql one "$1" 2>/dev/null)" = "$2" ]; }                                      # query, result
require_standby() { # name, or nothing
    configure one "synchronous_standby_names = '$1'"
    sql one 'SELECT pg_reload_conf()' >/dev/null
    await 10 yields 'SHOW synchronous_standby_names' "$1"
}
make_servers() {
    rm -rf "${work:?}"/{one,two}
    install -d -o postgres "$work"/{one,two}
    as_postgres "$PG_BIN/initdb" -D "$work/one/data" -A trust -N --locale=C >/dev/null || return 1
    configure one 'max_prepared_transactions = 2' 'fsync = off' 'shared_buffers = 16MB' 'wal_sender_timeout = 0' \
        'autovacuum_naptime = 1'
    primary_start || return 1
    sql one "CREATE ROLE app LOGIN; CREATE TABLE t (id int PRIMARY KEY); GRANT ALL ON t TO app; CREATE TABLE churn (i int);
        CREATE PROCEDURE insert_two(n int) LANGUAGE plpgsql
            AS 'BEGIN INSERT INTO t VALUES (n); COMMIT; INSERT INTO t VALUES (n + 1); END'" || return 1
    as_postgres "$PG_BIN/pg_basebackup" -d "host=$work/one application_name=two" -D "$work/two/data" -c fast -N -R &&
        server_start two && require_standby two
}
stall_standby() {
    await 20 yields 'SELECT sync_state FROM pg_stat_replication' sync
    sender=$(sql one 'SELECT pid FROM pg_stat_replication')
    kill -STOP "$sender"
}
resume_standby() {
    kill -CONT "$sender"
    await 20 yields "SELECT count(*) $waiting" 0
}

# The client runs in the background, as ${user:-app}.
send() { # statements...
    local statement options=()
    for statement in "$@"; do options+=(-c "$statement"); done
    timeout 60 "$PG_BIN/psql" -XAt -v ON_ERROR_STOP=1 -v VERBOSITY=verbose -h "$work/one" -U "${user:-app}" postgres \
        "${options[@]}" >"$answer" 2>&1 &
    client=$!
}
is_queued() { await 20 yields "SELECT count(*) $waiting" 1; }
interrupt() { is_queued && sql one "SELECT pg_$1_backend(pid) $waiting" >/dev/null; } # cancel or terminate
fails_with() { ! wait "$client" && grep -q "$1" "$answer"; }                          # text
is_unknown() { fails_with 'FATAL:  08007'; }
succeeds() { wait "$client" && ! grep -q WARNING "$answer"; }
is_hidden() { yields "SELECT count(*) FROM t WHERE id = $1" 0; }
is_visible() { yields "SELECT count(*) FROM t WHERE id = $1" 1; }
is_refused() { send "$2" && fails_with "$1"; } # text, statement
is_gone() { [ ! -e "/proc/$1" ] || grep -q '^State:.Z' "/proc/$1/status"; } # pid

check_cancel() {
    stall_standby
    send 'INSERT INTO t VALUES (1)'
    interrupt cancel
    expect 'the client of a canceled commit gets 08007' is_unknown
    expect 'its row is hidden' is_hidden 1
    send "SET lock_timeout = '200ms'" 'INSERT INTO t VALUES (1) ON CONFLICT DO NOTHING'
    expect 'a retry waits for the row, instead of succeeding' fails_with 'lock timeout'
    expect 'the commit is logged as held' await 10 grep -q 'WARNING:  holding an interrupted commit' "$work/one/log"
    resume_standby
    expect 'the row appears when the standby has it' await 10 is_visible 1

    stall_standby
    send "SET pgmesh_commit.grace = '1min'" 'INSERT INTO t VALUES (2)' 'SELECT 1'
    interrupt cancel
    interrupt cancel
    resume_standby
    expect 'a commit that is canceled twice, and acknowledged in time, simply succeeds' succeeds

    stall_standby
    send "SET pgmesh_commit.grace = '1min'" BEGIN 'INSERT INTO t VALUES (3)' COMMIT
    interrupt terminate
    expect 'the client of a terminated session gets 08007' is_unknown
    expect 'its row is hidden too' is_hidden 3
    resume_standby

    stall_standby
    user=postgres send 'SET log_min_messages = fatal' 'SET client_min_messages = error' 'INSERT INTO t VALUES (4)'
    interrupt cancel
    expect 'it works where warnings are not logged' is_unknown
    resume_standby
}

check_other_commits() {
    stall_standby
    send BEGIN 'INSERT INTO t VALUES (5)' "PREPARE TRANSACTION 'x'"
    interrupt cancel
    expect 'a canceled PREPARE TRANSACTION gets 08007' is_unknown
    resume_standby
    stall_standby
    user=postgres send 'SET log_min_messages = log' "COMMIT PREPARED 'x'"
    interrupt cancel
    expect 'so does COMMIT PREPARED' is_unknown
    expect 'whose row is hidden' is_hidden 5
    resume_standby

    stall_standby
    send "SET statement_timeout = '2s'" 'CALL insert_two(6)'
    expect 'statement_timeout in the COMMIT of a procedure gets 08007' is_unknown
    expect 'and that row is hidden' is_hidden 6
    resume_standby
    await 10 yields "SELECT count(*) FROM pg_stat_activity WHERE usename = 'app'" 0
    expect 'the procedure ends after that commit' yields 'SELECT id FROM t WHERE id IN (6, 7)' 6
}

check_settings() {
    local level name id=10
    expect 'only a superuser can change always_wait' is_refused 'permission denied' 'SET pgmesh_commit.always_wait = off'
    sql one 'ALTER ROLE app SET pgmesh_commit.always_wait = on'
    for level in local off; do
        stall_standby
        send 'SET application_name = pgmesh' "SET synchronous_commit = $level" "INSERT INTO t VALUES ($((++id)))" \
            'SHOW synchronous_commit'
        expect "with always_wait, a commit waits despite synchronous_commit = $level" is_queued
        resume_standby
        expect 'and the session keeps its setting' eval 'succeeds && grep -qx "$level" "$answer"'
    done
    stall_standby
    sql one 'SET synchronous_commit = local; INSERT INTO churn SELECT generate_series(1, 1000)'
    expect 'autovacuum needs no standby' await 30 yields \
        "SELECT last_autoanalyze IS NOT NULL FROM pg_stat_user_tables WHERE relname = 'churn'" t
    resume_standby

    for name in synchronous_standby_names '"FSYNC"' full_page_writes restart_after_crash primary_conninfo restore_command; do
        user=postgres expect "ALTER SYSTEM SET $name is refused" is_refused 'managed by pgmesh' "ALTER SYSTEM SET $name = off"
    done
    expect 'ALTER SYSTEM RESET is allowed' sql one 'ALTER SYSTEM RESET fsync'
    user=postgres expect 'the list of libraries cannot name this one' \
        is_refused 'cannot list' "ALTER SYSTEM SET shared_preload_libraries = auto_explain, '\$libdir/pgmesh_commit'"
    expect 'other parameters can be set' sql one "ALTER SYSTEM SET work_mem = '5MB'"

    stall_standby
    send 'INSERT INTO t VALUES (20)'
    interrupt cancel
    is_unknown
    require_standby ''
    expect 'a held commit is released when no standby is required any more' await 10 is_visible 20
    require_standby two
    resume_standby
}

# The reader polls for the row, and reports it as soon as it sees it.
start_reader() { # id
    "$PG_BIN/psql" -XAt -h "$work/one" -U app postgres -c "DO 'BEGIN FOR i IN 1..100000000 LOOP
        IF EXISTS (SELECT FROM t WHERE id = $1) THEN RETURN; END IF; END LOOP; RAISE ''not seen''; END'" >/dev/null 2>&1 &
    reader=$!
    await 20 yields "SELECT count(*) FROM pg_stat_activity WHERE query LIKE 'DO %'" 1
}

check_shutdown() {
    local session postmaster
    server_stop two fast
    send 'INSERT INTO t VALUES (30)'
    is_queued
    session=$(sql one "SELECT pid $waiting")
    start_reader 30
    postmaster=$(postmaster_of one)
    kill -TERM "$postmaster" "$session"
    expect 'a session that is terminated during a smart shutdown gets 08007' is_unknown
    expect 'and keeps its commit hidden while another session works' never 3 is_gone "$reader"
    expect 'a fast shutdown needs no standby' server_stop one fast
    expect 'and the other session never saw the row' not wait "$reader"

    primary_start
    # The checkpointer tells the sessions that they have to wait, and has done so before it takes a request.
    sql one CHECKPOINT
    send 'INSERT INTO t VALUES (40)'
    is_queued
    start_reader 40
    kill_postmaster one
    expect 'when the postmaster is killed, a session that reads the waiting row reports nothing' not wait "$reader"
    expect 'nor does its writer' not wait "$client"
}

own_bin=$PG_BIN own_major=$(major_of "$PG_BIN")
for major in ${PGMESH_MAJORS:-$(printf '%s\n' "$own_major" 18 | uniq)}; do
    live_name="commit_library on $major" PG_BIN=$own_bin
    if [ "$major" != "$own_major" ] && ! PG_BIN=$("$LIVE_ROOT/tests/postgresql.sh" "$major"); then
        ok "# SKIP $PG_BIN"
        continue
    fi
    use_commit_library
    must 'a primary and a standby start' make_servers
    check_cancel
    check_other_commits
    check_settings
    check_shutdown
    cp "$work/one/log" "$work/log/postgresql-$major.log"
    expect "PostgreSQL never abandoned a wait" not grep -q 'wait for synchronous replication' "$work/one/log"
done
live_name=commit_library
