#!/usr/bin/env bash
# The primary loses power while its archive is behind. Its successor commits through the witness, and is destroyed before the rejoin.
# The steps of docs/runbooks/restore-witness.md bring back every commit, with nothing left of either database host.
# LIMIT: 300
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../disks.sh"
. "$(dirname "$0")/../witness.sh"
. "$(dirname "$0")/../archive.sh"
live_begin restore_log
disks_possible || { echo "ok $live_name # SKIP $SKIP"; exit 0; }

store=$work/store archive=$work/store/archive
install -d -o postgres "$store" "$archive"
options=(--durability strict --set 'pg_hba=local replication postgres peer' --set pg.archive_mode=on
    --set "pg.archive_command=cmp -s %p $archive/%f || { cp %p $archive/part && ln $archive/part $archive/%f && rm $archive/part; }")
keeping_members 64MB
live_network
must 'each voter gets a disk' make_disks db1 db2 wit1
live_init "${options[@]}" --set initdb_options=--wal-segsize=1
move_votes_to_disks db1 db2 wit1
start_all
must 'a whole cluster lists the witness' await 90 is_protected
must 'the application makes its table' make_ledger "$leader"

has_backup() { [ -n "$(field "$standby" .backup.last_success.finished_at)" ]; }
is_archived() { await 30 test -e "$archive/$1"; } # file
save_wal() { logged save.txt in_net app "$LIVE_BIN/pgmesh" restore --save-wal "$store/$1" "${@:2}"; } # file, options...
save_is_refused() { ! save_wal refused "${@:2}" && grep -q "$1" "$work/log/save.txt" && [ ! -e "$store/refused" ]; } # words, options...
with_root_key=(--config "$work/mesh/operator/pgmesh.conf" --control "$work/nobody" --root-key "$work/mesh/root.key")

take_backup() { # schedule, directory
    logged backup.txt pgmesh_as "$leader" backup schedule "$1" --every 7d --now --command "$PG_BIN/pg_basebackup -c fast -N -D $store/$2" &&
        await 60 has_backup
}

must 'a first backup is good' take_backup trial trial
must 'its schedule can be removed while a standby streams' logged backup.txt pgmesh_as "$leader" backup unschedule trial
must 'that backup no longer counts' await 20 not has_backup
must 'another backup is good' take_backup full backup
writer_start
must 'a switchover begins a later timeline' logged switchover.txt pgmesh_as "$leader" switchover --to "$standby"
must 'the cluster is whole again' await 60 is_protected
only_archived=$(segment "$leader")
must 'the archive goes on' is_archived "$(segment "$leader")"
knows_archive() { [[ $(cut -d' ' -f3 "$work/mesh/$standby/state/hand.archived") > ${only_archived:8} ]]; }
must 'the standby knows that' await 30 knows_archive

# ---- the story

chmod a-w "$archive"
only_logged=$(segment "$leader")
must 'writes go on without the archive' writes_go_on
since=$(clock)
unplug "$leader"
must 'the primary loses power' cut_power "$leader"
must 'its successor commits in strict mode' writes_go_on
say "the application waited for $(outage "$since" "$(clock)" | cut -d' ' -f1) ms"
expect 'the backup that this rests on stays scheduled' refuses 'would stop writes' pgmesh_as wit1 backup unschedule full
must 'the witness alone acknowledges commits' await 20 witness_is_alone "$standby"
expect 'the primary protects the schedule too' refuses 'would stop writes' pgmesh_as "$standby" backup unschedule full
for mode in sync strict; do
    must "the durability can become $mode meanwhile" await 20 logged durability.txt pgmesh_as "$standby" durability "$mode"
done
sql "$standby" "SELECT pg_logical_emit_message(true, 'test', repeat('x', 1500000))" >/dev/null
expect 'the log is not saved while it grows' save_is_refused 'still writing' "${with_root_key[@]}"
cp "$work/$standby"/data/pg_wal/*.history "$store"

must 'the successor and the witness lose power' cut_power "$standby" wit1
writers_stop
start wit1
must "a database's key reads the log" await 20 save_wal by-member --node "$work/mesh/$leader/node.conf"
expect "the witness's own key does not" save_is_refused 'requires the root key' --node "$work/mesh/wit1/node.conf"
rm -r "$work"/db{1,2}/data "$work"/mesh/db{1,2}/member.key
must 'with both hosts gone, the root key reads it' save_wal witness.wal "${with_root_key[@]}"
expect '... and misses no commit' not grep -q 'all earlier commits' "$work/log/save.txt"
expect 'both get the same' cmp "$store/by-member" "$store/witness.wal"
expect 'a saved file is not overwritten' not save_wal witness.wal "${with_root_key[@]}"

# ---- the restore

must 'the old cluster is stopped' stop wit1 app
mv "$work/mesh" "$work/mesh.before"
mv "$work/wit1/wal" "$work/wit1/wal.before"
chmod u+w "$archive"
mv "$archive/$only_archived" "$store"
plug "$leader"
must 'a new cluster is made' live_init "${options[@]}" --bootstrap restore --to latest --from "$store/backup" --primary db1 \
    --set "pg.restore_command=cp $archive/%f %p" --set "restore_wal=$store/witness.wal"
start_all
must 'a gap in the archive fails the restore' await 60 grep -aq 'restore_wal: the replay ended' "$work/log/db1.log"
mv "$store/$only_archived" "$archive"
must 'without the gap, the new cluster becomes whole' await 120 is_protected
prove
expect 'it archives what only the log had' is_archived "$only_logged"
for file in "$store"/*.history; do
    expect "the archive's ${file##*/} is as PostgreSQL wrote it" await 30 cmp "$file" "$archive/${file##*/}"
done
