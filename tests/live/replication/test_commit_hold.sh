#!/usr/bin/env bash
# The commit library in a strict cluster: it is loaded by default, held commits are no losses, the list-append history has no anomaly
# despite cancels, and a server whose library is wrong or missing starts without it and is named, also across a major upgrade.
# LIMIT: 400
# shellcheck disable=SC2016
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../lib/commit_library.sh"
live_begin commit_hold
side_by_side || PG_NEW=
major=$(major_of "$PG_BIN")
for name in db1 db2; do
    copy_postgresql "$PG_BIN" "$work/pg-$name/$major"
    BIN_DIR[$name]=$work/pg-$name/$major/bin
    member "$name" database "site-$name"
done
must 'the commit library builds' install_commit_library "$PG_BIN" "$work/pg-db1/$major"
library=$work/pg-db1/$major/lib/pgmesh_commit.so library2=$work/pg-db2/$major/lib/pgmesh_commit.so
cp "$library" "$library2"
member wit1 witness lux
member app observer -
live_cluster --durability strict --set pg.max_connections=20 --set pg.pgmesh_commit.always_wait=on
begin_with_db1 1

tells() { { pgmesh_as "$1" "$2" --output json 2>/dev/null || :; } | jq -e "$3" >/dev/null; } # member, command, condition
member_is() { tells wit1 status ".members[] | select(.name == \"$1\") | $2"; }               # member, condition
has_library() { member_is "$1" ".commit_library == \"$2\""; }                                # member, state
has_text() { tr -s ' \n' ' ' <"$work/log/$1" | grep -F -- "$2" >/dev/null; }                 # file, text
prints() { logged printed.txt pgmesh_as "$1" "$2" || :; has_text printed.txt "$3"; }         # member, command, text
doctor_says() { logged doctor.txt in_net wit1 "$LIVE_BIN/pgmesh" doctor --config "$work/mesh/wit1/node.conf" || :; has_text doctor.txt "$1"; }
yields() { [ "$(sql "$1" "$2" "${4:-}" 2>/dev/null)" = "$3" ]; } # member, query, result, [database]
restart_db2() { stop db2 && start db2 && await 60 settled 1; }

# ---- loading ----

