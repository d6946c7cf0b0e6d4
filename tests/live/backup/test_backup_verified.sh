#!/usr/bin/env bash
# A test restore is judged by its result, with Barman, a tablespace and a streamed archive. Neither it nor copy_command can
# change the files of the standby, whose data directory is a mount point and which has the packaged unit's system call filter.
# DEEP
# LIMIT: 360
# DISK: Barman creates files in /dev/shm, so the servers must not be there.
. "$(dirname "$0")/../lib.sh"
live_begin backup_verified
member db1 database fra
member db2 database ams "copy_command=sh $work/copy"
member wit1 witness lux
space=$work/space home=$work/barman archive=$work/archive
install -d -o postgres -m 700 "$space" "$space".db{1,2} "$home"{,/orders{,/incoming}} "$archive" "$work/db2/data"
mount -t tmpfs -o "size=1g,mode=700,uid=$(id -u postgres)" none "$work/db2/data"
install -m 755 "$LIVE_ROOT/tests/live/restore/careless.pl" "$work/careless"
clone="$PG_BIN/pg_basebackup -D \"\$PGMESH_COPY_DATA\" -d \"\$PGMESH_COPY_SOURCE\" -c fast -w -N"
echo "$clone" >"$work/copy"
for name in db1 db2; do
    cat >"$work/enter-$name" <<END
#!/bin/sh
exec unshare --mount sh -c 'mount --bind $space.$name $space && exec "\$@"' sh "\$@"
END
    chmod +x "$work/enter-$name"
    HOST_ENTER[$name]=$work/enter-$name
done
sed -i "s|' sh |&python3 $LIVE_ROOT/tests/live/restore/unit_filter.py $LIVE_ROOT/packaging/systemd/pgmesh-node@.service |" "$work/enter-db2"
live_cluster --set lease=2s --set initdb_options=--wal-segsize=1 --set slots=barman --set "pg.restore_command=cp $archive/%f %p" \
    --set 'pg_hba=local replication postgres peer'
begin_with_db1 1

cat >"$home/barman.conf" <<END
[barman]
barman_user = postgres
barman_home = $home
log_file = $home/barman.log
[orders]
description = orders
path_prefix = $PG_BIN
conninfo = host=$work/db1 dbname=postgres
backup_method = postgres
streaming_archiver = on
slot_name = barman
pre_archive_script = cp \$BARMAN_FILE $archive/part && mv $archive/part $archive/\$BARMAN_SEGMENT
END
barman=(barman -c "$home/barman.conf")
run_barman() { logged barman.txt as_postgres "${barman[@]}" "$@" || { sed 's/^/# /' "$work/log/barman.txt"; return 1; }; }
(cd / && on_host wit1 setpriv --reuid=postgres --regid=postgres --init-groups "${barman[@]}" receive-wal orders) >"$work/log/receive.txt" 2>&1 &
disown

report=$work/mesh/db2/state/restore_test.log runs=0
schedule() { logged schedule.txt pgmesh_as db1 backup schedule "run$runs" --cron '0 2 29 2 *' --command true "$@"; }
has_logged() { grep -qE "$2.*\"run$runs\"" "$work/log/$1.log"; } # server, event
switch_wal() { sql db1 'INSERT INTO ledger VALUES (1); SELECT pg_walfile_name(pg_switch_wal())' app; }
is_archived() { run_barman archive-wal orders && [ -e "$archive/$1" ]; } # segment
# Each test has a schedule of its own, which stands for the one real backup.
renew_schedule() {
    [ "$runs" = 0 ] || logged schedule.txt pgmesh_as db1 backup unschedule "run$runs"
    runs=$((runs + 1))
    must 'a backup is recorded' eval 'schedule --now && await 30 has_logged db1 backup_succeeded'
}
begin_test() { schedule --test-every 7d --test-rate 500MB --test-from "$1"; } # command
ends_with() { # exit status, words of its report
    await 120 has_logged db2 'restore_test_(failed|succeeded)' && [ "$(cat "${report%log}status")" = "$1" ] && grep -q "$2" "$report" && return
    sed 's/^/# /' "$report"
    return 1
}
gives() { begin_test "$3" && ends_with "$1" "$2"; } # exit status, words, command

