#!/usr/bin/env bash
# A primary of this version lists the backup that 0.6 has recorded, and members of 0.6 learn when it is no longer good.
# DEEP
# RELEASE: 8eeaaf00
# LIMIT: 300
. "$(dirname "$0")/../lib.sh"
released=${PGMESH_RELEASED:-$("$LIVE_ROOT/tests/released.sh" 8eeaaf00)/build/default} || exit 1
live_begin backup_mixed
. "$(dirname "$0")/../pgbackrest.sh"
member db1 database fra
member db2 database ams
member wit1 witness lux
pgbackrest_configure db1 db2
sed -i 's/^start-fast=y$/&\ncompress-type=lz4\nrepo1-bundle=y/' "$work"/db[12]/pgbackrest.conf
live_network
LIVE_BIN=$released live_init "${with_pgbackrest[@]}" --primary db1 --set initdb_options=--wal-segsize=1
for name in db1 db2 wit1; do PROGRAMS[$name]=$released; done
start_all
must 'the release comes up' await 90 whole 1
begin_with_db1 1

shows() { [ "$(field "$1" ".backup | $2")" = true ]; } # member, condition
is_good() { shows "$1" '.last_success != null and (.none_good | not)'; } # member

must 'the stanza is created' backrest stanza-create
must 'a backup is scheduled, which works once' logged schedule.txt pgmesh_as db1 backup schedule full --cron '0 2 29 2 *' --now \
    --command "mkdir $work/repository/once && pgbackrest --stanza=orders --type=full backup"
must 'it succeeds' await 90 is_good db2

must 'the standby stops' stop db2
PROGRAMS[db2]=$LIVE_BIN
start db2
must 'and returns with this version' await 90 whole 1
expect 'it calls the backup good, but not examined' await 20 says 'on db1), repository not examined' pgmesh_as db2 status

must 'it becomes the primary' await 30 logged switchover.txt pgmesh_as db2 switchover --to db2
must 'and lists the repository' await 60 shows db2 '.schedules[0].repository.newest_backup_at != null'
for name in db1 db2 wit1; do expect "the backup is good for $name" is_good "$name"; done

find "$work"/repository/backup/orders/2*F -type f -delete
must 'without its files, it is not' await 90 shows db2 '.none_good'
for name in db1 wit1; do expect "... nor for $name" await 20 shows "$name" '.none_good'; done

# ---- a script that hides the failure of pgBackRest

echo "test -e $work/refuse || pgbackrest --stanza=orders --type=full backup" >"$work/backup" && chmod a+r "$work/backup"
must 'a script takes over' logged schedule.txt pgmesh_as db2 backup schedule full --cron '0 2 29 2 *' --now --command "sh $work/backup"
must 'its backup is listed' await 90 shows db2 '.last_success.member != null and .schedules[0].repository.newest_backup_at != null'
touch "$work/refuse"
must 'it runs again, and takes none' logged schedule.txt pgmesh_as db2 backup run full
expect 'that run does not count' await 30 shows db2 '.schedules[0].withdrawn != null and .last_success.member == null'
exit "$failed"
