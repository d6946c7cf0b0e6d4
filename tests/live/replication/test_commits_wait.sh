#!/usr/bin/env bash
# remote_apply, and replay stands still: no commit returns, though every standby streams. Everybody is told.
. "$(dirname "$0")/../lib.sh"
live_begin commits_wait
three_databases
live_cluster --set pg.synchronous_commit=remote_apply --set pg.max_connections=40
await 30 settled 2
writer_start app --every-ms 20
was=$(primary)
standbys=$(for name in db1 db2 db3; do [ "$name" = "$was" ] || echo "$name"; done)
tells() { { "$LIVE_BIN/pgmesh" "$1" --control "$work/mesh/$2/state/control.sock" || :; } | grep "$3" >/dev/null; }
all_tell() { tells status "$was" 'commits are blocked' && tells ready "$was" 'commits are blocked' && tells status wit1 'commits are blocked'; }

expect 'commits that are confirmed are not told of' never 3 not answers_without "$was" 'commits are blocked' status
for name in $standbys; do sql "$name" 'SELECT pg_wal_replay_pause()' >/dev/null; done
expect 'status and ready tell that commits wait, the witness too' await 15 all_tell
expect 'the cluster is not called healthy' [ "$(field "$was" '.healthy | tostring')" = false ]
for name in $standbys; do await 10 sql "$name" 'SELECT pg_wal_replay_resume()' >/dev/null; done
expect 'and that they do not any more' await 15 answers_without "$was" 'commits are blocked' status

# A backup tool that does not come any more, and a parameter that PostgreSQL takes over only when it is started.
sql "$was" "SELECT pg_create_physical_replication_slot('barman', true)" >/dev/null
sql "$was" 'ALTER SYSTEM SET max_wal_size = 32'
sql "$was" 'ALTER SYSTEM SET max_locks_per_transaction = 128'
sql "$was" 'SELECT pg_reload_conf()' >/dev/null
for _ in {1..10}; do sql "$was" 'SELECT pg_switch_wal()' >/dev/null; await 5 writes_flow; done
expect 'status tells of a slot that keeps WAL' await 20 tells status "$was" 'slot "barman" is retaining'
expect 'so does another member, in ready' await 10 tells ready wit1 "$was: a replication slot is retaining WAL"
expect 'and that a parameter waits for a restart' await 10 tells ready "$was" 'restarted to apply the new value of max_locks_per_transaction'
expect 'both are fields of JSON' eval 'status "$was" | jq -e ".server.slot.wal_bytes > 33554432 and .server.pending_restart and .server.restart_for == \"max_locks_per_transaction\"" >/dev/null'
sql "$was" "SELECT pg_drop_replication_slot('barman')" >/dev/null
expect 'a slot that was dropped is not told of' await 15 answers_without "$was" barman status

# Pools that take every connection there is, those that are reserved for superusers too.
# Refused clients try again, because other sessions come and go: the observer gives up its own after one late answer.
sql "$was" 'ALTER ROLE app SUPERUSER'
pool=()
for _ in $(seq 40); do
    (on_host app timeout 150 sh -c 'until psql -XAtq "$@"; do sleep 1; done' sh \
        "host=${ADDRESS[$was]} user=app dbname=app options='-c client_connection_check_interval=1s'" \
        -c 'SELECT pg_sleep(600)' </dev/null >/dev/null 2>&1) &
    pool+=($!)
    disown
done
expect 'status tells that connections run out' await 20 tells status "$was" 'almost all of max_connections is in use'
full() { ! sql "$was" 'SELECT 1' >/dev/null 2>&1; }
expect 'not even a superuser is let in' await 10 full
expect 'the primary stays' primary_is "$was"
crash "$(other_than "$was")"
# The cluster is not healthy meanwhile, because the agent's own logins are refused too.
has_sync_set() { status "$was" | jq -e ".joint == null and (.sync.members | length) == $1" >/dev/null; } # size
expect 'the sync set changes all the same' await 20 has_sync_set 1
start "$(other_than "$was")"
expect 'there and back' await 60 has_sync_set 2
expect 'all that without a free connection' await 3 full
kill "${pool[@]}" 2>/dev/null || :
await 20 not full
prove
