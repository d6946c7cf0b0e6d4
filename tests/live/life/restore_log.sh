# shellcheck shell=bash disable=SC2154 # The variables belong to lib.sh, arena.sh, one.sh and world.sh.
# restore_log.sh: the step that loses two primaries in a row, and follows docs/runbooks/restore-witness.md.
#
# The new cluster has one member, on the spare host. It is only read, and the life goes on with the old one after the repair.

begin_new_cluster() { # label of the backup
    local place=$work/reborn from="cp -aL $work/repository/backup/orders/$1/. %d"
    [ "$backrest" = 0 ] || from="pgbackrest --stanza=orders --pg1-path=%d --set=$1 --tablespace-map-all=$place/spaces restore"
    logged reborn.txt in_net spare "$LIVE_BIN/pgmesh" restore --save-wal "$place/witness.wal" \
        --node "$work/mesh/wit1/node.conf" --root-key "$work/mesh/root.key" &&
        logged reborn.txt "$LIVE_BIN/pgmesh" init --open-root-key --cluster reborn --out "$work/mesh.reborn" --durability async \
            --member "reborn,database,ams,${ADDRESS[spare]}:7500,data=$place/data,socket_dir=$place,bin_dir=$PG_BIN" \
            --bootstrap restore --to latest --from "$from" --set "restore_wal=$place/witness.wal" \
            --set "pg.restore_command=$restore_command" --set pg.wal_level=logical --set pg.allow_in_place_tablespaces=on \
            --set pg.max_logical_replication_workers=0 || return 1
    run_in_background spare reborn.log env "PGBACKREST_CONFIG=$work/$P/pgbackrest.conf" "$LIVE_BIN/pgmesh-node" \
        --config "$work/mesh.reborn/reborn/node.conf"
    reborn_pid=$!
}
new_cluster_serves() {
    evidence="a restore from the backup and the log does not end: $(grep -a goal_failed "$work/log/reborn.log" | tail -n 1)"
    is_primary reborn
}
judge_new_cluster() { # label of the backup
    local missing reborn_pid
    install -d -o postgres "$work/reborn"
    if ! begin_new_cluster "$1"; then
        object witness "the runbook for the witness log fails: $(tail -n 3 "$work/log/reborn.txt")"
    elif demand witness 90 new_cluster_serves; then
        touch "$work/lost-payments"
        missing=$(cut -d' ' -f1 "$work/log/told" | grep -vxFf "$work/lost-payments" | list_missing reborn payments app | wc -l)
        say "  the backup $1 and the log were restored"
        [ "$missing" = 0 ] || object witness "UNSAFE: the backup and the log lack $missing payments that the client was told of"
    fi
    [ -z "$reborn_pid" ] || { kill "$reborn_pid" && await 60 not kill -0 "$reborn_pid" 2>/dev/null; }
    rm -rf "$work/reborn" "$work/mesh.reborn"
}

knows_good_backup() { ended=$(field "$S" .backup.last_success.finished_at) && [ -n "$ended" ]; }
step_successor_lost() {
    local ended label
    [[ $keep_wal == on && $strain_before == 0 && ${#AT_WHOLE[@]} == 0 && $S == "$T" && $(field "$P" .durability) == strict ]] &&
        is_true "$P" "SELECT current_setting('archive_mode') = 'on'" && is_undisturbed && [ -z "$crash_during" ] &&
        provide_backup && await 20 knows_good_backup >/dev/null && await 20 settled 1 >/dev/null || return 1
    label=$(find_good_backup "$ended")
    judge_payments

    cut_power "$P" && demand witness 30 commit_through_port || return 1
    await_later_payment >/dev/null
    cut_power "$S" && judge_new_cluster "$label"
}
