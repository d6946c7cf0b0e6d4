#!/usr/bin/env bash
# Somebody restores a backup into a member's data directory, which leaves backup_label, recovery.signal and recovery settings there.
# DEEP
# LIMIT: 600
. "$(dirname "$0")/../lib.sh"
live_begin restored_by_hand
. "$(dirname "$0")/../pgbackrest.sh"
member db1 database fra
member db2 database ams
member wit1 witness lux
pgbackrest_configure db1 db2
live_cluster "${with_pgbackrest[@]}" --set lease=2s
begin_with_db1 1
must 'the stanza is made' backrest stanza-create
must 'a backup is made' backrest backup
writer_start wit1
export COLUMNS=400

restore() { # name, options
    logged restore.txt as_postgres env "PGBACKREST_CONFIG=$work/$1/pgbackrest.conf" pgbackrest --stanza=orders restore --delta "${@:2}"
}
count_rollbacks() { grep -c '+rolled-back' "$work/log/$1.log" || :; } # name
is_healthy() { whole 1 && writes_flow; }
tells() { [[ $(pgmesh_as wit1 status 2>&1) == *"$1"* ]]; }

must 'the standby stops' stop db2
must 'it is restored up to a target' restore db2 --type=immediate --target-action=promote
start db2
must 'it becomes a standby again' await 120 is_healthy
expect '... under a new identity' [ "$(count_rollbacks db2)" = 1 ]

must 'the standby stops again' stop db2
rm -r "$work/db2/data"
must 'pg_basebackup fills its directory' in_net db2 setpriv --reuid=postgres --regid=postgres --init-groups env -C / \
    "$PG_BIN/pg_basebackup" -D "$work/db2/data" -R -c fast \
    -d "user=pgmesh_replication host=${ADDRESS[db1]} passfile=$work/db1/data/pgmesh.pass"
printf '%s\n' 'hot_standby = off' "recovery_target = 'immediate'" >>"$work/db2/data/postgresql.auto.conf"
echo 'hot_standby = off' >"$work/db2/cold.conf"
echo "include '$work/db2/cold.conf'" >>"$work/db2/data/postgresql.auto.conf"
start db2
must 'it follows, and admits sessions, whatever its settings say' await 120 is_healthy
must 'all have settled' await 30 settled 1

# The standby has acknowledged commits that the backup lacks.
crash db1 db2
rm -f "$work/db2/data/postmaster.pid"
must 'the standby is restored while the primary is lost' restore db2 --type=standby
start db2
expect 'the status says that the backup cannot become consistent' await 40 tells 'cannot become consistent'
expect '... and does not advise waiting' answers_without wit1 'Wait for' status
expect '... nor is the backup promoted' never 3 primary_is db2
startup=$(pgrep -P "$(postmaster_of db2)" -f startup)
kill -STOP "$startup"
expect 'a recovery that is suspended is reported, with the command that ends it' await 30 tells \
    "does not advance: see its log, or run \"kill -KILL $(postmaster_of db2)\""
kill_postmaster db2
expect 'that command works' await 30 tells 'cannot become consistent'
start db1
must 'the remedy works' await 120 is_healthy
must 'all have settled again' await 30 settled 1

was=$(primary) other=$(other_than "$(primary)")
crash "$was" "$other"
rm -f "$work/$was/data/postmaster.pid"
must 'the primary is restored after a power cut' restore "$was"
start "$was" "$other"
must 'the standby takes over' await 60 primary_is "$other"
must 'the restored server follows it' await 120 is_healthy
prove
