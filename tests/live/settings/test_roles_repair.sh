#!/usr/bin/env bash
# A clean-up of accounts alters or drops pgmesh's roles. They are put back, the log says so, and a failover that comes
# first still ends in commits. A server that has missed a change of the passwords does not undo it.
# LIMIT: 260
. "$(dirname "$0")/../lib.sh"
live_begin roles_repair
member db1 database fra
member db2 database ams
member wit1 witness lux
live_cluster --durability strict --primary db1
begin_with_db1 1
writer_start wit1

logs() { grep -q "role_repaired.*$2" "$work/log/$1.log"; } # name, pattern
sql db1 'ALTER ROLE pgmesh_replication NOREPLICATION'
expect 'a right is put back while the standby still streams, and the log names it' \
    await 20 logs db1 'pgmesh_replication .*put back: REPLICATION$'
expect 'PostgreSQL agrees' [ "$(sql db1 "SELECT rolreplication FROM pg_roles WHERE rolname = 'pgmesh_replication'")" = t ]
sql db1 "ALTER ROLE pgmesh_replication NOREPLICATION; ALTER ROLE pgmesh_replication SET work_mem = '1MB'"
expect 'so is a setting' await 20 logs db1 'pgmesh_replication .*put back: REPLICATION, settings$'
expect 'roles that nobody touched are not named' not logs db1 'role pgmesh\(_rewind\|_observer\|\) '

# The primary's host is lost as soon as the standby has the change, so the repair falls to the new primary. In strict
# mode no commit returns until the former primary can log in there.
fail_over() { # what was done, primary, standby, statements
    must "$1: all have settled" await 40 settled 1
    sql "$2" "$4"
    crash "$2"
    must "$1: $3 is promoted" await 40 eval "[ \"\$(sql $3 'SELECT pg_is_in_recovery()' 2>/dev/null)\" = f ]"
    start "$2"
    must "$1: commits return" await 60 acks_after "${WRITER_LOGS[0]}" "$(clock)"
}

fail_over 'logins are taken away' db1 db2 \
    "ALTER ROLE pgmesh NOLOGIN; ALTER ROLE pgmesh_replication NOLOGIN; ALTER ROLE pgmesh_observer NOLOGIN PASSWORD 'new'"
expect 'the log says that a changed password was put back' \
    await 10 grep -q 'role_repaired.*pgmesh_observer .*put back: LOGIN, the password in pg.pass$' "$work"/log/db?.log

roles=pgmesh_replication,pgmesh_rewind
fail_over 'roles are dropped' db2 db1 "DROP OWNED BY $roles; DROP ROLE $roles"
expect 'the log says that they were created again' await 10 grep -q 'role_repaired.*pgmesh_rewind was missing' "$work"/log/db?.log

logs_in() { # server, password file
    in_net db1 "$PG_BIN/psql" -XAtwc 'SELECT 1' "host=${ADDRESS[$1]} dbname=postgres user=pgmesh_rewind passfile=$work/$2" >/dev/null 2>&1
}
is_outdated() { says 'db2: [^:]*pg.pass has a password that was replaced' pgmesh_as wit1 status; }
has_comment() { # server
    [[ $(sql "$1" "SELECT shobj_description('pgmesh_observer'::regrole, 'pg_authid')") == "Written by pgmesh"*[0-9a-f]$'\n\n'"0123456789ab, it's 100% ours" ]]
}
sql db1 "COMMENT ON ROLE pgmesh_observer IS '0123456789ab, it''s 100% ours'"
must "the history returns ahead of the owner's comment" await 20 has_comment db1
install -m 600 "$work/mesh/db1/pg.pass" "$work/old.pass"
sed '/:pgmesh/s/$/new/' "$work/old.pass" | install -m 600 /dev/stdin "$work/new.pass"
cat "$work/new.pass" >"$work/mesh/db1/pg.pass"
must 'the passwords are changed, but db2 is forgotten' await 20 logs_in db1 new.pass
expect 'the status warns while db2 still streams' await 20 is_outdated
fail_over 'the forgotten standby takes over' db1 db2 'ALTER ROLE pgmesh_observer NOLOGIN'
expect 'it repairs the roles' await 20 logs db2 'pgmesh_observer .*put back: LOGIN$'
expect 'but the old password stays invalid' not logs_in db2 old.pass
expect 'and the status still warns' await 20 is_outdated
cat "$work/new.pass" >"$work/mesh/db2/pg.pass"
expect 'until the file is corrected' await 20 answers_without wit1 pg.pass status
for name in db1 db2; do cat "$work/old.pass" >"$work/mesh/$name/pg.pass"; done
expect "an edit of the primary's file can return to the old passwords" await 20 logs_in db2 old.pass
expect 'without a lasting warning' await 20 answers_without wit1 pg.pass status
expect "the owner's comment has survived all that" has_comment db2

# Configuration management puts back the former files while the cluster is stopped. Here those are in new.pass.
must 'all have settled' await 40 settled 1
stop db1
stop db2
for name in db1 db2; do cat "$work/new.pass" >"$work/mesh/$name/pg.pass"; done
start db2
must 'the primary notices its file' await 60 eval '[ "$(field db2 ".members[1].preflight | any(. == \"roles\")")" = true ]'
expect 'a silent server does not agree to a replaced password' never 7 logs_in db2 new.pass
start db1
expect 'it returns when every server has it' await 60 logs_in db2 new.pass
expect 'with a warning' grep -q 'warning.*password_returned' "$work/log/db2.log"
must 'and commits return' await 60 acks_after "${WRITER_LOGS[0]}" "$(clock)"
prove
