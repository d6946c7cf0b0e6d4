#!/usr/bin/env bash
# A restore_command that fails is not the end of the archive: a restore to "latest" has every archived row, or says why not.
. "$(dirname "$0")/../lib.sh"
live_begin restore_latest
member db1 database fra
archive=$work/archive base=$work/store/base
install -d -o postgres "$archive" "$work/store"
options=(--durability async --set initdb_options=--wal-segsize=1 --set 'pg_hba=local replication postgres peer'
    --set pg.archive_mode=on --set "pg.archive_command=cp %p $archive/part && mv $archive/part $archive/%f")
live_cluster "${options[@]}" --set pg.max_prepared_transactions=1

pay() { sql db1 'INSERT INTO payment SELECT generate_series(1, 1000); SELECT pg_walfile_name(pg_current_wal_insert_lsn())'; sql db1 'SELECT FROM pg_switch_wal()'; }
prepare() { sql db1 "BEGIN; INSERT INTO payment VALUES (0); PREPARE TRANSACTION '$1'"; } # name
sql db1 'CREATE TABLE payment (id int)'
prepare early
must 'a base backup with its own WAL is taken' as_postgres "$PG_BIN/pg_basebackup" -h "$work/db1" -D "$base" -c fast -N

# The WAL needs room for more prepared transactions than the backup shows.  The new clusters are configured for none.
stop db1
sed -i 's/^\(pg.max_prepared_transactions *= *\)1/\12/' "$work/mesh/db1/node.conf"
start db1
must 'a second transaction is prepared' eval 'await 60 primary_is db1 && await 20 prepare late'
pay >/dev/null
middle=$(pay | head -n 1)
must 'the archive keeps up' await 30 test -e "$archive/$middle"
cp -a "$archive" "$work/store/outdated"
last=$(pay | head -n 1)
must 'all payments are archived' await 30 test -e "$archive/$last"

# ---- within the cluster

said() { tr -s '\n ' ' ' <"$work/log/restore.txt" | grep -qE -- "$1" || { sed 's/^/# /' "$work/log/restore.txt"; return 1; }; }
rehearsal_says() { # pattern, command that fetches the backup, restore_command
    logged restore.txt pgmesh_as db1 restore --node "$work/mesh/db1/node.conf" --to latest --dry-run \
        --from "$2 $base/. %d && rm %d/postgresql.auto.conf && echo \"restore_command = '$3'\" >%d/postgresql.auto.conf" || :
    said "$1"
}
fetch="cp $archive/%%f %%p"
expect 'a dry run says where it ended' rehearsal_says 'replay ended at WAL position 0/.*target was reached' 'cp -a' "$fetch"
expect 'a denied restore_command is named, and not the archive' \
    rehearsal_says 'restore_command could not fetch 0.*Permission denied' 'cp -a' "$fetch 2>>$work/db1/restore.log"
expect 'links to the files of the backup are refused' rehearsal_says 'would change the backup itself' 'cp -as' "$fetch"
expect '... which is intact' as_postgres "$PG_BIN/pg_verifybackup" -q "$base"

# ---- into a new cluster

must 'the cluster is stopped' stop db1
rebuild() { # restore_command
    rm -rf "$work/mesh"
    : >"$work/log/db1.log"
    live_init "${options[@]}" --bootstrap restore --to latest --from "$base" --set "pg.restore_command=$1" && start db1
}
has_ended() { grep -qaE 'goal_failed| restored ' "$work/log/db1.log"; }
rebuild_says() { # pattern, restore_command
    rebuild "$2" && await 60 has_ended && stop db1 && grep -aE 'goal_failed| restored ' "$work/log/db1.log" >"$work/log/restore.txt" && said "$1"
}
fetch="cp $archive/%f %p"
expect 'a command that the wall denies fails the restore' \
    rebuild_says 'restore_command could not fetch 0.*Permission denied' "$fetch 2>>$work/db1/restore.log"
expect 'so does a mistyped archive' rebuild_says 'restore_command could not fetch 0.*No such file' "cp $archive.typo/%f %p"
expect 'so does a gap' rebuild_says "the archive has 0.*: restore_command could not fetch $middle" "test %f != $middle && $fetch"
expect 'so does an archive that ends before the old primary did' \
    rebuild_says 'the previous data directory has archived' "cp $work/store/outdated/%f %p"

chmod 0 "$archive/$last"
expect 'so does a segment that cannot be read' rebuild_says "could not fetch $last.*Permission denied" "$fetch"
chmod 600 "$archive/$last"

# This archive ends with the last payments, and no old data tell of more.
cp "$archive/$last" "$work/store/outdated"
chmod 644 "$work/store/outdated/$last"
printf 'DAMAGED!' | dd of="$work/store/outdated/$last" bs=1 seek=20000 conv=notrunc status=none
mv "$work/db1/data" "$work/db1/aside"
expect 'so does damage within the last segment' rebuild_says "the archive has $last: .*damaged" "cp $work/store/outdated/%f %p"
rm -rf "$work/db1/data"
mv "$work/db1/aside" "$work/db1/data"

must 'a sound command starts the restore, however it reports a missing file' \
    rebuild "$fetch 2>/dev/null || { echo %f: not found, AccessDenied; exit 1; }"
must '... and a primary' await 60 primary_is db1
expect '... with every payment' [ "$(sql db1 'SELECT count(*) FROM payment')" = 3000 ]
expect '... and both prepared transactions' sql db1 "COMMIT PREPARED 'early'"
expect '... of which the later one is rolled back' sql db1 "ROLLBACK PREPARED 'late'"
expect 'the log says where the replay ended' grep -qa 'restored the backup up to WAL position 0/' "$work/log/db1.log"
must 'the cluster is stopped again' stop db1
expect 'a backup can be restored without any archive' rebuild_says 'restored the backup' false
exit "$failed"