sql db1 "CREATE TABLESPACE fast LOCATION '$space'"
sql db1 'CREATE TABLE payment WITH (autovacuum_enabled = off) TABLESPACE fast AS SELECT generate_series(1, 5000)'
file=$(sql db1 "SELECT pg_relation_filepath('payment')")
must 'Barman streams' await 60 eval '[ "$(sql db1 "SELECT active FROM pg_replication_slots WHERE slot_name = '\''barman'\''")" = t ]'
must '... and archives' await 30 is_archived "$(switch_wal)"
must '... and takes a backup' run_barman backup --immediate-checkpoint --wait orders
recover="${barman[*]} recover --tablespace fast:%d.fast orders latest %d && : >%d/postgresql.auto.conf"
backup=$(echo "$home"/orders/base/*) oid=$(cut -d/ -f2 <<<"$file")
copy="cp -a $backup/data/. %d && cp -a $backup/$oid %d.fast && ln -sfn %d.fast %d/pg_tblspc/$oid"

renew_schedule
for _ in 1 2 3; do last=$(switch_wal); done
must 'a test begins while the archive is late' begin_test "$recover"
await 90 test -e "$work/db2/data/pgsql_tmp.pgmesh.test/manifest.log" || :
must 'the archive catches up' await 30 is_archived "$last"
expect 'a sound backup is proven' ends_with 0 ''
expect '... by its WAL, manifest and pages' [ "$(grep -cE 'target: 0/|verified$' "$report")" = 3 ]

renew_schedule
expect 'Barman cannot restore over the tablespace' gives 1 'must restore tablespace "fast"' "${barman[*]} recover orders latest %d"
renew_schedule
expect 'nor can a tool change any other file' gives 1 'status 9: denied' "$work/careless $space $work/db2/data && exit 9 # %d"
renew_schedule
expect 'a missing file disproves the backup' gives 3 'does not match its manifest' "$copy && rm %d/$file"
expect '... which no longer counts' await 10 grep -q 'no longer counts: it failed a test restore' "$work/log/db1.log"
renew_schedule
expect 'so does a damaged page' gives 3 'block 5 of the restored file' \
    "$copy && rm %d/backup_manifest && echo DAMAGED | dd of=%d/$file bs=1 seek=45000 conv=notrunc"
renew_schedule
expect 'so does its deletion' gives 3 'No such file' "cp -a $home/deleted/. %d"
renew_schedule
gap=$(switch_wal)
for _ in 1 2; do last=$(switch_wal); done
must 'the archive gets a gap' eval 'await 30 is_archived "$last" && rm "$archive/$gap"'
expect 'which disproves the backup too' gives 3 'does not reach' "$copy"
renew_schedule
expect 'an old backup that ends at the gap does not prove a new one' gives 1 'the replay ended at' "$copy"
expect '... and the log of the earlier failure is kept' grep -q 'does not reach' "${report%log}failed.log"
logged schedule.txt pgmesh_as db1 backup unschedule "run$runs"

echo "rm -r $space/PG_* && $clone" >"$work/copy"
must 'a new clone is ordered' logged reinit.txt pgmesh_as db1 reinit db2
must 'copy_command cannot remove the old tablespace' await 60 grep -q 'uses pg_basebackup.*must restore tablespace' "$work/log/db2.log"
must '... so the old data serve again' await 60 eval '[ "$(sql db2 "SELECT count(*) FROM payment" 2>&1)" = 5000 ] && settled 1'
must 'the order is repeated' await 20 logged reinit.txt pgmesh_as db1 reinit db2
expect '... and the standby is cloned without it' await 90 eval '[ "$(sql db2 "SELECT count(*) FROM payment" 2>&1)" = 5000 ] && compgen -G "$space.db2/pgmesh-*/PG_*" >/dev/null'
exit "$failed"