expect 'a new primary and its clone load the library' await 20 eval 'has_library db1 loaded && has_library db2 loaded'
expect 'status makes the promise' await 10 prints wit1 status 'commits stay protected'
expect 'doctor is content' doctor_says 'every database server has loaded the commit library'
expect 'no configuration file lists it' not grep -q '^shared_preload_libraries.*pgmesh' "$work"/db?/data/*.conf

sql db2 'ALTER SYSTEM SET shared_preload_libraries = auto_explain'
sql db2 'SELECT pg_reload_conf()' >/dev/null
expect "a change of the owner's list needs a restart" await 20 member_is db2 .pending_restart
must 'db2 restarts' restart_db2
expect "the library follows the owner's list" yields db2 'SHOW shared_preload_libraries' 'auto_explain,$libdir/pgmesh_commit'
expect 'and no restart is pending any more' yields db2 'SELECT count(*) FROM pg_file_settings WHERE error IS NOT NULL' 0
sql db2 'ALTER SYSTEM RESET shared_preload_libraries'
sql db2 'SELECT pg_reload_conf()' >/dev/null
expect 'removing the list needs one again' await 20 member_is db2 .pending_restart

# ---- held commits take every connection ----

waiting="FROM pg_stat_activity WHERE wait_event = 'SyncRep' AND usename = 'app'"
hold_commit() { # id; false if the server has no connection left
    in_net app timeout 30 "$PG_BIN/psql" -X -v VERBOSITY=verbose "host=${ADDRESS[db1]} user=app dbname=app" \
        -c 'SET pgmesh_commit.grace = 0' -c 'SET synchronous_commit = off' -c "INSERT INTO ledger VALUES ($1, 'held', '')" \
        >"$work/log/client.txt" 2>&1 &
    await 20 eval "yields db1 \"SELECT count(*) \$waiting\" $1 || [ ! -e /proc/$! ]"
    sql db1 "SELECT pg_cancel_backend(pid) $waiting" >/dev/null
    ! wait $! && has_text client.txt 08007
}
term=$(term) held=0
unplug db2
while [ "$held" -lt 20 ] && hold_commit $((held + 1)); do held=$((held + 1)); done
expect "$held canceled commits fill max_connections" has_text client.txt 'connection slots are reserved'
expect 'they leave a connection for a rewind' await 5 yields db1 "SELECT count(*) < 20 - current_setting('superuser_reserved_connections')::int
    FROM pg_stat_activity WHERE backend_type = 'client backend'" t
expect 'their rows are hidden' yields db1 'SELECT count(*) FROM ledger' 0 app
expect 'they are counted as held, and not as at risk' await 20 member_is db1 \
    ".held_commits == $held and .cancelled_waits == 0 and (.commits_at_risk | not)"
agent=$(agent_of db1)
kill_agent db1
must 'a new agent takes over' await 20 has_other_agent db1 "$agent"
expect 'it needs no ordinary connection to release them' await 30 logged durability.txt pgmesh_as db1 durability sync
expect 'and their rows appear' await 20 yields db1 'SELECT count(*) FROM ledger' "$held" app
expect 'db1 has stayed the primary' eval '[ "$(term)" = "$term" ]'
heal db2
must 'db2 is back' await 60 settled 1
must 'the cluster is strict again' await 30 logged durability.txt pgmesh_as db1 durability strict

# ---- a failover under canceling clients ----

conninfo="host=${ADDRESS[db1]},${ADDRESS[db2]} user=app dbname=app target_session_attrs=read-write connect_timeout=2"
sql db1 'SET ROLE app; CREATE TABLE lists (k int PRIMARY KEY, v int[])' app
(on_host app "$LIVE_ROOT/tests/live/programs/list_append.py" run "$conninfo tcp_user_timeout=2000" "$work/log/history.json") &
clients=$!
await 30 yields db1 'SELECT count(*) > 3 FROM lists' t app
before=$(field db1 '.members[] | select(.name == "db1") | .held_commits')
in_net db2 iptables -A INPUT -p tcp --sport 5432 -j DROP
must 'a commit of the clients is held' await 60 eval 'sql db1 "SELECT pg_cancel_backend(pid) $waiting" >/dev/null
    member_is db1 ".held_commits > $before"'
crash db1
heal db2
must 'db2 is promoted' await 60 yields db2 'SELECT pg_is_in_recovery()' f
start db1
must 'db1 follows' await 90 settled 1
keys=$(sql db2 'SELECT count(*) FROM lists' app)
expect 'the clients continue' await 30 yields db2 "SELECT count(*) > $keys FROM lists" t app
kill -TERM "$clients"
wait "$clients"
expect 'the list-append history has no anomaly' logged check.txt in_net app "$LIVE_ROOT/tests/live/programs/list_append.py" check --held \
    "$conninfo" "$work/log/history.json"
cat "$work/log/check.txt"
expect 'why makes the promise for that term' tells wit1 why '.measured | .commits_held and (.cancelled_waits // 0) == 0'
expect 'in words too' prints wit1 why 'the previous primary had the commit library'

# ---- a library that does not load ----

move_to() { logged switchover.txt pgmesh_as wit1 switchover --to "$1" && await 60 settled 1; }
must 'db1 is the primary again' move_to db1
rm "$library2"
head -c 5000 "$library" >"$library2"
must 'db2 starts although its library is truncated' restart_db2
expect 'it reports that the library is missing' await 10 has_library db2 missing
expect 'and logs a warning' grep -qi 'warning.*commit_library_missing' "$work/log/db2.log"
expect 'doctor names it' doctor_says 'the commit library is not loaded on db2,'
must 'db2 becomes the primary' move_to db2
expect 'status makes no promise for its term' tells wit1 status '.commits_held == false'
must 'db1 takes over' move_to db1
expect 'neither does why' tells wit1 why '.measured | has("commits_held") | not'
expect 'status makes it for the new term' await 10 tells wit1 status .commits_held

# ---- a major upgrade ----

if [ -z "$PG_NEW" ]; then
    ok "a major upgrade # SKIP $SKIP"
    exit
fi
for name in db1 db2; do copy_postgresql "$work/pg/$PG_NEW/bin" "$work/pg-$name/$PG_NEW"; done
must 'the new version of the library builds' install_commit_library "$work/pg/$PG_NEW/bin" "$work/pg-db1/$PG_NEW"
upgrade() { # options
    (on_host db1 "$LIVE_BIN/pgmesh" upgrade --node "$work/mesh/db1/node.conf" --config "$work/mesh/operator/pgmesh.conf" \
        --control "$work/mesh/db1/state/control.sock" --to "$PG_NEW" "$@") >"$work/log/upgrade.txt" 2>&1
}
await 30 member_is db1 ".commit_library_installed == [$major, $PG_NEW]"
await 30 member_is db2 ".pg_installed == [$major, $PG_NEW]"
expect 'a dry run succeeds' upgrade --dry-run
expect 'and names the host that lacks the new library' has_text upgrade.txt "library for PostgreSQL $PG_NEW is not installed on db2 "
cp "$library" "$work/pg-db2/$PG_NEW/lib/"
must "the cluster is upgraded, although db2 has the old version's library" upgrade --root-key "$work/mesh/root.key"
must 'both servers run' await 90 whole 1
expect 'db1 has loaded the new library' yields db1 "SELECT version() ^@ 'PostgreSQL $PG_NEW' AND current_setting('pgmesh_commit.grace') = '500ms'" t
expect 'db2 has started without the wrong one' grep -q 'commit_library_missing.*version mismatch' "$work/log/db2.log"
