#!/usr/bin/env bash
# What others remove from a repository or add to it shows in the status. A listing that fails or hangs changes no verdict, and
# delays no failover.
# DEEP
# LIMIT: 420
. "$(dirname "$0")/../lib.sh"
live_begin backup_listing
. "$(dirname "$0")/../pgbackrest.sh"
member db1 database fra
member db2 database ams
member wit1 witness lux
pgbackrest_configure db1 db2
sed -i 's/^start-fast=y$/&\ncompress-type=lz4\nrepo1-bundle=y/' "$work"/db[12]/pgbackrest.conf

# This is the real pgBackRest, unless a file tells its listing to hang or to be cut short, or its backup to fail.
mkdir "$work/bin"
cat >"$work/bin/pgbackrest" <<END
#!/bin/sh
case "\$*" in
*--recurse*)
    while [ -e $work/hang ]; do touch $work/repository/hung && sleep 0.2; done
    [ ! -e $work/cut ] || { $(command -v pgbackrest) "\$@" | head -n 2; exit 0; } ;;
*' backup') [ ! -e $work/refuse ] || exit 1 ;;
esac
exec $(command -v pgbackrest) "\$@"
END
chmod -R a+rX,a+x "$work/bin"
tool="$work/bin/pgbackrest --stanza=orders"
live_cluster --primary db1 --set pg.archive_mode=on --set "pg.archive_command=$tool archive-push %p" --set initdb_options=--wal-segsize=1
begin_with_db1 1

shows() { [ "$(field wit1 ".backup | $1")" = true ]; } # condition
switch_wal() { sql "$1" 'INSERT INTO ledger VALUES (1); SELECT pg_walfile_name(pg_switch_wal())' app; } # server
is_in_repository() { compgen -G "$work/repository/archive/orders/*/*/$1-*" >/dev/null; } # segment

must 'the stanza is created' backrest stanza-create
must 'a backup is scheduled' logged schedule.txt pgmesh_as db1 backup schedule full --cron '0 2 29 2 *' --now --command "$tool --type=full backup"
must 'it is listed' await 90 shows '.last_success.member == "db1" and .schedules[0].repository.newest_backup_at != null'
expect 'status gives the age of the listing' says '(full, on db1), listed [0-9]* s ago' pgmesh_as wit1 status

# ---- what others remove and add

touch "$work/refuse"
lost=$(switch_wal db1)
must 'later WAL is archived' await 60 is_in_repository "$(switch_wal db1)"
rm "$work"/repository/archive/orders/*/*/"$lost"-*
must 'a missing segment withdraws the backup' await 90 shows '.none_good and .last_success == null'
expect '... and is named' grep -qa "$lost is missing in the repository" "$work/log/db1.log"
must 'the repetition fails' await 30 shows '.schedules[0].last_run.state == "failed"'
must 'the operator takes a backup' backrest --type=full backup
must '... which stands in' await 90 shows '(.none_good | not) and .schedules[0].last_success != null and .last_success.member == null'

# ---- listings that give no answer

touch "$work/hang"
must 'a listing hangs' await 90 test -e "$work/repository/hung"
listed_at=$(field db1 '.backup.schedules[0].repository.listed_at')
expect 'commits go on' sql db1 'INSERT INTO ledger VALUES (1)' app
touch "$work/cut"
rm "$work/repository/hung"
must 'so does a switchover' await 30 logged switchover.txt pgmesh_as db1 switchover --to db2
has_inherited() { shows "(.none_good | not) and .last_success != null and .schedules[0].repository.listed_at == \"$listed_at\""; }
expect 'the successor has the verdict, with its age' has_inherited

rm "$work/hang"
must 'its own listing is cut short' await 60 shows '.schedules[0].repository.fails'
expect '... which is no answer' has_inherited
expect '... and a warning' says 'cannot be listed' pgmesh_as wit1 status

rm "$work/cut"
expect 'a complete one follows' await 90 shows '(.none_good | not) and (.schedules[0].repository | .fails == false and .age_s < 30)'
exit "$failed"
